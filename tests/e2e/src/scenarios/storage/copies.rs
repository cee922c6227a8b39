//! Copies the volumes one at a time, as Velero and CSI snapshots do, and restores them in place.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

use crate::agent;
use crate::cluster::Cluster;
use crate::scenarios::shared::many_keys::metric;
use crate::scenarios::shared::volumes::folder_of;
use crate::wait::{secs, until};

/// A copy of each seat's volume.
pub(super) struct Copies<'a> {
    cluster: Cluster<'a>,
    size: u32,
    folder: PathBuf,
}

impl<'a> Copies<'a> {
    pub(super) fn new(cluster: Cluster<'a>, size: u32) -> Result<Self> {
        let folder = cluster.cx.scratch("copies")?;
        Ok(Self { cluster, size, folder })
    }

    pub(super) async fn take(&self, seat: u32) -> Result<()> {
        let (cx, pod) = (self.cluster.cx, self.cluster.path(seat));
        cx.fault(&format!("stop {pod} etcd")).await?;
        self.on_volume(seat, r#"cp --archive "$1" "$2""#).await?;
        cx.fault(&format!("cont {pod} etcd")).await?;
        self.cluster.converged(self.size, secs(60)).await.map(drop)
    }

    /// Stops all members, restores their volumes, and waits until those of `seats` serve.
    pub(super) async fn restore_and_start(&self, seats: &[u32]) -> Result<()> {
        let (cluster, cx) = (&self.cluster, self.cluster.cx);
        cx.step("all members stop, and their volumes are restored");
        cx.watch.pause(true);
        for seat in 0..self.size {
            for container in ["agent", "etcd"] {
                cx.fault(&format!("stop {} {container}", cluster.path(seat))).await?;
            }
            let restore = r#"find "$1" -mindepth 1 -delete && cp --archive "$2/." "$1""#;
            self.on_volume(seat, restore).await?;
        }
        let pods = Vec::from_iter(seats.iter().map(|seat| cluster.seat(*seat))).join(" ");
        cx.kubectl
            .run_line(&format!("delete pod {pods} --grace-period=1"))
            .await?;
        until("those members to serve", secs(90), async || {
            for &seat in seats {
                cx.world
                    .etcd
                    .range(&cluster.address(seat).await?, "data/", true)
                    .await?;
            }
            Ok(())
        })
        .await
    }

    /// Runs a script with the folder of a seat's volume as `$1`, and that of its copy as `$2`.
    pub(super) async fn on_volume(&self, seat: u32, script: &str) -> Result<()> {
        let folder = folder_of(self.cluster.cx, &format!("data-{}", self.cluster.seat(seat))).await?;
        let mut command = Command::new("sh");
        command
            .args(["-c", script, "sh", &folder])
            .arg(self.folder.join(seat.to_string()));
        let output = command.output().await?;
        ensure!(output.status.success(), "{output:?}");
        Ok(())
    }
}

/// Replaces a seat's pod, and waits until its etcd hears the leader.
pub(super) async fn start(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let delete = format!("delete pod {} --grace-period=1", cluster.seat(seat));
    cluster.cx.kubectl.run_line(&delete).await?;
    until("its etcd to know the leader", secs(90), async || {
        let ip = cluster.pod(seat).await?.ip.context("no address")?;
        let has_leader = metric(&ip, "etcd_server_has_leader").await? > 0.0;
        ensure!(has_leader, "{}", agent::status(&ip).await?["why"]);
        Ok(())
    })
    .await
}

/// Overwrites one key so many times.
pub(super) async fn write(cluster: &Cluster<'_>, seat: u32, count: u32) -> Result<()> {
    let address = cluster.address(seat).await?;
    for _ in 0..count {
        let value = rand::random::<u64>().to_string();
        cluster.cx.world.etcd.put(&address, "overwritten", &value).await?;
    }
    Ok(())
}
