//! The agent's state between two looks.

use std::sync::Arc;

use muster_api::status_report::StatusReport;
use muster_membership::{Time, Workload};
use tokio::sync::{Notify, watch};

use super::act::learner_slots::StartedPlaces;
use super::act::snapshot_upload::SnapshotIntake;
use super::context::Context;
use super::maintenance::Maintenance;
use super::member::LocalMember;
use super::observe::old_limits::OldLimits;
use super::report::state::SeatState;
use super::report::transfer::DatabaseTransfer;
use crate::kubernetes::EventWriter;
use crate::kubernetes::events::log::EventLog;
use crate::secure_get::KeptConnections;
use crate::socket::protocol::LaunchId;

/// The agent of one seat.
#[derive(Debug)]
pub(crate) struct Agent {
    pub(crate) ctx: Arc<Context>,
    pub(crate) member: LocalMember,
    pub(crate) maintenance: Maintenance,
    pub(crate) hint: watch::Receiver<Option<Workload>>,
    /// The connections to other agents.
    pub(crate) report_connections: KeptConnections,
    pub(crate) events: EventWriter,
    pub(crate) event_log: EventLog,
    /// The answer to `/status`.
    pub(crate) report: watch::Sender<Option<StatusReport>>,
    /// The state that was published last.
    pub(crate) state: Option<SeatState>,
    /// The run of the launcher in which a hook asked: the next one is of a new container.
    pub(crate) asked_in: Option<LaunchId>,
    /// True once the EndpointSlices said that this pod is being terminated: it never lives on.
    pub(crate) pod_ends: bool,
    /// Number of voters in the member list that was read last.
    pub(crate) voters_told: usize,
    /// The places for learners that etcd was started with by this agent.
    pub(crate) started_places: Option<StartedPlaces>,
    /// Ends of etcd that were looked at.
    pub(crate) exits_seen: u64,
    pub(crate) next_plan: u64,
    /// The time since which the leader has refused removals because it counts a member as not connected that follows it.
    pub(crate) mistrusted_since: Option<Time>,
    /// True if the local etcd was told to end, as its member is about to be removed.
    pub(crate) is_ending_etcd: bool,
    /// The way of a snapshot into a cluster that is to begin with it, while the founder waits for one.
    pub(crate) intake: Option<SnapshotIntake>,
    /// The request limits of a cluster that the seats are to join.
    pub(crate) old_limits: OldLimits,
    /// Notified when it has come.
    pub(crate) snapshot_come: Arc<Notify>,
    /// The progress of the local member while it receives the database.
    pub(crate) transfer: DatabaseTransfer,
}

impl Agent {
    /// An agent that has seen nothing yet.
    pub(crate) fn new(
        ctx: Arc<Context>,
        maintenance: Maintenance,
        hint: watch::Receiver<Option<Workload>>,
        events: EventWriter,
        report: watch::Sender<Option<StatusReport>>,
    ) -> Self {
        Self {
            member: LocalMember::new(&ctx),
            ctx,
            maintenance,
            hint,
            report_connections: KeptConnections::default(),
            events,
            event_log: EventLog::default(),
            report,
            state: None,
            asked_in: None,
            pod_ends: false,
            voters_told: 0,
            started_places: None,
            exits_seen: 0,
            // A launcher that outlives an agent reports old plans: numbers are never used again.
            next_plan: rand::random::<u32>().into(),
            mistrusted_since: None,
            is_ending_etcd: false,
            intake: None,
            old_limits: OldLimits::default(),
            snapshot_come: Arc::default(),
            transfer: DatabaseTransfer::default(),
        }
    }
}
