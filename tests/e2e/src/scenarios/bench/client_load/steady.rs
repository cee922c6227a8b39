//! An open-loop load of writes, and what its clients noticed. tests/tools/client-load/report.go defines the figures.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::{Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{Program, certificates};

/// The errors after which docs/integrations/clients.md says that a write was not applied.
const NOT_APPLIED: [&str; 3] = ["raft proposal dropped", "too many requests", "no leader"];

/// gRPC's keepalive, in seconds.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Keepalive {
    pub(super) time: u32,
    pub(super) timeout: u32,
}

/// The keepalive that docs/integrations/clients.md recommends.
pub(super) const RECOMMENDED: Keepalive = Keepalive { time: 10, timeout: 5 };

/// Clients with the same settings.
#[derive(Debug, Serialize)]
pub(super) struct Group {
    pub(super) name: String,
    pub(super) clients: u32,
    pub(super) endpoints: Vec<String>,
    pub(super) keepalive: Option<Keepalive>,
    /// The writes per second of each client.
    pub(super) rate: u32,
    pub(super) request: Request,
}

/// What a group sends. tests/tools/client-load/requests.go defines them.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) enum Request {
    Put,
    RequireLeader,
    Get,
    Gateway,
    Connect,
}

impl Group {
    /// A group with the recommended keepalive.
    pub(super) fn of(name: &str, clients: u32, endpoints: &[String], rate: u32, request: Request) -> Self {
        Self {
            name: name.to_owned(),
            clients,
            endpoints: endpoints.to_vec(),
            keepalive: Some(RECOMMENDED),
            rate,
            request,
        }
    }
}

/// What the clients noticed since the last report.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Report {
    pub(super) leader_changes: u64,
    pub(super) groups: Vec<Summary>,
}

/// What one group noticed.
#[derive(Debug, Deserialize)]
pub(super) struct Summary {
    pub(super) name: String,
    pub(super) clients: u32,
    pub(super) writes: u32,
    slow: u32,
    pub(super) slowest: f64,
    /// The number of failed writes, by error.
    pub(super) failed: BTreeMap<String, u32>,
    pub(super) stalls: Outages,
    pub(super) silences: Outages,
}

/// The longest outage of each client that had one.
#[derive(Debug, Deserialize)]
pub(super) struct Outages {
    /// In ascending order.
    seconds: Vec<f64>,
    /// The number of clients that had not recovered at the end.
    ongoing: u32,
}

#[derive(Debug, Deserialize)]
struct Audit {
    acknowledged: u32,
    lost: Vec<String>,
    /// The number of failed writes that etcd has nevertheless, by error.
    applied: BTreeMap<String, u32>,
}

/// A load that runs.
pub(super) struct Load(Program);

impl Load {
    /// Returns once all clients are connected. `timeout` is a write's deadline in seconds, and the `reliable` endpoints
    /// must never become silent.
    pub(super) async fn start(
        cluster: &Cluster<'_>,
        groups: &[Group],
        timeout: u32,
        reliable: &[String],
    ) -> Result<Self> {
        let certificates = if cluster.has_tls() {
            certificates(cluster, "client").await?
        } else {
            json!({})
        };
        let plan = json!({ "certificates": certificates, "groups": groups, "timeout": timeout, "reliable": reliable });
        let mut program = Program::start(cluster.cx, "steady", &plan).await?;
        program.answer::<String>().await?;
        Ok(Self(program))
    }

    /// Waits for the writes that have started since the last report, and sums them up. The load continues.
    pub(super) async fn report(&mut self) -> Result<Report> {
        self.0.send("report").await?;
        self.0.answer().await
    }

    /// Stops the load, and checks that etcd has every acknowledged write and none that it refused.
    pub(super) async fn verify(mut self, cx: &Ctx) -> Result<()> {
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
