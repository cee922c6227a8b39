//! Applies segments to a base. They are downloaded and unpacked on the runtime while a thread applies the earlier ones.

use std::path::Path;

use muster_api::Reason;
use muster_replay::{Checkpoint, Event, Replay, ReplayError};
use prost::Message as _;
use tokio::sync::mpsc;

use super::{Route, blocking, failure};
use crate::error::BackupError;
use crate::etcd::KeyValue;
use crate::formats::segment::{Revision, Segment, SegmentName};

/// Applies the segments up to exactly `target`. Returns `None` if one is damaged, which the route then avoids.
///
/// # Errors
/// Overlapping segments differ, the revisions do not continue the base, or the store or the scratch directory fails.
pub(super) async fn segments(
    route: &mut Route<'_>,
    names: Vec<SegmentName>,
    mut replay: Replay,
    target: i64,
    scratch: &Path,
) -> Result<Option<Replay>, BackupError> {
    let (sender, mut segments) = mpsc::channel(1);
    let applying = blocking(move || {
        while let Some(segment) = segments.blocking_recv() {
            apply(&mut replay, segment, target)?;
        }
        Ok(replay)
    });
    let mut reader = route.reader(names.clone());
    for name in names {
        match reader.next().await {
            Ok(Some(segment)) => {
                if sender.send(segment).await.is_err() {
                    break;
                }
            }
            Ok(None) => break,
            // If the segment is intact by itself, it contradicts another one, and it is unknown which is correct.
            Err(error) if error.reason == Reason::ArchiveCorrupt => {
                return route.read(name).await?.map_or(Ok(None), |_| Err(error));
            }
            Err(error) => return Err(error),
        }
    }
    drop(sender);
    let reached = applying.await.and_then(|replay| match replay.revision() {
        revision if revision == target => Ok(replay),
        revision => Err(ReplayError::InvalidRevision {
            revision: revision + 1,
            cause: "no segment has it",
        }),
    });
    let reached = reached.map_err(|error| failure(&format!("revision {target}"), error, scratch));
    reached.map(Some)
}

fn apply(replay: &mut Replay, segment: Segment, target: i64) -> Result<(), ReplayError> {
    for lease in segment.leases {
        replay.lease(lease.id, lease.ttl);
    }
    for checkpoint in segment.checkpoints {
        replay.checkpoint(Checkpoint {
            hash: checkpoint.hash,
            revision: checkpoint.revision,
            compact_revision: checkpoint.compact_revision,
        });
    }
    let wanted = replay.revision() + 1..=target;
    for revision in segment.revisions.into_iter().filter(|it| wanted.contains(&it.number)) {
        let (number, records) = (revision.number, encode(revision));
        let events = records.iter().map(|(deleted, bytes)| {
            if *deleted {
                Event::Delete(bytes)
            } else {
                Event::Put(bytes)
            }
        });
        replay.apply(number, events)?;
    }
    Ok(())
}

/// For each event, whether it is a deletion, and then its key, or else the record that etcd stored.
fn encode(revision: Revision) -> Vec<(bool, Vec<u8>)> {
    let records = revision.events.into_iter().map(|event| {
        if event.deleted {
            return (true, event.key);
        }
        let record = KeyValue {
            key: event.key,
            create_revision: event.create_revision,
            mod_revision: revision.number,
            version: event.version,
            value: event.value,
            lease: event.lease,
        };
        (false, record.encode_to_vec())
    });
    records.collect()
}
