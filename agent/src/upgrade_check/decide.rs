//! Decides whether a cluster of the etcd chart can take a change. Pure.

use std::collections::BTreeMap;

use clap::Args;
use k8s_openapi::api::core::v1::Pod;
use muster_api::gate::{Act, Copies, Facts, Holders, Permit, PodFacts, PvcFacts};
use muster_api::protocol::birth::{BirthRecord, Founding, key};
use muster_api::protocol::status_report::{Quorum, SeatPhase, StatusReport};
use muster_api::values::flags::{self, Target, allowed};
use muster_api::values::version::{MinorVersion, Version};
use muster_api::{EtcdClusterStatus, Names};

use muster_api::reasons::cure::Installer;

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
    /// The data is in the pods.
    #[arg(long)]
    pub(super) ephemeral: bool,
    /// The new pods use TLS.
    #[arg(long)]
    pub(super) tls: bool,
    /// The new pods have root's password.
    #[arg(long)]
    pub(super) password: bool,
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
}

/// The StatefulSet.
#[derive(Debug, Clone, Default)]
pub(super) struct FoundSet {
    pub(super) replicas: u32,
    /// Whether an EtcdCluster owns it.
    pub(super) is_operated: bool,
    /// Whether another field manager has changed the pod spec. Helm would revert that, even if the digest is the same.
    pub(super) is_edited: bool,
    pub(super) uid: String,
    /// The digests that the last release wrote.
    pub(super) template: Option<String>,
    pub(super) storage: Option<String>,
    /// The revision that all pods last had, and that of the template.
    pub(super) current_revision: Option<String>,
    pub(super) update_revision: Option<String>,
}

/// A seat's pod.
#[derive(Debug, Clone, Default)]
pub(super) struct FoundPod {
    pub(super) facts: PodFacts,
    pub(super) revision: Option<String>,
    /// Whether the etcd container is not running, or has exited recently.
    pub(super) fails: bool,
    /// Whether the agent container is reported as running but does not respond, as on a lost node.
    pub(super) is_unreachable: bool,
    /// The etcd version in its image's tag.
    pub(super) version: Option<Version>,
    pub(super) has_password: bool,
    /// `None` if its agent does not respond.
    pub(super) report: Option<StatusReport>,
}

impl FoundPod {
    fn has_leader(&self) -> bool {
        self.report.as_ref().is_some_and(|report| report.quorum == Quorum::Ok)
    }
}

/// Why the change must not be made, as a clause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Refusal {
    /// It may become possible within moments.
    Unhealthy(String),
    /// It costs the quorum or data, which an administrator may accept.
    Risky(String),
    /// It cannot work.
    Impossible(String),
}

/// # Errors
/// The first reason against the change.
pub(super) fn decide(names: &Names, found: &Found, change: &Change) -> Result<(), Refusal> {
    found.fits(names, change).map_err(Refusal::Impossible)?;
    found.takes_version(change)?;
    let replicas = found.replicas();
    let serves = found.pods.values().any(|pod| pod.facts.ready);
    let is_stuck = found.is_stuck(change);
    // A new StatefulSet does not adopt a terminating pod, and creates no later one while that has its name.
    if let Some((seat, _)) = found.pods.iter().find(|(_, pod)| is_stuck && pod.facts.terminating) {
        let cause = format!(
            "{} is terminating (if its node is lost for good, delete that Node)",
            names.pod(*seat)
        );
        return Err(Refusal::Unhealthy(cause));
    }
    // A cluster that is hibernated, or has never started, has nothing to lose.
    if replicas == 0 || !(found.is_formed() || serves || is_stuck && !found.is_new()) {
        return Ok(());
    }
    if change.replicas == 0 {
        let cost = match change.ephemeral {
            true => "deletes the data, because persistence is disabled",
            false => "stops all members",
        };
        return Err(Refusal::Risky(format!("replicaCount 0 {cost}")));
    }
    if !change.password
        && found
            .pods
            .values()
            .any(|pod| pod.has_password && (pod.facts.ready || !serves))
    {
        return Err(Refusal::Risky(
            "authentication would stay enabled, and the agents would have no password: keep auth.rbac.create, or run \
             `etcdctl --user root:PASSWORD auth disable` after the upgrade"
                .into(),
        ));
    }
    let rolls = found.rolls(change);
    let replaces = found.replaces_pods(change);
    // A parent chart must be able to ship its own changes while a member is down.
    if !replaces && change.replicas == replicas {
        return Ok(());
    }
    let replaced = if replaces && change.replicas == replicas && found.is_stalled(names) {
        // Kubernetes continues with the next pod only when this one is ready.
        replicas - 1..replicas
    } else if is_stuck && change.replicas == replicas {
        // There is no quorum left to lose, and the release may fix the outage.
        found.keeps_minor_version(change)?;
        0..replicas
    } else {
        found.is_healthy(names).map_err(Refusal::Unhealthy)?;
        0..if replaces { replicas } else { 0 }
    };
    if rolls && change.replicas < replicas {
        return Err(Refusal::Risky(format!(
            "going from {replicas} members to {} while pods are replaced could cost the quorum: change replicaCount in \
             an upgrade of its own",
            change.replicas
        )));
    }
    let resize = Act::Resize {
        replicas: change.replicas,
        wanted: change.replicas,
    };
    found.permits(names, change, replaced.map(Act::EndPod).chain([resize]))
}

/// The pods to delete for a change that [`decide`] has allowed. `None` if Kubernetes can roll it out, or if deleting
/// them would lose data.
pub(super) fn pods_to_restart(names: &Names, found: &Found, change: &Change) -> Option<Vec<Permit<Pod>>> {
    if change.ephemeral || !found.is_stuck(change) {
        return None;
    }
    let copies = found.copies(names, change.ephemeral);
    // A pod on a lost node would never finish terminating. The new StatefulSet adopts it.
    let reachable = found.pods.iter().filter(|(_, pod)| !pod.is_unreachable);
    reachable
        .map(|(seat, _)| copies.permit(Act::EndPod(*seat)).ok()?.pod)
        .collect()
}

impl Found {
    /// Whether the release may replace the pods: it changes their template, or Helm reverts somebody's edit of it.
    fn replaces_pods(&self, change: &Change) -> bool {
        self.rolls(change) || self.set.as_ref().is_some_and(|set| set.is_edited)
    }

    /// Whether the release changes the pod template.
    fn rolls(&self, change: &Change) -> bool {
        self.set.as_ref().and_then(|set| set.template.as_ref()) != Some(&change.template)
    }

    /// The current replicas. Pods can outlive their StatefulSet.
    fn replicas(&self) -> u32 {
        let staying = self.pods.iter().filter(|(_, pod)| !pod.facts.terminating);
        let of_pods = || staying.map(|(seat, _)| seat + 1).max().unwrap_or(0);
        self.set.as_ref().map_or_else(of_pods, |set| set.replicas)
    }

    fn is_formed(&self) -> bool {
        (self.record.as_ref()).is_some_and(|it| matches!(it.effective().phase, Founding::Formed(_)))
    }

    /// Whether the cluster awaits its first start, and not that of a recovery or an adoption.
    fn is_new(&self) -> bool {
        !self.is_formed() && self.record.as_ref().is_some_and(|it| it.predecessors.is_empty())
    }

    /// Whether no member serves, and a rolling update would not reach the failing pods.
    fn is_stuck(&self, change: &Change) -> bool {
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

    /// Checks that some pod has the new minor version. Members that are down do not report which versions can read their data.
    fn keeps_minor_version(&self, change: &Change) -> Result<(), Refusal> {
        let wanted = change.etcd_version.minor_version();
        match self
            .pods
            .values()
            .filter_map(|pod| pod.version)
            .any(|it| it.minor_version() == wanted)
        {
            true => Ok(()),
            false => Err(Refusal::Risky(format!(
                "the cluster is down: keep image.tag for now, and go to etcd {wanted} once it serves"
            ))),
        }
    }

    /// Checks what does not depend on the cluster's health.
    fn fits(&self, names: &Names, change: &Change) -> Result<(), String> {
        if self.set.as_ref().is_some_and(|set| set.is_operated) {
            return Err(format!(
                "the operator runs {names} now: edit its EtcdCluster, and remove the chart from the release"
            ));
        }
        if self.is_foreign {
            return Err(format!(
                "StatefulSet {names} or its pods belong to another chart. To keep their data, follow \
                 docs/guides/migration-from-helm.md"
            ));
        }
        if let Some(record) = self.record.as_ref().filter(|it| it.effective().cluster_id().is_some()) {
            if record.transport.has_tls() != change.tls {
                return Err(
                    "the members would not reach each other after a switch to or from TLS: keep tls.mode, or \
                            hand the cluster to the operator, which switches online"
                        .into(),
                );
            }
            if record.unknown.get(key::PEER_SERVICE) != Some(&names.peer_service()) {
                return Err(format!(
                    "the data of {names} has member URLs without the Service {}: run it with an EtcdCluster or with the \
                     manifest that created it",
                    names.peer_service()
                ));
            }
        }
        if (self.set.as_ref()).is_some_and(|set| set.storage.as_ref() != Some(&change.storage)) {
            return Err(
                "persistence cannot change, because a StatefulSet's PVC template is immutable: revert it, or see \
                        \"Grow the volumes\" in docs/guides/etcd-chart.md"
                    .into(),
            );
        }
        let (version, upstream) = (change.etcd_version, change.upstream);
        version.supported().map_err(|error| error.to_string())?;
        allowed::check_for(version, &change.options).map_err(|error| error.message(Installer::Chart))?;
        flags::check(Target { version, upstream }, &change.options, &[])
            .map_err(|error| error.message(Installer::Chart))
    }

    /// Checks that every running member can go to the new version.
    fn takes_version(&self, change: &Change) -> Result<(), Refusal> {
        let wanted = change.etcd_version;
        let reports = || self.pods.values().filter_map(|pod| pod.report.as_ref());
        let versions = reports().filter_map(|report| report.version.parse::<Version>().ok());
        // The data has the oldest member's version, so a partial upgrade can still be rolled back.
        let Some(oldest) = versions.min() else { return Ok(()) };
        wanted.follows(oldest).map_err(|error| {
            Refusal::Risky(match wanted.minor_version() < oldest.minor_version() {
                true => format!("etcd {wanted} cannot read the data of {oldest}: only the operator can downgrade"),
                false => error.to_string(),
            })
        })?;
        let has_old_log = |report: &&StatusReport| report.log_version.as_deref() == Some("3.5");
        match reports().find(has_old_log) {
            Some(report) if wanted.minor_version() > MinorVersion(3, 6) => Err(Refusal::Risky(format!(
                "etcd {wanted} would crash on the etcd 3.5 log entries of {}: wait a few minutes for its agent to clear them",
                report.pod
            ))),
            _ => Ok(()),
        }
    }

    /// Checks that exactly the present replicas are ready voters, and that no rollout is under way.
    fn is_healthy(&self, names: &Names) -> Result<(), String> {
        let replicas = self.replicas();
        (0..replicas).try_for_each(|seat| self.serves(names, seat))?;
        let wanted = self.set.as_ref().and_then(|set| set.update_revision.as_ref());
        for (seat, pod) in &self.pods {
            if *seat >= replicas {
                return Err(format!("{} is still leaving", names.pod(*seat)));
            }
            if wanted.is_some() && pod.revision.as_ref() != wanted {
                return Err(format!("a rollout has yet to replace {}", names.pod(*seat)));
            }
        }
        Ok(())
    }

    /// Checks that a seat's pod is a ready voter among as many voters as there are replicas.
    fn serves(&self, names: &Names, seat: u32) -> Result<(), String> {
        let Some(FoundPod { facts, report, .. }) = self.pods.get(&seat) else {
            return Err(format!("{} does not exist", names.pod(seat)));
        };
        let problem = match report {
            _ if facts.terminating => "is terminating".to_owned(),
            None if facts.ready => "has an agent that does not respond on port 2382".to_owned(),
            None => "is not ready".to_owned(),
            Some(report) if !facts.ready || report.phase != SeatPhase::Voter || report.quorum != Quorum::Ok => {
                format!("is not a ready voter ({})", report.why)
            }
            Some(report) if report.voters != self.replicas() => {
                format!(
                    "sees {} voters, but there are {} replicas",
                    report.voters,
                    self.replicas()
                )
            }
            Some(_) => return Ok(()),
        };
        Err(format!("{} {problem}", names.pod(seat)))
    }

    /// Whether a rollout has stopped at its first pod, and the others are unharmed. The next rollout replaces that pod first,
    /// which is how a bad setting is corrected.
    fn is_stalled(&self, names: &Names) -> bool {
        let Some(set) = self
            .set
            .as_ref()
            .filter(|set| set.current_revision != set.update_revision)
        else {
            return false;
        };
        let first = set.replicas - 1;
        let is_old = |seat| {
            self.pods
                .get(&seat)
                .is_some_and(|pod| pod.revision != set.update_revision)
        };
        // One of two members has no quorum, and so is not ready.
        let is_unharmed = |seat| is_old(seat) && (set.replicas == 2 || self.serves(names, seat).is_ok());
        !is_old(first) && self.serves(names, first).is_err() && (0..first).all(is_unharmed)
    }

    /// The copies of the data, for the gate.
    fn copies(&self, names: &Names, ephemeral: bool) -> Copies {
        let facts = |(seat, pod): (&u32, &FoundPod)| {
            let has_leader = pod.has_leader();
            (
                *seat,
                PodFacts {
                    has_leader,
                    ..pod.facts.clone()
                },
            )
        };
        Copies::new(&Facts {
            names,
            status: &EtcdClusterStatus::default(),
            ephemeral,
            replicas: self.replicas(),
            holders: Holders::Any,
            superseded: false,
            pods: self.pods.iter().map(facts).collect(),
            pvcs: self.pvcs.clone(),
        })
    }

    /// Checks that the gate permits each action.
    fn permits(&self, names: &Names, change: &Change, mut acts: impl Iterator<Item = Act>) -> Result<(), Refusal> {
        let copies = self.copies(names, change.ephemeral);
        let Some(hold) = acts.find_map(|act| copies.permit(act).err()) else {
            return Ok(());
        };
        let source = match change.ephemeral {
            true => "persistence is disabled, so a pod's data ends with it",
            false => "a PVC is being deleted, so its data ends with its pod",
        };
        Err(Refusal::Risky(format!("{source}, and {}", copies.cause(&hold))))
    }
}
