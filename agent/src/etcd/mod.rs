//! The agent's etcd client. Each request goes to a single endpoint and has a deadline.

mod answer_kinds;
pub(crate) mod auth_store;
pub(crate) mod authentication;
mod changes;
pub(crate) mod corruption;
mod data_hash;
mod defragmentation;
mod dialer;
mod exit_reason;
#[cfg(test)]
pub(crate) mod mock_etcd;
mod peer_port;
mod pending;
mod quota;
mod request_limits;
mod requests;
mod stored;
mod version;
mod voter;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use etcd_client::{AlarmAction, AlarmType, Client, DowngradeOptions, GetOptions, StatusResponse};
use muster_api::protocol::names::Names;
use muster_api::values::version::MinorVersion;
use muster_etcd::{Connection, Connector};
pub(crate) use muster_etcd::{Failure, Session};
use muster_membership::leader_change::RaftStatus;
use muster_membership::{ClusterId, EtcdStatus, Identity, Member, MemberId, MemberList, Seat};
use prometheus_client::metrics::counter::Counter;

use crate::net::request_counts::RequestCounts;
use crate::pod::certificates::Certificates;
use crate::process::runtime::lock;
use dialer::Dialer;
pub(crate) use exit_reason::{exit_reason, is_disk_full};
pub(crate) use peer_port::{PeerAccess, PeerPort};
pub(crate) use quota::{DatabaseUsage, ListedMember};
pub(crate) use requests::PendingRequests;
pub(crate) use stored::{has_no_leader, stored_list};
pub(crate) use version::EtcdVersion;
pub(crate) use voter::Voter;

/// The timeout for reading an endpoint's local member list.
pub(crate) const LIST_TIMEOUT: Duration = Duration::from_millis(500);

/// The timeout for alarm requests, which wait for a quorum to sync to disk.
const ALARMS_TIMEOUT: Duration = Duration::from_secs(5);

/// The timeout for enabling or cancelling a downgrade, which also goes through Raft.
const DOWNGRADE_TIMEOUT: Duration = Duration::from_secs(5);

/// One connection per endpoint URL. A client with several endpoints would load-balance across them.
#[derive(Clone)]
pub(crate) struct Etcd {
    connections: Arc<Mutex<BTreeMap<String, Connection>>>,
    dialer: Arc<Dialer>,
    connector: Connector,
    /// Requests by `result`: ok, or the kind of the failure.
    pub(crate) counts: RequestCounts,
    /// Counts responses that arrived after the poll that requested them.
    pub(crate) late_responses: Counter,
}

impl Default for Etcd {
    fn default() -> Self {
        Self::new(Certificates::default())
    }
}

impl std::fmt::Debug for Etcd {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Etcd")
    }
}

/// Drops the connection of a request that is cancelled. Only a request drives a handshake, and one that stays unfinished keeps
/// that etcd from closing any connection when it stops, for up to 2 min (`serveWG` in grpc-go's `server.go`).
struct Unfinished<'a> {
    etcd: &'a Etcd,
    url: &'a str,
}

impl Drop for Unfinished<'_> {
    fn drop(&mut self) {
        lock(&self.etcd.connections).remove(self.url);
    }
}

/// A member's Status response.
#[derive(Debug, Clone)]
pub(crate) struct MemberStatus {
    pub(crate) status: EtcdStatus,
    pub(crate) release: EtcdVersion,
    pub(crate) usage: DatabaseUsage,
}

impl Etcd {
    /// Creates a client that connects on first use.
    pub(crate) fn new(certificates: Certificates) -> Self {
        let dialer = Arc::new(Dialer::new(certificates));
        Self {
            connections: Arc::default(),
            connector: Connector::new(dialer.clone(), None),
            dialer,
            counts: RequestCounts::default(),
            late_responses: Counter::default(),
        }
    }

    /// Logs in with the password in `file`, if any, whenever a request fails with an auth error.
    pub(crate) fn with_password(self, file: Option<PathBuf>) -> Self {
        let connector = Connector::new(self.dialer.clone(), file);
        Self { connector, ..self }
    }

    pub(crate) fn session(&self) -> Option<&Session> {
        self.connector.session()
    }

    async fn connection(&self, url: &str) -> Result<Connection, Failure> {
        let known = lock(&self.connections).get(url).cloned();
        if let Some(connection) = known {
            return Ok(connection);
        }
        let connection = self.connector.connect(url).await?;
        lock(&self.connections).insert(url.to_owned(), connection.clone());
        Ok(connection)
    }

    /// Sets the client URLs of the external members.
    pub(crate) fn set_external_urls(&self, urls: &[String]) {
        urls.clone_into(&mut lock(&self.dialer.elsewhere));
    }

    /// The client URLs of the external members.
    pub(crate) fn elsewhere(&self) -> Vec<String> {
        lock(&self.dialer.elsewhere).clone()
    }

    /// Drops the connection to `url`, so that the next request reconnects.
    pub(crate) fn disconnect(&self, url: &str) {
        lock(&self.connections).remove(url);
        if let Some(session) = self.session() {
            session.suspect(url);
        }
    }

    /// Drops the connections to all endpoints for which `keep` returns false.
    pub(crate) fn retain(&self, keep: impl Fn(&str) -> bool) {
        lock(&self.connections).retain(|url, _| keep(url));
        if let Some(session) = self.session() {
            session.retain(keep);
        }
    }

    /// Sends one request to `url`. A connection that gives no response is not reused.
    async fn ask<T, F>(
        &self,
        url: &str,
        deadline: Duration,
        request: impl FnOnce(Client) -> F + Clone,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        self.send(url, deadline, |connection| async move { connection.ask(request).await })
            .await
    }

    /// Like [`Self::ask`], for any request of a connection.
    async fn send<T, F>(
        &self,
        url: &str,
        deadline: Duration,
        request: impl FnOnce(Connection) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let work = async { request(self.connection(url).await?).await };
        let unfinished = Unfinished { etcd: self, url };
        // The future is large, and each caller's future would otherwise contain it.
        let answer = tokio::time::timeout(deadline, Box::pin(work)).await;
        std::mem::forget(unfinished);
        let kind = match &answer {
            Ok(Ok(_)) => "ok",
            Ok(Err(failure)) => answer_kinds::kind(failure),
            Err(_) => "timeout",
        };
        self.counts.count("result", kind);
        let result = answer.unwrap_or_else(|_| {
            Err(Failure::Unknown(format!(
                "no response from {url} within {:.1} s",
                deadline.as_secs_f64()
            )))
        });
        self.disconnect_on_failure(url, &result);
        result
    }

    /// Drops the connection after an unknown outcome or an auth error. The next connection loads the current
    /// certificates, and uses TLS if that has been enabled since.
    fn disconnect_on_failure<T>(&self, url: &str, result: &Result<T, Failure>) {
        if let Err(failure) = result
            && (matches!(failure, Failure::Unknown(_)) || failure.is_auth_error())
        {
            self.disconnect(url);
        }
    }

    async fn read_status(&self, url: &str, within: Duration) -> Result<(EtcdStatus, StatusResponse), Failure> {
        let answer = self
            .ask(url, within, |mut client| async move { client.status().await })
            .await?;
        let header = answer
            .header()
            .ok_or_else(|| Failure::Unknown("the response has no header".into()))?;
        let status = EtcdStatus {
            identity: Identity {
                member: MemberId(header.member_id()),
                cluster: ClusterId(header.cluster_id()),
            },
            leader: Some(answer.leader()).filter(|id| *id != 0).map(MemberId),
            learner: answer.is_learner(),
            applied: answer.raft_applied_index(),
        };
        Ok((status, answer))
    }

    /// Reads raft's part of `Status`.
    ///
    /// # Errors
    /// There is no response.
    pub(crate) async fn raft_status(&self, url: &str, within: Duration) -> Result<RaftStatus, Failure> {
        let (status, answer) = self.read_status(url, within).await?;
        Ok(RaftStatus {
            status,
            term: answer.raft_term(),
            committed: answer.raft_index(),
            version: MinorVersion::of(answer.version()).map(|it| (it.0, it.1)),
        })
    }

    /// Reads `Status`.
    ///
    /// # Errors
    /// There is no response.
    pub(crate) async fn status(&self, url: &str, within: Duration) -> Result<MemberStatus, Failure> {
        let (status, answer) = self.read_status(url, within).await?;
        Ok(MemberStatus {
            status,
            release: EtcdVersion {
                version: answer.version().to_owned(),
                storage: MinorVersion::of(answer.storage_version()),
                downgrade_target: (answer.downgrade_info())
                    .filter(|info| info.enabled())
                    .and_then(|info| MinorVersion::of(info.target_version())),
            },
            usage: DatabaseUsage::of(&answer),
        })
    }

    /// Lists the alarms. etcd appends a Raft entry for this request.
    ///
    /// # Errors
    /// etcd does not respond, has no leader, or is a learner.
    pub(crate) async fn alarms(&self, url: &str) -> Result<(), Failure> {
        let list = |mut client: Client| async move { client.alarm(AlarmAction::Get, AlarmType::None, None).await };
        self.ask(url, ALARMS_TIMEOUT, list).await.map(drop)
    }

    /// Enables a downgrade to the minor version `to`, which makes the data readable by that version. `None` cancels it.
    ///
    /// # Errors
    /// etcd does not respond or has no leader, or `to` is not exactly one minor version below the cluster version.
    pub(crate) async fn downgrade(&self, url: &str, to: Option<MinorVersion>) -> Result<(), Failure> {
        let options = to.map_or(DowngradeOptions::Cancel, |to| DowngradeOptions::Enable(to.to_string()));
        let ask = |client: Client| async move { client.maintenance_client().downgrade(options).await };
        self.ask(url, DOWNGRADE_TIMEOUT, ask).await.map(drop)
    }

    async fn member_list(&self, url: &str, within: Duration) -> Result<etcd_client::MemberListResponse, Failure> {
        let list = |mut client: Client| async move { client.member_list().await };
        self.ask(url, within, list).await
    }

    /// Reads this endpoint's local member list, which may be stale.
    ///
    /// # Errors
    /// etcd does not respond, or is a learner, which does not serve this request.
    pub(crate) async fn list(&self, url: &str, names: &Names) -> Result<MemberList, Failure> {
        let list = self.member_list(url, LIST_TIMEOUT).await?;
        let cluster = list.header().map_or(0, etcd_client::ResponseHeader::cluster_id);
        let members = list.members().iter();
        let members = members.map(|m| {
            member(
                m.id(),
                m.name().to_owned(),
                m.peer_urls().to_vec(),
                m.is_learner(),
                names,
            )
        });
        Ok(MemberList {
            cluster: ClusterId(cluster),
            members: members.collect(),
        })
    }

    /// Makes a linearizable read and then lists the members on the same endpoint, so the list is at least as new as
    /// this call. The client library's `MemberList` is never linearizable. The timeouts are `within` for the read and
    /// [`LIST_TIMEOUT`] for the list.
    ///
    /// # Errors
    /// etcd does not respond, has no quorum, or is a learner.
    pub(crate) async fn fenced_list(&self, url: &str, names: &Names, within: Duration) -> Result<MemberList, Failure> {
        let options = GetOptions::new().with_keys_only().with_limit(1);
        let fence = self
            .ask(url, within, |mut client| async move {
                client.get("\0", Some(options)).await
            })
            .await?;
        let fenced = fence.header().map_or(0, etcd_client::ResponseHeader::cluster_id);
        let list = self.list(url, names).await?;
        if list.cluster.0 != fenced {
            return Err(Failure::Unknown(format!(
                "the cluster ID of {url} changed during the request"
            )));
        }
        Ok(list)
    }
}

/// Builds a member list entry, deriving the seat from the peer URL.
fn member(id: u64, name: String, peer_urls: Vec<String>, learner: bool, names: &Names) -> (MemberId, Member) {
    let member = Member {
        seat: peer_urls.iter().find_map(|url| names.seat_of_peer_url(url)).map(Seat),
        name,
        peer_urls,
        learner,
    };
    (MemberId(id), member)
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;
    use tokio::net::TcpListener;
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn a_cancelled_request_leaves_no_connection_behind() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (etcd, url) = (Etcd::default(), format!("http://{}", listener.local_addr().unwrap()));
        let mut connection = tokio::select! {
            accepted = listener.accept() => accepted.unwrap().0,
            result = etcd.status(&url, Duration::from_secs(60)) => panic!("{result:?}"),
        };
        let closed = timeout(Duration::from_secs(30), connection.read_to_end(&mut Vec::new())).await;
        assert!(closed.is_ok(), "the connection stays open");
    }
}
