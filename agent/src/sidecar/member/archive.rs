//! Archives the local member's data.

use super::{LocalMember, opened};
use crate::sidecar::clock::wall_clock;
use crate::volume::{self, Archiving, Volume};

/// Describes the archive, and calls `how` to move the data there.
pub(crate) fn archive_with<T>(
    member: &mut LocalMember,
    reason: String,
    why: &str,
    corrupt: bool,
    how: impl FnOnce(&mut Volume, Archiving) -> volume::Result<T>,
) -> anyhow::Result<T> {
    let data = member.observed.disk.wal.or(member.observed.disk.join);
    let archiving = Archiving {
        reason,
        why: why.to_owned(),
        at: wall_clock(),
        member_id: data.map(|data| data.member.0),
        cluster_id: data.map(|data| data.cluster.0),
        random: rand::random(),
        discarded_corrupt: member.observed.disk.corrupt_before || corrupt,
    };
    let result = how(opened(&mut member.volume)?, archiving);
    if result.is_err() {
        // Reopening the volume completes the interrupted archiving.
        member.volume = None;
    }
    Ok(result?)
}
