//! The input and the result of a decision about defragmentation, and the checks that all its rules share.

use std::time::Duration;

use muster_api::crd::defragmentation::moves_clients_first;
use muster_api::reasons::cure::Setting;
use muster_membership::{MemberId, Time};

use super::super::members::{Details, Member};
use super::super::room::budget::usable;
use super::super::room::message::gibibytes;
use crate::wording::name_of;

/// The interval between checks.
pub(super) const INTERVAL: Duration = Duration::from_secs(15);
/// The consecutive revisions that a defragmentation copies in one transaction. bbolt holds them in memory twice.
pub(crate) const BATCH: u64 = 10_000;

/// What the cluster is busy with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Activity {
    /// What takes priority even over a full database, such as a rollback.
    pub(crate) comes_first: Option<&'static str>,
    /// A wanted seat has no vote, or an unwanted one is still a member.
    pub(crate) resizes: bool,
    /// A rolling update is in progress.
    pub(crate) rolls: bool,
    /// A downgrade is in progress.
    pub(crate) downgrades: bool,
    /// This agent has yet to compact the history of a full database.
    pub(crate) compacts: bool,
    /// Nothing but etcd's periodic compaction frees space, and a restart postpones that.
    pub(crate) awaits_periodic_compaction: bool,
}

/// What the previous step found out about the largest [`BATCH`]. All members have the same revisions.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) enum Batch {
    #[default]
    Unmeasured,
    Unreadable,
    Bytes(u64),
}

/// What the leader's agent sees.
#[derive(Debug, Clone, Copy)]
pub(in super::super) struct DefragFacts<'a> {
    pub(crate) me: MemberId,
    pub(crate) members: &'a [Member],
    pub(crate) activity: Activity,
    /// The maintenance window, if it is closed.
    pub(crate) closed_window: Option<&'a str>,
    pub(crate) batch: Batch,
    pub(crate) now: Time,
}

/// The next step.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum DefragStep {
    /// No database has much space to reclaim.
    #[default]
    Idle,
    /// Read the members' details, and decide again.
    Inspect,
    /// Find the largest [`BATCH`] in the local database.
    Measure,
    /// Make the leader count the pages that the compaction of this revision has freed.
    Recount(i64),
    /// A member is due and has to wait. The message has no changing figures, because each new one is logged.
    Wait(String),
    /// The database is full, and would still be after a defragmentation.
    Futile,
    /// Defragment the member with this ID and name.
    Defragment(MemberId, String),
    /// Only the leader is left, and would block for long: transfer leadership first.
    TransferLeadership,
}

impl DefragStep {
    /// Describes the running or postponed defragmentation; empty if there is none.
    pub(crate) fn message(&self) -> String {
        match self {
            Self::Wait(why) => why.clone(),
            Self::Defragment(_, name) => format!("defragmenting the database of {name}"),
            _ => String::new(),
        }
    }

    /// The time from the end of this step to the next decision.
    pub(crate) fn pause(&self, full: bool) -> Duration {
        match self {
            Self::Measure => Duration::ZERO,
            Self::Recount(_) | Self::Defragment(..) if full => Duration::from_secs(1),
            Self::Idle | Self::Wait(_) if full => Duration::from_secs(5),
            // The member has to catch up.
            Self::Defragment(..) | Self::TransferLeadership => Duration::from_secs(10),
            _ => INTERVAL,
        }
    }
}

impl DefragFacts<'_> {
    pub(super) fn own(&self) -> Option<&Member> {
        self.members.iter().find(|member| member.id == self.me)
    }

    /// Whether this member lets its clients go before it is defragmented. If it leads, it then hands over by itself.
    pub(super) fn moves_clients_of(&self, member: &Member) -> bool {
        moves_clients_first(self.members.len(), member.usage().used, self.is_full())
    }

    pub(crate) fn is_full(&self) -> bool {
        self.members.iter().any(|it| it.follows(self.me) && it.usage().full)
    }
}

pub(super) fn waits(due: &Member, why: &str) -> DefragStep {
    DefragStep::Wait(format!("the defragmentation of {} is postponed: {why}", due.name))
}

/// The details of `member`, or the step to take instead of defragmenting `due`.
pub(super) fn details<'a>(member: &'a Member, due: &Member) -> Result<&'a Details, DefragStep> {
    let details = member.details.as_ref().ok_or(DefragStep::Inspect)?;
    details.as_ref().map_err(|why| waits(due, why))
}

/// Checks that the member has the memory to copy `live` bytes now, and that its volume then still has `margin` bytes free.
pub(super) fn ensure_copy(facts: &DefragFacts<'_>, member: &Member, live: u64, margin: u64) -> Result<(), DefragStep> {
    let details = details(member, member)?;
    // A defragmentation would wait for the snapshot, and block all requests meanwhile.
    if details.sends > 0 {
        return Err(waits(member, "it is sending a snapshot, for example for a backup"));
    }
    // The pages of the copy are less full than those that were written one by one.
    let disk = live + live / 4 + margin;
    let spare = (details.room.memory_bytes).map(|limit| usable(limit).saturating_sub(details.heap));
    let spare = spare.unwrap_or(u64::MAX);
    let why = match facts.batch {
        _ if disk > details.free => {
            let (size, more) = (name_of(Setting::VolumeSize), gibibytes(disk - details.free));
            format!("its volume has no space for the copy, so raise {size} by {more}")
        }
        _ if 2 * live <= spare => return Ok(()),
        Batch::Unmeasured => return Err(DefragStep::Measure),
        Batch::Unreadable => {
            let more = gibibytes(2 * (2 * live - spare));
            format!(
                "the leader's agent cannot read its database to measure the memory for the copy, and tries again. If that \
                 keeps failing, raise etcd's memory limit by {more}"
            )
        }
        Batch::Bytes(bytes) if 2 * bytes <= spare => return Ok(()),
        Batch::Bytes(bytes) => {
            let more = gibibytes(2 * (2 * bytes.min(live) - spare));
            format!("it may have too little memory for the copy, so raise etcd's memory limit by {more}")
        }
    };
    Err(waits(member, &why))
}
