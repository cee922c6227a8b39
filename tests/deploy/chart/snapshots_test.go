package chart

// A source in startFromSnapshot is recorded with each snapshot, and compared with the cluster's own store at a restore.

import (
	"strings"
	"testing"
)

func TestAPinnedRestoreSeesTheClustersOwnStore(t *testing.T) {
	const pvc = "disasterRecovery.enabled=true disasterRecovery.pvc.existingClaim="
	for store, expected := range map[string][2]string{
		bucket:      {"s3://b/p", `["backups"]`},
		pvc + "new": {"file:///own", `["backups","own"]`},
		pvc + "old": {"file:///own", `["backups"]`},
	} {
		settings := strings.Fields(store + " startFromSnapshot.enabled=true startFromSnapshot.existingClaim=old")
		all := etcdObjects(t, append(settings, "startFromSnapshot.snapshotFilename=a instead of b")...)
		pod := get(all[restoreJob(all, "Job ns/shop-etcd-restore-")], "spec.template.spec")
		for _, part := range []string{`"--key=a"`, `PIN","value":"a"`, `INSTEAD_OF","value":"b"`, `OWN_STORE","value":"` + expected[0]} {
			contains(t, asJSON(pod), part)
		}
		var volumes []any
		for _, volume := range get(pod, "volumes").([]any) {
			volumes = append(volumes, get(volume, "name"))
		}
		equal(t, "the volumes for "+store, asJSON(volumes), expected[1])
		contains(t, asJSON(all["CronJob ns/shop-etcd-snapshotter"]), `PIN","value":"a"`)
	}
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
