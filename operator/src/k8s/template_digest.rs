//! Detects whether a StatefulSet's pod template is still the one that the operator wrote.
//!
//! The API server fills in defaults, and admission may mutate the template. So the operator annotates the StatefulSet
//! with the digest of the template that resulted from its write. A different digest means that another client changed
//! the template. The digest excludes the timestamp from `kubectl rollout restart`, which does not change the pods'
//! spec.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use kube::ResourceExt;
use muster_api::protocol::workload::{POD_PLAN, POD_TEMPLATE, RESTARTED_AT};
use serde::Serialize;

/// A short digest of the value's JSON form.
pub(crate) fn digest(value: &impl Serialize) -> String {
    let text = serde_json::to_string(value).unwrap_or_default();
    muster_api::digest(text.as_bytes())
}

/// The [`POD_TEMPLATE`] annotation for a StatefulSet that the operator has just written. `None` if the annotation is up
/// to date, or if the StatefulSet has no [`POD_PLAN`] annotation and so is not the operator's.
pub(crate) fn to_record(set: &StatefulSet) -> Option<String> {
    let plan = set.annotations().get(POD_PLAN)?;
    let note = format!("{plan}.{}", of_template(&set.spec.as_ref()?.template));
    (set.annotations().get(POD_TEMPLATE) != Some(&note)).then_some(note)
}

/// The digest of the template that the operator wrote, if another client has changed the template since.
///
/// A digest recorded for another pod plan is stale and is ignored: the operator exited before it recorded the new one.
pub(crate) fn changed_from(set: &StatefulSet) -> Option<&str> {
    let (plan, written) = set.annotations().get(POD_TEMPLATE)?.split_once('.')?;
    let present = set.annotations().get(POD_PLAN).is_some_and(|present| present == plan);
    (present && written != of_template(&set.spec.as_ref()?.template)).then_some(written)
}

/// The pod template stored in a ControllerRevision.
pub(crate) fn template(revision: &ControllerRevision) -> Option<PodTemplateSpec> {
    let template = revision.data.as_ref()?.0.pointer("/spec/template")?;
    serde_json::from_value(template.clone()).ok()
}

/// Whether the revision's pod template has the digest `written`.
pub(crate) fn is_of(revision: &ControllerRevision, written: &str) -> bool {
    template(revision).is_some_and(|template| of_template(&template) == written)
}

/// Copies the `kubectl rollout restart` annotation from `live` to `template`.
pub(crate) fn keep_restart(template: &mut PodTemplateSpec, live: &PodTemplateSpec) {
    let annotations = live
        .metadata
        .as_ref()
        .and_then(|metadata| metadata.annotations.as_ref());
    if let Some(time) = annotations.and_then(|annotations| annotations.get(RESTARTED_AT)) {
        let annotations = template
            .metadata
            .get_or_insert_default()
            .annotations
            .get_or_insert_default();
        annotations.insert(RESTARTED_AT.to_owned(), time.clone());
    }
}

fn of_template(template: &PodTemplateSpec) -> String {
    let mut template = template.clone();
    if let Some(metadata) = &mut template.metadata {
        if let Some(annotations) = &mut metadata.annotations {
            annotations.remove(RESTARTED_AT);
        }
        metadata.annotations.take_if(|annotations| annotations.is_empty());
    }
    digest(&template)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn set(template: Value) -> StatefulSet {
        let set = json!({
            "metadata": { "name": "db", "annotations": { POD_PLAN: "aa" } },
            "spec": { "selector": {}, "template": template },
        });
        serde_json::from_value(set).unwrap()
    }

    fn template(image: &str) -> Value {
        json!({ "metadata": { "labels": { "a": "b" } }, "spec": { "containers": [{ "name": "etcd", "image": image }] } })
    }

    /// A StatefulSet whose template was changed to `then` after the operator recorded its digest.
    fn noted(then: Value) -> StatefulSet {
        let mut set = set(template("etcd:1"));
        let note = to_record(&set).unwrap();
        set.annotations_mut().insert(POD_TEMPLATE.into(), note);
        assert_eq!((to_record(&set), changed_from(&set)), (None, None));
        set.spec.as_mut().unwrap().template = serde_json::from_value(then).unwrap();
        set
    }

    #[test]
    fn a_hand_edit_changes_the_digest_and_a_restart_does_not() {
        assert!(changed_from(&noted(template("etcd:2"))).is_some());
        let mut restarted = template("etcd:1");
        restarted["metadata"]["annotations"] = json!({ RESTARTED_AT: "2026-01-01T00:00:00Z" });
        assert_eq!(changed_from(&noted(restarted.clone())), None);
        restarted["metadata"]["annotations"]["more"] = json!("too");
        assert!(changed_from(&noted(restarted)).is_some());
    }

    #[test]
    fn a_template_that_is_not_noted_yet_is_nobody_elses() {
        assert_eq!(changed_from(&set(template("etcd:1"))), None);
        let mut next = noted(template("etcd:2"));
        next.annotations_mut().insert(POD_PLAN.into(), "bb".into());
        assert_eq!(changed_from(&next), None);
        assert!(to_record(&next).is_some());
    }

    /// If an operator upgrade changed the digest, every StatefulSet would look edited by hand, and pods might be
    /// replaced. A new digest algorithm needs a new annotation name.
    #[test]
    fn the_digest_is_the_same_in_every_release() {
        assert_eq!(to_record(&set(template("etcd:1"))).unwrap(), "aa.56c1064964dd67fb");
    }
}
