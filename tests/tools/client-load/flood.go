// Saturating writes: many callers, each of which writes again as soon as it has an answer or an error.

package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const floodCallers = 300

type floodPlan struct {
	Certificates certificates
	Members      []string
	Seconds      float64
}

func (plan floodPlan) run(out io.Writer) error {
	var callers sync.WaitGroup
	var written, failed atomic.Int64
	end, value := time.Now().Add(seconds(plan.Seconds)), strings.Repeat("x", 128)
	// Each member has its own callers, so that a slow one does not relieve the others.
	for _, member := range plan.Members {
		client, err := connect([]string{member}, plan.Certificates, keepalive{})
		if err != nil {
			return err
		}
		for n := range floodCallers / len(plan.Members) {
			callers.Go(func() {
				for time.Now().Before(end) {
					ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
					if _, err := client.Put(ctx, key(n), value); err == nil {
						written.Add(1)
					} else {
						failed.Add(1)
					}
					cancel()
				}
			})
		}
	}
	callers.Wait()
	if written.Load() == 0 {
		return fmt.Errorf("all %d writes failed", failed.Load())
	}
	_, err := fmt.Fprintf(out, "%d callers made %d writes (%d more failed)", floodCallers, written.Load(), failed.Load())
	return err
}
