//! Compares the data of two members. In most clusters etcd does not do that itself, and a corrupt member must not
//! become the only backup.

use std::time::Duration;

use futures::future::try_join;
use muster_api::Reason;

use super::{LiveMember, error_message};
use crate::error::BackupError;

/// The size of the largest database that is compared, which takes etcd about 0.5 s. Writes to that member block
/// meanwhile: `hashByRev` in etcd's `kvstore.go` holds the lock that they need.
const LARGEST: u64 = 256 << 20;
/// The most attempts after transient failures: a member is lagging, or only one has compacted its history.
const ATTEMPTS: usize = 5;
/// The delay between attempts.
const PAUSE: Duration = Duration::from_millis(300);

/// Checks that another member has the same data as the source. Succeeds if no member can be compared.
///
/// # Errors
/// The data differs.
pub(crate) async fn compare(source: &LiveMember, others: &[LiveMember], patience: Duration) -> Result<(), BackupError> {
    for other in others {
        match agree(source, other, patience).await {
            Ok(true) => {
                tracing::info!("{} and {} have the same data", source.url, other.url);
                return Ok(());
            }
            Ok(false) => {
                let message = format!(
                    "{} and {} have different data at the same revision, so nothing was saved. Find the corrupt member with \
                     `etcdctl endpoint hashkv --cluster` and replace it",
                    source.url, other.url
                );
                return Err(BackupError::new(Reason::MembersDiffer, message));
            }
            Err(why) => tracing::warn!("cannot compare {} with {}: {why}", source.url, other.url),
        }
    }
    Ok(())
}

/// Whether both members have the same data up to the source's current revision.
///
/// # Errors
/// The comparison was impossible, for the returned reason.
pub(crate) async fn agree(source: &LiveMember, other: &LiveMember, patience: Duration) -> Result<bool, String> {
    if source.status.size > LARGEST {
        return Err("the database is too large to hash without blocking clients".to_owned());
    }
    let mut why = String::new();
    for attempt in 0..ATTEMPTS {
        if attempt > 0 {
            tokio::time::sleep(PAUSE).await;
        }
        let compared = tokio::time::timeout(patience, hashes(source, other)).await;
        match compared.map_err(|_| format!("timed out after {} s", patience.as_secs()))? {
            // A hash covers the revisions after the last compaction, so both must have compacted at the same revision.
            Ok([mine, theirs]) if mine.0 == theirs.0 => return Ok(mine.1 == theirs.1),
            Ok(_) => "only one of them has compacted its history".clone_into(&mut why),
            Err(error) => why = error_message(&error),
        }
    }
    Err(why)
}

/// The compacted revision and the hash of both members, at the source's current revision.
async fn hashes(source: &LiveMember, other: &LiveMember) -> Result<[(i64, u32); 2], etcd_client::Error> {
    let status = source.client.clone().status().await?;
    let revision = status.header().map_or(0, etcd_client::ResponseHeader::revision);
    let (mine, theirs) = try_join(hash(source, revision), hash(other, revision)).await?;
    Ok([mine, theirs])
}

async fn hash(member: &LiveMember, revision: i64) -> Result<(i64, u32), etcd_client::Error> {
    let answer = member.client.maintenance_client().hash_kv(revision).await?;
    Ok((answer.compact_version(), answer.hash()))
}
