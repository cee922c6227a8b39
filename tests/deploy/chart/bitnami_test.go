package chart

// The etcd chart misreads no value: it honours it, refuses it with advice that works, warns of it, or lists it as having no effect.

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// nested turns dotted paths into values.
func nested(paths ...tree) tree {
	all := tree{}
	for _, layer := range paths {
		for path, value := range layer {
			group, names := all, strings.Split(path, ".")
			for _, name := range names[:len(names)-1] {
				if group[name] == nil {
					group[name] = tree{}
				}
				group = group[name].(tree)
			}
			group[names[len(names)-1]] = value
		}
	}
	return all
}

// inParent is asWritten for a parent that turns authentication off, unless the values are about that.
func inParent(t *testing.T, values tree, arguments ...string) (string, error) {
	t.Helper()
	if _, ok := values["auth"]; !ok {
		values = nested(tree{"auth.rbac.create": false}, values)
	}
	return asWritten(t, values, arguments...)
}

// asWritten renders a parent that has these values as its own defaults for etcd, so that a user can override but not remove them.
func asWritten(t *testing.T, values tree, arguments ...string) (string, error) {
	t.Helper()
	folder := t.TempDir()
	if err := os.CopyFS(folder+"/charts/muster-etcd", os.DirFS(etcdChart)); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"Chart.yaml": read(t, "parent/Chart.yaml"), "values.yaml": asJSON(tree{"etcd": values})} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return helm(t, append([]string{"template", "shop", folder, "--namespace", "ns", "--kube-version", older}, arguments...)...)
}

// accepted returns the manifest of inParent, without Helm's own warnings.
func accepted(t *testing.T, values tree, arguments ...string) string {
	t.Helper()
	output, err := inParent(t, values, arguments...)
	if err != nil {
		t.Fatalf("%.300s %q: %s", asJSON(values), arguments, output)
	}
	return output[strings.Index(output, "---\n"):]
}

func captures(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

// afterOneRound returns the refusals of some values, and the manifest with the settings that those advise.
func afterOneRound(t *testing.T, values tree) (refusals, manifest string) {
	t.Helper()
	refusals, err := inParent(t, values)
	if err == nil {
		t.Fatalf("%s is not refused", asJSON(values))
	}
	return refusals, accepted(t, values, "--set", strings.Join(captures(`(?m)^REFUSED: .* set (\S+=\S+)$`, refusals), ","))
}

// isBelow reports whether a path is one of the groups, or inside one.
func isBelow(path string, groups []string) bool {
	return slices.ContainsFunc(groups, func(group string) bool { return strings.HasPrefix(path+".", group+".") })
}

func TestEveryKeyOfBitnamiIsAccountedFor(t *testing.T) {
	keys := parse(t, read(t, "bitnami-keys.yaml"))
	on := tree{
		"metrics.enabled": true, "metrics.podMonitor.enabled": true, "volumePermissions.enabled": true, "service.type": "LoadBalancer",
		"networkPolicy.enabled": true, "containerSecurityContext.enabled": true, "containerSecurityContext.runAsUser": 1001,
		"networkPolicy.allowExternal": false, "networkPolicy.ingressNSMatchLabels": tree{"own": "label"},
		"auth.token.enabled": true, "preUpgradeJob.enabled": true,
		"auth.rbac.create": true, "auth.rbac.existingSecret": "own", "startFromSnapshot.enabled": true,
		"disasterRecovery.enabled": true, "disasterRecovery.pvc.existingClaim": "own",
	}
	// affinity and resources would overrule their presets.
	asking := maps.Clone(keys)
	maps.DeleteFunc(asking, func(key string, _ any) bool {
		return isBelow(key, []string{"affinity", "resources", "volumePermissions.resources"})
	})
	refusals, manifest := afterOneRound(t, nested(asking, on))
	// A refused feature stands for its settings. The Service's other settings need an answer of their own.
	answered := captures(`REFUSED: etcd\.(service\.enabled|\S+?)(?:\.enabled)? is not supported`, refusals)
	answered = append(answered, captures(`WARNING: etcd\.(\S+) is ignored`, manifest)...)
	_, section, _ := strings.Cut(read(t, etcdChart+"/README.md"), "These have no effect:")
	listed := captures("`([\\w.]+)`", strings.Split(section, "\n\n")[0])
	// These only decide whether the other values of their group are refused or warned of.
	switches := []string{"auth.token.enabled", "defrag.enabled", "persistentVolumeClaimRetentionPolicy.enabled"}
	// Other tests show that each of these is refused without its counterpart.
	switches = append(switches, "auth.rbac.create", "auth.rbac.allowNoneAuthentication", "networkPolicy.allowExternal")

	before := parseObjects(t, accepted(t, nested(on)))
	for key, value := range keys {
		if isBelow(key, answered) || isBelow(key, switches) {
			continue
		}
		after := parseObjects(t, accepted(t, nested(on, tree{key: value})))
		if isIgnored := reflect.DeepEqual(before, after); isIgnored != isBelow(key, listed) {
			t.Errorf("%s is ignored: %t, but the README says otherwise", key, isIgnored)
		}
	}
}

func TestTypicalValuesNeedAtMostOneRound(t *testing.T) {
	files, err := os.ReadDir("etcd-values")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(file.Name(), func(t *testing.T) {
			values := parse(t, read(t, "etcd-values/"+file.Name()))
			if strings.HasPrefix(file.Name(), "accepted") {
				accepted(t, values)
			} else if refusals, _ := afterOneRound(t, values); strings.Contains(refusals, "open-sesame") {
				t.Errorf("the password is printed: %s", refusals)
			}
		})
	}
}

func TestNullMeansTheDefault(t *testing.T) {
	// Null turns these off, or empties them.
	off := []string{"agent.image.registry", "networkPolicy.enabled", "pdb.create", "podAntiAffinityPreset", "volumePermissions.image.registry"}
	for _, on := range []tree{{}, {"handOver": true, "volumePermissions.enabled": true}} {
		on["auth.rbac.create"] = false
		expected := parseObjects(t, accepted(t, nested(on)))
		for depth := 1; depth <= 3; depth++ {
			nulls := tree{}
			for path := range inValues(t, etcdChart) {
				names := strings.Split(path, ".")
				if path = strings.Join(names[:min(depth, len(names))], "."); !slices.Contains(off, path) {
					nulls[path] = nil
				}
			}
			// Helm keeps a null of the parent's, and removes the value for a null of the user's.
			values := nested(nulls, on)
			equalObjects(t, parseObjects(t, accepted(t, values)), expected)
			equalObjects(t, parseObjects(t, accepted(t, tree{}, "--set-json", "etcd="+asJSON(values))), expected)
		}
	}
}

func TestValuesAreReadAsTheyWereMeant(t *testing.T) {
	const (
		pod      = "spec.template.spec."
		instance = `{matchLabels: {app.kubernetes.io/instance: "{{ .Release.Name }}", app.kubernetes.io/component: etcd}}`
		anyEtcd  = `{matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [etcd, db]}]}`
		cluster  = `{"labelSelector":{"matchLabels":{"etcd.etcd.io/cluster":"shop-etcd"}},"topologyKey":"rack"}`
		required = "requiredDuringSchedulingIgnoredDuringExecution"
	)
	apart := func(selector string) string {
		return "affinity: {podAntiAffinity: {" + required + ": [{topologyKey: rack, labelSelector: " + selector + "}]}}"
	}
	for _, it := range []struct{ values, path, expected string }{
		{"terminationGracePeriodSeconds: 1m30s", pod + "terminationGracePeriodSeconds", "90"},
		{`terminationGracePeriodSeconds: "0"`, pod + "terminationGracePeriodSeconds", "120"},
		{"resources: {limits: {}, requests: {cpu: }}", pod + "containers.resources", `{"requests":{"cpu":"100m","memory":"100Mi"}}`},
		{`podSecurityContext: {fsGroup: "7", runAsGroup: ""}`, pod + "securityContext", `{"fsGroup":7,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":65532`},
		{"podSecurityContext: {runAsUser: null}", pod + "securityContext.runAsNonRoot", "true"},
		{"nodeSelector: {gpu: false}", pod + "nodeSelector.gpu", `"false"`},
		{`image: {pullSecrets: ["{{ .Release.Name }}"]}`, pod + "imagePullSecrets.name", `"shop"`},
		{"statefulset: {replicaCount: 5}", "spec.replicas", "5"},
		{"containerSecurityContext: {runAsUser: 1001}", pod + "securityContext.runAsUser", "1001"},
		{"containerSecurityContext: {runAsUser: 1001, enabled: false}", pod + "securityContext.runAsUser", "65532"},
		{"{containerSecurityContext: {runAsUser: 1001}, volumePermissions: {enabled: true}}", pod + "initContainers.command", `"1001:65532"`},
		{"global: {compatibility: {openshift: {adaptSecurityContext: force}}}", pod + "securityContext.runAsUser", "null"},
		{"global: {compatibility: {openshift: {adaptSecurityContext: auto}}}", pod + "securityContext.runAsUser", "65532"},
		{apart(instance), pod + "affinity", "[" + cluster},
		{apart(anyEtcd), pod + "affinity", cluster + `,{"labelSelector":{"matchExpressions"`},
		{apart("{matchLabels: {app: db}}"), pod + "affinity", `[{"labelSelector":{"matchLabels":{"app":"db"}},"topologyKey":"rack"}]`},
		{"topologySpreadConstraints: [{topologyKey: rack, labelSelector: " + instance + "}]", pod + "topologySpreadConstraints", "[" + cluster},
		{"bitnamiLabels: true", "spec.template.metadata.labels", `"app.kubernetes.io/component":"etcd","app.kubernetes.io/instance":"shop"`},
		{"initContainers: [{name: a, securityContext: {runAsUser: 0}}]", pod + "initContainers.securityContext.runAsNonRoot", "false"},
		{`sidecars: "- name: {{ .Release.Name }}"`, pod + "containers", `{"name":"shop","securityContext":{"allowPrivilegeEscalation":false`},
	} {
		set := parseObjects(t, accepted(t, parse(t, it.values)))[etcdSet]
		if text := asJSON(get(set, it.path)); !strings.Contains(text, it.expected) {
			t.Errorf("with %s, %s is %s", it.values, it.path, text)
		}
	}
}

func TestWhatMayNotWorkGetsAWarning(t *testing.T) {
	for values, expected := range map[string]string{
		"image: {repository: mirror.example/etcd}":         "Check that mirror.example/etcd:v3",
		"terminationGracePeriodSeconds: 10":                "below 30",
		"podLabels: {app.kubernetes.io/component: etcd}":   "which is member",
		"startFromSnapshot: {snapshotFilename: a}":         "starts empty",
		"auth: {rbac: {create: true, rootPassword: 1234}}": "Quote it",
		"logFormat: console":                               "neither text nor json",
		"affinity: {podAffinity: {rules: [{labelSelector: {matchLabels: {app.kubernetes.io/instance: shop}}}]}}": "bitnamiLabels=true",
	} {
		contains(t, strings.Join(captures("WARNING: (.*)", accepted(t, parse(t, values))), "\n"), expected)
	}
}

func TestASubchartRefusesAKubernetesWithoutNativeSidecars(t *testing.T) {
	output, _ := inParent(t, tree{}, "--kube-version", "1.27.0")
	contains(t, output, "needs Kubernetes 1.29")
}
