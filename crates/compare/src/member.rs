//! The connection to a member, which each program makes in its own way.

use std::time::Duration;

use etcd_client::{Client, GetOptions, ResponseHeader};
use muster_membership::Identity;

/// The timeout of each request, except for a hash.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

/// Why two members were not compared.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotCompared {
    /// A request has failed.
    #[error("{0}")]
    Failed(String),
    /// There are no two hashes that could be compared. The members may still be compared by their events.
    #[error("{0}")]
    NoHashes(String),
}

/// A member that can be compared.
pub trait Member: Sync {
    /// The member that must respond.
    fn identity(&self) -> Identity;

    /// Sends a request, which may be repeated after a login. The error is the message of a failure or a timeout.
    fn ask<T: Send, F>(
        &self,
        within: Duration,
        request: impl FnOnce(Client) -> F + Clone + Send + Sync,
    ) -> impl Future<Output = Result<T, String>> + Send
    where
        F: Future<Output = Result<T, etcd_client::Error>> + Send;
}

/// The revision of a linearizable read of an absent key.
///
/// # Errors
/// The member lags, has no quorum or is a learner, or another member has its address now.
pub async fn revision(member: &impl Member) -> Result<i64, NotCompared> {
    let options = GetOptions::new().with_count_only();
    let read = |mut client: Client| async move { client.get("\0", Some(options)).await };
    let answer = member.ask(TIMEOUT, read).await.map_err(NotCompared::Failed)?;
    Ok(own_header(member, answer.header())?.revision())
}

/// Rejects the response of another member or cluster: a client reconnects by itself, and an address can be reassigned.
pub(crate) fn own_header<'h>(
    member: &impl Member,
    header: Option<&'h ResponseHeader>,
) -> Result<&'h ResponseHeader, NotCompared> {
    let Identity { member, cluster } = member.identity();
    let header = header.filter(|header| header.cluster_id() == cluster.0 && header.member_id() == member.0);
    header.ok_or_else(|| NotCompared::Failed("another member responds at that address".into()))
}
