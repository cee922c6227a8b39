//! The publish stage: the response to `/status`, the seat's entry in the EtcdCluster's status, its Events and gauges,
//! and in the leader's agent the members.

mod compose;
mod full_volume;
pub(crate) mod http;
mod stalled;
mod state;
#[cfg(test)]
mod tests;
mod transfer;
mod transport;
mod warnings;

use std::path::Path;
use std::sync::Arc;

use muster_api::HexId;
use muster_api::crd::status::{Quorum, SeatPhase, SeatStatus};
use muster_api::protocol::status_report::StatusReport;
use muster_api::values::version::MinorVersion;
use muster_membership::Action;
use muster_membership::sickness::Finding;
use muster_membership::{
    ClusterId, Decision, EtcdStatus, Freshness, Identity, Launcher, MemberList, Observed, Phase, PlannedRestart,
    Reason, Time, Turn, Workload, timing,
};
use tokio::sync::watch;

use self::compose::{Details, Explanation, compose, published_quorum};
use self::state::SeatState;
use self::transfer::{DatabaseTransfer, bytes_in};
use super::clock::wall_clock;
use super::context::Context;
use super::maintenance::wal_upgrade::ALL;
use super::maintenance::{Maintenance, PasswordProblem};
use super::member::LocalMember;
use super::metrics::AgentMetrics;
use super::sickness::SicknessReport;
use crate::kubernetes::events::SeatEvent;
use crate::kubernetes::events::log::EventLog;
use crate::kubernetes::{EventWriter, LeaderView, Publisher};
use crate::process::runtime::send_change;
use crate::volume::repair::last_repair;

/// The facts that all reports share.
struct Facts<'a> {
    state: &'a SeatState,
    status: Option<&'a EtcdStatus>,
    identity: Option<Identity>,
    list: Option<&'a MemberList>,
    quorum: Quorum,
    voters: usize,
    maintenance: &'a Maintenance,
    learner_slots: u32,
}

/// Publishes the seat's state.
#[derive(Debug)]
pub(crate) struct Reporter {
    ctx: Arc<Context>,
    publisher: Publisher,
    events: EventWriter,
    event_log: EventLog,
    /// The response to `/status`.
    report: watch::Sender<Option<StatusReport>>,
    /// The state that was published last.
    state: Option<SeatState>,
    /// The number of voters in the member list that was read last.
    voters: usize,
    transfer: DatabaseTransfer,
    sickness: watch::Receiver<SicknessReport>,
}

impl Reporter {
    /// Creates a reporter that has published nothing yet.
    pub(crate) fn start(
        ctx: Arc<Context>,
        publisher: Publisher,
        events: EventWriter,
        report: watch::Sender<Option<StatusReport>>,
        sickness: watch::Receiver<SicknessReport>,
    ) -> Self {
        tokio::spawn(stalled::report(
            ctx.me(),
            sickness.clone(),
            publisher.clone(),
            report.clone(),
        ));
        Self {
            ctx,
            publisher,
            events,
            event_log: EventLog::default(),
            report,
            state: None,
            voters: 0,
            transfer: DatabaseTransfer::default(),
            sickness,
        }
    }

    /// Records the state that `decision` names, updates every report, and sends the Events that follow from it.
    pub(crate) fn publish(
        &mut self,
        member: &LocalMember,
        decision: &Decision,
        maintenance: &Maintenance,
        learner_slots: u32,
        metrics: &mut AgentMetrics,
        now: Time,
    ) {
        let finding = self.sickness.borrow().finding.clone();
        let Explanation { reason, message } = self.explain(member, decision, finding.clone(), maintenance, now);
        let decision = &Decision {
            reason,
            why: message,
            ..decision.clone()
        };
        self.note_state(member, decision);
        let Some(state) = &self.state else { return };
        let status = member.observed.local.fresh(now);
        let list = member.observed.local_list.as_ref();
        let disk = &member.observed.disk;
        let identity = status.map(|s| s.identity).or(disk.wal).or(disk.join);
        self.voters = voters(self.voters, identity, list);
        let facts = Facts {
            state,
            status,
            identity,
            list,
            quorum: published_quorum(quorum(member, now), finding.as_ref()),
            voters: self.voters,
            maintenance,
            learner_slots,
        };
        metrics.show_seat(seat_phase(state.phase), state.reason, now);
        metrics.show_voters(self.voters);
        metrics.show_alarm("NOSPACE", member.usage.full);
        metrics.show_alarm("CORRUPT", member.usage.corrupt);
        metrics.show_difference(maintenance.data_differs_at().is_some());
        send_change(&self.publisher.seat, Some(self.seat_status(member, &facts)));
        let view = self.leader_view(member, &facts);
        metrics.note_members(member.observed.hint, list, view.is_some(), now);
        send_change(&self.publisher.leader, view);
        if decision.phase.is_some() || decision.answer.is_some() {
            send_change(&self.publisher.answer, decision.answer.clone());
        }
        self.report.send_replace(Some(self.status_report(member, &facts)));
        if let Some(phase) = decision.phase {
            // The fault of one member says nothing about the cluster's quorum.
            let is_local = finding.is_some_and(|it| it != Finding::Stuck);
            let quorum = if is_local { Quorum::Unknown } else { facts.quorum };
            let why = &decision.why;
            for event in self.event_log.state_seen(phase, quorum, why, self.ctx.seat, now) {
                self.events.send(event);
            }
        }
        let installer = self.ctx.workload.settings().installer;
        let mut lasting = warnings::of_seat(&member.observed, state, maintenance, installer, now);
        lasting.extend(maintenance.space.compaction_event(now));
        for event in lasting {
            if self.event_log.is_new(&event, now) {
                self.events.send(event);
            }
        }
    }

    /// The decision's reason and message, with what the core does not know.
    fn explain(
        &mut self,
        member: &LocalMember,
        decision: &Decision,
        finding: Option<Finding>,
        maintenance: &Maintenance,
        now: Time,
    ) -> Explanation {
        let installer = self.ctx.workload.settings().installer;
        let own_transport = self.ctx.config.certificates.transport();
        let list = member.observed.local_list.as_ref();
        let mismatch = list.and_then(|list| transport::mismatch(own_transport, list, self.ctx.seat, installer));
        let details = Details {
            installer,
            finding,
            full_volume: full_volume::message(&self.ctx, member),
            certificate_problem: maintenance.certificate_check.problem(),
            peer_tls_problem: mismatch.or_else(|| member.peer_certificate_problem.clone()),
            password_problem: maintenance.password.problem(),
            transfer: self
                .transfer
                .progress(member, &self.ctx.config.data_dir(), decision, now),
            api_server: self.ctx.config.api_address(),
            unreachable: member.connections.lasting(now),
        };
        let decided = Explanation {
            reason: decision.reason,
            message: decision.why.clone(),
        };
        compose(decided, &details, &member.observed.me)
    }

    /// Records the phase, reason and message. A change is logged and sent to the waiting preStop hooks.
    fn note_state(&mut self, member: &LocalMember, decision: &Decision) {
        let Some(next) = SeatState::after(self.state.as_ref(), decision, wall_clock) else {
            return;
        };
        if self.state.as_ref().is_none_or(|state| !state.reads_like(&next)) {
            let (phase, reason) = (next.phase, next.reason.map(Reason::name));
            tracing::info!(?phase, reason, "{}", next.why);
            for hook in &member.hooks {
                hook.progress(next.why.clone());
            }
        }
        self.state = Some(next);
    }

    fn seat_status(&self, member: &LocalMember, facts: &Facts<'_>) -> SeatStatus {
        SeatStatus {
            name: self.ctx.config.pod.clone(),
            pod_uid: Some(self.ctx.config.pod_uid.clone()),
            phase: seat_phase(facts.state.phase),
            reason: facts.state.reason_name(),
            why: facts.state.why.clone(),
            member_id: facts.identity.map(|id| HexId(id.member.0)),
            quorum: facts.quorum,
            voters: i32::try_from(facts.voters).unwrap_or(i32::MAX),
            version: Some(member.release.version.clone()).filter(|version| !version.is_empty()),
            log_version: log_version(member).map(str::to_owned),
            storage_version: storage_version(member).map(|version| version.to_string()),
            agent_version: Some(env!("CARGO_PKG_VERSION").to_owned()),
            clock_ahead_seconds: self.ctx.api.clock.ahead(),
            alarms: alarms(member),
            database_is_nearly_full: facts.maintenance.space.database_is_nearly_full(),
            database_message: facts.maintenance.space.database_message(),
            differs_at: facts.maintenance.data_differs_at(),
            slow_fsync_milliseconds: facts.maintenance.slow_fsync_milliseconds(),
            unreachable_members: facts.maintenance.reach.unreachable(),
            old_members_live: self.old_members_live(member),
            missing_programs: self.ctx.launcher.state().missing,
            outage: member.observed.outage.clone().filter(|_| facts.quorum == Quorum::Lost),
        }
    }

    /// The members, if the local etcd leads.
    fn leader_view(&self, member: &LocalMember, facts: &Facts<'_>) -> Option<LeaderView> {
        let leader = facts
            .status
            .filter(|s| facts.quorum == Quorum::Ok && s.leader == Some(s.identity.member))?;
        let list = facts.list.filter(|list| list.cluster == leader.identity.cluster)?;
        Some(LeaderView {
            confirmed: member.confirmed.clone(),
            ..LeaderView::new(list, self.ctx.config.pod.clone())
        })
    }

    fn status_report(&self, member: &LocalMember, facts: &Facts<'_>) -> StatusReport {
        let disk = &member.observed.disk;
        let offers_own_data = member.observed.offers_own_data(self.ctx.now());
        let restarts = member.observed.restart.is_some_and(PlannedRestart::is_under_way);
        let has_turn = member.memory.turn.is_some() || member.memory.repair_turn.is_some();
        StatusReport {
            cluster: self.ctx.config.cluster.clone(),
            namespace: Some(self.ctx.config.namespace.clone()),
            seat: member.observed.me.seat.0,
            pod: self.ctx.config.pod.clone(),
            pod_uid: self.ctx.config.pod_uid.clone(),
            volume: member.observed.me.volume.clone(),
            // A volume that cannot be read is not known to be empty.
            has_data: disk.wal.is_some() || has_claimed(member) || disk.unreadable.is_some(),
            member_id: facts.identity.map(|id| HexId(id.member.0)),
            cluster_id: facts.identity.map(|id| HexId(id.cluster.0)),
            phase: seat_phase(facts.state.phase),
            reason: facts.state.reason_name(),
            why: facts.state.why.clone(),
            since: facts.state.since.clone(),
            quorum: facts.quorum,
            voters: u32::try_from(facts.voters).unwrap_or(u32::MAX),
            leader: facts
                .status
                .and_then(|s| s.leader)
                .filter(|_| facts.quorum == Quorum::Ok)
                .map(|id| HexId(id.0)),
            wanted_seats: match member.observed.hint {
                Some(Workload::Wants(wanted)) => Some(wanted.0),
                _ => None,
            },
            terminating: member.observed.container_ends || has_turn || restarts,
            unverified: facts.maintenance.data_check.is_unverified(),
            outvoted: member.observed.outvoted().is_some(),
            busy: restarts || matches!(self.sickness.borrow().finding, Some(Finding::Busy(_))),
            awaits_turn: member.memory.turn == Some(Turn::Awaited),
            version: member.release.version.clone(),
            log_version: log_version(member).map(str::to_owned),
            snapshot_bytes: bytes_received(member.last_status(), &self.ctx.config.data_dir()),
            join_attempts: member.identity().map_or(0, |identity| identity.join_attempts),
            adoptable_revision: (disk.foreign || offers_own_data).then_some(disk.revision),
            revision: if facts.status.is_some() {
                member.usage.revision
            } else {
                disk.revision
            },
            offers_own_data,
            highest_revision: Some(self.ctx.birth.highest_revision()),
            cut_off: is_cut_off(&member.observed, self.ctx.now()),
            learner_places: facts.learner_slots,
            // If etcd does not respond, the last known value may be stale.
            beyond_3_5: facts.status.is_some() && member.release.beyond_3_5(),
            certificate_is_unusable: facts.maintenance.certificate_check.problem().is_some(),
            derives_token_key: true,
            own_token_key: disk.own_token_key,
            locked_out: facts.maintenance.password.problem() == Some(PasswordProblem::Rejected),
            downgrades: facts.status.is_some() && member.release.downgrade_target.is_some(),
            uptime_seconds: Some(self.ctx.age().as_secs()),
            settled_voters: self.settled_voters(member),
            defragmentation: facts.maintenance.space.defrag_message(),
            defragmentation_order: facts.maintenance.space.orders.given(),
            defragmentation_result: facts.maintenance.space.orders.taken(),
            data_hashes: facts.maintenance.hash_check.result_of(facts.identity).hashes,
            disk: Some(facts.maintenance.disk_report()),
            restarted_seconds_ago: (self.sickness.borrow().restarted_at).map(|at| self.ctx.now().since(at).as_secs()),
            room: facts.maintenance.space.room().cloned(),
            repair: last_repair(&self.ctx.config.volume),
        }
    }

    /// The number of external members that respond and have a leader; `None` if there are no external members.
    fn old_members_live(&self, member: &LocalMember) -> Option<i32> {
        if !member.has_old_members() {
            return None;
        }
        let list = member.observed.local_list.as_ref()?;
        let answers = member
            .observed
            .elsewhere
            .values()
            .filter_map(|status| status.fresh(self.ctx.now()));
        let live: Vec<_> = answers
            .filter(|status| status.identity.cluster == list.cluster && status.leader.is_some())
            .map(|status| status.identity.member)
            .collect();
        let old = list
            .members
            .iter()
            .filter(|(id, old)| old.seat.is_none() && live.contains(id));
        i32::try_from(old.count()).ok()
    }

    /// Whether the local etcd led at the last publication. The leader's agent publishes the members and does the maintenance.
    pub(crate) fn leads(&self) -> bool {
        self.publisher.leader.borrow().is_some()
    }

    /// Makes `/status` report data on this volume at once.
    pub(crate) fn report_data(&self) {
        self.report
            .send_modify(|report| report.iter_mut().for_each(|report| report.has_data = true));
    }

    /// Sends the Event of a completed action, unless it was sent recently.
    pub(crate) fn action_done(&mut self, action: &Action, event: Option<SeatEvent>) {
        if let Some(event) = self.event_log.step_done(action, event, self.ctx.now()) {
            self.events.send(event);
        }
    }

    /// Sends an Event that happens only once.
    pub(crate) fn send(&self, event: SeatEvent) {
        self.events.send(event);
    }

    /// The voters at the last poll, if none of them is new.
    fn settled_voters(&self, member: &LocalMember) -> Vec<HexId> {
        let (now, since) = (self.ctx.now(), member.observed.voters_since);
        let settled = since.is_some_and(|since| now.since(since) >= timing::TIME_TO_SETTLE);
        let voters = member.voters.voters().iter().filter(|_| settled);
        voters.map(|id| HexId(id.0)).collect()
    }
}

/// The oldest minor version that can start with the data, now and after whatever etcd does with it next.
fn storage_version(member: &LocalMember) -> Option<MinorVersion> {
    match member.release.minor() {
        // The cluster version follows the members' versions, except during a downgrade.
        Some(version) => member
            .release
            .downgrade_target
            .and(member.release.storage)
            .or(Some(version)),
        None => member.identity()?.storage_version.as_ref()?.parse().ok(),
    }
}

/// The raised alarms, under etcd's names.
fn alarms(member: &LocalMember) -> Vec<String> {
    let raised = [("NOSPACE", member.usage.full), ("CORRUPT", member.usage.corrupt)];
    let raised = raised.into_iter().filter(|(_, raised)| *raised);
    raised.map(|(alarm, _)| alarm.to_owned()).collect()
}

/// The oldest version whose WAL entries the member would read if it started now: 3.5, or 3.6 for any later one. `None`
/// while that is unknown.
fn log_version(member: &LocalMember) -> Option<&'static str> {
    match member.identity()?.log_without_3_5_from {
        Some(ALL) => Some("3.6"),
        _ => (!member.release.version.is_empty()).then_some("3.5"),
    }
}

/// Whether the volume holds a bootstrap claim, in which case no other seat may consider the cluster lost.
fn has_claimed(member: &LocalMember) -> bool {
    let given_up = member.observed.known_record().and_then(|record| record.abandoned);
    let claim = member.identity().and_then(|identity| identity.claim.as_ref());
    claim.is_some_and(|claim| Some(ClusterId(claim.cluster_id.0)) != given_up)
        || member.observed.holds_abandoned_recovery()
}

/// The quorum as the local etcd sees it.
fn quorum(member: &LocalMember, now: Time) -> Quorum {
    let status = member.observed.local.fresh(now);
    match (&member.observed.launcher, status) {
        (Launcher::Running, Some(s)) if s.leader.is_some() => Quorum::Ok,
        // This needs no Status, because an etcd that has had no leader since it started serves no clients.
        (Launcher::Running, _) if member.observed.has_lost_quorum(now) => Quorum::Lost,
        _ => Quorum::Unknown,
    }
}

/// The number of voters in the last member list. It is kept while etcd is down, or a crash loop would change the status
/// at every exit.
fn voters(before: usize, identity: Option<Identity>, list: Option<&MemberList>) -> usize {
    match (identity, list) {
        (None, _) => 0,
        (Some(_), None) => before,
        (Some(_), Some(list)) => list.voters().count(),
    }
}

/// The total size of the snapshot and WAL files, including partial ones; 0 once etcd reports that it votes. etcd does
/// not respond while it receives and restores its first snapshot, so this is the only sign of progress.
fn bytes_received(last: Option<&EtcdStatus>, data: &Path) -> u64 {
    if last.is_some_and(|status| !status.learner) {
        return 0;
    }
    bytes_in(data, "snap") + bytes_in(data, "wal")
}

/// Whether the last attempt failed for any of the API server reads that the agent needs to act for other seats.
fn is_cut_off(observed: &Observed, now: Time) -> bool {
    matches!(observed.workload.check(now), Freshness::Failed(_))
        || matches!(observed.birth.check(now), Freshness::Failed(_))
        || matches!(observed.published.check(now), Freshness::Failed(_))
}

fn seat_phase(phase: Phase) -> SeatPhase {
    match phase {
        Phase::Waiting => SeatPhase::Waiting,
        Phase::Founding => SeatPhase::Founding,
        Phase::Joining => SeatPhase::Joining,
        Phase::Learner => SeatPhase::Learner,
        Phase::Voter => SeatPhase::Voter,
        Phase::Leaving => SeatPhase::Leaving,
        Phase::Left => SeatPhase::Left,
        Phase::Refused => SeatPhase::Refused,
        Phase::Lost => SeatPhase::Lost,
    }
}
