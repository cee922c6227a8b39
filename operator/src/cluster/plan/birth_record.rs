//! Decides whether to create or take over the birth record. The operator creates it before the StatefulSet, and these
//! steps never undo what agents wrote into it.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::birth::{BirthRecord, key};
use muster_api::protocol::names::CLUSTER_LABEL;
use muster_api::values::id::HexId;

use super::origin;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::k8s::ownership::{self, Blocked};

/// What to do with the birth record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RecordStep {
    Keep,
    Create(Box<BirthRecord>),
    /// Update the record's ownership. It outlived an earlier EtcdCluster of this name, lacks the cluster label (format
    /// version 1) or the inherited metadata, or has an owner reference that no longer matches `storage.whenDeleted`.
    Claim,
    /// The record is missing, and only the agents know what it contained.
    Missing,
}

impl RecordStep {
    fn create(record: BirthRecord) -> Self {
        Self::Create(Box::new(record))
    }
}

/// The facts that decide the [`RecordStep`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct RecordInput<'a> {
    pub(crate) record: Option<&'a ConfigMap>,
    pub(crate) set_exists: bool,
    /// The cluster's ID, if agents have published one.
    pub(crate) cluster_id: Option<HexId>,
    /// Whether the published members include old members of a migration.
    pub(crate) old_members: bool,
    /// Whether pods or PVCs with the cluster's names exist.
    pub(crate) older_data: bool,
}

impl<'a> RecordInput<'a> {
    pub(crate) fn new(observed: &'a ObservedCluster, published: &EtcdClusterStatus, cluster: &DesiredCluster) -> Self {
        Self {
            old_members: origin::old_members(cluster, published) > 0,
            record: observed.record.as_ref(),
            set_exists: observed.set.is_some(),
            cluster_id: published.cluster_id,
            older_data: !observed.pods.is_empty() || !observed.pvcs.is_empty(),
        }
    }
}

/// Decides what to do with the birth record.
///
/// # Errors
/// The ConfigMap with the record's name belongs to something else, or is being deleted.
pub(crate) fn plan(cluster: &DesiredCluster, input: RecordInput<'_>) -> Result<RecordStep, Blocked> {
    let owner = cluster.spec.owner_uid();
    let home = cluster
        .spec
        .namespace
        .clone()
        .map(|namespace| (key::HOME.to_owned(), namespace));
    let scale = cluster.spec.revision_scale;
    let scale = scale.map(|scale| (key::REVISION_SCALE.to_owned(), scale.name().to_owned()));
    let create = |record: BirthRecord| {
        RecordStep::create(
            BirthRecord {
                restore: cluster.spec.snapshot.clone(),
                unknown: home.into_iter().chain(scale).collect(),
                ..record
            }
            .with_peer_service(&cluster.spec.names),
        )
    };
    let Some(record) = input.record else {
        return Ok(match input.cluster_id {
            Some(id) => create(BirthRecord {
                namespace: cluster.spec.namespace.clone(),
                transport: cluster.switch.pods,
                joins: if input.old_members {
                    origin::endpoints(cluster)
                } else {
                    vec![]
                },
                predecessors: cluster.predecessors.clone(),
                ..BirthRecord::formed(owner, id)
            }),
            // A pod may hold the bootstrap claim already, so an unclaimed record could bootstrap a second cluster.
            None if input.set_exists => RecordStep::Missing,
            None => create(BirthRecord {
                transport: cluster.switch.pods,
                snapshot: cluster.spec.snapshot.clone(),
                adopts: cluster.spec.adopts,
                joins: origin::endpoints(cluster),
                ..BirthRecord::unclaimed(owner, !input.older_data)
            }),
        });
    };
    if !ownership::is_labelled(&record.metadata, cluster.spec.names.cluster()) {
        let advice = "use a different EtcdCluster name";
        return Err(Blocked::Foreign {
            kind: "ConfigMap",
            name: record.name_any(),
            advice,
        });
    }
    ownership::check("ConfigMap", &record.metadata, cluster.spec.identity())?;
    let recorded = record
        .data
        .as_ref()
        .and_then(|data| data.get(key::OWNER))
        .map_or("", String::as_str);
    let deletes_data_with_cluster = record.owner_references().iter().any(|found| found.uid == owner);
    let inherits = InheritedMetadata::of(&record.metadata) == cluster.spec.inherited;
    let has_labels = record.labels().contains_key(CLUSTER_LABEL) && inherits;
    Ok(
        if has_labels && recorded == owner && deletes_data_with_cluster == cluster.spec.deletes_data_with_cluster() {
            RecordStep::Keep
        } else {
            RecordStep::Claim
        },
    )
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
    use kube::Resource;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec, Retention};
    use muster_api::protocol::birth::Founding;

    use super::*;
    use crate::cluster::build::birth_record;
    use crate::cluster::desired::tests::desired;
    use crate::cluster::observe::birth_record::{damage, may_be_formed};

    fn cluster(uid: &str, retention: Retention) -> DesiredCluster {
        let mut spec = EtcdClusterSpec::of_size(3);
        spec.storage.when_deleted = Some(retention);
        let owner = OwnerReference {
            api_version: EtcdCluster::api_version(&()).into_owned(),
            kind: "EtcdCluster".into(),
            name: "db".into(),
            uid: uid.into(),
            controller: Some(true),
            ..Default::default()
        };
        desired("db", &spec).unwrap().owned_by(Some(owner))
    }

    fn retained(uid: &str) -> DesiredCluster {
        cluster(uid, Retention::Retain)
    }

    const FRESH: RecordInput<'_> = RecordInput {
        record: None,
        set_exists: false,
        cluster_id: None,
        old_members: false,
        older_data: false,
    };

    #[test]
    fn a_new_cluster_gets_an_unclaimed_record_that_attests_to_no_leftovers() {
        let step = plan(&retained("1"), FRESH);
        assert_eq!(step, Ok(RecordStep::create(BirthRecord::unclaimed("1", true))));
    }

    #[test]
    fn leftovers_are_not_attested_away() {
        let step = plan(
            &retained("1"),
            RecordInput {
                older_data: true,
                ..FRESH
            },
        );
        assert_eq!(step, Ok(RecordStep::create(BirthRecord::unclaimed("1", false))));
    }

    #[test]
    fn the_lost_record_of_a_known_cluster_is_written_again_as_formed() {
        for set_exists in [true, false] {
            let step = plan(
                &retained("1"),
                RecordInput {
                    cluster_id: Some(HexId(7)),
                    set_exists,
                    ..FRESH
                },
            );
            assert_eq!(step, Ok(RecordStep::create(BirthRecord::formed("1", HexId(7)))));
        }
    }

    #[test]
    fn a_lost_record_beside_a_stateful_set_is_never_written_as_unclaimed() {
        let step = plan(
            &retained("1"),
            RecordInput {
                set_exists: true,
                ..FRESH
            },
        );
        assert_eq!(step, Ok(RecordStep::Missing));
    }

    #[test]
    fn an_existing_record_is_kept() {
        for retention in [Retention::Retain, Retention::Delete] {
            let cluster = cluster("1", retention);
            let record = birth_record::build(&cluster, &BirthRecord::unclaimed("1", true));
            let step = plan(
                &cluster,
                RecordInput {
                    record: Some(&record),
                    ..FRESH
                },
            );
            assert_eq!(step, Ok(RecordStep::Keep));
        }
    }

    #[test]
    fn a_record_that_outlived_its_cluster_is_inherited() {
        let record = birth_record::build(&retained("0"), &BirthRecord::formed("0", HexId(7)));
        let step = plan(
            &retained("1"),
            RecordInput {
                record: Some(&record),
                ..FRESH
            },
        );
        assert_eq!(step, Ok(RecordStep::Claim));
    }

    #[test]
    fn a_record_follows_a_change_of_the_retention() {
        for (before, after) in [
            (Retention::Retain, Retention::Delete),
            (Retention::Delete, Retention::Retain),
        ] {
            let record = birth_record::build(&cluster("1", before), &BirthRecord::formed("1", HexId(7)));
            let step = plan(
                &cluster("1", after),
                RecordInput {
                    record: Some(&record),
                    ..FRESH
                },
            );
            assert_eq!(step, Ok(RecordStep::Claim));
        }
    }

    #[test]
    fn a_record_that_ends_with_its_cluster_is_waited_for() {
        let record = birth_record::build(&cluster("0", Retention::Delete), &BirthRecord::formed("0", HexId(7)));
        let step = plan(
            &cluster("1", Retention::Delete),
            RecordInput {
                record: Some(&record),
                ..FRESH
            },
        );
        assert!(matches!(step, Err(Blocked::Predecessor { .. })));
    }

    #[test]
    fn a_config_map_that_is_no_record_is_foreign() {
        let mut record = birth_record::build(&retained("1"), &BirthRecord::unclaimed("1", true));
        record.metadata.labels = None;
        let step = plan(
            &retained("1"),
            RecordInput {
                record: Some(&record),
                ..FRESH
            },
        );
        assert!(matches!(step, Err(Blocked::Foreign { .. })));
    }

    #[test]
    fn a_cluster_counts_as_formed_unless_its_record_says_otherwise() {
        let unclaimed = birth_record::build(&retained("1"), &BirthRecord::unclaimed("1", true));
        let formed = birth_record::build(&retained("1"), &BirthRecord::formed("1", HexId(7)));
        assert!(!may_be_formed(Some(&unclaimed), None));
        assert!(may_be_formed(Some(&unclaimed), Some(HexId(7))));
        assert!(may_be_formed(Some(&formed), None));
        assert!(may_be_formed(None, None));
    }

    #[test]
    fn a_mistake_in_the_record_is_named() {
        let mut record = birth_record::build(&retained("1"), &BirthRecord::formed("1", HexId(7)));
        assert_eq!(damage(&record), None);
        let data = record.data.as_mut().unwrap();
        data.insert(key::ABANDONED.into(), "CLUSTERID".into());
        let said = damage(&record).unwrap();
        assert!(said.contains("abandoned") && said.contains("CLUSTERID"), "{said}");
    }

    #[test]
    fn an_abandoned_cluster_does_not_count_as_formed() {
        let record = BirthRecord {
            abandoned: Some(HexId(7)),
            ..BirthRecord::formed("1", HexId(7))
        };
        let map = birth_record::build(&retained("1"), &record);
        assert!(matches!(record.phase, Founding::Formed(_)));
        assert!(!may_be_formed(Some(&map), None));
    }
}
