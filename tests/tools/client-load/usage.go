// What etcd's processes cost: CPU time, memory, and CPU profiles. Linux only.

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const profileSeconds = 5

type usage struct {
	cpu         time.Duration
	residentMiB float64
}

func usageOf(pids []int) (sum usage, err error) {
	for _, pid := range pids {
		// The clock of clock_getcpuclockid(3). /proc counts in steps of 10 ms, which is too coarse for short rounds.
		var clock unix.Timespec
		if err := unix.ClockGettime(int32(^pid<<3|2), &clock); err != nil {
			return sum, fmt.Errorf("the CPU time of process %d: %w", pid, err)
		}
		statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
		if err != nil {
			return sum, err
		}
		var size, resident int
		if _, err := fmt.Sscan(string(statm), &size, &resident); err != nil {
			return sum, err
		}
		sum.cpu += time.Duration(clock.Nano())
		sum.residentMiB += float64(resident*os.Getpagesize()) / (1 << 20)
	}
	return sum, nil
}

// saveProfiles repeats each workload while etcd records a profile.
func (t *target) saveProfiles(folder string) error {
	if t.ProfileURL == "" {
		return nil
	}
	for _, w := range workloads {
		file := filepath.Join(folder, t.Name+"-"+strings.Fields(w.name)[0]+".pprof")
		if err := t.saveProfile(w, file); err != nil {
			return err
		}
		fmt.Fprintln(os.Stderr, "  go tool pprof -top", file)
	}
	return nil
}

func (t *target) saveProfile(w workload, file string) error {
	ctx, cancel := context.WithTimeout(context.Background(), workloadTimeout)
	defer cancel()
	saved := make(chan error, 1)
	go func() { saved <- t.downloadProfile(file) }()
	for len(saved) == 0 {
		if _, err := w.run(ctx, t, w.requests); err != nil {
			return err
		}
	}
	return <-saved
}

func (t *target) downloadProfile(file string) error {
	config, err := t.Certificates.config()
	if err != nil {
		return err
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config}, Timeout: workloadTimeout}
	answer, err := client.Get(fmt.Sprintf("%s/debug/pprof/profile?seconds=%d", t.ProfileURL, profileSeconds))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return errors.New(answer.Status + ": does etcd run with --enable-pprof?")
	}
	profile, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	return os.WriteFile(file, profile, 0o644)
}
