package gitops

import (
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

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
// and table, and the global obj. Argo CD also offers os.time and os.date, which the checks do not use.
func argoHealth(t *testing.T, object *unstructured.Unstructured) (status, message string) {
	t.Helper()
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	for _, open := range []lua.LGFunction{lua.OpenPackage, lua.OpenBase, lua.OpenTable} {
		state.Push(state.NewFunction(open))
		state.Call(0, 0)
	}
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
		status, message := argoHealth(t, object)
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
		if status, message := argoHealth(t, object); status != "Progressing" {
			t.Errorf("%s: got %s (%q)", kind, status, message)
		}
	}
}
