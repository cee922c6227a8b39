//! Requests for defragmenting a member's database.

use std::time::Duration;

use etcd_client::{Client, GetOptions};
use muster_membership::MemberId;

use super::{Etcd, Failure};

/// The timeout for a defragmentation. etcd copies all of its data, at about 10 MB/s on a slow disk.
const DEFRAGMENTATION_TIMEOUT: Duration = Duration::from_secs(1_800);

impl Etcd {
    /// Rewrites a member's database without its free pages. The member serves no requests until it has finished, even
    /// if the caller disconnects.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn defragment(&self, url: &str) -> Result<(), Failure> {
        let defragment = |mut client: Client| async move { client.defragment().await };
        self.ask(url, DEFRAGMENTATION_TIMEOUT, defragment).await.map(drop)
    }

    /// Transfers leadership from the local member while it is being defragmented. That cannot confirm its cluster first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn move_blocked_leader(&self, url: &str, to: MemberId, within: Duration) -> Result<(), Failure> {
        let transfer = |mut client: Client| async move { client.move_leader(to.0).await };
        self.ask(url, within, transfer).await.map(drop)
    }

    /// Brings a member's bytes in use up to date while it refuses writes. `Hash` changes no data, and commits first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn recount(&self, url: &str) -> Result<(), Failure> {
        let hash = |mut client: Client| async move { client.hash().await };
        self.ask(url, DEFRAGMENTATION_TIMEOUT, hash).await.map(drop)
    }

    /// Checks that a member serves a serializable read, which it does not during a defragmentation.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn reads(&self, url: &str, within: Duration) -> Result<(), Failure> {
        let options = GetOptions::new().with_serializable().with_keys_only().with_limit(1);
        let read = |mut client: Client| async move { client.get("\0", Some(options)).await };
        self.ask(url, within, read).await.map(drop)
    }
}
