package chart

// A source in startFromSnapshot is recorded with each snapshot, and compared with the cluster's own store at a restore.

import (
	"strings"
	"testing"
)

func TestAPinnedRestoreSeesTheClustersOwnStore(t *testing.T) {
	const pvc = "disasterRecovery.enabled=true disasterRecovery.pvc.existingClaim="
	for store, expected := range map[string]string{
		bucket:      `OWN_STORE","value":"s3://b/p`,
		pvc + "new": `OWN_LISTED","value":"true`,
		pvc + "old": `OWN_STORE","value":"file:///own`,
	} {
		settings := strings.Fields(store + " startFromSnapshot.enabled=true startFromSnapshot.existingClaim=old")
		all := etcdObjects(t, append(settings, "startFromSnapshot.snapshotFilename=a instead of b")...)
		pod := get(all[restoreJob(all, "Job ns/shop-etcd-restore-")], "spec.template.spec")
		for _, part := range []string{`"--key=a"`, `PIN","value":"a"`, `INSTEAD_OF","value":"b"`, expected} {
			contains(t, asJSON(pod), part)
		}
		var volumes []any
		for _, volume := range get(pod, "volumes").([]any) {
			volumes = append(volumes, get(volume, "name"))
		}
		equal(t, "the volumes for "+store, asJSON(volumes), `["backups"]`)
		equal(t, "a second Job for "+store, strings.Contains(asJSON(all), "--list-only"), store == pvc+"new")
		contains(t, asJSON(all["CronJob ns/shop-etcd-snapshotter"]), `PIN","value":"a"`)
	}
}

func TestARestoreOfTheNewestDataHasScratchSpaceForAContinuousBackup(t *testing.T) {
	all := etcdObjects(t, append(strings.Fields(bucket), "startFromSnapshot.enabled=true")...)
	pod := asJSON(get(all[restoreJob(all, "Job ns/shop-etcd-restore-")], "spec.template.spec"))
	contains(t, pod, `{"mountPath":"/tmp","name":"scratch"}`)
	contains(t, pod, `{"emptyDir":{},"name":"scratch"}`)
}

func TestAPinnedSourceIsWarnedOf(t *testing.T) {
	const saving = "\ndisasterRecovery: {enabled: true, url: 's3://b/p'}"
	for values, expected := range map[string]string{
		"snapshotFilename: a}" + saving: "keep only enabled",
		"latestOf: a/b}" + saving:       "keep only enabled",
		"existingClaim: a}" + saving:    "stays Pending",
		"existingClaim: a}":             "remove startFromSnapshot",
	} {
		manifest := accepted(t, parse(t, "startFromSnapshot: {enabled: true, "+values))
		contains(t, strings.Join(strings.Fields(manifest), " "), expected)
	}
}

func TestASourceThatIsAlwaysRestoredNeedsNoSecondStore(t *testing.T) {
	settings := strings.Fields("disasterRecovery.enabled=true disasterRecovery.pvc.existingClaim=new " +
		"startFromSnapshot.enabled=true startFromSnapshot.existingClaim=old")
	all := asJSON(etcdObjects(t, append(settings, "startFromSnapshot.latestOf=a/b instead of any")...))
	for _, part := range []string{`"--latest-of=a/b"`, `PIN","value":"a/b"`, `INSTEAD_OF","value":"any"`} {
		contains(t, all, part)
	}
	equal(t, "a second Job", strings.Contains(all, "--list-only"), false)
}

func TestJobsFollowTheMembersOutOfAMeshButNotIntoOne(t *testing.T) {
	for value, expected := range map[string]bool{"disabled": true, "enabled": false} {
		all := etcdObjects(t, append(strings.Fields(bucket), `podAnnotations.linkerd\.io/inject=`+value)...)
		for _, name := range []string{"Job ns/shop-etcd-check", "Pod ns/shop-etcd-test", "CronJob ns/shop-etcd-snapshotter"} {
			equal(t, name+" with "+value, strings.Contains(asJSON(all[name]), "linkerd.io/inject"), expected)
		}
	}
}

func TestAClusterThatWouldStartEmptyListsItsStoreFirst(t *testing.T) {
	for setting, lists := range map[string]bool{
		"replicaCount=3":                  true,
		"disasterRecovery.startEmpty=no":  true,
		"disasterRecovery.startEmpty=yes": false,
		"startFromSnapshot.enabled=true":  false,
		"adoptVolumes=true":               false,
		"disasterRecovery.enabled=false":  false,
	} {
		all := etcdObjects(t, append(strings.Fields(bucket), setting)...)
		equal(t, "the record waits with "+setting, get(all["ConfigMap ns/shop-etcd-birth"], "data.unlisted") != nil, lists)
		equal(t, "a Job with "+setting, all[restoreJob(all, "Job ns/shop-etcd-compare-")] != nil, lists)
	}
}
