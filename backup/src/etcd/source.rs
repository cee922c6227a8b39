//! Chooses the member to take a snapshot from.

use std::cmp::Reverse;
use std::time::Duration;

use etcd_client::Client;
use futures::future::join_all;
use muster_api::values::password::WRONG_PASSWORD;
use muster_api::{HexId, Reason};
use muster_etcd::{Alarm, CORRUPT, Connection, Connector, Failure, within};
use muster_membership::{ClusterId, MemberId};
use url::Url;

use super::dialer::connector;
use crate::cli::CertificateArguments;
use crate::error::BackupError;

/// Timeout for a member's Status. A member that takes longer is not a good source.
const STATUS: Duration = Duration::from_secs(5);

/// A member that responds.
#[derive(Clone)]
pub(crate) struct LiveMember {
    pub(crate) url: String,
    pub(crate) connection: Connection,
    pub(crate) status: SourceStatus,
}

/// The relevant fields of a member's Status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SourceStatus {
    pub(crate) cluster: HexId,
    pub(crate) version: String,
    /// Bytes of the database.
    pub(crate) size: u64,
    applied: u64,
    pub(crate) leads: bool,
    learner: bool,
    id: u64,
    /// The members for which etcd has raised the alarm `CORRUPT`.
    corrupt: Vec<u64>,
}

impl SourceStatus {
    /// Whether etcd has raised the alarm `CORRUPT` for this member.
    pub(crate) fn is_corrupt(&self) -> bool {
        self.corrupt.contains(&self.id)
    }

    /// The sort key among candidates; the lowest wins. A learner may not have all the data yet, and the leader is busy.
    /// Among the others, the one with the highest applied index lags least.
    fn place(&self) -> (bool, bool, Reverse<u64>) {
        (self.learner, self.leads, Reverse(self.applied))
    }
}

impl muster_compare::Member for LiveMember {
    fn identity(&self) -> muster_membership::Identity {
        muster_membership::Identity {
            member: MemberId(self.status.id),
            cluster: ClusterId(self.status.cluster.0),
        }
    }

    async fn ask<T: Send, F>(
        &self,
        limit: Duration,
        request: impl FnOnce(Client) -> F + Clone + Send + Sync,
    ) -> Result<T, String>
    where
        F: Future<Output = Result<T, etcd_client::Error>> + Send,
    {
        let answer = within(limit, self.connection.ask(request)).await;
        answer.map_err(|failure| explain(&self.url, &self.connection, &failure))
    }
}

impl AsRef<Self> for LiveMember {
    fn as_ref(&self) -> &Self {
        self
    }
}

impl LiveMember {
    /// The revision from a linearizable read, which a lagging or partitioned member does not answer.
    pub(super) async fn confirmed_revision(&self) -> Option<i64> {
        muster_compare::revision(self).await.ok()
    }

    /// The member's local revision.
    ///
    /// # Errors
    /// The member no longer responds.
    pub(super) async fn own_revision(&self) -> Result<i64, BackupError> {
        let status = read_status(&self.connection).await;
        let header = status.ok().and_then(|mut status| status.take_header());
        header
            .map(|header| header.revision())
            .ok_or_else(|| BackupError::new(Reason::NoMemberAnswers, format!("{} stopped responding", self.url)))
    }
}

/// The member to take the snapshot from, and the other members that respond.
pub(crate) struct SourceChoice {
    pub(crate) source: LiveMember,
    pub(crate) others: Vec<LiveMember>,
    pub(crate) revision: i64,
    /// False without a quorum: the last writes may be missing.
    pub(crate) is_current: bool,
}

/// Chooses the first of the members from [`find`] that has all writes. Without a quorum, no member can confirm that. The member with the
/// highest applied index is then chosen, even a former leader, because saving its data matters all the more.
///
/// # Errors
/// That member stops responding.
pub(crate) async fn choose(mut members: Vec<LiveMember>) -> Result<SourceChoice, BackupError> {
    let revisions = join_all(members.iter().map(LiveMember::confirmed_revision)).await;
    let confirmed = revisions
        .iter()
        .enumerate()
        .find_map(|(at, revision)| Some((at, (*revision)?)));
    if let Some((at, revision)) = confirmed {
        let source = members.remove(at);
        return Ok(SourceChoice {
            source,
            others: members,
            revision,
            is_current: true,
        });
    }
    members.sort_by_key(|member| (member.status.learner, Reverse(member.status.applied)));
    let source = members.remove(0);
    tracing::warn!(
        "no member serves linearizable reads: using {}, which has the highest applied index; recent writes may be missing",
        source.url
    );
    Ok(SourceChoice {
        revision: source.own_revision().await?,
        source,
        others: members,
        is_current: false,
    })
}

/// Requests the Status of all members, and returns those that respond, the best candidate first.
///
/// # Errors
/// No voter responds, or the certificate cannot be used.
pub(crate) async fn find(
    endpoints: &[Url],
    credentials: &CertificateArguments,
) -> Result<Vec<LiveMember>, BackupError> {
    let connector = connector(credentials)?;
    let asked = endpoints.iter().map(|url| ask(url.as_str(), &connector));
    let mut live = vec![];
    let mut silent = vec![];
    for answer in join_all(asked).await {
        match answer {
            Ok(member) => live.push(member),
            Err(why) => silent.push(why),
        }
    }
    let corrupt: Vec<u64> = live.iter().flat_map(|member| member.status.corrupt.clone()).collect();
    for member in live.extract_if(.., |member| corrupt.contains(&member.status.id)) {
        silent.push(format!("{} has a CORRUPT alarm", member.url));
    }
    live.sort_by_key(|member| member.status.place());
    if live.first().is_none_or(|first| first.status.learner) {
        let message = format!("no voting member is responding: {}", silent.join("; "));
        return Err(BackupError::new(Reason::NoMemberAnswers, message));
    }
    for why in silent {
        tracing::info!("{why}; using the other members");
    }
    Ok(live)
}

/// Requests the Status of the member at a URL.
///
/// # Errors
/// No member responds, for the returned reason.
pub(crate) async fn ask(url: &str, connector: &Connector) -> Result<LiveMember, String> {
    let url = url.trim_end_matches('/').to_owned();
    let connection = connector
        .connect(&url)
        .await
        .map_err(|failure| format!("{url}: {failure}"))?;
    let status = read_status(&connection).await;
    let status = status.map_err(|failure| explain(&url, &connection, &failure))?;
    let corrupt = Alarm::among(status.errors()).filter(|alarm| alarm.kind == CORRUPT);
    let header = status
        .header()
        .ok_or_else(|| format!("{url}: the response has no header"))?;
    let status = SourceStatus {
        cluster: HexId(header.cluster_id()),
        version: status.version().to_owned(),
        size: u64::try_from(status.db_size()).unwrap_or(0),
        applied: status.raft_applied_index(),
        leads: status.leader() == header.member_id(),
        learner: status.is_learner(),
        id: header.member_id(),
        corrupt: corrupt.map(|alarm| alarm.member.0).collect(),
    };
    Ok(LiveMember {
        url,
        connection,
        status,
    })
}

async fn read_status(connection: &Connection) -> Result<etcd_client::StatusResponse, Failure> {
    within(
        STATUS,
        connection.ask(|mut client| async move { client.status().await }),
    )
    .await
}

/// The message about a failed request. After a failed login, etcd would only say that the request has no user.
pub(crate) fn explain(url: &str, connection: &Connection, failure: &Failure) -> String {
    if failure.is_auth_error() && connection.rejects_password() {
        format!("{url}: cannot log in as root: {WRONG_PASSWORD}")
    } else {
        format!("{url}: {failure}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_source_is_the_least_lagging_follower_and_never_a_learner() {
        let status = |applied, leads, learner| SourceStatus {
            cluster: HexId(1),
            version: "3.6.16".to_owned(),
            size: 0,
            applied,
            leads,
            learner,
            corrupt: vec![],
            id: 1,
        };
        let first = |mut members: Vec<SourceStatus>| {
            members.sort_by_key(SourceStatus::place);
            members.first().map(|member| (member.applied, member.leads))
        };
        let (leader, learner) = (status(9, true, false), status(9, false, true));
        let members = vec![
            leader.clone(),
            learner.clone(),
            status(7, false, false),
            status(8, false, false),
        ];
        assert_eq!(first(members), Some((8, false)));
        assert_eq!(first(vec![learner, leader]), Some((9, true)));
    }
}
