//! The hash of what a member keeps.

use std::time::Duration;

use etcd_client::Client;
use muster_api::protocol::status_report::DataHash;

use super::{Etcd, Failure};

impl Etcd {
    /// Asks a member for the hash that it made when it forgot the revisions before `revision`. It has the last ten of its present
    /// run (`HashStorage` in etcd's `mvcc/hash.go`); others it makes anew, and takes no writes meanwhile.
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
