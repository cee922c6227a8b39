//! The upgrade of a Helm release that an earlier etcd chart installed.

use anyhow::{Result, ensure};

use super::version_skew::{EARLIER, EARLIER_DEPLOY, setting};
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::scenario::{Scenario, Tool, scenario};
use crate::wait::secs;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Skew,
    "skew-chart",
    "a release of an earlier etcd chart is upgraded under writes: it gets the new agents, and keeps its members and data",
    upgrade
)
.needs(&[Tool::Helm])];

async fn upgrade(cx: &Ctx) -> Result<()> {
    let (cluster, name) = (cx.cluster("demo").without_tls(), "--set=fullnameOverride=demo");
    let earlier = Helm::new(cx, "demo", &format!("{}/etcd-chart", setting(EARLIER_DEPLOY)?)).await?;
    let tag = format!("--set=agent.image.tag={}", setting(EARLIER)?);
    earlier.apply("install", &[name, &tag]).await?;
    let before = cluster.converged(3, secs(30)).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    cx.step("helm upgrade to the present chart");
    let present = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    present.apply("upgrade", &[name]).await?;
    let images = "get pods demo-0 demo-1 demo-2 -o jsonpath={.items[*].spec.initContainers[*].image}";
    let images = cx.kubectl.run_line(images).await?;
    ensure!(images.matches(env!("CARGO_PKG_VERSION")).count() == 3, "{images}");
    writer.finish(&cluster).await?;
    let after = cluster.converged(3, secs(30)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    cluster.check_data("before").await
}
