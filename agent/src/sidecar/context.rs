//! What the whole sidecar shares: the configuration, the clients, the monotonic clock, and two values that tasks watch.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use muster_api::protocol::names::{CLIENT_PORT, METRICS_PORT, Names};
use muster_api::protocol::transport::PeerListener;
use muster_api::protocol::workload::AuthWish;
use muster_api::values::password::read_password;
use muster_membership::{Me, PlannedRestart, RestartStage, Seat, Time};
use tokio::sync::watch;

use crate::etcd::{Etcd, PendingRequests, is_disk_full};
use crate::kubernetes::{BirthStore, Kubernetes, PeerAddress, WatchedRecord, WorkloadReader};
use crate::net::pod_metrics::MetricsPage;
use crate::pod::config::Config;
use crate::socket::server::LauncherHandle;
use crate::volume::LastGood;

/// The clock's value when the agent starts. It is not zero, because other agents report events from before that.
const PAST: Duration = Duration::from_secs(3600);

/// The configuration, clients and clock of one agent.
#[derive(Debug)]
pub(crate) struct Context {
    pub(crate) config: Config,
    pub(crate) names: Names,
    pub(crate) seat: Seat,
    /// The additional etcd flags, which are the same for all members.
    pub(crate) options: Vec<String>,
    pub(crate) launcher: LauncherHandle,
    pub(crate) api: Kubernetes,
    pub(crate) workload: Arc<WorkloadReader>,
    pub(crate) birth: BirthStore,
    /// The birth record, while its watch works.
    pub(crate) watched_record: watch::Sender<Option<WatchedRecord>>,
    /// The local member's planned restart. A task begins and ends it, and the loop restarts etcd in between.
    pub(crate) restart: watch::Sender<Option<PlannedRestart>>,
    pub(crate) etcd: Etcd,
    /// Reads from etcd whose responses may arrive in a later iteration.
    pub(crate) requests: PendingRequests,
    /// The DNS domain of the Kubernetes cluster.
    domain: String,
    epoch: Instant,
}

impl Context {
    /// Creates the context and starts its clock.
    ///
    /// # Errors
    /// The pod's name has no StatefulSet ordinal, or the etcd options cannot be parsed.
    pub(crate) fn new(
        config: Config,
        launcher: LauncherHandle,
        api: Kubernetes,
        workload: Arc<WorkloadReader>,
    ) -> anyhow::Result<Self> {
        let etcd = Etcd::new(config.certificates.clone()).with_password(config.password_file.clone());
        Ok(Self {
            names: config.names(),
            seat: Seat(config.seat()?),
            options: config.options()?,
            launcher,
            birth: BirthStore::new(api.clone()),
            watched_record: watch::Sender::default(),
            restart: watch::Sender::default(),
            api,
            workload,
            requests: PendingRequests::over(&etcd),
            etcd,
            domain: config.dns_domain(),
            epoch: Instant::now(),
            config,
        })
    }

    /// The current time on the agent's clock.
    pub(crate) fn now(&self) -> Time {
        self.time(Instant::now())
    }

    /// Converts an instant to the agent's clock.
    pub(crate) fn time(&self, at: Instant) -> Time {
        Time(u64::try_from((PAST + (at - self.epoch)).as_millis()).unwrap_or(u64::MAX))
    }

    /// The time since the agent started.
    pub(crate) fn age(&self) -> Duration {
        self.epoch.elapsed()
    }

    /// The time until `at` on the agent's clock.
    pub(crate) fn until(&self, at: Time) -> Duration {
        at.since(self.now())
    }

    /// This seat, before its volume has been read.
    pub(crate) fn me(&self) -> Me {
        Me {
            seat: self.seat,
            name: self.config.pod.clone(),
            peer_url: self.peer_url(self.config.certificates.transport().listeners()[0]),
            volume: String::new(),
        }
    }

    /// This member's peer URL on the given listener.
    pub(crate) fn peer_url(&self, listener: PeerListener) -> String {
        let seat = self.seat.0;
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

    /// The client URL of another pod.
    pub(crate) fn client_url(&self, address: &PeerAddress) -> String {
        format!("{}://{}:{CLIENT_PORT}", self.config.certificates.scheme(), address.host)
    }

    /// The DNS name of a seat's pod, as its address.
    pub(crate) fn address_by_name(&self, seat: Seat) -> PeerAddress {
        PeerAddress {
            host: self.names.peer_host(seat.0, &self.config.namespace, &self.domain),
            uid: None,
            terminating: false,
        }
    }

    /// The loopback address of a port of this pod.
    pub(crate) fn local_host(&self, port: u16) -> String {
        let host = if self.config.pod_ip.is_ipv6() {
            "[::1]"
        } else {
            "127.0.0.1"
        };
        format!("{host}:{port}")
    }

    /// Scrapes the local etcd's metrics.
    pub(crate) async fn etcd_metrics(&self, within: Duration) -> anyhow::Result<MetricsPage> {
        MetricsPage::at(&self.local_host(METRICS_PORT), within).await
    }

    /// The image and the extra options that etcd is started with.
    pub(crate) fn settings(&self) -> LastGood {
        LastGood {
            image: self.config.etcd_image.clone(),
            options: self.options.clone(),
        }
    }

    /// The file with the root password that a new cluster is to start with, if it is to have one.
    pub(crate) fn first_password_file(&self) -> Option<PathBuf> {
        let is_requested = self.workload.settings().auth == AuthWish::On;
        let beside_certificates = is_requested.then(|| self.config.certificates.root_password());
        self.config.password_file.clone().or(beside_certificates)
    }

    /// That password. It is empty while its Secret is missing.
    pub(crate) fn first_password(&self) -> Option<String> {
        self.first_password_file().map(|file| read_password(&file))
    }

    /// The common name in the agents' certificates, which is their user in etcd.
    pub(crate) fn agents_user(&self) -> String {
        self.names.member_common_name(&self.config.namespace)
    }

    /// Whether etcd last exited because its disk was full.
    pub(crate) fn exited_with_full_disk(&self) -> bool {
        self.launcher
            .state()
            .last_exit
            .as_ref()
            .is_some_and(|exit| is_disk_full(&exit.stderr))
    }

    /// Moves the planned restart to another stage, or ends it. Returns false if it was not in the stage `from`.
    pub(crate) fn advance_restart(&self, from: RestartStage, to: Option<RestartStage>) -> bool {
        self.restart.send_if_modified(|restart| {
            let Some(present) = restart.take_if(|present| present.stage == from) else {
                return false;
            };
            *restart = to.map(|stage| PlannedRestart { stage, ..present });
            true
        })
    }

    /// Generates a unique initial cluster token.
    pub(crate) fn new_token(&self) -> String {
        format!("{}-{:016x}", self.config.cluster, rand::random::<u64>())
    }
}
