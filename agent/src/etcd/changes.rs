//! Membership changes, each guarded by the expected cluster ID.
//!
//! An address may have been reused by another cluster. The endpoint's cluster ID is therefore checked right before the
//! change, on the same connection, and again in the response. After any failure, the caller must list the members to
//! learn the outcome. For example, "member not found" could also come from another cluster.

use std::time::Duration;

use etcd_client::{
    Client, MemberAddOptions, MemberAddResponse, MemberPromoteResponse, MemberRemoveResponse, MemberUpdateResponse,
    ResponseHeader,
};
use muster_membership::{ClusterId, MemberId};

use super::{Etcd, Failure};

/// The timeout for checking an endpoint's cluster ID, which etcd serves from memory.
const CONFIRM_TIMEOUT: Duration = Duration::from_millis(1_000);
/// The timeout for a membership change. After it, the next member list shows the outcome.
const CHANGE_TIMEOUT: Duration = Duration::from_millis(5_000);

/// The timeout for a promotion. Raft silently drops one of two concurrent promotions, so a short timeout speeds up the
/// retry.
const PROMOTE_TIMEOUT: Duration = Duration::from_millis(1_000);

impl Etcd {
    /// Adds a learner to `cluster`, and returns its ID. If an endpoint refuses because it considers a member
    /// disconnected, the next of `urls` is tried: etcd can be wrong about that until it restarts (etcd-io/etcd#14523),
    /// and a learner has no vote, so it cannot endanger the quorum.
    ///
    /// # Errors
    /// The [`Failure`] of the last endpoint that was tried.
    pub(crate) async fn add_learner(
        &self,
        urls: &[String],
        cluster: ClusterId,
        peer_url: &str,
    ) -> Result<MemberId, Failure> {
        let mut last = Err(Failure::Refused("no endpoint is available".into()));
        for url in urls {
            last = self.add_learner_at(url, cluster, peer_url).await;
            if !last.as_ref().is_err_and(Failure::is_unhealthy_cluster) {
                break;
            }
        }
        last
    }

    async fn add_learner_at(&self, url: &str, cluster: ClusterId, peer_url: &str) -> Result<MemberId, Failure> {
        let options = MemberAddOptions::new().with_is_learner();
        let peer = peer_url.to_owned();
        let add = |mut client: Client| async move { client.member_add([peer], Some(options)).await };
        let reply = self.change(url, cluster, add, MemberAddResponse::header).await?;
        reply
            .member()
            .map(|m| MemberId(m.id()))
            .ok_or_else(|| Failure::Unknown("the response contains no member".into()))
    }

    /// Removes a member of `cluster`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn remove(&self, url: &str, cluster: ClusterId, member: MemberId) -> Result<(), Failure> {
        let remove = |mut client: Client| async move { client.member_remove(member.0).await };
        let removed = self.change(url, cluster, remove, MemberRemoveResponse::header).await;
        removed.map(drop)
    }

    /// Promotes a learner of `cluster`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn promote(&self, url: &str, cluster: ClusterId, member: MemberId) -> Result<(), Failure> {
        let promote = |mut client: Client| async move { client.member_promote(member.0).await };
        let promoted = self.change(url, cluster, promote, MemberPromoteResponse::header);
        let promoted = tokio::time::timeout(PROMOTE_TIMEOUT, promoted).await;
        promoted
            .unwrap_or_else(|_| Err(Failure::Unknown("etcd has not promoted the learner yet".into())))
            .map(drop)
    }

    /// Changes the peer URL of a member of `cluster`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn change_peer_url(
        &self,
        url: &str,
        cluster: ClusterId,
        member: MemberId,
        peer_url: &str,
    ) -> Result<(), Failure> {
        let peer = peer_url.to_owned();
        let update = |mut client: Client| async move { client.member_update(member.0, [peer]).await };
        let updated = self.change(url, cluster, update, MemberUpdateResponse::header).await;
        updated.map(drop)
    }

    /// Transfers leadership of `cluster`. `url` must be the leader's.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn move_leader(&self, url: &str, cluster: ClusterId, to: MemberId) -> Result<(), Failure> {
        self.confirm(url, cluster).await?;
        let transfer = |mut client: Client| async move { client.move_leader(to.0).await };
        let moved = self.ask(url, CHANGE_TIMEOUT, transfer).await?;
        // etcd omits the header in this response.
        moved
            .header()
            .map_or(Ok(()), |header| check(url, cluster, Some(header)))
    }

    /// Sends one change, checking the cluster ID before the request and in the response.
    async fn change<T, F>(
        &self,
        url: &str,
        cluster: ClusterId,
        request: impl FnOnce(Client) -> F + Clone,
        header: fn(&T) -> Option<&ResponseHeader>,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        self.confirm(url, cluster).await?;
        let reply = self.ask(url, CHANGE_TIMEOUT, request).await?;
        check(url, cluster, header(&reply))?;
        Ok(reply)
    }

    /// Checks that the endpoint belongs to `cluster`.
    async fn confirm(&self, url: &str, cluster: ClusterId) -> Result<(), Failure> {
        check(url, cluster, self.member_list(url, CONFIRM_TIMEOUT).await?.header())
    }
}

/// Checks that a response came from the expected cluster.
fn check(url: &str, meant: ClusterId, header: Option<&ResponseHeader>) -> Result<(), Failure> {
    match header.map(|header| ClusterId(header.cluster_id())) {
        Some(cluster) if cluster == meant => Ok(()),
        Some(cluster) => Err(Failure::Unknown(format!(
            "{url} now belongs to cluster {cluster}, expected {meant}"
        ))),
        None => Err(Failure::Unknown("the response has no header".into())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd::mock_etcd::{Answer, MockEtcd};

    const OURS: ClusterId = ClusterId(1);
    const ANOTHER: ClusterId = ClusterId(2);
    const MEMBER: MemberId = MemberId(7);

    /// The outcome of each kind of change at `etcd`.
    async fn changes(etcd: &MockEtcd) -> [Result<(), Failure>; 5] {
        let (client, url) = (Etcd::default(), etcd.url());
        [
            client
                .add_learner(std::slice::from_ref(&url), OURS, "http://c-1:2380")
                .await
                .map(drop),
            client.remove(&url, OURS, MEMBER).await,
            client.promote(&url, OURS, MEMBER).await,
            client.change_peer_url(&url, OURS, MEMBER, "https://c-1:2385").await,
            client.move_leader(&url, OURS, MEMBER).await,
        ]
    }

    #[tokio::test]
    async fn a_change_is_not_sent_to_another_cluster() {
        let etcd = MockEtcd::start(|_| Answer::From(ANOTHER)).await;
        for outcome in changes(&etcd).await {
            assert!(matches!(outcome, Err(Failure::Unknown(_))), "{outcome:?}");
        }
        let asked = etcd.asked();
        assert!(asked.iter().all(|path| path.ends_with("/MemberList")), "{asked:?}");
    }

    #[tokio::test]
    async fn a_change_fails_if_another_cluster_responds() {
        // Another cluster takes over the address between the check and the change.
        let etcd =
            MockEtcd::start(|path| Answer::From(if path.ends_with("/MemberList") { OURS } else { ANOTHER })).await;
        for outcome in changes(&etcd).await {
            assert!(matches!(outcome, Err(Failure::Unknown(_))), "{outcome:?}");
        }
        assert_eq!(etcd.asked().len(), 10);
    }

    #[tokio::test]
    async fn a_change_succeeds_if_the_expected_cluster_responds() {
        let etcd = MockEtcd::start(|_| Answer::From(OURS)).await;
        assert_eq!(changes(&etcd).await, [Ok(()), Ok(()), Ok(()), Ok(()), Ok(())]);
    }

    #[tokio::test]
    async fn adding_a_learner_tries_the_next_endpoint_after_unhealthy_cluster() {
        let errs = MockEtcd::refusing(OURS, "etcdserver: unhealthy cluster").await;
        let sees = MockEtcd::start(|_| Answer::From(OURS)).await;
        let add = async |urls: &[String]| Etcd::default().add_learner(urls, OURS, "http://c-3:2380").await;
        assert_eq!(add(&[errs.url(), sees.url()]).await, Ok(MEMBER));
        assert!(add(&[errs.url()]).await.is_err_and(|why| why.is_unhealthy_cluster()));
        // Every member would give any other refusal too, so the next one is not tried.
        let full = MockEtcd::refusing(OURS, "etcdserver: too many learner members in cluster").await;
        let asked = sees.asked().len();
        assert!(add(&[full.url(), sees.url()]).await.is_err());
        assert_eq!(sees.asked().len(), asked);
    }

    #[tokio::test]
    async fn a_member_that_is_not_found_is_not_known_to_be_removed() {
        let etcd = MockEtcd::refusing(OURS, "etcdserver: member not found").await;
        let outcome = Etcd::default().remove(&etcd.url(), OURS, MEMBER).await;
        assert_eq!(outcome, Err(Failure::Refused("etcdserver: member not found".into())));
    }
}
