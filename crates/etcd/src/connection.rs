//! A connection to one member, which logs in when etcd demands that. Its requests have no timeout.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use etcd_client::{Channel, Client};
use futures::{StreamExt as _, stream};
use hyper::http::uri::PathAndQuery;
use muster_api::values::password::WRONG_PASSWORD;
use prost::Message;
use tonic::metadata::MetadataValue;
use tonic::{Request, Streaming};
use tonic_prost::ProstCodec;

use crate::auth_calls::{self, AuthRevision};
use crate::channel::{self, Dial, TokenSlot, lock};
use crate::failure::Failure;
use crate::session::Session;

/// A program's way to the members, and its password. Clones share their tokens.
#[derive(Clone)]
pub struct Connector {
    dial: Arc<dyn Dial>,
    session: Option<Arc<Session>>,
}

/// The result of logging in as root.
pub enum Login {
    /// The password was accepted. The client sends the token of this login.
    Done(Box<Client>),
    /// Authentication is disabled.
    AuthDisabled,
    /// The password was rejected.
    WrongPassword,
    /// Root has no password, and etcd does not allow adding one. Root can authenticate only by certificate.
    NoPassword,
}

impl Connector {
    /// `password_file` has root's password. It is read for each login.
    pub fn new(dial: Arc<dyn Dial>, password_file: Option<PathBuf>) -> Self {
        let session = password_file.map(|file| Arc::new(Session::new(file, dial.clone())));
        Self { dial, session }
    }

    /// `Some` if the program has root's password.
    pub fn session(&self) -> Option<&Session> {
        self.session.as_deref()
    }

    /// Opens a connection, which connects on first use.
    ///
    /// # Errors
    /// The URL or a certificate cannot be used.
    pub async fn connect(&self, url: &str) -> Result<Connection, Failure> {
        let token = self.session().map(|session| session.slot(url));
        let channel = channel::open(&*self.dial, url, token.unwrap_or_default()).await?;
        Ok(Connection {
            url: url.to_owned(),
            client: Client::from_channel(channel.clone(), None).await?,
            channel,
            session: self.session.clone(),
        })
    }

    /// Opens a client that sends only this token.
    ///
    /// # Errors
    /// The URL, a certificate or the token cannot be used.
    pub async fn with_token(&self, url: &str, token: &str) -> Result<Client, Failure> {
        let token = Arc::new(Mutex::new(Some(channel::header(token)?)));
        let channel = channel::open(&*self.dial, url, token).await?;
        Ok(Client::from_channel(channel, None).await?)
    }

    /// Logs in as root with this password, on a new connection.
    ///
    /// # Errors
    /// The member does not respond, has no quorum, or is a learner.
    pub async fn log_in(&self, url: &str, password: &str) -> Result<Login, Failure> {
        let slot = TokenSlot::default();
        let channel = channel::open(&*self.dial, url, slot.clone()).await?;
        match auth_calls::log_in(&channel, password).await {
            Ok(token) => {
                *lock(&slot) = Some(token);
                Ok(Login::Done(Client::from_channel(channel, None).await?.into()))
            }
            Err(refusal) if refusal.says("authentication is not enabled") => Ok(Login::AuthDisabled),
            Err(refusal) if refusal.says(WRONG_PASSWORD) => Ok(Login::WrongPassword),
            Err(refusal) if refusal.says("no password user") => Ok(Login::NoPassword),
            Err(failure) => Err(failure),
        }
    }
}

/// A connection to one member. Each request fails with etcd's [`Failure`].
#[derive(Clone)]
pub struct Connection {
    url: String,
    client: Client,
    channel: Channel,
    session: Option<Arc<Session>>,
}

impl Connection {
    /// Sends a request with the client library.
    pub async fn ask<T, F>(&self, request: impl FnOnce(Client) -> F + Clone) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, etcd_client::Error>>,
    {
        let client = self.client.clone();
        self.logged_in(move || async move { Ok(request(client).await?) }).await
    }

    /// Sends a request that the client library lacks. A member without a leader rejects it.
    pub async fn call<Q, A>(&self, path: &'static str, request: Q) -> Result<A, Failure>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        self.logged_in(|| channel::unary(&self.channel, path, with_leader(request)))
            .await
    }

    /// Opens a stream with one request, and with the token of the last one. A member without a leader closes it.
    pub async fn stream<Q, A>(&self, path: &'static str, request: Q) -> Result<Streaming<A>, Failure>
    where
        Q: Message + 'static,
        A: Message + Default + 'static,
    {
        let requests = with_leader(stream::iter([request]).chain(stream::pending()));
        let path = PathAndQuery::from_static(path);
        let mut grpc = channel::grpc(&self.channel).await?;
        let opened = grpc.streaming(requests, path, ProstCodec::<Q, A>::default()).await?;
        Ok(opened.into_inner())
    }

    /// The auth store's revision; `None` if authentication is disabled. etcd appends a Raft entry for this request.
    pub async fn auth_revision(&self) -> Result<Option<AuthRevision>, Failure> {
        self.logged_in(|| auth_calls::revision(&self.channel)).await
    }

    /// Replaces a user's password hash with a bcrypt hash in base64.
    pub async fn set_password_hash(&self, user: &str, hash: &str) -> Result<(), Failure> {
        self.logged_in(|| auth_calls::set_hash(&self.channel, user, hash)).await
    }

    /// Whether the member has rejected root's password at the last login.
    pub fn rejects_password(&self) -> bool {
        self.session
            .as_ref()
            .is_some_and(|session| session.is_rejected(&self.url))
    }

    /// Sends a request, and repeats it after a login if etcd refuses its credentials.
    async fn logged_in<T, F>(&self, request: impl FnOnce() -> F + Clone) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        if let Some(session) = &self.session {
            let sent = Instant::now();
            session.check(&self.url);
            match request.clone()().await {
                // etcd did not execute the request, so it is safe to retry.
                Err(refusal) if refusal.is_auth_error() => {}
                result => return result.inspect(|_| session.trust(&self.url)),
            }
            session.renew(&self.url, sent).await;
        }
        request().await
    }
}

fn with_leader<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    let metadata = request.metadata_mut();
    metadata.insert("hasleader", MetadataValue::from_static("true"));
    request
}
