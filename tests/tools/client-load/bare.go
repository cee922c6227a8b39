// etcd and muster-backup as processes of this machine, for the benchmarks of continuous backup. Linux only.

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	// patience only ends a wait that hangs.
	patience = 5 * time.Minute
	// noFsync is etcd's flag for data that is only generated, and for the side that Muster is compared with.
	noFsync = "--unsafe-no-fsync"
)

// A process runs in the background, and logs to a file.
type process struct {
	command *exec.Cmd
	log     string
	// exited is closed once failure and peakMiB are final.
	exited  chan struct{}
	failure error
	// peakMiB is the highest resident memory that was seen of the process and its children together.
	peakMiB float64
}

// launch starts a program that does not outlive this one.
func launch(log string, program string, arguments ...string) (*process, error) {
	file, err := os.Create(log)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	p := &process{command: exec.Command(program, arguments...), log: log, exited: make(chan struct{})}
	p.command.Stdout, p.command.Stderr = file, file
	p.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	result := make(chan error)
	go func() { result <- p.command.Wait() }()
	go func() {
		defer close(p.exited)
		for {
			select {
			case p.failure = <-result:
				return
			case <-time.After(20 * time.Millisecond):
				p.peakMiB = max(p.peakMiB, familyMiB(p.command.Process.Pid))
			}
		}
	}()
	return p, nil
}

// familyMiB is the peak of a process so far, or its present memory plus that of its children if that is more.
// getrusage(2) would not do: it counts the memory of this program from before the exec.
func familyMiB(pid int) float64 {
	read := func(path string) string {
		// A process may exit at any moment.
		text, _ := os.ReadFile(path)
		return string(text)
	}
	status := read(fmt.Sprintf("/proc/%d/status", pid))
	kib := number(status, "VmRSS:")
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		for child := range strings.FieldsSeq(read(list)) {
			// Until its exec, a child has the command line of its parent, and shares its memory.
			if read("/proc/"+child+"/cmdline") != read(fmt.Sprintf("/proc/%d/cmdline", pid)) {
				kib += number(read("/proc/"+child+"/status"), "VmRSS:")
			}
		}
	}
	return max(kib, number(status, "VmHWM:")) / 1024
}

// number finds the line that begins with this word, in a /proc file or among metrics. Without one it is 0.
func number(text, word string) float64 {
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 1 && strings.Split(fields[0], "{")[0] == word {
			value, _ := strconv.ParseFloat(fields[1], 64)
			return value
		}
	}
	return 0
}

func (p *process) wait() error {
	if <-p.exited; p.failure != nil {
		return p.explain(p.failure)
	}
	return nil
}

func (p *process) kill() {
	_ = p.command.Process.Kill()
	<-p.exited
}

// until polls a condition for as long as the process runs.
func (p *process) until(what string, holds func() bool) error {
	for start := time.Now(); !holds(); {
		select {
		case <-p.exited:
			return p.explain(fmt.Errorf("exited while waiting for %s: %v", what, p.failure))
		case <-time.After(20 * time.Millisecond):
		}
		if time.Since(start) > patience {
			return p.explain(fmt.Errorf("waited %v for %s", patience, what))
		}
	}
	return nil
}

func (p *process) explain(err error) error {
	log, _ := os.ReadFile(p.log)
	return fmt.Errorf("%s: %w; its log ends with:\n%s", filepath.Base(p.command.Path), err, log[max(0, len(log)-2000):])
}

// freeAddresses are distinct, because all are held until the last one is known.
func freeAddresses(count int) (addresses []string, err error) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}

// get returns the body of a 200, and nothing otherwise.
func get(url string) string {
	answer, err := (&http.Client{Timeout: 10 * time.Second}).Get(url)
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return ""
	}
	return string(body)
}

// A bareCluster is etcd in plain text on the loopback interface.
type bareCluster struct {
	members   []*process
	endpoints []string
	client    *clientv3.Client
}

// startEtcd returns once every member serves. Member N has its data in folder/N, which may exist.
func startEtcd(folder string, size int, flags ...string) (_ *bareCluster, err error) {
	addresses, err := freeAddresses(2 * size)
	if err = errors.Join(err, os.MkdirAll(folder, 0o700)); err != nil {
		return nil, err
	}
	c := &bareCluster{}
	defer func() {
		if err != nil {
			c.stop()
		}
	}()
	var peers []string
	for n := range size {
		peers = append(peers, fmt.Sprintf("%d=http://%s", n, addresses[size+n]))
	}
	for n := range size {
		name, clients, peer := strconv.Itoa(n), "http://"+addresses[n], "http://"+addresses[size+n]
		data := filepath.Join(folder, name)
		member, err := launch(data+".log", "etcd", append([]string{
			"--name", name, "--data-dir", data, "--initial-cluster", strings.Join(peers, ","), "--log-level=error",
			"--listen-client-urls", clients, "--advertise-client-urls", clients, "--quota-backend-bytes=8000000000",
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		}, flags...)...)
		if err != nil {
			return nil, err
		}
		c.members, c.endpoints = append(c.members, member), append(c.endpoints, clients)
	}
	for n, member := range c.members {
		// /health makes a linearizable read.
		if err := member.until("etcd to serve", func() bool { return get(c.endpoints[n]+"/health") != "" }); err != nil {
			return nil, err
		}
	}
	c.client, err = clientv3.New(clientv3.Config{Endpoints: c.endpoints, Logger: zap.NewNop()})
	return c, err
}

func (c *bareCluster) stop() {
	if c.client != nil {
		c.client.Close()
	}
	for _, member := range c.members {
		member.kill()
	}
}

// contents are what a restore must reproduce.
type contents struct{ revision, keys int64 }

func (c *bareCluster) contents() (contents, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	answer, err := c.client.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return contents{}, err
	}
	return contents{answer.Header.Revision, answer.Count}, nil
}

// write makes one revision of each entry from `first` on, with all callers. It returns the revision after them.
func (c *bareCluster) write(first, count int, entry func(n int) clientv3.Op) (int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_, err := closedLoop(count, func(n int) error {
		_, err := c.client.Do(ctx, entry(first+n))
		return err
	})
	if err != nil {
		return 0, err
	}
	answer, err := c.client.Get(ctx, key(0))
	if err != nil {
		return 0, err
	}
	return answer.Header.Revision, nil
}
