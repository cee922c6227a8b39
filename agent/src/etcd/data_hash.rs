//! Reads the hash of a member's key-value store.

use std::time::Duration;

use etcd_client::Client;
use muster_api::protocol::status_report::DataHash;

use super::{Etcd, Failure};

impl Etcd {
    /// Fetches the hash that a member computed when it compacted at `revision`. etcd caches the last 10 since it
    /// started (`HashStorage` in etcd's `mvcc/hash.go`). It computes any other hash on demand, which blocks writes.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn data_hash(&self, url: &str, revision: i64, within: Duration) -> Result<DataHash, Failure> {
        let ask = |client: Client| async move { client.maintenance_client().hash_kv(revision).await };
        let answer = self.ask(url, within, ask).await?;
        Ok(DataHash {
            revision,
            since: answer.compact_version(),
            hash: answer.hash(),
        })
    }
}
