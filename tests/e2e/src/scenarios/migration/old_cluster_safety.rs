//! A migration never harms the old cluster.

use anyhow::{Result, ensure};
use serde_json::json;

use super::join_and_retire::{all_vote, begin, join, joining, lists, retire, told};
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::fill;
use crate::scenarios::shared::steps::{etcd_of, keeps_its_pods, patch, ready, reason};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "move-in-limits",
        "no seat joins with a lower quota, request size or transaction size than the old cluster needs, and its history stays",
        limits
    )
    .every_version()
    .within(600),
    scenario!(
        Hard,
        "move-in-rollout",
        "no pod is evicted while old members are down, and spec.bootstrap can be removed only after they have left",
        rollout
    )
    .within(600),
];

async fn limits(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster("old").without_tls(), cx.cluster("new").without_tls());
    let (size, operations) = ("--max-request-bytes=4000000", "--max-txn-ops=1000");
    let before = begin(&old, &[size, operations]).await?;
    fill(&old).await?;
    let mut manifest = joining(&new);
    manifest["spec"]["etcdOptions"] = json!(["--quota-backend-bytes=8000000", size, operations]);
    cx.kubectl.apply(&manifest).await?;
    for (flag, options) in [
        ("--quota-backend-bytes", json!([size])),
        ("--max-txn-ops", json!([operations])),
        ("--max-request-bytes", json!([size, operations])),
    ] {
        told(&new, flag).await?;
        let now = old.converged(3, secs(10)).await?;
        ensure!(now == before, "somebody joined: {now:?}");
        old.put_data("meanwhile").await?;
        patch(&new, &json!({ "etcdOptions": options })).await?;
    }
    all_vote(&new, &before).await?;
    let mut client = connect(&new.address(0).await?).await?;
    client.put("large", vec![b'x'; 3_000_000], None).await?;
    let etcd = etcd_of(&new, 0)?;
    let arguments = String::from_utf8(std::fs::read(etcd.folder().join("cmdline"))?)?;
    ensure!(
        !arguments.contains("--auto-compaction"),
        "a seat that leads would compact: {arguments}"
    );
    retire(&new).await?;
    ready(&new, 3).await?;
    // The EtcdCluster cannot be deleted while its status has old members.
    lists(&new, 3).await
}

async fn rollout(cx: &Ctx) -> Result<()> {
    let (old, new) = (cx.cluster("old").without_tls(), cx.cluster("new").without_tls());
    let before = begin(&old, &[]).await?;
    join(&new).await?;
    all_vote(&new, &before).await?;
    lists(&new, 6).await?;
    cx.kubectl
        .refused(&["apply", "-f", "-"], Some(&new.manifest(3)))
        .await?;

    cx.kubectl.run_line("scale statefulset old --replicas=1").await?;
    cx.kubectl
        .run_line("wait --for=delete pod/old-1 pod/old-2 --timeout=90s")
        .await?;
    let pods = new.uids().await?;
    patch(
        &new,
        &json!({ "podTemplate": { "metadata": { "labels": { "team": "a" } } } }),
    )
    .await?;
    keeps_its_pods(&new).await?;
    cx.note(reason(&new, "Stalled", "RolloutHeld", 30).await?);
    new.put_data("meanwhile").await?;

    cx.kubectl.run_line("scale statefulset old --replicas=3").await?;
    until("the roll-out", secs(180), async || {
        let now = new.uids().await?;
        ensure!(
            now.len() == 3 && now.iter().all(|(name, uid)| pods[name] != *uid),
            "{now:?}"
        );
        Ok(())
    })
    .await?;
    retire(&new).await?;
    ready(&new, 3).await?;
    until("spec.bootstrap to be removable", secs(30), async || {
        cx.kubectl
            .run(&[
                "patch",
                "etcdcluster",
                "new",
                "--type=merge",
                "-p",
                r#"{"spec":{"bootstrap":null}}"#,
            ])
            .await
    })
    .await?;
    keeps_its_pods(&new).await?;
    ready(&new, 3).await?;
    new.check_data("meanwhile").await
}
