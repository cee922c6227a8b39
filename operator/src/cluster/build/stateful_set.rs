//! The StatefulSet: its annotations, its PVC template, and the comparison with the live object.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{
    StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy, StatefulSetSpec, StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use muster_api::crd::inherited::INHERITED;
use muster_api::protocol::declared_users;
use muster_api::protocol::names::CLAIM_TEMPLATE;
use muster_api::protocol::workload::{
    AGENT_IMAGE, ANNOTATIONS, APPLIED_REPLICAS, APPLIED_SIZE, AUTH, BACKUP_ASKED, CERTIFICATES, DEFRAGMENTATION,
    DOWNGRADE, EARLY_COMPACTION, LEADER_CHANGE, PEER_LISTENER, POD_PLAN, PREDECESSORS, RETIRE, SHRINK,
    SICK_MEMBER_POLICY, SIGNED_TOKENS, SLOW_DISK_POLICY, VERSION,
};

use super::{metadata, pvc_metadata, selector};
use crate::cluster::desired::{DesiredCluster, UpgradeBackup};
use crate::cluster::plan::pod_template::Template;
use crate::cluster::plan::size::SizePlan;
use crate::cluster::spec::{PvcPlan, ValidSpec};

/// Whether `live` already matches `wanted`, including the owner reference. The pod template is compared by the
/// fingerprint of its inputs, and separately by [`crate::k8s::template_digest`]. The fields that are not compared are
/// immutable or affect no pod.
pub(crate) fn same(live: &StatefulSet, wanted: &StatefulSet) -> bool {
    let spec = |set: &StatefulSet| {
        let spec = set.spec.clone()?;
        let strategy = spec.update_strategy.and_then(|strategy| strategy.type_);
        Some((spec.replicas, spec.persistent_volume_claim_retention_policy, strategy))
    };
    let annotation = |key: &&str| live.annotations().get(*key) == wanted.annotations().get(*key);
    let label = |(key, value): (&String, &String)| live.labels().get(key) == Some(value);
    let owned = |owner: &OwnerReference| live.owner_references().iter().any(|found| found.uid == owner.uid);
    spec(live) == spec(wanted)
        && same_strategy(live, wanted)
        && ANNOTATIONS.iter().chain(&[INHERITED]).all(annotation)
        && wanted.labels().iter().all(label)
        && wanted.owner_references().iter().all(owned)
}

/// Whether the update strategy, the first ordinal and `minReadySeconds` match. Kubernetes must not replace pods by
/// itself, and seats have to start at 0.
pub(super) fn same_strategy(live: &StatefulSet, wanted: &StatefulSet) -> bool {
    let strategy = |set: &StatefulSet| {
        let spec = set.spec.as_ref()?;
        let first = spec.ordinals.as_ref().and_then(|ordinals| ordinals.start);
        let strategy = spec.update_strategy.as_ref()?.type_.clone();
        Some((strategy, first.unwrap_or(0), spec.min_ready_seconds.unwrap_or(0)))
    };
    strategy(live) == strategy(wanted)
}

/// Builds the StatefulSet for a size plan and a pod template.
pub(crate) fn build(cluster: &DesiredCluster, plan: &SizePlan, template: Template) -> StatefulSet {
    let mut metadata = metadata(&cluster.spec, cluster.spec.names.stateful_set());
    if cluster.spec.owner.is_some() {
        let annotations = annotations(cluster, plan, &template);
        metadata.annotations.get_or_insert_default().extend(annotations);
    }
    StatefulSet {
        metadata,
        spec: Some(StatefulSetSpec {
            replicas: Some(plan.replicas as i32),
            selector: selector(cluster),
            service_name: Some(cluster.spec.names.peer_service()),
            // The agents decide the order in which members join.
            pod_management_policy: Some("Parallel".into()),
            // The built-in rolling update replaces a pod even while another is down.
            update_strategy: Some(StatefulSetUpdateStrategy {
                type_: Some("OnDelete".into()),
                ..Default::default()
            }),
            persistent_volume_claim_retention_policy: Some(retention()),
            volume_claim_templates: cluster
                .spec
                .pvc
                .as_ref()
                .map(|pvc| vec![pvc_template(pvc, &cluster.spec)]),
            template: template.pod,
            ..StatefulSetSpec::default()
        }),
        ..StatefulSet::default()
    }
}

fn annotations(cluster: &DesiredCluster, plan: &SizePlan, template: &Template) -> BTreeMap<String, String> {
    let spec = &cluster.spec;
    let backup_asked = match &cluster.upgrade_backup {
        UpgradeBackup::Requested(at) => Some(at.clone()),
        UpgradeBackup::NotNeeded | UpgradeBackup::Skipped(_) => None,
    };
    let retires = cluster.migrating && spec.joins.as_ref().is_some_and(|join| join.retire);
    let before: Vec<_> = cluster.predecessors.iter().map(ToString::to_string).collect();
    let sick = spec.sick_member_policy.unwrap_or_default();
    let all = [
        (APPLIED_REPLICAS, Some(plan.replicas.to_string())),
        (APPLIED_SIZE, Some(plan.size.to_string())),
        (POD_PLAN, Some(template.fingerprint.clone())),
        (VERSION, Some(template.version.clone())),
        (AGENT_IMAGE, template.agent.clone()),
        (SHRINK, plan.shrink.map(|shrink| shrink.to_string())),
        (CERTIFICATES, cluster.certificates.as_ref().map(ToString::to_string)),
        (PEER_LISTENER, cluster.switch.listener.clone()),
        (AUTH, cluster.auth_wish.text().map(str::to_owned)),
        (SIGNED_TOKENS, cluster.signs_tokens.then(|| true.to_string())),
        (declared_users::ANNOTATION, cluster.user_state.digest.clone()),
        (DOWNGRADE, cluster.versions.asked.map(|version| version.to_string())),
        (BACKUP_ASKED, backup_asked),
        (RETIRE, retires.then(|| true.to_string())),
        (PREDECESSORS, (!before.is_empty()).then(|| before.join(","))),
        (DEFRAGMENTATION, spec.defragmentation.text()),
        (EARLY_COMPACTION, spec.early_compaction.text().map(str::to_owned)),
        (LEADER_CHANGE, spec.leader_change.text().map(str::to_owned)),
        (SICK_MEMBER_POLICY, sick.text().map(str::to_owned)),
        (SLOW_DISK_POLICY, spec.slow_disk_policy.text().map(str::to_owned)),
    ];
    let present = |(key, value): (&str, Option<String>)| Some((key.to_owned(), value?));
    all.into_iter().filter_map(present).collect()
}

/// The StatefulSet never deletes PVCs: on scale-down that would destroy a hibernating cluster, and a deleted
/// StatefulSet is recreated by the operator. [`crate::cluster::plan::pvcs`] sets the owner reference that may delete
/// them.
fn retention() -> StatefulSetPersistentVolumeClaimRetentionPolicy {
    StatefulSetPersistentVolumeClaimRetentionPolicy {
        when_deleted: Some("Retain".into()),
        when_scaled: Some("Retain".into()),
    }
}

fn pvc_template(pvc: &PvcPlan, cluster: &ValidSpec) -> PersistentVolumeClaim {
    PersistentVolumeClaim {
        metadata: pvc_metadata(cluster, CLAIM_TEMPLATE),
        spec: Some(PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".into()]),
            storage_class_name: pvc.class.clone(),
            resources: Some(VolumeResourceRequirements {
                requests: Some(BTreeMap::from([("storage".to_owned(), Quantity(pvc.size.clone()))])),
                ..VolumeResourceRequirements::default()
            }),
            ..PersistentVolumeClaimSpec::default()
        }),
        ..PersistentVolumeClaim::default()
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSetOrdinals;
    use muster_api::crd::cluster::{EtcdClusterSpec, Retention};
    use muster_api::crd::defragmentation::Defragmentation;
    use muster_api::crd::leader_change::LeaderChange;
    use muster_api::crd::sick_member::SickMemberPolicy;
    use muster_api::crd::slow_disk::SlowDiskPolicy;
    use muster_api::protocol::workload::Shrink;

    use super::*;
    use crate::cluster::build;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::plan::size::SizeStep;

    fn plan(replicas: u32, shrink: Option<Shrink>) -> SizePlan {
        SizePlan {
            step: SizeStep::Keep,
            adopt: None,
            size: replicas,
            replicas,
            shrink,
            why: String::new(),
        }
    }

    fn set(plan: &SizePlan, change: impl FnOnce(&mut EtcdClusterSpec)) -> StatefulSet {
        let mut spec = EtcdClusterSpec::of_size(3);
        change(&mut spec);
        let valid = desired("db", &spec).unwrap();
        let cluster = valid.owned_by(Some(OwnerReference::default()));
        build::stateful_set(&cluster, plan, build::template(&cluster, "agent:1"))
    }

    #[test]
    fn a_stateful_set_says_what_was_applied_and_what_shrinks() {
        let set = set(&plan(5, Shrink::new(5, 3)), |_| ());
        assert_eq!(set.annotations()[APPLIED_REPLICAS], "5");
        assert_eq!(set.annotations()[SHRINK], "5->3");
        assert_eq!(set.spec.unwrap().replicas, Some(5));
    }

    #[test]
    fn sick_members_are_restarted_by_default_and_turning_that_off_replaces_no_pods() {
        let with = |policy| set(&plan(3, None), |spec| spec.sick_member_policy = policy);
        let (on, off) = (with(None), with(Some(SickMemberPolicy::Report)));
        assert_eq!(SickMemberPolicy::of(&on), SickMemberPolicy::Restart);
        assert_eq!(SickMemberPolicy::of(&off), SickMemberPolicy::Report);
        assert!(off.spec == on.spec && !same(&off, &on) && !same(&on, &off));
    }

    #[test]
    fn assisted_leader_changes_are_opt_in_and_replace_no_pods() {
        let with = |change| set(&plan(3, None), |spec| spec.leader_change = change);
        let (off, on) = (with(None), with(Some(LeaderChange::Assisted)));
        assert_eq!(
            [&off, &on].map(LeaderChange::of),
            [LeaderChange::Standard, LeaderChange::Assisted]
        );
        assert!(off.spec == on.spec && !same(&off, &on) && !same(&on, &off));
    }

    #[test]
    fn the_slow_disk_policy_reaches_the_agents_without_a_new_pod_template() {
        let with = |policy| set(&plan(3, None), |spec| spec.slow_disk_policy = policy);
        let (live, off) = (with(None), with(Some(SlowDiskPolicy::Report)));
        assert_eq!(SlowDiskPolicy::of(&off), SlowDiskPolicy::Report);
        assert!(!same(&live, &off) && !same(&off, &live));
        assert_eq!(off.spec, live.spec);
        assert!(same(&live, &with(Some(SlowDiskPolicy::TransferLeadership))));
    }

    #[test]
    fn differences_that_need_a_write_are_seen() {
        let live = set(&plan(3, None), |_| ());
        assert!(same(
            &live,
            &set(&plan(3, None), |spec| {
                spec.storage.when_scaled = Retention::Delete;
                spec.storage.when_deleted = Some(Retention::Delete);
            })
        ));
        assert!(!same(&live, &set(&plan(5, None), |_| ())));
        assert!(!same(&live, &set(&plan(3, Shrink::new(3, 1)), |_| ())));
        let by_hand = set(&plan(3, None), |spec| {
            spec.defragmentation = Some(Defragmentation::MANUAL)
        });
        assert_eq!(by_hand.annotations()[DEFRAGMENTATION], "Manual");
        assert!(!same(&live, &by_hand));
        assert!(!same(
            &live,
            &set(&plan(3, None), |spec| spec.version = Some("3.5.21".into()))
        ));
        let mut orphan = live.clone();
        orphan.metadata.owner_references = None;
        assert!(!same(&orphan, &live));
        let mut older = set(&plan(3, None), |_| ());
        let policy = older.spec.as_mut().unwrap();
        policy.persistent_volume_claim_retention_policy = Some(StatefulSetPersistentVolumeClaimRetentionPolicy {
            when_deleted: Some("Delete".into()),
            ..retention()
        });
        assert!(!same(&older, &live), "a stored StatefulSet may own the claims");
    }

    /// Otherwise every reconciliation would write the StatefulSet, and none would replace a pod.
    #[test]
    fn data_in_the_pods_leaves_nothing_for_the_api_server_to_fill_in() {
        let set = set(&plan(3, None), |spec| spec.storage.ephemeral = Some(Default::default()));
        let policy = set.spec.unwrap().persistent_volume_claim_retention_policy;
        assert_eq!(policy, Some(retention()));
    }

    #[test]
    fn an_edit_of_the_strategy_or_of_a_label_is_written_over() {
        let wanted = set(&plan(3, None), |_| ());
        let mut live = wanted.clone();
        live.labels_mut().insert("team".into(), "shop".into());
        assert!(same(&live, &wanted), "a label of somebody else");
        live.labels_mut()
            .insert("app.kubernetes.io/managed-by".into(), "shop".into());
        assert!(!same(&live, &wanted));
        let mut live = wanted.clone();
        let strategy = live.spec.as_mut().and_then(|spec| spec.update_strategy.as_mut());
        strategy.unwrap().type_ = Some("RollingUpdate".into());
        assert!(!same(&live, &wanted));
        let mut live = wanted.clone();
        live.spec.as_mut().unwrap().ordinals = Some(StatefulSetOrdinals { start: Some(3) });
        assert!(!same(&live, &wanted), "Kubernetes deletes the pods below");
    }

    #[test]
    fn an_annotation_of_a_later_release_is_not_written_over() {
        let wanted = set(&plan(3, None), |_| ());
        let mut live = wanted.clone();
        let annotations = live.metadata.annotations.as_mut().unwrap();
        annotations.insert("etcd.etcd.io/pause".into(), "until noon".into());
        assert!(same(&live, &wanted));
    }

    #[test]
    fn the_stateful_set_never_deletes_volumes() {
        for retention in [Retention::Retain, Retention::Delete] {
            let set = set(&plan(3, None), |spec| {
                spec.storage.when_deleted = Some(retention);
                spec.storage.when_scaled = Retention::Delete;
            });
            let policy = set.spec.unwrap().persistent_volume_claim_retention_policy.unwrap();
            assert_eq!(policy.when_scaled.as_deref(), Some("Retain"));
            assert_eq!(policy.when_deleted.as_deref(), Some("Retain"));
        }
    }

    #[test]
    fn ephemeral_storage_needs_no_claims() {
        let spec = set(&plan(3, None), |spec| spec.storage.ephemeral = Some(Default::default()))
            .spec
            .unwrap();
        assert!(spec.volume_claim_templates.is_none());
        let volumes = spec.template.spec.unwrap().volumes.unwrap();
        assert!(
            volumes
                .iter()
                .any(|volume| volume.name == CLAIM_TEMPLATE && volume.empty_dir.is_some())
        );
    }
}
