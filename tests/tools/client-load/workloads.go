// The workloads of a throughput comparison. Each has a fixed number of requests, so that all targets hold the same data.

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	callers   = 64
	valueSize = 1024
	keys      = 10_000
	listSize  = 500
	prefix    = "/bench/"
	// workloadTimeout only ends a run that hangs.
	workloadTimeout = 2 * time.Minute
)

type workload struct {
	name     string
	requests int
	// run returns the latencies in milliseconds.
	run func(ctx context.Context, t *target, requests int) ([]float64, error)
	// reported are the measures in the table.
	reported []measure
}

var workloads = []workload{
	{"put", 3000, puts, []measure{perSecond, p99, cpu}},
	{"get", 4000, gets, []measure{perSecond, p99, cpu}},
	{"list", 192, lists, []measure{perSecond, p99, cpu}},
	{"watch delay", 1500, watches, []measure{median, p99, cpu}},
}

var value = func() string {
	bytes := make([]byte, valueSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(bytes)
	return string(bytes)
}()

func key(n int) string {
	return fmt.Sprintf("%s%05d", prefix, n)
}

// scattered visits every key once in `keys` steps, because 7919 is prime.
func scattered(n int) string {
	return key(n * 7919 % keys)
}

func puts(ctx context.Context, t *target, requests int) ([]float64, error) {
	return closedLoop(requests, func(n int) error {
		_, err := t.client.Put(ctx, scattered(n), value)
		return err
	})
}

func gets(ctx context.Context, t *target, requests int) ([]float64, error) {
	return closedLoop(requests, func(n int) error {
		return t.read(ctx, 1, scattered(n))
	})
}

func lists(ctx context.Context, t *target, requests int) ([]float64, error) {
	return closedLoop(requests, func(n int) error {
		first := n * listSize % keys
		return t.read(ctx, listSize, key(first), clientv3.WithRange(key(first+listSize)))
	})
}

// read is linearizable.
func (t *target) read(ctx context.Context, expected int, key string, options ...clientv3.OpOption) error {
	answer, err := t.client.Get(ctx, key, options...)
	if err == nil && len(answer.Kvs) != expected {
		return fmt.Errorf("got %d keys from %s, expected %d", len(answer.Kvs), key, expected)
	}
	return err
}

// watches measures from the start of a put, which its value carries, to its event at a watcher of each member.
func watches(ctx context.Context, t *target, requests int) ([]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start := time.Now()
	delays, failures := make([][]float64, len(t.members)), make([]error, len(t.members))
	var watchers sync.WaitGroup
	for i, member := range t.members {
		// A follower that is behind would send events of the previous workload.
		if _, err := member.Get(ctx, key(0)); err != nil {
			return nil, err
		}
		events, err := watch(ctx, member, prefix)
		if err != nil {
			return nil, err
		}
		watchers.Go(func() { delays[i], failures[i] = receive(events, requests, start) })
	}
	_, err := closedLoop(requests, func(n int) error {
		stamp := binary.BigEndian.AppendUint64(nil, uint64(time.Since(start)))
		_, err := t.client.Put(ctx, scattered(n), string(stamp)+value[len(stamp):])
		return err
	})
	if err != nil {
		return nil, err
	}
	watchers.Wait()
	return slices.Concat(delays...), errors.Join(failures...)
}

// watch returns once etcd has created the watch.
func watch(ctx context.Context, client *clientv3.Client, prefix string) (clientv3.WatchChan, error) {
	events := client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if first := <-events; !first.Created {
		return nil, errors.Join(errors.New("the watch was not created"), first.Err(), ctx.Err())
	}
	return events, nil
}

func receive(events clientv3.WatchChan, count int, start time.Time) (delays []float64, err error) {
	for answer := range events {
		if err := answer.Err(); err != nil {
			return nil, err
		}
		now := time.Since(start)
		for _, event := range answer.Events {
			sent := time.Duration(binary.BigEndian.Uint64(event.Kv.Value))
			delays = append(delays, (now-sent).Seconds()*1000)
		}
		if len(delays) >= count {
			return delays, nil
		}
	}
	return nil, fmt.Errorf("the watch ended after %d of %d events", len(delays), count)
}

// closedLoop has each caller send its next request when the last one is answered. It stops at the first error.
func closedLoop(requests int, request func(n int) error) ([]float64, error) {
	milliseconds := make([]float64, requests)
	var next atomic.Int64
	var failure atomic.Pointer[error]
	var all sync.WaitGroup
	for range callers {
		all.Go(func() {
			for failure.Load() == nil {
				n := int(next.Add(1)) - 1
				if n >= requests {
					return
				}
				start := time.Now()
				if err := request(n); err != nil {
					failure.CompareAndSwap(nil, &err)
				}
				milliseconds[n] = time.Since(start).Seconds() * 1000
			}
		})
	}
	all.Wait()
	if err := failure.Load(); err != nil {
		return nil, *err
	}
	return milliseconds, nil
}
