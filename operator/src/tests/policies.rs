//! The policies, evaluated as the API server does: what the operator writes passes, and what it has no business with
//! does not.

use std::sync::LazyLock;

use k8s_openapi::api::admissionregistration::v1::{ValidatingAdmissionPolicy, Validation};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::core::cel::{AdmissionRequest, VapEvaluator, VapExpression};
use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::{BACKUP_MANUAL, BACKUP_SCHEDULE, CLAIM_CLUSTER, CLUSTER_LABEL};
use muster_api::protocol::rollback::order::ROLLBACK;
use serde_json::{Value, json};

use super::deployed;
use crate::cluster::build;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::desired::tests::desired;
use crate::cluster::plan::size;
use crate::cluster::plan::size_input::SizeInput;

mod archivers;
mod pods;
mod rollback;

const APP_ARMOR: &str = "container.apparmor.security.beta.kubernetes.io/";

/// The sentences with which a policy refuses a request.
fn refused(policy: &ValidatingAdmissionPolicy, old: &Value, new: &Value, request: AdmissionRequest) -> Vec<String> {
    let spec = policy.spec.as_ref().unwrap();
    let validations = spec.validations.iter().flatten();
    let expressions: Vec<_> = validations
        .map(|validation| VapExpression {
            expression: escaped(&validation.expression),
            message: validation.message.clone(),
            message_expression: None,
        })
        .collect();
    let evaluator = VapEvaluator::builder().object(new.clone()).old_object(old.clone());
    let results = evaluator.request(request).build().evaluate(&expressions);
    results
        .into_iter()
        .filter(|result| !result.passed)
        .filter_map(|result| result.message)
        .collect()
}

/// The evaluator knows no schema. So it takes labels and annotations for fields, in whose names CEL escapes some signs.
fn escaped(expression: &str) -> String {
    let escape = |key: &str| {
        let key = key.replace('.', "__dot__").replace('/', "__slash__");
        key.replace('-', "__dash__")
    };
    let keys = [BACKUP_MANUAL, BACKUP_SCHEDULE, CLAIM_CLUSTER, CLUSTER_LABEL, APP_ARMOR].into_iter();
    let keys = keys.chain([muster_api::protocol::names::ARCHIVER_LABEL, ROLLBACK]);
    let text = expression.replace(".namespace", ".__namespace__");
    keys.fold(text, |text, key| text.replace(key, &escape(key)))
}

fn written(policy: &ValidatingAdmissionPolicy, old: &Value, new: &Value) -> Vec<String> {
    refused(policy, old, new, AdmissionRequest::default())
}

static ALL: LazyLock<Vec<ValidatingAdmissionPolicy>> =
    LazyLock::new(|| deployed("policy.yaml", "ValidatingAdmissionPolicy"));

fn named(part: &str) -> ValidatingAdmissionPolicy {
    let name = Some(format!("muster-operator-{part}"));
    ALL.iter().find(|policy| policy.metadata.name == name).unwrap().clone()
}

/// The sentences with which all the policies refuse a new object of that resource.
fn created(resource: &str, new: &Value) -> Vec<String> {
    let about = |policy: &ValidatingAdmissionPolicy| {
        let matched = policy.spec.as_ref().and_then(|spec| spec.match_constraints.as_ref());
        let rules = matched.and_then(|matched| matched.resource_rules.as_ref());
        let has = |words: &Option<Vec<String>>, word: &str| words.iter().flatten().any(|found| found == word);
        let mut rules = rules.into_iter().flatten();
        rules.any(|rule| has(&rule.resources, resource) && has(&rule.operations, "CREATE"))
    };
    let policies = ALL.iter().filter(|policy| about(policy));
    policies.flat_map(|policy| written(policy, &Value::Null, new)).collect()
}

fn cluster() -> DesiredCluster {
    let mut cluster = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
    cluster.spec.namespace = Some("ns".into());
    std::sync::Arc::make_mut(&mut cluster.user_state).digest = Some("users".into());
    cluster.owned_by(Some(OwnerReference::default()))
}

fn stateful_set() -> StatefulSet {
    let (cluster, plan) = (cluster(), size::plan(&SizeInput::default()));
    build::stateful_set(&cluster, &plan, build::template(&cluster, "agent:1"))
}

#[test]
fn everything_that_the_operator_makes_passes() {
    let made = build::dependents(&cluster());
    let record = build::birth_record::build(&cluster(), &BirthRecord::unclaimed("", true));
    for (resource, object) in [
        ("serviceaccounts", json!(made.account)),
        ("roles", json!(made.role)),
        ("rolebindings", json!(made.binding)),
        ("services", json!(made.peers)),
        ("services", json!(made.clients)),
        ("poddisruptionbudgets", json!(made.budget)),
        ("networkpolicies", json!(made.policy)),
        ("configmaps", json!(record)),
        ("statefulsets", json!(stateful_set())),
    ] {
        assert_eq!(created(resource, &object), [""; 0], "{object}");
        assert_eq!(written(&named("objects"), &object, &object), [""; 0], "{object}");
    }
}

#[test]
fn the_jobs_of_backups_pass_and_get_no_token() {
    for (resource, job) in crate::backup::tests::made() {
        assert_eq!(created(resource, &job), [""; 0], "{job}");
        let path = match resource {
            "cronjobs" => "/spec/jobTemplate/spec/template/spec",
            _ => "/spec/template/spec",
        };
        for (field, value, sentence) in [
            ("automountServiceAccountToken", json!(true), "service account token"),
            (
                "volumes",
                json!([{ "name": "a", "projected": {} }]),
                "service account token",
            ),
            ("hostNetwork", json!(true), "host namespaces"),
        ] {
            let mut other = job.clone();
            other.pointer_mut(path).unwrap()[field] = value;
            let said = created(resource, &other);
            assert!(said.len() == 1 && said[0].contains(sentence), "{field}: {said:?}");
        }
    }
}

#[test]
fn the_etcd_backups_of_people_are_theirs() {
    let backup = |labels: Value| json!({ "metadata": { "name": "b", "labels": labels } });
    assert_eq!(
        written(
            &named("backups"),
            &backup(json!({ BACKUP_SCHEDULE: "nightly" })),
            &Value::Null
        ),
        [""; 0]
    );
    for labels in [
        json!({ "app": "shop" }),
        json!({ BACKUP_SCHEDULE: "nightly", BACKUP_MANUAL: "true" }),
    ] {
        assert_eq!(written(&named("backups"), &backup(labels), &Value::Null).len(), 1);
    }
}

#[test]
fn an_etcd_cluster_whose_volumes_would_go_against_its_spec_is_not_deleted() {
    let allowed = |wanted: Value, in_effect: Value, namespace: Value| {
        let cluster = json!({ "spec": { "storage": wanted }, "status": in_effect });
        let policy = named("deletions");
        let expression = &policy.spec.as_ref().unwrap().validations.as_ref().unwrap()[1].expression;
        let evaluator = VapEvaluator::builder().old_object(cluster).namespace_object(namespace);
        let expression = VapExpression {
            expression: expression.clone(),
            message: None,
            message_expression: None,
        };
        evaluator.build().evaluate(&[expression])[0].passed
    };
    let deleted = |wanted, in_effect| allowed(wanted, in_effect, json!({ "metadata": {} }));
    let when = |retention: &str| json!({ "whenDeleted": retention });
    assert!(deleted(when("Retain"), when("Retain")));
    assert!(deleted(when("Delete"), when("Delete")));
    assert!(deleted(when("Delete"), when("Retain")));
    assert!(deleted(json!({ "retention": "Delete" }), when("Delete")), "its alias");
    assert!(deleted(json!({}), json!({})), "the operator has not seen it");
    assert!(!deleted(when("Retain"), when("Delete")));
    assert!(!deleted(json!({}), when("Delete")), "Retain is the default");
    let ends = json!({ "metadata": { "deletionTimestamp": "2027-01-15T08:00:00Z" } });
    assert!(
        allowed(when("Retain"), when("Delete"), ends),
        "the volumes go with the namespace"
    );
}

#[test]
fn no_role_gives_more_than_agents_have() {
    let role = json!(build::dependents(&cluster()).role);
    let rule = |resource: &str, verbs: &[&str], names: Value| {
        let group = if resource == "statefulsets" { "apps" } else { "" };
        json!([{ "apiGroups": [group], "resources": [resource], "verbs": verbs, "resourceNames": names }])
    };
    for (path, value) in [
        ("/rules", rule("statefulsets", &["create"], json!(["db"]))),
        ("/rules", rule("pods", &["get", "list"], json!(["db-0"]))),
        ("/rules", rule("secrets", &["get"], json!([]))),
        // All of the namespace, and those of somebody else.
        ("/rules", rule("configmaps", &["update"], json!([]))),
        ("/rules", rule("configmaps", &["update"], json!(["db-birth", "shop"]))),
        ("/rules/0/verbs", json!(["*"])),
        ("/metadata/name", json!("shop")),
        ("/metadata/labels", json!({ CLUSTER_LABEL: "shop" })),
    ] {
        let mut wide = role.clone();
        *wide.pointer_mut(path).unwrap() = value;
        let said = created("roles", &wide);
        assert!(
            said.len() == 1 && said[0].contains("the permissions that agents need"),
            "{wide}: {said:?}"
        );
    }
}

#[test]
fn no_role_is_bound_but_to_the_agents_of_its_cluster() {
    let binding = json!(build::dependents(&cluster()).binding);
    let two = json!([binding["subjects"][0], binding["subjects"][0]]);
    for (path, value) in [
        ("/subjects/0/name", json!("default")),
        ("/subjects/0/namespace", json!("kube-system")),
        ("/subjects/0/kind", json!("User")),
        ("/subjects", two),
        ("/roleRef/name", json!("shop")),
        ("/roleRef/kind", json!("ClusterRole")),
        ("/metadata/name", json!("shop")),
    ] {
        let mut other = binding.clone();
        *other.pointer_mut(path).unwrap() = value;
        let said = created("rolebindings", &other);
        assert!(
            said.len() == 1 && said[0].contains("only agent RoleBindings"),
            "{other}: {said:?}"
        );
    }
}

#[test]
fn an_object_of_somebody_else_is_refused_also_with_a_label_that_it_is_only_given() {
    let theirs = json!({ "metadata": { "name": "theirs", "labels": { "app": "shop" } } });
    let labelled = json!({ "metadata": { "name": "theirs", "labels": { CLUSTER_LABEL: "db" } } });
    let bare = json!({ "metadata": { "name": "theirs" } });
    for (old, new) in [
        (&Value::Null, &theirs),
        (&theirs, &labelled),
        (&bare, &labelled),
        (&labelled, &bare),
    ] {
        let said = written(&named("objects"), old, new);
        assert!(
            said.len() == 1 && said[0].contains("only objects that have the label"),
            "{old} {new}: {said:?}"
        );
    }
}

#[test]
fn an_object_whose_label_is_gone_is_put_right_if_an_etcd_cluster_owns_it() {
    let owned = |version: &str| {
        let owner = json!({ "apiVersion": version, "kind": "EtcdCluster", "name": "db", "uid": "1" });
        json!({ "metadata": { "name": "db", "ownerReferences": [owner] } })
    };
    let labelled = json!({ "metadata": { "name": "db", "labels": { CLUSTER_LABEL: "db" } } });
    assert_eq!(
        written(&named("objects"), &owned("etcd.etcd.io/v1alpha1"), &labelled),
        [""; 0]
    );
    assert_eq!(
        written(&named("objects"), &owned("operator.example.com/v1"), &labelled).len(),
        1
    );
}

#[test]
fn of_a_spec_only_the_size_is_changed() {
    let cluster = |spec: Value| json!({ "metadata": { "name": "db" }, "spec": spec });
    let old = cluster(json!({ "size": 3, "version": "3.5.21" }));
    assert_eq!(
        written(
            &named("clusters"),
            &old,
            &cluster(json!({ "size": 5, "version": "3.5.21" }))
        ),
        [""; 0]
    );
    for spec in [
        json!({ "size": 3 }),
        json!({ "size": 3, "version": "3.5.35" }),
        json!({ "size": 3, "version": "3.5.21", "image": "a" }),
    ] {
        let said = written(&named("clusters"), &old, &cluster(spec.clone()));
        assert!(said.len() == 1 && said[0].contains("only the size"), "{spec}: {said:?}");
    }
}

#[test]
fn volume_claims_are_marked_and_deleted_by_their_mark() {
    let claim = |label: &str, annotations: Value, size: &str| {
        let metadata = json!({ "name": "data-db-0", "labels": { label: "db" }, "annotations": annotations });
        json!({ "metadata": metadata, "spec": { "resources": size, "volumeName": "v" } })
    };
    let new = claim(CLUSTER_LABEL, json!({}), "1Gi");
    let marked = claim(CLUSTER_LABEL, json!({ CLAIM_CLUSTER: "00000000000000ab" }), "1Gi");
    let larger = claim(CLUSTER_LABEL, json!({}), "2Gi");
    let theirs = claim("app", json!({}), "1Gi");
    assert_eq!(written(&named("claims"), &new, &marked), [""; 0]);
    assert_eq!(written(&named("claims"), &marked, &Value::Null), [""; 0]);
    assert_eq!(written(&named("claims"), &new, &larger), [""; 0]);
    let mut moved = new.clone();
    moved["spec"]["volumeName"] = json!("another");
    for (old, new, sentence) in [
        (&new, &Value::Null, "that a cluster has used"),
        (&new, &moved, "only the metadata and the requested size"),
        (&theirs, &marked, "have the label"),
    ] {
        let said = written(&named("claims"), old, new);
        assert!(said.len() == 1 && said[0].contains(sentence), "{old} {new}: {said:?}");
    }
}

#[test]
fn new_volume_claims_are_of_a_cluster_and_get_new_volumes() {
    let claim = |label: &str, spec: Value| json!({ "metadata": { "labels": { label: "db" } }, "spec": spec });
    let size = json!({ "resources": { "requests": { "storage": "2Gi" } } });
    assert_eq!(
        created("persistentvolumeclaims", &claim(CLUSTER_LABEL, size.clone())),
        [""; 0]
    );
    for (claim, sentence) in [
        (claim("app", size), "with the label"),
        (claim(CLUSTER_LABEL, json!({ "volumeName": "theirs" })), "new, empty"),
        (
            claim(CLUSTER_LABEL, json!({ "dataSource": { "name": "theirs" } })),
            "new, empty",
        ),
    ] {
        let said = written(&named("new-claims"), &Value::Null, &claim);
        assert!(said.len() == 1 && said[0].contains(sentence), "{claim}: {said:?}");
    }
}

#[test]
fn only_pods_with_the_name_of_a_seat_are_evicted() {
    for (name, problems) in [("db-0", 0), ("db-8", 0), ("shop-7d4b9c-x2x4z", 1), ("db-12", 1)] {
        let request = AdmissionRequest {
            name: name.into(),
            ..AdmissionRequest::default()
        };
        let said = refused(&named("evictions"), &Value::Null, &Value::Null, request);
        assert_eq!(said.len(), problems, "{name}: {said:?}");
    }
}

#[test]
fn the_policies_are_about_the_operators_account_and_no_other() {
    for (username, about) in [
        ("system:serviceaccount:muster-system:muster-operator", true),
        ("system:serviceaccount:shop:muster-operator", true),
        ("system:serviceaccount:shop:db-agent", false),
        ("system:serviceaccount:shop:my-muster-operator", false),
        ("admin", false),
    ] {
        let mut policy = named("evictions");
        let spec = policy.spec.as_mut().unwrap();
        let conditions = spec.match_conditions.take().unwrap();
        spec.validations = Some(
            conditions
                .into_iter()
                .map(|one| Validation {
                    expression: one.expression,
                    message: Some("another".into()),
                    ..Validation::default()
                })
                .collect(),
        );
        let request = AdmissionRequest {
            username: username.into(),
            ..AdmissionRequest::default()
        };
        let said = refused(&policy, &Value::Null, &Value::Null, request);
        assert_eq!(said.is_empty(), about, "{username}");
    }
}
