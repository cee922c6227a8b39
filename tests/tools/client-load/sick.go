// Two clients of a member that is about to become sick: one uses the Service, and one the list of members. Each writes, watches
// and holds a lease.
//
// The program prints a line when they are connected, and reads a line when the fault is in force. It prints their outcomes once
// both work again, or when the window is over.

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// longestWait is the deadline of a write, and the longest time between two events of a watch that works.
const longestWait = 2 * time.Second

type sickPlan struct {
	Certificates certificates
	Service      string
	// Members are URLs. The first one is the sick member's.
	Members []string
	// TTL is that of the leases, and Window the longest time to wait for the clients, in seconds.
	TTL, Window float64
}

// An outcome has the seconds from the fault until writes and events resumed for good, or nil if they did not.
type outcome struct {
	Writes, Events *float64
	LeaseKept      bool
}

type sickClient struct {
	lease clientv3.LeaseID

	mutex sync.Mutex
	record
	// watched is the member that sent the last event.
	watched uint64
	renewed time.Time
	expired bool
}

func (plan sickPlan) run(commands *bufio.Reader, out io.Writer) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*connectTimeout+seconds(plan.Window))
	defer cancel()
	healthy, err := connect(plan.Members[1:], plan.Certificates, keepalive{})
	if err != nil {
		return err
	}
	sick, err := healthy.Status(ctx, plan.Members[0])
	if err != nil {
		return err
	}
	go new(sickClient).keepWriting(ctx, healthy, "/sick/tick")
	var clients [2]sickClient
	for i, endpoints := range [][]string{{plan.Service}, plan.Members} {
		if err := clients[i].start(ctx, plan, endpoints, sick.Header.MemberId); err != nil {
			return fmt.Errorf("%v: %w", endpoints, err)
		}
	}
	// The fault comes at any moment between two renewals of a lease.
	time.Sleep(time.Second + rand.N(seconds(plan.TTL/3)))
	fmt.Fprintln(out, `"connected"`)
	if _, err := commands.ReadString('\n'); err != nil {
		return err
	}
	struck := time.Now()
	for i := range clients {
		c := &clients[i]
		c.locked(func() {
			if c.watched != sick.Header.MemberId {
				err = errors.New("a watch is not at the sick member")
			}
		})
	}
	if err != nil {
		return err
	}
	var outcomes [2]outcome
	for final := [2]bool{}; !(final[0] && final[1]) && time.Since(struck) < seconds(plan.Window); {
		time.Sleep(tick)
		for i := range clients {
			clients[i].locked(func() { outcomes[i], final[i] = clients[i].outcome(struck, time.Now()) })
		}
	}
	for i := range clients {
		// A former leader may confirm renewals that the quorum never sees.
		if outcomes[i].LeaseKept {
			left, err := healthy.TimeToLive(ctx, clients[i].lease)
			if err != nil {
				return fmt.Errorf("reading a lease: %w", err)
			}
			outcomes[i].LeaseKept = left.TTL > 0
		}
	}
	return json.NewEncoder(out).Encode(outcomes)
}

// reach connects until the endpoint leads to this member, with the keepalive that the manual recommends.
func (plan sickPlan) reach(ctx context.Context, endpoint string, member uint64) (*clientv3.Client, error) {
	for ; ; time.Sleep(100 * time.Millisecond) {
		client, err := connect([]string{endpoint}, plan.Certificates, keepalive{Time: 10, Timeout: 5})
		if err != nil {
			return nil, err
		}
		if answer, err := client.Get(ctx, "/sick/"); err != nil || answer.Header.MemberId == member {
			return client, err
		}
		client.Close()
	}
}

// start opens the streams of the watch and the lease at the sick member, and only then adds the other endpoints.
func (c *sickClient) start(ctx context.Context, plan sickPlan, endpoints []string, sick uint64) error {
	client, err := plan.reach(ctx, endpoints[0], sick)
	if err != nil {
		return err
	}
	events, err := watch(ctx, client, "/sick/tick")
	if err != nil {
		return err
	}
	lease, err := client.Grant(ctx, int64(plan.TTL))
	if err != nil {
		return err
	}
	c.lease = lease.ID
	renewals, err := client.KeepAlive(ctx, lease.ID)
	if err != nil || <-renewals == nil {
		return errors.Join(errors.New("the lease was not renewed"), err)
	}
	client.SetEndpoints(endpoints...)
	c.watched = (<-events).Header.MemberId
	go c.keepWriting(ctx, client, "/sick/write")
	go func() {
		for answer := range events {
			if len(answer.Events) > 0 {
				c.locked(func() { c.events, c.watched = append(c.events, time.Now()), answer.Header.MemberId })
			}
		}
	}()
	go func() {
		for range renewals {
			c.locked(func() { c.renewed = time.Now() })
		}
		c.locked(func() { c.expired = true })
	}()
	return nil
}

func (c *sickClient) locked(work func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	work()
}

func (c *sickClient) keepWriting(ctx context.Context, client *clientv3.Client, key string) {
	for range time.Tick(tick) {
		w := &write{start: time.Now()}
		c.locked(func() { c.writes = append(c.writes, w) })
		go func() {
			ctx, cancel := context.WithTimeout(ctx, longestWait)
			defer cancel()
			_, err := client.Put(ctx, key, "value")
			c.locked(func() { w.end, w.err = time.Now(), err })
		}()
	}
}

// outcome also returns whether it is final.
func (c *sickClient) outcome(struck, now time.Time) (result outcome, final bool) {
	// The fault began a little before it was announced.
	began := struck
	var wrote time.Time
	for _, w := range c.writes {
		switch {
		case w.end.Before(struck):
		case w.err != nil:
			wrote = time.Time{}
			if w.start.Before(began) {
				began = w.start
			}
		case wrote.IsZero():
			wrote = w.end
		}
	}
	heard, last := began, began
	for _, event := range c.events {
		if event.Sub(last) > longestWait && event.After(struck) {
			heard = event
		}
		last = event
	}
	// With the list of members, two writes in three succeed all along. So wait until a further one could have failed.
	if !wrote.IsZero() && now.Sub(wrote) > 2*longestWait {
		result.Writes = new(wrote.Sub(began).Seconds())
	}
	if now.Sub(last) < longestWait {
		result.Events = new(heard.Sub(began).Seconds())
	}
	result.LeaseKept = !c.expired
	return result, result.Writes != nil && result.Events != nil && (c.expired || c.renewed.After(heard))
}
