// Renders the Helm chart with Go's own templates: which objects it has for which values. Helm itself takes minutes to build
// (`make chart`), so of its additional functions those that the chart uses are here.
package chart

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"
)

const chart = "../../deploy/chart"

type capabilities struct {
	KubeVersion struct{ Version string }
}

// schema is what is read of values.schema.json: the defaults are those of values.yaml.
type schema struct {
	Default    any
	Properties map[string]schema
}

func (s schema) values() any {
	if s.Properties == nil {
		return s.Default
	}
	values := map[string]any{}
	for name, field := range s.Properties {
		values[name] = field.values()
	}
	return values
}

// values returns the defaults with changes, each named by its path.
func values(t *testing.T, changes map[string]any) map[string]any {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(chart, "values.schema.json"))
	if err != nil {
		t.Fatal(err)
	}
	var root schema
	if err := json.Unmarshal(text, &root); err != nil {
		t.Fatal(err)
	}
	all := root.values().(map[string]any)
	for path, value := range changes {
		names := strings.Split(path, ".")
		last := len(names) - 1
		place := all
		for _, name := range names[:last] {
			place = place[name].(map[string]any)
		}
		if _, known := place[names[last]]; !known {
			t.Fatalf("there is no value %s", path)
		}
		place[names[last]] = value
	}
	return all
}

func functions(parsed *template.Template) template.FuncMap {
	return template.FuncMap{
		"include": func(name string, data any) (string, error) {
			var text strings.Builder
			err := parsed.ExecuteTemplate(&text, name, data)
			return text.String(), err
		},
		"hasPrefix": func(prefix, text string) bool { return strings.HasPrefix(text, prefix) },
		"int":       func(number any) (int, error) { return intOf(fmt.Sprint(number)) },
		"join": func(separator string, words []any) string {
			texts := []string{}
			for _, word := range words {
				texts = append(texts, fmt.Sprint(word))
			}
			return strings.Join(texts, separator)
		},
		"list": func(items ...any) []any { return items },
		"toJson": func(value any) (string, error) {
			text, err := json.Marshal(value)
			return string(text), err
		},
		// All versions here have two digits in the second place.
		"semverCompare": func(least, version string) bool {
			return version >= "v"+strings.TrimSuffix(strings.TrimPrefix(least, ">="), "-0")
		},
	}
}

func intOf(text string) (number int, err error) {
	_, err = fmt.Sscan(text, &number)
	return number, err
}

// render returns the objects as "Kind NAMESPACE/NAME", and the whole text. It leaves the definitions out.
func render(t *testing.T, kubernetes string, changes map[string]any) ([]string, string) {
	t.Helper()
	changed := map[string]any{"crds.install": false}
	maps.Copy(changed, changes)
	known := capabilities{}
	known.KubeVersion.Version = kubernetes
	data := map[string]any{
		"Chart":        map[string]any{"AppVersion": "1.2.3"},
		"Release":      map[string]any{"Name": "muster", "Namespace": "muster-system"},
		"Values":       values(t, changed),
		"Capabilities": known,
	}
	files, err := filepath.Glob(filepath.Join(chart, "templates", "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no templates: %v", err)
	}
	parsed := template.New("chart").Option("missingkey=error")
	parsed = template.Must(parsed.Funcs(functions(parsed)).ParseFiles(files...))
	var found []string
	var all strings.Builder
	for _, file := range files {
		var text strings.Builder
		if err := parsed.ExecuteTemplate(&text, filepath.Base(file), data); err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(file) == ".yaml" {
			found = append(found, objects(text.String())...)
		}
		all.WriteString(text.String())
	}
	slices.Sort(found)
	return found, all.String()
}

func objects(text string) []string {
	field := func(document, name string) string {
		found := regexp.MustCompile(`(?m)^ *` + name + `: "?([^"\n]*)"?$`).FindStringSubmatch(document)
		if found == nil {
			return ""
		}
		return found[1]
	}
	metadata := regexp.MustCompile(`(?m)^metadata:\n(?:  .*\n)+`)
	var found []string
	for _, document := range regexp.MustCompile(`(?m)^---$`).Split(text, -1) {
		if kind := field(document, "kind"); kind != "" {
			own := metadata.FindString(document)
			found = append(found, kind+" "+field(own, "namespace")+"/"+field(own, "name"))
		}
	}
	return found
}

func expect(t *testing.T, found []string, expected ...string) {
	t.Helper()
	if expected = slices.Sorted(slices.Values(expected)); !slices.Equal(found, expected) {
		t.Errorf("found %q, expected %q", found, expected)
	}
}

// The objects of every installation.
var everywhere = []string{
	"ServiceAccount muster-system/muster-operator",
	"Role muster-system/muster-operator-lease",
	"RoleBinding muster-system/muster-operator-lease",
	"Deployment muster-system/muster-operator",
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s is missing", part)
		}
	}
}

func TestAllNamespacesTakeAClusterRole(t *testing.T) {
	found, text := render(t, "v1.29.4", nil)
	expect(t, found, append([]string{
		"ClusterRole /muster-operator", "ClusterRoleBinding /muster-operator",
	}, everywhere...)...)
	contains(t, text, "The operator looks after the EtcdClusters of all namespaces.", "replicas: 1\n")
}

func TestNewerVersionsOfKubernetesGetThePoliciesToo(t *testing.T) {
	older, _ := render(t, "v1.29.4", nil)
	newer, _ := render(t, "v1.30.0", nil)
	parts := []string{"clusters", "deletions", "objects", "roles", "bindings", "pods", "jobs", "cronjobs", "backups", "claims", "new-claims", "evictions"}
	for _, part := range parts {
		older = append(older, "ValidatingAdmissionPolicy /muster-operator-"+part)
		older = append(older, "ValidatingAdmissionPolicyBinding /muster-operator-"+part)
	}
	expect(t, newer, older...)
}

func TestSomeNamespacesTakeRolesOnly(t *testing.T) {
	found, text := render(t, "v1.35.0", map[string]any{"watchNamespaces": []any{"shop", "billing"}})
	expect(t, found, append([]string{
		"Role shop/muster-operator", "RoleBinding shop/muster-operator",
		"Role billing/muster-operator", "RoleBinding billing/muster-operator",
	}, everywhere...)...)
	contains(t, text, `value: "shop,billing"`, "of these namespaces: shop, billing.")
}

func TestAnImageHasTheFirstNameThatIsGiven(t *testing.T) {
	_, text := render(t, "v1.29.4", nil)
	inNoRegistry := "Its image is in no registry."
	contains(t, text, `image: "registry.invalid/muster/operator:1.2.3"`, `value: "registry.invalid/muster/agent:1.2.3"`, inNoRegistry)
	_, text = render(t, "v1.29.4", map[string]any{
		"global.imageRegistry":    "registry.example.com/muster",
		"image.tag":               "1.2.4",
		"agent.image.digest":      "sha256:12",
		"backupImage":             "mirror.example.com/backup:1",
		"backup.image.repository": "unused",
	})
	contains(t, text,
		`image: "registry.example.com/muster/operator:1.2.4"`,
		`value: "registry.example.com/muster/agent@sha256:12"`,
		`value: "mirror.example.com/backup:1"`)
	if strings.Contains(text, inNoRegistry) {
		t.Error("the notes miss a registry that is there")
	}
}

func TestSeveralOperatorsGetAPodDisruptionBudget(t *testing.T) {
	one, _ := render(t, "v1.29.4", nil)
	two, text := render(t, "v1.29.4", map[string]any{"replicas": 2.0})
	expect(t, two, append(one, "PodDisruptionBudget muster-system/muster-operator")...)
	contains(t, text, "maxUnavailable: 1", "replicas: 2")
	without, _ := render(t, "v1.29.4", map[string]any{"replicas": 2.0, "podDisruptionBudget.maxUnavailable": nil})
	expect(t, without, one...)
}

func TestANetworkPolicyLetsThoseInWhoAreNamed(t *testing.T) {
	without, _ := render(t, "v1.29.4", nil)
	with, text := render(t, "v1.29.4", map[string]any{
		"networkPolicy.enabled":     true,
		"networkPolicy.metricsFrom": []any{map[string]any{"podSelector": map[string]any{}}},
	})
	expect(t, with, append(without, "NetworkPolicy muster-system/muster-operator")...)
	contains(t, text, `  - from: [{"podSelector":{}}]`)
}

func TestThePodHasWhatIsAskedFor(t *testing.T) {
	_, text := render(t, "v1.29.4", map[string]any{
		"imagePullSecrets":  []any{map[string]any{"name": "registry"}},
		"podLabels":         map[string]any{"team": "storage"},
		"nodeSelector":      map[string]any{"disk": "fast"},
		"priorityClassName": "system-cluster-critical",
		"log.level":         "debug",
		"extraArgs":         []any{"--listen=[::]:8080"},
		"extraEnv":          []any{map[string]any{"name": "A", "value": "B"}},
	})
	contains(t, text,
		`imagePullSecrets: [{"name":"registry"}]`,
		"      labels:\n        \"team\": \"storage\"\n        app.kubernetes.io/name: muster-operator\n",
		`      nodeSelector: {"disk":"fast"}`,
		`      priorityClassName: "system-cluster-critical"`,
		"        - run\n        - \"--log=debug\"\n        - \"--listen=[::]:8080\"\n",
		`        - {"name":"A","value":"B"}`)
}

func TestPlacementAndLimitsReachTheObjects(t *testing.T) {
	for value, field := range map[string]string{
		"affinity": "affinity", "resources": "resources", "tolerations": "tolerations",
		"securityContext": "securityContext", "podSecurityContext": "securityContext", "serviceAccount.annotations": "annotations",
	} {
		_, text := render(t, "v1.29.4", map[string]any{value: map[string]any{"of": value}})
		contains(t, text, field+`: {"of":"`+value+`"}`)
	}
	_, text := render(t, "v1.29.4", map[string]any{"log.format": "json"})
	contains(t, text, "--log-format=json")
}

func TestTheDefinitionsStayUnlessTheyAreToGo(t *testing.T) {
	without, _ := render(t, "v1.29.4", nil)
	found, text := render(t, "v1.29.4", map[string]any{"crds.install": true})
	if len(found) != len(without)+3 || strings.Count(text, "helm.sh/resource-policy: keep") != 3 {
		t.Errorf("found %q", found)
	}
	_, text = render(t, "v1.29.4", map[string]any{"crds.install": true, "crds.keep": false})
	contains(t, text, "every EtcdCluster of every namespace is deleted.")
	if strings.Contains(text, "helm.sh/resource-policy") {
		t.Error("the definitions stay")
	}
}

func TestMonitoringIsForThoseWhoAskForIt(t *testing.T) {
	changes := map[string]any{"watchNamespaces": []any{"shop"}, "monitoring.labels": map[string]any{"release": "prometheus"}}
	without, _ := render(t, "v1.29.4", changes)
	changes["monitoring.podMonitors"] = true
	monitors, text := render(t, "v1.29.4", changes)
	expect(t, monitors, append([]string{
		"PodMonitor muster-system/muster-clusters", "PodMonitor muster-system/muster-operator",
	}, without...)...)
	contains(t, text, `labels: {"release":"prometheus"}`, `namespaceSelector: {matchNames: ["shop"]}`)
	changes["monitoring.podMonitors"], changes["monitoring.alerts"] = false, true
	alerts, text := render(t, "v1.29.4", changes)
	expect(t, alerts, append([]string{"PrometheusRule muster-system/muster"}, without...)...)
	if rules, err := os.ReadFile("../../deploy/monitoring/alerts.yaml"); err != nil {
		t.Fatal(err)
	} else if last := lastLine(string(rules)); !strings.Contains(text, last) || !strings.Contains(text, "{{ $labels.cluster }}") {
		t.Errorf("the alerts are not those of the rules file, which ends with %q", last)
	}
}

func lastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}
