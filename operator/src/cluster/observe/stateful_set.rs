//! Facts read from a cluster's StatefulSet.

use std::borrow::Cow;

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PodTemplateSpec};
use kube::ResourceExt;
use muster_api::names::CLAIM_TEMPLATE;
use muster_api::quantity;
use muster_api::version::Version;
use muster_api::workload::VERSION;

use crate::cluster::observe::stateful_set;
use crate::cluster::spec::PvcPlan;
use crate::k8s::template::image;
use crate::k8s::template_digest;

/// The template as the operator wrote it last; none if somebody has changed it, and no revision has what it was.
pub(crate) fn last_applied_template<'a>(
    live: &'a StatefulSet,
    former: Option<&ControllerRevision>,
) -> Option<Cow<'a, PodTemplateSpec>> {
    match template_digest::changed_from(live) {
        None => Some(Cow::Borrowed(&live.spec.as_ref()?.template)),
        Some(_) => Some(Cow::Owned(template_digest::template(former?)?)),
    }
}

/// The revision of a StatefulSet's present template; none while Kubernetes computes it.
pub(crate) fn revision(set: &StatefulSet) -> Option<&str> {
    let status = set.status.as_ref();
    let current = status.filter(|status| status.observed_generation == set.metadata.generation)?;
    current.update_revision.as_deref()
}

/// The version of a StatefulSet's template: the operator's annotation, or the image's tag where a manifest made it.
pub(crate) fn template_version(set: &StatefulSet) -> Option<Version> {
    let noted = set.annotations().get(VERSION).and_then(|text| text.parse().ok());
    noted.or_else(|| Version::of_image(&image(set)?))
}

/// The volume claims that a StatefulSet makes for its seats.
pub(crate) fn pvc_template(spec: &StatefulSetSpec) -> Option<PvcPlan> {
    let templates = spec.volume_claim_templates.iter().flatten();
    let data = |pvc: &&PersistentVolumeClaim| pvc.metadata.name.as_deref() == Some(CLAIM_TEMPLATE);
    let template = templates.into_iter().find(data)?;
    let spec = template.spec.as_ref()?;
    let requests = spec
        .resources
        .as_ref()
        .and_then(|resources| resources.requests.as_ref());
    Some(PvcPlan {
        size: requests?.get("storage")?.0.clone(),
        class: spec.storage_class_name.clone(),
    })
}

/// The bytes that a StatefulSet's own claims ask for.
pub(crate) fn template_size(set: &StatefulSet) -> Option<f64> {
    quantity(&stateful_set::pvc_template(set.spec.as_ref()?)?.size)
}
