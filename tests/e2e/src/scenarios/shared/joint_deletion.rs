//! The usual ways to delete several pods at once, without an eviction.

use anyhow::{Result, ensure};

use super::replace::replace;
use crate::cluster::Cluster;
use crate::wait::{secs, until};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Row {
    TwoPods,
    AllPods,
    UndoneRollout,
}

pub(crate) const ROWS: [Row; 3] = [Row::TwoPods, Row::AllPods, Row::UndoneRollout];

/// Deletes the pods of the chart's cluster, and waits until it is healthy again. `round` chooses the two pods.
pub(crate) async fn play(cluster: &Cluster<'_>, row: Row, size: u32, round: u32) -> Result<()> {
    let mut old = cluster.uids().await?;
    let line = match row {
        Row::TwoPods => {
            let pods = [round, round + 1].map(|seat| cluster.seat(seat % size));
            old.retain(|name, _| pods.contains(name));
            format!("delete pods {} --wait=false", pods.join(" "))
        }
        Row::AllPods => format!("delete pods --selector={} --wait=false", cluster.selector()),
        Row::UndoneRollout => {
            cluster.cx.kubectl.run_line("rollout restart statefulset demo").await?;
            let middle = cluster.seat(size / 2);
            until("the rollout to be halfway", secs(120), async || {
                let pod = cluster.cx.pods().get_metadata(&middle).await?;
                ensure!(pod.metadata.deletion_timestamp.is_some(), "{middle} is not terminating");
                Ok(())
            })
            .await?;
            old = cluster.uids().await?.split_off(&middle);
            "rollout undo statefulset demo".to_owned()
        }
    };
    replace(cluster, &old, &line).await
}
