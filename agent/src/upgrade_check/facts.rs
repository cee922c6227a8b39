//! What the check knows: the release that Helm is about to apply, and the cluster as it is.

use std::collections::BTreeMap;
use std::net::IpAddr;

use clap::Args;
use muster_api::gate::{PodFacts, PvcFacts};
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_api::protocol::status_report::{Quorum, SeatPhase, StatusReport};
use muster_api::values::version::Version;
use muster_api::{Names, Reason};

use super::volumes::PvcSpec;

/// The release that Helm is about to apply.
#[derive(Debug, Clone, Args)]
pub(super) struct Change {
    /// The new number of members.
    #[arg(long)]
    pub(super) replicas: u32,
    /// Digest of the new pod template.
    #[arg(long)]
    pub(super) template: String,
    /// Digest of the new PVC template.
    #[arg(long)]
    pub(super) storage: String,
    /// The spec of the new PVC template, as JSON.
    #[arg(long, env = "MUSTER_PVC_SPEC")]
    pub(super) pvc_spec: Option<PvcSpec>,
    /// The data is in the pods.
    #[arg(long)]
    pub(super) ephemeral: bool,
    /// The new pods use TLS.
    #[arg(long)]
    pub(super) tls: bool,
    /// Their certificates come from the chart's own CA.
    #[arg(long, env = "MUSTER_OWN_CA")]
    pub(super) own_ca: bool,
    /// The new pods ask clients for no certificate.
    #[arg(long, env = "MUSTER_PASSWORD_ONLY")]
    pub(super) password_only: bool,
    /// The new pods have root's password.
    #[arg(long)]
    pub(super) password: bool,
    /// The release has no NetworkPolicy, although its values do not turn that off.
    #[arg(long, env = "MUSTER_DROPS_POLICY")]
    pub(super) drops_policy: bool,
    /// The new etcd version.
    #[arg(long)]
    pub(super) etcd_version: Version,
    /// The image is the etcd project's own.
    #[arg(long)]
    pub(super) upstream: bool,
    /// A flag of the new etcd.
    #[arg(long = "etcd-option", allow_hyphen_values = true)]
    pub(super) options: Vec<String>,
}

/// The objects with the cluster's names.
#[derive(Debug, Clone, Default)]
pub(super) struct Found {
    pub(super) set: Option<FoundSet>,
    /// Whether the StatefulSet or a pod lacks the cluster's label.
    pub(super) is_foreign: bool,
    pub(super) record: Option<BirthRecord>,
    pub(super) pods: BTreeMap<u32, FoundPod>,
    pub(super) pvcs: BTreeMap<u32, PvcFacts>,
    /// The specs of the PVCs that have a volume.
    pub(super) bound_pvcs: BTreeMap<u32, PvcSpec>,
    pub(super) lockout: Option<Lockout>,
    /// Whether the release would delete a NetworkPolicy that admits all clients.
    pub(super) loses_policy: bool,
    /// Whether a rollout deletes all outdated pods that are not ready at once, as it does from Kubernetes 1.37 on.
    pub(super) replaces_unready: bool,
}

/// Why the new pods, or their clients, could not log in to etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lockout {
    /// They would lack the password in another chart's Secret.
    LosesSecret,
    /// Their password is empty, or is not text.
    NoPassword,
    /// Their password is longer than etcd can hash.
    TooLong,
    /// etcd rejects their password, and the previous one too.
    Rejected,
    /// Their certificates are left from an earlier release, whose CA is gone.
    LostCa,
}

/// The StatefulSet.
#[derive(Debug, Clone, Default)]
pub(super) struct FoundSet {
    pub(super) replicas: u32,
    /// Whether an EtcdCluster owns it.
    pub(super) is_operated: bool,
    /// Whether it has a manual change that Helm may revert, which would replace the pods even if the digest is the same.
    pub(super) is_edited: bool,
    /// Whether its certificates come from the chart's own CA.
    pub(super) has_own_ca: bool,
    pub(super) uid: String,
    /// The name of its Helm release. `None` if another tool applies the chart.
    pub(super) release: Option<String>,
    /// The lowest seat that a rollout replaces. With `OnDelete` it is above every seat.
    pub(super) partition: u32,
    /// The digests that the last release wrote.
    pub(super) template: Option<String>,
    pub(super) storage: Option<String>,
    /// `None` without persistence.
    pub(super) pvc_spec: Option<PvcSpec>,
    /// The revision that all pods last had, and the one that Kubernetes rolls out, if it does.
    pub(super) current_revision: Option<String>,
    pub(super) update_revision: Option<String>,
}

/// A seat's pod.
#[derive(Debug, Clone, Default)]
pub(super) struct FoundPod {
    /// Here `ready` is about etcd, which serves even if a user's sidecar fails.
    pub(super) facts: PodFacts,
    /// Whether the whole pod is ready, for which a rollout waits.
    pub(super) is_available: bool,
    pub(super) revision: Option<String>,
    /// Whether the etcd container is not running, or has exited recently.
    pub(super) fails: bool,
    /// Whether the etcd container has never started.
    pub(super) never_ran: bool,
    /// Whether the agent container is reported as running but does not respond, as on a lost node.
    pub(super) is_unreachable: bool,
    /// The etcd version in its image's tag.
    pub(super) version: Option<Version>,
    pub(super) has_password: bool,
    /// Whether its data is in an emptyDir.
    pub(super) is_ephemeral: bool,
    pub(super) address: Option<IpAddr>,
    /// `None` if its agent does not respond.
    pub(super) report: Option<StatusReport>,
}

impl FoundPod {
    /// Whether the pod has a node, but its agent has not started.
    pub(super) fn awaits_agent(&self) -> bool {
        self.facts.scheduled && self.report.is_none() && !self.is_unreachable
    }

    pub(super) fn votes(&self) -> bool {
        self.report
            .as_ref()
            .is_some_and(|report| report.phase == SeatPhase::Voter)
    }

    pub(super) fn has_leader(&self) -> bool {
        self.report.as_ref().is_some_and(|report| report.quorum == Quorum::Ok)
    }
}

impl Found {
    /// Whether the release may replace the pods: it changes their template, or Helm reverts somebody's edit of it.
    pub(super) fn replaces_pods(&self, change: &Change) -> bool {
        self.rolls(change) || self.set.as_ref().is_some_and(|set| set.is_edited)
    }

    /// Whether the release changes the pod template.
    pub(super) fn rolls(&self, change: &Change) -> bool {
        self.set.as_ref().and_then(|set| set.template.as_ref()) != Some(&change.template)
    }

    /// The current replicas. Pods can outlive their StatefulSet, and voters their pods.
    pub(super) fn replicas(&self) -> u32 {
        let staying = self.pods.iter().filter(|(_, pod)| !pod.facts.terminating);
        let voters = self.serving().filter_map(|pod| Some(pod.report.as_ref()?.voters));
        let of_pods = || staying.map(|(seat, _)| seat + 1).chain(voters).max().unwrap_or(0);
        self.set.as_ref().map_or_else(of_pods, |set| set.replicas)
    }

    pub(super) fn is_formed(&self) -> bool {
        (self.record.as_ref()).is_some_and(|it| matches!(it.effective().phase, Founding::Formed(_)))
    }

    /// Whether the cluster awaits its first start, and not that of a recovery or an adoption.
    pub(super) fn is_new(&self) -> bool {
        !self.is_formed() && self.record.as_ref().is_some_and(|it| it.predecessors.is_empty())
    }

    /// Whether no member serves, and a rolling update would not reach the failing pods.
    pub(super) fn is_stuck(&self, change: &Change) -> bool {
        let is_down = !self.pods.values().any(|pod| pod.facts.ready || pod.has_leader());
        let sound = self
            .pods
            .values()
            .filter(|pod| !pod.fails && !pod.is_unreachable)
            .count();
        let is_blocked = match self.record.as_ref().map(|it| &it.phase) {
            _ if self.is_new() => true,
            Some(Founding::Claimed(claim)) => self.pods.get(&claim.seat).is_some_and(|founder| founder.fails),
            // An election alone also leaves no member ready.
            _ => 2 * sound <= self.replicas() as usize && self.pods.values().any(|pod| pod.fails),
        };
        self.replicas() > 0 && !self.pods.is_empty() && self.replaces_pods(change) && is_down && is_blocked
    }

    /// Whether a seat's member is a ready voter with a leader.
    pub(super) fn serves(&self, seat: u32) -> bool {
        let is_up = |pod: &FoundPod| pod.facts.ready && !pod.facts.terminating && pod.has_leader();
        self.pods.get(&seat).is_some_and(|pod| is_up(pod) && pod.votes())
    }

    /// Whether the pods have not all reached the last release's template.
    pub(super) fn has_unfinished_rollout(&self) -> bool {
        let wanted = self.set.as_ref().and_then(|set| set.update_revision.as_ref());
        wanted.is_some() && self.pods.values().any(|pod| pod.revision.as_ref() != wanted)
    }

    /// The seats below `kept` whose pods a rollout would delete at once, highest first.
    pub(super) fn replaced_at_once(&self, kept: u32) -> Vec<u32> {
        let is_unready = |seat: &u32| self.replaces_unready && self.pods.get(seat).is_some_and(|pod| !pod.is_available);
        (0..kept).rev().filter(is_unready).collect()
    }

    /// The seat that does not serve because it is being defragmented.
    pub(super) fn defragmenting(&self) -> Option<u32> {
        let says_so = |pod: &FoundPod| {
            pod.report
                .iter()
                .any(|report| report.reason == Reason::Defragmenting.name())
        };
        let (seat, _) = self
            .pods
            .iter()
            .find(|(seat, pod)| says_so(pod) && !self.serves(**seat))?;
        Some(*seat)
    }

    pub(super) fn serving(&self) -> impl Iterator<Item = &FoundPod> {
        self.pods
            .iter()
            .filter(|(seat, _)| self.serves(**seat))
            .map(|(_, pod)| pod)
    }

    /// Whether the release replaces agents that can log in. They keep etcd's present password only in memory.
    pub(super) fn risks_login(&self, change: &Change) -> bool {
        let is_locked_out = |report: &StatusReport| report.locked_out;
        let can_log_in = |pod: &FoundPod| pod.has_password && !pod.report.as_ref().is_some_and(is_locked_out);
        self.replaces_pods(change) && self.serving().any(can_log_in)
    }

    /// Whether the PVCs are those of another chart, whose StatefulSet may be deleted already.
    pub(super) fn has_foreign_data(&self) -> bool {
        self.record.is_none() && !self.pvcs.is_empty() && (self.is_foreign || self.set.is_none())
    }

    /// Why a seat does not serve, as a clause.
    pub(super) fn problem(&self, names: &Names, seat: u32) -> String {
        let problem = match self.pods.get(&seat).map(|pod| (&pod.facts, &pod.report)) {
            None => "does not exist",
            Some((facts, _)) if facts.terminating => "is terminating",
            Some((facts, _)) if !facts.scheduled => "has no node",
            Some((facts, None)) if facts.ready => {
                "has an agent that does not respond on port 2382 (a NetworkPolicy must admit the check's pod there: see \
                 docs/guides/network-policy.md)"
            }
            Some((_, None)) => "is not ready",
            Some((_, Some(report))) => &format!("is not a ready voter ({})", report.why),
        };
        format!("{} {problem}", names.pod(seat))
    }

    pub(super) fn is_available(&self, seat: u32) -> bool {
        self.pods.get(&seat).is_some_and(|pod| pod.is_available)
    }

    /// The lowest seat that a rollout replaces.
    pub(super) fn partition(&self) -> u32 {
        self.set.as_ref().map_or(0, |set| set.partition)
    }

    /// Whether the present rollout has yet to replace a seat's pod.
    pub(super) fn is_outdated(&self, seat: u32) -> bool {
        let wanted = self.set.as_ref().and_then(|set| set.update_revision.as_ref());
        let differs = |pod: &FoundPod| wanted.is_some() && pod.revision.as_ref() != wanted;
        seat >= self.partition() && self.pods.get(&seat).is_some_and(differs)
    }

    /// Whether no pod shows which version has run: there is none, or a rollout has replaced them all without ever finishing.
    pub(super) fn is_untried(&self) -> bool {
        let set = self
            .set
            .as_ref()
            .filter(|set| set.replicas == 1 || self.replaces_unready);
        self.pods
            .values()
            .all(|pod| set.is_some_and(|set| pod.revision != set.current_revision))
    }
}
