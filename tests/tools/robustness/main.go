// Command robustness runs etcd's own robustness traffic against a cluster, and has etcd's checker judge the history.
//
// The first line of the standard input is the plan as JSON. The program prints a line once the traffic runs. The next line of
// input stops the traffic, and the program then prints the verdict.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
)

type plan struct {
	// Certificates are the entries of a client's Secret.
	Certificates map[string]string
	// Endpoints are URLs. The first one is the Service's.
	Endpoints []string
	// Namespace identifies the cluster's etcd processes on this machine.
	Namespace string
	// Kubernetes selects the requests of an API server, instead of puts, deletions, transactions and leases.
	Kubernetes bool
}

func main() {
	if err := run(bufio.NewReader(os.Stdin)); err != nil {
		fmt.Fprintln(os.Stderr, "robustness:", err)
		os.Exit(1)
	}
}

func run(input *bufio.Reader) error {
	var p plan
	line, _ := input.ReadBytes('\n')
	if err := json.Unmarshal(line, &p); err != nil {
		return fmt.Errorf("reading the plan: %w", err)
	}
	log, err := zap.NewProduction(zap.IncreaseLevel(zap.ErrorLevel))
	if err != nil {
		return err
	}
	endpoints, err := forwardAll(p.Endpoints, p.Certificates)
	if err != nil {
		return err
	}
	requests := traffic.EtcdPutDeleteLease
	if p.Kubernetes {
		requests = traffic.Kubernetes
	}
	wals := collectWALs(p.Namespace)
	reports, err := record(log, endpoints, requests, func() {
		fmt.Println(`"running"`)
		_, _ = input.ReadString('\n')
	})
	if err != nil {
		return err
	}
	persisted, err := wals.requests(log)
	if err != nil {
		return fmt.Errorf("reading the WALs: %w", err)
	}
	dropped := dropUnapplied(reports, persisted)
	operations, events := 0, 0
	for _, client := range reports {
		operations, events = operations+len(client.KeyValue), events+client.WatchEventCount()
	}
	fmt.Printf("%d operations, %d watch events, %d requests in the WALs, %d failures without effect\n", operations, events, len(persisted), dropped)
	go exitWhenMemoryIsLow()
	config := validate.Config{ExpectRevisionUnique: requests.ExpectUniqueRevision()}
	return verdict(validate.ValidateAndReturnVisualize(log, config, reports, persisted, 15*time.Minute))
}

// verdict also fails for a check that was skipped, which the checker itself counts as passed.
func verdict(result validate.RobustnessResult) error {
	if err := result.Error(); err != nil {
		return err
	}
	for name, check := range map[string]validate.Result{
		"linearizability": result.Linearization.Result, "watches": result.Watch, "stale reads": result.Serializable,
	} {
		if check.Status != validate.Success {
			return fmt.Errorf("the check of %s was skipped", name)
		}
	}
	return nil
}
