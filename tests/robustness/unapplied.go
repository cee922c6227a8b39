// Removes the failed requests that are known to have had no effect.
//
// The checker does that itself only for requests with a unique value. It tries each other failed request at every later point of
// the history, so a few dozen make its search time out. Removing a request only takes explanations away from the checker.

package main

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// repeatable names a request that clients may send more than once. It returns "" for any other.
func repeatable(request model.EtcdRequest) string {
	switch request.Type {
	case model.LeaseGrant:
		return fmt.Sprint("grant ", request.LeaseGrant.LeaseID)
	case model.LeaseRevoke:
		return fmt.Sprint("revoke ", request.LeaseRevoke.LeaseID)
	case model.Txn:
		steps := request.Txn.AllOperations()
		if len(request.Txn.Conditions) == 0 && len(steps) == 1 && steps[0].Type == model.DeleteOperation {
			return "delete " + steps[0].Delete.Key
		}
	}
	return ""
}

// isRejected reports whether etcd has found no such lease. A client whose revocation timed out keeps using that lease, and gets
// this answer for the rest of the run.
func isRejected(operation porcupine.Operation) bool {
	return operation.Output.(model.MaybeEtcdResponse).Error == rpctypes.ErrLeaseNotFound.Error()
}

// dropUnapplied removes the rejected requests, and the failures of each request that the WALs have no more often than it was
// answered. It returns their number.
func dropUnapplied(reports []report.ClientReport, persisted []model.EtcdRequest) (dropped int) {
	name := func(it porcupine.Operation) string { return repeatable(it.Input.(model.EtcdRequest)) }
	failed := func(it porcupine.Operation) bool { return it.Output.(model.MaybeEtcdResponse).Error != "" }
	unexplained := map[string]int{}
	for _, request := range persisted {
		unexplained[repeatable(request)]++
	}
	for _, client := range reports {
		for _, operation := range client.KeyValue {
			if !failed(operation) || isRejected(operation) {
				unexplained[name(operation)]--
			}
		}
	}
	for i, client := range reports {
		reports[i].KeyValue = slices.DeleteFunc(client.KeyValue, func(it porcupine.Operation) bool {
			return isRejected(it) || failed(it) && name(it) != "" && unexplained[name(it)] <= 0
		})
		dropped += len(client.KeyValue) - len(reports[i].KeyValue)
	}
	return dropped
}
