//! All keys of a cluster at one revision, to compare a restored cluster with.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, GetOptions};
use serde_json::Value;

use super::archive::Archive;
use crate::cluster::Cluster;
use crate::etcd::connect;

/// All that etcd has of a key.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    value: String,
    created: i64,
    pub(crate) modified: i64,
    version: i64,
    lease: i64,
}

/// One linearizable read of all keys.
#[derive(Debug)]
pub(crate) struct Contents {
    /// As `status.clusterID` has it.
    pub(crate) cluster_id: String,
    pub(crate) revision: i64,
    pub(crate) keys: BTreeMap<String, Entry>,
}

impl Contents {
    /// Reads from one seat.
    pub(crate) async fn of(cluster: &Cluster<'_>, seat: u32) -> Result<Self> {
        let read = async |mut client: Client| Ok(client.get("", Some(GetOptions::new().with_all_keys())).await?);
        let answer = cluster.cx.world.etcd.ask(&cluster.address(seat).await?, read).await?;
        let header = answer.header().context("an answer without a header")?;
        let keys = answer.kvs().iter().map(|pair| {
            let entry = Entry {
                value: String::from_utf8_lossy(pair.value()).into_owned(),
                created: pair.create_revision(),
                modified: pair.mod_revision(),
                version: pair.version(),
                lease: pair.lease(),
            };
            (String::from_utf8_lossy(pair.key()).into_owned(), entry)
        });
        Ok(Self {
            cluster_id: format!("{:016x}", header.cluster_id()),
            revision: header.revision(),
            keys: keys.collect(),
        })
    }

    /// Waits until this revision is in the store; returns its timeline.
    pub(crate) async fn stored_in(&self, archive: &Archive<'_>) -> Result<Value> {
        archive.reaches(&self.cluster_id, self.revision).await
    }

    /// Checks that another cluster has exactly these keys, at a later revision.
    pub(crate) fn are_restored_as(&self, restored: &Self) -> Result<()> {
        ensure!(
            restored.cluster_id != self.cluster_id && restored.revision > self.revision,
            "cluster {} at revision {} became {} at {}",
            self.cluster_id,
            self.revision,
            restored.cluster_id,
            restored.revision
        );
        for key in self.keys.keys().chain(restored.keys.keys()) {
            let (was, is) = (self.keys.get(key), restored.keys.get(key));
            ensure!(
                was == is,
                "{key} was {was:?} at revision {}, and is {is:?}",
                self.revision
            );
        }
        Ok(())
    }

    /// Checks that the cluster has the lease of each key, with this TTL.
    pub(crate) async fn have_leases(&self, cluster: &Cluster<'_>, ttl: i64) -> Result<()> {
        let mut client = connect(&cluster.address(0).await?).await?;
        for (key, entry) in self.keys.iter().filter(|(_, entry)| entry.lease != 0) {
            let lease = client.lease_time_to_live(entry.lease, None).await?;
            ensure!(lease.granted_ttl() == ttl && lease.ttl() > 0, "{key} has {lease:?}");
        }
        Ok(())
    }
}
