// The archiver's memory, also while the store is down.

package main

import (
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
		"until it has caught up %s", size, working, down, buffered>>20, a.peakMiB,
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
