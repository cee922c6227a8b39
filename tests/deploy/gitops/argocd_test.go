package gitops

import (
	"regexp"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// goldenTime is the time of each golden status.
var goldenTime = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// script returns the health check for an object, by the key under which Argo CD looks for it in argocd-cm.
func script(t *testing.T, object *unstructured.Unstructured) string {
	t.Helper()
	// Strict, because with apiVersion and kind the patch could be applied, which would remove Argo CD's settings.
	var patch struct {
		Data map[string]string `json:"data"`
	}
	if err := yaml.UnmarshalStrict(read(t, "../../../deploy/argocd/health.yaml"), &patch); err != nil {
		t.Fatal(err)
	}
	key := "resource.customizations.health." + object.GroupVersionKind().Group + "_" + object.GetKind()
	if patch.Data[key] == "" {
		t.Fatalf("there is no %s", key)
	}
	return patch.Data[key]
}

// argoHealth runs a health check as Argo CD does without useOpenLibs (util/lua/lua.go): with the libraries package, base
// and table, os.time and os.date, and the global obj. The object was created, and its status last changed, `age` ago.
func argoHealth(t *testing.T, object *unstructured.Unstructured, age time.Duration) (status, message string) {
	t.Helper()
	object.SetCreationTimestamp(metav1.NewTime(goldenTime))
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	for _, open := range []lua.LGFunction{lua.OpenPackage, lua.OpenBase, lua.OpenTable} {
		state.Push(state.NewFunction(open))
		state.Call(0, 0)
	}
	state.Push(state.NewFunction(lua.OpenOs))
	state.Call(0, 0)
	now := func(state *lua.LState) int {
		state.Push(lua.LNumber(goldenTime.Add(age).Unix()))
		return 1
	}
	library := state.SetFuncs(state.NewTable(), map[string]lua.LGFunction{"time": now})
	library.RawSetString("date", state.GetField(state.GetGlobal("os"), "date"))
	state.SetGlobal("os", library)
	state.SetGlobal("obj", toLua(state, object.Object))
	if err := state.DoString(script(t, object)); err != nil {
		t.Fatal(err)
	}
	health, ok := state.Get(-1).(*lua.LTable)
	if !ok {
		t.Fatalf("the script returned %v instead of a table", state.Get(-1))
	}
	return lua.LVAsString(health.RawGetString("status")), lua.LVAsString(health.RawGetString("message"))
}

// toLua converts a JSON value. As in Argo CD, a null is the same as a missing field.
func toLua(state *lua.LState, value any) lua.LValue {
	switch value := value.(type) {
	case bool:
		return lua.LBool(value)
	case int64:
		return lua.LNumber(value)
	case float64:
		return lua.LNumber(value)
	case string:
		return lua.LString(value)
	case []any:
		table := state.NewTable()
		for _, item := range value {
			table.Append(toLua(state, item))
		}
		return table
	case map[string]any:
		table := state.NewTable()
		for name, field := range value {
			table.RawSetString(name, toLua(state, field))
		}
		return table
	}
	return lua.LNil
}

func TestArgoCDRatesEveryStateAndSaysWhy(t *testing.T) {
	forEachState(t, func(t *testing.T, object *unstructured.Unstructured, want verdict) {
		status, message := argoHealth(t, object, 14*time.Minute)
		if status != want.argo || !strings.Contains(message, want.message) {
			t.Errorf("got %s (%q), want %s with %q", status, message, want.argo, want.message)
		}
	})
}

// The CRDs of earlier releases have no default status.
func TestArgoCDWaitsForAnObjectWithoutAStatus(t *testing.T) {
	for kind := range verdicts {
		object := golden(t, kind)["new"]
		delete(object.Object, "status")
		if status, message := argoHealth(t, object, 0); status != "Progressing" {
			t.Errorf("%s: got %s (%q)", kind, status, message)
		}
	}
}

// A sync wave ends only on Healthy or Degraded. No commit can end a wait for the operator or for a deletion, and a Job has a deadline.
func TestNoStateHoldsUpASyncForEver(t *testing.T) {
	endsByItself := regexp.MustCompile(`/(new|.*-stale|deleting|running|retrying)$`)
	forEachState(t, func(t *testing.T, object *unstructured.Unstructured, want verdict) {
		expected := want.argo
		if expected != "Healthy" && !endsByItself.MatchString(t.Name()) {
			expected = "Degraded"
		}
		if status, message := argoHealth(t, object, 16*time.Minute); status != expected {
			t.Errorf("got %s (%q), want %s", status, message, expected)
		}
	})
}

func TestTheManualsApplicationsRetryOnlyTheNewestCommit(t *testing.T) {
	page := read(t, "../../../docs/integrations/gitops.md")
	blocks := regexp.MustCompile("```yaml\n([^`]*\nkind: Application\n[^`]*)```").FindAllSubmatch(page, -1)
	if len(blocks) != 2 {
		t.Fatalf("the manual has %d Applications", len(blocks))
	}
	for _, block := range blocks {
		var application map[string]any
		if err := yaml.Unmarshal(block[1], &application); err != nil {
			t.Fatal(err)
		}
		if refreshes, _, _ := unstructured.NestedBool(application, "spec", "syncPolicy", "retry", "refresh"); !refreshes {
			t.Errorf("no retry.refresh in:\n%s", block[1])
		}
	}
}
