//! How long a member that is cut off keeps real applications from working, with each `sickMemberPolicy`.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use futures::future::{join_all, try_join_all};
use tokio::time::timeout;

use super::client::{App, user};
use super::{create, scratch};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::service_url;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::sick_member::during;
use crate::scenarios::shared::sick_rounds::{POLICIES, conclude, median_and_worst, prepare, publish, setting};
use crate::scenarios::shared::users;
use crate::sick::Sickness;
use crate::wait::{secs, until_every};

pub(crate) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "sick-applications",
    "when jetcd, Vault and a kube-apiserver work again after their member is cut off",
    measure
)
.within(7200)
.needs(&[Tool::Jetcd, Tool::Vault])];

/// The user and the title of each application.
const APPS: [(&str, &str); 3] = [("jetcd", "jetcd"), ("vault", "Vault"), ("tenant-1", "kube-apiserver")];
/// The longest duration of the fault, in seconds.
const WINDOW: u64 = 20;
const HEADER: &str = "| Application whose member is cut off | Policy | Requests resume (median / worst) | Rounds |";

async fn measure(cx: &Ctx) -> Result<()> {
    let (cluster, count) = (cx.cluster("demo").with_tls(), setting("ROUNDS", 10)?);
    let declared = APPS
        .iter()
        .map(|(name, _)| user(cx, name))
        .collect::<Result<Vec<_>>>()?;
    create(&cluster, &users::manifest(&cluster, 3, &declared)).await?;
    cx.watch.pause(true);
    let folder = scratch(cx)?;
    let mut apps = APPS.map(|(name, _)| App::new(&cluster, name, &folder));
    for app in &mut apps {
        app.endpoints = Some(service_url(&cluster));
        app.mount().await?;
        app.start().await?;
    }
    let mut rounds = Vec::new();
    let result = async {
        for (leader, policy) in (0..count).flat_map(|round| POLICIES.map(|policy| (round % 2, policy))) {
            prepare(&cluster, policy, leader).await?;
            gather(&cluster, &mut apps).await?;
            let resumed = async { Ok(join_all(apps.iter_mut().map(resumes)).await) };
            let times = during(&cluster, Sickness::CutOff, resumed).await?;
            let restarts = conclude(&cluster).await?;
            cx.step(format!("{policy}, seat {leader} led: {times:.1?}, {restarts} restarts"));
            rounds.push((policy, times));
        }
        anyhow::Ok(())
    }
    .await;
    let lines = APPS.iter().enumerate().flat_map(|(app, (_, title))| {
        POLICIES.map(|policy| {
            let times = || rounds.iter().filter(|it| it.0 == policy).map(|it| it.1[app]);
            format!(
                "| {title} | `{policy}` | {} | {} |",
                median_and_worst(times(), WINDOW),
                times().count()
            )
        })
    });
    publish(cx, "servers", HEADER, &Vec::from_iter(lines))?;
    result
}

/// Brings the applications' connections to seat 0. Afterwards, the Service chooses freely again.
async fn gather(cluster: &Cluster<'_>, apps: &mut [App<'_>]) -> Result<()> {
    let (cx, address) = (cluster.cx, cluster.service_address().await?);
    let (service, _) = address.rsplit_once(':').context("no port")?;
    let route = format!("{service} {}", cluster.pod(0).await?.ip.context("no address")?);
    cx.fault(&format!("steer {route}")).await?;
    let result = try_join_all(apps.iter_mut().map(async |app| {
        app.works().await?;
        // Watches and leases reconnect a moment later.
        tokio::time::sleep(secs(2)).await;
        app.works().await
    }))
    .await;
    cx.fault(&format!("unsteer {route}")).await?;
    result.map(drop)
}

/// The seconds until a request succeeds, if one does within the window.
async fn resumes(app: &mut App<'_>) -> Option<f64> {
    let start = Instant::now();
    let request = async || timeout(secs(2), app.request()).await?;
    let resumed = until_every("a request", secs(WINDOW), Duration::from_millis(200), request).await;
    resumed.ok().map(|()| start.elapsed().as_secs_f64())
}
