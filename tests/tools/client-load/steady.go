// An open-loop load: clients write at a fixed rate, whatever becomes of their earlier writes, and never retry.
//
// The program prints one line of JSON when all clients are connected, and one for each command on its standard input:
//
//	report   a report on the writes that started since the last one, once they have all finished
//	verify   stops the load, prints an audit of all writes, and exits

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// tick is the interval of the writes that every client watches.
	tick = 250 * time.Millisecond
	// connectTimeout limits the time until all clients have connected.
	connectTimeout = time.Minute
)

type steadyPlan struct {
	Certificates certificates
	Groups       []group
	// Timeout is the deadline of a write, in seconds.
	Timeout float64
	// Reliable are endpoints for the ticks and the audit. They must not become silent.
	Reliable []string
}

// A group is a number of clients with the same settings, each with its own connections and one watch.
type group struct {
	Name      string
	Clients   int
	Endpoints []string
	Keepalive keepalive
	// Rate is the writes per second of each client.
	Rate float64
	// Request is Put, RequireLeader, Get, Gateway or Connect. The last two use only the first endpoint, and have no watch.
	Request string
	// Lease is the TTL of a lease that each client holds, in seconds, or 0.
	Lease int64
}

type load struct {
	plan steadyPlan
	// prefix is unique, so that an audit never finds the keys of an earlier run.
	prefix string
	// term is the highest raft term in the phases so far.
	term   uint64
	writes []*write

	// mutex guards phase, and its records until they are complete.
	mutex sync.Mutex
	phase *phase
}

// A phase is the time between two reports.
type phase struct {
	start, end time.Time
	pending    sync.WaitGroup
	records    map[clientID]*record
}

type clientID struct{ group, client int }

// A record is what one client saw in a phase.
type record struct {
	// writes are in the order of their starts.
	writes     []*write
	events     []time.Time
	lostLeases int
}

type write struct {
	key        string
	start, end time.Time
	term       uint64
	err        error
}

func (plan steadyPlan) run(commands *bufio.Reader, out io.Writer) error {
	l := &load{plan: plan, prefix: fmt.Sprintf("/load/%d/", time.Now().UnixNano())}
	l.nextPhase()
	reliable, err := connect(plan.Reliable, plan.Certificates, keepalive{})
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	deadline := time.AfterFunc(connectTimeout, stop)
	if err := l.start(ctx, reliable); err != nil {
		return err
	}
	deadline.Stop()
	l.finishPhase()
	answers := json.NewEncoder(out)
	for err = answers.Encode("connected"); err == nil; {
		var command string
		if command, err = commands.ReadString('\n'); err != nil {
			break
		}
		switch strings.TrimSpace(command) {
		case "report":
			err = answers.Encode(l.finishPhase())
		case "verify":
			stop()
			l.finishPhase()
			stored, err := storedKeys(reliable, l.prefix)
			if err != nil {
				return fmt.Errorf("reading the keys back: %w", err)
			}
			return answers.Encode(auditOf(l.writes, stored))
		default:
			err = fmt.Errorf("unknown command %q: expected report or verify", command)
		}
	}
	return errors.Join(errors.New("stopped before the audit"), err)
}

func (l *load) start(ctx context.Context, reliable *clientv3.Client) error {
	first, err := reliable.Get(ctx, l.prefix)
	if err != nil {
		return fmt.Errorf("%v: %w", l.plan.Reliable, err)
	}
	l.term = first.Header.RaftTerm
	for g, group := range l.plan.Groups {
		for c := range group.Clients {
			send, err := l.sender(ctx, clientID{g, c})
			if err != nil {
				return fmt.Errorf("%s: %w", group.Name, err)
			}
			go l.keepWriting(ctx, clientID{g, c}, send)
		}
	}
	go func() {
		for ; ctx.Err() == nil; time.Sleep(tick) {
			// A tick that fails shows as a silence of all watches.
			go func() { _, _ = l.send(grpcSender(reliable, "Put"), l.prefix+"tick") }()
		}
	}()
	return nil
}

// sender connects one client.
func (l *load) sender(ctx context.Context, id clientID) (sender, error) {
	group := l.plan.Groups[id.group]
	switch group.Request {
	case "Connect":
		return connectSender(group.Endpoints[0]), nil
	case "Gateway":
		return gatewaySender(group.Endpoints[0], l.plan.Certificates)
	}
	client, err := connect(group.Endpoints, l.plan.Certificates, group.Keepalive)
	if err != nil {
		return nil, err
	}
	events, err := watch(ctx, client, l.prefix+"tick")
	if err != nil {
		return nil, err
	}
	go l.keepWatching(id, events)
	if group.Lease > 0 {
		go l.keepLease(ctx, id, client)
	}
	return grpcSender(client, group.Request), nil
}

// keepLease takes a new lease whenever the client has lost its last one. A lease that cannot be granted counts as lost too.
func (l *load) keepLease(ctx context.Context, id clientID, client *clientv3.Client) {
	for ; ctx.Err() == nil; time.Sleep(tick) {
		if lease, err := client.Grant(ctx, l.plan.Groups[id.group].Lease); err == nil {
			if renewals, err := client.KeepAlive(ctx, lease.ID); err == nil {
				for range renewals {
				}
			}
		}
		l.mutex.Lock()
		l.phase.records[id].lostLeases++
		l.mutex.Unlock()
	}
}

func (l *load) keepWatching(id clientID, events clientv3.WatchChan) {
	for answer := range events {
		if len(answer.Events) > 0 {
			l.mutex.Lock()
			record := l.phase.records[id]
			record.events = append(record.events, time.Now())
			l.mutex.Unlock()
		}
	}
}

func (l *load) keepWriting(ctx context.Context, id clientID, send sender) {
	// The intervals vary, so that the clients do not write in step.
	random := rand.New(rand.NewPCG(uint64(id.group), uint64(id.client)))
	for n, due := 0, time.Now(); ; n++ {
		due = due.Add(seconds((0.5 + random.Float64()) / l.plan.Groups[id.group].Rate))
		time.Sleep(time.Until(due))
		if ctx.Err() != nil {
			return
		}
		w := &write{key: fmt.Sprintf("%s%d/%d/%d", l.prefix, id.group, id.client, n), start: time.Now()}
		l.mutex.Lock()
		record := l.phase.records[id]
		record.writes = append(record.writes, w)
		l.phase.pending.Go(func() {
			w.term, w.err = l.send(send, w.key)
			w.end = time.Now()
		})
		l.mutex.Unlock()
	}
}

func (l *load) send(send sender, key string) (term uint64, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), seconds(l.plan.Timeout))
	defer cancel()
	return send(ctx, key)
}

// nextPhase returns the phase that it ends.
func (l *load) nextPhase() *phase {
	next := &phase{records: map[clientID]*record{}}
	for g, group := range l.plan.Groups {
		for c := range group.Clients {
			next.records[clientID{g, c}] = &record{}
		}
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	next.start = time.Now()
	last := l.phase
	l.phase = next
	if last != nil {
		last.end = next.start
	}
	return last
}

func (l *load) finishPhase() report {
	ended, before := l.nextPhase(), l.term
	ended.pending.Wait()
	var result report
	for g, group := range l.plan.Groups {
		var records []*record
		for c := range group.Clients {
			record := ended.records[clientID{g, c}]
			records = append(records, record)
			if group.Request != "Get" && group.Request != "Connect" {
				l.writes = append(l.writes, record.writes...)
			}
			for _, w := range record.writes {
				l.term = max(l.term, w.term)
			}
		}
		result.Groups = append(result.Groups, summarize(group.Name, records, ended.start, ended.end))
	}
	result.LeaderChanges = l.term - before
	return result
}

func storedKeys(client *clientv3.Client, prefix string) (map[string]bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	answer, err := client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return nil, err
	}
	stored := map[string]bool{}
	for _, pair := range answer.Kvs {
		stored[string(pair.Key)] = true
	}
	return stored, nil
}
