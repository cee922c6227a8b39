//! The agent's state between two looks.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use muster_api::names::{CLIENT_PORT, Names};
use muster_api::status_report::StatusReport;
use muster_api::transport::PeerListener;
use muster_api::version::MinorVersion;
use muster_membership::{Action, Me, Memory, Observed, Reading, Seat, Time, Workload};
use tokio::sync::{Notify, watch};

use super::act::drain::DrainProgress;
use super::act::learner_slots::StartedPlaces;
use super::act::snapshot_upload::SnapshotIntake;
use super::maintenance::hash_check::ComparedData;
use super::observe::old_limits::OldLimits;
use super::observe::voters::VoterWatch;
use super::report::state::SeatState;
use super::report::transfer::DatabaseTransfer;
use crate::config::Config;
use crate::etcd::{DatabaseRoom, Etcd, EtcdRelease, PendingRequests};
use crate::kubernetes::events::log::EventLog;
use crate::kubernetes::{BirthStore, EventWriter, Kubernetes, PeerAddress, WorkloadReader};
use crate::secure_get::KeptConnections;
use crate::socket::protocol::LaunchId;
use crate::socket::server::{LauncherHandle, LeaveRequest};
use crate::volume::Volume;

/// The time on the agent's clock when the agent starts.
const PAST: Duration = Duration::from_secs(3600);

/// The agent of one seat.
#[derive(Debug)]
pub(crate) struct Agent {
    pub(crate) config: Config,
    pub(crate) names: Names,
    pub(crate) volume: Option<Volume>,
    pub(crate) launcher: LauncherHandle,
    pub(crate) api: Kubernetes,
    pub(crate) workload: Arc<WorkloadReader>,
    pub(crate) hint: watch::Receiver<Option<Workload>>,
    pub(crate) birth: BirthStore,
    pub(crate) etcd: Etcd,
    pub(crate) requests: PendingRequests,
    /// The connections to other agents.
    pub(crate) report_connections: KeptConnections,
    pub(crate) events: EventWriter,
    pub(crate) event_log: EventLog,
    /// The answer to `/status`.
    pub(crate) report: watch::Sender<Option<StatusReport>>,
    /// The state that was published last.
    pub(crate) state: Option<SeatState>,
    pub(crate) observed: Observed,
    pub(crate) memory: Memory,
    /// The addresses of the other seats' pods, and when they were read.
    pub(crate) addresses: Option<(Time, BTreeMap<Seat, PeerAddress>)>,
    pub(crate) hooks: Vec<LeaveRequest>,
    /// The run of the launcher in which a hook asked: the next one is of a new container.
    pub(crate) asked_in: Option<LaunchId>,
    /// True once the EndpointSlices said that this pod is being terminated: it never lives on.
    pub(crate) pod_ends: bool,
    /// The release of the local etcd, as it said last.
    pub(crate) release: EtcdRelease,
    /// The room in the local etcd's database, as it said last.
    pub(crate) room: DatabaseRoom,
    /// True if there is little left.
    pub(crate) room_is_scarce: bool,
    /// Sentence about the defragmentation that this agent does or waits for; empty if there is none.
    pub(crate) defragmentation: watch::Sender<String>,
    /// The hashes of the local member's data, and what came of their comparison.
    pub(crate) data: watch::Sender<ComparedData>,
    /// Number of voters in the member list that was read last.
    pub(crate) voters_told: usize,
    /// The progress of sending clients elsewhere.
    pub(crate) drain: DrainProgress,
    /// The voters that the local etcd has shown.
    pub(crate) voters: VoterWatch,
    /// True if the logs of all other members have nothing of etcd 3.5, as far as their agents answered.
    pub(crate) renewed_logs: bool,
    /// The places for learners that etcd was started with by this agent.
    pub(crate) started_places: Option<StartedPlaces>,
    /// The oldest version of another member, as far as their agents answered.
    pub(crate) oldest_version: Option<MinorVersion>,
    /// Ends of etcd that were looked at.
    pub(crate) exits_seen: u64,
    pub(crate) next_plan: u64,
    /// The operator's question that the local list is newer than; see [`Self::confirm_members`].
    pub(crate) confirmed: Option<String>,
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
    /// The time at which etcd was started for the first time as a learner, while that etcd runs.
    pub(crate) joined_at: Option<Time>,
    /// The progress of the local member while it receives the database.
    pub(crate) transfer: DatabaseTransfer,
    /// The last step that was not done, and the error.
    pub(crate) setback: Option<(Action, String)>,
    /// The DNS domain of the Kubernetes cluster.
    domain: String,
    epoch: Instant,
}

impl Agent {
    /// An agent that has seen nothing yet.
    ///
    /// # Errors
    /// The settings do not name a seat.
    pub(crate) fn new(
        config: Config,
        launcher: LauncherHandle,
        api: Kubernetes,
        workload: Arc<WorkloadReader>,
        hint: watch::Receiver<Option<Workload>>,
        events: EventWriter,
        report: watch::Sender<Option<StatusReport>>,
    ) -> anyhow::Result<Self> {
        let names = config.names();
        let seat = Seat(config.seat()?);
        let me = Me {
            seat,
            name: config.pod.clone(),
            peer_url: String::new(),
            volume: String::new(),
        };
        let etcd = Etcd::new(config.certificates.clone());
        let usual = config.certificates.transport().listeners()[0];
        let mut agent = Self {
            names,
            volume: None,
            launcher,
            birth: BirthStore::new(api.clone()),
            api,
            workload,
            hint,
            requests: PendingRequests::over(&etcd),
            report_connections: KeptConnections::default(),
            etcd,
            events,
            event_log: EventLog::default(),
            report,
            state: None,
            observed: Observed::nothing_yet(me, new_token(&config)),
            memory: Memory::default(),
            addresses: None,
            hooks: Vec::new(),
            asked_in: None,
            pod_ends: false,
            release: EtcdRelease::default(),
            room: DatabaseRoom::default(),
            room_is_scarce: false,
            defragmentation: watch::Sender::default(),
            data: watch::Sender::default(),
            voters_told: 0,
            drain: DrainProgress::default(),
            voters: VoterWatch::default(),
            renewed_logs: false,
            started_places: None,
            oldest_version: None,
            exits_seen: 0,
            // A launcher that outlives an agent reports old plans: numbers are never used again.
            next_plan: rand::random::<u32>().into(),
            confirmed: None,
            mistrusted_since: None,
            is_ending_etcd: false,
            intake: None,
            old_limits: OldLimits::default(),
            snapshot_come: Arc::default(),
            transfer: DatabaseTransfer::default(),
            joined_at: None,
            setback: None,
            domain: config.dns_domain(),
            epoch: Instant::now(),
            config,
        };
        agent.observed.me.peer_url = agent.peer_url(usual);
        Ok(agent)
    }

    /// The present time on the agent's clock.
    pub(crate) fn now(&self) -> Time {
        self.time(Instant::now())
    }

    /// A moment on the agent's clock, which begins with a past: others tell of what was before this agent.
    pub(crate) fn time(&self, at: Instant) -> Time {
        Time(u64::try_from((PAST + (at - self.epoch)).as_millis()).unwrap_or(u64::MAX))
    }

    /// Time since the agent started.
    pub(crate) fn age(&self) -> Duration {
        self.epoch.elapsed()
    }

    /// Forgets the member list: it is from before a change.
    pub(crate) fn forget_list(&mut self) {
        self.observed.list = Reading::default();
        self.requests.forget_lists();
    }

    /// The time until `at` on the agent's clock.
    pub(crate) fn until(&self, at: Time) -> Duration {
        at.since(self.now())
    }

    /// This seat's URL for other members.
    pub(crate) fn peer_url(&self, listener: PeerListener) -> String {
        let seat = self.observed.me.seat.0;
        self.names
            .peer_url(listener, seat, &self.config.namespace, &self.domain)
    }

    /// The local etcd's client URL.
    pub(crate) fn local_url(&self) -> String {
        format!(
            "{}://{}",
            self.config.certificates.scheme(),
            self.local_host(CLIENT_PORT)
        )
    }

    /// The client URL of a pod.
    pub(crate) fn client_url(&self, address: &PeerAddress) -> String {
        format!("{}://{}:{CLIENT_PORT}", self.config.certificates.scheme(), address.host)
    }

    /// A port of this pod, as its own processes reach it.
    pub(crate) fn local_host(&self, port: u16) -> String {
        let host = if self.config.pod_ip.is_ipv6() {
            "[::1]"
        } else {
            "127.0.0.1"
        };
        format!("{host}:{port}")
    }
}

/// A token that no other founding has.
pub(crate) fn new_token(config: &Config) -> String {
    format!("{}-{:016x}", config.cluster, rand::random::<u64>())
}
