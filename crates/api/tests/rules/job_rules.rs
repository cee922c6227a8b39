//! The rules for the times of a schedule and the settings of a Job, evaluated as the API server does.

use kube::CustomResourceExt;
use muster_api::EtcdCluster;
use muster_api::crd::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec};
use serde_json::{Value, json};

use crate::errors as said;

fn schedule(times: &str, zone: &str) -> Value {
    let template = json!({ "clusterName": "db", "store": { "claimName": "backups" } });
    json!({ "metadata": { "name": "s" }, "spec": { "schedule": times, "timeZone": zone, "template": template } })
}

fn is_accepted(object: &Value, before: Option<&Value>) {
    assert_eq!(said::<EtcdBackupSchedule>(object, before), [""; 0], "{object}");
}

fn is_refused(object: &Value, before: Option<&Value>, words: &str) {
    let said = said::<EtcdBackupSchedule>(object, before);
    assert!(said.len() == 1 && said[0].contains(words), "{object}: {said:?}");
}

#[test]
fn what_a_cron_job_runs_is_accepted() {
    for (times, zone) in [
        ("0 3 * * *", "Europe/Vienna"),
        ("*/15 08-18 ? jan-Jun,12 MON-fri", "America/Argentina/Buenos_Aires"),
        (" 5/10\t0,12  1-31/2 * 0 ", "Etc/GMT+2"),
        ("0 0 29 2 *", "America/Port-au-Prince"),
        ("0 0 31 2 1", "CET"),
        ("@midnight", "UTC"),
        ("@every 1h30m", "Eire"),
    ] {
        let object = schedule(times, zone);
        is_accepted(&object, None);
        let spec: EtcdBackupScheduleSpec = serde_json::from_value(object["spec"].clone()).unwrap();
        assert!(!spec.never_fires(), "{times}");
    }
}

#[test]
fn a_mistyped_schedule_is_refused_with_an_example() {
    let syntax = [
        "0 0 3 * * *",
        "0 0 3 ? * * 2027",
        "0 3 L * ?",
        "0 3 ? * 5#2",
        "0 3 * * 7",
        "0 24 * * *",
        "*/0 * * * *",
        "3 * * *",
        "daily",
        "@reboot",
        "@every 1d",
    ];
    for times in syntax {
        is_refused(&schedule(times, "UTC"), None, "For example, \"0 3 * * *\"");
    }
    for times in ["CRON_TZ=Europe/Vienna 0 3 * * *", "TZ=UTC @daily"] {
        is_refused(&schedule(times, "UTC"), None, "use spec.timeZone");
    }
    for zone in [
        "CEST",
        "PST",
        "utc",
        "UTC+2",
        "+02:00",
        "Local",
        "Vienna",
        "europe/vienna",
    ] {
        is_refused(&schedule("@daily", zone), None, "for example Europe/Vienna");
    }
}

#[test]
fn a_date_that_never_comes_is_refused_or_recognized() {
    for times in ["0 0 30 2 *", "0 3 31 Apr ?"] {
        let mut object = schedule(times, "UTC");
        is_refused(&object, None, "never matches a date");
        object["spec"]["suspend"] = json!(true);
        is_accepted(&object, None);
    }
    let spec = schedule("0 0 30,31 2 *", "UTC")["spec"].take();
    assert!(
        serde_json::from_value::<EtcdBackupScheduleSpec>(spec)
            .unwrap()
            .never_fires()
    );
}

#[test]
fn a_stored_mistake_blocks_no_update_but_a_new_one_is_refused() {
    let stored = |times, zone| {
        let mut object = schedule(times, zone);
        object["status"] = json!({ "message": "rejected" });
        object
    };
    let before = stored("0 0 3 * * *", "CEST");
    let mut suspended = before.clone();
    suspended["spec"]["suspend"] = json!(true);
    for after in [
        &before,
        &suspended,
        &stored("0 3 * * *", "CEST"),
        &stored("0 0 3 * * *", "UTC"),
    ] {
        is_accepted(after, Some(&before));
    }
    is_refused(&stored("0 0 4 * * *", "CEST"), Some(&before), "five fields");
    is_refused(&stored("0 0 3 * * *", "PST"), Some(&before), "spec.timeZone");
}

#[test]
fn a_job_takes_no_reserved_name_and_no_privilege() {
    let with = |job: Value| {
        let mut object = schedule("@daily", "UTC");
        object["spec"]["template"]["job"] = job;
        object
    };
    let variable = |name: &str| json!({ "env": [{ "name": name, "value": "x" }] });
    let label = |name: &str| json!({ "metadata": { "labels": { name: "x" } } });
    for job in [variable("HTTPS_PROXY"), variable("no_proxy"), label("team")] {
        is_accepted(&with(job), None);
    }
    for name in ["AWS_WEB_IDENTITY_TOKEN_FILE", "POD_NAMESPACE", "LD_PRELOAD"] {
        is_refused(&with(variable(name)), None, "job.env cannot set");
    }
    is_refused(&with(label("job-name")), None, "reserved label");
    let privileged = json!({ "containerSecurityContext": { "privileged": true } });
    is_refused(&with(privileged), None, "cannot enable privileged");
    is_refused(&with(label("etcd.etcd.io/cluster")), None, "reserved label");
    let annotated = json!({ "metadata": { "annotations": { "etcd.etcd.io/backup-spec": "{}" } } });
    is_refused(&with(annotated), None, "reserved annotation");
}

#[test]
fn the_job_of_a_restore_can_be_corrected_and_its_snapshot_cannot() {
    let cluster = |restore: Value| {
        let spec = json!({ "size": 3, "version": "3.6.16", "storage": {}, "bootstrap": { "restore": restore } });
        json!({ "metadata": { "name": "db" }, "spec": spec })
    };
    let before = cluster(json!({ "backupName": "b" }));
    let labelled = cluster(json!({ "backupName": "b", "job": { "metadata": { "labels": { "team": "a" } } } }));
    assert_eq!(said::<EtcdCluster>(&labelled, Some(&before)), [""; 0]);
    let other = said::<EtcdCluster>(&cluster(json!({ "backupName": "c" })), Some(&before));
    assert!(other[0].contains("bootstrap cannot change"), "{other:?}");
}

/// The rule for `spec.bootstrap` lists the fields that are immutable.
#[test]
fn every_field_of_a_restore_but_its_job_is_immutable() {
    let definition = serde_json::to_value(EtcdCluster::crd()).unwrap();
    let schema = &definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
    let rules = schema["x-kubernetes-validations"].to_string();
    let fields = &schema["properties"]["spec"]["properties"]["bootstrap"]["properties"]["restore"]["properties"];
    for field in fields.as_object().unwrap().keys() {
        let is_compared = rules.contains(&format!("== oldSelf.spec.bootstrap.restore.{field})"));
        assert_eq!(is_compared, field != "job", "{field}");
    }
}
