//! The rules of backups, schedules and restores, evaluated as the API server does.

use kube::CustomResourceExt;
use muster_api::EtcdCluster;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use serde_json::{Value, json};

/// The API server's validation errors for a new or a changed object.
fn said<K: CustomResourceExt>(name: &str, spec: &Value, before: Option<&Value>) -> Vec<String> {
    let object = |spec: &Value| json!({ "metadata": { "name": name }, "spec": spec });
    crate::errors::<K>(&object(spec), before.map(object).as_ref())
}

fn backup(store: Value) -> Value {
    json!({ "clusterName": "db", "store": store })
}

/// Checks that a rule rejects the object, and that this is the only error.
fn is_refused<K: CustomResourceExt>(spec: &Value, before: Option<&Value>, sentence: &str) {
    let said = said::<K>("b", spec, before);
    assert!(said.len() == 1 && said[0].contains(sentence), "{spec}: {said:?}");
}

#[test]
fn a_backup_has_one_store_and_settings_of_stores_only() {
    let settings = json!({ "url": "s3://b/p", "settings": { "AWS_ENDPOINT": "http://s3:7070" } });
    let proxy = json!({ "HTTPS_PROXY": "http://proxy:3128", "http_proxy": "proxy:3128", "NO_PROXY": ".svc" });
    let proxy = json!({ "url": "gs://b", "settings": proxy });
    for store in [settings, proxy, json!({ "claimName": "backups", "secretName": "keys" })] {
        assert_eq!(
            said::<EtcdBackup>("b", &backup(store.clone()), None),
            [""; 0],
            "{store}"
        );
    }
    is_refused::<EtcdBackup>(&backup(json!({})), None, "exactly one of store.url");
    is_refused::<EtcdBackup>(
        &backup(json!({ "url": "s3://b", "claimName": "c" })),
        None,
        "exactly one of store.url",
    );
    let strange =
        json!({ "url": "s3://b", "settings": { "AWS_WEB_IDENTITY_TOKEN_FILE": "/etc/muster/certificates/tls.key" } });
    is_refused::<EtcdBackup>(&backup(strange), None, "move other settings to the Secret");
}

#[test]
fn the_spec_of_a_backup_does_not_change_and_that_of_a_schedule_does() {
    let (old, new) = (backup(json!({ "url": "s3://a" })), backup(json!({ "url": "s3://b" })));
    assert_eq!(said::<EtcdBackup>("b", &old, Some(&old)), [""; 0]);
    is_refused::<EtcdBackup>(&new, Some(&old), "create a new EtcdBackup");
    let schedule = |template: &Value| json!({ "schedule": "@daily", "template": template });
    assert_eq!(
        said::<EtcdBackupSchedule>("b", &schedule(&new), Some(&schedule(&old))),
        [""; 0]
    );
}

#[test]
fn names_that_are_invalid_for_jobs_are_refused() {
    let spec = backup(json!({ "url": "s3://a" }));
    assert_eq!(said::<EtcdBackup>(&"b".repeat(63), &spec, None), [""; 0]);
    for name in ["b.c", "b-", &"b".repeat(64)] {
        assert_eq!(said::<EtcdBackup>(name, &spec, None).len(), 1, "{name}");
    }
    let schedule = json!({ "schedule": "@daily", "template": spec });
    assert_eq!(said::<EtcdBackupSchedule>(&"b".repeat(53), &schedule, None).len(), 1);
}

#[test]
fn a_restore_names_one_snapshot_which_is_immutable() {
    let cluster =
        |restore: Value| json!({ "size": 3, "version": "3.6.16", "storage": {}, "bootstrap": { "restore": restore } });
    let store = json!({ "url": "s3://b" });
    let good = [
        json!({ "backupName": "nightly-1" }),
        json!({ "store": store, "key": "prod/db/1-12" }),
        json!({ "store": store, "latestOf": "prod/db" }),
        json!({ "fromFile": true }),
    ];
    for restore in &good {
        assert_eq!(
            said::<EtcdCluster>("db", &cluster(restore.clone()), None),
            [""; 0],
            "{restore}"
        );
    }
    for restore in [
        json!({}),
        json!({ "store": store }),
        json!({ "backupName": "b", "key": "k" }),
        json!({ "backupName": "b", "fromFile": true }),
        json!({ "store": store, "key": "k", "latestOf": "prod/db" }),
    ] {
        is_refused::<EtcdCluster>(&cluster(restore), None, "one of backupName");
    }
    let [first, second, ..] = good.map(cluster);
    is_refused::<EtcdCluster>(&second, Some(&first), "bootstrap cannot change");
    let without = json!({ "size": 3, "version": "3.6.16", "storage": {} });
    is_refused::<EtcdCluster>(&without, Some(&first), "bootstrap cannot change");
}

#[test]
fn a_restore_names_one_target_which_is_immutable() {
    let cluster = |mut restore: Value| {
        restore["store"] = json!({ "url": "s3://b" });
        json!({ "size": 3, "version": "3.6.16", "storage": {}, "bootstrap": { "restore": restore } })
    };
    let until = |until: Value| cluster(json!({ "latestOf": "prod/db", "until": until }));
    for good in [
        json!({ "time": "2027-01-01T03:00:00Z" }),
        json!({ "time": "2027-01-01 04:00:00.5+01:00" }),
        json!({ "revision": 7, "end": false }),
        json!({ "end": true }),
    ] {
        let good = until(good);
        assert_eq!(said::<EtcdCluster>("db", &good, Some(&good)), [""; 0], "{good}");
    }
    for (bad, sentence) in [
        (until(json!({ "end": false })), "exactly one of time"),
        (until(json!({ "revision": 7, "end": true })), "exactly one of time"),
        (until(json!({ "time": "2027-01-01T03:00:00" })), "2027-01-01T03:00:00Z"),
        (
            cluster(json!({ "key": "k", "until": { "end": true } })),
            "until requires",
        ),
        (
            cluster(json!({ "latestOf": "a/b", "timeline": "t" })),
            "timeline requires",
        ),
    ] {
        is_refused::<EtcdCluster>(&bad, None, sentence);
    }
    let (before, plain) = (
        until(json!({ "revision": 7 })),
        cluster(json!({ "latestOf": "prod/db" })),
    );
    for changed in [until(json!({ "revision": 8 })), plain] {
        is_refused::<EtcdCluster>(&changed, Some(&before), "cannot change");
    }
}

#[test]
fn the_rules_and_the_operator_agree_on_interval_and_window() {
    let intervals: [&[&str]; 2] = [&["1s", "1m30s", "5m"], &["0s", "5m1s", "10", "1d", ""]];
    let windows: [&[&str]; 2] = [&["1m", "72h", "7d", "1d12h"], &["59s", "0d", "-1h", "3 days"]];
    for (field, [good, bad]) in [("interval", intervals), ("window", windows)] {
        for text in good.iter().chain(bad) {
            let template = backup(json!({ "url": "s3://a" }));
            let spec = json!({ "schedule": "@daily", "template": template, "continuous": { field: text } });
            let parsed: muster_api::crd::backup::continuous::Continuous =
                serde_json::from_value(spec["continuous"].clone()).unwrap();
            let problem = parsed.interval().and(parsed.window()).err();
            assert_eq!(problem.is_none(), good.contains(text), "{text}");
            assert_eq!(
                said::<EtcdBackupSchedule>("b", &spec, None),
                Vec::from_iter(problem),
                "{text}"
            );
        }
    }
}

#[test]
fn classic_and_post_quantum_recipients_are_refused_together_but_a_stored_mix_blocks_no_update() {
    let with =
        |recipients: &[&str]| json!({ "clusterName": "db", "store": { "claimName": "c" }, "recipients": recipients });
    let schedule = |template: &Value| json!({ "schedule": "@daily", "template": template });
    for recipients in [&[][..], &["age1pqx", "age1tag1x"], &["age1pq1x", "age1tagpq1x"]] {
        assert_eq!(said::<EtcdBackup>("b", &with(recipients), None), [""; 0]);
    }
    let mixed = with(&["age1x", "age1pq1x"]);
    is_refused::<EtcdBackup>(&mixed, None, "cannot mix");
    is_refused::<EtcdBackupSchedule>(&schedule(&mixed), None, "cannot mix");

    let stored = |spec: Value| json!({ "metadata": { "name": "b" }, "spec": spec, "status": { "message": "failed" } });
    let update = |old: &Value, new: &Value| {
        crate::errors::<EtcdBackupSchedule>(&stored(schedule(new)), Some(&stored(schedule(old))))
    };
    for old in [with(&["age1x"]), backup(json!({ "claimName": "c" }))] {
        assert!(update(&old, &mixed).concat().contains("cannot mix"));
    }
    assert_eq!(update(&mixed, &mixed), [""; 0]);
    assert_eq!(update(&mixed, &with(&["age1pq1x"])), [""; 0]);
}
