//! Writes to the volume: updates of the identity file, and creating and deleting archives.

use std::path::PathBuf;

use muster_api::HexId;
use muster_membership::{ArchiveReason, Time};

use super::Executor;
use crate::kubernetes::service_account;
use crate::sidecar::maintenance::wal_upgrade::WalMarker;
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::archive::archive_with;
use crate::sidecar::member::opened;
use crate::volume::archive::LEARNER;
use crate::volume::{MIN_FREE, MemberRecord, Volume, VolumeIdentity};

impl Executor {
    /// Records in the identity file what the running etcd has shown about its membership.
    pub(crate) fn record_membership(&self, member: &mut LocalMember, now: Time) {
        self.note_good_start(member, now);
        self.note_home(member, now);
        self.note_learner_slots(member);
    }

    /// Marks the volume's data as another cluster's.
    pub(super) fn adopt_volume(&self, member: &mut LocalMember) -> anyhow::Result<()> {
        let config = &self.ctx.config;
        // After a failure, the volume is opened again.
        member.volume = None;
        member.volume = Some(Volume::adopt(
            &config.volume,
            &config.pod,
            config.home(),
            rand::random(),
        )?);
        Ok(())
    }

    /// Records the cluster of a volume of format version 1, which does not name it. It is the cluster that lists the
    /// member under this seat's own URL, which includes the namespace.
    fn note_home(&self, member: &mut LocalMember, now: Time) {
        let noted = member.identity().is_none_or(|identity| identity.home.is_some());
        let (false, Some(list), Some(status)) = (noted, &member.observed.local_list, member.observed.local.fresh(now))
        else {
            return;
        };
        let listed = list.members.get(&status.identity.member);
        let here = listed.is_some_and(|listed| {
            let mut urls = listed.peer_urls.iter();
            urls.any(|url| member.observed.me.is_reached_at(url))
        });
        if !here || list.cluster != status.identity.cluster || status.leader.is_none() {
            return;
        }
        let home = self.ctx.config.home();
        record(member, "the owning cluster on the volume", |id| id.home = Some(home));
    }

    /// Records that the member is a voter, and the image and options of an etcd that serves, since they can open this
    /// data.
    fn note_good_start(&self, member: &mut LocalMember, now: Time) {
        let status = member.observed.local.fresh(now);
        let votes = status.is_some_and(|status| !status.learner);
        let serves = status.is_some_and(|status| status.leader.is_some());
        if votes && member.identity().is_some_and(|identity| identity.learner) {
            record(member, "the promotion on the volume", |id| {
                (id.learner, id.join_attempts) = (false, 0)
            });
        }
        if serves {
            let settings = Some(self.ctx.settings());
            record(member, "the last working settings on the volume", |id| {
                id.last_good = settings;
                id.service_account.clone_from(&service_account::UID);
            });
        }
    }
}

/// Records in the identity file which etcd versions can read the data, and checks the free space again.
pub(crate) fn record_storage(member: &mut LocalMember, marker: Option<WalMarker>) {
    // The index from which the WAL is free of etcd 3.5 entries.
    if let Some(WalMarker(from)) = marker {
        let what = "on the volume whether the WAL has etcd 3.5 entries";
        record(member, what, |id| id.log_without_3_5_from = from);
    }
    note_storage_version(member);
    note_full_disk(member);
}

/// Records on the volume that its member was removed.
pub(super) fn note_tombstone(member: &mut LocalMember) -> anyhow::Result<()> {
    let wal = member.observed.disk.wal;
    member.update_volume(|id| {
        id.tombstone = wal.map(|w| MemberRecord {
            member_id: HexId(w.member.0),
            cluster_id: HexId(w.cluster.0),
        });
    })
}

/// Archives the volume's data, and returns the archive's directory if there was any.
pub(super) fn archive(member: &mut LocalMember, reason: ArchiveReason, why: &str) -> anyhow::Result<Option<PathBuf>> {
    let volume = opened(&mut member.volume)?;
    let never_voted = reason == ArchiveReason::Removed && volume.identity().learner;
    let name = if never_voted {
        LEARNER.to_owned()
    } else {
        reason.to_string()
    };
    let corrupt = matches!(reason, ArchiveReason::Corrupt | ArchiveReason::Differs);
    archive_with(member, name, why, corrupt, Volume::archive)
}

/// Archives the volume's data, and keeps its database for the cluster that this volume has claimed to bootstrap.
pub(super) fn keep_database(member: &mut LocalMember, why: &str) -> anyhow::Result<()> {
    let file = member
        .awaited_snapshot()
        .ok_or_else(|| anyhow::anyhow!("the bootstrap claim is no longer known"))?;
    archive_with(member, "recovered".to_owned(), why, false, |volume, archiving| {
        volume.keep_database(&file, archiving)
    })
}

pub(super) fn prune_archives(member: &mut LocalMember) -> anyhow::Result<()> {
    let volume = opened(&mut member.volume)?;
    // Delete snapshots first, so that no archive is deleted because of the space that they take.
    volume.delete_snapshots()?;
    volume.prune(MIN_FREE)?;
    member.memory.pruned = true;
    Ok(())
}

/// Whether archives take the last free space on a voter's disk. What a learner has received is never the only copy, and
/// is deleted by other code.
pub(super) fn archives_are_in_the_way(member: &LocalMember) -> bool {
    let volume = member.volume.as_ref().filter(|volume| !volume.identity().learner);
    volume.is_some_and(|volume| volume.needs_pruning(MIN_FREE).unwrap_or(false))
}

/// Requests another pruning of the archives if the disk has filled since the last one.
fn note_full_disk(member: &mut LocalMember) {
    if member.memory.pruned && archives_are_in_the_way(member) {
        member.memory.pruned = false;
    }
}

/// Records which etcd version can start with the data, because an etcd that cannot start reports nothing.
fn note_storage_version(member: &mut LocalMember) {
    if let Some(version) = member.release.storage.or(member.release.minor())
        && member.volume.is_some()
    {
        record(member, "the storage version on the volume", |id| {
            id.storage_version = Some(version.to_string())
        });
    }
}

/// Writes the identity file if `change` makes a difference. A failure is only logged.
fn record(member: &mut LocalMember, what: &str, change: impl FnOnce(&mut VolumeIdentity)) {
    if let Err(error) = member.update_volume(change) {
        tracing::warn!(%error, "failed to record {what}");
    }
}
