//! `save`: streams a snapshot from a member into the store. Its entry is written last, and only if every earlier step
//! succeeded.

use std::time::{Duration, Instant};

use async_compression::Level;
use async_compression::tokio::write::ZstdEncoder;
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::bytes::{self, Style};
use tokio_util::sync::CancellationToken;

use crate::catalog::{History, retention};
use crate::cli::{Keep, SaveArguments};
use crate::error::BackupError;
use crate::etcd::verify::Trial;
use crate::etcd::{self, LiveMember, Received, SourceChoice};
use crate::formats::age;
use crate::interrupt::unless;
use crate::store::SnapshotStore;

/// Bytes between the encryption and the upload.
const BUFFER: usize = 128 << 10;

/// Runs the command.
///
/// # Errors
/// No snapshot was saved.
pub(crate) async fn run(
    arguments: &SaveArguments,
    patience: Duration,
    shutdown: &CancellationToken,
) -> Result<SavedSnapshot, BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    with_or_without_checksums(&store, async |store| save(store, arguments, patience, shutdown).await).await
}

/// Saves a snapshot, and again without checksums if the store rejects them.
///
/// # Errors
/// Those of `save`.
pub(crate) async fn with_or_without_checksums(
    store: &SnapshotStore,
    save: impl AsyncFn(&SnapshotStore) -> Result<SavedSnapshot, BackupError>,
) -> Result<SavedSnapshot, BackupError> {
    let (first, plain) = match (save(store).await, store.without_checksums()) {
        (Err(error), Some(plain)) if error.rejected => (error, plain),
        (saved, _) => return saved,
    };
    // Start over, because some stores accept a checksum for a small object but not for a part.
    tracing::warn!("trying again without checksums, which AWS_CHECKSUM_ALGORITHM=none does at once: {first}");
    let saved = save(&plain).await;
    saved.map_err(|second| {
        if second.rejected {
            BackupError::new(first.reason, format!("{first}. Without checksums: {second}"))
        } else {
            second
        }
    })
}

async fn save(
    store: &SnapshotStore,
    arguments: &SaveArguments,
    patience: Duration,
    shutdown: &CancellationToken,
) -> Result<SavedSnapshot, BackupError> {
    let mut pruned = vec![];
    let mut snapshot = loop {
        let choice = unless(shutdown, choose(arguments)).await?;
        let upcoming = describe(&choice, arguments, Timestamp::now());
        match take(store, choice, None, arguments, patience, shutdown).await {
            Err(full) if full.reason == Reason::StoreFull => {
                unless(shutdown, make_room(store, &upcoming, arguments, full, &mut pruned)).await?;
            }
            saved => break saved?,
        }
    };
    // The snapshot is saved whatever happens next, and a terminating pod must still report that in time.
    tokio::select! {
        () = tidy(store, &snapshot, arguments, &mut pruned) => {}
        () = shutdown.cancelled() => {}
    }
    snapshot.pruned = pruned;
    Ok(snapshot)
}

/// Takes a snapshot of the chosen member, and writes its entry. The archiver passes `auth_revision` to be recorded
/// there.
///
/// # Errors
/// No snapshot was saved.
pub(crate) async fn take(
    store: &SnapshotStore,
    choice: SourceChoice,
    auth_revision: Option<u64>,
    arguments: &SaveArguments,
    patience: Duration,
    shutdown: &CancellationToken,
) -> Result<SavedSnapshot, BackupError> {
    let begin = Instant::now();
    let SourceChoice {
        ref source, revision, ..
    } = choice;
    let trial = arguments.verify.as_deref().map(|folder| Trial::new(folder, revision));
    let trial = trial.transpose()?;
    let taken = store.take_key(&arguments.cluster, revision).await?;
    tracing::info!("taking snapshot {} from {}", taken.key, source.url);
    let saved = async {
        let (received, stored_size, verified) =
            transfer(store, &taken.key, source, trial, arguments, patience, shutdown).await?;
        let snapshot = SavedSnapshot {
            key: taken.key.clone(),
            size: received.size,
            stored_size,
            sha256: received.sha256,
            verified,
            seconds: begin.elapsed().as_secs(),
            ..describe(&choice, arguments, taken.at)
        };
        store.write_entry(&snapshot, auth_revision).await?;
        Ok::<_, BackupError>(snapshot)
    };
    let saved = saved.await;
    if saved.as_ref().is_err_and(|error| error.reason == Reason::StoreFull) {
        store.discard(&taken.key, !arguments.recipients.is_empty()).await;
    }
    store.release_key(&taken.key).await;
    let snapshot = saved?;
    tracing::info!(
        "saved {}: {} bytes, stored in {} bytes",
        snapshot.key,
        snapshot.size,
        snapshot.stored_size
    );
    Ok(snapshot)
}

/// What is known of a snapshot before it has a key and data.
fn describe(choice: &SourceChoice, arguments: &SaveArguments, at: Timestamp) -> SavedSnapshot {
    SavedSnapshot {
        key: String::new(),
        taken_at: format!("{at:.0}"),
        revision: choice.revision,
        cluster_id: choice.source.status.cluster,
        etcd_version: choice.source.status.version.clone(),
        size: 0,
        stored_size: 0,
        sha256: String::new(),
        encrypted: !arguments.recipients.is_empty(),
        verified: false,
        doubtful: !choice.is_current || arguments.doubtful,
        instance: arguments.instance.clone(),
        schedule: arguments.schedule.clone(),
        pin: arguments.pin.clone(),
        seconds: 0,
        pruned: vec![],
    }
}

/// Chooses a member of the majority to take the snapshot from, and compares its hash with another member's.
async fn choose(arguments: &SaveArguments) -> Result<SourceChoice, BackupError> {
    let mut members = etcd::find(&arguments.endpoints, &arguments.certificates).await?;
    // A doubtful snapshot is asked for because no majority agrees.
    if !arguments.doubtful {
        members = etcd::keep_majority(members, arguments.endpoints.len()).await?;
    }
    let choice = etcd::choose(members).await?;
    etcd::check_hash(&choice).await?;
    Ok(choice)
}

/// Streams the snapshot into the store. Returns its size and hash, its stored size, and whether it was verified. A
/// failed upload is aborted.
async fn transfer(
    store: &SnapshotStore,
    key: &str,
    source: &LiveMember,
    mut trial: Option<Trial>,
    arguments: &SaveArguments,
    patience: Duration,
    shutdown: &CancellationToken,
) -> Result<(Received, u64, bool), BackupError> {
    let encrypted = !arguments.recipients.is_empty();
    let mut upload = store.upload(key, encrypted, arguments.verify.is_some()).await?;
    let (writer, reader) = tokio::io::duplex(BUFFER);
    let fill = async {
        let encrypted = age::encrypt(&arguments.recipients, writer).await?;
        let packed = ZstdEncoder::with_quality(encrypted, Level::Fastest);
        let copy = |part: &[u8]| trial.as_mut().map_or(Ok(()), |trial| trial.add(part));
        etcd::receive(source, packed, copy, patience).await
    };
    let moved = unless(shutdown, futures::future::try_join(fill, upload.send(reader))).await;
    let good = match (moved, trial) {
        (Ok((received, ())), Some(trial)) => unless(shutdown, trial.run(source))
            .await
            .map(|verified| (received, verified)),
        (moved, _) => moved.map(|(received, ())| (received, false)),
    };
    match good {
        Ok((received, verified)) => {
            let sent = upload.finish().await?;
            store.check_size(key, encrypted, &sent).await?;
            if arguments.verify.is_some() {
                unless(shutdown, store.check_data(key, encrypted, &sent)).await?;
            }
            Ok((received, sent.size, verified))
        }
        Err(error) => {
            upload.abort().await;
            Err(error)
        }
    }
}

/// Applies retention as the last successful run would have with today's policy, and adds each deleted key to `gone`. The `upcoming`
/// snapshot displaces no other.
///
/// # Errors
/// No snapshot was deleted, so the store is still `full`.
async fn make_room(
    store: &SnapshotStore,
    upcoming: &SavedSnapshot,
    arguments: &SaveArguments,
    full: BackupError,
    gone: &mut Vec<String>,
) -> Result<(), BackupError> {
    store.sweep(&arguments.cluster).await;
    let Ok(history) = store.outline(&arguments.cluster).await else {
        return Err(full);
    };
    let before = gone.len();
    let (own, others): (Vec<_>, Vec<_>) = history
        .snapshots
        .iter()
        .partition(|entry| retention::governs(entry, upcoming));
    if arguments.keep != Keep::default() {
        let surplus = surplus(store, &history, &own, upcoming, arguments.keep).await;
        store.delete(&surplus, gone).await;
    }
    if gone.len() > before {
        return Ok(());
    }
    let size = |all: &[&SavedSnapshot]| bytes::format(all.iter().map(|it| it.stored_size).sum(), Style::Decimal);
    let mut sentences = vec![full.to_string()];
    if !own.is_empty() && arguments.schedule.is_some() {
        let (count, size) = (own.len(), size(&own));
        sentences.push(format!(
            "This schedule keeps {count} ({size}), and needs space for one more"
        ));
    }
    if let Some(oldest) = others.first() {
        let (count, size, oldest) = (others.len(), size(&others), &oldest.key);
        sentences.push(format!(
            "The retention does not cover snapshots of earlier clusters or other schedules, of which there are {count} ({size}), \
             beginning with {oldest}: delete the files of those that you no longer need"
        ));
    }
    Err(BackupError::new(full.reason, sentences.join(". ")))
}

/// The snapshots that a full store can spare. `own` are those under the retention of the `upcoming` one. A snapshot is deleted only if
/// the data of a later one is there.
async fn surplus(
    store: &SnapshotStore,
    history: &History,
    own: &[&SavedSnapshot],
    upcoming: &SavedSnapshot,
    keep: Keep,
) -> Vec<SavedSnapshot> {
    let now = Timestamp::now();
    for last in retention::confirmed(own, now) {
        if has_data(store, last).await {
            let mut deletable = retention::deletable(history, last, keep, now);
            if deletable.is_empty() {
                deletable.extend(retention::expendable(history, last, keep).cloned());
            }
            return deletable;
        }
    }
    // After a second restore, the store is full before the cluster has saved anything.
    if !upcoming.doubtful
        && let Some(oldest) = retention::expendable(history, upcoming, keep)
    {
        let of_cluster: Vec<_> = history
            .snapshots
            .iter()
            .filter(|entry| entry.cluster_id == oldest.cluster_id)
            .collect();
        if let Some(newest) = retention::confirmed(&of_cluster, now).first()
            && *newest != oldest
            && has_data(store, newest).await
        {
            return vec![oldest.clone()];
        }
    }
    Vec::new()
}

async fn has_data(store: &SnapshotStore, snapshot: &SavedSnapshot) -> bool {
    let data = store.data(snapshot).await;
    data.is_ok_and(|data| data.meta.size == snapshot.stored_size)
}

/// Applies retention and deletes the leftovers of failed runs, adding each deleted key to `gone` at once. A snapshot
/// that may lack writes never displaces another.
async fn tidy(store: &SnapshotStore, new: &SavedSnapshot, arguments: &SaveArguments, gone: &mut Vec<String>) {
    store.sweep(&arguments.cluster).await;
    if arguments.keep == Keep::default() || new.doubtful {
        return;
    }
    match store.outline(&arguments.cluster).await {
        Ok(history) => {
            let superfluous = retention::deletable(&history, new, arguments.keep, Timestamp::now());
            store.delete(&superfluous, gone).await;
        }
        Err(error) => tracing::warn!("skipping retention: {error}"),
    }
}
