//! `save`: a snapshot goes from a member into the store. Its entry is written last, and only if all before it was right.

use std::time::{Duration, Instant};

use async_compression::Level;
use async_compression::tokio::write::ZstdEncoder;
use k8s_openapi::jiff::Timestamp;
use muster_api::backup_result::SavedSnapshot;
use tokio_util::sync::CancellationToken;

use crate::catalog::retention;
use crate::cli::{Keep, SaveArguments};
use crate::error::BackupError;
use crate::etcd::verify::Trial;
use crate::etcd::{self, LiveMember, Received, SourceChoice};
use crate::formats::age::{Inlet, Passage};
use crate::interrupt::unless;
use crate::store::SnapshotStore;

/// Carries the command out.
///
/// # Errors
/// There is no new snapshot in the store.
pub(crate) async fn run(
    arguments: &SaveArguments,
    patience: Duration,
    told: &CancellationToken,
) -> Result<SavedSnapshot, BackupError> {
    let store = SnapshotStore::open(&arguments.store, patience)?;
    with_or_without_checksums(&store, async |store| save(store, arguments, patience, told).await).await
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
    // From the start, as some stores take a checksum for a small file and none for a part.
    tracing::warn!("trying again without checksums, which AWS_CHECKSUM_ALGORITHM=none does at once: {first}");
    let saved = save(&plain).await;
    saved.map_err(|second| match second.rejected {
        true => BackupError::new(first.reason, format!("{first}. Without checksums: {second}")),
        false => second,
    })
}

async fn save(
    store: &SnapshotStore,
    arguments: &SaveArguments,
    patience: Duration,
    told: &CancellationToken,
) -> Result<SavedSnapshot, BackupError> {
    let choice = unless(told, choose(arguments, patience)).await?;
    let mut snapshot = take(store, choice, None, arguments, patience, told).await?;
    // The snapshot is there, whatever comes: a pod that is told to end says so in time.
    let mut pruned = vec![];
    tokio::select! {
        () = tidy(store, &snapshot, arguments, &mut pruned) => {}
        () = told.cancelled() => {}
    }
    snapshot.pruned = pruned;
    Ok(snapshot)
}

/// Takes a snapshot of the chosen member, and writes its entry. The archiver has the `auth_revision` noted in that.
///
/// # Errors
/// There is no new snapshot in the store.
pub(crate) async fn take(
    store: &SnapshotStore,
    choice: SourceChoice,
    auth_revision: Option<u64>,
    arguments: &SaveArguments,
    patience: Duration,
    told: &CancellationToken,
) -> Result<SavedSnapshot, BackupError> {
    let begin = Instant::now();
    let SourceChoice {
        source,
        revision,
        is_current,
        ..
    } = choice;
    let trial = arguments.verify.as_deref().map(|folder| Trial::new(folder, revision));
    let trial = trial.transpose()?;
    let taken = store.take_key(&arguments.cluster, revision).await?;
    tracing::info!("taking snapshot {} from {}", taken.key, source.url);
    let saved = async {
        let (received, stored_size, verified) =
            transfer(store, &taken.key, &source, trial, arguments, patience, told).await?;
        let snapshot = SavedSnapshot {
            key: taken.key.clone(),
            taken_at: format!("{:.0}", taken.at),
            revision,
            cluster_id: source.status.cluster,
            etcd_version: source.status.version.clone(),
            size: received.size,
            stored_size,
            sha256: received.sha256,
            encrypted: !arguments.recipients.is_empty(),
            verified,
            doubtful: !is_current || arguments.doubtful,
            instance: arguments.instance.clone(),
            schedule: arguments.schedule.clone(),
            seconds: begin.elapsed().as_secs(),
            pruned: vec![],
        };
        store.write_entry(&snapshot, auth_revision).await?;
        Ok::<_, BackupError>(snapshot)
    };
    let saved = saved.await;
    store.release_key(&taken.key).await;
    let snapshot = saved?;
    tracing::info!(
        "saved {}: {} bytes, {} in the store",
        snapshot.key,
        snapshot.size,
        snapshot.stored_size
    );
    Ok(snapshot)
}

/// Finds the member that gives the snapshot, and checks its data.
async fn choose(arguments: &SaveArguments, patience: Duration) -> Result<SourceChoice, BackupError> {
    let choice = etcd::choose(&arguments.endpoints, &arguments.certificates).await?;
    etcd::compare(&choice.source, &choice.others, patience).await?;
    Ok(choice)
}

/// Brings the data into the store, and returns what they were, how many bytes they take there, and whether they were verified.
/// The store is told to forget what broke off.
async fn transfer(
    store: &SnapshotStore,
    key: &str,
    source: &LiveMember,
    mut trial: Option<Trial>,
    arguments: &SaveArguments,
    patience: Duration,
    told: &CancellationToken,
) -> Result<(Received, u64, bool), BackupError> {
    let encrypted = !arguments.recipients.is_empty();
    let passage = Passage::encrypt(&arguments.recipients)?;
    let mut upload = store.upload(key, encrypted, arguments.verify.is_some()).await?;
    let fill = async |inlet: &mut Inlet| {
        let packed = ZstdEncoder::with_quality(inlet, Level::Fastest);
        let copy = |part: &[u8]| trial.as_mut().map_or(Ok(()), |trial| trial.add(part));
        etcd::receive(source, packed, copy, patience).await
    };
    let moved = unless(told, passage.run(fill, async |outlet| upload.send(outlet).await)).await;
    let good = match (moved, trial) {
        (Ok((received, ())), Some(trial)) => unless(told, trial.run(source, patience))
            .await
            .map(|verified| (received, verified)),
        (moved, _) => moved.map(|(received, ())| (received, false)),
    };
    match good {
        Ok((received, verified)) => {
            let sent = upload.finish().await?;
            store.check_size(key, encrypted, &sent).await?;
            if arguments.verify.is_some() {
                unless(told, store.check_data(key, encrypted, &sent)).await?;
            }
            Ok((received, sent.size, verified))
        }
        Err(error) => {
            upload.abort().await;
            Err(error)
        }
    }
}

/// Deletes what retention no longer keeps, and the remains of failed runs, and notes the keys that are `gone` as it goes. A snapshot
/// that may lack writes takes no other's place.
async fn tidy(store: &SnapshotStore, new: &SavedSnapshot, arguments: &SaveArguments, gone: &mut Vec<String>) {
    store.sweep(&arguments.cluster).await;
    if arguments.keep == Keep::default() || new.doubtful {
        return;
    }
    match store.history(&arguments.cluster).await {
        Ok(history) => {
            let superfluous = retention::deletable(&history, new, arguments.keep, Timestamp::now());
            store.delete(&superfluous, gone).await;
        }
        Err(error) => tracing::warn!("skipping retention: {error}"),
    }
}
