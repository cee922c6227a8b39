// Tells the checker what became of the failed requests, according to the WALs.
//
// The checker does that itself only for requests with a unique value. It tries each other failed request at every later point of
// the history, so a few make its search time out. Removing a request, or giving it an end, only takes explanations away from the
// checker, so it cannot make a wrong history pass.

package main

import (
	"cmp"
	"fmt"
	"math"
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

// isUnanswered reports whether the client does not know if etcd has applied the request.
func isUnanswered(operation porcupine.Operation) bool {
	return operation.Output.(model.MaybeEtcdResponse).Error != "" && !isRejected(operation)
}

func repeatableName(operation porcupine.Operation) string {
	return repeatable(operation.Input.(model.EtcdRequest))
}

// puts names the puts of a request. Their values are unique.
func puts(request model.EtcdRequest) (names []model.PutOptions) {
	if request.Type == model.Txn {
		for _, step := range request.Txn.AllOperations() {
			if step.Type == model.PutOperation {
				names = append(names, model.PutOptions{Key: step.Put.Key, Value: step.Put.Value})
			}
		}
	}
	return names
}

// deadlines returns, for each request in the WALs, the first time at which a put at or after it was acknowledged.
func deadlines(reports []report.ClientReport, persisted []model.EtcdRequest) []int64 {
	acknowledged := map[model.PutOptions]int64{}
	for _, client := range reports {
		for _, operation := range client.KeyValue {
			if !isUnanswered(operation) {
				for _, put := range puts(operation.Input.(model.EtcdRequest)) {
					acknowledged[put] = operation.Return
				}
			}
		}
	}
	times, deadline := make([]int64, len(persisted)), int64(math.MaxInt64)
	for i, request := range slices.Backward(persisted) {
		for _, put := range puts(request) {
			if at, found := acknowledged[put]; found {
				deadline = min(deadline, at)
			}
		}
		times[i] = deadline
	}
	return times
}

// markApplied matches each repeatable request in the WALs with an operation that started before its deadline: the first one that
// was answered, or else the last one that was not. It marks such an unanswered operation as applied by that deadline.
func markApplied(reports []report.ClientReport, persisted []model.EtcdRequest) {
	unmatched := map[string][]*porcupine.Operation{}
	for _, client := range reports {
		for i, operation := range client.KeyValue {
			if name := repeatableName(operation); name != "" {
				unmatched[name] = append(unmatched[name], &client.KeyValue[i])
			}
		}
	}
	for _, operations := range unmatched {
		slices.SortFunc(operations, func(a, b *porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	}
	for i, deadline := range deadlines(reports, persisted) {
		name, match := repeatable(persisted[i]), -1
		operations := unmatched[name]
		for at := 0; at < len(operations) && operations[at].Call < deadline; at++ {
			if match = at; !isUnanswered(*operations[at]) {
				break
			}
		}
		if match < 0 {
			continue
		}
		if operation := operations[match]; isUnanswered(*operation) {
			operation.Output, operation.Return = model.MaybeEtcdResponse{Persisted: true}, deadline
		}
		unmatched[name] = slices.Delete(operations, match, match+1)
	}
}

// dropUnapplied removes the rejected requests, and those that failed and are not in the WALs. It returns their number.
func dropUnapplied(reports []report.ClientReport, persisted []model.EtcdRequest) (dropped int) {
	markApplied(reports, persisted)
	applied := map[model.PutOptions]bool{}
	for _, request := range persisted {
		for _, put := range puts(request) {
			applied[put] = true
		}
	}
	// The checker would take a lost transaction for applied if another request has deleted one of the keys that it deletes.
	isLost := func(it porcupine.Operation) bool {
		values := puts(it.Input.(model.EtcdRequest))
		return repeatableName(it) != "" || len(values) > 0 && !applied[values[0]]
	}
	for i, client := range reports {
		reports[i].KeyValue = slices.DeleteFunc(client.KeyValue, func(it porcupine.Operation) bool {
			return isRejected(it) || isUnanswered(it) && isLost(it)
		})
		dropped += len(client.KeyValue) - len(reports[i].KeyValue)
	}
	return dropped
}
