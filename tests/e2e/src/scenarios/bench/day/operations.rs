//! The operations of a day, each until the cluster is healthy again.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use tokio::time::sleep;

use crate::cluster::{By, Cluster};
use crate::scenarios::shared::backups::{object, volume};
use crate::scenarios::shared::joint_deletion::{Row, play};
use crate::scenarios::shared::many_keys::{free_spare_keys, metric, small_files};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::replace::{replace, roll_out};
use crate::scenarios::shared::steps::patch;
use crate::scenarios::shared::volumes::lose_volume;
use crate::wait::{secs, until_every};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Operation {
    Idle,
    Compaction,
    AutomaticDefragmentation,
    PluginDefragmentation,
    /// `etcdctl defrag` on one follower: the baseline.
    PlainDefragmentation,
    Backup,
    Rollout,
    AllPodsDeleted,
    Scaling,
    LostVolume,
    Upgrade,
}

/// The operations in their order, by their names for `CASE`. Scaling is last, because it ends the run on a machine that
/// is too small for a fourth member.
pub(super) const ALL: [(&str, Operation); 11] = [
    ("idle", Operation::Idle),
    ("compaction", Operation::Compaction),
    ("defrag", Operation::AutomaticDefragmentation),
    ("plugin-defrag", Operation::PluginDefragmentation),
    ("etcdctl-defrag", Operation::PlainDefragmentation),
    ("backup", Operation::Backup),
    ("rollout", Operation::Rollout),
    ("delete-pods", Operation::AllPodsDeleted),
    ("lose-volume", Operation::LostVolume),
    ("upgrade", Operation::Upgrade),
    ("scale", Operation::Scaling),
];

impl Operation {
    pub(super) async fn run(self, cluster: &Cluster<'_>, spare_keys: u32) -> Result<()> {
        let cx = cluster.cx;
        match self {
            Self::Idle => sleep(secs(20)).await,
            Self::Compaction => free_spare_keys(cluster, spare_keys).await?,
            Self::AutomaticDefragmentation => {
                patch(cluster, &json!({ "defragmentation": null })).await?;
                let sizes =
                    until_every("small files", secs(3_600), secs(3), async || small_files(cluster).await).await?;
                cx.note(format!("the files have {sizes:?} MB"));
            }
            Self::PluginDefragmentation => {
                let plugin = Plugin {
                    timeout: secs(3_600),
                    ..Plugin::new(cx)?
                };
                plugin.tell("defrag demo --all").await?;
                small_files(cluster).await?;
            }
            Self::PlainDefragmentation => {
                let follower = busiest_follower(cluster).await?;
                cx.kubectl
                    .run_line(&format!(
                        "exec demo-{follower} -c etcd -- etcdctl defrag --command-timeout=10m"
                    ))
                    .await?;
            }
            Self::Backup => back_up(cluster).await?,
            Self::Rollout => roll_out(cluster, 0).await?,
            Self::AllPodsDeleted => play(cluster, Row::AllPods, 3, 0).await?,
            Self::Scaling => {
                cluster.ask_size(4, By::Patch).await?;
                cluster.converged(4, secs(1_200)).await?;
                cluster.ask_size(3, By::Patch).await?;
            }
            Self::LostVolume => lose_volume(cluster, busiest_follower(cluster).await?).await?,
            Self::Upgrade => {
                let spec = json!({ "spec": { "version": cx.world.versions.number("newest-3.7")? } });
                replace(
                    cluster,
                    &cluster.uids().await?,
                    &format!("patch etcdcluster demo --type=merge -p {spec}"),
                )
                .await?;
            }
        }
        cluster.converged(3, secs(1_200)).await.map(drop)
    }
}

/// The follower with the most watches. After a restart, the other one may have no clients who could notice anything.
async fn busiest_follower(cluster: &Cluster<'_>) -> Result<u32> {
    let leader = cluster.leader().await?;
    let (one, other) = ((leader + 1) % 3, (leader + 2) % 3);
    if watches(cluster, one).await? >= watches(cluster, other).await? {
        Ok(one)
    } else {
        Ok(other)
    }
}

async fn watches(cluster: &Cluster<'_>, seat: u32) -> Result<f64> {
    let ip = cluster.pod(seat).await?.ip.context("no address")?;
    metric(&ip, "etcd_debugging_mvcc_watch_stream_total").await
}

async fn back_up(cluster: &Cluster<'_>) -> Result<()> {
    let kubectl = &cluster.cx.kubectl;
    kubectl.apply(&volume("10Gi")).await?;
    let spec = json!({ "clusterName": cluster.name(), "store": { "claimName": "backups" } });
    kubectl.apply(&object("EtcdBackup", "daily", spec)).await?;
    until_every("the backup", secs(1_800), secs(3), async || {
        let backup = kubectl.get("etcdbackup/daily").await?.context("no EtcdBackup")?;
        ensure!(backup["status"]["phase"] == "Completed", "{}", backup["status"]);
        Ok(())
    })
    .await
}
