package chart

// What admission policies, Kustomize and self-healing tools need of the etcd chart's objects.

import (
	"slices"
	"strings"
	"testing"
)

// everyPod are settings with which the chart renders each of its pods.
var everyPod = strings.Fields(password + " disasterRecovery.enabled=true disasterRecovery.pvc.existingClaim=own " +
	"startFromSnapshot.enabled=true startFromSnapshot.existingClaim=old tls.mode=Secrets tls.secretNames.server=a " +
	"tls.secretNames.peer=b tls.secretNames.agent=c")

// podSpecs returns the spec of each pod or pod template, by its object's name.
func podSpecs(t *testing.T, all objects) map[string]tree {
	t.Helper()
	specs := map[string]tree{}
	for name, object := range all {
		for _, path := range []string{"spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec"} {
			if spec, _ := get(object, path).(tree); spec["containers"] != nil {
				specs[name] = spec
			}
		}
	}
	// The members, the check, two tests, the snapshots, the restore and its comparison.
	if len(specs) != 7 {
		t.Fatalf("%d of these objects have pods: %q", len(specs), all.names())
	}
	return specs
}

func TestEveryPodPassesThePoliciesThatTheMembersPass(t *testing.T) {
	settings := "priorityClassName=high upgradeCheck.priorityClassName=high runtimeClassName=sandbox " +
		"nodeSelector.disk=ssd tolerations[0].key=etcd global.imagePullSecrets={hub} " +
		"podSecurityContext.runAsUser=1001 commonLabels.team=a"
	all := etcdObjects(t, append(strings.Fields(settings), everyPod...)...)
	specs := podSpecs(t, all)
	members := specs[etcdSet]
	ofMembers := strings.Fields("containers initContainers volumes serviceAccountName affinity topologySpreadConstraints terminationGracePeriodSeconds")
	for name, spec := range specs {
		for field, value := range members {
			if !slices.Contains(ofMembers, field) {
				equal(t, name+" "+field, spec[field], value)
			}
		}
		for _, container := range spec["containers"].([]any) {
			equal(t, name+" container", get(container, "securityContext"), get(members, "containers.securityContext"))
			for _, resource := range []string{"cpu", "memory"} {
				equal(t, name+" requests "+resource, get(container, "resources.requests."+resource) != nil, true)
			}
		}
	}
	for name, object := range all {
		if object["kind"] == "ServiceAccount" {
			equal(t, name, object["automountServiceAccountToken"], false)
		}
	}
}

func TestOnlyTheCheckLacksTheMembersPriorityClass(t *testing.T) {
	for name, spec := range podSpecs(t, etcdObjects(t, append(everyPod, "priorityClassName=shipped")...)) {
		equal(t, name, spec["priorityClassName"] == nil, name == "Job ns/shop-etcd-check")
	}
}

func TestNoPodIsRenderedWithItsNamespace(t *testing.T) {
	for name, spec := range podSpecs(t, etcdObjects(t, everyPod...)) {
		text := asJSON(spec["containers"])
		if strings.Contains(text, ".ns.") || strings.Contains(text, "ns/shop") {
			t.Errorf("%s names its namespace: %s", name, text)
		}
		// A variable can refer only to earlier ones.
		equal(t, name+" first variable", get(spec, "containers.env.name"), "POD_NAMESPACE")
	}
}

func TestSelfHealingFindsNothingToUndoInAPausedRollout(t *testing.T) {
	equal(t, "strategy", get(etcdObjects(t)[etcdSet], "spec.updateStrategy"), tree{})
}

func TestArgoCDNeitherPrunesNorReportsWhatHelmKeeps(t *testing.T) {
	for name, object := range etcdObjects(t, "handOver=true") {
		annotations, _ := get(object, "metadata.annotations").(tree)
		if annotations["helm.sh/resource-policy"] == "keep" {
			equal(t, name, annotations["argocd.argoproj.io/sync-options"], "Prune=false")
			equal(t, name, annotations["argocd.argoproj.io/compare-options"], "IgnoreExtraneous")
		}
	}
}

func TestVolumePermissionsCoverOnlyTheClustersOwnStore(t *testing.T) {
	for name, spec := range podSpecs(t, etcdObjects(t, append(everyPod, "volumePermissions.enabled=true")...)) {
		hasOwnVolume := name == etcdSet || strings.Contains(asJSON(spec["volumes"]), `"claimName":"own"`)
		equal(t, name, get(spec, "initContainers.name") == "volume-permissions", hasOwnVolume)
	}
}

func TestBitnamisSwitchForItsHookGetsAWarning(t *testing.T) {
	contains(t, accepted(t, parse(t, "preUpgradeJob: {enabled: false}")), "--no-hooks")
}
