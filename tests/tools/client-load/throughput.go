// The rounds of a throughput comparison: every target gets the same requests, in alternating order.

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// settle lets etcd commit its backend, every 100 ms, so that the cost of a workload is not charged to the next target.
const settle = 120 * time.Millisecond

type throughputPlan struct {
	// Targets are measured in this order, then in reverse. Compare neighbours.
	Targets []*target
	// Pairs name a target and the one that it is compared with.
	Pairs [][2]string
	// Seconds limits the number of rounds. There are always at least two.
	Seconds float64
	// Profiles is a folder for the CPU profiles of the targets that have a ProfileURL.
	Profiles string
}

// A target is one etcd cluster.
type target struct {
	Name         string
	Endpoints    []string
	Certificates certificates
	// PIDs are its etcd processes, which must run on this machine.
	PIDs []int
	// ProfileURL is the HTTP URL of its first member, which must run with --enable-pprof.
	ProfileURL string

	client *clientv3.Client
	// members has a client for each endpoint, to watch with.
	members []*clientv3.Client
	// rounds has the figures of each round.
	rounds []map[metric]float64
}

func (plan throughputPlan) run(out io.Writer) error {
	// The load shares its cores with etcd.
	debug.SetGCPercent(400)
	start := time.Now()
	byName := map[string]*target{}
	for _, t := range plan.Targets {
		if err := t.prepare(); err != nil {
			return fmt.Errorf("%s: %w", t.Name, err)
		}
		byName[t.Name] = t
	}
	for _, pair := range plan.Pairs {
		if byName[pair[0]] == nil || byName[pair[1]] == nil {
			return fmt.Errorf("the pair %v names an unknown target", pair)
		}
	}
	reversed := slices.Clone(plan.Targets)
	slices.Reverse(reversed)
	for more := true; more; {
		began := time.Now()
		for _, order := range [][]*target{plan.Targets, reversed} {
			if err := round(order); err != nil {
				return err
			}
		}
		more = time.Since(start)+time.Since(began) < seconds(plan.Seconds)
		fmt.Fprintf(os.Stderr, "  %d rounds after %.0f s\n", len(reversed[0].rounds), time.Since(start).Seconds())
	}
	for _, pair := range plan.Pairs {
		printComparison(out, byName[pair[0]], byName[pair[1]])
	}
	for _, t := range plan.Targets {
		if err := t.saveProfiles(plan.Profiles); err != nil {
			return fmt.Errorf("profile of %s: %w", t.Name, err)
		}
	}
	return nil
}

// prepare connects to every member, and writes the keys that the workloads read.
func (t *target) prepare() (err error) {
	if t.client, err = connect(t.Endpoints, t.Certificates, keepalive{}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), workloadTimeout)
	defer cancel()
	for _, endpoint := range t.Endpoints {
		member, err := connect([]string{endpoint}, t.Certificates, keepalive{})
		if err != nil {
			return err
		}
		t.members = append(t.members, member)
		if _, err := member.Get(ctx, key(0)); err != nil {
			return fmt.Errorf("%s: %w", endpoint, err)
		}
	}
	_, err = puts(ctx, t, keys)
	return err
}

func round(order []*target) error {
	for _, t := range order {
		t.rounds = append(t.rounds, map[metric]float64{})
	}
	for _, w := range workloads {
		for _, t := range order {
			if err := t.measure(w, t.rounds[len(t.rounds)-1]); err != nil {
				return fmt.Errorf("%s of %s: %w", w.name, t.Name, err)
			}
		}
	}
	for _, t := range order {
		if err := t.compact(); err != nil {
			return fmt.Errorf("compacting %s: %w", t.Name, err)
		}
	}
	time.Sleep(settle)
	return nil
}

func (t *target) measure(w workload, figures map[metric]float64) error {
	ctx, cancel := context.WithTimeout(context.Background(), workloadTimeout)
	defer cancel()
	runtime.GC()
	before, err := usageOf(t.PIDs)
	if err != nil {
		return err
	}
	start := time.Now()
	milliseconds, err := w.run(ctx, t, w.requests)
	if err != nil {
		return err
	}
	took := time.Since(start)
	time.Sleep(settle)
	after, err := usageOf(t.PIDs)
	if err != nil {
		return err
	}
	figures[metric{w.name, perSecond}] = float64(w.requests) / took.Seconds()
	figures[metric{w.name, median}] = quantile(milliseconds, 0.5)
	figures[metric{w.name, p99}] = quantile(milliseconds, 0.99)
	figures[metric{w.name, cpu}] = float64((after.cpu - before.cpu).Microseconds()) / float64(w.requests)
	figures[memory] = max(figures[memory], after.residentMiB/float64(len(t.PIDs)))
	return nil
}

// compact keeps the database at one size from round to round.
func (t *target) compact() error {
	ctx, cancel := context.WithTimeout(context.Background(), workloadTimeout)
	defer cancel()
	answer, err := t.client.Get(ctx, key(0))
	if err != nil {
		return err
	}
	_, err = t.client.Compact(ctx, answer.Header.Revision, clientv3.WithCompactPhysical())
	return err
}
