//! The places for learners that the seat's etcd has. All members of a cluster have the same number for life, since each
//! checks it by itself (see `crates/membership/src/join_order.rs`); so it is noted on the volume.
//!
//! ```text
//!   founder   told to have several ── its Status: 3.5 ─▶ notes 1
//!                                              later ─▶ notes several      nobody joins before
//!   joiner    has what the agents of the members say
//!   resumes   has what is noted
//! ```

use muster_membership::{LEARNER_PLACES, Launcher, StartPlan};

use super::Executor;
use crate::sidecar::maintenance::wal_upgrade::ALL;
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::last_reports;
use crate::volume::VolumeIdentity;

/// The number of a founder whose etcd has not said yet which release it is.
const UNDECIDED: u32 = 0;

/// The number that the seat's etcd was started with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct StartedPlaces {
    places: u32,
    /// True if it has begun its log with this start.
    founds: bool,
}

impl Executor {
    /// The number that etcd is to be started with. It is durable before, unless there is data: that start waits for nothing.
    pub(super) fn places_for(&mut self, member: &mut LocalMember, plan: &StartPlan) -> anyhow::Result<u32> {
        let identity = member.volume.as_ref().map(|volume| volume.identity());
        let (noted, noted_log) = identity.map_or((None, None), |id| (id.learner_places, id.log_without_3_5_from));
        let (places, log) = match plan {
            StartPlan::New { .. } => (UNDECIDED, None),
            // What it will read is what the others have.
            StartPlan::Existing { learner_places, .. } => (*learner_places, member.renewed_logs.then_some(ALL)),
            StartPlan::Resume => (of_data(identity, places_elsewhere(member)), noted_log),
        };
        self.started_places = Some(StartedPlaces {
            places,
            founds: matches!(plan, StartPlan::New { .. }),
        });
        if noted != Some(places)
            && let Err(error) =
                member.update_volume(|id| (id.learner_places, id.log_without_3_5_from) = (Some(places), log))
        {
            anyhow::ensure!(*plan == StartPlan::Resume, error);
            tracing::warn!(%error, "the places for learners could not be noted on the volume, which is tried again");
        }
        Ok(started_with(places))
    }

    /// Notes the number, once it is known which release runs.
    pub(super) fn note_learner_places(&self, member: &mut LocalMember) {
        let answers =
            member.observed.launcher == Launcher::Running && member.observed.local.fresh(self.ctx.now()).is_some();
        let (noted, places) = (noted_places(member), self.learner_places(member));
        if !answers || places == UNDECIDED || noted == Some(places) {
            return;
        }
        let founds = self.started_places.is_some_and(|started| started.founds) && member.release.is_since_3_6();
        let note = |id: &mut VolumeIdentity| {
            id.learner_places = Some(places);
            if founds {
                id.log_without_3_5_from = Some(ALL);
            }
        };
        if let Err(error) = member.update_volume(note) {
            tracing::warn!(%error, "the places for learners could not be noted on the volume, which is tried again");
        }
    }

    /// The number for the agents of other seats; 0 as long as it is not known.
    pub(crate) fn learner_places(&self, member: &LocalMember) -> u32 {
        let started = self.started_places.map(|started| started.places);
        match started.or(noted_places(member)) {
            None => UNDECIDED,
            Some(UNDECIDED) if member.release.version.is_empty() => UNDECIDED,
            Some(UNDECIDED) if !member.release.is_since_3_6() => 1,
            Some(places) => started_with(places),
        }
    }
}

/// The number on the volume. One of an earlier build has none.
fn noted_places(member: &LocalMember) -> Option<u32> {
    member.volume.as_ref()?.identity().learner_places
}

/// The most places that another seat's agent tells of.
fn places_elsewhere(member: &LocalMember) -> Option<u32> {
    let places = last_reports(&member.observed).map(|report| report.learner_places);
    places.max().filter(|places| *places > UNDECIDED)
}

/// The number for an etcd that has data already.
fn of_data(identity: Option<&VolumeIdentity>, elsewhere: Option<u32>) -> u32 {
    let noted = identity.and_then(|identity| identity.learner_places);
    // An earlier build notes none, and has one. If the whole note is gone, the log may have several learners.
    let guess = || match identity.is_some_and(|identity| identity.home.is_some()) {
        true => 1,
        false => LEARNER_PLACES,
    };
    noted.or(elsewhere).unwrap_or_else(guess)
}

/// The number that etcd is told: one of 3.5 has one place all the same.
fn started_with(places: u32) -> u32 {
    match places {
        UNDECIDED => LEARNER_PLACES,
        _ => places,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::volume::Home;

    #[test]
    fn data_keeps_the_places_that_its_log_was_written_with() {
        let home = Home {
            namespace: "ns".into(),
            cluster: "db".into(),
        };
        let of = |home: Option<&Home>, noted, elsewhere| {
            let mut identity = VolumeIdentity::new("v".into(), "db-0", home.cloned());
            identity.learner_places = noted;
            of_data(Some(&identity), elsewhere)
        };
        assert_eq!(of(Some(&home), Some(1), Some(8)), 1);
        assert_eq!(of(Some(&home), Some(UNDECIDED), None), UNDECIDED);
        assert_eq!(of(Some(&home), None, None), 1, "an earlier build has noted nothing");
        assert_eq!(of(None, None, Some(1)), 1, "all members have the same number");
        assert_eq!(of(None, None, None), LEARNER_PLACES);
    }

    /// Members that were started by different releases would differ.
    #[test]
    fn no_release_changes_the_number() {
        assert_eq!(started_with(UNDECIDED), 8);
    }
}
