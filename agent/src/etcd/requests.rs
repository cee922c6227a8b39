//! The etcd reads of each poll, whose responses may arrive in a later poll.

use std::time::{Duration, Instant};

use muster_api::protocol::names::Names;
use muster_membership::MemberList;

use super::pending::{OLDEST, Pending};
use super::{Etcd, Failure, LIST_TIMEOUT, MemberStatus};

/// The timeout for a read. It is just below [`OLDEST`], so that the read fails and is counted before it is abandoned.
const TIMEOUT: Duration = OLDEST.saturating_sub(Duration::from_millis(100));

/// The in-flight reads, and the client that sends them.
#[derive(Debug, Default)]
pub(crate) struct PendingRequests {
    etcd: Etcd,
    statuses: Pending<MemberStatus>,
    lists: Pending<MemberList>,
}

impl PendingRequests {
    /// Creates an empty set of reads that shares the connections of `etcd`.
    pub(crate) fn over(etcd: &Etcd) -> Self {
        Self {
            etcd: etcd.clone(),
            ..Self::default()
        }
    }

    /// Returns a Status and the time of its request. Stops waiting once `enough` completes, because a starting etcd
    /// accepts connections long before it responds.
    ///
    /// # Errors
    /// The request failed, or neither it nor an earlier one has a response.
    pub(crate) async fn status(
        &self,
        url: &str,
        within: Duration,
        enough: impl Future<Output = ()>,
    ) -> Result<(Instant, MemberStatus), Failure> {
        let (etcd, at) = (self.etcd.clone(), url.to_owned());
        let request = async move { etcd.status(&at, TIMEOUT).await };
        let began = tokio::time::Instant::now().into_std();
        self.settled(
            url,
            began,
            within,
            self.statuses.send_until(url, within, enough, request).await,
        )
    }

    /// Returns a fenced member list and the time of its request.
    ///
    /// # Errors
    /// etcd has no quorum or is a learner, or neither this request nor an earlier one has a response.
    pub(crate) async fn fenced_list(
        &self,
        url: &str,
        names: &Names,
        within: Duration,
    ) -> Result<(Instant, MemberList), Failure> {
        let (etcd, at, names) = (self.etcd.clone(), url.to_owned(), names.clone());
        let request = async move {
            etcd.fenced_list(&at, &names, TIMEOUT.saturating_sub(LIST_TIMEOUT))
                .await
        };
        let began = tokio::time::Instant::now().into_std();
        self.settled(url, began, within, self.lists.ask(url, within, request).await)
    }

    /// Drops the connection after a timeout, because it may be dead. Counts a response as late if its request was sent
    /// before `began`.
    fn settled<T>(
        &self,
        url: &str,
        began: Instant,
        within: Duration,
        answer: Result<(Instant, T), Failure>,
    ) -> Result<(Instant, T), Failure> {
        match &answer {
            Ok((sent, _)) if *sent < began => _ = self.etcd.late_responses.inc(),
            Err(Failure::Unknown(_)) if tokio::time::Instant::from_std(began).elapsed() >= within => {
                self.etcd.disconnect(url)
            }
            _ => {}
        }
        answer
    }

    /// Cancels all in-flight member list requests.
    pub(crate) fn cancel_lists(&self) {
        self.lists.retain(|_| false);
    }

    /// Cancels the in-flight Status requests to `url`.
    pub(crate) fn cancel_status(&self, url: &str) {
        self.statuses.retain(|other| other != url);
    }

    /// Cancels all in-flight Status requests.
    pub(crate) fn cancel_statuses(&self) {
        self.statuses.retain(|_| false);
    }

    /// Drops the connections and requests of all endpoints for which `keep` returns false.
    pub(crate) fn retain(&self, keep: impl Fn(&str) -> bool) {
        self.etcd.retain(&keep);
        self.statuses.retain(&keep);
        self.lists.retain(&keep);
    }
}
