//! Derives a cluster's phase and conditions from its pods, its plan, and what the agents publish.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::StatefulSet;
use muster_api::Reason;
use muster_api::crd::status::{EtcdClusterStatus, MemberStatus, Quorum, Role, SeatStatus};
use muster_api::protocol::names::Names;

use self::trouble::Trouble;
use crate::cluster::desired::{DesiredCluster, version};
use crate::cluster::observe::birth_record::damage;
use crate::cluster::observe::{ObservedCluster, PodView, ready_seats};
use crate::cluster::plan::birth_record::RecordStep;
use crate::cluster::plan::own_stores::StartHold;
use crate::cluster::plan::pvc_expansion::SmallVolumes;
use crate::cluster::plan::rollout::RolloutHold;
use crate::cluster::plan::size::{SizePlan, SizeStep};
use crate::cluster::plan::size_input::member_seats;
use crate::cluster::plan::{Plan, origin, other_volumes, rollback};
use crate::k8s::conditions::{AVAILABLE, DEGRADED, Finding, Phase, QUORUM_LOST, READY, RECONCILING, STALLED};
use crate::k8s::diagnose::Obstacle;

mod agents;
mod clocks;
mod database;
mod defragmentation;
mod disks;
mod image;
mod lost;
mod placement;
mod silent;
#[cfg(test)]
mod tests;
mod trouble;
mod warnings;

/// The input of [`assess`].
#[derive(Debug, Clone)]
pub(crate) struct HealthInput<'a> {
    pub(crate) cluster: &'a DesiredCluster,
    pub(crate) plan: &'a SizePlan,
    pub(crate) pods: &'a [PodView],
    /// The stored status, with what the agents have published.
    pub(crate) status: &'a EtcdClusterStatus,
    /// The number of pods that have yet to be replaced.
    pub(crate) outdated: usize,
    /// Whether the pods have yet to be compared with the current StatefulSet, so that `outdated` is not reliable.
    pub(crate) unseen: bool,
    pub(crate) record_missing: bool,
    /// The parse error of a birth record that agents cannot read.
    pub(crate) record_damage: Option<String>,
    /// What keeps wanted pods from running, by seat.
    pub(crate) obstacles: &'a BTreeMap<u32, Obstacle>,
    /// The message about a refused eviction.
    pub(crate) refusal: Option<&'a str>,
    /// The message about what blocks the restore of a new cluster.
    pub(crate) awaited_snapshot: Option<&'a str>,
    /// What keeps a new cluster from starting empty.
    pub(crate) start_hold: Option<&'a StartHold>,
    /// The state of volumes that are smaller than the spec requests.
    pub(crate) small_volumes: Option<SmallVolumes>,
    /// The message about volumes that cannot be changed to match the spec.
    pub(crate) other_volumes: Option<String>,
    /// The message about pods that run another etcd version than the template specifies.
    pub(crate) mismatch: Option<String>,
    /// Why outdated pods are not evicted.
    pub(crate) hold: Option<&'a RolloutHold>,
    /// The message about a scale-down or hibernation that would cost data.
    pub(crate) size_hold: Option<&'a str>,
    /// The reason and the message of the `Healing` condition.
    pub(crate) healing: Option<&'a (Reason, String)>,
    /// The namespace from which the cluster's objects were copied.
    pub(crate) copied_from: Option<&'a str>,
    /// Whether the founder has yet to record the snapshot that it started from.
    pub(crate) unrecorded: bool,
}

/// A cluster's phase and conditions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Health {
    pub(crate) phase: Phase,
    /// The value of `status.reason`, if something is wrong.
    pub(crate) cause: Option<Reason>,
    pub(crate) findings: Vec<Finding>,
}

pub(crate) fn assess(input: &HealthInput<'_>) -> Health {
    if let Some(message) = input.earlier_data().or_else(|| input.cluster_lost()) {
        return lost(input, &message);
    }
    let quorum = input.quorum();
    let hindrances = input.hindrances();
    let progress = input.progress().map(|progress| input.unless_paused(progress));
    let progress = progress.map(|progress| progress.held_up_by(&hindrances));
    let trouble = input.trouble(quorum, progress.is_some());
    let cause = input.cause(trouble.as_ref());
    let stalled = trouble.as_ref().filter(|trouble| trouble.waits_for_user());
    let stalled = stalled.map(|trouble| Finding::new(STALLED, true, trouble.reason, trouble.message.clone()));
    let phase = input.phase(quorum, trouble.as_ref(), progress.as_ref());
    let lost = match quorum {
        Quorum::Ok => Finding::new(QUORUM_LOST, false, Reason::QuorumPresent, "The cluster has quorum."),
        Quorum::Lost => Finding::new(QUORUM_LOST, true, Reason::QuorumLost, input.lost_quorum()),
        Quorum::Unknown => Finding::new(
            QUORUM_LOST,
            None,
            Reason::Unknown,
            "No member has reported whether the cluster has quorum.",
        ),
    };
    let mut findings = vec![
        input.available(quorum),
        input.ready(quorum, trouble.as_ref(), progress.as_ref()),
        match progress {
            Some(progress) => {
                // kstatus treats a cluster as in progress if both `Reconciling` and `Stalled` are true.
                let goes_on = progress.reason != Reason::Paused && stalled.is_none();
                Finding::new(RECONCILING, goes_on, progress.reason, progress.message)
            }
            None => Finding::new(RECONCILING, false, Reason::Steady, input.plan.why.clone()),
        },
        match trouble {
            Some(trouble) => Finding::new(DEGRADED, true, trouble.reason, trouble.message),
            None => Finding::new(DEGRADED, false, Reason::AsExpected, "No problems detected."),
        },
        lost,
    ];
    findings.extend(stalled);
    findings.extend(input.warnings());
    Health { phase, cause, findings }
}

/// The health of a cluster that has lost every volume. Nothing happens until an administrator decides.
fn lost(input: &HealthInput<'_>, message: &str) -> Health {
    let finding = |kind, holds| Finding::new(kind, holds, Reason::ClusterLost, message);
    let mut findings = vec![
        finding(READY, false),
        finding(AVAILABLE, false),
        finding(RECONCILING, false),
        finding(DEGRADED, true),
        finding(QUORUM_LOST, true),
        finding(STALLED, true),
    ];
    findings.extend(input.warnings());
    Health {
        phase: Phase::Lost,
        cause: Some(Reason::ClusterLost),
        findings,
    }
}

struct Progress {
    phase: Phase,
    reason: Reason,
    message: String,
}

impl Progress {
    /// Appends the messages about what blocks this step, except those that its message already contains.
    fn held_up_by(mut self, sentences: &[String]) -> Self {
        for sentence in sentences {
            if !self.message.contains(sentence) {
                self.message = format!("{} {sentence}", self.message);
            }
        }
        self
    }
}

impl<'a> HealthInput<'a> {
    /// `set` is the current StatefulSet: the applied one, if it was just written.
    pub(crate) fn new(
        cluster: &'a DesiredCluster,
        observed: &'a ObservedCluster,
        published: &'a EtcdClusterStatus,
        plan: &'a Plan,
        set: Option<&StatefulSet>,
    ) -> Self {
        Self {
            cluster,
            plan: &plan.size,
            pods: &observed.pods,
            status: published,
            outdated: set.map_or(0, |set| plan.rollout.outdated(set)),
            unseen: set.is_some_and(|set| plan.rollout.is_unseen(set)),
            record_missing: plan.record == RecordStep::Missing,
            record_damage: observed.record.as_ref().and_then(damage),
            obstacles: &observed.obstacles,
            refusal: None,
            awaited_snapshot: None,
            start_hold: None,
            small_volumes: plan.expansion.small.clone(),
            other_volumes: set.and_then(|set| other_volumes::outdated(cluster, set)),
            mismatch: version::mismatch(observed, published),
            hold: plan.rollout.hold.as_ref(),
            size_hold: plan.size_hold.as_deref(),
            healing: plan.healing.report.as_ref(),
            copied_from: origin::copied_from(cluster, observed.record.as_ref()),
            unrecorded: super::origin::is_unrecorded(observed.record.as_ref()),
        }
    }

    fn names(&self) -> &Names {
        &self.cluster.spec.names
    }

    /// Quorum is lost only if no seat sees one, because a partitioned member does not speak for the others. A seat
    /// counts as seeing a quorum only while its pod is ready: otherwise its entry may be from the previous pod.
    fn quorum(&self) -> Quorum {
        let views: Vec<Quorum> = self
            .current_seats()
            .filter(|seat| seat.quorum == Quorum::Lost || self.is_ready(seat))
            .map(|seat| seat.quorum)
            .collect();
        [Quorum::Ok, Quorum::Lost]
            .into_iter()
            .find(|view| views.contains(view))
            .unwrap_or(Quorum::Unknown)
    }

    /// Whether the seat's pod is ready. If not, the seat's entry may be stale.
    fn is_ready(&self, seat: &SeatStatus) -> bool {
        self.pods.iter().any(|pod| pod.name == seat.name && pod.ready)
    }

    /// The entries of seats that have a pod and are within the planned replicas. The other entries are stale.
    /// They come in the order of the pods, because the status has them in the order in which the agents first wrote.
    fn current_seats(&self) -> impl Iterator<Item = &SeatStatus> {
        let staying = self.pods.iter().filter(|pod| pod.seat < self.plan.replicas);
        staying.filter_map(|pod| self.status.seats.iter().find(|seat| seat.name == pod.name))
    }

    /// The value of `status.phase`. The worst state takes precedence.
    fn phase(&self, quorum: Quorum, trouble: Option<&Trouble>, progress: Option<&Progress>) -> Phase {
        let paused = self.cluster.spec.paused;
        match (trouble, progress) {
            (None, _) if paused => Phase::Paused,
            _ if self.sleeps() => Phase::Hibernated,
            _ if quorum == Quorum::Lost && (paused || self.plan.step != SizeStep::Rescue) => Phase::QuorumLost,
            (Some(_), _) if paused => Phase::Degraded,
            (_, Some(progress)) => progress.phase,
            (Some(_), None) => Phase::Degraded,
            (None, None) => Phase::Ready,
        }
    }

    /// Whether hibernation is complete.
    fn sleeps(&self) -> bool {
        self.plan.size == 0 && self.plan.step == SizeStep::Keep && self.pods.is_empty()
    }

    /// Marks a step of the operator as waiting if `spec.paused` is set. The agents' steps continue.
    fn unless_paused(&self, progress: Progress) -> Progress {
        let operators = self.plan.step != SizeStep::Keep || progress.reason == Reason::Updating;
        if !self.cluster.spec.paused || !operators {
            return progress;
        }
        Progress {
            phase: Phase::Paused,
            reason: Reason::Paused,
            message: format!("On hold because spec.paused is true: {}", progress.message),
        }
    }

    /// The `Available` condition: whether clients are served.
    fn available(&self, quorum: Quorum) -> Finding {
        let finding = |holds, reason, message: &str| Finding::new(AVAILABLE, holds, reason, message);
        match quorum {
            _ if self.sleeps() => finding(Some(false), Reason::Hibernated, "The cluster is hibernated."),
            _ if self.is_raised("CORRUPT") => finding(
                Some(false),
                Reason::MembersDiffer,
                "etcd is rejecting requests (alarm CORRUPT).",
            ),
            Quorum::Ok => finding(Some(true), Reason::QuorumPresent, "A quorum of members is serving."),
            Quorum::Lost => finding(Some(false), Reason::QuorumLost, "The cluster has no quorum."),
            Quorum::Unknown => finding(
                None,
                Reason::Unknown,
                "No member has reported whether the cluster has quorum.",
            ),
        }
    }

    /// The `Ready` condition. Trouble takes precedence over progress, because it may be what blocks the progress. A
    /// hibernated cluster is ready, because it matches its spec.
    fn ready(&self, quorum: Quorum, trouble: Option<&Trouble>, progress: Option<&Progress>) -> Finding {
        let finding = |reason, message: &str| Finding::new(READY, false, reason, message);
        match (trouble, progress) {
            (_, None) if self.sleeps() => {
                let data = match self.cluster.spec.pvc {
                    Some(_) => "The cluster has no pods. All its data is retained.",
                    None => "The cluster has no pods. Its storage is ephemeral, so its data was deleted.",
                };
                let next = self.cluster.versions.next.iter().map(String::as_str);
                let message: Vec<&str> = std::iter::once(data).chain(next).collect();
                Finding::new(READY, true, Reason::Hibernated, message.join(" "))
            }
            _ if quorum == Quorum::Lost => finding(Reason::QuorumLost, &self.lost_quorum()),
            (Some(trouble), _) => match &self.cluster.versions.next {
                // The spec may already correct the trouble, but it waits for a version change.
                Some(next) => {
                    let version = self.cluster.spec.version;
                    let message = format!(
                        "{} {next} Until then, pods keep their current image and options. To change those, set \
                         spec.version to {version}.",
                        trouble.message
                    );
                    finding(trouble.reason, &message)
                }
                None => finding(trouble.reason, &trouble.message),
            },
            (None, Some(progress)) => finding(progress.reason, &progress.message),
            (None, None) => {
                let all_ready = match self.plan.size {
                    1 => "The only member is a ready voter.".to_owned(),
                    size => format!("All {size} members are ready voters."),
                };
                Finding::new(READY, true, Reason::MembersReady, all_ready)
            }
        }
    }

    fn progress(&self) -> Option<Progress> {
        if let Some((reason, message)) = rollback::progress(self.status) {
            let phase = Phase::Updating;
            return Some(Progress { phase, reason, message });
        }
        let (phase, reason) = match self.plan.step {
            SizeStep::Create => (Phase::Creating, Reason::Creating),
            SizeStep::Grow => (Phase::Growing, Reason::Growing),
            SizeStep::AnnounceShrink | SizeStep::AwaitMembers | SizeStep::Lower => {
                (Phase::Shrinking, Reason::Shrinking)
            }
            SizeStep::AwaitReady => (Phase::ShrinkWaiting, Reason::ShrinkWaiting),
            SizeStep::Hibernate => (Phase::Hibernating, Reason::Hibernating),
            SizeStep::Wake => (Phase::Waking, Reason::Waking),
            SizeStep::Rescue => (Phase::Rescuing, Reason::Rescuing),
            SizeStep::Keep => return self.settling().or_else(|| self.defragmentation()),
        };
        Some(Progress {
            phase,
            reason,
            message: self.plan.why.clone(),
        })
    }

    /// The progress of the pods and members once the StatefulSet has the right replicas.
    fn settling(&self) -> Option<Progress> {
        if self.plan.size == 0 {
            return (!self.pods.is_empty()).then(|| Progress {
                phase: Phase::Hibernating,
                reason: Reason::Hibernating,
                message: format!("Pods are terminating; no member is removed.{}", self.stuck_pods()),
            });
        }
        if self.status.cluster_id.is_none() || self.unrecorded {
            return Some(Progress {
                phase: Phase::Creating,
                reason: Reason::Creating,
                message: self.waiting_seats(),
            });
        }
        let voters: BTreeSet<u32> = self.seats_of(|member| member.role == Role::Voter && member.started);
        if let Some(seat) = (0..self.plan.size).find(|seat| !voters.contains(seat)) {
            let message = self
                .seat_sentence(seat)
                .unwrap_or_else(|| format!("{} is about to join.", self.names().pod(seat)));
            let message = match self.cluster.revert_downgrade(self.status) {
                Some(advice) => format!("{}. {advice}", message.trim_end_matches('.')),
                None => message,
            };
            return Some(Progress {
                phase: Phase::Joining,
                reason: Reason::Joining,
                message,
            });
        }
        let extra = self.status.members.len().saturating_sub(self.plan.size as usize);
        let extra = extra.saturating_sub(origin::old_members(self.cluster, self.status));
        if extra > 0 {
            let message = format!(
                "The member list still has {extra} more than the desired {}.",
                self.plan.size
            );
            return Some(Progress {
                phase: Phase::Leaving,
                reason: Reason::Leaving,
                message,
            });
        }
        let replaced = (self.outdated > 0).then(|| {
            let follows = self.cluster.spec.size < self.plan.size && self.size_hold.is_none();
            let then = if follows { " The scale-down follows." } else { "" };
            format!(
                "{} of {} pods are waiting to be replaced, one at a time.{then}",
                self.outdated, self.plan.size
            )
        });
        let unseen = self
            .unseen
            .then(|| "Waiting for Kubernetes to observe the StatefulSet update.".to_owned());
        let replaced = replaced.or(unseen);
        let (upgrade, switch) = (self.cluster.versions.next.clone(), self.cluster.switch.waits.clone());
        let sentences = replaced
            .into_iter()
            .chain(upgrade)
            .chain(self.held_growth())
            .chain(switch);
        let sentences: Vec<String> = sentences.chain(self.awaited_auth()).collect();
        (!sentences.is_empty()).then(|| Progress {
            phase: Phase::Updating,
            reason: Reason::Updating,
            message: sentences.join(" "),
        })
    }

    /// The message about a scale-up that waits during a downgrade, until etcd lets members join.
    fn held_growth(&self) -> Option<String> {
        let (size, version) = (self.cluster.spec.size, self.cluster.spec.version);
        let held = self.cluster.versions.holds_growth && size > self.plan.size;
        held.then(|| {
            format!(
                "The cluster scales up to {size} members once the first member runs {version}. Until then, etcd \
                 rejects new members."
            )
        })
    }

    /// The message about authentication that the agents are about to enable or disable.
    fn awaited_auth(&self) -> Option<String> {
        let wanted = self
            .cluster
            .spec
            .auth
            .filter(|_| self.cluster.spec.awaits_auth(self.status))?;
        let turned = if wanted { "on" } else { "off" };
        let sentence = format!("The leader's agent is turning etcd authentication {turned}.");
        self.unsettled_auth().is_none().then_some(sentence)
    }

    fn unready(&self) -> Vec<u32> {
        let ready = ready_seats(self.pods);
        (0..self.plan.size).filter(|seat| !ready.contains(seat)).collect()
    }

    fn seats_of(&self, which: impl Fn(&&MemberStatus) -> bool) -> BTreeSet<u32> {
        member_seats(self.names(), self.status.members.iter().filter(which))
    }
}
