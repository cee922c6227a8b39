//! The rules of the EtcdCluster CRD, evaluated as the API server does.

use muster_api::EtcdCluster;
use serde_json::{Value, json};

/// The API server's validation errors for a new or a changed object.
fn said(name: &str, spec: Value, before: Option<Value>) -> Vec<String> {
    // Defaults are filled in before rules are checked.
    let object = |spec: &Value| {
        let mut spec = spec.clone();
        let fields = spec.as_object_mut().expect("a spec is an object");
        fields.entry("version").or_insert(json!("3.6.16"));
        fields.entry("storage").or_insert(json!({}));
        json!({ "metadata": { "name": name }, "spec": spec })
    };
    said_of(&object(&spec), before.as_ref().map(object).as_ref())
}

fn said_of(object: &Value, before: Option<&Value>) -> Vec<String> {
    crate::errors::<EtcdCluster>(object, before)
}

fn new(spec: Value) -> Vec<String> {
    said("db", spec, None)
}

fn changed(before: Value, spec: Value) -> Vec<String> {
    said("db", spec, Some(before))
}

/// A spec with TLS, and with these fields beside the mode.
fn tls(mut fields: Value) -> Value {
    fields["mode"] = json!("Auto");
    json!({ "size": 3, "tls": fields })
}

#[test]
fn manifests_that_make_sense_are_accepted() {
    for spec in [
        json!({ "size": 0 }),
        json!({ "size": 9 }),
        json!({ "size": 3, "version": "v3.5.21" }),
        json!({ "size": 3, "version": "3.5.100" }),
        // As the operator that this one replaces has it in its samples.
        json!({ "size": 3, "version": "v3.5.21", "repository": "registry.example/etcd" }),
        json!({ "size": 3, "imagePullSecrets": [{ "name": "registry" }] }),
        json!({ "size": 3, "storage": { "ephemeral": {} } }),
        tls(json!({ "certificateDuration": "90d", "dnsNames": ["*.example.com"], "ipAddresses": ["2001:db8::1"] })),
        json!({ "size": 3, "tls": { "mode": "CertManager", "issuerRef": { "name": "ca" } } }),
        json!({ "size": 3, "tls": { "mode": "Secrets", "secretNames": { "server": "a", "peer": "b", "agent": "c" } } }),
        json!({ "size": 3, "network": { "policy": "Disabled" } }),
        json!({ "size": 3, "network": { "policy": "Disabled", "httpPort": 2378 } }),
        json!({ "size": 3, "network": { "httpPort": 2387 } }),
        json!({ "size": 3, "network": { "clientsFrom": [{ "ipBlock": { "cidr": "192.0.2.0/24" } }] } }),
        json!({ "size": 3, "etcdOptions": ["--quota-backend-bytes=1", "--max-txn-ops=256", "--pre-vote"] }),
    ] {
        assert_eq!(new(spec.clone()), [""; 0], "{spec}");
    }
}

#[test]
fn an_http_port_that_etcd_cannot_use_is_refused() {
    for port in [0, 1023, 2379, 2386, 32768] {
        let said = new(json!({ "size": 3, "network": { "httpPort": port } })).concat();
        assert!(said.contains("spec.network.httpPort must be"), "{port}: {said}");
    }
}

#[test]
fn an_invalid_spec_is_refused_with_a_message() {
    for (spec, sentence) in [
        (json!({ "size": 10 }), "spec.size must be between 0 and 9"),
        (json!({ "size": -1 }), "spec.size must be between 0 and 9"),
        (json!({ "size": 1, "version": "latest" }), "version must have the form"),
        (json!({ "size": 1, "version": "3.5.10" }), "supported etcd version"),
        (json!({ "size": 1, "version": "3.8.0" }), "supported etcd version"),
        (json!({ "size": 1, "image": "a", "repository": "b" }), "not both"),
        (
            json!({ "size": 1, "storage": { "quota": "4Gi" }, "etcdOptions": ["--quota-backend-bytes=1"] }),
            "remove the flag",
        ),
        (
            json!({ "size": 1, "imagePullSecrets": [{ "name": "a" }, { "name": "" }] }),
            "must name a Secret",
        ),
        (tls(json!({ "certificateDuration": "365" })), "for example 90d"),
        (tls(json!({ "dnsNames": ["Etcd.example.com"] })), "lowercase DNS name"),
        (tls(json!({ "ipAddresses": ["etcd"] })), "IP address"),
        (tls(json!({ "issuerRef": { "name": "ca" } })), "mode CertManager"),
        (json!({ "size": 1, "tls": { "mode": "Secrets" } }), "mode Secrets"),
        (
            json!({ "size": 1, "network": { "policy": "Disabled", "clientsFrom": [{ "podSelector": {} }] } }),
            "require a NetworkPolicy",
        ),
        (
            json!({ "size": 1, "network": { "clientsFrom": [{ "podSelector": {} }, {}] } }),
            "either ipBlock or selectors",
        ),
        (
            json!({ "size": 1, "network": { "metricsFrom": [{ "podSelector": {}, "ipBlock": { "cidr": "192.0.2.0/24" } }] } }),
            "either ipBlock or selectors",
        ),
        (
            json!({ "size": 1, "storage": { "ephemeral": {}, "size": "1Gi" } }),
            "ephemeral storage does not use PVCs",
        ),
        (json!({ "size": 1, "etcdOptions": ["-name=x"] }), "--flag=value"),
        (
            json!({ "size": 1, "etcdOptions": ["--initial-cluster-state=new"] }),
            "a flag that Muster manages",
        ),
    ] {
        let said = new(spec.clone());
        assert!(said.len() == 1 && said[0].contains(sentence), "{spec}: {said:?}");
    }
}

#[test]
fn names_that_are_invalid_for_pods_and_services_are_refused() {
    for name in ["1db", "d.b", &"d".repeat(53)] {
        assert_eq!(said(name, json!({ "size": 1 }), None).len(), 1, "{name}");
    }
    assert!(said(&"d".repeat(52), json!({ "size": 1 }), None).is_empty());
}

#[test]
fn storage_keeps_its_kind() {
    let with = |storage: Value| json!({ "size": 1, "storage": storage });
    assert_eq!(changed(with(json!({})), with(json!({ "ephemeral": {} }))).len(), 1);
    assert!(changed(with(json!({})), with(json!({ "size": "1Gi", "storageClassName": "b" }))).is_empty());
    assert!(
        changed(
            with(json!({})),
            with(json!({ "whenDeleted": "Delete", "whenScaled": "Delete" }))
        )
        .is_empty()
    );
}

#[test]
fn switching_tls_needs_a_step_that_accepts_both() {
    let off = json!({ "size": 3, "tls": { "mode": "Disabled" } });
    let (on, both) = (tls(json!({})), tls(json!({ "plaintextClients": "Accepted" })));
    let issued = json!({ "size": 3, "tls": { "mode": "CertManager", "issuerRef": { "name": "ca" } } });
    for step in [(&off, &both), (&both, &on), (&on, &both), (&both, &off), (&on, &issued)] {
        assert!(changed(step.0.clone(), step.1.clone()).is_empty(), "{step:?}");
    }
    for jump in [(&off, &on), (&on, &off), (&off, &issued)] {
        let said = changed(jump.0.clone(), jump.1.clone());
        assert!(
            said.len() == 1 && said[0].contains("set spec.tls.plaintextClients to Accepted first"),
            "{said:?}"
        );
    }
}

#[test]
fn tls_without_client_certificates_needs_authentication_and_users_with_passwords() {
    let with = |more: Value| {
        let mut spec = json!({ "size": 3, "tls": { "mode": "Auto", "clientCertificates": "Ignored" } });
        spec.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        new(spec).join("; ")
    };
    let on = json!({ "enabled": true });
    assert!(with(json!({})).contains("requires authentication"));
    let plain = json!({ "mode": "Disabled", "clientCertificates": "Ignored" });
    assert!(with(json!({ "tls": plain })).contains("requires authentication"));
    assert!(with(json!({ "auth": { "enabled": false } })).contains("requires authentication"));
    assert!(with(json!({ "auth": on, "users": [{ "name": "a" }] })).contains("identifies nobody"));
    assert_eq!(
        with(json!({ "auth": on, "users": [{ "name": "a", "authentication": "Password" }] })),
        ""
    );
    assert_eq!(with(json!({ "auth": on, "tls": { "mode": "Disabled" } })), "");
}

/// The CRD recognizes the agent's flags by a regular expression, and the operator by a list.
#[test]
fn both_checks_of_etcd_options_agree() {
    for option in [
        "--name=x",
        "--names=x",
        "--data-dir=/x",
        "--listen-metrics-urls=x",
        "--discovery-srv=x",
        "--peer-auto-tls",
        "--max-learners=4",
        "--max-request-bytes=1",
        "--unsafe-no-fsync",
        "--snapshot-count=5",
        "--experimental-max-learners=2",
        "--experimental-compact-hash-check-enabled",
    ] {
        let here = muster_api::values::flags::allowed::check(&[option.to_owned()]).is_ok();
        let there = new(json!({ "size": 1, "etcdOptions": [option] })).is_empty();
        assert_eq!(here, there, "{option}");
    }
}

#[test]
fn a_deprecated_alias_is_refused_only_if_it_conflicts() {
    let placed = |field: &str, value: Value| {
        let pod = json!({ "spec": { field: value } });
        new(json!({ "size": 3, "scheduling": { "nodeSelector": { "a": "b" } }, "podTemplate": pod }))
    };
    assert_eq!(placed("priorityClassName", json!("high")), [""; 0]);
    assert!(placed("nodeSelector", json!({ "c": "d" }))[0].contains("remove it from spec.scheduling"));
    let retained =
        |policy: &str| new(json!({ "size": 3, "storage": { "retention": "Delete", "whenDeleted": policy } }));
    assert_eq!(retained("Delete"), [""; 0]);
    assert!(retained("Retain")[0].contains("they differ"));
}

#[test]
fn bootstrap_is_removed_only_when_it_is_done_and_replaced_only_for_refused_volumes() {
    let object = |bootstrap: &Value, status: &Value| {
        let spec = json!({ "size": 3, "version": "3.6.16", "storage": {}, "bootstrap": bootstrap });
        json!({ "metadata": { "name": "db" }, "spec": spec, "status": status })
    };
    let (restore, volumes, none) = (
        json!({ "restore": { "backupName": "b" } }),
        json!({ "volumes": {} }),
        json!({}),
    );
    let (done, refused) = (
        json!({ "bootstrapped": true, "clusterID": "1" }),
        json!({ "reason": "SeatRefused" }),
    );
    let serves = json!({ "reason": "SeatRefused", "clusterID": "1" });
    for (before, after, status, accepted) in [
        (&restore, &none, &done, true),
        (&restore, &none, &serves, false),
        (&none, &restore, &done, false),
        (&none, &volumes, &refused, true),
        (&none, &volumes, &serves, false),
        (&restore, &volumes, &done, false),
    ] {
        let said = said_of(&object(after, status), Some(&object(before, status)));
        assert_eq!(said.is_empty(), accepted, "{before} to {after} with {status}: {said:?}");
    }
}

#[test]
fn an_init_container_needs_an_image_and_a_name_of_its_own() {
    let said = |init: Value| new(json!({ "size": 3, "podTemplate": { "spec": { "initContainers": [init] } } }));
    assert_eq!(said(json!({ "name": "chown", "image": "busybox" })), [""; 0]);
    for wrong in [
        json!({ "name": "agent", "image": "a" }),
        json!({ "name": "etcd", "image": "a" }),
        json!({ "name": "chown" }),
    ] {
        assert!(said(wrong.clone()).concat().contains("initContainers"), "{wrong}");
    }
}

#[test]
fn the_durations_of_healing_are_checked() {
    let healing = |healing: Value| new(json!({ "size": 3, "healing": healing }));
    assert_eq!(
        healing(json!({ "mode": "Automatic", "after": "2m", "interval": "1d" })),
        [""; 0]
    );
    assert_eq!(
        healing(json!({ "after": "90s" })),
        ["spec.healing.after must be at least 2m"]
    );
    assert_eq!(
        healing(json!({ "interval": "59s" })),
        ["spec.healing.interval must be at least 1m"]
    );
    let said = healing(json!({ "after": "15" }));
    assert!(said.len() == 1 && said[0].contains("must be a duration"), "{said:?}");
}
