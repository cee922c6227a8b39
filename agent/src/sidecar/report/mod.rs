//! Reports on the seat: the answer to `/status`, the seat's entry in the EtcdCluster's status, and, beside the
//! leader, the members.

pub(crate) mod http;
pub(crate) mod state;
pub(crate) mod transfer;

use std::path::Path;

use muster_api::HexId;
use muster_api::status::{Quorum, SeatPhase, SeatStatus};
use muster_api::status_report::StatusReport;
use muster_api::version::MinorVersion;
use muster_membership::{
    ClusterId, Decision, EtcdStatus, Freshness, Identity, Launcher, MemberList, Observed, Phase, Reason, Time,
    Workload, timing,
};

use self::state::SeatState;
use self::transfer::bytes_in;
use super::maintenance::wal_upgrade::ALL;
use crate::kubernetes::{LeaderView, Publisher};
use crate::sidecar::agent::Agent;
use crate::sidecar::clock::wall_clock;
use crate::sidecar::metrics::AgentMetrics;

/// The facts that all reports share.
struct Facts<'a> {
    state: &'a SeatState,
    status: Option<&'a EtcdStatus>,
    identity: Option<Identity>,
    list: Option<&'a MemberList>,
    quorum: Quorum,
    voters: usize,
}

impl Agent {
    /// Notes the state that `decision` names, and brings every report up to date.
    pub(crate) fn publish(
        &mut self,
        decision: &Decision,
        publisher: &Publisher,
        metrics: &mut AgentMetrics,
        now: Time,
    ) {
        self.note_state(decision);
        let Some(state) = &self.state else { return };
        let status = self.member.observed.local.fresh(now);
        let list = self.member.observed.local_list.as_ref();
        let disk = &self.member.observed.disk;
        let identity = status.map(|s| s.identity).or(disk.wal).or(disk.join);
        self.voters_told = voters(self.voters_told, identity, list);
        let facts = Facts {
            state,
            status,
            identity,
            list,
            quorum: self.quorum(now),
            voters: self.voters_told,
        };
        metrics.show_seat(seat_phase(state.phase), state.reason, now);
        metrics.show_voters(self.voters_told);
        metrics.show_alarm("NOSPACE", self.member.room.full);
        metrics.show_alarm("CORRUPT", self.member.room.corrupt);
        metrics.show_difference(self.maintenance.data_differs_at().is_some());
        let seat = Some(self.seat_status(&facts));
        publisher.seat.send_if_modified(|entry| replace(entry, seat));
        let view = self.leader_view(&facts);
        metrics.note_members(self.member.observed.hint, list, view.is_some(), now);
        publisher.leader.send_if_modified(|entry| replace(entry, view));
        self.report.send_replace(Some(self.status_report(&facts)));
    }

    /// Takes phase, reason and sentence over; a change goes to the log and to the waiting hooks.
    fn note_state(&mut self, decision: &Decision) {
        let Some(next) = SeatState::after(self.state.as_ref(), decision, wall_clock) else {
            return;
        };
        if self.state.as_ref().is_none_or(|state| !state.reads_like(&next)) {
            let (phase, reason) = (next.phase, next.reason.map(Reason::name));
            tracing::info!(?phase, reason, "{}", next.why);
            for hook in &self.member.hooks {
                hook.progress(next.why.clone());
            }
        }
        self.state = Some(next);
    }

    fn seat_status(&self, facts: &Facts<'_>) -> SeatStatus {
        SeatStatus {
            name: self.ctx.config.pod.clone(),
            phase: seat_phase(facts.state.phase),
            reason: facts.state.reason_name(),
            why: facts.state.why.clone(),
            member_id: facts.identity.map(|id| HexId(id.member.0)),
            quorum: facts.quorum,
            voters: i32::try_from(facts.voters).unwrap_or(i32::MAX),
            version: Some(self.member.release.version.clone()).filter(|version| !version.is_empty()),
            log_version: self.log_version().map(str::to_owned),
            storage_version: self.storage_version().map(|version| version.to_string()),
            agent_version: Some(env!("CARGO_PKG_VERSION").to_owned()),
            clock_ahead_seconds: self.ctx.api.clock.ahead(),
            alarms: self.alarms(),
            database_is_nearly_full: self.maintenance.database_is_nearly_full(),
            differs_at: self.maintenance.data_differs_at(),
            old_members_live: self.old_members_live(),
            outage: self
                .member
                .observed
                .outage
                .clone()
                .filter(|_| facts.quorum == Quorum::Lost),
        }
    }

    /// The members, if the local etcd leads.
    fn leader_view(&self, facts: &Facts<'_>) -> Option<LeaderView> {
        let leader = facts.status.filter(|s| s.leader == Some(s.identity.member))?;
        let list = facts.list.filter(|list| list.cluster == leader.identity.cluster)?;
        Some(LeaderView {
            confirmed: self.member.confirmed.clone(),
            ..LeaderView::new(list, self.ctx.config.pod.clone())
        })
    }

    fn status_report(&self, facts: &Facts<'_>) -> StatusReport {
        let disk = &self.member.observed.disk;
        StatusReport {
            cluster: self.ctx.config.cluster.clone(),
            namespace: Some(self.ctx.config.namespace.clone()),
            seat: self.member.observed.me.seat.0,
            pod: self.ctx.config.pod.clone(),
            pod_uid: self.ctx.config.pod_uid.clone(),
            volume: self.member.observed.me.volume.clone(),
            // A volume that cannot be read is not known to be empty.
            has_data: disk.wal.is_some() || self.has_claimed() || disk.unreadable.is_some(),
            member_id: facts.identity.map(|id| HexId(id.member.0)),
            cluster_id: facts.identity.map(|id| HexId(id.cluster.0)),
            phase: seat_phase(facts.state.phase),
            reason: facts.state.reason_name(),
            why: facts.state.why.clone(),
            since: facts.state.since.clone(),
            quorum: facts.quorum,
            voters: u32::try_from(facts.voters).unwrap_or(u32::MAX),
            leader: facts.status.and_then(|s| s.leader).map(|id| HexId(id.0)),
            wanted_seats: match self.member.observed.hint {
                Some(Workload::Wants(wanted)) => Some(wanted.0),
                _ => None,
            },
            terminating: self.member.observed.container_ends,
            version: self.member.release.version.clone(),
            log_version: self.log_version().map(str::to_owned),
            snapshot_bytes: bytes_received(
                self.member.observed.local.seen.as_ref().map(|(_, last)| last),
                &self.ctx.config.data_dir(),
            ),
            join_attempts: self
                .member
                .volume
                .as_ref()
                .map_or(0, |volume| volume.identity().join_attempts),
            adoptable_revision: disk.foreign.then_some(disk.foreign_revision),
            cut_off: is_cut_off(&self.member.observed, self.ctx.now()),
            learner_places: self.learner_places(),
            // Of an etcd that does not answer, this may have changed.
            beyond_3_5: facts.status.is_some() && self.member.release.beyond_3_5(),
            downgrades: facts.status.is_some() && self.member.release.goes_back_to.is_some(),
            settled_voters: self.settled_voters(),
            defragmentation: self.maintenance.defrag_message(),
            data_hashes: self.maintenance.data_hashes(),
        }
    }

    /// The oldest minor version that can start with the data, now and after whatever etcd does next with it.
    fn storage_version(&self) -> Option<MinorVersion> {
        match self.member.release.minor() {
            // The version of the cluster follows that of its members, unless it is on its way back.
            Some(version) => self
                .member
                .release
                .goes_back_to
                .and(self.member.release.storage)
                .or(Some(version)),
            None => self
                .member
                .volume
                .as_ref()?
                .identity()
                .storage_version
                .as_ref()?
                .parse()
                .ok(),
        }
    }

    /// The alarms of etcd, in its own words.
    fn alarms(&self) -> Vec<String> {
        let raised = [
            ("NOSPACE", self.member.room.full),
            ("CORRUPT", self.member.room.corrupt),
        ];
        let raised = raised.into_iter().filter(|(_, raised)| *raised);
        raised.map(|(alarm, _)| alarm.to_owned()).collect()
    }

    /// The oldest release whose entries the member would read if it started now: 3.5, or 3.6 for any later one. None while
    /// that is not known.
    fn log_version(&self) -> Option<&'static str> {
        match self.member.volume.as_ref()?.identity().log_without_3_5_from {
            Some(ALL) => Some("3.6"),
            _ => (!self.member.release.version.is_empty()).then_some("3.5"),
        }
    }

    /// The voters that were judged, if none of them is new.
    fn settled_voters(&self) -> Vec<HexId> {
        let (now, since) = (self.ctx.now(), self.member.observed.voters_since);
        let settled = since.is_some_and(|since| now.since(since) >= timing::TIME_TO_SETTLE);
        let voters = self.member.voters.voters().iter().filter(|_| settled);
        voters.map(|id| HexId(id.0)).collect()
    }

    /// True if the volume has claimed to found the cluster: then no other seat may take the cluster for lost.
    fn has_claimed(&self) -> bool {
        let given_up = self.member.observed.known_record().and_then(|record| record.abandoned);
        let claim = self
            .member
            .volume
            .as_ref()
            .and_then(|volume| volume.identity().claim.as_ref());
        claim.is_some_and(|claim| Some(ClusterId(claim.cluster_id)) != given_up)
    }

    /// The quorum as the local etcd sees it.
    pub(crate) fn quorum(&self, now: Time) -> Quorum {
        let status = self.member.observed.local.fresh(now);
        match (
            &self.member.observed.launcher,
            status,
            self.member.observed.leaderless_since,
        ) {
            (Launcher::Running, Some(s), _) if s.leader.is_some() => Quorum::Ok,
            // Without an answer, too: an etcd that has found no leader since it started serves no clients.
            (Launcher::Running, _, Some(since)) if now.since(since) >= timing::ELECTION_TIME => Quorum::Lost,
            _ => Quorum::Unknown,
        }
    }
}

/// Number of voters in the list that the seat read last, also while its etcd is down: one that ends again and again would
/// change the status each time.
fn voters(before: usize, identity: Option<Identity>, list: Option<&MemberList>) -> usize {
    match (identity, list) {
        (None, _) => 0,
        (Some(_), None) => before,
        (Some(_), Some(list)) => list.voters().count(),
    }
}

/// Bytes of snapshot and log files, those still being received included; 0 once etcd said that it votes. While the first
/// snapshot arrives and is restored etcd says nothing, and this is all that shows its progress.
fn bytes_received(last: Option<&EtcdStatus>, data: &Path) -> u64 {
    if last.is_some_and(|status| !status.learner) {
        return 0;
    }
    bytes_in(data, "snap") + bytes_in(data, "wal")
}

/// True if the API server did not answer the last read of what duties for other seats begin with.
fn is_cut_off(observed: &Observed, now: Time) -> bool {
    matches!(observed.workload.check(now), Freshness::Failed(_))
        || matches!(observed.birth.check(now), Freshness::Failed(_))
        || matches!(observed.published.check(now), Freshness::Failed(_))
}

/// Puts `next` in; true if that is a change.
fn replace<T: PartialEq>(entry: &mut T, next: T) -> bool {
    let changed = *entry != next;
    *entry = next;
    changed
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use muster_api::reasons::Place;
    use muster_membership::{ClusterId, MemberId};

    use super::*;

    #[test]
    fn voters_are_kept_while_etcd_is_down_and_forgotten_with_the_member() {
        let identity = Identity {
            member: MemberId(1),
            cluster: ClusterId(2),
        };
        let list = MemberList {
            cluster: ClusterId(2),
            members: Default::default(),
        };
        assert_eq!(voters(3, Some(identity), None), 3);
        assert_eq!(voters(3, Some(identity), Some(&list)), 0);
        assert_eq!(voters(3, None, None), 0);
    }

    #[test]
    fn bytes_of_a_snapshot_count_before_etcd_says_anything() {
        let data = tempfile::tempdir().unwrap();
        for (file, bytes) in [("snap/tmp123", 700), ("snap/db", 20), ("wal/0.wal", 64)] {
            let path = data.path().join("member").join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, vec![0; bytes]).unwrap();
        }
        let status = |learner| EtcdStatus {
            identity: Identity {
                member: MemberId(1),
                cluster: ClusterId(2),
            },
            leader: None,
            learner,
            applied: 1,
        };
        assert_eq!(bytes_received(None, data.path()), 784);
        assert_eq!(bytes_received(Some(&status(true)), data.path()), 784);
        assert_eq!(bytes_received(Some(&status(false)), data.path()), 0);
        assert_eq!(bytes_received(None, &data.path().join("none")), 0);
    }

    /// The reasons that the sources in `folder` name, its folders included.
    fn named(folder: &Path) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                found.extend(named(&path));
                continue;
            }
            let text = std::fs::read_to_string(&path).unwrap();
            let words = text.split("Reason::").skip(1).zip(text.split("Reason::"));
            found.extend(
                words
                    .filter(|(_, before)| !before.ends_with("Archive"))
                    .map(|(after, _)| {
                        let end = after.find(|letter: char| !letter.is_ascii_alphanumeric());
                        after[..end.unwrap_or(after.len())].to_owned()
                    }),
            );
        }
        found.retain(|name| Reason::ALL.iter().any(|reason| reason.name() == name));
        found
    }

    fn listed(place: Place) -> BTreeSet<String> {
        let all = Reason::ALL.iter().filter(|reason| reason.places().contains(&place));
        all.map(|reason| reason.name().to_owned()).collect()
    }

    #[test]
    fn the_reasons_of_the_core_are_those_that_the_table_has_for_seats() {
        let core = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/membership/src");
        assert_eq!(named(&core), listed(Place::Seat));
    }

    #[test]
    fn the_reasons_of_the_agents_events_are_those_that_the_table_has_for_them() {
        let events = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/kubernetes/events/log.rs");
        let folder = tempfile::tempdir().unwrap();
        std::fs::copy(events, folder.path().join("log.rs")).unwrap();
        assert_eq!(named(folder.path()), listed(Place::AgentEvent));
    }
}
