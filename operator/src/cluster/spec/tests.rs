//! Tests of which specs are accepted and which are rejected.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, EnvVar, Volume};
use muster_api::crd::defragmentation::DefragmentationMode;
use muster_api::crd::tls::{Tls, TlsError};
use serde_json::json;

use super::*;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::desired::tests::desired;

fn check(change: impl FnOnce(&mut EtcdClusterSpec)) -> Result<DesiredCluster, Invalid> {
    let mut wanted = EtcdClusterSpec::of_size(3);
    change(&mut wanted);
    desired("db", &wanted)
}

#[test]
fn a_spec_that_names_only_a_size_is_complete() {
    let valid = check(|_| ()).unwrap();
    assert_eq!(valid.spec.size, 3);
    assert_eq!(
        valid.spec.pods.image,
        format!("gcr.io/etcd-development/etcd:v{}", version::DEFAULT)
    );
    assert_eq!(
        valid.spec.pvc,
        Some(PvcPlan {
            size: "8Gi".into(),
            class: None
        })
    );
    assert!(!valid.spec.deletes_data_with_cluster());
}

#[test]
fn the_image_follows_repository_and_version() {
    for version in ["3.5.21", "v3.5.21"] {
        let valid = check(|spec| {
            spec.version = Some(version.into());
            spec.repository = Some("registry.example/etcd".into());
        });
        assert_eq!(valid.unwrap().spec.pods.image, "registry.example/etcd:v3.5.21");
    }
}

#[test]
fn a_repository_may_have_a_port_but_no_tag() {
    let with = |repository: &str| check(|spec| spec.repository = Some(repository.into())).err();
    assert_eq!(with("registry.example:5000/etcd"), None);
    for wrong in [
        "a/etcd:v3.6.16",
        "etcd:v3",
        "a/etcd@sha256:00",
        "https://a/etcd",
        "a/",
        "a/etcd ",
    ] {
        assert_eq!(with(wrong), Some(Invalid::Repository(wrong.into())));
    }
}

#[test]
fn a_complete_image_stands_alone() {
    let valid = check(|spec| spec.image = Some("registry.example/etcd@sha256:00".into()));
    assert_eq!(valid.unwrap().spec.pods.image, "registry.example/etcd@sha256:00");
    let tagged = |version: Option<&str>| {
        check(|spec| {
            spec.image = Some("registry.example:5000/etcd:v3.5.35@sha256:00".into());
            spec.version = version.map(str::to_owned);
        })
    };
    for version in [None, Some("3.5.35")] {
        assert_eq!(tagged(version).unwrap().spec.version, Version::new(3, 5, 35));
    }
    let both = check(|spec| {
        spec.image = Some("a".into());
        spec.repository = Some("b".into());
    });
    assert_eq!(both.unwrap_err(), Invalid::TwoImages);
}

#[test]
fn names_that_pods_or_services_cannot_have_are_refused() {
    let wanted = EtcdClusterSpec::of_size(1);
    for name in ["", "1db", "db-", "Db", "d.b", &"d".repeat(53)] {
        assert_eq!(desired(name, &wanted).unwrap_err(), Invalid::Name(name.into()));
    }
    assert!(desired(&"d".repeat(52), &wanted).is_ok());
}

#[test]
fn what_can_never_work_is_refused() {
    assert_eq!(check(|spec| spec.size = -1).unwrap_err(), Invalid::Size(-1));
    assert_eq!(check(|spec| spec.size = 10).unwrap_err(), Invalid::Size(10));
    assert!(matches!(
        check(|spec| spec.version = Some("3.4.0".into())),
        Err(Invalid::Version(_))
    ));
    assert!(matches!(
        check(|spec| spec.etcd_options = vec!["--name=x".into()]),
        Err(Invalid::Option(_))
    ));
    let short = Tls {
        certificate_duration: Some("1m".into()),
        ..Tls::default()
    };
    assert_eq!(
        check(|spec| spec.tls = Some(short)).unwrap_err(),
        Invalid::Tls(TlsError::Duration("1m".into()))
    );
    let open = serde_json::from_value(json!({ "clientCertificates": "Ignored" })).unwrap();
    assert_eq!(check(|spec| spec.tls = Some(open)).unwrap_err(), Invalid::Auth);
}

#[test]
fn ephemeral_storage_has_no_claim_and_ends_with_the_cluster() {
    let valid = check(|spec| spec.storage.ephemeral = Some(Ephemeral::default())).unwrap();
    assert_eq!(valid.spec.pvc, None);
    assert!(valid.spec.deletes_data_with_cluster());
    let both = check(|spec| {
        spec.storage.ephemeral = Some(Ephemeral::default());
        spec.storage.size = Some("1Gi".into());
    });
    assert_eq!(both.unwrap_err(), Invalid::TwoStorages);
}

#[test]
fn the_labels_that_select_pods_are_not_the_users() {
    let labelled = check(|spec| {
        let label = ("etcd.etcd.io/cluster".to_owned(), "x".to_owned());
        spec.pod_template.get_or_insert_default().metadata.labels = BTreeMap::from([label]);
    });
    assert_eq!(
        labelled.unwrap_err(),
        Invalid::Label("podTemplate", "etcd.etcd.io/cluster".into())
    );
}

#[test]
fn what_belongs_to_muster_is_not_added_to_pods() {
    let container = |name: &str, variables: &[&str]| {
        let variable = |name: &&str| EnvVar {
            name: name.to_string(),
            ..EnvVar::default()
        };
        Container {
            name: name.into(),
            env: Some(variables.iter().map(variable).collect()),
            ..Container::default()
        }
    };
    let with = |containers: Vec<Container>, volume: &str| {
        check(|spec| {
            let pod = &mut spec.pod_template.get_or_insert_default().spec;
            pod.containers = containers;
            pod.volumes = vec![Volume {
                name: volume.into(),
                ..Volume::default()
            }];
        })
    };
    assert!(
        with(
            vec![container("exporter", &["ETCD_NAME"]), container("etcd", &["GOGC"])],
            "more"
        )
        .is_ok()
    );
    for (containers, volume, word) in [
        (vec![], "data", "volume name data"),
        (vec![container("agent", &[])], "more", "spec.agent"),
        (vec![container("etcd", &["ETCD_ROOT_PASSWORD"])], "more", "spec.auth"),
        (
            vec![container("etcd", &["ETCD_FORCE_NEW_CLUSTER"])],
            "more",
            "spec.etcdOptions",
        ),
    ] {
        let said = with(containers, volume).unwrap_err().to_string();
        assert!(said.contains(word), "{said}");
    }
}

#[test]
fn nothing_takes_the_place_of_etcds_volume_or_of_what_its_probes_ask() {
    let with = |etcd: serde_json::Value| {
        check(|spec| {
            let mut etcd = etcd.clone();
            etcd["name"] = "etcd".into();
            let pod = &mut spec.pod_template.get_or_insert_default().spec;
            pod.containers = vec![serde_json::from_value(etcd).unwrap()];
        })
    };
    let mount = |folder: &str| json!({ "volumeMounts": [{ "name": "fast", "mountPath": folder }] });
    for folder in [
        "/var/lib/etcd",
        "/var/lib/etcd/data",
        "/var/lib//x/../etcd/",
        "var/lib/etcd",
        "/run/muster/.",
    ] {
        let said = with(mount(folder)).unwrap_err().to_string();
        assert!(said.contains(folder) && said.contains("reserved for Muster"), "{said}");
    }
    for folder in ["/certificates", "/var/lib/etcd-backup", "/var/lib/etcd/../x"] {
        assert!(with(mount(folder)).is_ok(), "{folder}");
    }
    assert!(with(json!({ "livenessProbe": { "timeoutSeconds": 90 } })).is_ok());
    let said = with(json!({ "livenessProbe": { "httpGet": { "path": "/", "port": 1 } } })).unwrap_err();
    assert!(said.to_string().contains("probes"), "{said}");
}

#[test]
fn databases_whose_data_ends_with_the_pod_are_left_to_people() {
    let mode = |ephemeral: Option<Ephemeral>| {
        let valid = check(|spec| {
            spec.storage.ephemeral = ephemeral;
            spec.defragmentation = Some(Defragmentation::default());
        });
        valid.unwrap().spec.defragmentation.mode
    };
    assert_eq!(mode(None), DefragmentationMode::Automatic);
    assert_eq!(mode(Some(Ephemeral::default())), DefragmentationMode::Manual);
}

#[test]
fn the_fingerprint_follows_what_pods_are_made_from_and_nothing_else() {
    let base = check(|_| ()).unwrap().pod_fingerprint();
    assert_eq!(check(|spec| spec.size = 5).unwrap().pod_fingerprint(), base);
    let by_hand = check(|spec| spec.defragmentation = Some(Defragmentation::MANUAL)).unwrap();
    assert_eq!(
        (by_hand.spec.defragmentation.clone(), by_hand.pod_fingerprint()),
        (Defragmentation::MANUAL, base.clone())
    );
    assert_eq!(
        check(|spec| spec.storage.when_deleted = Some(Retention::Delete))
            .unwrap()
            .pod_fingerprint(),
        base
    );
    assert_eq!(
        check(|spec| spec.version = Some(format!("v{}", version::DEFAULT)))
            .unwrap()
            .pod_fingerprint(),
        base
    );
    assert_ne!(
        check(|spec| spec.version = Some("3.5.21".into()))
            .unwrap()
            .pod_fingerprint(),
        base
    );
    assert_ne!(
        check(|spec| spec.etcd_options = vec!["--pre-vote".into()])
            .unwrap()
            .pod_fingerprint(),
        base
    );
}

/// Existing clusters store this value. If it changes, an upgrade of the operator restarts their pods.
#[test]
fn the_fingerprint_of_a_plain_cluster_never_changes() {
    let valid = check(|spec| spec.version = Some("3.5.21".into())).unwrap();
    assert_eq!(valid.pod_fingerprint(), "07dc9c54405e9904");
}

#[test]
fn volumes_become_larger_ones_however_their_sizes_are_written() {
    let pvc = |size: &str| PvcPlan {
        size: size.into(),
        class: None,
    };
    for (one, other) in [("1024Mi", "1Gi"), ("8Gi", "8Gi"), ("1000k", "1M"), ("0.5Ki", "512")] {
        assert!(pvc(one).can_become(&pvc(other)), "{one} {other}");
        assert!(pvc(other).can_become(&pvc(one)), "{other} {one}");
    }
    assert!(pvc("1G").can_become(&pvc("1Gi")));
    assert!(!pvc("1Gi").can_become(&pvc("1G")));
}

#[test]
fn a_restore_to_a_time_without_a_zone_is_refused_with_an_example() {
    let restore =
        json!({ "store": { "url": "s3://b" }, "latestOf": "a/b", "until": { "time": "2027-01-01 03:00:00" } });
    let refused = check(|spec| spec.bootstrap = serde_json::from_value(json!({ "restore": restore })).unwrap());
    let message = refused.unwrap_err().to_string();
    assert!(
        message.contains("has no time zone") && message.contains("2027-01-01T03:00:00Z"),
        "{message}"
    );
}
