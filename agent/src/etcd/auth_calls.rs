//! Auth RPCs that the client library lacks: `AuthStatus`, `UserChangePassword` with a hash, a login that returns its
//! token, and requests with a token that did not come from a login.

use std::sync::Mutex;
use std::time::Duration;

use hyper::http::uri::PathAndQuery;
use prost::Message;
use tonic::client::Grpc;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

use super::{Failure, failure};
use crate::pod::certificates::Certificates;
use crate::process::runtime::lock;

/// The timeout of each request. Each goes through Raft, and hashing a password takes 0.1 s.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// Identifies the contents of an auth store. Each write adds 1 to the revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AuthRevision {
    pub(crate) cluster: u64,
    pub(crate) revision: u64,
}

/// The messages of etcd's `rpc.proto`, without the fields that are not used here.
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
    #[prost(string, tag = "2")]
    password: String,
    #[prost(string, tag = "3")]
    hashed_password: String,
}

#[derive(Clone, PartialEq, Message)]
struct UserAddRequest {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(message, optional, tag = "3")]
    options: Option<UserAddOptions>,
}

#[derive(Clone, PartialEq, Message)]
struct UserAddOptions {
    #[prost(bool, tag = "1")]
    no_password: bool,
}

#[derive(Clone, PartialEq, Message)]
struct GrantRoleRequest {
    #[prost(string, tag = "1")]
    user: String,
    #[prost(string, tag = "2")]
    role: String,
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

/// A connection to one endpoint, opened on first use.
#[derive(Debug)]
pub(super) struct AuthCalls {
    url: String,
    certificates: Certificates,
    channel: Mutex<Option<Channel>>,
    /// A token that identifies the user instead of the client certificate.
    token: Option<String>,
}

impl AuthCalls {
    pub(super) fn new(url: String, certificates: Certificates) -> Self {
        Self {
            url,
            certificates,
            channel: Mutex::default(),
            token: None,
        }
    }

    pub(super) fn with_token(self, token: String) -> Self {
        let token = Some(token);
        Self { token, ..self }
    }

    /// Logs in, and returns the token.
    pub(super) async fn log_in(&self, name: &str, password: &str) -> Result<String, Failure> {
        let (name, password) = (name.to_owned(), password.to_owned());
        let response: LoginResponse = self
            .call("/etcdserverpb.Auth/Authenticate", LoginRequest { name, password })
            .await?;
        Ok(response.token)
    }

    /// The auth store's revision; `None` if authentication is disabled.
    pub(super) async fn revision(&self) -> Result<Option<AuthRevision>, Failure> {
        let status: StatusResponse = self.call("/etcdserverpb.Auth/AuthStatus", ()).await?;
        Ok(status.enabled.then(|| AuthRevision {
            cluster: status.header.map_or(0, |header| header.cluster_id),
            revision: status.auth_revision,
        }))
    }

    /// Replaces a user's password hash with a bcrypt hash in base64.
    pub(super) async fn set_hash(&self, name: &str, hashed_password: String) -> Result<(), Failure> {
        let name = name.to_owned();
        let request = ChangePasswordRequest {
            name,
            hashed_password,
            ..Default::default()
        };
        self.call("/etcdserverpb.Auth/UserChangePassword", request).await
    }

    /// Replaces a user's password.
    pub(super) async fn set_password(&self, name: &str, password: &str) -> Result<(), Failure> {
        let request = ChangePasswordRequest {
            name: name.to_owned(),
            password: password.to_owned(),
            ..Default::default()
        };
        self.call("/etcdserverpb.Auth/UserChangePassword", request).await
    }

    /// Adds a user without a password.
    pub(super) async fn add_user(&self, name: &str) -> Result<(), Failure> {
        let (name, options) = (name.to_owned(), Some(UserAddOptions { no_password: true }));
        let request = UserAddRequest { name, options };
        self.call("/etcdserverpb.Auth/UserAdd", request).await
    }

    pub(super) async fn grant_role(&self, user: &str, role: &str) -> Result<(), Failure> {
        let (user, role) = (user.to_owned(), role.to_owned());
        let request = GrantRoleRequest { user, role };
        self.call("/etcdserverpb.Auth/UserGrantRole", request).await
    }

    /// Closes the connection. The next request opens one with the current certificates.
    pub(super) fn close(&self) {
        *lock(&self.channel) = None;
    }

    async fn call<Q, A>(&self, path: &'static str, request: Q) -> Result<A, Failure>
    where
        Q: Message + 'static,
        A: Message + Default + 'static,
    {
        let work = async {
            let mut grpc = Grpc::new(self.channel()?);
            grpc.ready().await.map_err(unknown)?;
            let (mut request, path) = (tonic::Request::new(request), PathAndQuery::from_static(path));
            if let Some(token) = &self.token {
                request.metadata_mut().insert("token", token.parse().map_err(unknown)?);
            }
            let response = grpc.unary(request, path, ProstCodec::<Q, A>::default()).await;
            let response = response.map_err(|status| failure(&status.into()))?;
            Ok(response.into_inner())
        };
        within(&self.url, work).await.inspect_err(|_| self.close())
    }

    fn channel(&self) -> Result<Channel, Failure> {
        let mut known = lock(&self.channel);
        if let Some(channel) = known.as_ref() {
            return Ok(channel.clone());
        }
        let mut endpoint = Endpoint::from_shared(self.url.clone()).map_err(unknown)?;
        if let Some(tls) = self.certificates.of_etcd_client(None).map_err(unknown)? {
            endpoint = endpoint.tls_config(tls).map_err(unknown)?;
        }
        Ok(known
            .insert(endpoint.connect_timeout(Duration::from_secs(1)).connect_lazy())
            .clone())
    }
}

/// Applies [`TIMEOUT`] to a request to `url`.
pub(super) async fn within<T>(url: &str, work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let silent = |_| unknown(format!("no response from {url} within {} s", TIMEOUT.as_secs()));
    tokio::time::timeout(TIMEOUT, work).await.map_err(silent)?
}

fn unknown(error: impl ToString) -> Failure {
    Failure::Unknown(error.to_string())
}
