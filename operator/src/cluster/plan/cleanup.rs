//! Plans the deletion of the PVCs and status entries that a scale-down leaves behind.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use muster_api::crd::cluster::Retention;
use muster_api::crd::status::{EtcdClusterStatus, SeatStatus};
use muster_api::gate::{Act, Permit};
use muster_api::protocol::names::Names;
use muster_api::protocol::workload;

use super::copies;
use super::size::{SizePlan, SizeStep};
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::{ObservedCluster, PodView, PvcView};
use crate::k8s::diagnose::absence::Sign;

/// A PVC that may be deleted.
pub(crate) type Leftover = (PvcView, Permit<PersistentVolumeClaim>);

/// What to delete, and the confirmation to request first.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct CleanupPlan {
    /// The PVCs to delete.
    pub(crate) pvcs: Vec<Leftover>,
    /// The value of [`workload::CONFIRM_MEMBERS`], which asks the leader's agent for a fresh member list.
    pub(crate) question: Option<String>,
    /// The entries to remove from `status.seats`.
    pub(crate) seats: Vec<SeatStatus>,
}

pub(crate) fn plan(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    size: &SizePlan,
) -> CleanupPlan {
    let left = leftover_pvcs(cluster, observed, published, size);
    let (pvcs, question) = confirmed(left, observed, published);
    let seats = seat_entries(&cluster.spec.names, &published.seats, size.replicas, &observed.pods);
    CleanupPlan {
        pvcs,
        question,
        seats: seats.into_iter().cloned().collect(),
    }
}

/// The PVCs to delete, and the confirmation request for the StatefulSet.
///
/// The published members may be stale, because the agent that publishes them may be cut off from the API server. So
/// once the seats' pods are gone, the operator requests a fresh list, and deletes nothing until
/// `status.membersConfirmed` echoes the request. No clock or timeout is involved.
fn confirmed(
    left: Vec<Leftover>,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> (Vec<Leftover>, Option<String>) {
    let Some(set) = &observed.set else {
        return Default::default();
    };
    let question = workload::question_for(set);
    let asked = question.is_some() && workload::question(set) == question.as_deref();
    if left.is_empty() {
        // A request that is still valid is kept. It is removed once the StatefulSet has a new generation.
        return (left, question.filter(|_| asked));
    }
    let answered = asked && published.members_confirmed == question;
    (if answered { left } else { Vec::new() }, question)
}

/// The PVCs of seats that were scaled away: the cluster used them, the gate permits their deletion, and
/// no pod beyond the replicas is left. Empty during hibernation.
fn leftover_pvcs(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    plan: &SizePlan,
) -> Vec<Leftover> {
    let settled = plan.step == SizeStep::Keep && plan.replicas > 0;
    let pods_left = observed.pods.iter().any(|pod| pod.seat >= plan.replicas);
    let known = published.cluster_id.is_some() && cluster.spec.pvc.is_some();
    if cluster.spec.when_scaled == Retention::Retain || !settled || pods_left || !known {
        return Vec::new();
    }
    let left = |pvc: &&PvcView| {
        pvc.seat >= plan.replicas
            && pvc.labelled
            && pvc.used_by == published.cluster_id
            && !pvc.deleted
            && !pvc.is_owned_by_others(cluster.spec.owner_uid())
    };
    let copies = copies::of(observed, published);
    let permitted = |pvc: &PvcView| Some((pvc.clone(), copies.permit(Act::DeleteLeftover(pvc.seat)).ok()?.pvc?));
    observed.pvcs.iter().filter(left).filter_map(permitted).collect()
}

/// The status entries of seats beyond the replicas whose pods are gone, or were scaled away with a lost node. No agent is
/// left to remove them.
fn seat_entries<'a>(names: &Names, seats: &'a [SeatStatus], replicas: u32, pods: &[PodView]) -> Vec<&'a SeatStatus> {
    let is_lost = |pod: &PodView| replicas > 0 && pod.absence.is_some_and(|absence| absence.sign == Sign::Silent);
    let orphaned = |entry: &&SeatStatus| {
        names.seat_of_pod(&entry.name).is_some_and(|seat| seat >= replicas)
            && !pods.iter().any(|pod| pod.name == entry.name && !is_lost(pod))
    };
    seats.iter().filter(orphaned).collect()
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSet;
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
    use muster_api::crd::status::{MemberStatus, Role, SeatPhase};
    use muster_api::protocol::transport::PeerListener;
    use muster_api::protocol::workload::CONFIRM_MEMBERS;
    use muster_api::values::id::HexId;

    use super::*;
    use crate::cluster::desired::tests::desired;

    const ID: Option<HexId> = Some(HexId(7));

    /// A PVC that the cluster has used.
    fn pvc(seat: u32) -> PvcView {
        PvcView {
            name: format!("data-db-{seat}"),
            seat,
            labelled: true,
            bound: true,
            used_by: ID,
            ..PvcView::default()
        }
    }

    fn pod(seat: u32) -> PodView {
        PodView {
            name: format!("db-{seat}"),
            seat,
            ready: seat == 0,
            terminating: seat > 0,
            ..PodView::default()
        }
    }

    /// A cluster that was scaled to one seat, and still has the PVCs of other seats.
    struct Case {
        when_scaled: Retention,
        step: SizeStep,
        replicas: u32,
        members: Vec<u32>,
        pods: Vec<PodView>,
        pvcs: Vec<PvcView>,
        /// The generation of the StatefulSet when the operator asked.
        asked_at: Option<i64>,
        /// The generation in the answer.
        answered_at: Option<i64>,
    }

    /// Seats 1 and 2 have left, the operator has asked, and the leader's agent has answered.
    fn answered() -> Case {
        Case {
            when_scaled: Retention::Delete,
            step: SizeStep::Keep,
            replicas: 1,
            members: vec![0],
            pods: vec![pod(0)],
            pvcs: vec![pvc(0), pvc(1), pvc(2)],
            asked_at: Some(4),
            answered_at: Some(4),
        }
    }

    impl Case {
        fn plan(&self) -> CleanupPlan {
            let mut spec = EtcdClusterSpec::of_size(1);
            spec.storage.when_scaled = self.when_scaled;
            let valid = desired("db", &spec).unwrap();
            let mut set = StatefulSet::default();
            set.metadata.uid = Some("set".into());
            let question = |generation| {
                let mut set = set.clone();
                set.metadata.generation = Some(generation);
                workload::question_for(&set).unwrap()
            };
            let (asked, answer) = (self.asked_at.map(question), self.answered_at.map(question));
            set.metadata.generation = Some(4);
            set.metadata.annotations = asked.map(|question| [(CONFIRM_MEMBERS.to_owned(), question)].into());
            let observed = ObservedCluster {
                cluster: EtcdCluster::new("db", spec),
                set: Some(set),
                record: None,
                pods: self.pods.clone(),
                pvcs: self.pvcs.clone(),
                revision: None,
                obstacles: Default::default(),
                legacy_selector: false,
            };
            let member = |seat: &u32| MemberStatus {
                id: HexId((*seat).into()),
                name: valid.spec.names.pod(*seat),
                peer_url: valid
                    .spec
                    .names
                    .peer_url(PeerListener::Plain, *seat, "ns", "cluster.local"),
                role: Role::Voter,
                started: true,
            };
            let published = EtcdClusterStatus {
                cluster_id: ID,
                members: self.members.iter().map(member).collect(),
                members_confirmed: answer,
                seats: vec![SeatStatus {
                    name: "db-0".into(),
                    quorum: muster_api::crd::status::Quorum::Ok,
                    ..SeatStatus::default()
                }],
                ..EtcdClusterStatus::default()
            };
            let size = SizePlan {
                step: self.step,
                adopt: None,
                size: self.replicas,
                replicas: self.replicas,
                shrink: None,
                why: String::new(),
            };
            plan(&valid, &observed, &published, &size)
        }

        /// The seats whose PVCs are deleted, and whether the operator requests a confirmation.
        fn goes(&self) -> (Vec<u32>, bool) {
            let plan = self.plan();
            let asks = plan.question == Some("set/4".into());
            (plan.pvcs.iter().map(|(pvc, _)| pvc.seat).collect(), asks)
        }
    }

    #[test]
    fn the_claims_of_seats_that_left_go_after_a_question_and_its_answer() {
        let new = Case {
            asked_at: None,
            answered_at: None,
            ..answered()
        };
        assert_eq!(new.goes(), (vec![], true));
        let asked = Case {
            answered_at: None,
            ..answered()
        };
        assert_eq!(asked.goes(), (vec![], true));
        assert_eq!(answered().goes(), (vec![1, 2], true));
    }

    #[test]
    fn an_answer_from_before_the_replicas_changed_says_nothing() {
        // The leader's agent was cut off while the cluster grew, and the published members are from before.
        let older = Case {
            asked_at: Some(2),
            answered_at: Some(2),
            ..answered()
        };
        assert_eq!(older.goes(), (vec![], true));
        let asked_again = Case {
            answered_at: Some(2),
            ..answered()
        };
        assert_eq!(asked_again.goes(), (vec![], true));
        // A confirmation without a request: left from an earlier StatefulSet, or written by hand.
        let unasked = Case {
            asked_at: None,
            ..answered()
        };
        assert_eq!(unasked.goes(), (vec![], true));
    }

    #[test]
    fn nobody_is_asked_before_the_last_pod_is_gone() {
        let ending = Case {
            pods: vec![pod(0), pod(2)],
            asked_at: None,
            answered_at: None,
            ..answered()
        };
        assert_eq!(ending.goes(), (vec![], false));
    }

    #[test]
    fn a_claim_stays_as_long_as_its_member_is_there() {
        let listed = Case {
            members: vec![0, 2],
            ..answered()
        };
        assert_eq!(listed.goes().0, [1]);
    }

    #[test]
    fn a_claim_that_the_cluster_never_used_stays() {
        let foreign = PvcView {
            used_by: None,
            ..pvc(1)
        };
        let earlier = PvcView {
            used_by: Some(HexId(6)),
            ..pvc(2)
        };
        let owned = PvcView {
            owners: vec![OwnerReference {
                uid: "another".into(),
                ..OwnerReference::default()
            }],
            ..pvc(3)
        };
        let others = Case {
            pvcs: vec![pvc(0), foreign, earlier, owned],
            ..answered()
        };
        assert_eq!(others.goes().0, [0; 0]);
        let new = Case {
            asked_at: None,
            ..others
        };
        assert_eq!(new.goes(), (vec![], false), "for nothing, nobody is asked");
    }

    #[test]
    fn claims_stay_when_they_are_to_be_retained_and_while_the_cluster_sleeps_or_changes_or_is_unknown() {
        let cases = [
            Case {
                when_scaled: Retention::Retain,
                ..answered()
            },
            Case {
                replicas: 0,
                ..answered()
            },
            Case {
                step: SizeStep::Hibernate,
                replicas: 0,
                ..answered()
            },
            Case {
                step: SizeStep::Lower,
                ..answered()
            },
            Case {
                step: SizeStep::Wake,
                ..answered()
            },
            Case {
                pods: vec![],
                ..answered()
            },
            Case {
                members: vec![],
                ..answered()
            },
        ];
        for case in cases {
            assert_eq!(case.goes().0, [0; 0], "{:?} {}", case.step, case.replicas);
        }
    }

    #[test]
    fn a_question_stays_until_the_replicas_change() {
        let done = Case {
            pvcs: vec![pvc(0)],
            ..answered()
        };
        assert_eq!(done.goes(), (vec![], true));
        let older = Case {
            asked_at: Some(2),
            ..done
        };
        assert_eq!(older.goes(), (vec![], false));
    }

    #[test]
    fn entries_of_seats_that_are_gone_go() {
        let entry = |name: &str| SeatStatus {
            name: name.into(),
            phase: SeatPhase::Left,
            ..SeatStatus::default()
        };
        let seats = [entry("db-0"), entry("db-1"), entry("db-2"), entry("other")];
        let gone = seat_entries(&Names::new("db"), &seats, 1, &[pod(2)]);
        assert_eq!(gone.iter().map(|seat| seat.name.as_str()).collect::<Vec<_>>(), ["db-1"]);
    }
}
