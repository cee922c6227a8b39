//! Turns a plan into the objects to write, and decides how to write each.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::ResourceExt;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::gate::SizePermit;
use muster_api::protocol::birth::{BirthRecord, key, transport_text};
use muster_api::protocol::workload::{
    CONFIRM_MEMBERS, DEPENDENTS, DIFFERING, LOAD_BALANCER, POD_TEMPLATE, SHRINK, SHRINK_GENERATION,
};

use super::{Dependents, birth_record, disruption_budget, pvc, stateful_set};
use crate::cluster::build::fingerprint::DependentVersions;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::Plan;
use crate::cluster::plan::birth_record::RecordStep;
use crate::k8s::{managed_fields, template_digest};

/// The writes to a cluster's objects. `apply` turns them into an `Applied`.
#[derive(Debug)]
pub(crate) struct Prepared {
    /// `None` if they need not be applied.
    pub(crate) dependents: Option<Dependents>,
    pub(crate) record: RecordWrite,
    /// The PVCs to create before the StatefulSet is scaled up.
    pub(crate) pvcs: Vec<PersistentVolumeClaim>,
    pub(crate) set: SetWrite,
    pub(crate) size: SizePermit,
}

/// Changes to the keys of the birth record. `None` removes a key.
pub(crate) type Notes = BTreeMap<&'static str, Option<String>>;

/// The write to the birth record.
#[derive(Debug)]
pub(crate) enum RecordWrite {
    None,
    /// Create the record. This fails if it exists by then.
    Create(ConfigMap),
    /// Take the record over for this EtcdCluster, unless it has changed since it was read.
    Claim {
        /// The resource version that was read.
        read: Option<String>,
        /// What the record has inherited so far.
        inherited: InheritedMetadata,
        /// The record with its new owner reference and labels.
        wanted: ConfigMap,
        notes: Notes,
    },
    /// Update some keys, unless the record has changed since it was read.
    Note {
        /// The resource version that was read.
        read: Option<String>,
        name: String,
        notes: Notes,
    },
}

/// The write to the StatefulSet.
#[derive(Debug)]
pub(crate) enum SetWrite {
    /// The StatefulSet is up to date.
    Keep(Box<StatefulSet>),
    /// Apply the StatefulSet, unless it has changed since it was read.
    Apply(Box<StatefulSet>),
    /// Apply the StatefulSet, and remove what other field managers have added to its spec.
    PutBack {
        /// The `managedFields` that make the operator the manager of the whole spec.
        owners: Vec<ManagedFieldsEntry>,
        wanted: Box<StatefulSet>,
    },
}

/// Builds the writes for a plan. `versions` is `None` until the cache has the dependents; until then they are applied
/// only if the StatefulSet records no fingerprint of them.
pub(crate) fn prepare(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    plan: &Plan,
    versions: Option<DependentVersions>,
) -> Prepared {
    let mut dependents = super::dependents(cluster);
    if let Some((pod, _)) = plan.rollout.evict.as_ref().filter(|(pod, _)| !pod.ready) {
        disruption_budget::exempt(&mut dependents.budget, &pod.name);
    }
    let written = observed.set.as_ref().and_then(|set| set.annotations().get(DEPENDENTS));
    let unchanged = |versions: DependentVersions| versions.fingerprint(&dependents).as_ref() == written;
    let known = written.is_some() && versions.is_none_or(unchanged);
    Prepared {
        dependents: (!known).then_some(dependents),
        record: record_write(cluster, observed, plan),
        pvcs: pvc::of_new_seats(cluster, observed, &plan.size),
        set: set_write(cluster, observed, plan),
        size: plan.size_permit,
    }
}

fn record_write(cluster: &DesiredCluster, observed: &ObservedCluster, plan: &Plan) -> RecordWrite {
    let read = observed.record.as_ref().and_then(ResourceExt::resource_version);
    let version = cluster
        .version_to_record
        .map(|version| (key::VERSION, Some(version.to_string())));
    let transport = cluster.switch.to_record.map(|transport| {
        let text = transport_text(transport);
        (key::TLS, text.map(str::to_owned))
    });
    let origin = plan.origin.iter().cloned();
    let notes: Notes = version.into_iter().chain(transport).chain(origin).collect();
    match &plan.record {
        RecordStep::Missing => RecordWrite::None,
        RecordStep::Keep if notes.is_empty() => RecordWrite::None,
        RecordStep::Create(record) => {
            let record = BirthRecord {
                version: cluster.version_to_record.map(|version| version.to_string()),
                ..(**record).clone()
            };
            RecordWrite::Create(birth_record::build(cluster, &record))
        }
        RecordStep::Claim => RecordWrite::Claim {
            read,
            inherited: observed
                .record
                .as_ref()
                .map(|it| InheritedMetadata::of(&it.metadata))
                .unwrap_or_default(),
            wanted: birth_record::empty(cluster),
            notes,
        },
        RecordStep::Keep => RecordWrite::Note {
            read,
            name: cluster.spec.names.birth_record(),
            notes,
        },
    }
}

fn set_write(cluster: &DesiredCluster, observed: &ObservedCluster, plan: &Plan) -> SetWrite {
    let template = plan.template.clone();
    let template = template.unwrap_or_else(|| super::template(cluster, &cluster.agent_image));
    let mut wanted = super::stateful_set(cluster, &plan.size, template);
    let Some(live) = &observed.set else {
        return SetWrite::Apply(Box::new(wanted));
    };
    annotate(&mut wanted, live, plan);
    let differing = observed.published().differing_seats().join(",");
    if !differing.is_empty() {
        wanted.annotations_mut().insert(DIFFERING.to_owned(), differing);
    }
    if plan.template.is_none() {
        // Clear the old template's digest, so that the new template does not look like another writer's change.
        wanted.annotations_mut().insert(POD_TEMPLATE.to_owned(), String::new());
    }
    if let (Some(wanted), Some(live)) = (&mut wanted.spec, &live.spec) {
        template_digest::keep_restart(&mut wanted.template, &live.template);
        // Immutable fields: a change would fail the whole write. `plan::takeover` has compared what matters.
        wanted.volume_claim_templates.clone_from(&live.volume_claim_templates);
        wanted.pod_management_policy.clone_from(&live.pod_management_policy);
    }
    let noted = template_digest::to_record(live).is_none();
    if plan.template.is_some() && noted && stateful_set::same(live, &wanted) {
        return SetWrite::Keep(Box::new(live.clone()));
    }
    // A precondition, so that concurrent scaling is not silently overwritten.
    wanted.metadata.resource_version = live.resource_version();
    let touched = plan.revert.is_some() || !stateful_set::same_strategy(live, &wanted);
    let owners = managed_fields::taken_over(live.metadata.managed_fields.as_deref().unwrap_or_default());
    let wanted = Box::new(wanted);
    match owners.filter(|_| touched) {
        Some(owners) => SetWrite::PutBack { owners, wanted },
        None => SetWrite::Apply(wanted),
    }
}

/// Adds the annotations that depend on the live StatefulSet: what is known of the dependents, the generation for
/// which a shrink is valid, and the request for a fresh member list.
fn annotate(wanted: &mut StatefulSet, live: &StatefulSet, plan: &Plan) {
    let annotations = wanted.annotations_mut();
    for key in [DEPENDENTS, LOAD_BALANCER] {
        annotations.extend(live.annotations().get(key).map(|value| (key.to_owned(), value.clone())));
    }
    let generation = live.metadata.generation.map(|generation| generation.to_string());
    if let Some(generation) = generation.filter(|_| annotations.contains_key(SHRINK)) {
        annotations.insert(SHRINK_GENERATION.to_owned(), generation);
    }
    if let Some(question) = &plan.cleanup.question {
        annotations.insert(CONFIRM_MEMBERS.to_owned(), question.clone());
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
    use muster_api::protocol::workload::{self, RESTARTED_AT, Shrink};
    use serde_json::json;

    use super::*;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::observe::PodView;
    use crate::cluster::plan::cleanup::CleanupPlan;
    use crate::cluster::plan::pod_template;
    use crate::cluster::plan::pvc_expansion::ExpansionPlan;
    use crate::cluster::plan::rollout::RolloutPlan;
    use crate::cluster::plan::rollout::tests::permits;
    use crate::cluster::plan::size::{SizePlan, SizeStep};

    fn plan() -> Plan {
        Plan {
            size: SizePlan {
                step: SizeStep::AnnounceShrink,
                adopt: None,
                size: 3,
                replicas: 5,
                shrink: Shrink::new(5, 3),
                why: String::new(),
            },
            size_permit: permits(&PodView::default()).size,
            size_hold: None,
            record: RecordStep::Keep,
            origin: vec![],
            template: None,
            revert: None,
            rollout: RolloutPlan::default(),
            healing: Default::default(),
            pvcs: Vec::new(),
            expansion: ExpansionPlan::default(),
            cleanup: CleanupPlan::default(),
        }
    }

    /// The write for an up-to-date StatefulSet after `change`.
    fn write_after(change: impl FnOnce(&mut StatefulSet)) -> SetWrite {
        let valid = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
        let cluster = valid.owned_by(Some(OwnerReference::default()));
        let mut plan = plan();
        plan.size = SizePlan {
            step: SizeStep::Keep,
            size: 3,
            replicas: 3,
            shrink: None,
            ..plan.size
        };
        let mut live = crate::cluster::build::stateful_set(
            &cluster,
            &plan.size,
            crate::cluster::build::template(&cluster, "agent:1"),
        );
        let note = template_digest::to_record(&live).unwrap();
        live.annotations_mut().insert(POD_TEMPLATE.into(), note);
        let owner = |manager: &str, operation: &str| json!({ "manager": manager, "operation": operation, "fieldsV1": { "f:spec": { "f:a": {} } } });
        let owners = json!([owner("muster-operator", "Apply"), owner("kubectl-edit", "Update")]);
        live.metadata.managed_fields = serde_json::from_value(owners).unwrap();
        change(&mut live);
        let observed = ObservedCluster {
            cluster: EtcdCluster::new("db", EtcdClusterSpec::of_size(3)),
            set: Some(live),
            record: None,
            pods: Vec::new(),
            pvcs: Vec::new(),
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        };
        plan.template = pod_template::kept(&observed, &cluster, &plan.size);
        plan.revert = pod_template::revert(&observed);
        set_write(&cluster, &observed, &plan)
    }

    #[test]
    fn a_stateful_set_is_put_back_without_what_others_added_and_a_restart_is_kept() {
        assert!(matches!(write_after(|_| ()), SetWrite::Keep(_)));
        let restart = |set: &mut StatefulSet| {
            let metadata = set.spec.as_mut().unwrap().template.metadata.get_or_insert_default();
            let annotations = metadata.annotations.get_or_insert_default();
            annotations.insert(RESTARTED_AT.into(), "today".into());
        };
        assert!(matches!(write_after(restart), SetWrite::Keep(_)));
        let edited = write_after(|set| {
            restart(set);
            set.spec.as_mut().unwrap().template.spec.as_mut().unwrap().containers[0].image = Some("other".into());
        });
        let SetWrite::PutBack { owners, wanted } = edited else {
            panic!("{edited:?}");
        };
        assert_eq!(owners.len(), 1);
        let template = wanted.spec.unwrap().template;
        assert_eq!(template.metadata.unwrap().annotations.unwrap()[RESTARTED_AT], "today");
        assert_ne!(template.spec.unwrap().containers[0].image.as_deref(), Some("other"));
        let rolling = write_after(|set| {
            let strategy = set.spec.as_mut().unwrap().update_strategy.as_mut().unwrap();
            strategy.type_ = Some("RollingUpdate".into());
        });
        assert!(matches!(rolling, SetWrite::PutBack { .. }), "{rolling:?}");
    }

    #[test]
    fn the_budget_guards_unready_pods_except_the_one_that_the_operator_replaces() {
        let spec = EtcdClusterSpec::of_size(3);
        let cluster = desired("db", &spec).unwrap();
        let observed = ObservedCluster {
            cluster: EtcdCluster::new("db", spec),
            set: None,
            record: None,
            pods: Vec::new(),
            pvcs: Vec::new(),
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        };
        let guarded = |evict: Option<PodView>| {
            let mut plan = plan();
            plan.rollout.evict = evict.map(|pod| (pod.clone(), permits(&pod).pod.unwrap()));
            let budget = prepare(&cluster, &observed, &plan, None).dependents.unwrap().budget;
            let spec = budget.spec.unwrap();
            assert_eq!(spec.unhealthy_pod_eviction_policy.unwrap(), "IfHealthyBudget");
            let selector = kube::core::Selector::try_from(spec.selector.unwrap()).unwrap();
            ["db-0", "db-1", "db-2"].map(|pod| {
                let mut labels = cluster.pod_labels();
                labels.insert("statefulset.kubernetes.io/pod-name".into(), pod.into());
                kube::core::SelectorExt::matches(&selector, &labels)
            })
        };
        let pod = |ready| PodView {
            name: "db-1".into(),
            ready,
            ..PodView::default()
        };
        assert_eq!(guarded(Some(pod(false))), [true, false, true]);
        assert_eq!(guarded(Some(pod(true))), [true; 3]);
        assert_eq!(guarded(None), [true; 3]);
    }

    #[test]
    fn a_shrink_is_announced_for_the_generation_that_was_read() {
        let plan = plan();
        let mut live = StatefulSet::default();
        live.metadata.generation = Some(8);
        let mut wanted = StatefulSet::default();
        wanted.spec.get_or_insert_default().replicas = Some(5);
        wanted.annotations_mut().insert(SHRINK.into(), "5->3".into());
        annotate(&mut wanted, &live, &plan);
        wanted.metadata.generation = Some(8);
        assert_eq!(workload::wanted_seats(&wanted), 3);
        // A user scales the StatefulSet to 7 and back.
        wanted.metadata.generation = Some(10);
        assert_eq!(workload::wanted_seats(&wanted), 5);
    }
}
