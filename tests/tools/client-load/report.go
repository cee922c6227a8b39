// What the clients of an open-loop load noticed. Times are in seconds.

package main

import (
	"regexp"
	"slices"
	"time"
)

const (
	// slow is the latency from which an acknowledged write counts as slow.
	slow = time.Second
	// calm is the time without a failed or slow write that ends a stall, and without an event that makes a watch silent.
	calm = 5 * time.Second
)

type report struct {
	// LeaderChanges is the rise of the raft term.
	LeaderChanges uint64    `json:"leaderChanges"`
	Groups        []summary `json:"groups"`
}

type summary struct {
	Name    string `json:"name"`
	Clients int    `json:"clients"`
	Writes  int    `json:"writes"`
	Slow    int    `json:"slow"`
	// Slowest is the longest latency of an acknowledged write.
	Slowest float64 `json:"slowest"`
	// Pause is the longest time in which one client had no write acknowledged, or its watch had no event.
	Pause float64 `json:"pause"`
	// PausedAt is the start of that pause as a time of day in UTC, by which its cause can be found in the logs.
	PausedAt string `json:"pausedAt"`
	// LostLeases counts the clients that lost a lease.
	LostLeases int `json:"lostLeases"`
	// Failed counts writes by error.
	Failed map[string]int `json:"failed"`
	// Stalls has the longest time of each client in which writes kept failing or being slow.
	Stalls outages `json:"stalls"`
	// Silences has the longest time of each watch without an event.
	Silences outages `json:"silences"`
}

type outages struct {
	// Seconds is sorted, and leaves out the clients that were not affected.
	Seconds []float64 `json:"seconds"`
	// Ongoing counts the clients that had not recovered at the end.
	Ongoing int `json:"ongoing"`
}

func (o *outages) add(longest time.Duration, ongoing bool) {
	o.Seconds = append(o.Seconds, longest.Seconds())
	slices.Sort(o.Seconds)
	if ongoing {
		o.Ongoing++
	}
}

func summarize(name string, records []*record, start, end time.Time) summary {
	s := summary{Name: name, Clients: len(records), Failed: map[string]int{}}
	s.Stalls.Seconds, s.Silences.Seconds = []float64{}, []float64{}
	for _, record := range records {
		s.Writes += len(record.writes)
		if pause := record.pause(start, end); pause.length.Seconds() > s.Pause {
			s.Pause, s.PausedAt = pause.length.Seconds(), pause.start.UTC().Format("15:04:05.0")
		}
		s.LostLeases += min(record.lostLeases, 1)
		for _, w := range record.writes {
			if w.err != nil {
				s.Failed[errorText(w.err)]++
				continue
			}
			s.Slowest = max(s.Slowest, w.end.Sub(w.start).Seconds())
			if w.troubled() {
				s.Slow++
			}
		}
		if longest, last := stall(record.writes); !last.IsZero() {
			s.Stalls.add(longest, end.Sub(last) < calm)
		}
		if longest, last := silence(record.events, start, end); longest.length >= calm {
			s.Silences.add(longest.length, end.Sub(last) >= calm)
		}
	}
	return s
}

func (r *record) pause(start, end time.Time) gap {
	var acknowledged []time.Time
	for _, w := range r.writes {
		if w.err == nil {
			acknowledged = append(acknowledged, w.end)
		}
	}
	slices.SortFunc(acknowledged, time.Time.Compare)
	ofWrites, _ := silence(acknowledged, start, end)
	ofEvents, _ := silence(r.events, start, end)
	return longer(ofWrites, ofEvents)
}

func (w *write) troubled() bool {
	return w.err != nil || w.end.Sub(w.start) >= slow
}

// stall finds the longest run of troubled writes, and the last moment of trouble. A slow write shows trouble until it is
// answered. A failed one shows it only at its start: the rest is its timeout.
func stall(writes []*write) (longest time.Duration, last time.Time) {
	var first time.Time
	for _, w := range writes {
		if !w.troubled() {
			continue
		}
		if last.IsZero() || w.start.Sub(last) >= calm {
			first = w.start
		}
		until := w.end
		if w.err != nil {
			until = w.start
		}
		if until.After(last) {
			last = until
		}
		longest = max(longest, last.Sub(first))
	}
	return longest, last
}

// gap is a time in which nothing happened.
type gap struct {
	start  time.Time
	length time.Duration
}

func longer(a, b gap) gap {
	if b.length > a.length {
		return b
	}
	return a
}

// silence finds the longest time without an event, and the last event.
func silence(events []time.Time, start, end time.Time) (longest gap, last time.Time) {
	last = start
	for _, event := range events {
		longest, last = longer(longest, gap{last, event.Sub(last)}), event
	}
	return longer(longest, gap{last, end.Sub(last)}), last
}

var address = regexp.MustCompile(`(\d+(\.\d+){3}|\[[0-9a-f:]+\]):\d+`)

// errorText leaves out what differs from one connection to the next.
func errorText(err error) string {
	return address.ReplaceAllString(err.Error(), "ADDRESS")
}

type audit struct {
	Acknowledged int `json:"acknowledged"`
	// Lost are the keys of acknowledged writes that etcd does not have.
	Lost []string `json:"lost"`
	// Applied counts, by error, the failed writes that etcd has nevertheless.
	Applied map[string]int `json:"applied"`
}

func auditOf(writes []*write, stored map[string]bool) audit {
	a := audit{Lost: []string{}, Applied: map[string]int{}}
	for _, w := range writes {
		if w.err == nil {
			a.Acknowledged++
			if !stored[w.key] {
				a.Lost = append(a.Lost, w.key)
			}
		} else if stored[w.key] {
			a.Applied[errorText(w.err)]++
		}
	}
	return a
}
