//! What clients notice of a day's operations on a full-size database: the scenarios of `make bench-day`.

mod operations;
mod pods;

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;
use tokio::time::{sleep, timeout};

use self::operations::Operation;
use self::pods::PodWatch;
use crate::api_load::ApiLoad;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::manifest;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::many_keys::fill_with_spare;
use crate::scenarios::shared::replace::set_options;
use crate::scenarios::shared::sick_rounds::cases;
use crate::scenarios::shared::steady::Load;
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Bench,
        "day",
        "a day's operations on 1.4 GB under 500 writes a second: pauses, lost leases, restarts and the agent's memory",
        usual
    )
    .alone()
    .within(5_400)
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Bench,
        "day-long-log",
        "the same with the longer Raft log that the guide advises, and the default grace period",
        with_long_log
    )
    .alone()
    .within(5_400)
    .needs(&[Tool::ClientLoad]),
    scenario!(Bench, "day-4gb", "the same with 4 GB", large)
        .alone()
        .within(10_800)
        .needs(&[Tool::ClientLoad]),
    scenario!(
        Bench,
        "day-apiserver",
        "the same with 1.4 GB under a kube-apiserver",
        under_api_server
    )
    .alone()
    .within(3_600)
    .needs(&[Tool::ClientLoad]),
];

const LIVE_KEYS: u32 = 1_000_000;
/// The keys that the compaction frees.
const SPARE_KEYS: u32 = 320_000;

/// A database whose file, with the spare keys, is close enough to its quota for an automatic defragmentation.
#[derive(Debug, Clone, Copy)]
struct Database {
    value_bytes: u32,
    quota: &'static str,
    /// `--snapshot-catchup-entries`, unless it has its default.
    catch_up_entries: Option<u32>,
    /// The pods' grace period, unless it has its default.
    grace_seconds: Option<u32>,
}

/// A pod needs 120 s to return on two slow cores, and the restarts guide asks for twice that, plus 30 s.
const USUAL: Database = Database {
    value_bytes: 1_000,
    quota: "2Gi",
    catch_up_entries: None,
    grace_seconds: Some(270),
};

const LONG_LOG: Database = Database {
    catch_up_entries: Some(50_000),
    grace_seconds: None,
    ..USUAL
};

/// With three times the keys instead, three files and their indexes would not fit into 24 GiB of memory.
const LARGE: Database = Database {
    value_bytes: 3_900,
    quota: "5900Mi",
    catch_up_entries: Some(100_000),
    grace_seconds: None,
};

struct Day<'a> {
    cluster: Cluster<'a>,
    load: Load,
    api: Option<ApiLoad>,
    pods: PodWatch,
}

async fn usual(cx: &Ctx) -> Result<()> {
    Day::begin(cx, USUAL, 500).await?.run().await
}

async fn with_long_log(cx: &Ctx) -> Result<()> {
    Day::begin(cx, LONG_LOG, 500).await?.run().await
}

async fn large(cx: &Ctx) -> Result<()> {
    Day::begin(cx, LARGE, 500).await?.run().await
}

async fn under_api_server(cx: &Ctx) -> Result<()> {
    let mut day = Day::begin(cx, USUAL, 100).await?;
    day.api = Some(ApiLoad::start(&day.cluster).await?);
    day.run().await
}

impl<'a> Day<'a> {
    /// Fills a cluster, and starts the load.
    async fn begin(cx: &'a Ctx, database: Database, rate: u32) -> Result<Self> {
        let cluster = cx.cluster("demo").with_tls().with_large_database();
        let mut manifest = manifest(&cluster, 3);
        manifest["spec"]["storage"] = json!({ "size": "20Gi", "quota": database.quota });
        if let Some(seconds) = database.grace_seconds {
            manifest["spec"]["podTemplate"]["spec"]["terminationGracePeriodSeconds"] = json!(seconds);
        }
        // It is turned on for its own row.
        manifest["spec"]["defragmentation"] = json!({ "mode": "Manual" });
        cx.kubectl.apply(&manifest).await?;
        cluster.converged(3, secs(180)).await?;
        cx.watch.pause(true);
        fill_with_spare(&cluster, LIVE_KEYS, SPARE_KEYS, database.value_bytes).await?;
        // The fill writes transactions of 100 kB, so a long log would keep the whole database in each member's memory.
        if let Some(entries) = database.catch_up_entries {
            set_options(&cluster, &[&format!("--snapshot-catchup-entries={entries}")]).await?;
        }
        Ok(Self {
            load: Load::with_leases(&cluster, rate).await?,
            cluster,
            api: None,
            pods: PodWatch::default(),
        })
    }

    async fn run(mut self) -> Result<()> {
        let cx = self.cluster.cx;
        self.load.report().await?;
        let mut harmful = Vec::new();
        for operation in cases(&operations::ALL)? {
            cx.step(format!("{operation:?}"));
            if self.measure(operation).await? && operation != Operation::PlainDefragmentation {
                harmful.push(operation);
            }
        }
        if let Some(api) = self.api {
            api.finish(&self.cluster).await?;
        }
        self.load.verify(cx).await?;
        ensure!(
            harmful.is_empty(),
            "a lease was lost, or something was restarted, in {harmful:?}"
        );
        Ok(())
    }

    /// Notes the figures of an operation, and of the seconds after it. Returns whether it cost a lease or a restart.
    async fn measure(&mut self, operation: Operation) -> Result<bool> {
        let cx = self.cluster.cx;
        let start = Instant::now();
        let mut work = std::pin::pin!(operation.run(&self.cluster, SPARE_KEYS));
        while timeout(secs(2), &mut work).await.ok().transpose()?.is_none() {
            self.pods.sample(&self.cluster).await?;
        }
        let took = start.elapsed().as_secs();
        sleep(secs(5)).await;
        let report = self.load.report().await?;
        let (restarts, memory) = self.pods.report(&self.cluster).await?;
        cx.note(format!(
            "{operation:?}: {took} s, longest pause {:.1} s, {} lost leases, {restarts} restarts, {} leader changes, agent {memory} MiB",
            report.pause(), report.lost_leases(), report.leader_changes
        ));
        for group in &report.groups {
            cx.note(format!(
                "    {group}, paused {:.1} s from {}",
                group.pause, group.paused_at
            ));
        }
        if let Some((pause, failures)) = self.api.as_ref().map(ApiLoad::report) {
            cx.note(format!(
                "    kube-apiserver: longest pause {pause:.1?}, {} requests failed",
                failures.len()
            ));
        }
        Ok(report.lost_leases() > 0 || restarts > 0)
    }
}
