//! What a follower's pod does to its clients when it is replaced, and how long that takes.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Service;
use kube::api::{Api, Patch, PatchParams};
use rustix::process::Signal;
use serde_json::json;

use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::go_client::{HTTP_PORT, manifest, member_urls, service_url};
use crate::procs;
use crate::scenarios::bench::backup_times::percent;
use crate::scenarios::bench::recovery_times::fill;
use crate::scenarios::shared::replace::replace_pod;
use crate::scenarios::shared::steady::{Group, Load, Request};
use crate::wait::secs;

const ROUNDS: u32 = 8;
/// The clients of the gateway, and the requests that each sends in a second.
const GATEWAY: (u32, u32) = (6, 5);

/// Deletes followers in turn, while kube-proxy is busy with another Service.
pub(super) async fn busy_cluster(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3)).await?;
    cluster.converged(3, secs(180)).await?;
    let (members, service) = (member_urls(&cluster, 0..3), service_url(&cluster));
    let gateway = service.replace(":2379", &format!(":{HTTP_PORT}"));
    let groups = [
        Group::of(
            "new connections",
            1,
            &[format!("https://{}", cluster.service_address().await?)],
            50,
            Request::Connect,
        ),
        Group::of("gRPC", 12, &[service], 2, Request::Put),
        Group::of("gateway", GATEWAY.0, &[gateway], GATEWAY.1, Request::Gateway),
    ];
    let mut load = Load::start(&cluster, &groups, 10, &members).await?;
    let rounds = async {
        for round in 0..ROUNDS {
            let follower = (cluster.leader().await? + 1 + round % 2) % 3;
            let _watch = connect(&cluster.address(follower).await?)
                .await?
                .watch("key", None)
                .await?;
            let (replaced, delayed) = tokio::join!(replace_pod(&cluster, follower), delay_proxies(round));
            replaced.and(delayed)?;
        }
        Ok(())
    };
    tokio::select! { done = rounds => done, failed = change_a_service(cx) => failed }?;
    let report = load.report().await?;
    load.verify(cx).await?;
    report.groups.iter().for_each(|group| cx.note(group.to_string()));
    // A client of the gateway moves about twice before it reaches the leader. If etcd waited for the watch, each move would fail 35.
    for (group, allowed) in report.groups.iter().zip([0, 0, 2 * GATEWAY.0 * GATEWAY.1]) {
        ensure!(
            group.writes > 0 && group.failed.values().sum::<u32>() <= allowed,
            "{group}"
        );
    }
    Ok(())
}

/// Pauses the clients' kube-proxy, for longer in each round. It stands in for the slow rule updates of a large cluster.
async fn delay_proxies(round: u32) -> Result<()> {
    let is_of_test_cluster = |flag: &String| flag.starts_with("--config=") && flag.ends_with("/cp-proxy.yaml");
    let proxies = procs::find(|it| it.command.iter().any(is_of_test_cluster))?;
    ensure!(!proxies.is_empty(), "no kube-proxy was found");
    proxies.iter().try_for_each(|it| it.signal(Signal::STOP))?;
    tokio::time::sleep(Duration::from_millis(350) * round).await;
    proxies.iter().try_for_each(|it| it.signal(Signal::CONT))
}

/// Changes a Service five times a second, without end.
async fn change_a_service(cx: &Ctx) -> Result<()> {
    cx.kubectl.run_line("create service clusterip busy --tcp=80").await?;
    let services: Api<Service> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    for port in (1_000..2_000).cycle() {
        let patch = Patch::Merge(json!({ "spec": { "ports": [{ "port": port }] } }));
        services.patch("busy", &PatchParams::default(), &patch).await?;
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

/// Replaces a follower with and without an open watch, with an empty database and with 2 GB.
pub(super) async fn restart_times(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = manifest(&cluster, 3);
    manifest["spec"]["storage"] = json!({ "size": "12Gi", "quota": "4Gi" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    for megabytes in [0, 20 * percent()? as usize] {
        fill(&cluster, megabytes).await?;
        let leader = cluster.leader().await?;
        let (follower, at_leader) = ((leader + 1) % 3, member_urls(&cluster, leader..=leader));
        let load = Load::start(
            &cluster,
            &[Group::of("writer", 1, &at_leader, 50, Request::Put)],
            10,
            &at_leader,
        )
        .await?;
        let mut times = [Vec::new(), Vec::new()];
        for has_watch in [false, true].repeat(3) {
            let mut client = connect(&cluster.address(follower).await?).await?;
            let _watch = if has_watch {
                Some(client.watch("key", None).await?)
            } else {
                None
            };
            let start = Instant::now();
            replace_pod(&cluster, follower).await?;
            times[usize::from(has_watch)].push(start.elapsed());
        }
        cx.note(format!(
            "{megabytes} MB: {:.1?} without a watch, {:.1?} with one",
            times[0], times[1]
        ));
        load.verify(cx).await?;
        let hashes = cx
            .kubectl
            .run_line("exec demo-0 -c etcd -- etcdctl endpoint hashkv --cluster --command-timeout=2m")
            .await?;
        let hashes = Vec::from_iter(hashes.lines().filter_map(|line| line.split(", ").nth(1)));
        ensure!(
            matches!(hashes[..], [a, b, c] if a == b && b == c),
            "the members' data differs: {hashes:?}"
        );
    }
    Ok(())
}
