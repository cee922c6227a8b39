//! The digest of a pod template, by which the operator knows the one that it wrote. No client.
//!
//! The API server fills in defaults, and an admission policy may add something. So the operator notes the digest of the
//! template that its write has led to, on the StatefulSet. A template with another digest was changed by somebody else.
//! `kubectl rollout restart` leaves a time in the template, which is no part of the digest: that is no change of what
//! the pods are.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use kube::ResourceExt;
use muster_api::workload::{POD_PLAN, POD_TEMPLATE, RESTARTED_AT};
use serde::Serialize;

/// A short text that is another one for another value.
pub(crate) fn digest(value: &impl Serialize) -> String {
    let text = serde_json::to_string(value).unwrap_or_default();
    muster_api::digest(text.as_bytes())
}

/// The value of [`POD_TEMPLATE`] for a StatefulSet that the operator has just written; none if it is noted, or if the
/// StatefulSet is not an operator's.
pub(crate) fn to_record(set: &StatefulSet) -> Option<String> {
    let plan = set.annotations().get(POD_PLAN)?;
    let note = format!("{plan}.{}", of_template(&set.spec.as_ref()?.template));
    (set.annotations().get(POD_TEMPLATE) != Some(&note)).then_some(note)
}

/// The digest of the template that the operator wrote, if somebody has changed the template since.
///
/// A note beside another pod plan is of an earlier template: the operator ended before it noted the present one.
pub(crate) fn changed_from(set: &StatefulSet) -> Option<&str> {
    let (plan, written) = set.annotations().get(POD_TEMPLATE)?.split_once('.')?;
    let present = set.annotations().get(POD_PLAN).is_some_and(|present| present == plan);
    (present && written != of_template(&set.spec.as_ref()?.template)).then_some(written)
}

/// The pod template that a revision has.
pub(crate) fn template(revision: &ControllerRevision) -> Option<PodTemplateSpec> {
    let template = revision.data.as_ref()?.0.pointer("/spec/template")?;
    serde_json::from_value(template.clone()).ok()
}

/// True if a revision has the template of that digest.
pub(crate) fn is_of(revision: &ControllerRevision, written: &str) -> bool {
    template(revision).is_some_and(|template| of_template(&template) == written)
}

/// Gives a template the time of the last `kubectl rollout restart` that another one has.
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
        metadata.annotations = metadata
            .annotations
            .take()
            .filter(|annotations| !annotations.is_empty());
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

    /// The StatefulSet after the operator has noted its template, with another template.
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

    /// After an upgrade of the operator, another digest would look like a hand edit of every StatefulSet, and pods might be
    /// replaced. If it has to change, the annotation needs another name.
    #[test]
    fn the_digest_is_the_same_in_every_release() {
        assert_eq!(to_record(&set(template("etcd:1"))).unwrap(), "aa.56c1064964dd67fb");
    }
}
