//! The input of the rule.

use std::time::Duration;

use super::witnesses::Others;
use crate::busy::Vitals;
use crate::quorum::quorum;
use crate::timing::{
    LONGEST_PROOF_LIFETIME, REQUEST_TIMEOUT, SHORTEST_PROOF_LIFETIME, TIME_TO_SUSPECT, TIME_TO_WITHDRAW,
};
use crate::types::{BirthPhase, Launcher, Observed, PlannedRestart, Time};

/// Everything that the rule is based on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Signs {
    /// Whether the policy permits a restart, the member may have clients, and it is not about to stop anyway.
    pub may_restart: bool,
    /// Whether the member has let its clients go for a defragmentation.
    pub is_defragmenting: bool,
    /// Whether etcd's process runs.
    pub is_running: bool,
    /// Whether this run of etcd has responded to a client as a voter. Until then it is starting, and has no clients.
    pub has_started: bool,
    /// Whether a rollback or a recovery is under way.
    pub is_being_replaced: bool,
    /// Whether the volume records that its member has been promoted.
    pub has_voted: bool,
    /// The number of voters, or 0 unless this member is one of them. It is also 0 while etcd starts under a leader.
    pub voters: usize,
    /// See [`election_slack`](crate::timing::election_slack).
    pub election_slack: Duration,
    /// Since when etcd has had no leader.
    pub leaderless_since: Option<Time>,
    /// When the first linearizable read after the last successful one was sent. See [`Self::read_timeout`].
    pub unserved_since: Option<Time>,
    /// The last look at an etcd that does not serve.
    pub vitals: Option<Vitals>,
    /// The state of the volume.
    pub disk: DiskProbe,
    /// The last proof that the other voters serve.
    pub proof: Option<Proof>,
    /// When the agents that respond last restarted their own members.
    pub other_restarts: Vec<Time>,
}

/// The results of small, synced writes to the volume.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiskProbe {
    /// When the write that has not completed began.
    pub pending_since: Option<Time>,
    /// The message, if the last write failed with an error of the device.
    pub failure: Option<String>,
    /// The size of the copy that a defragmentation writes, if the volume has one.
    pub copy_bytes: Option<u64>,
}

/// A proof that a quorum of the other voters served at some moment after `asked_at`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Proof {
    /// When this agent asked.
    pub asked_at: Time,
    /// The answer.
    pub others: Others,
    /// Whether it came through the API server, because the peers gave none.
    pub is_relayed: bool,
}

impl Proof {
    /// How long it counts for the seat's message, in trouble that began at `since`.
    #[must_use]
    pub fn lifetime(&self, since: Time) -> Duration {
        self.asked_at
            .since(since)
            .clamp(SHORTEST_PROOF_LIFETIME, LONGEST_PROOF_LIFETIME)
    }
}

impl DiskProbe {
    pub(super) fn hangs(&self, now: Time) -> bool {
        self.pending_for(now) >= TIME_TO_SUSPECT
    }

    pub(super) fn pending_for(&self, now: Time) -> Duration {
        now.since(self.pending_since.unwrap_or(now))
    }
}

impl Signs {
    /// Takes over what the agent's loop has observed. `is_enabled` is false if the policy forbids restarts.
    pub fn note(&mut self, observed: &Observed, is_enabled: bool, now: Time) {
        let has_started = observed.local.seen.as_ref().is_some_and(|(_, status)| !status.learner);
        if !self.has_started && (has_started || self.unserved_since.is_none()) {
            // The time that a start took is no part of an incident.
            self.unserved_since = Some(now);
        }
        self.has_started = has_started;
        self.is_running = observed.launcher == Launcher::Running;
        self.election_slack = observed.election_slack;
        let stops_anyway = observed.container_ends || observed.disk.tombstone.is_some();
        self.is_defragmenting = observed.restart.is_some_and(PlannedRestart::is_under_way);
        self.may_restart = is_enabled && !self.is_defragmenting && !stops_anyway;
        self.leaderless_since = observed.leaderless_since;
        let own = observed.disk.wal;
        // A seat reads the record all through an outage, and hardly ever while it serves.
        let record = observed.birth.fresh(now).and_then(Option::as_ref);
        let recovers = record.is_some_and(|it| it.recover.is_some() || it.phase == BirthPhase::Claimed);
        self.is_being_replaced = recovers || observed.rollback_hinted || observed.disk.rollback.held;
        if let Some(list) = &observed.local_list {
            let votes = list.voters().any(|(id, _)| Some(*id) == own.map(|it| it.member));
            self.voters = if votes { list.voters().count() } else { 0 };
        }
    }

    /// How soon a read must return to show that the member serves. One that is further behind still completes reads, but fails
    /// every write.
    #[must_use]
    pub fn read_timeout(&self) -> Duration {
        REQUEST_TIMEOUT + self.election_slack
    }

    /// Whether it is worth asking if the others serve without this member.
    pub(super) fn can_be_outvoted(&self, start_is_slow: bool, now: Time) -> bool {
        let is_cut_off = self
            .leaderless_since
            .is_some_and(|since| now.since(since) >= TIME_TO_WITHDRAW);
        let is_outvoted = self.voters > quorum(self.voters) && (self.has_started || is_cut_off);
        (is_outvoted || start_is_slow) && !self.is_being_replaced
    }
}
