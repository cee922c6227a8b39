//! The reads that looks make of etcd, with answers that may come late.

use std::time::{Duration, Instant};

use muster_api::protocol::names::Names;
use muster_membership::MemberList;

use super::pending::{OLDEST, Pending};
use super::{Etcd, Failure, LIST_TIMEOUT, StatusAnswer};

/// Time for a read: it ends by itself, and is counted, before it is too old to be waited for.
const TIMEOUT: Duration = OLDEST.saturating_sub(Duration::from_millis(100));

/// The reads on their way, and the connections that they take.
#[derive(Debug, Default)]
pub(crate) struct PendingRequests {
    etcd: Etcd,
    statuses: Pending<StatusAnswer>,
    lists: Pending<MemberList>,
}

impl PendingRequests {
    /// Requests over the connections of `etcd`.
    pub(crate) fn over(etcd: &Etcd) -> Self {
        Self {
            etcd: etcd.clone(),
            ..Self::default()
        }
    }

    /// Status, and the moment at which it was asked for. It is not waited for once `enough` has come: an etcd that starts takes
    /// connections long before it answers.
    ///
    /// # Errors
    /// No answer, not to an earlier request either.
    pub(crate) async fn status(
        &self,
        url: &str,
        within: Duration,
        enough: impl Future<Output = ()>,
    ) -> Result<(Instant, StatusAnswer), Failure> {
        let (etcd, at) = (self.etcd.clone(), url.to_owned());
        let request = async move { etcd.status(&at, TIMEOUT).await };
        let began = tokio::time::Instant::now().into_std();
        self.settled(
            url,
            began,
            within,
            self.statuses.ask_until(url, within, enough, request).await,
        )
    }

    /// A fenced member list, and the moment at which it was asked for.
    ///
    /// # Errors
    /// No quorum, a learner, or no answer, not to an earlier request either.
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

    /// Gives up the connection to an endpoint that has not answered `within` its time, which may be dead: the next request makes another. Counts
    /// an answer that is to a request from before `began`.
    fn settled<T>(
        &self,
        url: &str,
        began: Instant,
        within: Duration,
        answer: Result<(Instant, T), Failure>,
    ) -> Result<(Instant, T), Failure> {
        match &answer {
            Ok((sent, _)) if *sent < began => _ = self.etcd.late_answers.inc(),
            Err(Failure::Unknown(_)) if tokio::time::Instant::from_std(began).elapsed() >= within => {
                self.etcd.forget(url)
            }
            _ => {}
        }
        answer
    }

    /// Forgets the lists that are on their way.
    pub(crate) fn forget_lists(&self) {
        self.lists.retain(|_| false);
    }

    /// Forgets the statuses that are on their way from `url`.
    pub(crate) fn forget_status(&self, url: &str) {
        self.statuses.retain(|other| other != url);
    }

    /// Forgets the statuses that are on their way from anywhere.
    pub(crate) fn forget_statuses(&self) {
        self.statuses.retain(|_| false);
    }

    /// Forgets the connections and requests of endpoints that `keep` does not name.
    pub(crate) fn retain(&self, keep: impl Fn(&str) -> bool) {
        self.etcd.retain(&keep);
        self.statuses.retain(&keep);
        self.lists.retain(&keep);
    }
}
