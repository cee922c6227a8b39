//! The defragmentation of a member's database.

use std::time::Duration;

use etcd_client::{Client, GetOptions};

use super::{Etcd, Failure};

/// Time for a defragmentation: etcd copies all that it keeps, on a slow disk some ten megabytes a second.
const DEFRAGMENTATION_TIMEOUT: Duration = Duration::from_secs(1_800);

impl Etcd {
    /// Has a member write its database anew, without the pages that hold nothing. It answers nobody until it is done, also if
    /// whoever asked for it is gone by then.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn defragment(&self, url: &str) -> Result<(), Failure> {
        let defragment = |mut client: Client| async move { client.defragment().await };
        self.ask(url, DEFRAGMENTATION_TIMEOUT, defragment).await.map(drop)
    }

    /// Brings a member's bytes in use up to date while it refuses writes. `Hash` changes no data, and commits first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn recount(&self, url: &str) -> Result<(), Failure> {
        let hash = |mut client: Client| async move { client.hash().await };
        self.ask(url, DEFRAGMENTATION_TIMEOUT, hash).await.map(drop)
    }

    /// Reads from a member's own database, which one that is defragmented does not answer.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn reads(&self, url: &str, within: Duration) -> Result<(), Failure> {
        let options = GetOptions::new().with_serializable().with_keys_only().with_limit(1);
        let read = |mut client: Client| async move { client.get("\0", Some(options)).await };
        self.ask(url, within, read).await.map(drop)
    }
}
