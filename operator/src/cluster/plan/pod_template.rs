//! The pod template that stays as it is, or is put back. No client.
//!
//! A new release of the operator must not restart a single pod, unless the spec wants the newest agent: a template
//! that was built from the same pod plan stays, down to the agent's image. And
//! a template never changes in the same write as the size, nor during a shrink: any change of the StatefulSet's spec
//! makes a shrink void that was announced before.
//!
//! A template that somebody else has changed is replaced by the one that it was, in whatever is written next. It comes
//! from the revision that Kubernetes keeps for the pods, so that they stay; without one the template is built anew.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use kube::ResourceExt;
use muster_api::cluster::AgentUpdate;
use muster_api::status::SeatStatus;
use muster_api::workload::{self, AGENT_IMAGE, POD_PLAN};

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
    /// The fingerprint of the pod plan.
    pub(crate) fingerprint: String,
    pub(crate) version: String,
    /// The image of the agent that was asked for; none if an earlier release did not note it.
    pub(crate) agent: Option<String>,
}

/// The template that stays, if one does.
pub(crate) fn kept(observed: &ObservedCluster, desired: &DesiredCluster, plan: &SizePlan) -> Option<Template> {
    match &observed.set {
        Some(live) => {
            // Agents that know nothing of authentication, or whose pods have no place for its password, say nothing.
            let published = observed.published();
            let silent = desired.spec.auth.is_some() && published.auth.is_none();
            // Nor do agents of an earlier release renew logs, for which the next version waits, nor say what their data is readable for.
            let keeps_log = |seat: &SeatStatus| seat.version.is_some() && seat.log_version.is_none();
            let silent = silent || desired.versions.next.is_some() && published.seats.iter().any(keeps_log);
            of_set(live, observed.revision.as_ref(), desired, plan, silent)
        }
        None => of_revision(observed.revision.as_ref()?, desired),
    }
}

/// The sentence about a template that somebody has changed and that is put back, if one is.
pub(crate) fn revert(observed: &ObservedCluster) -> Option<String> {
    let live = observed.set.as_ref()?;
    template_digest::changed_from(live)?;
    let others = others_in_template(live.metadata.managed_fields.as_deref().unwrap_or_default());
    let by = match others.as_slice() {
        [] => String::new(),
        names => format!(" by {}", names.join(", ")),
    };
    Some(format!(
        "The pod template of StatefulSet {} was changed{by} and is put back: change the EtcdCluster instead.",
        live.name_any()
    ))
}

/// `former` is the revision of the template before somebody changed it, and `lacks_agents` is true if the spec asks for
/// something that only agents of this release may know.
fn of_set(
    live: &StatefulSet,
    former: Option<&ControllerRevision>,
    desired: &DesiredCluster,
    plan: &SizePlan,
    lacks_agents: bool,
) -> Option<Template> {
    let annotation = |key: &str| live.annotations().get(key).cloned();
    // A plain manifest does not say what it was built from: no plan is the same as its.
    let fingerprint = annotation(POD_PLAN).unwrap_or_default();
    let shrinks = plan.shrink.is_some() || workload::shrink(live).is_some();
    let resizes = shrinks || workload::replicas(live) != plan.replicas;
    let same_plan = desired.has_pod_plan(&fingerprint);
    // A switch to TLS or from it needs agents that know how.
    let switches = desired.switch.waits.is_some() && desired.switch.pods.has_tls();
    let newest = desired.spec.agent_update == AgentUpdate::Rolling || switches || lacks_agents;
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

/// True if the template was built with this image of the agent. What it says itself counts only where that was not
/// noted: an admission webhook may rewrite images each time.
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

/// Kubernetes copies a StatefulSet's annotations to the revision of its
/// template, and the revision outlives a StatefulSet whose pods are orphaned.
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
    use muster_api::cluster::{EtcdCluster, EtcdClusterSpec};
    use muster_api::workload::{POD_TEMPLATE, SHRINK, Shrink};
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

    /// A cluster of three, as an earlier release made it.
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

    /// The cluster after somebody has changed the image of its StatefulSet, and what it was.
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
        // An earlier release noted no image: the template is built once more, and then it is noted.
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
        // Also while the size changes: new pods come from it.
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
