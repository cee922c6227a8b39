//! `restore`: uploads a saved snapshot to the seat that bootstraps a new cluster from it.
//!
//! ```text
//!   GET   200 it waits for a snapshot   409 not yet   410 the cluster is formed   428 it needs a listing
//!   PUT   200 it has the snapshot       400 it rejects this one
//! ```

use std::time::{Duration, Instant};

use http_body_util::BodyExt as _;
use http_body_util::channel::Channel;
use hyper::body::Bytes;
use hyper::{Method, StatusCode};
use muster_api::Reason;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::snapshot_source::{SOURCE_HEADER, SnapshotSource};
use muster_api::protocol::status_report::{SeatPhase, StatusReport};

use crate::cli::RestoreArguments;
use crate::error::BackupError;
use crate::restore::own_snapshots;
use crate::restore::payload::Payload;
use crate::restore::pin;
use crate::restore::rebuild::{Rebuild, Users};
use crate::restore::source::ChosenSnapshot;
use crate::restore::upload::{Body, Broken, FoundingSeat};
use crate::store::{SnapshotStore, is_own};

/// Interval between requests to the seat.
const PAUSE: Duration = Duration::from_secs(2);
const LIST_INTERVAL: Duration = Duration::from_secs(10);
/// The number of retries after a failed transfer.
const MORE_ATTEMPTS: usize = 4;
/// Timeout for the seat to write the received snapshot to its disk.
const WRITTEN: Duration = Duration::from_secs(600);

/// Why an upload failed.
enum UploadError {
    /// Another upload is in progress, or a broken connection still counts as one.
    Busy,
    /// Another attempt may succeed.
    Transient(BackupError),
    /// No retry can succeed.
    Permanent(BackupError),
}

/// Runs the command. It waits for the seat indefinitely.
///
/// # Errors
/// The seat rejects the snapshot, or the snapshot cannot be read from the store.
pub(crate) async fn run(arguments: &RestoreArguments, patience: Duration) -> Result<BackupResult, BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    let seat = FoundingSeat::for_upload(arguments, None)?;
    if !arguments.users_from.is_empty() || arguments.pinned.own_listed {
        // Wait first, so that the users are current, and the list has its full time to arrive, however long the seat takes.
        wait_for(&seat, arguments, patience).await?;
    }
    let snapshot = prepare(&store, arguments, patience).await?;
    pin::check(&store, arguments, &snapshot.source(), patience).await?;
    let result = match &snapshot {
        Payload::Stored(ChosenSnapshot::Own(saved)) => BackupResult::HandedIn((**saved).clone()),
        Payload::Stored(ChosenSnapshot::Foreign { .. }) => BackupResult::Imported(snapshot.source()),
        Payload::Rebuilt(_) => BackupResult::Replayed(snapshot.source()),
    };
    let key = snapshot.source().key.unwrap_or_default();
    tracing::info!("sending snapshot {key} to {}", arguments.to);
    let source = SnapshotSource {
        highest_stored_revision: highest_stored_revision(&store, &key).await,
        ..snapshot.source()
    };
    let mut headers = vec![(SOURCE_HEADER, source.to_header())];
    headers.extend(snapshot.size().map(|size| ("content-length", size.to_string())));
    let mut left = MORE_ATTEMPTS;
    loop {
        wait_for(&seat, arguments, patience).await?;
        match upload(&seat, &store, &snapshot, &headers, arguments, patience).await {
            Ok(()) => {
                tracing::info!("the agent has accepted snapshot {key}");
                return Ok(result);
            }
            Err(UploadError::Busy) => tracing::info!("the agent is receiving another snapshot"),
            Err(UploadError::Transient(error)) if left > 0 => {
                tracing::warn!("{error}; retrying");
                left -= 1;
            }
            Err(UploadError::Transient(error) | UploadError::Permanent(error)) => return Err(error),
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Waits until the seat asks for a snapshot, or `--unless-voter` shows that it never will. Without an operator, nothing else
/// ends the Job of a cluster that already exists.
///
/// # Errors
/// A URL or the certificate cannot be used.
pub(crate) async fn is_needed(arguments: &RestoreArguments, patience: Duration) -> Result<bool, BackupError> {
    let Some(url) = &arguments.unless_voter else {
        return Ok(true);
    };
    let agent = FoundingSeat::new(url, &arguments.certificates)?;
    let seat = FoundingSeat::for_upload(arguments, None)?;
    let is_voter = |text: &str| serde_json::from_str::<StatusReport>(text).is_ok_and(|it| it.phase == SeatPhase::Voter);
    let votes = async {
        while !get(&agent, patience).await.is_ok_and(|(_, text)| is_voter(&text)) {
            tokio::time::sleep(PAUSE).await;
        }
        if !arguments.list_only {
            tracing::warn!("the cluster already exists and keeps its data, so nothing is restored");
        }
    };
    tokio::select! {
        asked = wait_for(&seat, arguments, patience) => asked.map(|()| true),
        () = votes => Ok(false),
    }
}

/// Keeps the seat supplied with the list of a cluster's snapshots, until it needs no snapshot.
///
/// # Errors
/// A setting cannot be used.
pub(crate) async fn list_only(arguments: &RestoreArguments, patience: Duration) -> Result<(), BackupError> {
    while is_needed(arguments, patience).await? {
        send_list(arguments, patience).await;
        // The agent forgets the list when it restarts.
        tokio::time::sleep(LIST_INTERVAL).await;
    }
    Ok(())
}

async fn send_list(arguments: &RestoreArguments, patience: Duration) {
    if let Err(error) = own_snapshots::send(arguments, patience).await {
        tracing::warn!("{error}");
    }
}

async fn get(seat: &FoundingSeat, patience: Duration) -> Result<(StatusCode, String), Broken> {
    seat.request(Method::GET, String::new(), patience).await
}

/// Finds or builds the snapshot, once for all attempts, and before a seat waits for its bytes.
async fn prepare(
    store: &SnapshotStore,
    arguments: &RestoreArguments,
    patience: Duration,
) -> Result<Payload, BackupError> {
    let users = Users {
        endpoints: &arguments.users_from,
        certificates: &arguments.certificates,
    };
    let rebuild = Rebuild {
        store,
        settings: arguments.store.settings.as_deref(),
        scratch: &arguments.scratch.clone().unwrap_or_else(std::env::temp_dir),
        etcd_version: arguments.etcd_version,
        users: Some(users).filter(|users| !users.endpoints.is_empty()),
        patience,
    };
    Payload::select(&rebuild, &arguments.choice, &arguments.point, arguments.skip_hash_check).await
}

/// The highest revision of any cluster that was backed up under the same name as the snapshot `key`. Clients may have seen it.
async fn highest_stored_revision(store: &SnapshotStore, key: &str) -> Option<i64> {
    let (cluster, _) = key.rsplit_once('/').filter(|_| is_own(key))?;
    // A restore by key works with credentials that cannot list.
    let warn = |error: &BackupError| tracing::warn!("cannot check the store for higher revisions: {error}");
    let history = store.outline(cluster).await.inspect_err(warn).ok()?;
    history.catalog().highest_revision()
}

/// Waits until the seat is ready for a snapshot. A seat that would start empty gets the list of the cluster's own snapshots meanwhile.
async fn wait_for(seat: &FoundingSeat, arguments: &RestoreArguments, patience: Duration) -> Result<(), BackupError> {
    let restores_own_data = arguments.choice.latest_of.is_some() && arguments.pinned.own_name.is_none();
    let mut next_list = Instant::now();
    let mut logged = String::new();
    loop {
        let why = match get(seat, patience).await {
            Ok((StatusCode::OK, _)) => return Ok(()),
            Ok((StatusCode::GONE, message)) => return Err(not_accepted(&message)),
            Ok((StatusCode::PRECONDITION_REQUIRED, message)) if restores_own_data => {
                if Instant::now() >= next_list {
                    send_list(arguments, patience).await;
                    next_list = Instant::now() + LIST_INTERVAL;
                }
                message
            }
            Ok((status, message)) => format!("{status}: {message}"),
            Err(Broken(why)) => why,
        };
        // Log each cause once: this may last as long as provisioning a volume or pulling an image.
        if why != logged {
            tracing::info!("waiting for the first member's agent: {why}");
            logged = why;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Uploads the snapshot. The seat never receives the last bytes of a damaged one.
async fn upload(
    seat: &FoundingSeat,
    store: &SnapshotStore,
    snapshot: &Payload,
    headers: &[(&str, String)],
    arguments: &RestoreArguments,
    patience: Duration,
) -> Result<(), UploadError> {
    let broken =
        |Broken(why)| UploadError::Transient(not_accepted(&format!("the connection to the agent failed: {why}")));
    let mut connection = seat.connect().await.map_err(broken)?;
    let (mut parts, body) = Channel::<Bytes, Broken>::new(1);
    let body: Body = body.boxed();
    let mut answer = std::pin::pin!(connection.ask(Method::PUT, headers, body));
    // The closure owns the sender, because a body of unknown length ends when the sender is dropped.
    let feed = snapshot.pass_on(store, arguments.store.settings.as_deref(), async move |part| {
        let sent = tokio::time::timeout(patience, parts.send_data(part)).await;
        match sent {
            Ok(Ok(())) => Ok(()),
            _ => Err(not_accepted("the agent stopped reading the snapshot")),
        }
    });
    // A seat may reject the snapshot before it has read all of it.
    let answer = tokio::select! {
        biased;
        answer = &mut answer => answer,
        fed = feed => {
            if let Err(error) = fed {
                return Err(match error.reason {
                    // The response, if there is one, gives the cause.
                    Reason::SnapshotNotTaken | Reason::StoreSilent => UploadError::Transient(error),
                    _ => UploadError::Permanent(error),
                });
            }
            let answer = tokio::time::timeout(WRITTEN, answer).await;
            answer.unwrap_or_else(|_| Err(Broken("no response after the upload".to_owned())))
        }
    };
    match answer.map_err(broken)? {
        (StatusCode::OK, _) => Ok(()),
        (StatusCode::CONFLICT, _) => Err(UploadError::Busy),
        (StatusCode::BAD_REQUEST | StatusCode::GONE, message) => Err(UploadError::Permanent(not_accepted(&message))),
        (status, message) => Err(UploadError::Transient(not_accepted(&format!(
            "the agent returned {status}: {message}"
        )))),
    }
}

fn not_accepted(why: &str) -> BackupError {
    BackupError::new(Reason::SnapshotNotTaken, why)
}
