//! Reads the volume: its identity file and etcd's data.

use std::time::Duration;

use muster_api::HexId;
use muster_membership::{
    ClusterId, Disk, Identity, Launcher, MemberId, RollbackNotes, Unread, founding_cluster_id, founding_member_id,
    founding_urls,
};

use super::{Observer, misplaced};
use crate::kubernetes::service_account;
use crate::sidecar::member::LocalMember;
use crate::volume::database;
use crate::volume::{MemberRecord, Volume, VolumeError, wal};

/// How long after a restored pod has started a tool may restore its Role and RoleBinding.
const PERMISSIONS_TIMEOUT: Duration = Duration::from_secs(300);

impl Observer {
    /// Opens the volume if necessary, and records its contents.
    pub(super) fn observe_volume(&self, member: &mut LocalMember) {
        let was_open = member.volume.is_some();
        if let Err(mut error) = self.open_volume(member) {
            misplaced::advise(&mut error, &self.ctx.config, member);
            member.observed.disk = Disk {
                of_another: is_of_another(&error),
                unreadable: Some(error.to_string()),
                ..Disk::default()
            };
            return;
        }
        let Some(volume) = &member.volume else { return };
        if !was_open {
            self.ctx.birth.saw_revisions(volume.archived_revisions());
        }
        let mut revision = member.observed.disk.revision;
        // A running etcd changes its database during the read, and reports its revision itself.
        if matches!(member.observed.launcher, Launcher::AwaitingPlan { .. }) || volume.identity().foreign {
            revision = last_revision(volume);
            self.ctx.birth.saw_revisions([revision]);
        }
        member.observed.me.volume.clone_from(&volume.identity().volume);
        member.observed.disk = Disk {
            revision,
            ..disk(volume, &member.observed.me.peer_url)
        };
    }

    /// Reads the revision of the seat's own data, if it is offered for an adoption. This must follow the other reads, which decide that.
    pub(super) fn observe_offered_revision(&self, member: &mut LocalMember) {
        if let Some(volume) = &member.volume
            && member.observed.known_record().is_some_and(|record| record.adopts)
            && member.observed.outage.is_some()
        {
            member.observed.disk.revision = last_revision(volume);
        }
    }

    /// Records whether etcd added entries to its WAL between a recovery's claim and its exit. This must run before etcd is
    /// polled, so that either the poll or the WAL shows a new leader.
    pub(super) fn observe_late_entries(&mut self, member: &mut LocalMember) {
        // An unreadable WAL must not prevent the recovery, which needs only the database.
        let read = || wal::last_entry(&self.ctx.config.data_dir()).unwrap_or_default();
        match member.observed.launcher {
            Launcher::Running if member.observed.claims_successor() => _ = self.entry_at_claim.get_or_insert_with(read),
            Launcher::Running => self.entry_at_claim = None,
            Launcher::AwaitingPlan { .. } => {
                member.observed.disk.late_entries = self.entry_at_claim.take().is_some_and(|entry| entry != read());
            }
            Launcher::Absent | Launcher::Blocked | Launcher::LockFails { .. } => {}
        }
    }

    /// Whether the birth record is denied to a service account under which the volume has not served.
    pub(super) fn awaits_permissions(&self, member: &LocalMember) -> bool {
        let former = member.identity().and_then(|identity| identity.service_account.as_ref());
        let is_new = former.is_some_and(|former| service_account::UID.as_ref() != Some(former));
        let birth = &member.observed.birth;
        let is_denied = birth.seen.is_none() && matches!(birth.failed, Some((_, Unread::Refused(_))));
        is_new && is_denied && self.ctx.age() < PERMISSIONS_TIMEOUT
    }

    /// Whether the birth record requests the adoption of volumes from another cluster or tool.
    fn adopts(&self, member: &LocalMember) -> bool {
        let record = member
            .observed
            .birth
            .fresh(self.ctx.now())
            .and_then(|record| record.as_ref());
        record.is_some_and(|record| record.adopts)
    }

    /// Whether the volume still has to be adopted.
    pub(super) fn awaits_adoption(&self, member: &LocalMember) -> bool {
        (member.observed.disk.nameless || member.observed.disk.of_another) && self.adopts(member)
    }

    /// Opens the volume, and adopts it if it came from another cluster or tool and the birth record asks for that. etcd is never
    /// started on adopted data as it is.
    fn open_volume(&self, member: &mut LocalMember) -> Result<(), VolumeError> {
        let (root, pod, home) = (&self.ctx.config.volume, &self.ctx.config.pod, self.ctx.config.home());
        let opened = match member.volume.take() {
            Some(volume) => Ok(volume),
            None => Volume::open(root, pod, &home, rand::random()),
        };
        let is_foreign = opened
            .as_ref()
            .map_or_else(is_of_another, |volume| volume.identity().home.is_none());
        member.volume = Some(if is_foreign && self.adopts(member) {
            Volume::adopt(root, pod, home, rand::random())?
        } else {
            opened?
        });
        Ok(())
    }
}

/// Whether the volume may hold the data of another cluster.
fn is_of_another(error: &VolumeError) -> bool {
    matches!(
        error,
        VolumeError::OtherSeat { .. } | VolumeError::Foreign { .. } | VolumeError::SeveralMembers { .. }
    )
}

/// The last revision in the volume's database; 0 if that cannot be read.
fn last_revision(volume: &Volume) -> u64 {
    database::revisions(&volume.database()).map_or(0, |revisions| revisions.current)
}

/// The volume as the core sees it.
fn disk(volume: &Volume, peer_url: &str) -> Disk {
    let identity = volume.identity();
    let join = identity.join.map(identity_of);
    let (wal, unreadable) = match volume.wal_metadata() {
        Ok(Some(found)) => match volume.is_unborn() {
            // The WAL has no acknowledged writes, and etcd cannot resume from it.
            Ok(true) => (None, None),
            Ok(false) => {
                let found = Identity {
                    member: MemberId(found.node_id),
                    cluster: ClusterId(found.cluster_id),
                };
                (Some(found), None)
            }
            // Starting from this WAL might hang forever.
            Err(error) => (None, Some(error.to_string())),
        },
        Ok(None) => (None, None),
        // Let etcd decide about a WAL with a damaged header. The identity file records which member it belongs to.
        Err(error) => {
            let founded = identity.claim.as_ref().map(|claim| {
                let cluster = ClusterId(claim.cluster_id.0);
                let founds = |url: &String| founding_cluster_id(url, &claim.token) == cluster;
                let url = founding_urls(peer_url).into_iter().find(founds);
                Identity {
                    member: founding_member_id(url.as_deref().unwrap_or(peer_url), &claim.token),
                    cluster,
                }
            });
            let known = join.or(founded);
            let is_io = matches!(error, VolumeError::Io { .. } | VolumeError::Broken { .. });
            (known, (is_io || known.is_none()).then(|| error.to_string()))
        }
    };
    let archiving = volume
        .is_archiving()
        .then(|| "archiving of the data could not be completed".to_owned());
    Disk {
        wal,
        join,
        wal_seen: identity.wal_seen,
        nameless: identity.home.is_none(),
        leftovers: wal.is_none() && volume.data_dir().join("member").exists(),
        tombstone: identity.tombstone.map(identity_of),
        former_name: identity.former_name.clone(),
        corrupt_before: identity.discarded_corrupt,
        foreign: identity.foreign,
        revision: 0,
        of_another: false,
        own_token_key: wal.is_some_and(|wal| identity.own_token_key == Some(HexId(wal.cluster.0))),
        claimed: identity.claim.as_ref().map(|claim| ClusterId(claim.cluster_id.0)),
        late_entries: false,
        snapshot: None,
        unreadable: unreadable.or(archiving),
        rollback: rollback_notes(volume),
    }
}

fn identity_of(record: MemberRecord) -> Identity {
    Identity {
        member: MemberId(record.member_id.0),
        cluster: ClusterId(record.cluster_id.0),
    }
}

fn rollback_notes(volume: &Volume) -> RollbackNotes {
    let staging = volume.staged_request();
    RollbackNotes {
        held: volume.identity().held,
        staged: staging.as_ref().is_some_and(|id| volume.staged_snapshot(id).exists()),
        staging,
        ..RollbackNotes::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::volume::{FoundingClaim, Home};

    #[test]
    fn an_io_error_makes_the_volume_unreadable_and_a_damaged_header_is_left_to_etcd() {
        let root = tempfile::tempdir().unwrap();
        let home = crate::kubernetes::mock_api::config().home();
        let mut volume = Volume::open(root.path(), "c-0", &home, [7; 16]).unwrap();
        let claim = FoundingClaim {
            token: "t".into(),
            cluster_id: HexId(1),
        };
        volume.update(|identity| identity.claim = Some(claim)).unwrap();
        let segment = volume
            .data_dir()
            .join("member/wal/0000000000000000-0000000000000000.wal");
        std::fs::create_dir_all(&segment).unwrap();
        assert!(
            disk(&volume, "http://c-0")
                .unreadable
                .unwrap()
                .starts_with("cannot read")
        );
        std::fs::remove_dir(&segment).unwrap();
        std::fs::write(&segment, "damaged").unwrap();
        assert_eq!(disk(&volume, "http://c-0").unreadable, None);
    }

    #[test]
    fn a_volume_of_format_version_1_is_nameless_until_its_cluster_is_recorded() {
        let root = tempfile::tempdir().unwrap();
        let home = Home {
            namespace: "a".to_owned(),
            cluster: "c1".to_owned(),
        };
        let open = || Volume::open(root.path(), "c1-0", &home, [7; 16]).unwrap();
        std::fs::write(root.path().join("identity.json"), r#"{"volume": "v", "pod": "c1-0"}"#).unwrap();
        assert!(disk(&open(), "http://c1-0").nameless);
        open().update(|identity| identity.home = Some(home.clone())).unwrap();
        assert!(!disk(&open(), "http://c1-0").nameless);
    }
}
