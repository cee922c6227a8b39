// The table of a throughput comparison: medians of the ratios within each round, and their spread.

package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"text/tabwriter"
)

// aim is the least ratio that Muster should reach in every row.
const aim = 0.95

// enoughRounds is the least number for a firm verdict. With 4 rounds on a busy machine, equal setups differed by a tenth.
const enoughRounds = 8

type measure string

const (
	perSecond measure = "per second"
	median    measure = "median, ms"
	p99       measure = "p99, ms"
	cpu       measure = "etcd's CPU, µs each"
)

type metric struct {
	workload string
	measure  measure
}

var memory = metric{"memory", "MiB resident per member"}

// quantile interpolates between the two nearest values.
func quantile(values []float64, q float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	position, fraction := math.Modf(q * float64(len(sorted)-1))
	low := int(position)
	return sorted[low] + fraction*(sorted[min(low+1, len(sorted)-1)]-sorted[low])
}

func (t *target) series(m metric) (values []float64) {
	for _, figures := range t.rounds {
		values = append(values, figures[m])
	}
	return values
}

// ratios pairs the rounds. A ratio is above 1 if `ours` is better.
func ratios(m metric, ours, theirs []float64) (all []float64) {
	if m.measure != perSecond {
		ours, theirs = theirs, ours
	}
	for i := range ours {
		all = append(all, ours[i]/theirs[i])
	}
	return all
}

func printComparison(out io.Writer, ours, theirs *target) {
	var rows []metric
	for _, w := range workloads {
		for _, measure := range w.reported {
			rows = append(rows, metric{w.name, measure})
		}
	}
	fmt.Fprintf(out, "\n%s beside %s: medians of %d rounds; above 1x, %[1]s is better\n", ours.Name, theirs.Name, len(ours.rounds))
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\t%s\t%s\tratio\tquartiles\n", ours.Name, theirs.Name)
	for _, m := range append(rows, memory) {
		a, b := ours.series(m), theirs.series(m)
		paired := ratios(m, a, b)
		fmt.Fprintf(table, "%s: %s\t%.1f\t%.1f\t%.2fx\t%.2f–%.2f%s\n", m.workload, m.measure, quantile(a, 0.5), quantile(b, 0.5),
			quantile(paired, 0.5), quantile(paired, 0.25), quantile(paired, 0.75), verdict(paired))
	}
	table.Flush()
}

func verdict(paired []float64) string {
	switch {
	case quantile(paired, 0.5) >= aim:
		return ""
	case len(paired) < enoughRounds:
		return fmt.Sprintf("  below %.2fx, but too few rounds to tell", aim)
	case quantile(paired, 0.75) >= aim:
		return fmt.Sprintf("  below %.2fx, within the spread", aim)
	}
	return fmt.Sprintf("  BELOW %.2fx", aim)
}
