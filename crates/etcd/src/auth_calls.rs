//! The auth requests that the client library lacks, with the messages of etcd's `rpc.proto`, without the fields that are not used here.

use std::time::Duration;

use etcd_client::Channel;
use hyper::header::HeaderValue;
use prost::Message;
use tonic::Request;

use crate::channel::{header, unary};
use crate::failure::{Failure, within};

/// The timeout of an auth request. Each goes through Raft, and hashing a password takes 0.1 s.
pub const AUTH_TIMEOUT: Duration = Duration::from_secs(10);

/// Identifies the contents of an auth store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AuthRevision {
    /// The ID of the cluster.
    pub cluster: u64,
    /// Each write adds 1 to it.
    pub revision: u64,
}

#[derive(Clone, PartialEq, Message)]
struct Header {
    #[prost(uint64, tag = "1")]
    cluster_id: u64,
}

#[derive(Clone, PartialEq, Message)]
struct StatusResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<Header>,
    #[prost(bool, tag = "2")]
    enabled: bool,
    #[prost(uint64, tag = "3")]
    auth_revision: u64,
}

#[derive(Clone, PartialEq, Message)]
struct ChangePasswordRequest {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "3")]
    hashed_password: String,
}

#[derive(Clone, PartialEq, Message)]
struct LoginRequest {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    password: String,
}

#[derive(Clone, PartialEq, Message)]
struct LoginResponse {
    #[prost(string, tag = "2")]
    token: String,
}

/// Logs in as root, and returns the token.
pub(crate) async fn log_in(channel: &Channel, password: &str) -> Result<HeaderValue, Failure> {
    let request = Request::new(LoginRequest {
        name: "root".to_owned(),
        password: password.to_owned(),
    });
    let response: LoginResponse =
        within(AUTH_TIMEOUT, unary(channel, "/etcdserverpb.Auth/Authenticate", request)).await?;
    header(&response.token)
}

/// The auth store's revision; `None` if authentication is disabled.
pub(crate) async fn revision(channel: &Channel) -> Result<Option<AuthRevision>, Failure> {
    let status: StatusResponse = unary(channel, "/etcdserverpb.Auth/AuthStatus", Request::new(())).await?;
    Ok(status.enabled.then(|| AuthRevision {
        cluster: status.header.map_or(0, |header| header.cluster_id),
        revision: status.auth_revision,
    }))
}

/// Replaces a user's password hash with a bcrypt hash in base64.
pub(crate) async fn set_hash(channel: &Channel, name: &str, hash: &str) -> Result<(), Failure> {
    let request = Request::new(ChangePasswordRequest {
        name: name.to_owned(),
        hashed_password: hash.to_owned(),
    });
    unary(channel, "/etcdserverpb.Auth/UserChangePassword", request).await
}
