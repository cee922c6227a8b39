package gitops

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// argoCD is the path of the program argocd.
type argoCD string

// forEachArgoCD runs a subtest with the oldest and the newest Argo CD.
func forEachArgoCD(t *testing.T, test func(*testing.T, argoCD)) {
	for _, major := range []string{"2", "3"} {
		command := exec.Command("../../../hack/argocd.sh", major)
		command.Stderr = os.Stderr
		path, err := command.Output()
		if err != nil {
			t.Fatal(err)
		}
		t.Run("v"+major, func(t *testing.T) {
			t.Parallel()
			test(t, argoCD(strings.TrimSpace(string(path))))
		})
	}
}

// settings returns the ConfigMap argocd-cm with the health checks.
func settings(t *testing.T) map[string]any {
	t.Helper()
	// Strict, because with apiVersion and kind the patch could be applied, which would remove Argo CD's settings.
	var patch struct {
		Data map[string]string `json:"data"`
	}
	if err := yaml.UnmarshalStrict(read(t, "../../../deploy/argocd/health.yaml"), &patch); err != nil {
		t.Fatal(err)
	}
	return map[string]any{"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": "argocd-cm"}, "data": patch.Data}
}

// withAge returns a copy of the object that was created, and whose conditions last changed, that long ago.
func withAge(object *unstructured.Unstructured, age time.Duration) *unstructured.Unstructured {
	since := time.Now().Add(-age)
	object = object.DeepCopy()
	object.SetCreationTimestamp(metav1.NewTime(since))
	field, _, _ := unstructured.NestedFieldNoCopy(object.Object, "status", "conditions")
	conditions, _ := field.([]any)
	for _, condition := range conditions {
		condition.(map[string]any)["lastTransitionTime"] = since.UTC().Format(time.RFC3339)
	}
	return object
}

// writeJSON returns the path of a new file with the value.
func writeJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "object.json")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

var printedHealth = regexp.MustCompile(`(?m)^STATUS: (.*)\nMESSAGE: (.*)$`)

// health has Argo CD rate an object. The command needs no cluster.
func (program argoCD) health(t *testing.T, object *unstructured.Unstructured) (status, message string) {
	t.Helper()
	command := exec.Command(string(program), "admin", "settings", "resource-overrides", "health",
		writeJSON(t, object.Object), "--argocd-cm-path", writeJSON(t, settings(t)))
	// The checks must not depend on the controller's time zone.
	command.Env = []string{"HOME=" + t.TempDir(), "TZ=Asia/Tokyo"}
	output, err := command.CombinedOutput()
	found := printedHealth.FindStringSubmatch(string(output))
	if err != nil || found == nil {
		t.Fatalf("%v: %s", err, output)
	}
	return found[1], found[2]
}

func TestArgoCDRatesEveryStateAndSaysWhy(t *testing.T) {
	forEachArgoCD(t, func(t *testing.T, program argoCD) {
		forEachState(t, func(t *testing.T, object *unstructured.Unstructured, want verdict) {
			status, message := program.health(t, withAge(object, 13*time.Minute))
			if status != want.argo || !strings.Contains(message, want.message) {
				t.Errorf("got %s (%q), want %s with %q", status, message, want.argo, want.message)
			}
		})
	})
}

// The CRDs of earlier releases have no default status.
func TestArgoCDWaitsForAnObjectWithoutAStatus(t *testing.T) {
	forEachArgoCD(t, func(t *testing.T, program argoCD) {
		for kind := range verdicts {
			object := withAge(golden(t, kind)["new"], 0)
			delete(object.Object, "status")
			if status, message := program.health(t, object); status != "Progressing" {
				t.Errorf("%s: got %s (%q)", kind, status, message)
			}
		}
	})
}

// A sync wave ends only on Healthy or Degraded. No commit can end a wait for the operator or for a deletion, and a Job has a deadline.
func TestNoStateHoldsUpASyncForEver(t *testing.T) {
	endsByItself := regexp.MustCompile(`/(new|.*-stale|deleting|running|retrying)$`)
	forEachArgoCD(t, func(t *testing.T, program argoCD) {
		forEachState(t, func(t *testing.T, object *unstructured.Unstructured, want verdict) {
			expected := want.argo
			if expected != "Healthy" && !endsByItself.MatchString(t.Name()) {
				expected = "Degraded"
			}
			if status, message := program.health(t, withAge(object, 16*time.Minute)); status != expected {
				t.Errorf("got %s (%q), want %s", status, message, expected)
			}
		})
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
