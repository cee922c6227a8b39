//! A connection to one member. Every request requires a leader, and every answer must have the cluster ID of the first.

use std::time::Duration;

use futures::{StreamExt as _, stream};
use hyper::http::uri::PathAndQuery;
use muster_api::HexId;
use prost::Message;
use tonic::client::Grpc;
use tonic::metadata::MetadataValue;
use tonic::transport::{Channel, ClientTlsConfig, Endpoint};
use tonic::{Request, Status, Streaming};
use tonic_prost::ProstCodec;
use url::Url;

use super::rpc::{
    AuthStatusResponse, HashResponse, LeaseResponse, NumberRequest, PlainResponse, RangeRequest, Response,
    StatusResponse, WatchCreateRequest, WatchRequest, WatchResponse,
};
use crate::etcd::corrupt_member;
use crate::formats::segment::Checkpoint;

/// The timeout of a request. A member that takes longer is lagging or partitioned.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The HTTP/2 flow-control window of a watch, in bytes.
const STREAM_WINDOW: u32 = 2 << 20;
/// The window of the connection. It is larger, so that an unread watch does not block other responses.
const CONNECTION_WINDOW: u32 = 2 * STREAM_WINDOW;
/// The maximum size of a message. etcd splits fragments at `--max-request-bytes`, which may exceed gRPC's default
/// limit.
const LARGEST_MESSAGE: usize = 1 << 30;
/// As the key and the end of a range: all keys. Alone: the lowest key.
const ALL: [u8; 1] = [0];

/// A failed request.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub(crate) struct EtcdFailure(pub(crate) String);

/// A member that has answered.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) url: Url,
    pub(crate) cluster: HexId,
    /// Its etcd version, which changes only with a restart.
    pub(crate) version: String,
    pub(super) leads: bool,
    channel: Channel,
}

impl Member {
    /// Connects, and asks for the member's status.
    pub(super) async fn connect(url: &Url, tls: Option<ClientTlsConfig>) -> Result<Self, EtcdFailure> {
        let failed = |error: tonic::transport::Error| EtcdFailure(format!("{url}: {}", root_cause(&error)));
        let mut endpoint = Endpoint::from_shared(url.to_string())
            .map_err(failed)?
            .connect_timeout(TIMEOUT)
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW);
        if let Some(tls) = tls.filter(|_| url.scheme() == "https") {
            endpoint = endpoint.tls_config(tls).map_err(failed)?;
        }
        let mut member = Self {
            url: url.clone(),
            cluster: HexId(0),
            version: String::new(),
            leads: false,
            channel: endpoint.connect_lazy(),
        };
        let status: StatusResponse = member.unchecked("/etcdserverpb.Maintenance/Status", ()).await?;
        let header = status.header();
        let mut corrupt = status.errors.iter().filter_map(|alarm| corrupt_member(alarm));
        if corrupt.any(|id| id == header.member_id) {
            return Err(member.failure("the member has a CORRUPT alarm"));
        }
        (member.cluster, member.leads) = (HexId(header.cluster_id), status.leader == header.member_id);
        member.version.clone_from(&status.version);
        Ok(member)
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
            let response = self.in_time(watch.message()).await?;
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
        let status: AuthStatusResponse = self.call("/etcdserverpb.Auth/AuthStatus", ()).await?;
        Ok(status.enabled.then_some(status.auth_revision))
    }

    /// Watches all keys from a revision on. The responses have yet to be [`Self::checked`].
    pub(super) async fn watch(&self, start_revision: i64) -> Result<Streaming<WatchResponse>, EtcdFailure> {
        let create = Some(WatchCreateRequest {
            key: ALL.to_vec(),
            range_end: ALL.to_vec(),
            start_revision,
            fragment: true,
        });
        let requests = stream::iter([WatchRequest { create }]).chain(stream::pending());
        let path = PathAndQuery::from_static("/etcdserverpb.Watch/Watch");
        let opened = async {
            let (mut grpc, codec) = (self.grpc().await?, ProstCodec::<WatchRequest, WatchResponse>::default());
            grpc.streaming(with_leader(requests), path, codec).await
        };
        Ok(self.in_time(opened).await?.into_inner())
    }

    /// Rejects a response from another cluster: a channel reconnects automatically, and an address can be reassigned.
    pub(super) fn checked<A: Response>(&self, answer: A) -> Result<A, EtcdFailure> {
        match HexId(answer.header().cluster_id) {
            id if id == self.cluster => Ok(answer),
            id => Err(self.failure(format_args!("the cluster ID changed from {} to {id}", self.cluster))),
        }
    }

    pub(super) fn failure(&self, why: impl std::fmt::Display) -> EtcdFailure {
        EtcdFailure(format!("{}: {why}", self.url))
    }

    pub(super) fn refusal(&self, status: &Status) -> EtcdFailure {
        let cause = std::error::Error::source(status).map(root_cause);
        self.failure(cause.as_deref().unwrap_or(status.message()))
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

    async fn call<A: Response>(&self, path: &'static str, request: impl Message + 'static) -> Result<A, EtcdFailure> {
        self.checked(self.unchecked(path, request).await?)
    }

    async fn unchecked<Q, A>(&self, path: &'static str, request: Q) -> Result<A, EtcdFailure>
    where
        Q: Message + 'static,
        A: Response,
    {
        let answer = async {
            let (path, codec) = (PathAndQuery::from_static(path), ProstCodec::<Q, A>::default());
            self.grpc().await?.unary(with_leader(request), path, codec).await
        };
        Ok(self.in_time(answer).await?.into_inner())
    }

    async fn grpc(&self) -> Result<Grpc<Channel>, Status> {
        let mut grpc = Grpc::new(self.channel.clone()).max_decoding_message_size(LARGEST_MESSAGE);
        grpc.ready().await.map_err(|error| Status::from_error(error.into()))?;
        Ok(grpc)
    }

    async fn in_time<T>(&self, request: impl Future<Output = Result<T, Status>>) -> Result<T, EtcdFailure> {
        match tokio::time::timeout(TIMEOUT, request).await {
            Ok(answer) => answer.map_err(|status| self.refusal(&status)),
            Err(_) => Err(self.failure(format_args!("no response within {} s", TIMEOUT.as_secs()))),
        }
    }
}

/// Requires a leader. A member without one rejects the request, or closes the watch.
fn with_leader<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    let metadata = request.metadata_mut();
    metadata.insert("hasleader", MetadataValue::from_static("true"));
    request
}

/// The innermost error: the outer ones say only "transport error".
fn root_cause(mut error: &(dyn std::error::Error + 'static)) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}
