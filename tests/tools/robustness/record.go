// The clients, which are the checker's own.

package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.uber.org/zap"
	"golang.org/x/time/rate"
)

// record runs requests, watches and compactions until wait returns. The cluster must be healthy by then.
func record(log *zap.Logger, endpoints []string, requests traffic.Traffic, wait func()) ([]report.ClientReport, error) {
	// Long enough for a write that is queued during a leader change to be acknowledged, and so to be checked.
	traffic.RequestTimeout = 2 * time.Second
	ctx, service := context.Background(), endpoints[:1]
	clients := client.NewSet(identity.NewIDProvider(), time.Now())
	if err := traffic.CheckEmptyDatabaseAtStart(ctx, log, service, clients); err != nil {
		return nil, err
	}
	var running sync.WaitGroup
	stop, profile := make(chan struct{}), traffic.KeyValueVeryLow
	limit := rate.NewLimiter(rate.Limit(profile.MaximalQPS), profile.BurstableQPS)
	keys, storage := traffic.NewKeyStore(10, "key"), traffic.NewKubernetesStorage()
	writes := traffic.RunTrafficLoopParam{
		QPSLimiter: limit, KeyStore: keys, Storage: storage, Finish: stop,
		IDs: clients.IdentityProvider(), LeaseIDStorage: identity.NewLeaseIDStorage(),
		NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(profile.MaxNonUniqueRequestConcurrency),
	}
	watches := traffic.RunWatchLoopParam{QPSLimiter: limit, KeyStore: keys, Storage: storage, Finish: stop, Config: traffic.WatchDefault, Logger: log}
	compactions := traffic.RunCompactLoopParam{Period: 5 * time.Second, Finish: stop}
	lastRevision, watched := make(chan int64, 1), make(chan error, 1)
	go func() {
		watched <- client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: log, Endpoints: service, MaxRevisionChan: lastRevision, ClientSet: clients,
		})
	}()
	requesting, abort := context.WithCancel(ctx)
	defer abort()
	if err := errors.Join(
		traffic.SimulateKeyValueTraffic(requesting, &running, &profile, endpoints, clients, requests, writes),
		traffic.SimulateWatchTraffic(requesting, &running, &watches.Config, endpoints, clients, requests, watches),
		traffic.SimulateCompactionTraffic(requesting, &running, &traffic.Compaction{Period: compactions.Period}, service, clients, compacting{requests}, compactions),
	); err != nil {
		return nil, err
	}
	wait()
	close(stop)
	// Some reads have no deadline, and would wait for ever for a member that was scaled away.
	time.AfterFunc(2*traffic.RequestTimeout, abort)
	running.Wait()

	// The checker needs a history that ends with a write that succeeded.
	revision, err := put(clients, service)
	if err != nil {
		return nil, fmt.Errorf("the last write: %w", err)
	}
	lastRevision <- revision
	select {
	case err = <-watched:
	case <-time.After(3 * time.Minute):
		err = errors.New("the long watch did not reach the last revision")
	}
	// A WAL records a commit only with the next entry.
	_, flushed := put(client.NewSet(identity.NewIDProvider(), time.Now()), service)
	return clients.Reports(), errors.Join(err, flushed)
}

// compacting replaces the checker's compactions, which panic if a lagging member reports a revision below the last compaction.
type compacting struct{ traffic.Traffic }

func (compacting) RunCompactLoop(ctx context.Context, c *client.RecordingClient, param traffic.RunCompactLoopParam) {
	var last int64
	for {
		select {
		case <-param.Finish:
			return
		case <-time.After(param.Period):
		}
		request, cancel := context.WithTimeout(ctx, traffic.RequestTimeout)
		if status, err := c.Status(request, c.Endpoints()[0]); err == nil && status.Header.Revision > last {
			last = status.Header.Revision
			_, _ = c.Compact(request, last)
		}
		cancel()
	}
}

func put(clients *client.ClientSet, endpoints []string) (revision int64, err error) {
	writer, err := clients.NewClient(endpoints)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	response, err := writer.Put(ctx, "end", time.Now().String())
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}
