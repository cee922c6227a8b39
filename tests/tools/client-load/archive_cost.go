// What the archiver costs: its memory, also while the store is down, and the speed of etcd's clients.

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	mostArchiverMiB = 96
	// step is the number of bytes that are written between two readings of the buffer.
	step = 4 << 20
	// window is the length of a round of writes, and the archiver's interval, so that a round pays for storing its writes.
	window = 5 * time.Second
)

// archiverMemory is not scaled: the buffer has one size.
func (plan *archivePlan) archiverMemory() error {
	address, err := freeAddresses(1)
	if err != nil {
		return err
	}
	for name, value := range map[string]string{
		"ROOT_ACCESS_KEY": "bench", "ROOT_SECRET_KEY": "bench-secret",
		"AWS_ACCESS_KEY_ID": "bench", "AWS_SECRET_ACCESS_KEY": "bench-secret",
		"AWS_ENDPOINT": "http://" + address[0], "AWS_REGION": "us-east-1",
	} {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	// Small values have the most overhead, and large ones make the largest answers of a watch.
	for _, size := range []int{256, 256 << 10} {
		if err := plan.outage(address[0], size); err != nil {
			return fmt.Errorf("values of %d bytes: %w", size, err)
		}
	}
	return nil
}

func (plan *archivePlan) startGateway(address string) (*process, error) {
	if err := os.MkdirAll(plan.path("s3", "backups"), 0o700); err != nil {
		return nil, err
	}
	gateway, err := launch(plan.path("s3.log"), "versitygw", "--port", address, "posix", plan.path("s3"))
	if err != nil {
		return nil, err
	}
	return gateway, gateway.until("the store to listen", func() bool {
		connection, err := net.Dial("tcp", address)
		return err == nil && connection.Close() == nil
	})
}

// outage writes while the store works, then without it until the buffer is full, and lets the archiver catch up.
func (plan *archivePlan) outage(address string, size int) error {
	name := fmt.Sprint("values-", size)
	source, err := startEtcd(plan.path(name), 1, noFsync)
	if err != nil {
		return err
	}
	defer source.stop()
	gateway, err := plan.startGateway(address)
	if err != nil {
		return err
	}
	defer gateway.kill()
	a, err := plan.startArchiver(source, 10*time.Second, "--store", "s3://backups/"+name)
	if err != nil {
		return err
	}
	defer a.kill()
	var revision int64
	written := 0
	writeStep := func() (err error) {
		revision, err = source.write(written, step/size, func(n int) clientv3.Op { return clientv3.OpPut(key(n%keys), noise(n, size, size)) })
		written += step / size
		return err
	}
	for range 6 {
		if err := writeStep(); err != nil {
			return err
		}
	}
	if err := a.reaches(revision); err != nil {
		return err
	}
	working := familyMiB(a.command.Process.Pid)
	gateway.kill()
	buffered, err := a.fill(writeStep)
	if err != nil {
		return err
	}
	down := familyMiB(a.command.Process.Pid)
	if gateway, err = plan.startGateway(address); err != nil {
		return err
	}
	defer gateway.kill()
	if err := a.reaches(revision); err != nil {
		return err
	}
	a.kill()
	plan.print("values of %d bytes: the archiver has %.0f MiB, %.0f MiB with the store down and %d MiB buffered, and at most %.0f MiB "+
		"with age until it has caught up %s", size, working, down, buffered>>20, a.peakMiB,
		against(fmt.Sprintf("at most %d MiB", mostArchiverMiB), a.peakMiB <= mostArchiverMiB))
	return nil
}

// fill writes until the buffer has not grown for 4 steps, and returns its bytes.
func (a *archiver) fill(writeStep func() error) (buffered int64, err error) {
	for steps, unchanged := 0, 0; unchanged < 4; steps++ {
		if steps*step > 4*mostArchiverMiB<<20 {
			return 0, errors.New("the archiver's buffer grows without a limit")
		}
		if err := writeStep(); err != nil {
			return 0, err
		}
		// The watch is a little behind the acknowledgements.
		time.Sleep(250 * time.Millisecond)
		unchanged++
		if now := a.metric("buffered_bytes"); now > buffered {
			buffered, unchanged = now, 0
		}
	}
	return buffered, nil
}

// clients has the same three members with and without the archiver, in alternating order.
func (plan *archivePlan) clients() error {
	cluster, err := startEtcd(plan.path("etcd"), 3)
	if err != nil {
		return err
	}
	defer cluster.stop()
	if _, err := cluster.write(0, keys, func(n int) clientv3.Op { return clientv3.OpPut(key(n), value) }); err != nil {
		return err
	}
	with, without := &target{client: cluster.client}, &target{client: cluster.client}
	for n := range max(2, plan.scaled(enoughRounds)) {
		for _, t := range [][]*target{{with, without}, {without, with}}[n%2] {
			if err := plan.clientRound(cluster, t, t == with); err != nil {
				return err
			}
		}
	}
	for _, m := range []metric{{"64 writers", perSecond}, {"64 writers", p99}, {"1 writer", median}, {"1 writer", p99}} {
		ours, theirs := with.series(m), without.series(m)
		paired := ratios(m, ours, theirs)
		ratio := quantile(paired, 0.5)
		plan.print("%s, %s: %.1f with the archiver and %.1f without, %.2fx as fast, quartiles %.2f–%.2f of %d rounds %s",
			m.workload, m.measure, quantile(ours, 0.5), quantile(theirs, 0.5), ratio,
			quantile(paired, 0.25), quantile(paired, 0.75), len(paired), against("at least 0.90x", ratio >= 0.9))
	}
	return nil
}

// clientRound adds a round to the target. The archiver's first base is not part of it.
func (plan *archivePlan) clientRound(cluster *bareCluster, t *target, archiving bool) error {
	if err := t.compact(); err != nil {
		return err
	}
	if archiving {
		store, err := plan.folderStore()
		if err != nil {
			return err
		}
		a, err := plan.startArchiver(cluster, window, store...)
		if err != nil {
			return err
		}
		defer a.kill()
	}
	ctx, cancel := context.WithTimeout(context.Background(), workloadTimeout)
	defer cancel()
	written := 0
	put := func(n int) error {
		_, err := t.client.Put(ctx, scattered(written+n), noise(written+n, valueSize, valueSize/2))
		return err
	}
	var single, many []float64
	for start := time.Now(); time.Since(start) < window/4; written++ {
		began := time.Now()
		if err := put(0); err != nil {
			return err
		}
		single = append(single, time.Since(began).Seconds()*1000)
	}
	start := time.Now()
	for ; time.Since(start) < window; written += 2000 {
		milliseconds, err := closedLoop(2000, put)
		if err != nil {
			return err
		}
		many = append(many, milliseconds...)
	}
	t.rounds = append(t.rounds, map[metric]float64{
		{"64 writers", perSecond}: float64(len(many)) / time.Since(start).Seconds(),
		{"64 writers", p99}:       quantile(many, 0.99),
		{"1 writer", median}:      quantile(single, 0.5),
		{"1 writer", p99}:         quantile(single, 0.99),
	})
	return nil
}
