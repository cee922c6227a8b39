//! Decides whether a change leaves the quorum and the copies of the data no worse off. Pure.
//!
//! The cluster need not be healthy, because the change may be its repair.

use std::collections::BTreeMap;
use std::ops::Range;

use k8s_openapi::api::core::v1::Pod;
use muster_api::gate::{Act, Copies, Facts, Holders, Permit};
use muster_api::protocol::birth::key;
use muster_api::protocol::status_report::StatusReport;
use muster_api::reasons::cure::{Cure, Installer, VolumeChanges};
use muster_api::values::flags::{self, Target, allowed};
use muster_api::values::version::{MinorVersion, Version};
use muster_api::{EtcdClusterStatus, Names};

use super::facts::{Change, Found, FoundPod, Lockout};
use super::refusal::Kind::{Impossible, Risky, Unhealthy};
use super::refusal::Refusal;
use super::volumes;
use super::votes::Votes;

/// # Errors
/// The first reason against the change.
pub(super) fn decide(names: &Names, found: &Found, change: &Change) -> Result<(), Refusal> {
    check(names, found, change).map_err(|refusal| match found.defragmenting() {
        // The member returns by itself, and the cure for a failing one would delete its pod.
        Some(seat) if refusal.kind == Unhealthy => Unhealthy.because(format!(
            "{} is being defragmented. Try again when the defragmentation of all members has ended",
            names.pod(seat)
        )),
        _ => refusal,
    })
}

fn check(names: &Names, found: &Found, change: &Change) -> Result<(), Refusal> {
    // These come first: one must be known before the other chart's StatefulSet is deleted, and the other needs no cluster.
    if let Some(lockout @ (Lockout::LosesSecret | Lockout::LostCa)) = found.lockout {
        return Err(lockout.refusal(names));
    }
    found
        .check_settings(names, change)
        .map_err(|cause| Impossible.because(cause))?;
    if found.loses_policy {
        return Err(Impossible.because(format!(
            "NetworkPolicy {} would be deleted, which cuts the members and clients off if traffic is denied by default. It admits \
             every pod to an etcd without TLS or a password. To keep it, set networkPolicy.allowExternal=true. To admit only \
             chosen clients, set that to false, and to have no policy, set networkPolicy.enabled=false",
            names.network_policy()
        )));
    }
    found.check_storage(names, change)?;
    found.check_version(change)?;
    let replicas = found.replicas();
    let serves = found.pods.values().any(|pod| pod.facts.ready);
    let is_stuck = found.is_stuck(change);
    if is_stuck {
        found.check_restart(names, change)?;
    }
    // A cluster that is hibernated, or has never started, has nothing to lose.
    if replicas == 0 || !(found.is_formed() || serves || (is_stuck && !found.is_new())) {
        return Ok(());
    }
    if change.replicas == 0 {
        let cost = if change.ephemeral {
            "deletes the data, because persistence is disabled"
        } else {
            "stops all members"
        };
        return Err(Risky.because(format!("replicaCount 0 {cost}")));
    }
    check_login(found, change, serves)?;
    if found.set.as_ref().is_some_and(|set| set.has_own_ca != change.own_ca) {
        return Err(Risky.because(
            "the certificates would come from another CA, which locks all clients out: keep tls.mode and tls.issuerRef, or hand the \
             cluster to the operator, which changes the CA online",
        ));
    }
    if let Some(lockout) = found.lockout {
        return Err(lockout.refusal(names));
    }
    // A parent chart must be able to ship its own changes at any time.
    if !found.replaces_pods(change) && change.replicas == replicas {
        return Ok(());
    }
    found.check_partition(names, change)?;
    found.check_settled(names)?;
    found.check_minor_version(change)?;
    found.check_size(names, change)?;
    if is_stuck {
        // There is no quorum left to lose, so all pods restart at once.
        (0..replicas).try_for_each(|seat| found.check_gate(names, change, Act::EndPod(seat), 0..0))
    } else {
        found.check_rollout(names, change)
    }
}

/// Checks that the agents can log in to etcd during and after the rollout.
fn check_login(found: &Found, change: &Change, serves: bool) -> Result<(), Refusal> {
    // An agent that cannot start may lack the password's Secret.
    let needs_password = |pod: &FoundPod| pod.has_password && (pod.facts.ready || (!serves && !pod.awaits_agent()));
    if !change.password && found.pods.values().any(needs_password) {
        return Err(Risky.because(
            "authentication would stay enabled, and the agents would have no password: keep auth.rbac.create, or run \
             `etcdctl --user root:PASSWORD auth disable` after the upgrade",
        ));
    }
    if change.password_only && found.serving().any(|pod| !pod.has_password) {
        return Err(Risky.because(
            "the present agents have no password, and the new members would not take their certificates: set the password in an \
             upgrade of its own, and tls.clientCertificates in the next",
        ));
    }
    Ok(())
}

/// The pods to delete for a change that [`decide`] has allowed. `None` if Kubernetes can roll it out, or if deleting
/// them would lose data.
///
/// It is also `None` if the StatefulSet already has the new template. Applied as plain YAML, the check runs after the change,
/// and nothing would create the StatefulSet again.
pub(super) fn pods_to_restart(names: &Names, found: &Found, change: &Change) -> Option<Vec<Permit<Pod>>> {
    if change.ephemeral || !found.rolls(change) || !found.is_stuck(change) {
        return None;
    }
    let copies = found.copies(names, change.ephemeral, 0..0);
    // A pod on a lost node would never finish terminating. The new StatefulSet adopts it.
    let reachable = found.pods.iter().filter(|(_, pod)| !pod.is_unreachable);
    reachable
        .map(|(seat, _)| copies.permit(Act::EndPod(*seat)).ok()?.pod)
        .collect()
}

impl Found {
    /// Checks what does not depend on the cluster's health.
    fn check_settings(&self, names: &Names, change: &Change) -> Result<(), String> {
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
        let (version, upstream) = (change.etcd_version, change.upstream);
        version.supported().map_err(|error| error.to_string())?;
        allowed::check_for(version, &change.options).map_err(|error| error.message(Installer::Chart))?;
        flags::check(Target { version, upstream }, &change.options, &[])
            .map_err(|error| error.message(Installer::Chart))
    }

    /// Checks that every running member can go to the new version.
    fn check_version(&self, change: &Change) -> Result<(), Refusal> {
        let wanted = change.etcd_version;
        let reports = || self.pods.values().filter_map(|pod| pod.report.as_ref());
        let versions = reports().filter_map(|report| report.version.parse::<Version>().ok());
        // The data has the oldest member's version, so a partial upgrade can still be rolled back.
        let Some(oldest) = versions.min() else { return Ok(()) };
        wanted.follows(oldest).map_err(|error| {
            Risky.because(if wanted.minor_version() < oldest.minor_version() {
                format!("etcd {wanted} cannot read the data of {oldest}: only the operator can downgrade")
            } else {
                error.to_string()
            })
        })?;
        let has_old_log = |report: &&StatusReport| report.log_version.as_deref() == Some("3.5");
        match reports().find(has_old_log) {
            Some(report) if wanted.minor_version() > MinorVersion(3, 6) => Err(Risky.because(format!(
                "{} still has log entries of etcd 3.5, on which 3.7.0 to 3.7.3 crash: wait a few minutes for its agent to clear them",
                report.pod
            ))),
            _ => Ok(()),
        }
    }

    /// Checks that the PVC template stays.
    fn check_storage(&self, names: &Names, change: &Change) -> Result<(), Refusal> {
        // Kubernetes would try to add the PVC to the running pods, and never replace them.
        let adds_pvcs = !change.ephemeral && self.pods.values().any(|pod| pod.is_ephemeral);
        let changes_template = self
            .set
            .as_ref()
            .is_some_and(|set| set.storage.as_ref() != Some(&change.storage));
        if adds_pvcs && self.is_new() {
            let cure = changes_template.then_some(Cure::StartAgain);
            return Err(Impossible
                .because("persistence cannot be enabled for existing pods")
                .with(cure));
        }
        if adds_pvcs || (changes_template && change.ephemeral && !self.is_new()) {
            return Err(Impossible.because(
                "persistence.enabled cannot change in a running cluster: revert it, or restore a snapshot into a new release \
                 (docs/guides/etcd-chart-recovery.md)",
            ));
        }
        if !changes_template {
            return Ok(());
        }
        let cause = "Helm alone cannot change persistence, because a StatefulSet's PVC template is immutable: revert it, or see \
                     \"Change the volumes\" in docs/guides/etcd-chart.md";
        Err(Impossible.because(cause).with(self.cure_for_storage(names, change)))
    }

    /// The steps after which the PVCs are as the values say, or what must be done before those.
    fn cure_for_storage(&self, names: &Names, change: &Change) -> Option<Cure> {
        let mut changes = match (&self.set.as_ref()?.pvc_spec, &change.pvc_spec) {
            (Some(old), Some(new)) => volumes::changes(self.bound_pvcs.range(..change.replicas), old, new),
            _ => VolumeChanges::default(),
        };
        changes.unbound = self
            .pvcs
            .iter()
            .filter(|(_, pvc)| !pvc.bound)
            .map(|(seat, _)| *seat)
            .collect();
        if changes
            .unbound
            .iter()
            .any(|seat| self.pods.get(seat).is_some_and(|pod| pod.facts.scheduled))
        {
            return None;
        }
        // Only three members can spare a copy, and not while one of them is down.
        if !changes.unfit.is_empty() && change.replicas < 3 {
            return changes.unbound.is_empty().then_some(Cure::ScaleFirst(3));
        }
        let will_serve = |seat: u32| self.serves(seat) || changes.unbound.contains(&seat);
        let can_replace = changes.unfit.is_empty() || (0..self.replicas()).all(will_serve);
        // The next check must pass, or the cluster would be left without a StatefulSet.
        let mut next = Self {
            set: None,
            ..self.clone()
        };
        next.pods.retain(|seat, _| !changes.unbound.contains(seat));
        next.pvcs.retain(|seat, _| !changes.unbound.contains(seat));
        if can_replace && decide(names, &next, change).is_ok() {
            return Some(Cure::ChangeVolumes(Box::new(changes)));
        }
        // A voter whose new PVC got no volume blocks a scale-down, and only this change repairs it.
        let voters = Votes::of(self).replicas();
        let repairs_voter = changes.unbound.iter().any(|seat| *seat < voters);
        if repairs_voter && change.replicas < voters {
            Some(Cure::ScaleLater(voters))
        } else {
            Some(Cure::VolumesLater)
        }
    }

    /// Checks that a new pod template reaches a pod, unless the rollout is paused for a repair or for a scale-down.
    fn check_partition(&self, names: &Names, change: &Change) -> Result<(), Refusal> {
        let partition = self.partition();
        let kept = self.replicas().min(change.replicas);
        let is_repair = !(0..kept).all(|seat| self.serves(seat)) || !self.replaced_at_once(kept).is_empty();
        let is_scale_down = change.replicas < self.replicas() && partition == change.replicas;
        if partition < kept || !self.rolls(change) || is_repair || is_scale_down {
            return Ok(());
        }
        // No check runs when the rollout resumes.
        let may_end = |seat: u32| self.check_gate(names, change, Act::EndPod(seat), 0..0).is_ok();
        let is_safe = Votes::of(self).down == 0 && (0..self.replicas()).all(may_end);
        let cause =
            "the change would reach no running pod, because a partition or OnDelete pauses the StatefulSet's rollout";
        Err(Risky.because(cause).with(is_safe.then_some(Cure::ResumeRollout)))
    }

    /// Checks that the change can reach the pods of a cluster that is stuck.
    fn check_restart(&self, names: &Names, change: &Change) -> Result<(), Refusal> {
        // A new StatefulSet does not adopt a terminating pod, and creates no later one while that has its name.
        if let Some((seat, _)) = self.pods.iter().find(|(_, pod)| pod.facts.terminating) {
            let problem = self.problem(names, *seat);
            return Err(Unhealthy.because(format!("{problem} (if its node is lost for good, delete that Node)")));
        }
        // Without persistence, the check has no permission to delete pods.
        if change.ephemeral && self.is_new() && change.replicas > 1 {
            let cause = format!("{}, and a rollout would never reach it", self.problem(names, 0));
            return Err(Unhealthy.because(cause).with(Some(Cure::StartAgain)));
        }
        Ok(())
    }

    /// Checks that no earlier change is about to take away a vote that counts now.
    fn check_settled(&self, names: &Names) -> Result<(), Refusal> {
        let replicas = self.replicas();
        if let Some((seat, _)) = self.pods.range(replicas..).next() {
            return Err(Unhealthy.because(format!("{} is still leaving", names.pod(*seat))));
        }
        let proceeds = (0..replicas).all(|seat| self.is_available(seat));
        match (0..replicas).find(|seat| proceeds && self.is_outdated(*seat)) {
            Some(seat) => Err(Unhealthy.because(format!("a rollout has yet to replace {}", names.pod(seat)))),
            None => Ok(()),
        }
    }

    /// Checks that no new minor version arrives while a member is down, and so does not report which versions can read its data.
    fn check_minor_version(&self, change: &Change) -> Result<(), Refusal> {
        let wanted = change.etcd_version.minor_version();
        let mut versions = self
            .pods
            .values()
            .filter_map(|pod| pod.version.or_else(|| pod.report.as_ref()?.version.parse().ok()));
        let is_known = versions.any(|it| it.minor_version() == wanted);
        if is_known || Votes::of(self).down == 0 || self.is_untried() {
            return Ok(());
        }
        Err(Unhealthy.because(format!(
            "a member is down: keep image.tag for now, and go to etcd {wanted} once all serve"
        )))
    }

    /// Checks the new replicas. More of them cost nothing, because a seat votes only once it has caught up.
    fn check_size(&self, names: &Names, change: &Change) -> Result<(), Refusal> {
        let (replicas, wanted) = (change.replicas, change.replicas);
        let votes = Votes::of(self);
        let verdict = if replicas < self.replicas() && !votes.survive_scale_down(replicas) {
            let problem = self.first_problem(names);
            Err(Unhealthy.because(format!(
                "{problem}, so a scale-down could cost the quorum. Repair that first"
            )))
        } else {
            self.check_gate(names, change, Act::Resize { replicas, wanted }, 0..0)
        };
        let may_repair = votes.down > 0 && self.replaces_pods(change);
        verdict.map_err(|refusal| refusal.with(may_repair.then(|| Cure::ScaleLater(votes.replicas()))))
    }

    /// Checks each step of the rollout that the change starts, or lets continue.
    fn check_rollout(&self, names: &Names, change: &Change) -> Result<(), Refusal> {
        let (replicas, votes) = (self.replicas(), Votes::of(self));
        let kept = replicas.min(change.replicas);
        let is_replaced = |seat: &u32| self.replaces_pods(change) || self.is_outdated(*seat);
        let voters_leave = (kept..replicas).any(|seat| self.serves(seat));
        for seat in (self.partition()..kept).rev().filter(is_replaced) {
            let verdict = if !votes.survive_restart(seat, kept) {
                let (problem, pod) = (self.first_problem(names), names.pod(seat));
                Err(Unhealthy.because(format!(
                    "{problem}, so replacing {pod} could cost the quorum. Repair that first"
                )))
            } else if voters_leave && (self.rolls(change) || self.is_outdated(seat)) {
                Err(Risky.because(format!(
                    "going from {replicas} members to {kept} while pods are replaced could cost the quorum: change \
                     replicaCount in an upgrade of its own"
                )))
            } else {
                self.check_gate(names, change, Act::EndPod(seat), seat + 1..kept)
            };
            verdict.map_err(|refusal| refusal.with(self.paused_rollout(names, change)))?;
        }
        let mut at_once = self.replaced_at_once(kept);
        at_once.retain(|seat| *seat >= self.partition() && is_replaced(seat));
        let verdict = self.check_at_once(names, change, &at_once);
        verdict.map_err(|refusal| refusal.with(self.paused_rollout(names, change)))
    }

    /// Checks that Kubernetes may delete these pods together.
    fn check_at_once(&self, names: &Names, change: &Change, seats: &[u32]) -> Result<(), Refusal> {
        if !Votes::of(self).survive_without(seats) {
            let pods: Vec<_> = seats.iter().rev().map(|seat| names.pod(*seat)).collect();
            return Err(Unhealthy.because(format!(
                "Kubernetes would replace {} at once, because they are not ready, and that would cost the quorum",
                pods.join(" and ")
            )));
        }
        let check_copy = |seat: &u32| self.check_gate(names, change, Act::EndPod(*seat), 0..0);
        seats.iter().try_for_each(check_copy)
    }

    /// The cure that puts off the rollout until all members serve. `None` if it would not help, or could cost data.
    fn paused_rollout(&self, names: &Names, change: &Change) -> Option<Cure> {
        let votes = Votes::of(self);
        if votes.down == 0 && change.replicas > self.replicas().max(2) {
            return Some(Cure::ScaleFirst(change.replicas));
        }
        // New pods that never start would pass for voters at the gate, which would then refuse the correction.
        if change.ephemeral && votes.down > 0 && change.replicas > self.replicas() {
            return Some(Cure::ScaleLater(self.replicas()));
        }
        let replicas = self.replicas().min(change.replicas);
        let is_down = |seat: &u32| self.pods.get(seat).is_none_or(|pod| !pod.facts.ready);
        // A seat above the voters may have joined by the time that the commands run. The rollout begins there anyway.
        let first: Vec<_> = (0..replicas.min(votes.replicas())).filter(is_down).collect();
        let leaving: Vec<_> = (replicas..self.replicas()).collect();
        let may_end = |seat: &u32| self.check_gate(names, change, Act::EndPod(*seat), 0..0).is_ok();
        // No check runs when the rollout resumes, and only three members can spare a copy.
        let lasts = |seat| !change.ephemeral && self.pvcs.get(&seat).is_some_and(|pvc| !pvc.terminating);
        let can_spare_copies = replicas >= 3 && 2 * first.len() < replicas.min(votes.replicas()) as usize;
        let is_safe = first.iter().all(may_end) && (can_spare_copies || (0..replicas).all(lasts));
        let mut in_turn = self.replaced_at_once(replicas);
        in_turn.retain(|seat| self.serves(*seat));
        let helps = self.set.is_some() && !(first.is_empty() && in_turn.is_empty() && leaving.is_empty());
        (helps && is_safe).then_some(Cure::PauseRollout {
            replicas,
            first,
            in_turn,
            leaving,
            undoes: self.has_unfinished_rollout(),
        })
    }

    /// What is wrong with the lowest seat that does not serve. That may be a voter beyond the replicas.
    fn first_problem(&self, names: &Names) -> String {
        let seat = (0..self.replicas()).find(|seat| !self.serves(*seat));
        self.problem(names, seat.unwrap_or(self.replicas()))
    }

    /// The copies of the data, for the gate, once Kubernetes has waited for the seats `awaited`.
    fn copies(&self, names: &Names, ephemeral: bool, awaited: Range<u32>) -> Copies {
        let (votes, mut pods) = (Votes::of(self), BTreeMap::new());
        // The gate takes each pod and each replica for a voter.
        for (seat, pod) in self.pods.iter().filter(|(seat, _)| votes.may_vote(**seat)) {
            let mut facts = pod.facts.clone();
            facts.has_leader = pod.has_leader();
            if ephemeral && pod.never_ran {
                // It has as little data as a pod without a node.
                facts.scheduled = false;
            }
            pods.insert(*seat, facts);
        }
        for seat in awaited {
            let pod = pods.entry(seat).or_default();
            (pod.ready, pod.has_leader, pod.terminating) = (true, true, false);
        }
        Copies::new(&Facts {
            names,
            status: &EtcdClusterStatus::default(),
            ephemeral,
            replicas: votes.replicas(),
            holders: Holders::Any,
            superseded: false,
            pods,
            pvcs: self.pvcs.clone(),
        })
    }

    /// Checks that the gate permits an action.
    fn check_gate(&self, names: &Names, change: &Change, act: Act, awaited: Range<u32>) -> Result<(), Refusal> {
        let copies = self.copies(names, change.ephemeral, awaited);
        let Err(hold) = copies.permit(act) else {
            return Ok(());
        };
        let source = if change.ephemeral {
            "persistence is disabled, so a pod's data ends with it"
        } else {
            "a PVC is being deleted, so its data ends with its pod"
        };
        Err(Risky.because(format!("{source}, and {}", copies.cause(&hold))))
    }
}
