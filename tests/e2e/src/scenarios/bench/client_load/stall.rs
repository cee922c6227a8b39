//! How long clients stall when a member's node dies without closing their connections, for each way to configure them.

use std::time::{Duration, Instant};

use anyhow::Result;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{manifest, member_urls, service_url};
use crate::scenarios::shared::steady::{Group, Keepalive, Load, RECOMMENDED, Request};
use crate::scenarios::shared::victim::victim;
use crate::wait::secs;

/// The time for which the node is dead: Kubernetes takes its pod out of the Service after about 50 s.
const DEAD: Duration = secs(70);
/// A write's deadline in seconds.
const TIMEOUT: u32 = 5;
/// The keepalive of the kube-apiserver's client.
const KUBE_APISERVER: Keepalive = Keepalive { time: 30, timeout: 10 };

pub(super) async fn kill_nodes(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3)).await?;
    cluster.converged(3, secs(180)).await?;
    let (seat, node) = victim(&cluster).await?;
    cx.fault_at_end(&format!("start-node {node}"));
    for (role, leader) in [("a follower", (seat + 1) % 3), ("the leader", seat)] {
        cluster.lead_from(leader).await?;
        // kube-proxy learns of a pod a moment after it is ready, and the clients are to spread over all three.
        tokio::time::sleep(secs(2)).await;
        let survivors = member_urls(&cluster, (0..3).filter(|other| *other != seat));
        let mut load = Load::start(&cluster, &groups(&cluster), TIMEOUT, &survivors).await?;
        cx.fault(&format!("kill-node {node}")).await?;
        let unready = stay_dead(&cluster, seat).await?;
        let report = load.report().await?;
        cx.fault(&format!("start-node {node}")).await?;
        cx.note(format!("the node of {role} dies: its pod is {unready}"));
        for group in &report.groups {
            cx.step(group.to_string());
            cx.note(format!(
                "{}, {} clients: stalled {}, silent watches {}",
                group.name, group.clients, group.stalls, group.silences
            ));
        }
        load.verify(cx).await?;
        cluster.converged(3, secs(120)).await?;
    }
    Ok(())
}

/// A third of the Service's clients are at the member that dies, so these groups are larger.
fn groups(cluster: &Cluster<'_>) -> Vec<Group> {
    let ways = [
        ("Service", vec![service_url(cluster)], 18, 2),
        ("members", member_urls(cluster, 0..3), 9, 4),
    ];
    let mut groups = Vec::new();
    for (way, endpoints, clients, rate) in ways {
        for keepalive in [None, Some(KUBE_APISERVER), Some(RECOMMENDED)] {
            let name = match keepalive {
                Some(Keepalive { time, timeout }) => format!("{way} with keepalive {time} s/{timeout} s"),
                None => format!("{way} without keepalive"),
            };
            groups.push(Group {
                lease: 0,
                name,
                clients,
                endpoints: endpoints.clone(),
                keepalive,
                rate,
                request: Request::Put,
            });
        }
    }
    groups
}

/// Waits for [`DEAD`]; says when Kubernetes marked the seat's pod as not ready.
async fn stay_dead(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let (start, mut unready) = (Instant::now(), None);
    while start.elapsed() < DEAD {
        if unready.is_none() && !cluster.pod(seat).await?.ready {
            unready = Some(format!("not ready after {:.0} s", start.elapsed().as_secs_f64()));
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    Ok(unready.unwrap_or_else(|| format!("still ready after {} s", DEAD.as_secs())))
}
