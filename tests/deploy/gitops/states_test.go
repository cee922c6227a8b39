// Package gitops runs the health checks of Argo CD and Flux on the statuses in golden/, which the operator's unit tests
// write (make golden).
package gitops

import (
	"maps"
	"os"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// verdict is the health that an object must have.
type verdict struct {
	argo string
	// flux is the result with the healthCheckExprs of the manual, and by kstatus for a kind that has none.
	flux string
	// message is a part of the message that Argo CD shows.
	message string
}

var verdicts = map[string]map[string]verdict{
	"EtcdCluster": {
		"new":                    {"Progressing", "InProgress", "Waiting for the operator"},
		"creating":               {"Progressing", "InProgress", "Creating"},
		"creating-unschedulable": {"Progressing", "InProgress", "0/2 nodes"},
		"ready":                  {"Healthy", "Current", "MembersReady"},
		"ready-stale":            {"Progressing", "InProgress", "Waiting for the operator"},
		"growing":                {"Progressing", "InProgress", "Growing"},
		"joining":                {"Progressing", "InProgress", "Joining"},
		"shrinking":              {"Progressing", "InProgress", "Shrinking"},
		"upgrading":              {"Progressing", "InProgress", "Updating"},
		"updating":               {"Progressing", "InProgress", "Updating"},
		"updating-without-image": {"Degraded", "InProgress", "manifest unknown"},
		"updating-last-pod":      {"Progressing", "InProgress", "MembersNotReady"},
		"paused":                 {"Healthy", "Current", "spec.paused"},
		"paused-with-change":     {"Healthy", "InProgress", "On hold"},
		"hibernating":            {"Progressing", "InProgress", "Hibernating"},
		"hibernated":             {"Healthy", "Current", "Hibernated"},
		"waking":                 {"Progressing", "InProgress", "Waking"},
		"waking-pods-starting":   {"Progressing", "InProgress", "MembersNotReady"},
		"member-unschedulable":   {"Degraded", "InProgress", "0/2 nodes"},
		"quorum-lost":            {"Degraded", "InProgress", "QuorumLost"},
		"quorum-lost-paused":     {"Degraded", "InProgress", "QuorumLost"},
		"stalled-lost":           {"Degraded", "Failed", "ClusterLost"},
		"stalled-invalid":        {"Degraded", "Failed", "InvalidSpec"},
		"stalled-rejected":       {"Degraded", "Failed", "denied by a policy"},
		"stalled-retaining":      {"Degraded", "InProgress", "denied by a policy"},
		"stalled-stale":          {"Progressing", "InProgress", "Waiting for the operator"},
		"deleting":               {"Progressing", "Terminating", "Pending deletion"},
	},
	"EtcdBackup": {
		"new":             {"Progressing", "Unknown", "Waiting for the operator"},
		"pending":         {"Progressing", "InProgress", "Pending"},
		"without-cluster": {"Progressing", "InProgress", "does not exist"},
		"running":         {"Progressing", "InProgress", "Running"},
		"retrying":        {"Progressing", "InProgress", "denied access"},
		"completed":       {"Healthy", "Current", "ns/db/20250101T000000Z-12"},
		"doubtful":        {"Degraded", "Failed", "No quorum"},
		"failed":          {"Degraded", "Failed", "denied access"},
		"deleting":        {"Progressing", "InProgress", "Pending deletion"},
	},
	"EtcdBackupSchedule": {
		"new":                    {"Progressing", "InProgress", "Waiting for the operator"},
		"scheduled":              {"Healthy", "Current", "No backup"},
		"succeeding":             {"Healthy", "Current", "2025-01-01"},
		"failing":                {"Degraded", "Failed", "denied access"},
		"failing-cluster-paused": {"Degraded", "Failed", "denied access"},
		"archiver-failing":       {"Healthy", "Current", "nightly-archiver"},
		"overdue":                {"Degraded", "Failed", "was due"},
		"suspended":              {"Healthy", "Current", "suspended"},
		"cluster-paused":         {"Healthy", "Current", "paused"},
		"cluster-hibernated":     {"Healthy", "Current", "hibernated"},
		"without-cluster":        {"Progressing", "InProgress", "does not exist"},
		"invalid":                {"Degraded", "Failed", "Europe/Viena"},
		"invalid-stale":          {"Progressing", "InProgress", "Waiting for the operator"},
		"corrected":              {"Healthy", "Current", "No backup"},
		"deleting":               {"Progressing", "InProgress", "Pending deletion"},
	},
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// golden returns the objects of a kind by state. Integers are int64, as in the tools' own clients.
func golden(t *testing.T, kind string) map[string]*unstructured.Unstructured {
	t.Helper()
	var states map[string]any
	if err := yaml.Unmarshal(read(t, "golden/"+kind+".yaml"), &states); err != nil {
		t.Fatal(err)
	}
	objects := map[string]*unstructured.Unstructured{}
	for state, object := range states {
		objects[state] = &unstructured.Unstructured{Object: object.(map[string]any)}
	}
	return objects
}

// forEachState runs a subtest for every golden object.
func forEachState(t *testing.T, test func(*testing.T, *unstructured.Unstructured, verdict)) {
	for kind, wanted := range verdicts {
		objects := golden(t, kind)
		states, judged := slices.Sorted(maps.Keys(objects)), slices.Sorted(maps.Keys(wanted))
		if !slices.Equal(states, judged) {
			t.Fatalf("%s has the golden states %v, but verdicts for %v", kind, states, judged)
		}
		for _, state := range states {
			t.Run(kind+"/"+state, func(t *testing.T) { test(t, objects[state], wanted[state]) })
		}
	}
}
