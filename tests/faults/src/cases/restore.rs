//! A cluster that begins with a snapshot, and the somebody who hands it in.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_api::protocol::names::SNAPSHOT_PORT;
use muster_test_support::written;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::cluster::Cluster;
use crate::cluster::templates::TakenSnapshot;

/// The time for an attempt.
pub(super) const PATIENCE: Duration = Duration::from_secs(5);
/// The pause between two attempts.
pub(super) const PAUSE: Duration = Duration::from_millis(300);

/// The record of a cluster that is to begin with a snapshot.
pub(crate) fn record() -> BirthRecord {
    BirthRecord {
        snapshot: Some("a snapshot".into()),
        ..BirthRecord::unclaimed("", true)
    }
}

/// Hands the snapshot in for as long as the cluster is not formed: it may have to begin anew.
pub(crate) fn keep_handing_in(cluster: &Rc<Cluster>, snapshot: &Rc<TakenSnapshot>) {
    let (cluster, snapshot) = (cluster.clone(), snapshot.clone());
    tokio::task::spawn_local(async move {
        let formed = || {
            let record = cluster.objects.birth_record();
            record.is_some_and(|record| matches!(record.phase, Founding::Formed(_)))
        };
        while !formed() && !cluster.is_over() {
            let outcome = timeout(PATIENCE, hand_in(&cluster, "/snapshot", &snapshot.file)).await;
            if let Ok(Ok(())) = outcome {
                cluster.gate.note("the snapshot is handed in");
            }
            tokio::time::sleep(PAUSE).await;
        }
    });
}

/// Uploads a snapshot to seat 0.
pub(super) async fn hand_in(cluster: &Cluster, path: &str, snapshot: &[u8]) -> Result<()> {
    let stream = TcpStream::connect((cluster.pod(0)?.address, SNAPSHOT_PORT)).await?;
    let mut stream = match &cluster.kit.tls {
        Some(tls) => tls.connect(stream, SNAPSHOT_PORT).await?,
        None => Box::new(stream),
    };
    let head = format!(
        "PUT {path} HTTP/1.1\r\nhost: seat-0\r\nconnection: close\r\ncontent-length: {}\r\n\r\n",
        snapshot.len()
    );
    stream.write_all(head.as_bytes()).await?;
    stream.write_all(snapshot).await?;
    stream.flush().await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    ensure!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    Ok(())
}

/// Checks that the cluster has all that was in the snapshot.
pub(crate) async fn is_there(cluster: &Cluster, snapshot: &TakenSnapshot) -> Result<()> {
    let (_, leader) = cluster.leader().await?;
    let found = crate::cluster::etcd::range(leader, written::PREFIX).await?;
    let lost = snapshot
        .content
        .iter()
        .filter(|(key, value)| found.get(*key) != Some(value));
    let lost = lost.count();
    ensure!(
        lost == 0,
        "{lost} of the {} keys of the snapshot are not there",
        snapshot.content.len()
    );
    Ok(())
}

/// Takes a snapshot of a running cluster, with its content.
///
/// # Errors
/// etcd does not send it, or has nothing to be found again.
pub(crate) async fn take(cluster: &Cluster) -> Result<TakenSnapshot> {
    let (_, leader) = cluster.leader().await?;
    let mut client = crate::cluster::etcd::connect(leader).await?;
    let mut stream = client.snapshot().await?;
    let mut file = Vec::new();
    while let Some(part) = stream.message().await.context("a part of the snapshot")? {
        file.extend_from_slice(part.blob());
    }
    let content = crate::cluster::etcd::range(leader, written::PREFIX).await?;
    ensure!(!content.is_empty(), "the snapshot is of an empty cluster");
    Ok(TakenSnapshot { file, content })
}
