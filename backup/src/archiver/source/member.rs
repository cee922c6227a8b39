//! A connection to one member. Every request requires a leader, and every answer must have the cluster ID of the first.

use std::time::Duration;

use muster_api::HexId;
use muster_etcd::{Connector, Failure, within};
use prost::Message;
use tokio::time::timeout;
use tonic::{Status, Streaming};
use url::Url;

use super::rpc::{
    HashResponse, LeaseResponse, NumberRequest, PlainResponse, RangeRequest, Response, WatchCreateRequest,
    WatchRequest, WatchResponse,
};
use crate::etcd::{self, LiveMember};
use crate::formats::segment::Checkpoint;

/// The timeout of a request. A member that takes longer is lagging or partitioned.
const TIMEOUT: Duration = Duration::from_secs(3);
/// As the key and the end of a range: all keys. Alone: the lowest key.
const ALL: [u8; 1] = [0];

/// A failed request.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub(crate) struct EtcdFailure(pub(crate) String);

/// A member that has answered.
#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) url: Url,
    pub(crate) cluster: HexId,
    live: LiveMember,
}

impl AsRef<LiveMember> for Member {
    fn as_ref(&self) -> &LiveMember {
        &self.live
    }
}

impl std::fmt::Debug for Member {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.url)
    }
}

impl Member {
    /// Connects, and asks for the member's status.
    pub(super) async fn connect(url: &Url, connector: &Connector) -> Result<Self, EtcdFailure> {
        let answer = timeout(TIMEOUT, etcd::ask(url.as_str(), connector)).await;
        let answer = answer.unwrap_or_else(|_| Err(format!("{url}: timed out after {} s", TIMEOUT.as_secs())));
        let live = answer.map_err(EtcdFailure)?;
        let member = Self {
            url: url.clone(),
            cluster: live.status.cluster,
            live,
        };
        if member.live.status.is_corrupt() {
            return Err(member.failure("the member has a CORRUPT alarm"));
        }
        Ok(member)
    }

    /// Its etcd version, which changes only with a restart.
    pub(crate) fn version(&self) -> &str {
        &self.live.status.version
    }

    /// Whether it was the leader when it was connected.
    pub(super) fn leads(&self) -> bool {
        self.live.status.leads
    }

    /// The cluster's revision, from a linearizable read. A lagging member responds late or never, but not with a lower
    /// revision.
    pub(super) async fn revision(&self) -> Result<i64, EtcdFailure> {
        Ok(self.range(0).await?.header().revision)
    }

    /// Whether this member has compacted a later revision than this one.
    pub(super) async fn has_compacted(&self, revision: i64) -> Result<bool, EtcdFailure> {
        match self.range(revision).await {
            Ok(_) => Ok(false),
            Err(failure) if failure.0.ends_with("required revision has been compacted") => Ok(true),
            Err(failure) => Err(failure),
        }
    }

    /// The revision of the last compaction, if it is later than `known`.
    pub(super) async fn compaction_after(&self, known: i64) -> Result<Option<i64>, EtcdFailure> {
        if !self.has_compacted(known).await? {
            return Ok(None);
        }
        // Only the refusal of a watch names the revision.
        let mut watch = self.watch(known).await?;
        loop {
            let response = self.in_time(async { Ok(watch.message().await?) }).await?;
            let response = self.checked(response.ok_or_else(|| self.failure("the watch was closed"))?)?;
            if response.canceled || !response.events.is_empty() {
                return Ok(Some(response.compact_revision).filter(|revision| *revision > known));
            }
        }
    }

    /// `HashKV`. Unless [`Self::has_compacted`] the revision, etcd may read its whole database for it, and blocks writes meanwhile.
    pub(super) async fn hash(&self, revision: i64) -> Result<Checkpoint, EtcdFailure> {
        let request = NumberRequest { number: revision };
        let answer: HashResponse = self.call("/etcdserverpb.Maintenance/HashKV", request).await?;
        Ok(Checkpoint {
            revision,
            compact_revision: answer.compact_revision,
            hash: answer.hash,
        })
    }

    /// The granted TTL of a lease in seconds; none if the lease is gone.
    pub(super) async fn granted_ttl(&self, lease: i64) -> Result<Option<i64>, EtcdFailure> {
        let request = NumberRequest { number: lease };
        let answer: LeaseResponse = self.call("/etcdserverpb.Lease/LeaseTimeToLive", request).await?;
        Ok(Some(answer.granted_ttl).filter(|ttl| *ttl > 0))
    }

    /// The revision of users and roles; none if authentication is disabled.
    ///
    /// `AuthStatus` adds a raft entry, so it is not sent while authentication `was_disabled` and still is. A login without a name
    /// shows that. If it has been enabled, etcd logs that one login as failed.
    pub(crate) async fn auth_revision(&self, was_disabled: bool) -> Result<Option<u64>, EtcdFailure> {
        if was_disabled {
            let login: Result<PlainResponse, _> = self.call("/etcdserverpb.Auth/Authenticate", ()).await;
            if login.is_err_and(|failure| failure.0.ends_with("authentication is not enabled")) {
                return Ok(None);
            }
        }
        let Some(auth) = self.in_time(self.live.connection.auth_revision()).await? else {
            return Ok(None);
        };
        self.check_cluster(auth.cluster)?;
        Ok(Some(auth.revision))
    }

    /// Watches all keys from a revision on. The responses have yet to be [`Self::checked`].
    pub(super) async fn watch(&self, start_revision: i64) -> Result<Streaming<WatchResponse>, EtcdFailure> {
        let create = Some(WatchCreateRequest {
            key: ALL.to_vec(),
            range_end: ALL.to_vec(),
            start_revision,
            fragment: true,
        });
        let opened = self
            .live
            .connection
            .stream("/etcdserverpb.Watch/Watch", WatchRequest { create });
        self.in_time(opened).await
    }

    /// Rejects a response from another cluster: a channel reconnects automatically, and an address can be reassigned.
    pub(super) fn checked<A: Response>(&self, answer: A) -> Result<A, EtcdFailure> {
        self.check_cluster(answer.header().cluster_id)?;
        Ok(answer)
    }

    fn check_cluster(&self, id: u64) -> Result<(), EtcdFailure> {
        match HexId(id) {
            id if id == self.cluster => Ok(()),
            id => Err(self.failure(format_args!("the cluster ID changed from {} to {id}", self.cluster))),
        }
    }

    pub(super) fn failure(&self, why: impl std::fmt::Display) -> EtcdFailure {
        EtcdFailure(format!("{}: {why}", self.url))
    }

    pub(super) fn refusal(&self, status: Status) -> EtcdFailure {
        self.failure(Failure::from(status))
    }

    /// Reads at a revision, or linearizably for 0.
    async fn range(&self, revision: i64) -> Result<PlainResponse, EtcdFailure> {
        let request = RangeRequest {
            key: ALL.to_vec(),
            revision,
            serializable: revision > 0,
            count_only: true,
        };
        self.call("/etcdserverpb.KV/Range", request).await
    }

    async fn call<A: Response>(
        &self,
        path: &'static str,
        request: impl Message + Clone + 'static,
    ) -> Result<A, EtcdFailure> {
        self.checked(self.in_time(self.live.connection.call(path, request)).await?)
    }

    async fn in_time<T>(&self, request: impl Future<Output = Result<T, Failure>>) -> Result<T, EtcdFailure> {
        let answer = within(TIMEOUT, request).await;
        answer.map_err(|failure| EtcdFailure(etcd::explain(self.url.as_str(), &self.live.connection, &failure)))
    }
}
