package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// helm runs Helm itself. `make unit` and `make chart` name it in MUSTER_HELM.
func helm(t *testing.T, arguments ...string) (string, error) {
	t.Helper()
	program := os.Getenv("MUSTER_HELM")
	if program == "" {
		t.Skip("MUSTER_HELM is not set: make chart")
	}
	output, err := exec.Command(program, arguments...).CombinedOutput()
	return string(output), err
}

func TestHelmTakesTheChartWithEachFileOfValues(t *testing.T) {
	files, err := filepath.Glob("values/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no values: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			if output, err := helm(t, "lint", "--strict", "--values", file, chart); err != nil {
				t.Fatal(output)
			}
			output, err := helm(t, "template", "muster", chart, "--namespace", "muster-system", "--kube-version", "v1.35.0", "--values", file)
			if err != nil {
				t.Fatal(output)
			}
			dryRun(t, output)
		})
	}
}

func TestHelmRendersTheSameObjectsAsTheOtherTests(t *testing.T) {
	output, err := helm(t, "template", "muster", chart, "--namespace", "muster-system", "--kube-version", newer,
		"--set", "replicas=2,networkPolicy.enabled=true,monitoring.podMonitors=true,monitoring.alerts=true")
	if err != nil {
		t.Fatal(output)
	}
	expected, _ := render(t, newer, tree{
		"replicas": 2.0, "networkPolicy.enabled": true, "monitoring.podMonitors": true, "monitoring.alerts": true,
	})
	equalObjects(t, parseObjects(t, output), expected)
}

func TestHelmIsNotNeededForTheManifestsInOneFileNorForKustomize(t *testing.T) {
	testbed := os.Getenv("MUSTER_TESTBED")
	if testbed == "" {
		t.Skip("the test bed does not run")
	}
	install, err := os.ReadFile("../../../deploy/install.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dryRun(t, string(install))
	customized, err := exec.Command(testbed, "kubectl", "kustomize", "../../../deploy").Output()
	if err != nil {
		t.Fatal(err)
	}
	dryRun(t, string(customized))
}

// dryRun asks the API server of the test bed in MUSTER_TESTBED, if it is set. It has no Prometheus Operator.
func dryRun(t *testing.T, manifest string) {
	t.Helper()
	testbed := os.Getenv("MUSTER_TESTBED")
	if testbed == "" {
		t.Log("no API server has seen the objects: the test bed does not run")
		return
	}
	var known []string
	for _, document := range regexp.MustCompile(`(?m)^---$`).Split(manifest, -1) {
		if !strings.Contains(document, "\napiVersion: monitoring.coreos.com/") {
			known = append(known, document)
		}
	}
	command := exec.Command(testbed, "kubectl", "apply", "--server-side", "--force-conflicts", "--dry-run=server", "--filename", "-")
	command.Stdin = strings.NewReader(strings.Join(known, "\n---\n"))
	if output, err := command.CombinedOutput(); err != nil {
		t.Error(string(output))
	}
}

func TestHelmRefusesValuesThatTheChartDoesNotKnow(t *testing.T) {
	for _, setting := range []string{"replicaCount=2", "image.pullPolicy=Sometimes", "replicas=two", "image.digest=12"} {
		name, _, _ := strings.Cut(setting, "=")
		last := name[strings.LastIndex(name, ".")+1:]
		output, err := helm(t, "template", "muster", chart, "--kube-version", "v1.35.0", "--set", setting)
		if err == nil || !strings.Contains(output, last) {
			t.Errorf("%s: %.500s", setting, output)
		}
	}
}
