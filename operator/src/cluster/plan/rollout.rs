//! The rollout of a changed pod template: which pods are outdated, and which one to evict next.
//!
//! Ready pods are evicted one at a time, and only while all members are healthy. Unready pods go first, since the old
//! template may be what breaks them. But a pod that was ready recently gets time to recover, and while new pods fail,
//! only old pods that fail too, or that have no member, are evicted.
//!
//! The plan is based on the StatefulSet as it was read, and stays valid if the reconciliation then writes it. The write
//! is conditional on the resource version, so it returns the status that was read. If it changes the spec, Kubernetes
//! has no revision for the new generation yet, and no pod counts as outdated ([`RolloutPlan::outdated`]). A
//! reconciliation that wrote the StatefulSet evicts nothing.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::healing::DOWN_SINCE;
use muster_api::crd::status::{EtcdClusterStatus, MemberStatus, Quorum, Role, SeatPhase};
use muster_api::gate::{Act, Copies, Permit};
use muster_api::protocol::image::ETCDUTL;

use super::healing::suspects;
use super::size::{SizePlan, SizeStep};
use super::{copies, origin};
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::stateful_set::revision;
use crate::cluster::observe::{ObservedCluster, PodView};
use crate::cluster::precedence::Operation;

#[cfg(test)]
pub(crate) mod tests;

/// How long an unready pod gets to recover. etcd may be restarting, or its node may be marked as not ready after an API
/// server outage, which was seen to last up to 90 s.
const TIME_TO_COME_BACK: SignedDuration = SignedDuration::from_secs(120);

/// The facts that a rollout depends on.
#[derive(Debug, Clone)]
pub(crate) struct RolloutInput<'a> {
    /// The generation of the StatefulSet that was read.
    pub(crate) generation: Option<i64>,
    /// The revision that pods should have; `None` while Kubernetes computes it.
    pub(crate) revision: Option<&'a str>,
    pub(crate) pods: &'a [PodView],
    /// The seats whose pods cannot run, or whose etcd exits before it serves.
    pub(crate) failing: BTreeSet<u32>,
    /// The seats whose disks hang. Their pods may be ready, but they cannot acknowledge a write.
    pub(crate) hung: BTreeSet<u32>,
    /// The seats that have lost their nodes, so that their pods say nothing about a template.
    pub(crate) lost: BTreeSet<u32>,
    /// The seats whose agents report no member, so that there is no recovery to wait for.
    pub(crate) memberless: BTreeSet<u32>,
    /// The seats that need another image before they can recover or bootstrap the cluster.
    pub(crate) await_image: BTreeSet<u32>,
    /// Whether a ready pod reports a quorum.
    pub(crate) serves: bool,
    pub(crate) now: Timestamp,
    /// The number of wanted seats.
    pub(crate) wanted: u32,
    pub(crate) members: &'a [MemberStatus],
    /// The name of the leader's pod.
    pub(crate) leader: Option<&'a str>,
    /// The number of old members of a migration.
    pub(crate) old_members: usize,
    /// The lowest number of live old members that a ready seat reports.
    pub(crate) old_members_live: usize,
    pub(crate) copies: Copies,
    /// The namespace, for the commands in messages.
    pub(crate) namespace: Option<String>,
    /// Whether a new pod could not start, because it needs a certificate that cannot be issued now.
    pub(crate) without_certificates: bool,
    /// Whether a new pod could not read the data of the pod that it replaces.
    pub(crate) unreadable: bool,
    /// Whether another operation holds the rollout. A pod that cannot run is still evicted: that operation may need it.
    pub(crate) yields: bool,
}

/// The state of the rollout, and its next step.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct RolloutPlan {
    generation: Option<i64>,
    outdated: usize,
    /// The pod to evict now, if the StatefulSet needs no write.
    pub(crate) evict: Option<(PodView, Permit<Pod>)>,
    /// Why no outdated pod is evicted, although one is due.
    pub(crate) hold: Option<RolloutHold>,
}

/// A reason why an eviction would cost data or the quorum.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RolloutHold {
    /// The gate permits none of the evictions that are due.
    Copies { message: String, ends_by_itself: bool },
    /// This many old members of a migration are not known to be live.
    OldMembersDown(usize),
    /// The old cluster of a migration has no quorum without this seat.
    TooFewVoters,
}

impl RolloutPlan {
    /// Whether there is nothing to write. It names every field, so that `steady` cannot miss a new write.
    pub(crate) fn is_idle(&self) -> bool {
        let Self {
            evict,
            generation: _,
            outdated: _,
            hold: _,
        } = self;
        evict.is_none()
    }

    /// The number of outdated pods; 0 if `applied`, the StatefulSet after the write, is of another generation.
    pub(crate) fn outdated(&self, applied: &StatefulSet) -> usize {
        if self.is_older_than(applied) { 0 } else { self.outdated }
    }

    /// Whether the state of the rollout is unknown: the StatefulSet controller has yet to observe `applied`, or the
    /// pods were compared with the generation before the write.
    pub(crate) fn is_unseen(&self, applied: &StatefulSet) -> bool {
        let seen = applied.status.as_ref().and_then(|status| status.observed_generation);
        seen != applied.metadata.generation || self.is_older_than(applied)
    }

    /// Whether the plan is based on an earlier generation than `applied`. A StatefulSet that did not exist had no pods.
    fn is_older_than(&self, applied: &StatefulSet) -> bool {
        self.generation.is_some() && self.generation != applied.metadata.generation
    }
}

/// Plans the rollout. Nothing is evicted during a scaling step, except [`SizeStep::AwaitReady`]: the pods that it waits
/// for may need the new template to become ready.
pub(crate) fn plan(input: &RolloutInput<'_>, size: &SizePlan) -> RolloutPlan {
    let may_evict = matches!(size.step, SizeStep::Keep | SizeStep::AwaitReady);
    let is_due = input.all_healthy() && !input.outdated().is_empty();
    let evict = input.next().filter(|_| may_evict);
    let is_stuck = |seat| input.failing.contains(&seat) || input.await_image.contains(&seat);
    let hold = input.migration_hold().filter(|_| is_due).or_else(|| input.gate_hold());
    RolloutPlan {
        generation: input.generation,
        outdated: input.outdated().len(),
        hold: hold.filter(|_| may_evict && evict.is_none()),
        evict: evict
            .filter(|(pod, _)| !input.yields || is_stuck(pod.seat))
            .map(|(pod, permit)| (pod.clone(), permit)),
    }
}

impl<'a> RolloutInput<'a> {
    pub(crate) fn new(
        observed: &'a ObservedCluster,
        published: &'a EtcdClusterStatus,
        cluster: &DesiredCluster,
        size: &SizePlan,
        copies: Copies,
        now: Timestamp,
    ) -> Self {
        let set = observed.set.as_ref();
        let of_seat = |name: &str| cluster.spec.names.seat_of_pod(name);
        let reported = || published.seats.iter().filter_map(|it| Some((of_seat(&it.name)?, it)));
        let failures = [Reason::EtcdDoesNotStart.name(), Reason::VolumeFull.name()];
        let without_start = reported().filter(|(_, it)| failures.contains(&it.reason.as_str()));
        let without_start = without_start.map(|(seat, _)| seat);
        let has_none = |phase| matches!(phase, SeatPhase::Waiting | SeatPhase::Refused | SeatPhase::Lost);
        // The agent beside the leader may know of a member first. One that has yet to start may be anybody's.
        let is_listed = |name: &str| {
            let mut members = published.members.iter();
            members.any(|member| member.name.is_empty() || member.name == name)
        };
        let memberless =
            reported().filter(|(_, it)| it.member_id.is_none() && has_none(it.phase) && !is_listed(&it.name));
        let await_image = reported().filter(|(_, it)| {
            it.reason == Reason::EtcdutlMissing.name() || (it.quorum == Quorum::Lost && it.lacks(ETCDUTL))
        });
        let ready = |seat: u32| observed.pods.iter().any(|pod| pod.seat == seat && pod.ready);
        let lost = set.and_then(|set| set.annotations().get(DOWN_SINCE));
        let hung = observed.pods.iter().filter(|pod| pod.disk_hangs(published));
        Self {
            hung: hung.map(|pod| pod.seat).collect(),
            lost: lost.iter().flat_map(|text| suspects::parse(text).into_keys()).collect(),
            failing: observed.obstacles.keys().copied().chain(without_start).collect(),
            memberless: memberless.map(|(seat, _)| seat).collect(),
            await_image: await_image.map(|(seat, _)| seat).collect(),
            // A CORRUPT alarm makes all pods unready, which is no reason to evict them all.
            serves: reported().any(|(seat, it)| it.quorum == Quorum::Ok && (ready(seat) || it.has_alarm("CORRUPT"))),
            now,
            generation: set.and_then(|set| set.metadata.generation),
            revision: set.and_then(revision),
            pods: &observed.pods,
            wanted: size.size,
            members: &published.members,
            leader: published.leader.as_deref(),
            old_members: origin::old_members(cluster, published),
            old_members_live: {
                let counts = reported()
                    .filter(|(seat, _)| ready(*seat))
                    .map(|(_, it)| it.old_members_live);
                counts
                    .min()
                    .flatten()
                    .and_then(|live| live.try_into().ok())
                    .unwrap_or(0)
            },
            copies,
            namespace: cluster.spec.namespace.clone(),
            without_certificates: cluster.lacks_certificates(),
            unreadable: cluster.versions.unreadable,
            yields: cluster
                .under_way(observed, published)
                .hold(Operation::Rollout)
                .is_some(),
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

    /// The pods of wanted seats that were created from another template.
    fn outdated(&self) -> Vec<&'a PodView> {
        self.wanted_pods().filter(|pod| self.is_outdated(pod)).collect()
    }

    /// The pod to evict now: the first that is due and that the gate permits.
    fn next(&self) -> Option<(&'a PodView, Permit<Pod>)> {
        let permit = |pod: &PodView| self.copies.permit(Act::EndPod(pod.seat)).ok()?.pod;
        self.due().into_iter().find_map(|pod| Some((pod, permit(pod)?)))
    }

    /// What the gate has against the first pod that is due.
    fn gate_hold(&self) -> Option<RolloutHold> {
        let pod = *self.due().first()?;
        let hold = self.copies.permit(Act::EndPod(pod.seat)).err()?;
        let state = format!(
            "Outdated pod {} is not being replaced, because its data would end with it",
            pod.name
        );
        Some(RolloutHold::Copies {
            message: copies::held(&state, &self.copies, &hold, self.namespace.as_deref()),
            ends_by_itself: self.copies.ends_by_itself(&hold),
        })
    }

    /// The pods that are due for eviction: unready pods first, then from the highest seat down, and the leader last.
    fn due(&self) -> Vec<&'a PodView> {
        if self.without_certificates {
            return Vec::new();
        }
        let mut outdated = self.outdated();
        outdated.reverse();
        if outdated.iter().any(|pod| !pod.ready) {
            return self.broken(outdated);
        }
        if !self.all_healthy()
            || self.migration_hold().is_some()
            || self.unreadable
            || self.wanted_pods().any(|pod| pod.terminating)
        {
            return Vec::new();
        }
        outdated.sort_by_key(|pod| Some(pod.name.as_str()) == self.leader);
        outdated
    }

    /// Why the old cluster of a migration could not serve during the restart of a ready pod.
    fn migration_hold(&self) -> Option<RolloutHold> {
        if self.old_members_live < self.old_members {
            return Some(RolloutHold::OldMembersDown(self.old_members - self.old_members_live));
        }
        (self.old_members > 0 && self.wanted as usize + self.old_members < 3).then_some(RolloutHold::TooFewVoters)
    }

    /// The unready pods that are due. An unready pod may still vote. So while the cluster has a quorum that may depend on one,
    /// each replacement must be ready before the next eviction.
    fn broken(&self, mut outdated: Vec<&'a PodView>) -> Vec<&'a PodView> {
        let is_replaced = |seat: &u32| {
            let pod = self.pods.iter().find(|pod| pod.seat == *seat);
            pod.is_none_or(|pod| pod.terminating || (!pod.ready && !self.is_outdated(pod)))
        };
        let replaced: Vec<u32> = (0..self.wanted).filter(is_replaced).collect();
        if self.serves && !replaced.is_empty() && !self.has_ready_quorum() {
            return Vec::new();
        }
        let fails = |seat: u32| self.failing.contains(&seat);
        // The new template may be the cause, but it cannot harm old pods that fail too, or that have no member.
        let new_ones_fail = replaced
            .into_iter()
            .any(|seat| fails(seat) && !self.lost.contains(&seat));
        let is_gone = |pod: &PodView| {
            let lasts = pod.unready_since.map(|since| self.now.duration_since(since));
            let has_had_time = lasts.is_some_and(|lasts| lasts >= TIME_TO_COME_BACK);
            let has_nothing_to_lose = fails(pod.seat) || self.memberless.contains(&pod.seat);
            has_nothing_to_lose || (!new_ones_fail && (has_had_time || self.await_image.contains(&pod.seat)))
        };
        outdated.retain(|pod| !pod.ready && !pod.terminating && is_gone(pod));
        outdated
    }

    /// The ready pods whose disks work.
    fn working(&self) -> impl Iterator<Item = &PodView> {
        self.pods
            .iter()
            .filter(|pod| pod.ready && !self.hung.contains(&pod.seat))
    }

    /// Whether the voters in ready pods are a quorum by themselves.
    fn has_ready_quorum(&self) -> bool {
        let voters = || self.members.iter().filter(|member| member.role != Role::Learner);
        let votes = |pod: &&PodView| !pod.terminating && voters().any(|voter| voter.name == pod.name);
        2 * (self.working().filter(votes).count() + self.old_members_live) > voters().count()
    }

    /// Whether all wanted seats are ready voters, and no member is joining or leaving.
    fn all_healthy(&self) -> bool {
        let ready: BTreeSet<u32> = self.working().map(|pod| pod.seat).collect();
        let voters = self
            .members
            .iter()
            .filter(|member| member.role == Role::Voter && member.started)
            .count();
        let (listed, expected) = (self.members.len(), self.wanted as usize + self.old_members);
        // Rejected agents cannot publish a promotion until their pods are replaced. But only a voter's pod is ready.
        let is_frozen = self.pods.iter().any(|pod| pod.stale_token);
        ready == (0..self.wanted).collect() && listed == expected && (voters == listed || is_frozen)
    }
}
