//! The upgrade of a Helm release that an earlier etcd chart installed, and a restore from the store that it wrote.

use anyhow::{Result, ensure};

use super::version_skew::{EARLIER, EARLIER_DEPLOY, setting};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::volume;
use crate::wait::secs;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Skew,
    "skew-chart",
    "a release of an earlier etcd chart is upgraded under writes, and keeps its members, data, password and snapshots",
    run
)
.needs(&[Tool::Helm])
.within(900)];

const CHART: &str = "deploy/etcd-chart";
const PASSWORD: &str = "root-secret";
const SNAPSHOTS: &str = "--set=disasterRecovery.enabled=true,disasterRecovery.pvc.existingClaim=backups,\
    disasterRecovery.cronjob.schedule=0 0 29 2 *,disasterRecovery.cronjob.snapshotHistoryLimit=1";

async fn run(cx: &Ctx) -> Result<()> {
    let (cluster, name) = (cx.cluster("demo").without_tls(), "--set=fullnameOverride=demo");
    let earlier = format!("{}/etcd-chart", setting(EARLIER_DEPLOY)?);
    let password = format!("--set=auth.rbac.create=true,auth.rbac.rootPassword={PASSWORD}");
    let (cluster, values) = (cluster.with_password(PASSWORD), [name, &password, SNAPSHOTS]);
    cx.kubectl.apply(&volume("1Gi")).await?;
    install(&cluster, &earlier, &values).await?;
    save(cx, "earlier").await?;
    upgrade(&cluster, &values).await?;
    needs_password(&cluster).await?;
    restore(cx, &password).await?;
    let log = save(cx, "present").await?;
    ensure!(log.contains("deleted"), "retention kept the earlier snapshot: {log}");
    Ok(())
}

async fn install(cluster: &Cluster<'_>, chart: &str, values: &[&str]) -> Result<()> {
    let helm = Helm::new(cluster.cx, "demo", chart).await?;
    let tag = format!("--set=agent.image.tag={}", setting(EARLIER)?);
    // The earlier chart's own etcd is not on the nodes.
    let etcd = format!("--set=image.tag={}", cluster.cx.version);
    helm.apply("install", &[values, &[&tag, &etcd]].concat()).await?;
    cluster.converged(3, secs(30)).await?;
    cluster.put_data("before").await
}

async fn upgrade(cluster: &Cluster<'_>, values: &[&str]) -> Result<()> {
    let (cx, before) = (cluster.cx, cluster.converged(3, secs(30)).await?);
    let writer = Writer::start(cluster).await?;
    cx.step("helm upgrade to the present chart");
    Helm::new(cx, "demo", CHART).await?.apply("upgrade", values).await?;
    let images = "get pods demo-0 demo-1 demo-2 -o jsonpath={.items[*].spec.initContainers[*].image}";
    let images = cx.kubectl.run_line(images).await?;
    ensure!(images.matches(env!("CARGO_PKG_VERSION")).count() == 3, "{images}");
    writer.finish(cluster).await?;
    let after = cluster.converged(3, secs(30)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    cluster.check_data("before").await
}

/// Runs the CronJob once, and returns its log.
async fn save(cx: &Ctx, job: &str) -> Result<String> {
    cx.step(format!("the {job} chart saves a snapshot"));
    let create = format!("create job {job} --from=cronjob/demo-snapshotter");
    cx.kubectl.run_line(&create).await?;
    let wait = format!("wait job/{job} --for=condition=Complete --timeout=60s");
    cx.kubectl.run_line(&wait).await?;
    cx.kubectl.run_line(&format!("logs job/{job}")).await
}

async fn restore(cx: &Ctx, password: &str) -> Result<()> {
    cx.step("the present chart restores the earlier chart's snapshot");
    let values = [
        "--set=fullnameOverride=copy,replicaCount=1",
        "--set=startFromSnapshot.enabled=true,startFromSnapshot.existingClaim=backups",
        &format!("--set=startFromSnapshot.latestOf={}/demo", cx.namespace),
        password,
    ];
    Helm::new(cx, "copy", CHART).await?.apply("install", &values).await?;
    let copy = cx.cluster("copy").without_tls().with_password(PASSWORD);
    copy.converged(1, secs(30)).await?;
    needs_password(&copy).await?;
    copy.check_data("before").await
}

async fn needs_password(cluster: &Cluster<'_>) -> Result<()> {
    let read = format!("exec {}-0 -c etcd -- etcdctl get key", cluster.name());
    let read = cluster.cx.kubectl.run_line(&read).await;
    ensure!(format!("{read:?}").contains("user name is empty"), "{read:?}");
    Ok(())
}
