package chart

// The charts keep the promises of the last release. Its fixtures are in tests/compatibility/releases/COMMIT/: the defaults of both
// charts, and for some values of the etcd chart the objects that it rendered. RELEASE=COMMIT writes those of a new release.

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const releases = "../../compatibility/releases"

// released returns the fixtures that match the pattern, in all releases.
func released(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(releases, "*", pattern))
	if len(paths) == 0 {
		t.Fatalf("no release has %s: %v", pattern, err)
	}
	return paths
}

// record writes the lines of a fixture, if that belongs to the release that RELEASE names.
func record(t *testing.T, path string, lines []string) {
	t.Helper()
	if release := os.Getenv("RELEASE"); release != "" && strings.HasPrefix(path, filepath.Join(releases, release)) {
		slices.Sort(lines)
		if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReleasedValuesMayLimitTheOperatorBelowItsDefaultRequest(t *testing.T) {
	for limit, request := range map[string]string{"100m": "100m", "0.1": "0.1", "500m": "200m", "1": "200m"} {
		output, err := helm(t, "template", "muster", chart, "--kube-version", older, "--set", "resources.limits.cpu="+limit)
		if err != nil {
			t.Fatalf("%s: %s", limit, output)
		}
		var requests []any
		for _, object := range parseObjects(t, output) {
			if object["kind"] == "Deployment" {
				requests = append(requests, get(get(object, "spec.template.spec.containers").([]any)[0], "resources.requests.cpu"))
			}
		}
		equal(t, "the request with a limit of "+limit, requests, []any{request})
	}
}

func TestReleasedValuesKeepTheirDefaults(t *testing.T) {
	for _, folder := range []string{chart, etcdChart} {
		var present []string
		for name, value := range inSchema(t, folder) {
			present = append(present, name+" = "+asJSON(value.Default)+"\n")
		}
		list := filepath.Base(folder) + "-values.txt"
		record(t, filepath.Join(releases, os.Getenv("RELEASE"), list), present)
		for _, path := range released(t, list) {
			for line := range strings.Lines(read(t, path)) {
				if !slices.Contains(present, line) {
					t.Errorf("%s has what is gone now: %s", path, line)
				}
			}
		}
	}
}

// The fields that an upgrade must not change, because they are immutable or because clients and stored data depend on them.
var keptFields = map[string][]string{
	"StatefulSet": {"spec.selector", "spec.serviceName", "spec.podManagementPolicy", "spec.volumeClaimTemplates", "spec.replicas"},
	"Service":     {"spec.type", "spec.clusterIP", "spec.selector", "spec.ports"},
	"ConfigMap":   {"data.createdBy", "data.adopts", "data.restore"},
	"Secret":      {"type", "data.etcd-root-password", "data.etcd-root-password-previous"},
	"CronJob":     {"spec.schedule", "spec.jobTemplate.spec.template.spec.volumes"},
	"RoleBinding": {"roleRef"},
	"Certificate": {"spec.secretName", "spec.issuerRef", "spec.commonName", "spec.privateKey"},
	"Issuer":      {"spec"},
}

func TestReleasedValuesOfTheEtcdChartUpgradeTheirObjects(t *testing.T) {
	for _, values := range released(t, "etcd-chart/*.yaml") {
		arguments := []string{"template", "db", etcdChart, "--namespace", "prod", "--kube-version", older, "--no-hooks", "--values", values}
		// The changelog's step for tools with which the chart cannot look its policy up.
		output, err := helm(t, append(arguments, "--set", "networkPolicy.allowExternal=true")...)
		if err != nil {
			t.Fatalf("%s: %s", values, output)
		}
		present, path := parseObjects(t, output), strings.TrimSuffix(values, ".yaml")+".jsonl"
		var lines []string
		for _, object := range present {
			lines = append(lines, asJSON(object)+"\n")
		}
		record(t, path, lines)
		// The tags of Muster's images follow the chart's version.
		then := strings.TrimSpace(read(t, filepath.Join(values, "../../version.txt")))
		now := parse(t, read(t, etcdChart+"/Chart.yaml"))["appVersion"].(string)
		manifest := strings.NewReplacer("\n", "\n---\n", "agent:"+then, "agent:"+now, "backup:"+then, "backup:"+now).Replace(read(t, path))
		for name, object := range parseObjects(t, manifest) {
			if object["kind"] == "Job" {
				name = restoreJob(present, name)
			}
			upgrades(t, path+": "+name, present[name], object)
		}
	}
}

// restoreJob returns the name of the Job that replaces an earlier one. The names end in a digest of the immutable pod template.
func restoreJob(present map[string]tree, earlier string) string {
	for name := range present {
		if strings.HasPrefix(name, earlier[:strings.LastIndex(earlier, "-")]) {
			return name
		}
	}
	return earlier
}

// expanded replaces the variables in a Job's arguments, as the kubelet does in the fixtures' namespace.
var expanded = strings.NewReplacer("$(POD_NAMESPACE)", "prod")

// keepsStore checks that a Job still has the arguments and mounts that choose its store, its snapshots and their retention.
func keepsStore(t *testing.T, name string, present, earlier any) {
	t.Helper()
	for _, field := range []string{"args", "volumeMounts"} {
		list := func(job any) []any {
			items, _ := get(get(job, "spec.template.spec.containers").([]any)[0], field).([]any)
			return items
		}
		for _, item := range list(earlier) {
			if !strings.Contains(expanded.Replace(asJSON(list(present))), expanded.Replace(asJSON(item))) {
				t.Errorf("%s has lost %s from its %s", name, asJSON(item), field)
			}
		}
	}
}

func upgrades(t *testing.T, name string, present, earlier tree) {
	t.Helper()
	if present == nil {
		t.Errorf("%s would be deleted", name)
		return
	}
	for _, field := range keptFields[earlier["kind"].(string)] {
		equal(t, name+" "+field, get(present, field), get(earlier, field))
	}
	switch earlier["kind"] {
	case "Job":
		keepsStore(t, name, present, earlier)
	case "CronJob":
		keepsStore(t, name, get(present, "spec.jobTemplate"), get(earlier, "spec.jobTemplate"))
	case "ConfigMap":
		then, _ := get(earlier, "metadata.annotations").(tree)
		now, _ := get(present, "metadata.annotations").(tree)
		equal(t, name+" resource policy", now["helm.sh/resource-policy"], then["helm.sh/resource-policy"])
	}
	labels, _ := get(earlier, "spec.template.metadata.labels").(tree)
	for key, value := range labels {
		equal(t, name+" pod label "+key, get(present, "spec.template.metadata.labels").(tree)[key], value)
	}
	for container, image := range images(earlier) {
		equal(t, name+" image of "+container, images(present)[container], image)
	}
}

// images returns the image of each container of a workload.
func images(workload tree) tree {
	found := tree{}
	for _, list := range []string{"initContainers", "containers"} {
		containers, _ := get(workload, "spec.template.spec."+list).([]any)
		for _, container := range containers {
			found[get(container, "name").(string)] = get(container, "image")
		}
	}
	return found
}
