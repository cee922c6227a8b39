//! Facts read from a cluster's StatefulSet.

use std::borrow::Cow;

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PodTemplateSpec};
use kube::ResourceExt;
use muster_api::protocol::names::CLAIM_TEMPLATE;
use muster_api::protocol::workload::VERSION;
use muster_api::quantity;
use muster_api::values::version::Version;

use crate::cluster::spec::PvcPlan;
use crate::k8s::template::image;
use crate::k8s::template_digest;

/// The pod template that the operator last wrote; `None` if another writer has changed it and no revision has it.
pub(crate) fn last_applied_template<'a>(
    live: &'a StatefulSet,
    former: Option<&ControllerRevision>,
) -> Option<Cow<'a, PodTemplateSpec>> {
    match template_digest::changed_from(live) {
        None => Some(Cow::Borrowed(&live.spec.as_ref()?.template)),
        Some(_) => Some(Cow::Owned(template_digest::template(former?)?)),
    }
}

/// The revision of the current pod template; `None` until the StatefulSet controller has observed this generation.
pub(crate) fn revision(set: &StatefulSet) -> Option<&str> {
    let status = set.status.as_ref();
    let current = status.filter(|status| status.observed_generation == set.metadata.generation)?;
    current.update_revision.as_deref()
}

/// The etcd version of the pod template, from the operator's annotation or, for a plain manifest, from the image tag.
pub(crate) fn template_version(set: &StatefulSet) -> Option<Version> {
    let noted = set.annotations().get(VERSION).and_then(|text| text.parse().ok());
    noted.or_else(|| Version::of_image(&image(set)?))
}

/// The StatefulSet's template for the seats' PVCs.
pub(crate) fn claim_template(spec: &StatefulSetSpec) -> Option<&PersistentVolumeClaim> {
    let mut templates = spec.volume_claim_templates.iter().flatten();
    templates.find(|pvc| pvc.metadata.name.as_deref() == Some(CLAIM_TEMPLATE))
}

/// The size and storage class of the StatefulSet's PVC template.
pub(crate) fn pvc_template(spec: &StatefulSetSpec) -> Option<PvcPlan> {
    let spec = claim_template(spec)?.spec.as_ref()?;
    let requests = spec.resources.as_ref()?.requests.as_ref();
    Some(PvcPlan {
        size: requests?.get("storage")?.0.clone(),
        class: spec.storage_class_name.clone(),
    })
}

/// The storage request of the StatefulSet's PVC template, in bytes.
pub(crate) fn template_size(set: &StatefulSet) -> Option<f64> {
    quantity(&pvc_template(set.spec.as_ref()?)?.size)
}
