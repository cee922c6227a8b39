//! Tests of the pure parts of an export. The scenarios rebuild clusters from it.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use muster_api::Names;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use serde_json::{Value, json};

use super::document::{Export, Install};
use super::references::{Need, References};
use super::*;

fn parsed<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

#[test]
fn references_are_found_at_any_depth_but_not_in_the_users_own_keys() {
    let mut found = References::default();
    found.add_from(&json!({
        "auth": { "rootPasswordFrom": { "name": "root" } },
        "imagePullSecrets": [{ "name": "pull" }],
        "tls": { "issuerRef": { "name": "own" }, "secretNames": { "peer": "peer" } },
        "other": { "issuerRef": { "name": "company", "kind": "ClusterIssuer" }, "serviceAccountName": "default" },
        "volumes": [{ "secret": { "secretName": "extra", "optional": true } }, { "configMap": { "name": "settings" } }],
        "labels": { "secretName": "stranger" },
    }));
    let shown = found.0.iter().map(|((kind, name), need)| {
        format!(
            "{} {name}{}",
            kind.name(),
            if *need == Need::Optional { "?" } else { "" }
        )
    });
    assert_eq!(
        Vec::from_iter(shown).join(", "),
        "Secret extra?, Secret peer, Secret pull?, Secret root, ConfigMap settings, Issuer own, issuer ClusterIssuer company"
    );
}

#[test]
fn an_object_loses_its_place_its_owners_and_the_marks_of_tools() {
    let annotations = json!({
        "meta.helm.sh/release-namespace": "prod", "kubectl.kubernetes.io/last-applied-configuration": "old password",
        "cert-manager.io/issuer-name": "own",
    });
    let secret = json!({ "kind": "Secret", "data": { "a": "Yg==" }, "metadata": {
        "name": "db", "namespace": "prod", "uid": "1", "ownerReferences": [{}], "annotations": annotations,
        "labels": { "app.kubernetes.io/managed-by": "Helm" },
    } });
    let metadata = json!({ "name": "db", "annotations": { "cert-manager.io/issuer-name": "own" } });
    assert_eq!(
        objects::portable(secret),
        json!({ "kind": "Secret", "data": { "a": "Yg==" }, "metadata": metadata })
    );
}

#[test]
fn a_rebuilt_cluster_runs_with_the_settings_that_its_spec_omits_and_without_orders() {
    let annotations = json!({ "etcd.etcd.io/rollback": "x", "etcd.etcd.io/size-before": "5", "team": "a" });
    let spec = json!({ "size": 0, "paused": true, "bootstrap": { "volumes": {} }, "later": 1 });
    let cluster = json!({ "metadata": { "name": "db", "annotations": annotations }, "spec": spec, "status": {} });
    let status = parsed(json!({ "version": "3.5.21", "auth": { "enabled": true, "message": "" } }));
    let spec = json!({ "size": 5, "version": "3.5.21", "tls": { "mode": "Disabled" }, "auth": { "enabled": true }, "later": 1 });
    assert_eq!(
        operator::rebuilt(cluster, &status, false),
        json!({ "metadata": { "name": "db", "annotations": { "team": "a" } }, "spec": spec })
    );
}

fn schedule(store: Value, more: Value) -> EtcdBackupSchedule {
    let mut spec = more;
    spec["schedule"] = "@daily".into();
    spec["template"] = json!({ "clusterName": "db", "store": store, "recipients": ["age1x"] });
    EtcdBackupSchedule::new("nightly", parsed(spec))
}

#[test]
fn a_rebuild_prefers_a_bucket_that_is_written_continuously() {
    let schedules = [
        schedule(json!({ "url": "s3://daily" }), json!({})),
        schedule(json!({ "url": "s3://continuous" }), json!({ "continuous": {} })),
        schedule(
            json!({ "url": "s3://suspended" }),
            json!({ "continuous": {}, "suspend": true }),
        ),
        schedule(json!({ "claimName": "volume" }), json!({ "continuous": {} })),
    ];
    assert_eq!(
        operator::newest_store(&schedules, &[]).unwrap().store.name(),
        "s3://continuous"
    );
}

#[test]
fn a_rebuild_never_starts_empty_and_keeps_the_identity_out_of_the_stores_secret() {
    let mut export = Export::default();
    assert!(operator::add_restore(&mut export, &Names::new("db"), "prod/db", None).from_file);
    export
        .objects
        .push(json!({ "kind": "Secret", "metadata": { "name": "store" }, "data": { "KEY": "YQ==" } }));
    let source = schedule(json!({ "url": "s3://b", "secretName": "store" }), json!({}))
        .spec
        .template;
    let restore = operator::add_restore(&mut export, &Names::new("db"), "prod/db", Some(&source));
    assert_eq!(
        json!(restore),
        json!({ "store": { "url": "s3://b", "secretName": "db-identity" }, "latestOf": "prod/db" })
    );
    assert_eq!(export.objects[1]["data"], export.objects[0]["data"]);
    assert!(export.steps("prod", "db.yaml").contains("- The age identity"));
}

fn revision(version: u64, status: &str, manifest: &str) -> release::HelmRelease {
    parsed(json!({
        "name": "shop", "version": version, "info": { "status": status }, "chart": { "metadata": {} }, "manifest": manifest,
    }))
}

#[test]
fn the_values_are_those_of_the_revision_that_runs() {
    let chosen = |live: &str| {
        let revisions = vec![
            revision(1, "superseded", "a"),
            revision(2, "deployed", "a"),
            revision(3, "failed", "ab"),
        ];
        format!("{:?}", release::applied(revisions, &[live]).unwrap())
    };
    assert!(chosen("a").contains("version: 2") && chosen("edited").contains("version: 2"));
    assert!(chosen("b").contains("version: 3"));
}

#[test]
fn a_subcharts_values_get_the_restore_and_the_present_password() {
    let manifest = "---\n# Source: shop/templates/a.yaml\nkind: Secret\nmetadata: {name: db}\n\
        ---\n# Source: shop/charts/gateway/charts/etcd/templates/statefulset.yaml\nkind: StatefulSet\nmetadata: {name: db}\n";
    let objects = revision(1, "deployed", manifest).objects();
    assert!(objects[0].path.is_empty() && objects[1].is("StatefulSet", "db"));
    let own =
        json!({ "auth": { "rbac": { "rootPassword": "old" } }, "startFromSnapshot": { "snapshotFilename": "old" } });
    let values = json!({ "replicas": 2, "gateway": { "etcd": own } });
    let values = release::for_rebuild(values, &objects[1].path, "prod/db", Some("new".to_owned()));
    let own = &values["gateway"]["etcd"];
    assert!(
        own["auth"]["rbac"]["rootPassword"] == "new" && values["replicas"] == 2,
        "{values}"
    );
    assert!(
        own["startFromSnapshot"]["latestOf"] == "prod/db" && !values.to_string().contains("old"),
        "{values}"
    );
}

#[test]
fn no_value_can_leave_its_comment() {
    let values = json!({ "note": "a\nb\u{2028}c\u{85}" });
    let export = Export {
        install: Some(Install {
            release: "db".to_owned(),
            chart: "muster-etcd 0.9.0".to_owned(),
            values: values.clone(),
        }),
        ..Export::default()
    };
    let text = export.document("# first", &export.steps("prod", "db.yaml")).unwrap();
    let lines = Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("# values: ")));
    assert!(lines.len() == 1 && text.is_ascii(), "{text}");
    assert_eq!(serde_json::from_str::<Value>(lines[0]).unwrap(), values);
}

#[test]
fn only_an_export_of_the_same_cluster_is_replaced_and_only_its_owner_can_read_it() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("db.yaml");
    let prod = first_line("prod", "db");
    let drill = first_line("drill", "db");
    fs::write(&path, format!("{prod}\nold")).unwrap();
    save(&path, &prod, &format!("{prod}\nnew")).unwrap();
    assert!(save(&path, &drill, &drill).is_err());
    assert!(
        save(folder.path(), &prod, &prod)
            .unwrap_err()
            .to_string()
            .contains("not a regular file")
    );
    assert_eq!(fs::read_to_string(&path).unwrap(), format!("{prod}\nnew"));
    assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
}
