// Fills a database with many small keys, as an application does over months.

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	fillCallers = 8
	// The limits of one transaction. etcd keeps up to 15,000 of them in memory.
	fillBatchKeys  = 100
	fillBatchBytes = 100_000
)

type fillPlan struct {
	Certificates certificates
	Members      []string
	// Prefix is followed by the key's number, with eight digits.
	Prefix           string
	Keys, ValueBytes int
}

func (plan fillPlan) run() error {
	client, err := connect(plan.Members, plan.Certificates, keepalive{})
	if err != nil {
		return err
	}
	var callers sync.WaitGroup
	failures := make([]error, fillCallers)
	for caller := range fillCallers {
		callers.Go(func() {
			for first := caller * plan.batch(); first < plan.Keys && failures[caller] == nil; first += fillCallers * plan.batch() {
				failures[caller] = plan.writeBatch(client, first)
			}
		})
	}
	callers.Wait()
	return errors.Join(failures...)
}

// batch is the number of keys in one transaction.
func (plan fillPlan) batch() int {
	fitting := fillBatchBytes / max(plan.ValueBytes, 1)
	return min(max(fitting, 1), fillBatchKeys)
}

func (plan fillPlan) writeBatch(client *clientv3.Client, first int) error {
	var puts []clientv3.Op
	value := make([]byte, plan.ValueBytes)
	for n := first; n < min(first+plan.batch(), plan.Keys); n++ {
		rand.Read(value)
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%08d", plan.Prefix, n), string(value)))
	}
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	_, err := client.Txn(ctx).Then(puts...).Commit()
	return err
}
