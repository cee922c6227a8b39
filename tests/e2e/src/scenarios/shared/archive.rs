//! Sets up and inspects a cluster's continuous backup.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use kube::api::ListParams;
use serde_json::{Value, json};

use super::backups::{keys, object, secret, volume};
use super::steps::{self, condition};
use crate::agent;
use crate::cluster::Cluster;
use crate::pods::PodView;
use crate::wait::{secs, until, until_every};

/// The archiver's HTTP port.
const PORT: u16 = 2387;
/// The PVC of the store.
const CLAIM: &str = "archive";

/// The schedule `CLUSTER-continuous`.
#[derive(Clone, Copy)]
pub(crate) struct Archive<'a> {
    cluster: Cluster<'a>,
}

impl<'a> Archive<'a> {
    /// Applies a schedule with encryption, its Secret and its PVC. Its CronJob is due once a year.
    pub(crate) async fn apply(cluster: &Cluster<'a>, interval: Duration) -> Result<Self> {
        let (archive, cx) = (Self { cluster: *cluster }, cluster.cx);
        cx.step(format!("kubectl apply the schedule {}", archive.name()));
        let (identity, recipient) = keys(cx).await?;
        secret(cx, &archive.name(), &json!({ "age-identity": identity })).await?;
        let mut claim = volume("1Gi");
        claim["metadata"]["name"] = json!(CLAIM);
        // Several clusters of a drill apply it at the same time.
        cx.kubectl.apply_server_side(&claim).await?;
        let spec = json!({
            "schedule": "0 3 1 1 *",
            "continuous": { "interval": format!("{}s", interval.as_secs()) },
            "template": { "clusterName": cluster.name(), "store": archive.store(), "recipients": [recipient] },
        });
        let schedule = object("EtcdBackupSchedule", &archive.name(), spec);
        cx.kubectl.apply(&schedule).await?;
        Ok(archive)
    }

    /// The name of the schedule, and of its Secret.
    pub(crate) fn name(&self) -> String {
        format!("{}-continuous", self.cluster.name())
    }

    /// The store, with the Secret that has the age identity.
    pub(crate) fn store(&self) -> Value {
        json!({ "claimName": CLAIM, "secretName": self.name() })
    }

    /// The `spec.bootstrap.restore` with this `until`.
    pub(crate) fn restore(&self, until: &Value) -> Value {
        let source = format!("{}/{}", self.cluster.cx.namespace, self.cluster.name());
        json!({ "store": self.store(), "latestOf": source, "until": until })
    }

    /// Waits until `Archiving` has this status on the schedule and on the cluster; null stands for no such condition.
    pub(crate) async fn reports(&self, wanted: &Value) -> Result<()> {
        let name = format!("etcdbackupschedule/{}", self.name());
        until(&format!("Archiving to be {wanted}"), secs(120), async || {
            let cluster = steps::status(&self.cluster).await?;
            let found = condition(&cluster, "Archiving");
            ensure!(found["status"] == *wanted, "the cluster has {found}");
            let schedule = self.cluster.cx.kubectl.get(&name).await?.context("no schedule")?;
            let found = condition(&schedule["status"], "Archiving");
            ensure!(found["status"] == *wanted, "the schedule has {found}");
            Ok(())
        })
        .await
    }

    /// The archiver's pods, including those that are terminating.
    pub(crate) async fn pods(&self) -> Result<Vec<Pod>> {
        let labels = format!("etcd.etcd.io/archiver,etcd.etcd.io/backup-schedule={}", self.name());
        let pods = self.cluster.cx.pods();
        Ok(pods.list(&ListParams::default().labels(&labels)).await?.items)
    }

    /// Waits until no archiver of an earlier EtcdCluster of this name is left, whose timeline would have the same writes.
    pub(crate) async fn has_no_predecessor(&self) -> Result<()> {
        let object = self.cluster.object().await?.context("no EtcdCluster")?;
        let uid = object["metadata"]["uid"].as_str().context("no UID")?;
        until("earlier archivers to terminate", secs(120), async || {
            for pod in self.pods().await? {
                let is_current = serde_json::to_string(&pod.spec)?.contains(uid);
                ensure!(is_current, "{:?} is not for UID {uid}", pod.metadata.name);
            }
            Ok(())
        })
        .await
    }

    /// Asks the archiver for a page.
    async fn get(&self, path: &str) -> Result<String> {
        let pods = self.pods().await?;
        let pod = pods.iter().map(PodView::of).find(|pod| !pod.terminating);
        let ip = pod.and_then(|pod| pod.ip).context("no archiver with an address")?;
        agent::get(&ip, PORT, path).await
    }

    /// What the archiver finds in the store.
    pub(crate) async fn catalog(&self) -> Result<Value> {
        Ok(serde_json::from_str(&self.get("/catalog").await?)?)
    }

    /// Waits until a revision of the cluster with this ID can be restored; returns its timeline, as the catalog has it.
    pub(crate) async fn reaches(&self, cluster_id: &str, revision: i64) -> Result<Value> {
        let what = format!("revision {revision} of cluster {cluster_id} in the store");
        until_every(&what, secs(120), Duration::from_millis(200), async || {
            let catalog = self.catalog().await?;
            let covers = |range: &Value| {
                let end = |end: &str| range[end]["revision"].as_i64();
                (end("first")..=end("last")).contains(&Some(revision))
            };
            let has_it = |timeline: &&Value| {
                timeline["clusterID"] == cluster_id && timeline["ranges"].as_array().into_iter().flatten().any(covers)
            };
            let mut timelines = catalog["timelines"].as_array().into_iter().flatten();
            let found = timelines.rfind(has_it).cloned();
            found.with_context(|| catalog["timelines"].to_string())
        })
        .await
    }

    /// Waits until the cluster has `count` archivers, and each has stored this revision as its last. They may share a timeline.
    pub(crate) async fn all_end_at(&self, count: usize, revision: i64) -> Result<()> {
        let labels = format!("etcd.etcd.io/archiver,etcd.etcd.io/backup-of={}", self.cluster.name());
        let what = format!("{count} archivers to store revision {revision}");
        until_every(&what, secs(120), Duration::from_millis(200), async || {
            let pods = self
                .cluster
                .cx
                .pods()
                .list(&ListParams::default().labels(&labels))
                .await?;
            let running = pods.iter().map(PodView::of).filter(|pod| !pod.terminating);
            let addresses = Vec::from_iter(running.filter_map(|pod| pod.ip));
            ensure!(addresses.len() == count, "there are {addresses:?}");
            for address in addresses {
                let metrics = agent::get(&address, PORT, "/metrics").await?;
                let stored = metrics
                    .lines()
                    .find_map(|line| line.strip_prefix("muster_archive_revision "));
                ensure!(stored == Some(&revision.to_string()), "{address} has {stored:?}");
            }
            Ok(())
        })
        .await
    }
}

/// A time that lies after all that has happened and before all that follows, also when it is cut to milliseconds.
pub(crate) async fn moment() -> Timestamp {
    let margin = Duration::from_millis(20);
    tokio::time::sleep(margin).await;
    let now = Timestamp::now();
    tokio::time::sleep(margin).await;
    now
}
