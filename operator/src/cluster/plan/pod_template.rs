//! Decides whether the existing pod template is kept, reverted or rebuilt.
//!
//! An operator upgrade must restart no pod, so a template with the same pod fingerprint is kept, including its agent
//! image, unless the spec asks for or needs the newest agent. The template also never changes in the same write as the
//! replicas, or during a shrink: any change to the StatefulSet's spec invalidates an announced shrink.
//!
//! The next write reverts a template that others have edited. The original comes from the ControllerRevision, so that
//! the pods stay up to date. Without that revision, the template is rebuilt.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use kube::ResourceExt;
use muster_api::crd::cluster::AgentUpdate;
use muster_api::protocol::workload::{self, AGENT_IMAGE, POD_PLAN};

use super::size::SizePlan;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::stateful_set::{self, last_applied_template};
use crate::k8s::managed_fields::others_in_template;
use crate::k8s::template::AGENT;
use crate::k8s::template_digest;

/// A pod template, and what it was built from.
#[derive(Debug, Clone)]
pub(crate) struct Template {
    pub(crate) pod: PodTemplateSpec,
    /// The pod fingerprint; see [`DesiredCluster::pod_fingerprint`].
    pub(crate) fingerprint: String,
    /// The etcd version.
    pub(crate) version: String,
    /// The requested agent image; `None` if the StatefulSet does not record it, as in format version 1.
    pub(crate) agent: Option<String>,
}

/// The existing template to keep; `None` to build a new one.
pub(crate) fn kept(observed: &ObservedCluster, desired: &DesiredCluster, plan: &SizePlan) -> Option<Template> {
    match &observed.set {
        Some(live) => {
            // Agents report no authentication state if their pods lack the password's volume.
            let silent = desired.spec.auth.is_some() && observed.published().auth.is_none();
            of_set(live, observed.revision.as_ref(), desired, plan, silent)
        }
        None => of_revision(observed.revision.as_ref()?, desired),
    }
}

/// The message for the Event, if others have edited the template.
pub(crate) fn revert(observed: &ObservedCluster) -> Option<String> {
    let live = observed.set.as_ref()?;
    template_digest::changed_from(live)?;
    let others = others_in_template(live.metadata.managed_fields.as_deref().unwrap_or_default());
    let by = match others.as_slice() {
        [] => String::new(),
        names => format!(" by {}", names.join(", ")),
    };
    Some(format!(
        "The pod template of StatefulSet {} was changed{by} and is being reverted. Edit the EtcdCluster instead.",
        live.name_any()
    ))
}

/// The StatefulSet's template, if it is kept. `former` is the revision before an edit by others. `needs_newer_agents` means
/// that the spec needs a feature which the running agents may lack.
fn of_set(
    live: &StatefulSet,
    former: Option<&ControllerRevision>,
    desired: &DesiredCluster,
    plan: &SizePlan,
    needs_newer_agents: bool,
) -> Option<Template> {
    let annotation = |key: &str| live.annotations().get(key).cloned();
    // A plain manifest has no fingerprint, so it matches no spec.
    let fingerprint = annotation(POD_PLAN).unwrap_or_default();
    let shrinks = plan.shrink.is_some() || workload::shrink(live).is_some();
    let resizes = shrinks || workload::replicas(live) != plan.replicas;
    let same_plan = desired.has_pod_plan(&fingerprint);
    // A switch to or from TLS needs agents that support it.
    let switches = desired.switch.waits.is_some() && desired.switch.pods.has_tls();
    let newest = desired.spec.agent_update == AgentUpdate::Rolling || switches || needs_newer_agents;
    let renewed = newest && !runs_agent(live, &desired.agent_image);
    let version = if same_plan {
        desired.spec.version.to_string()
    } else {
        stateful_set::template_version(live)?.to_string()
    };
    let pod = last_applied_template(live, former)?.into_owned();
    ((same_plan && !renewed) || resizes).then_some(Template {
        pod,
        fingerprint,
        version,
        agent: annotation(AGENT_IMAGE),
    })
}

/// Whether the template was built with this agent image. The annotation takes precedence over the template, because an
/// admission webhook may rewrite the image on every write.
fn runs_agent(live: &StatefulSet, image: &str) -> bool {
    if let Some(noted) = live.annotations().get(AGENT_IMAGE) {
        return noted == image;
    }
    let pod = live.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
    let containers = pod.into_iter().flat_map(|pod| pod.init_containers.iter().flatten());
    containers
        .filter(|container| container.name == AGENT)
        .any(|container| container.image.as_deref() == Some(image))
}

/// The template of orphaned pods, if its fingerprint matches. Kubernetes copies a StatefulSet's annotations to its
/// ControllerRevision, which outlives a StatefulSet that is deleted with `--cascade=orphan`.
fn of_revision(revision: &ControllerRevision, desired: &DesiredCluster) -> Option<Template> {
    let noted = revision.annotations().get(POD_PLAN);
    let fingerprint = noted.filter(|fingerprint| desired.has_pod_plan(fingerprint))?.clone();
    Some(Template {
        pod: template_digest::template(revision)?,
        fingerprint,
        version: desired.spec.version.to_string(),
        agent: revision.annotations().get(AGENT_IMAGE).cloned(),
    })
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
    use k8s_openapi::apimachinery::pkg::runtime::RawExtension;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
    use muster_api::protocol::workload::{POD_TEMPLATE, SHRINK, Shrink};
    use serde_json::json;

    use super::*;
    use crate::cluster::build;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::plan::size::SizeStep;

    fn cluster(version: &str) -> DesiredCluster {
        let spec = EtcdClusterSpec {
            version: Some(version.into()),
            ..EtcdClusterSpec::of_size(3)
        };
        let valid = desired("db", &spec).unwrap();
        valid.owned_by(Some(OwnerReference::default()))
    }

    fn plan(replicas: u32) -> SizePlan {
        SizePlan {
            step: SizeStep::Keep,
            adopt: None,
            size: replicas,
            replicas,
            shrink: None,
            why: String::new(),
        }
    }

    /// A cluster of three with an older agent image.
    fn observed(version: &str) -> ObservedCluster {
        let valid = cluster(version);
        ObservedCluster {
            cluster: EtcdCluster::new("db", EtcdClusterSpec::of_size(3)),
            set: Some(build::stateful_set(
                &valid,
                &plan(3),
                build::template(&valid, "agent:old"),
            )),
            record: None,
            pods: Vec::new(),
            pvcs: Vec::new(),
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        }
    }

    fn agent(template: &Template) -> Option<&str> {
        let spec = template.pod.spec.as_ref()?;
        spec.init_containers.as_ref()?.first()?.image.as_deref()
    }

    #[test]
    fn a_new_release_of_the_operator_keeps_the_template() {
        let kept = kept(&observed("3.5.21"), &cluster("3.5.21"), &plan(3)).unwrap();
        assert_eq!(agent(&kept), Some("agent:old"));
    }

    #[test]
    fn another_version_gets_another_template() {
        assert!(kept(&observed("3.5.21"), &cluster("3.5.35"), &plan(3)).is_none());
    }

    #[test]
    fn a_template_waits_until_the_size_has_changed() {
        let kept = kept(&observed("3.5.21"), &cluster("3.5.35"), &plan(5)).unwrap();
        assert_eq!(kept.version, "3.5.21");
        assert_eq!(kept.fingerprint, cluster("3.5.21").pod_fingerprint());
    }

    #[test]
    fn the_template_of_a_manifest_waits_until_the_size_has_changed_and_then_goes() {
        let mut plain = observed("3.5.21");
        plain.set.as_mut().unwrap().metadata.annotations = None;
        let resized = kept(&plain, &cluster("3.5.35"), &plan(5)).unwrap();
        assert_eq!(
            (agent(&resized), resized.version.as_str()),
            (Some("agent:old"), "3.5.21")
        );
        assert!(kept(&plain, &cluster("3.5.21"), &plan(3)).is_none());
    }

    #[test]
    fn a_template_waits_until_a_shrink_is_over() {
        let announced = SizePlan {
            step: SizeStep::AwaitMembers,
            shrink: Shrink::new(3, 1),
            ..plan(3)
        };
        let mut shrinking = observed("3.5.21");
        let annotations = shrinking.set.as_mut().unwrap().metadata.annotations.as_mut().unwrap();
        annotations.insert(SHRINK.into(), "3->1".into());
        let kept = kept(&shrinking, &cluster("3.5.35"), &announced).unwrap();
        assert_eq!(kept.version, "3.5.21");
    }

    #[test]
    fn orphaned_pods_keep_the_template_they_were_made_from() {
        let mut orphaned = observed("3.5.21");
        let set = orphaned.set.take().unwrap();
        let template = set.spec.as_ref().unwrap().template.clone();
        orphaned.revision = Some(ControllerRevision {
            metadata: ObjectMeta {
                annotations: set.metadata.annotations,
                ..ObjectMeta::default()
            },
            data: Some(RawExtension(json!({ "spec": { "template": template } }))),
            revision: 1,
        });
        let found = kept(&orphaned, &cluster("3.5.21"), &plan(3)).unwrap();
        assert_eq!(found.pod, template);
        assert!(kept(&orphaned, &cluster("3.5.35"), &plan(3)).is_none());
    }

    /// The cluster after an edit of the image in its StatefulSet, and the original template.
    fn edited() -> (ObservedCluster, PodTemplateSpec) {
        let mut observed = observed("3.5.21");
        let set = observed.set.as_mut().unwrap();
        let note = template_digest::to_record(set).unwrap();
        set.annotations_mut().insert(POD_TEMPLATE.into(), note);
        let template = &mut set.spec.as_mut().unwrap().template;
        let before = template.clone();
        template.spec.as_mut().unwrap().containers[0].image = Some("etcd:v3.4.0".into());
        (observed, before)
    }

    #[test]
    fn pods_get_the_newest_agent_if_the_spec_says_so_and_not_while_the_size_changes() {
        let mut rolling = cluster("3.5.21");
        rolling.spec.agent_update = AgentUpdate::Rolling;
        assert!(kept(&observed("3.5.21"), &rolling, &plan(3)).is_none());
        let resized = kept(&observed("3.5.21"), &rolling, &plan(5)).unwrap();
        assert_eq!(agent(&resized), Some("agent:old"));
        rolling.agent_image = "agent:old".into();
        assert!(kept(&observed("3.5.21"), &rolling, &plan(3)).is_some());
    }

    #[test]
    fn an_agent_image_that_a_webhook_rewrites_is_not_asked_for_again() {
        let mut rolling = cluster("3.5.21");
        rolling.spec.agent_update = AgentUpdate::Rolling;
        rolling.agent_image = "agent:old".into();
        let mut observed = observed("3.5.21");
        let spec = &mut observed.set.as_mut().unwrap().spec.as_mut().unwrap().template.spec;
        let agents = spec.as_mut().unwrap().init_containers.as_mut().unwrap();
        agents[0].image = Some("mirror.example.com/agent:old".into());
        let same = kept(&observed, &rolling, &plan(3)).unwrap();
        assert_eq!(agent(&same), Some("mirror.example.com/agent:old"));
        rolling.agent_image = "agent:new".into();
        assert!(kept(&observed, &rolling, &plan(3)).is_none());
        // Format version 1 records no agent image: the template is rebuilt once, which records it.
        rolling.agent_image = "agent:old".into();
        observed.set.as_mut().unwrap().annotations_mut().remove(AGENT_IMAGE);
        assert!(kept(&observed, &rolling, &plan(3)).is_none());
        rolling.agent_image = "mirror.example.com/agent:old".into();
        assert_eq!(kept(&observed, &rolling, &plan(3)).unwrap().agent, None);
    }

    #[test]
    fn a_template_that_somebody_changed_is_put_back_from_its_revision() {
        let (mut observed, before) = edited();
        observed.revision = Some(ControllerRevision {
            data: Some(RawExtension(json!({ "spec": { "template": before } }))),
            revision: 1,
            ..ControllerRevision::default()
        });
        // Also during scaling, because new pods are created from it.
        for replicas in [3, 5] {
            let kept = kept(&observed, &cluster("3.5.21"), &plan(replicas)).unwrap();
            assert_eq!(kept.pod, before);
        }
        let sentence = revert(&observed).unwrap();
        assert!(sentence.contains("StatefulSet db was changed"), "{sentence}");
        assert!(kept(&observed, &cluster("3.5.35"), &plan(3)).is_none());
    }

    #[test]
    fn a_changed_template_without_a_revision_is_built_anew() {
        let (observed, _) = edited();
        assert!(kept(&observed, &cluster("3.5.21"), &plan(3)).is_none());
    }

    #[test]
    fn a_new_cluster_has_no_template_to_keep() {
        let new = ObservedCluster {
            set: None,
            ..observed("3.5.21")
        };
        assert!(kept(&new, &cluster("3.5.21"), &plan(3)).is_none());
    }
}
