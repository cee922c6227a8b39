package gitops

import (
	"regexp"
	"testing"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// healthCheck is an entry of a Kustomization's spec.healthCheckExprs.
type healthCheck struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	InProgress string `json:"inProgress"`
	Failed     string `json:"failed"`
	Current    string `json:"current"`
}

// documentedChecks returns the healthCheckExprs that users copy from the manual.
func documentedChecks(t *testing.T) []healthCheck {
	t.Helper()
	page := read(t, "../../../docs/integrations/gitops.md")
	block := regexp.MustCompile("```yaml\n([^`]*healthCheckExprs:[^`]*)```").FindSubmatch(page)
	if block == nil {
		t.Fatal("the manual has no healthCheckExprs")
	}
	var kustomization struct {
		Spec struct {
			Wait   bool          `json:"wait"`
			Checks []healthCheck `json:"healthCheckExprs"`
		} `json:"spec"`
	}
	if err := yaml.UnmarshalStrict(block[1], &kustomization); err != nil {
		t.Fatal(err)
	}
	return kustomization.Spec.Checks
}

// evaluate follows Flux's StatusEvaluator (runtime/cel in fluxcd/pkg), which is not imported because it needs client-go
// and controller-runtime. Expressions are parsed but not type-checked, and the object's fields are their variables.
func (check healthCheck) evaluate(t *testing.T, object *unstructured.Unstructured) status.Status {
	t.Helper()
	observed, found, _ := unstructured.NestedInt64(object.Object, "status", "observedGeneration")
	if found && observed != object.GetGeneration() {
		return status.InProgressStatus
	}
	env, err := cel.NewEnv(cel.HomogeneousAggregateLiterals(), cel.OptionalTypes())
	if err != nil {
		t.Fatal(err)
	}
	results := []status.Status{status.InProgressStatus, status.FailedStatus, status.CurrentStatus}
	for at, expression := range []string{check.InProgress, check.Failed, check.Current} {
		parsed, issues := env.Parse(expression)
		if issues.Err() != nil {
			t.Fatal(issues.Err())
		}
		program, err := env.Program(parsed, cel.EvalOptions(cel.OptOptimize))
		if err != nil {
			t.Fatal(err)
		}
		value, _, err := program.Eval(object.Object)
		if err != nil || value.Type() != types.BoolType {
			// Flux keeps polling.
			t.Logf("%s: %v", expression, value)
			return status.UnknownStatus
		}
		if value == types.True {
			return results[at]
		}
	}
	return status.InProgressStatus
}

func kstatus(t *testing.T, object *unstructured.Unstructured) status.Status {
	t.Helper()
	result, err := status.Compute(object)
	if err != nil {
		t.Fatal(err)
	}
	return result.Status
}

func TestFluxRatesEveryState(t *testing.T) {
	checks := documentedChecks(t)
	forEachState(t, func(t *testing.T, object *unstructured.Unstructured, want verdict) {
		got := kstatus(t, object)
		for _, check := range checks {
			if check.APIVersion == object.GetAPIVersion() && check.Kind == object.GetKind() {
				got = check.evaluate(t, object)
			}
		}
		if got.String() != want.flux {
			t.Errorf("got %s, want %s", got, want.flux)
		}
	})
}

// The manual gives this as the reason for the expressions.
func TestKstatusAloneOverlooksFailedBackups(t *testing.T) {
	for _, c := range []struct {
		kind, state string
		want        status.Status
	}{
		{"EtcdBackup", "new", status.CurrentStatus},
		{"EtcdBackup", "failed", status.CurrentStatus},
		{"EtcdBackupSchedule", "new", status.InProgressStatus},
		{"EtcdBackupSchedule", "failing", status.CurrentStatus},
	} {
		if got := kstatus(t, golden(t, c.kind)[c.state]); got != c.want {
			t.Errorf("%s/%s: got %s, want %s", c.kind, c.state, got, c.want)
		}
	}
}
