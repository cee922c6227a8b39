package main

import (
	"testing"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
)

func TestARunWithoutWALsFails(t *testing.T) {
	result := validate.ValidateAndReturnVisualize(zap.NewNop(), validate.Config{}, nil, nil, time.Minute)
	if result.Error() != nil || verdict(result) == nil {
		t.Fatalf("the checker says %v, and the verdict is %v", result.Error(), verdict(result))
	}
}
