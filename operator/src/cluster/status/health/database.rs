//! Reports etcd's alarms, members with inconsistent data, and databases near their space quota.

use muster_api::Reason;
use muster_api::crd::compaction::has_default_compaction;
use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::crd::status::{Quorum, Role, SeatStatus};
use muster_api::values::version::Version;

use super::HealthInput;
use super::trouble::Trouble;
use crate::cluster::plan::rollback;

/// The first release whose agents set other data aside.
const FIRST_REPAIRING_AGENT: Version = Version::new(0, 7, 0);

impl HealthInput<'_> {
    /// The entries of the members that serve. A `CORRUPT` alarm makes every pod unready, so if none is ready, these are the
    /// members whose present agents report that alarm and a leader.
    fn serving(&self) -> Vec<&SeatStatus> {
        let is_alarmed = |seat: &&SeatStatus| {
            let mut pods = self.pods.iter().filter(|pod| pod.name == seat.name && !pod.terminating);
            let is_current = pods.any(|pod| {
                let runs = pod.silence.is_none() && pod.absence.is_none() && !self.obstacles.contains_key(&pod.seat);
                runs && seat.pod_uid.as_ref().is_none_or(|uid| *uid == pod.uid)
            });
            is_current && seat.quorum == Quorum::Ok && seat.has_alarm("CORRUPT")
        };
        let ready = Vec::from_iter(self.current_seats().filter(|seat| self.is_ready(seat)));
        if ready.iter().all(is_alarmed) {
            self.current_seats().filter(is_alarmed).collect()
        } else {
            ready
        }
    }

    /// Whether a member that serves reports this alarm.
    pub(super) fn is_raised(&self, alarm: &str) -> bool {
        self.serving().iter().any(|seat| seat.has_alarm(alarm))
    }

    /// The trouble if an alarm makes etcd refuse writes, or if the members' data is inconsistent.
    pub(super) fn alarm(&self) -> Option<Trouble> {
        let (reason, message) = if self.is_raised("CORRUPT") {
            let doctor = self.muster(&format!("doctor {}", self.names()));
            let cure = self
                .difference()
                .unwrap_or_else(|| format!("Find the corrupt member with `{doctor}`."));
            let state = "etcd is rejecting writes because member data is inconsistent (alarm CORRUPT).";
            (Reason::MembersDiffer, format!("{state} {cure}"))
        } else if self.is_raised("NOSPACE") {
            let state = "etcd is rejecting writes because it has reached its space quota (alarm NOSPACE).";
            (
                Reason::DatabaseFull,
                format!("{state} {}", self.with_wait(self.cure_for_full())),
            )
        } else {
            (Reason::MembersDiffer, self.difference()?)
        };
        Some(Trouble { reason, message })
    }

    fn cure_for_full(&self) -> &str {
        let spec = &self.cluster.spec;
        let compacts = spec.early_compaction.is_on(has_default_compaction(&spec.pods.options));
        match self.database_message() {
            _ if self.cluster.migrating => {
                "Raise spec.storage.quota, or --quota-backend-bytes on the old members, whichever is lower, then run \
                 `etcdctl alarm disarm`: the agents do not clear the alarm during a migration."
            }
            Some(message) => message,
            None if compacts => "Wait for the leader's agent, which makes room or reports the cause.",
            None => {
                "Compact old revisions (`etcdctl compact`, or spec.earlyCompaction: Enabled) and defragment (`kubectl \
                 muster defrag`), or raise spec.storage.quota. The alarm clears automatically once there is free space."
            }
        }
    }

    /// Adds what has to happen first, if the advice needs a rollout or a volume expansion, and those are held.
    fn with_wait(&self, advice: &str) -> String {
        if !["spec.storage", "spec.etcdOptions", "memory limit", "upgrade etcd"]
            .iter()
            .any(|it| advice.contains(it))
        {
            return advice.to_owned();
        }
        let voters = self.seats_of(|member| member.role == Role::Voter);
        let stuck = Vec::from_iter(self.unready().into_iter().filter(|it| self.obstacles.contains_key(it)));
        let first = if self.cluster.spec.paused {
            "spec.paused is false.".to_owned()
        } else if rollback::progress(self.status).is_some() {
            "the rollback has ended.".to_owned()
        } else if !stuck.is_empty() && stuck.iter().all(|seat| Some(seat) > voters.last()) && !voters.is_empty() {
            let scale = self.scale(stuck[0]);
            format!(
                "the scale-up has ended. Cancel it with `{scale}`, or fix its cause. {}",
                self.waiting_seats()
            )
        } else if !self.unready().is_empty() {
            format!("all pods are ready. {}", self.waiting_seats())
        } else {
            return advice.to_owned();
        };
        format!("{advice} A change of the pods or volumes waits until {first}")
    }

    /// The message about members whose data differs from the majority's. It offers a replacement only if the gate permits one.
    fn difference(&self) -> Option<String> {
        let members = self
            .current_seats()
            .filter_map(|seat| Some((seat.name.as_str(), seat.differs_at?)));
        let (names, revisions): (Vec<&str>, Vec<i64>) = members.unzip();
        let (revision, listed) = (revisions.into_iter().max()?, names.join(" and "));
        let voters = self.seats_of(|member| member.role == Role::Voter);
        let size = self
            .status
            .members
            .iter()
            .filter(|it| it.role == Role::Voter || it.started)
            .count();
        if 2 * names.len() >= size {
            return Some(format!(
                "Member data is inconsistent up to revision {revision}, and no majority agrees: {listed} differ. See \
                 docs/troubleshooting/failure-modes.md."
            ));
        }
        let (serving, others) = (self.serving(), voters.into_iter().map(|seat| self.names().pod(seat)));
        let down =
            Vec::from_iter(others.filter(|it| !names.contains(&&**it) && serving.iter().all(|seat| seat.name != *it)));
        // The gate counts a learner towards the quorum, because it may have been promoted, but not as a copy.
        let learners = self.seats_of(|it| it.role != Role::Voter && it.started).len();
        let is_quorum = 2 * (names.len() + down.len() + learners) < size;
        let can_spare = is_quorum && (down.is_empty() || self.is_raised("CORRUPT"));
        let step = if rollback::progress(self.status).is_some() {
            "The rollback replaces the data of all members.".to_owned()
        } else if let Some(seat) = self.repairing_seat() {
            if seat.reason != Reason::Serving.name() {
                return Some(format!("Member data is inconsistent. {}: {}", seat.name, seat.why));
            }
            "The agents set that data aside, or report why they cannot.".to_owned()
        } else if !can_spare && down.is_empty() {
            "It can be replaced once the joining members vote.".to_owned()
        } else if !can_spare {
            format!(
                "First bring back {}, without which no member can be replaced.",
                down.join(" and ")
            )
        } else {
            let which = if names.len() == 1 { "it" } else { "them one at a time" };
            format!(
                "Replace {which}: {}.",
                self.muster(&format!("replace {} {}", self.names(), names[0]))
            )
        };
        Some(format!(
            "The data of {listed} differs from the majority's, up to revision {revision}, so reads may return wrong \
             results. {step}"
        ))
    }

    /// A seat whose agent deals with its member's other data by itself. Its message says what is left to do, if anything. The
    /// finding can precede that message and outlast it, and a replacement would then delete the data that is set aside.
    fn repairing_seat(&self) -> Option<&SeatStatus> {
        if self.cluster.spec.sick_member_policy == Some(SickMemberPolicy::Report) || self.is_raised("CORRUPT") {
            return None;
        }
        let differing = || self.current_seats().filter(|seat| seat.differs_at.is_some());
        let explained = differing().find(|seat| seat.reason != Reason::Serving.name());
        explained.or_else(|| differing().find(|seat| !seat.agent_predates(FIRST_REPAIRING_AGENT)))
    }

    /// What the leader's agent says about the database.
    fn database_message(&self) -> Option<&str> {
        let seats = self.current_seats().filter(|seat| self.is_ready(seat));
        seats
            .map(|seat| seat.database_message.as_str())
            .find(|message| !message.is_empty())
    }

    /// The message about databases that are near their space quota.
    pub(super) fn nearly_full(&self) -> Option<String> {
        let full = self.current_seats().filter(|seat| seat.database_is_nearly_full);
        let names: Vec<&str> = full.map(|seat| seat.name.as_str()).collect();
        (!names.is_empty()).then(|| {
            let usage = format!(
                "See what fills it with `{}`.",
                self.muster(&format!("usage {}", self.names()))
            );
            format!(
                "The database of {} has less than 20% of its space quota left. etcd rejects writes at the quota. {}",
                names.join(" and "),
                self.with_wait(self.database_message().unwrap_or(&usage))
            )
        })
    }
}
