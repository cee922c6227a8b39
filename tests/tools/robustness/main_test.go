package main

import (
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
)

func TestARunWithoutWALsFails(t *testing.T) {
	result := validate.ValidateAndReturnVisualize(zap.NewNop(), validate.Config{}, nil, nil, time.Minute)
	if result.Error() != nil || verdict(result) == nil {
		t.Fatalf("the checker says %v, and the verdict is %v", result.Error(), verdict(result))
	}
}

func TestAFailedRequestStaysIfItMayHaveBeenApplied(t *testing.T) {
	revoke := model.EtcdRequest{Type: model.LeaseRevoke, LeaseRevoke: &model.LeaseRevokeRequest{LeaseID: 7}}
	for inWALs, expected := range map[int]int{2: 1, 3: 2} {
		reports := []report.ClientReport{{KeyValue: []porcupine.Operation{
			{Input: revoke, Output: model.MaybeEtcdResponse{Error: "timeout"}},
			{Input: revoke, Output: model.MaybeEtcdResponse{}},
			{Input: revoke, Output: model.MaybeEtcdResponse{Error: "etcdserver: requested lease not found"}},
		}}}
		dropUnapplied(reports, []model.EtcdRequest{revoke, revoke, revoke}[:inWALs])
		if left := len(reports[0].KeyValue); left != expected {
			t.Errorf("with %d in the WALs, %d operations are left", inWALs, left)
		}
	}
}

func TestOnlyTheFailedRequestBeforeAnEntryStaysAndEndsWithTheNextPut(t *testing.T) {
	revoke := model.EtcdRequest{Type: model.LeaseRevoke, LeaseRevoke: &model.LeaseRevokeRequest{LeaseID: 7}}
	put := model.EtcdRequest{Type: model.Txn, Txn: &model.TxnRequest{
		OperationsOnSuccess: []model.EtcdOperation{{Type: model.PutOperation, Put: model.PutOptions{Key: "a"}}},
	}}
	timeout := model.MaybeEtcdResponse{Error: "timeout"}
	reports := []report.ClientReport{{KeyValue: []porcupine.Operation{
		{Input: revoke, Output: timeout, Call: 1, Return: 2},
		{Input: revoke, Output: timeout, Call: 3, Return: 4},
		{Input: put, Output: model.MaybeEtcdResponse{}, Call: 5, Return: 6},
		{Input: revoke, Output: timeout, Call: 7, Return: 8},
	}}}
	dropUnapplied(reports, []model.EtcdRequest{revoke, put})
	left := reports[0].KeyValue
	if len(left) != 2 || left[0].Call != 3 || left[0].Return != 6 || !left[0].Output.(model.MaybeEtcdResponse).Persisted {
		t.Errorf("these operations are left: %+v", left)
	}
}

func TestAFailedTransactionStaysOnlyIfItsOwnPutIsInTheWALs(t *testing.T) {
	transaction := func(value string) model.EtcdRequest {
		return model.EtcdRequest{Type: model.Txn, Txn: &model.TxnRequest{OperationsOnSuccess: []model.EtcdOperation{
			{Type: model.DeleteOperation, Delete: model.DeleteOptions{Key: "a"}},
			{Type: model.PutOperation, Put: model.PutOptions{Key: "b", Value: model.ToValueOrHash(value)}},
		}}}
	}
	timeout := model.MaybeEtcdResponse{Error: "timeout"}
	reports := []report.ClientReport{{KeyValue: []porcupine.Operation{
		{Input: transaction("lost"), Output: timeout, Call: 1},
		{Input: transaction("applied"), Output: timeout, Call: 2},
	}}}
	dropUnapplied(reports, []model.EtcdRequest{transaction("applied")})
	if left := reports[0].KeyValue; len(left) != 1 || left[0].Call != 2 {
		t.Errorf("these operations are left: %+v", left)
	}
}

func TestMemoryIsLowOnlyIfLittleIsAvailable(t *testing.T) {
	for meminfo, expected := range map[string]bool{
		"MemTotal:       24681164 kB\nMemFree:          150000 kB\nMemAvailable:     400000 kB\n": true,
		"MemTotal:       24681164 kB\nMemFree:          150000 kB\nMemAvailable:   20000000 kB\n": false,
		"": false,
	} {
		if isMemoryLow(meminfo) != expected {
			t.Errorf("expected %v for %q", expected, meminfo)
		}
	}
}
