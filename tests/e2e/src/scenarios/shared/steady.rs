//! An open-loop load of writes, and what its clients noticed. tests/tools/client-load/report.go defines the figures.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::{Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{Program, client_certificates, member_urls, service_url};

/// The errors after which docs/integrations/clients.md says that a write was not applied.
const NOT_APPLIED: [&str; 3] = ["raft proposal dropped", "too many requests", "no leader"];

/// gRPC's keepalive, in seconds.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) struct Keepalive {
    pub(crate) time: u32,
    pub(crate) timeout: u32,
}

/// The keepalive that docs/integrations/clients.md recommends.
pub(crate) const RECOMMENDED: Keepalive = Keepalive { time: 10, timeout: 5 };

/// Clients with the same settings.
#[derive(Debug, Serialize)]
pub(crate) struct Group {
    pub(crate) name: String,
    pub(crate) clients: u32,
    pub(crate) endpoints: Vec<String>,
    pub(crate) keepalive: Option<Keepalive>,
    /// The writes per second of each client.
    pub(crate) rate: u32,
    pub(crate) request: Request,
    /// The TTL of the lease that each client holds, in seconds, or 0.
    pub(crate) lease: u32,
}

/// What a group sends. tests/tools/client-load/requests.go defines them.
#[derive(Debug, Clone, Copy, Serialize)]
pub(crate) enum Request {
    Put,
    RequireLeader,
    Get,
    Gateway,
    Connect,
}

impl Group {
    /// A group with the recommended keepalive.
    pub(crate) fn of(name: &str, clients: u32, endpoints: &[String], rate: u32, request: Request) -> Self {
        Self {
            name: name.to_owned(),
            clients,
            endpoints: endpoints.to_vec(),
            keepalive: Some(RECOMMENDED),
            rate,
            request,
            lease: 0,
        }
    }
}

/// What the clients noticed since the last report.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    pub(crate) leader_changes: u64,
    pub(crate) groups: Vec<Summary>,
}

impl Report {
    /// The longest time in which one client had no write acknowledged or no event, in seconds.
    pub(crate) fn pause(&self) -> f64 {
        self.groups.iter().map(|group| group.pause).fold(0.0, f64::max)
    }

    /// The number of clients that lost a lease.
    pub(crate) fn lost_leases(&self) -> u32 {
        self.groups.iter().map(|group| group.lost_leases).sum()
    }
}

/// What one group noticed.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Summary {
    pub(crate) name: String,
    pub(crate) clients: u32,
    pub(crate) writes: u32,
    slow: u32,
    pub(crate) slowest: f64,
    pub(crate) pause: f64,
    pub(crate) paused_at: String,
    pub(crate) lost_leases: u32,
    /// The number of failed writes, by error.
    pub(crate) failed: BTreeMap<String, u32>,
    pub(crate) stalls: Outages,
    pub(crate) silences: Outages,
}

/// The longest outage of each client that had one.
#[derive(Debug, Deserialize)]
pub(crate) struct Outages {
    /// In ascending order.
    seconds: Vec<f64>,
    /// The number of clients that had not recovered at the end.
    pub(crate) ongoing: u32,
}

#[derive(Debug, Deserialize)]
struct Audit {
    acknowledged: u32,
    lost: Vec<String>,
    /// The number of failed writes that etcd has nevertheless, by error.
    applied: BTreeMap<String, u32>,
}

/// A load that runs.
pub(crate) struct Load(Program);

impl Load {
    /// Starts eight clients of the Service and two of the three members, with this total of writes a second. Each watches, and
    /// holds a lease of 10 s.
    pub(crate) async fn with_leases(cluster: &Cluster<'_>, rate: u32) -> Result<Self> {
        let members = member_urls(cluster, 0..3);
        let groups = [
            Group::of("Service", 8, &[service_url(cluster)], rate / 10, Request::Put),
            Group::of("members", 2, &members, rate / 10, Request::Put),
        ];
        Self::start(cluster, &groups.map(|group| Group { lease: 10, ..group }), 10, &members).await
    }

    /// Returns once all clients are connected. `timeout` is a write's deadline in seconds, and the `reliable` endpoints
    /// must never become silent.
    pub(crate) async fn start(
        cluster: &Cluster<'_>,
        groups: &[Group],
        timeout: u32,
        reliable: &[String],
    ) -> Result<Self> {
        let certificates = client_certificates(cluster).await?;
        let plan = json!({ "certificates": certificates, "groups": groups, "timeout": timeout, "reliable": reliable });
        let mut program = Program::start(cluster.cx, "steady", &plan).await?;
        program.answer::<String>().await?;
        Ok(Self(program))
    }

    /// Waits for the writes that have started since the last report, and sums them up. The load continues.
    pub(crate) async fn report(&mut self) -> Result<Report> {
        self.0.send("report").await?;
        self.0.answer().await
    }

    /// Stops the load, and checks that etcd has every acknowledged write and none that it refused.
    pub(crate) async fn verify(mut self, cx: &Ctx) -> Result<()> {
        self.0.send("verify").await?;
        let Audit {
            acknowledged,
            lost,
            applied,
        } = self.0.answer().await?;
        ensure!(acknowledged > 0, "no write was acknowledged");
        ensure!(lost.is_empty(), "acknowledged writes are lost: {lost:?}");
        let refused = |error: &String| NOT_APPLIED.iter().any(|words| error.contains(words));
        ensure!(!applied.keys().any(refused), "refused writes were applied: {applied:?}");
        cx.note(format!(
            "all {acknowledged} acknowledged writes are stored; failed but applied: {applied:?}"
        ));
        self.0.finish().await.map(drop)
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let failed: u32 = self.failed.values().sum();
        write!(f, "{}: {failed} of {} requests failed", self.name, self.writes)?;
        if failed > 0 {
            write!(f, " {:?}", self.failed)?;
        }
        write!(f, ", {} slow, slowest {:.2} s", self.slow, self.slowest)
    }
}

impl fmt::Display for Outages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(longest) = self.seconds.last() else {
            return f.write_str("none");
        };
        let count = self.seconds.len();
        write!(f, "{count} (median {:.1} s, ", self.seconds[count / 2])?;
        write!(f, "longest {longest:.1} s, {} not recovered)", self.ongoing)
    }
}
