//! A namespace is lost, and the same manifests or values are applied again, beside the backups of the lost cluster.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::namespace;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{completed, new_bucket, run_schedule, schedule_to, store_secret};
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::steps::{has_event, ready};
use crate::wait::{holds, secs};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "empty-start", "a cluster waits for its store's Secret, and then beside its backups; each command and the annotation work, in either order of the manifests", with_operator).needs(&[Tool::Versitygw]).within(900),
    scenario!(Hard, "chart-empty-start", "the same with the etcd chart", with_chart).needs(&[Tool::Versitygw, Tool::Helm]).within(900),
    scenario!(Hard, "late-schedule", "a schedule that comes after an empty start warns of the earlier cluster's data", late_schedule).needs(&[Tool::Versitygw]),
];

/// A cluster whose schedule saves to a bucket.
struct BackedUp<'a> {
    installation: Installation<'a>,
    url: String,
}

impl BackedUp<'_> {
    /// Applies the values, or the manifests as `arrange` leaves them. With `starts_empty`, they ask for an empty start.
    async fn apply(&self, starts_empty: bool, arrange: fn(&mut [Value])) -> Result<()> {
        let Installation { cluster, helm, .. } = &self.installation;
        if helm.is_some() {
            let values = format!(
                "enabled=true,url={},existingSecret=store,cronjob.schedule=0 0 29 2 *,startEmpty={starts_empty}",
                self.url
            );
            let values = format!(",{values}").replace(',', ",disasterRecovery.");
            return self.installation.install_with(&values, json!({})).await;
        }
        let mut items = [cluster.manifest(3), schedule_to(cluster, &self.url)];
        if starts_empty {
            items[0]["metadata"]["annotations"] = json!({ "etcd.etcd.io/start-empty": "true" });
        }
        arrange(&mut items);
        let list = json!({ "apiVersion": "v1", "kind": "List", "items": items });
        cluster.cx.kubectl.apply(&list).await.map(drop)
    }

    /// Creates the first cluster, saves its data, and loses the namespace.
    async fn save_and_lose(&self) -> Result<()> {
        let Installation { cluster, helm, .. } = &self.installation;
        store_secret(cluster.cx).await?;
        self.apply(false, |_| {}).await?;
        cluster.converged(3, secs(180)).await?;
        cluster.put_data("before").await?;
        if helm.is_some() {
            run_schedule(cluster.cx, "etcd-snapshotter", "once").await?;
        } else {
            let run = "create job once --from=cronjob/yearly";
            cluster.cx.kubectl.run_line(run).await?;
            completed(cluster.cx, "etcdbackup/once").await?;
        }
        lose_namespace(cluster).await
    }

    /// What `doctor` prints, once it has these words. No pod is ready meanwhile.
    async fn waits(&self, words: &str) -> Result<String> {
        let cluster = &self.installation.cluster;
        let said = self.installation.doctor_says(words, 150).await?;
        cluster.cx.note(&said);
        holds("no pod to be ready", secs(5), async || {
            let pods = cluster.list_pods().await?;
            ensure!(pods.iter().all(|pod| !pod.ready), "{pods:?}");
            Ok(())
        })
        .await?;
        Ok(said)
    }

    async fn starts_empty(&self) -> Result<()> {
        let cluster = &self.installation.cluster;
        cluster.converged(3, secs(120)).await?;
        ensure!(cluster.check_data("before").await.is_err(), "the data was restored");
        Ok(())
    }
}

async fn lose_namespace(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    cx.step("the namespace is lost");
    cx.kubectl.run_line("delete jobs --all").await?;
    namespace::remove(cx).await?;
    cx.watch.given_up(cluster.name());
    namespace::create(cx).await
}

async fn with_operator(cx: &Ctx) -> Result<()> {
    follow_each_choice(Installation::by_operator(cx)?).await
}

async fn with_chart(cx: &Ctx) -> Result<()> {
    follow_each_choice(Installation::by_chart(cx).await?).await
}

async fn follow_each_choice(installation: Installation<'_>) -> Result<()> {
    let url = new_bucket();
    let backed_up = BackedUp { installation, url };
    let Installation { cluster, plugin, .. } = &backed_up.installation;
    backed_up.save_and_lose().await?;

    backed_up.apply(false, |_| {}).await?;
    let cause = match backed_up.installation.helm {
        Some(_) => "Secret does not exist",
        None => r#"secret "store" not found"#,
    };
    backed_up.waits(cause).await?;
    store_secret(cluster.cx).await?;
    plugin.follow_first(&backed_up.waits("earlier cluster ").await?).await?;
    cluster.converged(3, secs(180)).await?;
    backed_up.installation.is_healthy().await?;
    cluster.check_data("before").await?;

    lose_namespace(cluster).await?;
    store_secret(cluster.cx).await?;
    backed_up.apply(false, <[Value]>::reverse).await?;
    let said = backed_up.waits("earlier cluster ").await?;
    let choices = said.lines().find(|line| line.contains("abandoned"));
    plugin
        .follow(choices.context("no second command")?, "abandoned")
        .await?;
    backed_up.starts_empty().await?;

    // A script that asks for an empty cluster needs no store.
    lose_namespace(cluster).await?;
    backed_up.apply(true, |_| {}).await?;
    backed_up.starts_empty().await
}

async fn late_schedule(cx: &Ctx) -> Result<()> {
    let (installation, url) = (Installation::by_operator(cx)?, new_bucket());
    let backed_up = BackedUp { installation, url };
    let cluster = &backed_up.installation.cluster;
    backed_up.save_and_lose().await?;
    store_secret(cx).await?;
    cluster.create(1).await?;
    cx.kubectl.apply(&schedule_to(cluster, &backed_up.url)).await?;
    has_event(cx, "NotRestored").await?;
    ready(cluster, 1).await.map(drop)
}
