//! A cluster from a plain manifest, without the operator or an EtcdCluster.

use anyhow::{Result, ensure};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::manifests::apply;
use crate::wait::secs;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "no-operator",
    "deploy/no-operator.yaml, and its StatefulSet scaled 1→3→1",
    no_operator
)
.every_version()];

async fn no_operator(cx: &Ctx) -> Result<()> {
    let cluster = apply(cx, "no-operator.yaml").await?.without_tls();
    let one = cluster.converged(1, secs(90)).await?;
    cluster.put_data("first").await?;
    let writer = Writer::start(&cluster).await?;
    let three = cluster.scale(3, By::StatefulSet).await?;
    ensure!(
        three.cluster_id == one.cluster_id,
        "it is another cluster: {one:?}, {three:?}"
    );
    let after = cluster.scale(1, By::StatefulSet).await?;
    ensure!(after == one, "seat 0 is another member: {one:?}, {after:?}");
    writer.finish(&cluster).await?;
    cluster.check_data("first").await
}
