//! Creates clusters of 1 and 3 members.

use anyhow::{Result, ensure};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, Variant, scenario};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "create-1",
        "an EtcdCluster of size 1 becomes a cluster of one member",
        create_1
    ),
    scenario!(
        Main,
        "create-3",
        "an EtcdCluster of size 3 becomes a cluster of three members",
        create_3
    )
    .portable()
    .every_version()
    .also_plain()
    .per_commit(&[Variant::Etcd37, Variant::Plain]),
];

async fn create_1(cx: &Ctx) -> Result<()> {
    create(cx, 1).await
}

async fn create_3(cx: &Ctx) -> Result<()> {
    create(cx, 3).await
}

async fn create(cx: &Ctx, size: u32) -> Result<()> {
    let cluster = cx.cluster("demo");
    let settled = cluster.create(size).await?;
    cluster.reported(&settled).await?;
    let birth = cluster.birth().await?;
    ensure!(
        birth.get("phase").map(String::as_str) == Some("formed"),
        "the birth record is {birth:?}"
    );
    ensure!(
        birth.get("clusterID") == Some(&format!("{:016x}", settled.cluster_id)),
        "the birth record is {birth:?}"
    );
    cluster.put_data("first").await?;
    cluster.check_data("first").await?;
    for pod in cluster.pods().await?.values() {
        ensure!(
            pod.restarts_of("etcd") == 0,
            "{}: etcd was started {} times",
            pod.name,
            pod.restarts_of("etcd") + 1
        );
        ensure!(
            pod.restarts_of("agent") == 0,
            "{}: the agent was started {} times",
            pod.name,
            pod.restarts_of("agent") + 1
        );
    }
    Ok(())
}
