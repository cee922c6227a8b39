//! The policy for the operator's patches to pods. Without it, they could change the image or the labels of any pod.

use k8s_openapi::api::admissionregistration::v1::ValidatingAdmissionPolicy;

use super::{is_clusters, of, policy, same, validation};
use crate::k8s::template::POD_ANNOTATIONS;

const NEW: &str = "object.metadata.annotations";
const OLD: &str = "oldObject.metadata.annotations";
/// The label that the pods of format version 1 have in place of the cluster label, with the value `muster`.
const MANAGED_BY: &str = "app.kubernetes.io/managed-by";

pub(super) fn of_running_pods() -> ValidatingAdmissionPolicy {
    let labels = "oldObject.metadata.labels";
    let legacy = format!("has({labels}) && '{MANAGED_BY}' in {labels} && {labels}['{MANAGED_BY}'] == 'muster'");
    let rest = [
        "spec",
        "metadata.labels",
        "metadata.ownerReferences",
        "metadata.finalizers",
    ]
    .map(same);
    let kept = format!("!has({OLD}) || {OLD}.all(key, has({NEW}) && key in {NEW} && {NEW}[key] == {OLD}[key])");
    let own = POD_ANNOTATIONS.map(|(key, value)| format!("(key == '{key}' && {NEW}[key] == '{value}')"));
    let added = format!(
        "!has({NEW}) || {NEW}.all(key, (has({OLD}) && key in {OLD}) || {})",
        own.join(" || ")
    );
    let validations = vec![
        validation(
            format!("{} || ({legacy})", is_clusters("oldObject")),
            "the operator may patch only the pods of etcd clusters",
        ),
        validation(
            format!("{} && ({kept}) && ({added})", rest.join(" && ")),
            format!(
                "the operator may change a pod only by adding the annotations {}",
                POD_ANNOTATIONS
                    .map(|(key, value)| format!("{key}: {value}"))
                    .join(" and ")
            ),
        ),
    ];
    policy("pod-annotations", vec![of("", &["pods"], &["UPDATE"])], validations)
}

#[cfg(test)]
mod tests {
    use kube::core::cel::{VapEvaluator, VapExpression};
    use muster_api::protocol::names::CLUSTER_LABEL;
    use serde_json::{Value, json};

    use super::*;

    /// The evaluator knows no schema, so it escapes the keys of labels and annotations like the names of fields.
    fn escaped(expression: &str) -> String {
        let escape = |key: &str| {
            key.replace('.', "__dot__")
                .replace('/', "__slash__")
                .replace('-', "__dash__")
        };
        let keys = POD_ANNOTATIONS
            .map(|(key, _)| key)
            .into_iter()
            .chain([CLUSTER_LABEL, MANAGED_BY]);
        keys.fold(expression.to_owned(), |text, key| text.replace(key, &escape(key)))
    }

    fn allowed(old: &Value, new: &Value) -> bool {
        let validations = of_running_pods().spec.unwrap().validations.unwrap();
        let expressions = validations.iter().map(|validation| VapExpression {
            expression: escaped(&validation.expression),
            message: None,
            message_expression: None,
        });
        let evaluator = VapEvaluator::builder().object(new.clone()).old_object(old.clone());
        let results = evaluator.build().evaluate(&expressions.collect::<Vec<_>>());
        results.iter().all(|result| result.passed)
    }

    fn pod(labels: Value) -> Value {
        json!({ "metadata": { "labels": labels }, "spec": { "containers": [{ "name": "etcd", "image": "a" }] } })
    }

    fn annotated(mut pod: Value) -> Value {
        for (key, value) in POD_ANNOTATIONS {
            pod["metadata"]["annotations"][key] = json!(value);
        }
        pod
    }

    #[test]
    fn only_the_pods_of_etcd_clusters_are_annotated() {
        for (labels, expected) in [
            (json!({ CLUSTER_LABEL: "db" }), true),
            (json!({ MANAGED_BY: "muster" }), true),
            (json!({ MANAGED_BY: "Helm" }), false),
        ] {
            let old = pod(labels);
            assert_eq!(allowed(&old, &annotated(old.clone())), expected, "{old}");
        }
    }

    #[test]
    fn nothing_else_of_a_pod_is_changed() {
        let mut old = pod(json!({ CLUSTER_LABEL: "db" }));
        old["metadata"]["annotations"] = json!({ "team": "storage" });
        assert!(allowed(&old, &annotated(old.clone())));
        let evictable = POD_ANNOTATIONS[0].0;
        for (path, value) in [
            (&["spec", "containers"][..], json!([{ "name": "etcd", "image": "b" }])),
            (&["metadata", "labels", "app"], json!("shop")),
            (&["metadata", "finalizers"], json!(["a"])),
            (&["metadata", "ownerReferences"], json!([{ "kind": "Job" }])),
            (&["metadata", "annotations"], json!({})),
            (&["metadata", "annotations", "team"], json!("shop")),
            (&["metadata", "annotations", "other"], json!("run")),
            (&["metadata", "annotations", evictable], json!("run,data")),
        ] {
            let mut new = annotated(old.clone());
            *path.iter().fold(&mut new, |place, key| &mut place[*key]) = value;
            assert!(!allowed(&old, &new), "{new}");
        }
    }
}
