package main

import (
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

func at(second float64) time.Time { return time.Unix(1000, 0).Add(seconds(second)) }

func wrote(start, end float64, err error) *write {
	return &write{start: at(start), end: at(end), err: err}
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestARatioIsAboveOneForMoreRequestsAndForLessTime(t *testing.T) {
	ours, theirs := []float64{2, 10}, []float64{1, 20}
	equal(t, ratios(metric{"put", perSecond}, ours, theirs), []float64{2, 0.5})
	equal(t, ratios(metric{"put", p99}, ours, theirs), []float64{0.5, 2})
	equal(t, ratios(memory, ours, theirs), []float64{0.5, 2})
}

func TestAMedianBelowTheAimIsMarked(t *testing.T) {
	equal(t, quantile([]float64{4, 1, 3, 2}, 0.5), 2.5)
	equal(t, verdict([]float64{0.1, 0.95, 1}), "")
	equal(t, verdict(slices.Repeat([]float64{0.9, 0.9, 1.2}, 3)), "  below 0.95x, within the spread")
	equal(t, verdict(slices.Repeat([]float64{0.5, 0.6, 0.7}, 3)), "  BELOW 0.95x")
	equal(t, verdict([]float64{0.5, 0.6, 0.7}), "  below 0.95x, but too few rounds to tell")
}

func TestAWorkloadSendsEachRequestOnceAndReportsAnError(t *testing.T) {
	var sum atomic.Int64
	_, err := closedLoop(1000, func(n int) error { sum.Add(int64(n + 1)); return nil })
	equal(t, []any{sum.Load(), err}, []any{int64(500500), nil})
	refused := errors.New("refused")
	_, err = closedLoop(1000, func(int) error { return refused })
	equal(t, err, refused)
}

func TestAStallLastsFromTheFirstTroubledWriteToTheLast(t *testing.T) {
	timeout := errors.New("timeout")
	recovers := &record{writes: []*write{
		wrote(1, 1.5, nil), wrote(2, 7, timeout), wrote(3, 3.5, nil), wrote(6, 11, timeout), wrote(8, 10, nil),
		// Trouble after a calm is another stall.
		wrote(30, 31, nil),
	}}
	stuck := &record{writes: []*write{wrote(54, 59, timeout), wrote(58, 63, timeout)}}
	unaffected := &record{writes: []*write{wrote(1, 1.5, nil)}}
	s := summarize("", []*record{recovers, stuck, unaffected}, at(0), at(60))
	equal(t, s.Stalls, outages{[]float64{4, 8}, 1})
	equal(t, []any{s.Writes, s.Slow, s.Slowest, s.Failed}, []any{9, 2, 2.0, map[string]int{"timeout": 4}})
}

func TestAWatchThatNeverResumesIsSilentUntilTheEnd(t *testing.T) {
	watchers := []*record{
		{events: []time.Time{at(1)}},
		{events: []time.Time{at(1), at(8)}},
		{events: []time.Time{at(3), at(7)}},
	}
	equal(t, summarize("", watchers, at(0), at(10)).Silences, outages{[]float64{7, 9}, 1})
}

func TestTheLongestPauseIsOfWritesOrOfEvents(t *testing.T) {
	writes := []*write{wrote(1, 2, nil), wrote(5, 6, nil)}
	s := summarize("", []*record{{writes: writes, events: []time.Time{at(3), at(6)}}}, at(0), at(7))
	equal(t, []any{s.Pause, s.PausedAt}, []any{4.0, "00:16:42.0"})
	s = summarize("", []*record{{writes: writes, events: []time.Time{at(1), at(6)}}}, at(0), at(7))
	equal(t, []any{s.Pause, s.PausedAt}, []any{5.0, "00:16:41.0"})
}

func TestTheAuditFindsLostWritesAndFailedOnesThatWereApplied(t *testing.T) {
	reset := errors.New("read tcp 10.0.0.1:4711->[fd00::1]:2379: reset")
	writes := []*write{{key: "kept"}, {key: "lost"}, {key: "applied", err: reset}, {key: "dropped", err: reset}}
	want := audit{2, []string{"lost"}, map[string]int{"read tcp ADDRESS->ADDRESS: reset": 1}}
	equal(t, auditOf(writes, map[string]bool{"kept": true, "applied": true}), want)
}

func TestANumberIsReadFromMetricsAndFromProc(t *testing.T) {
	text := "# HELP a_total 7\na_total_more 1\na_total{kind=\"x\"} 2.5e3\nVmHWM:\t  12 kB\n"
	equal(t, []float64{number(text, "a_total"), number(text, "VmHWM:"), number(text, "b")}, []float64{2500, 12, 0})
}

func TestTheChangesWriteEachKeyTwiceWithDifferentValues(t *testing.T) {
	names, values := map[string]bool{}, map[string]bool{}
	for n := range 1000 {
		names[string(change(n).KeyBytes())], values[string(change(n).ValueBytes())] = true, true
	}
	equal(t, []int{len(names), len(values)}, []int{500, 1000})
}

func TestAClientResumesOnlyAfterItsLastFailedWrite(t *testing.T) {
	failed := errors.New("timeout")
	c := sickClient{
		renewed: at(8),
		writes:  []*write{wrote(0, 2, failed), wrote(2, 2, nil), wrote(4, 6, failed), wrote(5, 6, nil)},
		events:  []time.Time{at(0)},
	}
	result, _ := c.outcome(at(1), at(7))
	equal(t, result, outcome{LeaseKept: true})
	c.events = append(c.events, at(7), at(9), at(10))
	result, final := c.outcome(at(1), at(11))
	equal(t, [3]any{*result.Writes, *result.Events, final}, [3]any{6.0, 7.0, true})
}
