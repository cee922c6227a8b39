package chart

import (
	"maps"
	"strings"
	"testing"
)

const (
	// Kubernetes versions without and with admission policies.
	older = "v1.29.4"
	newer = "v1.30.0"

	deployment     = "Deployment muster-system/muster-operator"
	serviceAccount = "ServiceAccount muster-system/muster-operator"
	pod            = "spec.template.spec."
	container      = pod + "containers."
)

// The objects of every installation.
var everywhere = []string{
	serviceAccount,
	"Role muster-system/muster-operator-lease",
	"RoleBinding muster-system/muster-operator-lease",
	deployment,
}

// manifests returns the objects of files in deploy/.
func manifests(t *testing.T, names ...string) objects {
	t.Helper()
	all := objects{}
	for _, name := range names {
		maps.Copy(all, parseObjects(t, read(t, deploy+"/"+name)))
	}
	return all
}

// withoutCRDs is render without the CRDs, which are slow to parse.
func withoutCRDs(t *testing.T, kubernetes string, changes tree) (objects, string) {
	t.Helper()
	changed := tree{"crds.install": false}
	maps.Copy(changed, changes)
	return render(t, kubernetes, changed)
}

// env returns the value of an environment variable of the operator.
func env(found objects, name string) any {
	for _, variable := range get(found[deployment], container+"env").([]any) {
		if get(variable, "name") == name {
			return get(variable, "value")
		}
	}
	return nil
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q is missing in:\n%s", part, text)
	}
}

func TestTheDefaultsRenderThePlainManifests(t *testing.T) {
	expected := manifests(t, "crd.yaml", "policy.yaml", "operator.yaml")
	// The chart adds two things: annotations that keep the CRDs, and an empty list of namespaces, which means all.
	for _, object := range expected {
		if object["kind"] == "CustomResourceDefinition" {
			object["metadata"].(tree)["annotations"] = tree{
				"helm.sh/resource-policy":            "keep",
				"argocd.argoproj.io/sync-options":    "Prune=false,Delete=false",
				"argocd.argoproj.io/compare-options": "IgnoreExtraneous",
				"kustomize.toolkit.fluxcd.io/prune":  "disabled",
			}
		}
	}
	operator := get(expected[deployment], pod+"containers").([]any)[0].(tree)
	operator["env"] = append(operator["env"].([]any), tree{"name": "MUSTER_NAMESPACES"})

	found, notes := render(t, newer, nil)
	equalObjects(t, found, expected)
	contains(t, notes, "The operator manages the EtcdClusters in all namespaces.")
	contains(t, notes, "The etcd clusters keep running")
}

// A client-side apply, which is Argo CD's default, stores the whole object in an annotation. All of them may have 256 KiB.
func TestEachCRDFitsAClientSideApply(t *testing.T) {
	const limit, toolsAnnotations = 256 << 10, 2 << 10
	found, _ := render(t, newer, nil)
	for name, object := range found {
		if size := len(asJSON(object)); size > limit-toolsAnnotations {
			t.Errorf("%s has %d bytes", name, size)
		}
	}
}

func TestOlderVersionsOfKubernetesGetNoPolicies(t *testing.T) {
	found, _ := withoutCRDs(t, older, nil)
	expect(t, found, append([]string{"ClusterRole /muster-operator", "ClusterRoleBinding /muster-operator"}, everywhere...)...)
}

func TestSomeNamespacesTakeRolesOnly(t *testing.T) {
	found, notes := withoutCRDs(t, newer, tree{"watchNamespaces": []any{"shop", "billing"}})
	expect(t, found, append([]string{
		"Role shop/muster-operator", "RoleBinding shop/muster-operator",
		"Role billing/muster-operator", "RoleBinding billing/muster-operator",
	}, everywhere...)...)
	equal(t, "MUSTER_NAMESPACES", env(found, "MUSTER_NAMESPACES"), "shop,billing")
	contains(t, notes, "in these namespaces: shop, billing.")

	// The plain manifest leaves the namespaces to kubectl.
	plain := manifests(t, "one-namespace.yaml")
	role, binding := plain["Role /muster-operator"], plain["RoleBinding /muster-operator"]
	role["metadata"].(tree)["namespace"] = "shop"
	binding["metadata"].(tree)["namespace"] = "shop"
	binding["subjects"].([]any)[0].(tree)["namespace"] = "muster-system"
	equal(t, "Role", found["Role shop/muster-operator"], role)
	equal(t, "RoleBinding", found["RoleBinding shop/muster-operator"], binding)
}

func TestAnImageHasTheFirstNameThatIsGiven(t *testing.T) {
	noRegistry := "No image registry is set."
	_, notes := withoutCRDs(t, older, nil)
	contains(t, notes, noRegistry)
	found, notes := withoutCRDs(t, older, tree{
		"global.imageRegistry":    "registry.example.com/muster",
		"image.tag":               "1.2.4",
		"agent.image.digest":      "sha256:12",
		"backupImage":             "mirror.example.com/backup:1",
		"backup.image.repository": "unused",
	})
	equal(t, "operator", get(found[deployment], container+"image"), "registry.example.com/muster/operator:1.2.4")
	equal(t, "agent", env(found, "MUSTER_AGENT_IMAGE"), "registry.example.com/muster/agent@sha256:12")
	equal(t, "backup", env(found, "MUSTER_BACKUP_IMAGE"), "mirror.example.com/backup:1")
	if strings.Contains(notes, noRegistry) {
		t.Error("the notes ask for a registry although one is set")
	}
}

func TestSeveralOperatorsGetAPodDisruptionBudget(t *testing.T) {
	const budget = "PodDisruptionBudget muster-system/muster-operator"
	one, _ := withoutCRDs(t, older, nil)
	two, _ := withoutCRDs(t, older, tree{"replicas": 2.0})
	expect(t, two, append(one.names(), budget)...)
	equal(t, "replicas", get(two[deployment], "spec.replicas"), 2.0)
	equal(t, budget, two[budget]["spec"], tree{
		"maxUnavailable":             1.0,
		"selector":                   get(two[deployment], "spec.selector"),
		"unhealthyPodEvictionPolicy": "AlwaysAllow",
	})
	without, _ := withoutCRDs(t, older, tree{"replicas": 2.0, "podDisruptionBudget.maxUnavailable": nil})
	expect(t, without, one.names()...)
}

func TestANetworkPolicyLetsThoseInWhoAreNamed(t *testing.T) {
	const policy = "NetworkPolicy muster-system/muster-operator"
	peers := []any{tree{"podSelector": tree{}}}
	without, _ := withoutCRDs(t, older, nil)
	with, _ := withoutCRDs(t, older, tree{"networkPolicy.enabled": true, "networkPolicy.metricsFrom": peers})
	expect(t, with, append(without.names(), policy)...)
	port := get(with[deployment], container+"ports.name")
	equal(t, policy, with[policy]["spec"], tree{
		"podSelector": get(with[deployment], "spec.selector"),
		"policyTypes": []any{"Ingress"},
		"ingress":     []any{tree{"from": peers, "ports": []any{tree{"port": port}}}},
	})
}

func TestThePodHasWhatIsAskedFor(t *testing.T) {
	found, _ := withoutCRDs(t, older, tree{
		"podLabels":      tree{"team": "storage", "app.kubernetes.io/name": "other"},
		"log.level":      "debug",
		"log.format":     "json",
		"etcdRepository": "mirror/etcd",
		"clusterDomain":  "example.com",
		"extraArgs":      []any{"--listen=[::]:8080"},
		"extraEnv":       []any{tree{"name": "A", "value": "1"}},
	})
	equal(t, "labels", get(found[deployment], "spec.template.metadata.labels"),
		tree{"team": "storage", "app.kubernetes.io/name": "muster-operator"})
	equal(t, "args", get(found[deployment], container+"args"),
		[]any{"run", "--log=debug", "--log-format=json", "--etcd-repository=mirror/etcd", "--cluster-domain=example.com", "--listen=[::]:8080"})
	equal(t, "env", env(found, "A"), "1")
}

func TestValuesAreCopiedToTheirFields(t *testing.T) {
	mapping := tree{"a": "true", "b": "two\nlines\n"}
	list := []any{mapping}
	for _, c := range []struct {
		name          string
		value         any
		object, field string
	}{
		{"affinity", mapping, deployment, pod + "affinity"},
		{"image.pullPolicy", "Never", deployment, container + "imagePullPolicy"},
		{"imagePullSecrets", list, serviceAccount, "imagePullSecrets"},
		{"nodeSelector", mapping, deployment, pod + "nodeSelector"},
		{"podAnnotations", mapping, deployment, "spec.template.metadata.annotations"},
		{"podSecurityContext", mapping, deployment, pod + "securityContext"},
		{"priorityClassName", "1", deployment, pod + "priorityClassName"},
		{"replicas", 0.0, deployment, "spec.replicas"},
		{"resources", mapping, deployment, container + "resources"},
		{"securityContext", mapping, deployment, container + "securityContext"},
		{"serviceAccount.annotations", mapping, serviceAccount, "metadata.annotations"},
		{"tolerations", list, deployment, pod + "tolerations"},
		{"topologySpreadConstraints", list, deployment, pod + "topologySpreadConstraints"},
	} {
		found, _ := withoutCRDs(t, older, tree{c.name: c.value})
		equal(t, c.name, get(found[c.object], c.field), c.value)
	}
}

func TestCRDsThatAreNotKeptHaveNoAnnotation(t *testing.T) {
	found, notes := render(t, older, tree{"crds.keep": false})
	for name, crd := range manifests(t, "crd.yaml") {
		equal(t, name, found[name], crd)
	}
	contains(t, notes, "deletes every EtcdCluster in every namespace.")
}

func TestMonitoringRendersThePlainManifests(t *testing.T) {
	for value, manifest := range map[string]string{
		"monitoring.podMonitors": "monitoring/pod-monitors.yaml",
		"monitoring.alerts":      "monitoring/prometheus-rule.yaml",
	} {
		expected, _ := withoutCRDs(t, older, nil)
		maps.Copy(expected, manifests(t, manifest))
		found, _ := withoutCRDs(t, older, tree{value: true, "monitoring.labels": tree{"app.kubernetes.io/name": "muster-operator"}})
		equalObjects(t, found, expected)
	}
}

func TestThePodMonitorSelectsTheWatchedNamespaces(t *testing.T) {
	found, _ := withoutCRDs(t, older, tree{"monitoring.podMonitors": true, "watchNamespaces": []any{"shop"}})
	selector := get(found["PodMonitor muster-system/muster-clusters"], "spec.namespaceSelector")
	equal(t, "namespaceSelector", selector, tree{"matchNames": []any{"shop"}})
}

func TestAHealingLimitOfZeroIsPassedOn(t *testing.T) {
	found, _ := withoutCRDs(t, older, tree{"healingMaxNodes": 0})
	equal(t, "args", get(found[deployment], container+"args"), []any{"run", "--healing-max-nodes=0"})
}
