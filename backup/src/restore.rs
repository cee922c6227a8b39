//! `restore`: a saved snapshot goes to the seat that founds a new cluster from it.
//!
//! ```text
//!   GET   200 it waits for a snapshot   409 not yet   410 the cluster is formed
//!   PUT   200 it has the snapshot       400 it does not take this one
//! ```

use std::time::Duration;

use http_body_util::channel::Channel;
use http_body_util::{BodyExt as _, Empty};
use hyper::body::Bytes;
use hyper::{Method, StatusCode};
use muster_api::Reason;
use muster_api::backup_result::{BackupResult, SavedSnapshot};
use muster_api::version::Version;

use crate::chosen::ChosenSnapshot;
use crate::cli::RestoreArguments;
use crate::error::BackupError;
use crate::seat::{Body, Broken, FoundingSeat};
use crate::store::SnapshotStore;

/// Pause before the seat is asked again.
const PAUSE: Duration = Duration::from_secs(2);
/// Transfers that are begun after a first one that broke.
const MORE_ATTEMPTS: usize = 4;
/// Time that a seat gets to write what it has got to its disk.
const WRITTEN: Duration = Duration::from_secs(600);

/// The cause for which a seat does not have the snapshot.
enum Setback {
    /// Somebody else is sending one, or a broken connection still counts as somebody.
    Busy,
    /// Another attempt may succeed.
    Passing(BackupError),
    /// None will.
    Lasting(BackupError),
}

/// Carries the command out. It waits for the seat for as long as that takes.
///
/// # Errors
/// The seat does not take the snapshot, or the store does not give it.
pub(crate) async fn run(arguments: &RestoreArguments, patience: Duration) -> Result<BackupResult, BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    let seat = FoundingSeat::new(&arguments.to, &arguments.certificates)?;
    let snapshot = ChosenSnapshot::find(&store, &arguments.choice, arguments.skip_hash_check).await?;
    let result = match &snapshot {
        ChosenSnapshot::Own(saved) => {
            is_readable_for(saved, arguments.etcd_version)?;
            BackupResult::HandedIn(saved.clone())
        }
        // The seat reads its version from the database.
        ChosenSnapshot::Foreign { .. } => BackupResult::Imported(snapshot.source()),
    };
    let key = snapshot.source().key.unwrap_or_default();
    tracing::info!("sending snapshot {key} to {}", arguments.to);
    let mut left = MORE_ATTEMPTS;
    loop {
        wait_for(&seat, patience).await?;
        match hand_in(&seat, &store, &snapshot, arguments, patience).await {
            Ok(()) => return Ok(result),
            Err(Setback::Busy) => tracing::info!("the agent is receiving another snapshot"),
            Err(Setback::Passing(error)) if left > 0 => {
                tracing::warn!("{error}; retrying");
                left -= 1;
            }
            Err(Setback::Passing(error) | Setback::Lasting(error)) => return Err(error),
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Refuses a snapshot of a later minor version than the one that is to start with it: etcd makes the data all the same, and then
/// ends at each start, or cannot be upgraded any more.
fn is_readable_for(snapshot: &SavedSnapshot, version: Option<Version>) -> Result<(), BackupError> {
    let from = snapshot.etcd_version.parse::<Version>().ok();
    match (from, version) {
        (Some(from), Some(to)) if from.minor_version() > to.minor_version() => Err(BackupError::new(
            Reason::BackupTooNew,
            format!(
                "snapshot {} is from etcd {from}, and etcd {to} cannot read it: create the cluster with spec.version {from} or later",
                snapshot.key
            ),
        )),
        _ => Ok(()),
    }
}

/// Waits until the seat wants a snapshot.
async fn wait_for(seat: &FoundingSeat, patience: Duration) -> Result<(), BackupError> {
    let mut said = String::new();
    loop {
        let asked = async {
            let mut connection = seat.connect().await?;
            connection
                .ask(Method::GET, None, Empty::new().map_err(|never| match never {}).boxed())
                .await
        };
        let asked = tokio::time::timeout(patience, asked).await;
        let why = match asked.unwrap_or_else(|_| Err(Broken(format!("timed out after {} s", patience.as_secs())))) {
            Ok((StatusCode::OK, _)) => return Ok(()),
            Ok((StatusCode::GONE, words)) => return Err(not_taken(&words)),
            Ok((status, words)) => format!("{status}: {words}"),
            Err(Broken(why)) => why,
        };
        // Once for each cause: this may take as long as a volume, or an image.
        if why != said {
            tracing::info!("waiting for the first member's agent: {why}");
            said = why;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Sends the snapshot. The seat never gets the last bytes of one that is damaged.
async fn hand_in(
    seat: &FoundingSeat,
    store: &SnapshotStore,
    snapshot: &ChosenSnapshot,
    arguments: &RestoreArguments,
    patience: Duration,
) -> Result<(), Setback> {
    let broken = |Broken(why)| Setback::Passing(not_taken(&format!("the connection to the agent failed: {why}")));
    let mut connection = seat.connect().await.map_err(broken)?;
    let (mut parts, body) = Channel::<Bytes, Broken>::new(1);
    let body: Body = body.boxed();
    let mut answer = std::pin::pin!(connection.ask(Method::PUT, Some(snapshot), body));
    // It owns the sender: a body of unknown length ends when that is dropped.
    let feed = snapshot.pass_on(store, arguments.store.settings.as_deref(), async move |part| {
        let sent = tokio::time::timeout(patience, parts.send_data(part)).await;
        match sent {
            Ok(Ok(())) => Ok(()),
            _ => Err(not_taken("the agent stopped reading the snapshot")),
        }
    });
    // A seat that refuses may say so before it has read all.
    let answer = tokio::select! {
        biased;
        answer = &mut answer => answer,
        fed = feed => {
            if let Err(error) = fed {
                return Err(match error.reason {
                    // The answer, if there is one, says why.
                    Reason::SnapshotNotTaken | Reason::StoreSilent => Setback::Passing(error),
                    _ => Setback::Lasting(error),
                });
            }
            let answer = tokio::time::timeout(WRITTEN, answer).await;
            answer.unwrap_or_else(|_| Err(Broken("no response after the upload".to_owned())))
        }
    };
    match answer.map_err(broken)? {
        (StatusCode::OK, _) => Ok(()),
        (StatusCode::CONFLICT, _) => Err(Setback::Busy),
        (StatusCode::BAD_REQUEST | StatusCode::GONE, words) => Err(Setback::Lasting(not_taken(&words))),
        (status, words) => Err(Setback::Passing(not_taken(&format!(
            "the agent returned {status}: {words}"
        )))),
    }
}

fn not_taken(why: &str) -> BackupError {
    BackupError::new(Reason::SnapshotNotTaken, why)
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;

    #[test]
    fn a_snapshot_goes_to_the_same_minor_version_or_a_later_one() {
        let brought = |from: &str, to: Option<&str>| {
            let snapshot = SavedSnapshot {
                key: "prod/db/1-12".into(),
                taken_at: String::new(),
                revision: 12,
                cluster_id: HexId(7),
                etcd_version: from.into(),
                size: 0,
                stored_size: 0,
                sha256: String::new(),
                encrypted: false,
                verified: false,
                doubtful: false,
                schedule: None,
                instance: None,
                seconds: 0,
                pruned: vec![],
            };
            is_readable_for(&snapshot, to.map(|to| to.parse().unwrap())).is_ok()
        };
        assert!(brought("3.6.16", Some("3.6.1")) && brought("3.5.35", Some("3.7.3")) && brought("3.7.3", None));
        assert!(!brought("3.7.3", Some("3.6.16")) && !brought("3.6.0", Some("v3.5.35")));
    }
}
