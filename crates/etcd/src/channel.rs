//! A gRPC channel to one member that sends a login token with each request.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use etcd_client::Channel;
use futures::future::BoxFuture;
use hyper::header::HeaderValue;
use hyper::http::uri::PathAndQuery;
use prost::Message;
use tonic::Request;
use tonic::client::Grpc;
use tonic::transport::Endpoint;
use tonic_prost::ProstCodec;
use tower::ServiceExt as _;
use tower::util::BoxCloneSyncService;

use crate::failure::Failure;

/// The maximum size of a response that the client library does not read. etcd splits a watch's fragments at `--max-request-bytes`, which
/// may exceed gRPC's default limit.
const LARGEST_MESSAGE: usize = 1 << 30;

/// How a program reaches the members. It is asked for each new connection, so that renewed certificates take effect.
pub trait Dial: Send + Sync {
    /// The settings of a connection to the member with this client URL.
    fn endpoint<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Result<Endpoint, Failure>>;
}

/// The token that a channel sends, if any. It can change while the channel is open.
pub(crate) type TokenSlot = Arc<Mutex<Option<HeaderValue>>>;

/// Locks a mutex. It cannot be poisoned in a release, because a panic aborts the process.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Opens a channel, which connects on first use.
pub(crate) async fn open(dial: &dyn Dial, url: &str, token: TokenSlot) -> Result<Channel, Failure> {
    let channel = dial.endpoint(url).await?.connect_lazy();
    let channel = channel.map_request(move |mut request: hyper::Request<tonic::body::Body>| {
        if let Some(value) = lock(&token).clone() {
            request.headers_mut().insert("token", value);
        }
        request
    });
    Ok(Channel::Custom(BoxCloneSyncService::new(
        channel.map_err(tower::BoxError::from),
    )))
}

/// A token as a header that is never logged.
pub(crate) fn header(token: &str) -> Result<HeaderValue, Failure> {
    let mut value = HeaderValue::try_from(token).map_err(|error| Failure::caused_by(&error))?;
    value.set_sensitive(true);
    Ok(value)
}

/// A client for one request that the client library lacks.
pub(crate) async fn grpc(channel: &Channel) -> Result<Grpc<Channel>, Failure> {
    let mut grpc = Grpc::new(channel.clone()).max_decoding_message_size(LARGEST_MESSAGE);
    grpc.ready().await.map_err(|error| Failure::caused_by(&*error))?;
    Ok(grpc)
}

/// Sends such a request.
pub(crate) async fn unary<Q, A>(channel: &Channel, path: &'static str, request: Request<Q>) -> Result<A, Failure>
where
    Q: Message + 'static,
    A: Message + Default + 'static,
{
    let path = PathAndQuery::from_static(path);
    let response = grpc(channel)
        .await?
        .unary(request, path, ProstCodec::<Q, A>::default())
        .await?;
    Ok(response.into_inner())
}
