//! Decides which changes become Events. There are none in steady state, and repeats are rate-limited.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use muster_api::Reason;
use muster_api::crd::status::Quorum;
use muster_membership::{
    Action, ArchiveReason, BirthPhase, MemberId, Observed, Phase, Provenance, RollbackStep, Seat, StartPlan, Time,
    Workload,
};

use super::SeatEvent;

/// The minimum interval between Events with the same reason and member. Quorum Events use [`FLAP_TIME`] instead.
const REPEAT_AFTER: Duration = Duration::from_secs(600);
/// The minimum interval between Events for a lost quorum. A loss that outlasts the interval is reported afterwards.
const FLAP_TIME: Duration = Duration::from_secs(60);

/// The history of this seat that is needed to detect changes and suppress repeats.
#[derive(Debug, Default)]
pub(crate) struct EventLog {
    phase: Option<Phase>,
    quorum: Quorum,
    quorum_lost: Option<Time>,
    /// True if etcd was started from its data and has not been seen to serve since.
    resumes: bool,
    /// When each Event of the last [`REPEAT_AFTER`] was sent.
    published: BTreeMap<(Reason, Option<MemberId>, Option<String>), Time>,
}

impl EventLog {
    /// The Events that follow from the seat's state.
    pub(crate) fn state_seen(
        &mut self,
        phase: Phase,
        quorum: Quorum,
        why: &str,
        seat: Seat,
        now: Time,
    ) -> Vec<SeatEvent> {
        let before = self.phase.replace(phase);
        let entered = before != Some(phase);
        let event = match phase {
            Phase::Refused if entered => Some(SeatEvent::warning(seat, Reason::Refused, why)),
            Phase::Lost if entered => Some(SeatEvent::warning(seat, Reason::ClusterLost, why)),
            // If the seat is already leaving when the agent starts, this is not a transition.
            Phase::Leaving if entered && before.is_some() => Some(SeatEvent::normal(seat, Reason::Leaving, why)),
            Phase::Voter if before == Some(Phase::Learner) => {
                let note = "caught up and was promoted to voter";
                Some(SeatEvent::normal(seat, Reason::Promoted, note))
            }
            Phase::Voter if self.resumes && quorum == Quorum::Ok => {
                let note = "resumed serving from the data on its volume";
                Some(SeatEvent::normal(seat, Reason::Resumed, note))
            }
            _ => None,
        };
        if phase == Phase::Voter && quorum == Quorum::Ok {
            self.resumes = false;
        }
        let mut events = Vec::from_iter(event.filter(|event| self.is_new(event, now)));
        events.extend(self.quorum_changed(quorum, why, seat, now));
        events
    }

    /// The Event for a lost or restored quorum. The two alternate, so neither repeats. An unknown quorum is ignored.
    fn quorum_changed(&mut self, quorum: Quorum, why: &str, seat: Seat, now: Time) -> Option<SeatEvent> {
        if quorum == Quorum::Unknown {
            return None;
        }
        if quorum == Quorum::Lost && self.quorum != Quorum::Lost {
            if self.quorum_lost.is_some_and(|at| now.since(at) < FLAP_TIME) {
                return None;
            }
            self.quorum_lost = Some(now);
        }
        match (std::mem::replace(&mut self.quorum, quorum), quorum) {
            (Quorum::Ok | Quorum::Unknown, Quorum::Lost) => Some(SeatEvent::warning(seat, Reason::NoQuorum, why)),
            (Quorum::Lost, Quorum::Ok) => Some(SeatEvent::normal(seat, Reason::QuorumBack, "quorum is restored")),
            _ => None,
        }
    }

    /// The Event to send for a completed step. `event` is what [`event_of_step`] returned before the step ran.
    pub(crate) fn step_done(&mut self, step: &Action, event: Option<SeatEvent>, now: Time) -> Option<SeatEvent> {
        if let Action::Start(plan) = step {
            self.resumes = *plan == StartPlan::Resume;
        }
        event.filter(|event| self.is_new(event, now))
    }

    /// Records the Event. Returns false if one like it was sent recently.
    pub(crate) fn is_new(&mut self, event: &SeatEvent, now: Time) -> bool {
        self.published.retain(|_, at| now.since(*at) < REPEAT_AFTER);
        // Certificates are renewed one by one, and the cure changes with the last.
        let note = (event.reason == Reason::CertificateUnusable).then(|| event.note.clone());
        let key = (event.reason, event.member, note);
        let new = !self.published.contains_key(&key);
        if new {
            self.published.insert(key, now);
        }
        new
    }
}

/// The Event of a step, if it succeeds. `observed` is what the step was decided from.
pub(crate) fn event_of_step(step: &Action, observed: &Observed, why: &str) -> Option<SeatEvent> {
    let seat = observed.me.seat;
    Some(match step {
        Action::ClaimBirth { cluster, .. } => {
            SeatEvent::normal(seat, Reason::Founding, format!("bootstrapping cluster {cluster}"))
        }
        Action::ClaimRecovery { .. } => SeatEvent::warning(seat, Reason::Recovering, why),
        Action::MarkFormed => SeatEvent::normal(seat, Reason::Formed, "serving; the cluster is formed"),
        // Nothing was lost: this write records the external cluster that the seats join.
        Action::RepublishBirth { .. } if joins_external_cluster(observed) => return None,
        Action::RepublishBirth { cluster } => {
            let formed = observed
                .known_record()
                .filter(|birth| birth.phase == BirthPhase::Formed);
            let note = match formed.map(|birth| birth.provenance) {
                None => {
                    format!("restored the birth record, which was missing or did not mark cluster {cluster} as formed")
                }
                Some(Provenance::Copied) => format!(
                    "adopted a restored copy of the birth record, because cluster {cluster} serves; if its volumes were restored too, \
                     restart its clients"
                ),
                Some(Provenance::Original | Provenance::Unmarked) => return None,
            };
            SeatEvent::warning(seat, Reason::BirthRecordRestored, note)
        }
        Action::AddLearner => SeatEvent::normal(seat, Reason::Joining, "added to the cluster as a learner"),
        Action::Archive(ArchiveReason::Corrupt) => SeatEvent::warning(seat, Reason::CorruptDataSetAside, why),
        Action::Archive(ArchiveReason::LostWal) => SeatEvent::warning(seat, Reason::DataSetAside, why),
        Action::Archive(ArchiveReason::Removed | ArchiveReason::Superseded)
        | Action::Rollback(RollbackStep::Replace) => SeatEvent::normal(seat, Reason::DataSetAside, why),
        Action::Tombstone => SeatEvent::normal(seat, Reason::Left, "left the cluster because its seat is not wanted"),
        Action::Remove { member } => event_of_removal(*member, observed)?,
        // The promoted seat reports its own promotion. The other steps are routine.
        _ => return None,
    })
}

/// The Event of a transfer away from a slow disk. Such transfers have their own rate limit.
pub(crate) fn slow_leader_replaced(seat: Seat, latency: Duration, to: &str) -> SeatEvent {
    let millis = latency.as_millis();
    let note =
        format!("transferred leadership to {to} because its own disk is slow: an fsync takes {millis} ms or more");
    SeatEvent::warning(seat, Reason::SlowLeaderReplaced, note)
}

/// The Event of a sick member's restart. Such restarts have their own backoff.
pub(crate) fn sick_member_restarted(seat: Seat, unserved: Duration, disk_hangs: bool) -> SeatEvent {
    let seconds = unserved.as_secs();
    let cause = if disk_hangs { " and its disk hangs" } else { "" };
    let note = format!(
        "the member has not served for {seconds} s{cause}, while a quorum of the other voters serves; \
         restarting etcd so that its clients reconnect"
    );
    SeatEvent::warning(seat, Reason::SickMemberRestarted, note)
}

/// The Event of an early compaction that has `kept` this much history. It is a warning if that is below the minimum.
pub(crate) fn history_shortened(seat: Seat, kept: Duration, warning: bool) -> SeatEvent {
    let seconds = kept.as_secs();
    let note = format!("compacted early to stay within the space quota; about {seconds} s of history are left");
    SeatEvent {
        warning,
        ..SeatEvent::normal(seat, Reason::HistoryShortened, note)
    }
}

/// The Event for a member's data that is not that of a majority, and is now in `directory`.
pub(crate) fn other_data_set_aside(seat: Seat, why: &str, directory: &Path) -> SeatEvent {
    let directory = directory.display();
    let note = format!("{why}; the old data, with the writes that only it had, is in {directory}");
    SeatEvent::warning(seat, Reason::DataSetAside, note)
}

/// The Event for a full database that the agents cannot free, with the `cause` of that.
pub(crate) fn database_full(seat: Seat, cause: &str) -> SeatEvent {
    let note = format!("the database has reached its quota, and etcd rejects writes. {cause}");
    SeatEvent::warning(seat, Reason::DatabaseFull, note)
}

fn joins_external_cluster(observed: &Observed) -> bool {
    let record = observed.known_record();
    record.is_some_and(|birth| birth.phase == BirthPhase::Unclaimed && !birth.joins.is_empty())
}

/// The Event for a removal, attributed to the member's seat. A member that removes itself reports `Left` afterwards.
fn event_of_removal(member: MemberId, observed: &Observed) -> Option<SeatEvent> {
    let own = observed.local.seen.as_ref().map(|(_, status)| status.identity.member);
    let (_, list) = observed.list.seen.as_ref()?;
    let (seat, learner) = list.members.get(&member).and_then(|m| Some((m.seat?, m.learner)))?;
    let wanted = match observed.workload.seen {
        Some((_, Workload::Wants(wanted))) => wanted.wants(seat),
        _ => false,
    };
    let (warning, reason, note) = if own == Some(member) {
        return None;
    } else if seat == observed.me.seat {
        let note = format!("lost its data or set it aside; removed its old member {member} to rejoin as a new member");
        (true, Reason::MemberReplaced, note)
    } else if wanted && learner {
        let note = format!("learner {member} stalled and was removed; it can join again");
        (true, Reason::LearnerEvicted, note)
    } else if wanted && observed.order.as_ref().is_some_and(|order| order.member == member) {
        let note = format!("member {member} did not respond and was removed, as ordered; its PVC can now be replaced");
        (true, Reason::LostMemberRemoved, note)
    } else {
        let note = format!("member {member} was removed because its seat is not wanted and it did not leave");
        (false, Reason::MemberRemoved, note)
    };
    Some(SeatEvent {
        warning,
        reason,
        note,
        seat,
        member: Some(member),
    })
}

#[cfg(test)]
mod tests;
