//! The number of learner slots that the local etcd is started with.
//!
//! Each member enforces the limit by itself, so all members keep the same number for the life of the cluster (see
//! `crates/membership/src/starting/join_order.rs`). The number is therefore recorded on the volume.
//!
//! ```text
//!   founder   started with several ── its Status says 3.5 ──▶ records 1
//!                                     a later version ──────▶ records several     no seat joins before that
//!   joiner    uses what the members' agents report
//!   restart   uses what is recorded
//! ```

use muster_membership::{LEARNER_PLACES, Launcher, StartPlan};

use super::Executor;
use crate::sidecar::maintenance::wal_upgrade::ALL;
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::last_reports;
use crate::volume::VolumeIdentity;

/// The number for a founder whose etcd has not reported its version yet.
const UNDECIDED: u32 = 0;

/// The number that this agent started etcd with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct StartedSlots {
    slots: u32,
    /// Whether this start bootstrapped the cluster, and so began the WAL.
    founds: bool,
}

impl Executor {
    /// Returns the number to start etcd with, after recording it durably. A start from existing data proceeds even if
    /// that write fails.
    pub(super) fn slots_for(&mut self, member: &mut LocalMember, plan: &StartPlan) -> anyhow::Result<u32> {
        let identity = member.identity();
        let (noted, noted_log) = identity.map_or((None, None), |id| (id.learner_places, id.log_without_3_5_from));
        let (slots, log) = match plan {
            StartPlan::New { .. } => (UNDECIDED, None),
            // A joiner's WAL gets its entries from the other members' WALs.
            StartPlan::Existing { learner_places, .. } => (*learner_places, member.peer_wals_upgraded.then_some(ALL)),
            StartPlan::Resume => (of_data(identity, slots_of_peers(member)), noted_log),
        };
        self.started_slots = Some(StartedSlots {
            slots,
            founds: matches!(plan, StartPlan::New { .. }),
        });
        if noted != Some(slots)
            && let Err(error) =
                member.update_volume(|id| (id.learner_places, id.log_without_3_5_from) = (Some(slots), log))
        {
            anyhow::ensure!(*plan == StartPlan::Resume, error);
            tracing::warn!(%error, "failed to record the number of learner slots on the volume; will retry");
        }
        Ok(started_with(slots))
    }

    /// Records the number once etcd's version is known.
    pub(super) fn note_learner_slots(&self, member: &mut LocalMember) {
        let answers =
            member.observed.launcher == Launcher::Running && member.observed.local.fresh(self.ctx.now()).is_some();
        let (noted, slots) = (recorded_slots(member), self.learner_slots(member));
        if !answers || slots == UNDECIDED || noted == Some(slots) {
            return;
        }
        let founds = self.started_slots.is_some_and(|started| started.founds) && member.release.is_since_3_6();
        let note = |id: &mut VolumeIdentity| {
            id.learner_places = Some(slots);
            if founds {
                id.log_without_3_5_from = Some(ALL);
            }
        };
        if let Err(error) = member.update_volume(note) {
            tracing::warn!(%error, "failed to record the number of learner slots on the volume; will retry");
        }
    }

    /// The number to report to other agents; 0 while it is unknown.
    pub(crate) fn learner_slots(&self, member: &LocalMember) -> u32 {
        let started = self.started_slots.map(|started| started.slots);
        match started.or(recorded_slots(member)) {
            None => UNDECIDED,
            Some(UNDECIDED) if member.release.version.is_empty() => UNDECIDED,
            Some(UNDECIDED) if !member.release.is_since_3_6() => 1,
            Some(slots) => started_with(slots),
        }
    }
}

/// The number on the volume. Format version 1 has none.
fn recorded_slots(member: &LocalMember) -> Option<u32> {
    member.identity()?.learner_places
}

/// The highest number that another agent reports.
fn slots_of_peers(member: &LocalMember) -> Option<u32> {
    let slots = last_reports(&member.observed).map(|report| report.learner_places);
    slots.max().filter(|slots| *slots > UNDECIDED)
}

/// The number for an etcd that has data already.
fn of_data(identity: Option<&VolumeIdentity>, of_peers: Option<u32>) -> u32 {
    let noted = identity.and_then(|identity| identity.learner_places);
    // Format version 1 records none, and has one slot. If the identity file was lost, the WAL may have several learners.
    let guess = || {
        if identity.is_some_and(|identity| identity.home.is_some()) {
            1
        } else {
            LEARNER_PLACES
        }
    };
    noted.or(of_peers).unwrap_or_else(guess)
}

/// The number to pass to etcd. etcd 3.5 has one slot regardless.
fn started_with(slots: u32) -> u32 {
    match slots {
        UNDECIDED => LEARNER_PLACES,
        _ => slots,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::volume::Home;

    #[test]
    fn data_keeps_the_learner_slots_that_its_wal_was_written_with() {
        let home = Home {
            namespace: "ns".into(),
            cluster: "db".into(),
        };
        let of = |home: Option<&Home>, noted, of_peers| {
            let mut identity = VolumeIdentity::new("v".into(), "db-0", home.cloned());
            identity.learner_places = noted;
            of_data(Some(&identity), of_peers)
        };
        assert_eq!(of(Some(&home), Some(1), Some(8)), 1);
        assert_eq!(of(Some(&home), Some(UNDECIDED), None), UNDECIDED);
        assert_eq!(of(Some(&home), None, None), 1, "format version 1 records nothing");
        assert_eq!(of(None, None, Some(1)), 1, "all members have the same number");
        assert_eq!(of(None, None, None), LEARNER_PLACES);
    }

    /// Otherwise, members started by different releases would disagree.
    #[test]
    fn no_release_changes_the_number() {
        assert_eq!(started_with(UNDECIDED), 8);
    }
}
