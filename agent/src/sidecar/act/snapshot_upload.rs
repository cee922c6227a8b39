//! Receives the snapshot that a new cluster is restored from. It is uploaded to the founder's agent, so the pods need
//! no credentials for the backup store.
//!
//! `GET` says whether a snapshot is expected, and `PUT` uploads it. The port is open only while the founder waits for a
//! snapshot or for a listing of its store, or while a seat stages the snapshot for a rollback. See [`admission`] for who may use it.

mod admission;

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use muster_api::Reason;
use muster_api::protocol::names::SNAPSHOT_PORT;
use muster_api::protocol::rollback::record as rollback;
use muster_api::protocol::snapshot_source::{OWN_SNAPSHOTS_PATH, SOURCE_HEADER, SnapshotSource};
use muster_api::values::flags::limits::QUOTA;
use muster_api::values::password::read_password;
use muster_bolt::BoltError;
use muster_bolt::snapshot_hash::{SnapshotDamage, SnapshotHash};
use muster_membership::{Action, Decision};
use tokio::fs::File;
use tokio::io::{AsyncWriteExt as _, BufWriter};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, Notify, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout, timeout_at};

use super::Executor;
use super::own_snapshots::OwnSnapshots;
use crate::etcd::Etcd;
use crate::pod::certificates::Certificates;
use crate::pod::root_password::LENGTHS;
use crate::sidecar::member::LocalMember;
use crate::volume::database::{self, OverQuota, TooNew};
use crate::volume::staged::{NoRoom, check_room};
use crate::volume::{archive, root_user, source_file};

/// The timeout for the TLS handshake and the request headers.
const BEGIN_TIMEOUT: Duration = Duration::from_secs(10);
/// The idle timeout, and the minimum rate in bytes per second. Without the rate, a client that trickles bytes would
/// block all others.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
const SLOWEST: u64 = 64 << 10;
/// The maximum size of a snapshot's description, which ends up in the cluster's status.
const LONGEST_SOURCE: usize = 4096;
/// The size of the write buffer.
const WRITE: usize = 1 << 20;
/// The number of staged bytes between two checks of the free space.
const CHECK_EVERY: u64 = 8 << 20;

/// The maximum number of connections. Only one at a time can upload.
const MAX_CONNECTIONS: usize = 16;

/// A listener for one snapshot. Dropping it closes the port; a client that is connected still gets its response.
#[derive(Debug)]
pub(crate) struct SnapshotUpload {
    expected: Arc<ExpectedSnapshot>,
    _listening: JoinSet<()>,
}

/// The etcd that is to start from a snapshot.
#[derive(Debug)]
pub(crate) struct TargetEtcd {
    image: String,
    options: Vec<String>,
    /// The agent's client, which may log in with root's password.
    client: Etcd,
    /// The file with root's password, if etcd is to demand one.
    password_file: Option<PathBuf>,
    /// The common name in the agents' certificates.
    agents: String,
    /// The rollback ID, if the snapshot is staged while etcd is serving.
    rollback: Option<String>,
}

/// The snapshot that is expected, and whom to notify.
#[derive(Debug)]
struct ExpectedSnapshot {
    /// The path that the snapshot is written to. `None` if only a listing of the cluster's own store is expected.
    file: Option<PathBuf>,
    etcd: TargetEtcd,
    /// Held by the upload that is being written.
    sender: Mutex<()>,
    own_snapshots: OwnSnapshots,
    uploaded: Arc<Notify>,
}

/// Why an upload was rejected.
#[derive(Debug, thiserror::Error)]
enum UploadError {
    #[error("another snapshot upload is in progress")]
    Busy,
    #[error("the sender disconnected or is too slow")]
    Gone,
    #[error(transparent)]
    Damaged(#[from] SnapshotDamage),
    #[error(transparent)]
    TooNew(#[from] TooNew),
    #[error(transparent)]
    OverQuota(#[from] OverQuota),
    #[error("the snapshot is not an etcd database")]
    NoDatabase,
    #[error("the root password in the Secret must have 1 to 72 bytes of text")]
    UnusablePassword,
    #[error(
        "this port needs the root password, and the request has none or another than the agent's copy of the Secret"
    )]
    WrongPassword,
    #[error("this port needs the agents' or root's certificate")]
    WrongCertificate,
    #[error(transparent)]
    NoRoom(#[from] NoRoom),
    #[error("cannot write the snapshot to the volume: {0}")]
    Disk(#[from] io::Error),
}

impl SnapshotUpload {
    /// Listens for a snapshot for `etcd`, and sends a notification once it is complete and durable at `file`.
    ///
    /// # Errors
    /// The port is in use.
    pub(crate) async fn open(
        address: SocketAddr,
        certificates: Certificates,
        file: Option<PathBuf>,
        etcd: TargetEtcd,
        uploaded: Arc<Notify>,
    ) -> io::Result<Self> {
        let listener = TcpListener::bind(address).await?;
        let expected = Arc::new(ExpectedSnapshot {
            file,
            etcd,
            sender: Mutex::new(()),
            own_snapshots: OwnSnapshots::default(),
            uploaded,
        });
        let _listening = JoinSet::from_iter([listen(listener, certificates, expected.clone())]);
        Ok(Self { expected, _listening })
    }
}

async fn listen(listener: TcpListener, certificates: Certificates, expected: Arc<ExpectedSnapshot>) {
    let permits = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    while let Ok(permit) = permits.clone().acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                let sender = serve_upload(stream, certificates.clone(), expected.clone());
                tokio::spawn(async move {
                    sender.await;
                    drop(permit);
                });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection for the snapshot upload");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve_upload(stream: TcpStream, certificates: Certificates, expected: Arc<ExpectedSnapshot>) {
    let Ok(Ok((stream, sender))) = timeout(BEGIN_TIMEOUT, certificates.accept_named(stream)).await else {
        return;
    };
    let service = service_fn(|request: Request<Incoming>| {
        let expected = expected.clone();
        let admitted = expected.etcd.admit(sender.as_deref(), request.headers());
        async move {
            let (status, text) = match admitted {
                Ok(()) => answer(request, &expected).await,
                Err(error) => (code(&error), error.to_string()),
            };
            let mut response = Response::new(Full::<Bytes>::from(text + "\n"));
            *response.status_mut() = status;
            Ok::<_, !>(response)
        }
    });
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(BEGIN_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service);
    if let Err(error) = served.await {
        tracing::debug!(%error, "a snapshot upload connection closed early");
    }
}

async fn answer(request: Request<Incoming>, expected: &ExpectedSnapshot) -> (StatusCode, String) {
    let path = expected.etcd.rollback.as_deref().map(rollback::path);
    match (request.method().clone(), &expected.file) {
        _ if path.is_some_and(|path| path != request.uri().path()) => (
            StatusCode::NOT_FOUND,
            "this seat waits for the snapshot of another rollback".to_owned(),
        ),
        _ if request.uri().path() == OWN_SNAPSHOTS_PATH => expected.own_snapshots.answer(request).await,
        (_, None) => (
            StatusCode::PRECONDITION_REQUIRED,
            "no restore is requested, and the cluster's own snapshots are to be listed".to_owned(),
        ),
        (Method::GET, _) => (StatusCode::OK, "waiting for a snapshot".to_owned()),
        (Method::PUT, Some(file)) => match receive(request, file, expected).await {
            Ok(bytes) => {
                tracing::info!(bytes, "received a snapshot");
                expected.uploaded.notify_one();
                (StatusCode::OK, format!("received {bytes} bytes"))
            }
            Err(error) => {
                tracing::warn!(%error, "rejected a snapshot upload");
                (code(&error), error.to_string())
            }
        },
        _ => (
            StatusCode::METHOD_NOT_ALLOWED,
            "only GET and PUT are allowed".to_owned(),
        ),
    }
}

fn code(error: &UploadError) -> StatusCode {
    match error {
        UploadError::Busy => StatusCode::CONFLICT,
        UploadError::UnusablePassword => StatusCode::SERVICE_UNAVAILABLE,
        UploadError::WrongPassword | UploadError::WrongCertificate => StatusCode::UNAUTHORIZED,
        UploadError::Gone => StatusCode::REQUEST_TIMEOUT,
        UploadError::Damaged(_) | UploadError::TooNew(_) | UploadError::OverQuota(_) | UploadError::NoDatabase => {
            StatusCode::BAD_REQUEST
        }
        UploadError::Disk(_) | UploadError::NoRoom(_) => StatusCode::INSUFFICIENT_STORAGE,
    }
}

/// Writes the body to a temporary file, and renames that once it is complete.
async fn receive(request: Request<Incoming>, target: &Path, expected: &ExpectedSnapshot) -> Result<u64, UploadError> {
    let _only = expected.sender.try_lock().map_err(|_| UploadError::Busy)?;
    let part = match expected.etcd.rollback {
        // An upload to an earlier listener may still be under way.
        Some(_) => target.with_extension(format!("{:x}.part", rand::random::<u32>())),
        None => target.with_extension("part"),
    };
    let header = request
        .headers()
        .get(SOURCE_HEADER)
        .filter(|json| json.len() <= LONGEST_SOURCE);
    let source = header.and_then(|json| serde_json::from_slice(json.as_bytes()).ok());
    let outcome = write(
        request.into_body(),
        &source.unwrap_or_default(),
        &part,
        target,
        expected,
    )
    .await;
    if outcome.is_err() {
        // The partial file may be what filled the disk.
        _ = tokio::fs::remove_file(&part).await;
    }
    outcome
}

async fn write(
    mut body: Incoming,
    source: &SnapshotSource,
    part: &Path,
    target: &Path,
    expected: &ExpectedSnapshot,
) -> Result<u64, UploadError> {
    let mut file = BufWriter::with_capacity(WRITE, File::create(part).await?);
    let mut hash = SnapshotHash::default();
    let begin = Instant::now();
    let stages = expected.etcd.rollback.is_some();
    // This also fails once the request is withdrawn, because the file is deleted then.
    let has_room = |received| -> Result<(), UploadError> {
        let free = archive::free(part).map_err(io::Error::other)?;
        Ok(check_room(free, received)?)
    };
    let (mut written, mut next_check) = (Ok(()), 0);
    loop {
        let least = begin + IDLE_TIMEOUT + Duration::from_secs(hash.received() / SLOWEST);
        let frame = timeout_at(least.min(Instant::now() + IDLE_TIMEOUT), body.frame()).await;
        let Some(frame) = frame.map_err(|_| UploadError::Gone)? else {
            break;
        };
        if let Ok(bytes) = frame.map_err(|_| UploadError::Gone)?.into_data() {
            hash.push(&bytes);
            // Keep reading after a failure: closing a connection with unread data would lose the response.
            if written.is_ok() && stages && hash.received() >= next_check {
                (written, next_check) = (has_room(hash.received()), hash.received() + CHECK_EVERY);
            }
            if written.is_ok() {
                written = file.write_all(&bytes).await.map_err(UploadError::Disk);
            }
        }
    }
    written?;
    let bytes = hash.received();
    hash.check()?;
    file.flush().await?;
    if stages {
        has_room(bytes)?;
        database::revisions(part).ok_or(UploadError::NoDatabase)?;
    }
    database::check_version(part, &expected.etcd.image)?;
    database::check_quota(part, QUOTA.of(&expected.etcd.options))?;
    if !stages {
        set_password(part, &expected.etcd).await?;
    }
    let mut described = File::create(source_file(target)).await?;
    described.write_all(source.to_header().as_bytes()).await?;
    described.flush().await?;
    described.sync_all().await?;
    file.get_ref().sync_all().await?;
    tokio::fs::rename(part, target).await?;
    if let Some(folder) = target.parent() {
        File::open(folder).await?.sync_all().await?;
    }
    Ok(bytes)
}

/// Gives root the password in the Secret, if etcd is to demand one.
async fn set_password(part: &Path, etcd: &TargetEtcd) -> Result<(), UploadError> {
    let Some(password) = etcd.password_file.as_deref().map(read_password) else {
        return Ok(());
    };
    if !LENGTHS.contains(&password.len()) {
        return Err(UploadError::UnusablePassword);
    }
    if let Some(session) = etcd.client.session() {
        // The Secret may change before etcd has started.
        session.accept(&password);
    }
    let part = part.to_owned();
    let agents = etcd.agents.clone();
    let options = etcd.options.clone();
    let set = tokio::task::spawn_blocking(move || root_user::set_password(&part, &password, &agents, &options));
    set.await.map_err(io::Error::other)?.map_err(|error| match error {
        BoltError::Corrupt(_) => UploadError::NoDatabase,
        BoltError::Read(error) | BoltError::Write(error) => UploadError::Disk(error),
    })
}

impl Executor {
    /// Keeps the upload port open while the founder waits for a snapshot or a listing, or this seat stages a snapshot.
    pub(crate) async fn await_snapshot(&mut self, member: &mut LocalMember, decision: &Decision) {
        let listed = self.upload.as_ref().filter(|upload| upload.expected.file.is_none());
        if let Some(listing) = listed.and_then(|upload| upload.expected.own_snapshots.listing()) {
            member.observed.own_store = Some(listing);
        }
        // The operator lists the stores itself.
        let lists = member.observed.awaits_listing() && self.ctx.workload.is_of_chart();
        let rollback = member.observed.stages(self.ctx.now());
        let file = match rollback {
            Some(id) => member.volume.as_ref().map(|volume| volume.staged_snapshot(id)),
            None => member.awaited_snapshot(),
        };
        let starts = decision.actions.iter().any(|action| matches!(action, Action::Start(_)));
        let uploaded = rollback.is_none() && (starts || member.observed.disk.snapshot.is_some());
        let file = if lists { None } else { file };
        let is_wanted = lists || file.is_some();
        let password_file = self.ctx.first_password_file();
        let is_outdated =
            |expected: &ExpectedSnapshot| expected.file != file || expected.etcd.password_file != password_file;
        self.upload
            .take_if(|upload| uploaded || !is_wanted || is_outdated(&upload.expected));
        let waits = lists || rollback.is_some() || decision.reason == Some(Reason::WaitingForSnapshot);
        let (true, None, Some(volume)) = (is_wanted && waits, &self.upload, &member.volume) else {
            return;
        };
        // Delete older snapshots to free space for this one.
        let prepared = rollback.map_or_else(|| volume.delete_snapshots(), |id| volume.begin_staging(id));
        if let Err(error) = prepared {
            tracing::warn!(%error, "failed to prepare the volume for a snapshot");
            if rollback.is_some() {
                return;
            }
        }
        let (address, uploaded) = (
            self.ctx.config.listen_address(SNAPSHOT_PORT),
            self.snapshot_uploaded.clone(),
        );
        let etcd = TargetEtcd {
            image: self.ctx.config.etcd_image.clone(),
            options: self.ctx.options.clone(),
            client: self.ctx.etcd.clone(),
            password_file,
            agents: self.ctx.agents_user(),
            rollback: rollback.map(str::to_owned),
        };
        match SnapshotUpload::open(address, self.ctx.config.certificates.clone(), file, etcd, uploaded).await {
            Ok(upload) => self.upload = Some(upload),
            Err(error) => tracing::warn!(%error, "cannot listen for snapshot uploads yet"),
        }
    }
}

#[cfg(test)]
mod tests;
