//! The roll-out of a changed pod template: the pods that are outdated, and the one to replace next. No client.
//!
//! One at a time, through the Eviction API, and only while the cluster is
//! whole. A pod that does not work is replaced before any that does, since it
//! may be the old template that keeps it from working. But a member that was ready a
//! moment ago has its time to come back, and none is given up for a template
//! whose own pods do not run.
//!
//! It is planned from the StatefulSet that was read. A write of that StatefulSet makes no plan wrong: the write
//! holds only for the resource version that was read, so that the status which it returns is the one that was read;
//! and if it changed the spec, the generation is a new one, for which Kubernetes has not computed a revision yet:
//! then no pod counts as outdated ([`RolloutPlan::outdated`]). Nothing is evicted in a reconciliation that wrote
//! the StatefulSet.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::status::{EtcdClusterStatus, MemberStatus, Quorum, Role, SeatPhase};

use super::origin;
use super::size::{SizePlan, SizeStep};
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::birth_record::{founder, may_be_formed};
use crate::cluster::observe::stateful_set::revision;
use crate::cluster::observe::{ObservedCluster, PodView};

#[cfg(test)]
pub(crate) mod tests;

/// Time in which a pod that was ready comes back: an etcd that restarts, or a node that Kubernetes takes for dead because the API
/// server was away, for 90 seconds at most as far as was seen.
const TIME_TO_COME_BACK: SignedDuration = SignedDuration::from_secs(120);

/// The facts that a roll-out depends on.
#[derive(Debug, Clone)]
pub(crate) struct RolloutInput<'a> {
    /// The generation of the StatefulSet that was read.
    pub(crate) generation: Option<i64>,
    /// The revision that pods should have; none while Kubernetes computes it.
    pub(crate) revision: Option<&'a str>,
    pub(crate) pods: &'a [PodView],
    /// The seats whose pods something keeps from running, or whose etcd ends before it serves.
    pub(crate) failing: BTreeSet<u32>,
    /// The seats that have no member yet, as their agents say: there is nobody who could come back.
    pub(crate) memberless: BTreeSet<u32>,
    /// True if a pod that is ready sees a quorum.
    pub(crate) serves: bool,
    pub(crate) now: Timestamp,
    /// Number of seats that are wanted.
    pub(crate) wanted: u32,
    pub(crate) members: &'a [MemberStatus],
    /// Name of the leader's pod.
    pub(crate) leader: Option<&'a str>,
    /// The number of members that run elsewhere.
    pub(crate) elsewhere: usize,
    /// The number of those that every ready seat finds live.
    pub(crate) elsewhere_live: usize,
    /// The pods whose end may lose data.
    pub(crate) data: DataInPods,
    /// True if a new pod could not start, for want of a certificate that nobody can make now.
    pub(crate) without_certificates: bool,
    /// True if a new pod could not start with the data of the one before.
    pub(crate) unreadable: bool,
}

/// The pods that may hold the only copy of a member's data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DataInPods {
    /// None: the data is on volumes that outlive pods, or no cluster was founded.
    None,
    /// The founder's: nobody joins before the cluster has served.
    Founder(u32),
    /// Any.
    Any,
}

impl DataInPods {
    fn of(record: Option<&ConfigMap>, published: &EtcdClusterStatus, cluster: &DesiredCluster) -> Self {
        if cluster.spec.pvc.is_some() || !may_be_formed(record, published.cluster_id) {
            return Self::None;
        }
        let given_up = crate::cluster::observe::birth_record::given_up(record);
        if given_up.is_some() && published.cluster_id.is_none_or(|id| Some(id) == given_up) {
            return Self::None;
        }
        let Some(founder) = founder(record, published.cluster_id) else {
            return Self::Any;
        };
        // An etcd that never served has founded nothing yet, and its agent gives the claim back before the pod ends.
        let pod = cluster.spec.names.pod(founder);
        let mut seats = published.seats.iter().filter(|seat| seat.name == pod);
        if seats.any(|seat| seat.reason == Reason::EtcdDoesNotStart.name()) {
            Self::None
        } else {
            Self::Founder(founder)
        }
    }

    fn may_hold(self, pod: &PodView) -> bool {
        match self {
            Self::None => false,
            Self::Founder(seat) => pod.seat == seat,
            Self::Any => true,
        }
    }
}

/// The pods to replace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct RolloutPlan {
    generation: Option<i64>,
    outdated: usize,
    /// The pod to evict now, if the StatefulSet needs no write.
    pub(crate) evict: Option<PodView>,
    /// The reason why outdated pods of a healthy cluster are not evicted.
    pub(crate) hold: Option<RolloutHold>,
}

/// A reason why an eviction would cost data or the quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RolloutHold {
    /// The data is in the pods, and the others are no quorum from which an evicted one could get it back.
    Ephemeral,
    /// So many old members of a migration are not known to be live.
    OldMembersDown(usize),
    /// The old cluster of a migration has no quorum without this seat.
    TooFewVoters,
}

impl RolloutPlan {
    /// Number of pods that wait to be replaced, beside the StatefulSet as it was applied.
    pub(crate) fn outdated(&self, applied: &StatefulSet) -> usize {
        if self.is_older_than(applied) { 0 } else { self.outdated }
    }

    /// True if Kubernetes has yet to look at the StatefulSet, or has done so after the pods were read: they were judged by
    /// what it was before this reconciliation wrote it.
    pub(crate) fn is_unseen(&self, applied: &StatefulSet) -> bool {
        let seen = applied.status.as_ref().and_then(|status| status.observed_generation);
        seen != applied.metadata.generation || self.is_older_than(applied)
    }

    /// True if the pods were judged beside an earlier StatefulSet; one that was not there has no pods.
    fn is_older_than(&self, applied: &StatefulSet) -> bool {
        self.generation.is_some() && self.generation != applied.metadata.generation
    }
}

/// Plans the roll-out. Nothing is evicted while sizing has a step to take; one that waits for pods to be ready may wait for the
/// template that makes them so.
pub(crate) fn plan(input: &RolloutInput<'_>, size: &SizePlan) -> RolloutPlan {
    let may_evict = matches!(size.step, SizeStep::Keep | SizeStep::AwaitReady);
    RolloutPlan {
        generation: input.generation,
        outdated: input.outdated().len(),
        evict: input.next().filter(|_| may_evict).cloned(),
        hold: input
            .hold()
            .filter(|_| may_evict && input.whole() && !input.outdated().is_empty()),
    }
}

impl<'a> RolloutInput<'a> {
    pub(crate) fn new(
        observed: &'a ObservedCluster,
        published: &'a EtcdClusterStatus,
        cluster: &DesiredCluster,
        size: &SizePlan,
    ) -> Self {
        let set = observed.set.as_ref();
        let of_seat = |name: &str| cluster.spec.names.seat_of_pod(name);
        let reported = || published.seats.iter().filter_map(|it| Some((of_seat(&it.name)?, it)));
        let without_start = reported().filter(|(_, it)| it.reason == Reason::EtcdDoesNotStart.name());
        let without_start = without_start.map(|(seat, _)| seat);
        let has_none = |phase| matches!(phase, SeatPhase::Waiting | SeatPhase::Refused | SeatPhase::Lost);
        // The agent beside the leader may know of a member first. One that has yet to start may be anybody's.
        let is_listed = |name: &str| {
            let mut members = published.members.iter();
            members.any(|member| member.name.is_empty() || member.name == name)
        };
        let memberless =
            reported().filter(|(_, it)| it.member_id.is_none() && has_none(it.phase) && !is_listed(&it.name));
        let ready = |seat: u32| observed.pods.iter().any(|pod| pod.seat == seat && pod.ready);
        Self {
            failing: observed.obstacles.keys().copied().chain(without_start).collect(),
            memberless: memberless.map(|(seat, _)| seat).collect(),
            serves: reported().any(|(seat, it)| it.quorum == Quorum::Ok && ready(seat)),
            now: Timestamp::now(),
            generation: set.and_then(|set| set.metadata.generation),
            revision: set.and_then(revision),
            pods: &observed.pods,
            wanted: size.size,
            members: &published.members,
            leader: published.leader.as_deref(),
            elsewhere: origin::elsewhere(cluster, published),
            elsewhere_live: {
                let counts = reported()
                    .filter(|(seat, _)| ready(*seat))
                    .map(|(_, it)| it.old_members_live);
                counts
                    .min()
                    .flatten()
                    .and_then(|live| live.try_into().ok())
                    .unwrap_or(0)
            },
            data: DataInPods::of(observed.record.as_ref(), published, cluster),
            without_certificates: cluster.lacks_certificates(),
            unreadable: cluster.versions.unreadable,
        }
    }

    /// The pods of wanted seats.
    fn wanted_pods(&self) -> impl DoubleEndedIterator<Item = &'a PodView> + use<'a> {
        let wanted = self.wanted;
        self.pods.iter().filter(move |pod| pod.seat < wanted)
    }

    fn is_outdated(&self, pod: &PodView) -> bool {
        self.revision
            .is_some_and(|revision| pod.revision.as_deref() != Some(revision))
    }

    /// The pods that were made from another template.
    fn outdated(&self) -> Vec<&'a PodView> {
        self.wanted_pods().filter(|pod| self.is_outdated(pod)).collect()
    }

    /// The pod to replace now.
    fn next(&self) -> Option<&'a PodView> {
        if self.without_certificates {
            return None;
        }
        let outdated = self.outdated();
        if outdated.iter().any(|pod| !pod.ready) {
            return self.next_broken(&outdated);
        }
        if !self.whole() || self.hold().is_some() || self.unreadable || self.wanted_pods().any(|pod| pod.terminating) {
            return None;
        }
        let led = |pod: &&&PodView| Some(pod.name.as_str()) == self.leader;
        outdated
            .iter()
            .rev()
            .find(|pod| !led(pod))
            .or(outdated.first())
            .copied()
    }

    /// The reason not to evict a ready pod, even if all are. With volumes, one or two members pause for a restart and lose nothing.
    fn hold(&self) -> Option<RolloutHold> {
        let tolerates_one = self.wanted as usize + self.elsewhere >= 3;
        if self.elsewhere_live < self.elsewhere {
            Some(RolloutHold::OldMembersDown(self.elsewhere - self.elsewhere_live))
        } else if tolerates_one {
            None
        } else if self.data != DataInPods::None {
            Some(RolloutHold::Ephemeral)
        } else {
            (self.elsewhere > 0).then_some(RolloutHold::TooFewVoters)
        }
    }

    /// The pod to replace of those that are not ready. While the cluster serves, each has to come back before the next one goes:
    /// Kubernetes may take several for dead that are not.
    fn next_broken(&self, outdated: &[&'a PodView]) -> Option<&'a PodView> {
        let is_replaced = |seat: &u32| {
            let pod = self.pods.iter().find(|pod| pod.seat == *seat);
            pod.is_none_or(|pod| pod.terminating || !pod.ready && !self.is_outdated(pod))
        };
        let replaced: Vec<u32> = (0..self.wanted).filter(is_replaced).collect();
        if self.serves && !replaced.is_empty() {
            return None;
        }
        let fails = |seat: u32| self.failing.contains(&seat);
        // The new template may be why. It cannot make those worse that fail, too.
        let new_ones_fail = replaced.into_iter().any(fails);
        let is_gone = |pod: &PodView| {
            let lasts = pod.unready_since.map(|since| self.now.duration_since(since));
            let has_had_time = lasts.is_some_and(|lasts| lasts >= TIME_TO_COME_BACK);
            fails(pod.seat) || !new_ones_fail && (has_had_time || self.memberless.contains(&pod.seat))
        };
        // Without its volume, a member that only seems to be down would be lost.
        let may_go = |pod: &&&PodView| !pod.ready && !pod.terminating && is_gone(pod) && !self.may_hold_data(pod);
        outdated.iter().rev().find(may_go).copied()
    }

    /// True if a member's data may end with the pod. While the members are known, that is so if one of them has its name:
    /// a seat whose etcd never got to start has none. It may have its vote by now, whatever was published last.
    fn may_hold_data(&self, pod: &PodView) -> bool {
        let nameless = |member: &MemberStatus| member.name.is_empty() && member.role != Role::Learner;
        let of_pod = |member: &MemberStatus| member.name == pod.name || nameless(member);
        self.data.may_hold(pod) && (self.members.is_empty() || self.members.iter().any(of_pod))
    }

    /// True if all wanted seats are voters and ready, and nobody joins or leaves.
    fn whole(&self) -> bool {
        let ready: BTreeSet<u32> = self.pods.iter().filter(|pod| pod.ready).map(|pod| pod.seat).collect();
        let voters = self
            .members
            .iter()
            .filter(|member| member.role == Role::Voter && member.started)
            .count();
        ready == (0..self.wanted).collect()
            && voters == self.members.len()
            && voters == self.wanted as usize + self.elsewhere
    }
}
