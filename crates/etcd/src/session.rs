//! Logs in as root, for a program that has the password.
//!
//! A login needs a quorum and costs etcd a bcrypt hash, so tokens outlive connections. etcd's default tokens have three
//! traps (`auth/simple_token.go`), which is why each endpoint has its own:
//!
//! - A member loses them when it restarts, and does not get them with a snapshot.
//! - A learner requires one even for its status, but refuses logins. It accepts a token that a voter issues after it has joined.
//! - A member holds a request until it has applied the token's Raft index. With a token from before a recovery, it may
//!   never do so.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use hyper::header::HeaderValue;
use muster_api::values::password::{PREVIOUS, WRONG_PASSWORD, read_password};
use tokio::task::JoinHandle;

use crate::auth_calls;
use crate::channel::{self, Dial, TokenSlot, lock};
use crate::failure::Failure;

/// The backoff after a login, if another one is unlikely to help.
const LOGIN_BACKOFF: Duration = Duration::from_secs(5);
/// The time that a busy member may need to hash each known password.
const SLOWEST_LOGIN: Duration = Duration::from_secs(10);
/// The number of unanswered requests that make a token suspect. Logging in after each would further slow a busy member.
const SUSPECT: u32 = 3;

/// Root's passwords, and the tokens by endpoint. It is not `Debug`, so that neither can be logged.
pub struct Session {
    file: PathBuf,
    dial: Arc<dyn Dial>,
    /// The password that etcd accepted last. It is kept only in memory.
    accepted: Mutex<String>,
    /// When that password became known.
    accepted_at: Mutex<Instant>,
    /// Whether etcd has rejected all known passwords, as it does after another agent has changed the password.
    was_rejected: AtomicBool,
    tokens: Mutex<BTreeMap<String, Arc<Token>>>,
}

/// The token for one endpoint.
#[derive(Default)]
struct Token {
    value: TokenSlot,
    /// The number of timeouts and broken connections since the last success.
    unanswered: AtomicU32,
    /// When etcd last rejected the token, unless a request has succeeded since.
    rejected_at: Mutex<Option<Instant>>,
    /// The last login that etcd accepted or rejected. The lock is held during a login.
    last: tokio::sync::Mutex<Option<Attempt>>,
}

#[derive(Clone, Copy)]
struct Attempt {
    at: Instant,
    succeeded: bool,
}

impl Session {
    pub(crate) fn new(file: PathBuf, dial: Arc<dyn Dial>) -> Self {
        Self {
            file,
            dial,
            accepted: Mutex::default(),
            accepted_at: Mutex::new(Instant::now()),
            was_rejected: AtomicBool::default(),
            tokens: Mutex::default(),
        }
    }

    /// The password in the Secret.
    pub fn wanted(&self) -> String {
        read_password(&self.file)
    }

    /// The other passwords that root may still have.
    pub fn earlier(&self, wanted: &str) -> Vec<String> {
        let previous = read_password(&self.file.with_file_name(PREVIOUS));
        let mut all = vec![lock(&self.accepted).clone(), previous];
        all.dedup();
        all.retain(|password| !password.is_empty() && password != wanted);
        all
    }

    /// Remembers a password that etcd has accepted.
    pub fn accept(&self, password: &str) {
        if !self.has_accepted(password) {
            password.clone_into(&mut lock(&self.accepted));
            *lock(&self.accepted_at) = Instant::now();
        }
    }

    /// Whether etcd has rejected all known passwords since the last call.
    pub fn take_rejection(&self) -> bool {
        self.was_rejected.swap(false, Ordering::Relaxed)
    }

    /// Whether this is the password that etcd accepted last.
    pub fn has_accepted(&self, password: &str) -> bool {
        *lock(&self.accepted) == password
    }

    /// The token that connections to `url` send.
    pub(crate) fn slot(&self, url: &str) -> TokenSlot {
        self.token(url).value.clone()
    }

    /// Whether etcd has rejected all known passwords at the last login for `url`.
    pub fn is_rejected(&self, url: &str) -> bool {
        let token = self.token(url);
        let last = token.last.try_lock();
        last.is_ok_and(|last| last.is_some_and(|attempt| !attempt.succeeded))
    }

    fn token(&self, url: &str) -> Arc<Token> {
        lock(&self.tokens).entry(url.to_owned()).or_default().clone()
    }

    /// Forgets the tokens of all endpoints for which `keep` returns false.
    pub fn retain(&self, keep: impl Fn(&str) -> bool) {
        lock(&self.tokens).retain(|url, _| keep(url));
    }

    /// Records that a request to `url` got no response, which its token may have caused.
    pub fn suspect(&self, url: &str) {
        self.token(url).unanswered.fetch_add(1, Ordering::Relaxed);
    }

    /// Records that a request to `url` has succeeded.
    pub(crate) fn trust(&self, url: &str) {
        let token = self.token(url);
        token.unanswered.store(0, Ordering::Relaxed);
        *lock(&token.rejected_at) = None;
    }

    /// Whether requests to `url` wait for a login, because it has just rejected the token.
    pub fn awaits_login(&self, url: &str) -> bool {
        lock(&self.token(url).rejected_at).is_some_and(|at| at.elapsed() < SLOWEST_LOGIN)
    }

    /// Replaces a suspect token in the background. It stays in use until then, because there may be no quorum.
    pub(crate) fn check(self: &Arc<Self>, url: &str) {
        let token = self.token(url);
        let is_due = (token.last.try_lock()).is_ok_and(|last| last.is_some_and(|it| it.at.elapsed() >= LOGIN_BACKOFF));
        if is_due && token.unanswered.load(Ordering::Relaxed) >= SUSPECT && lock(&token.value).is_some() {
            drop(self.spawn_login(url, Instant::now(), false));
        }
    }

    /// Replaces the token after `url` has rejected a request that was sent at `sent`.
    pub(crate) async fn renew(self: &Arc<Self>, url: &str, sent: Instant) {
        *lock(&self.token(url).rejected_at) = Some(Instant::now());
        _ = self.spawn_login(url, sent, true).await;
    }

    /// A login has its own task, because it may take longer than the deadline of the request that needs it.
    fn spawn_login(self: &Arc<Self>, url: &str, sent: Instant, was_rejected: bool) -> JoinHandle<()> {
        let (session, token, url) = (self.clone(), self.token(url), url.to_owned());
        tokio::spawn(async move {
            let Ok(mut last) = token.last.try_lock() else {
                return drop(token.last.lock().await);
            };
            let accepted_at = *lock(&session.accepted_at);
            let would_fail = |attempt: Attempt| {
                !attempt.succeeded && attempt.at > accepted_at && attempt.at.elapsed() < LOGIN_BACKOFF
            };
            if last.is_some_and(|attempt| attempt.at > sent || would_fail(attempt)) {
                return;
            }
            // Without a token, etcd falls back to the certificate.
            lock(&token.value).take_if(|_| was_rejected);
            match session.log_in_for(&url).await {
                Ok(issued) => {
                    let (at, succeeded) = (Instant::now(), issued.is_some());
                    *last = Some(Attempt { at, succeeded });
                    *lock(&token.value) = issued;
                    token.unanswered.store(0, Ordering::Relaxed);
                }
                Err(error) => tracing::debug!(%error, url, "cannot log in to etcd"),
            }
        })
    }

    /// Logs in at `url` or, if that is a learner, at any other known endpoint.
    async fn log_in_for(&self, url: &str) -> Result<Option<HeaderValue>, Failure> {
        match self.log_in_at(url).await {
            Err(Failure::Refused(why)) if why.contains("learner") => {
                let others: Vec<_> = lock(&self.tokens).keys().filter(|it| *it != url).cloned().collect();
                for other in others {
                    if let Ok(issued) = self.log_in_at(&other).await {
                        return Ok(issued);
                    }
                }
                Err(Failure::Refused(why))
            }
            result => result,
        }
    }

    /// Returns `None` if etcd rejects every known password.
    async fn log_in_at(&self, url: &str) -> Result<Option<HeaderValue>, Failure> {
        let channel = channel::open(&*self.dial, url, TokenSlot::default()).await?;
        let wanted = self.wanted();
        for password in [vec![wanted.clone()], self.earlier(&wanted)].concat() {
            match auth_calls::log_in(&channel, &password).await {
                Err(failure) if failure.says(WRONG_PASSWORD) => {}
                Err(failure) => return Err(failure),
                Ok(token) => {
                    self.accept(&password);
                    return Ok(Some(token));
                }
            }
        }
        self.was_rejected.store(true, Ordering::Relaxed);
        Ok(None)
    }
}
