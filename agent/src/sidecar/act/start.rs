//! Starts etcd: makes the required state durable on the volume, and then sends the flags to the launcher.

use std::time::Duration;

use anyhow::Context as _;
use muster_api::HexId;
use muster_api::protocol::snapshot_source::SnapshotSource;
use muster_membership::{Birth, FirstStart, StartPlan, founding_cluster_id};

use super::Executor;
use super::volume::archives_are_in_the_way;
use super::volume::prune_archives;
use crate::sidecar::flags::client_auth;
use crate::sidecar::flags::{SeatFlags, restore_order, start_flags};
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::archive::archive_with;
use crate::sidecar::member::opened;
use crate::socket::protocol::{RestoreOrder, StartOrder};
use crate::volume::database;
use crate::volume::{Archiving, FoundingClaim, Volume};

/// How long to wait for the kubelet to mount the current certificates.
const CERTIFICATES_TIMEOUT: Duration = Duration::from_secs(20);
/// The time within which a joining etcd must create its WAL. It first queries every member, which takes 2 s for an
/// unreachable one, and hangs if a node dies after accepting the connection. The leader's agent evicts an unresponsive
/// learner after 2 min.
const WAL_CREATION_TIMEOUT: Duration = Duration::from_secs(40);

impl Executor {
    /// Tells the launcher to start etcd.
    pub(super) async fn start(&mut self, member: &mut LocalMember, plan: &StartPlan) -> anyhow::Result<()> {
        // The wait is bounded, so that certificates that have changed since cannot keep the member down. If the right
        // ones arrive later, the check of the certificates restarts etcd.
        anyhow::ensure!(
            self.ctx.age() > CERTIFICATES_TIMEOUT || !self.ctx.config.certificates.are_outdated(),
            "the kubelet has not mounted the current CA certificates yet"
        );
        if let StartPlan::New { token, from_snapshot } = plan {
            self.prepare_founding(member, token, *from_snapshot)?;
        }
        if let StartPlan::Existing { .. } = plan {
            opened(&mut member.volume)?.make_room(member.observed.database)?;
        }
        if *plan == StartPlan::Resume && self.ctx.exited_with_full_disk() && archives_are_in_the_way(member) {
            // On a full disk, etcd exits before it is seen to vote, so prune now. A failure does not block the start.
            if let Err(error) = prune_archives(member) {
                tracing::warn!(%error, "failed to delete archives to free space for etcd");
            }
        }
        let beside_others = has_external_members(member, plan)?;
        let own_key = self.own_token_key(member, plan)?;
        let data_dir = self.ctx.config.data_dir();
        let common_name = self.ctx.agents_user();
        let peer_url = member.observed.me.peer_url.clone();
        let seat = SeatFlags {
            certificates: &self.ctx.config.certificates,
            common_name: (!beside_others).then_some(&common_name),
            migrating: beside_others,
            name: &self.ctx.config.pod,
            data_dir: &data_dir,
            peer_url: &peer_url,
            http_port: self.ctx.config.http_port,
            ipv6: self.ctx.config.pod_ip.is_ipv6(),
            options: &self.ctx.options,
        };
        let restore = self.first_data(member, seat, plan)?;
        let demands_login = self.starts_with_login(member, plan, restore.is_some()).await?;
        let run_dir = self.ctx.config.run_dir();
        let mut args = client_auth::prepare(seat.certificates, run_dir, seat.options, own_key, demands_login)?;
        args.extend(start_flags(seat, plan));
        let learner_places = self.slots_for(member, plan)?;
        member.voters.note_start(matches!(plan, StartPlan::New { .. }));
        self.next_plan += 1;
        let joins = matches!(plan, StartPlan::Existing { .. });
        member.observed.first_start = joins.then(|| FirstStart {
            at: self.ctx.now(),
            stalled: false,
        });
        member.resumed_at = resumed_at(member, plan);
        let mut order = StartOrder {
            plan: self.next_plan,
            args,
            data_dir,
            log_within: joins.then_some(WAL_CREATION_TIMEOUT),
            learner_places,
            restore,
            closed: Vec::new(),
            unverified: *plan == StartPlan::Resume && !opened(&mut member.volume)?.identity().learner,
        };
        self.close_ports_if_due(&mut order);
        Ok(self.ctx.launcher.send_start(order)?)
    }

    /// The restore that gives a new cluster its data or its users, if it needs one.
    fn first_data(
        &self,
        member: &mut LocalMember,
        seat: SeatFlags<'_>,
        plan: &StartPlan,
    ) -> anyhow::Result<Option<RestoreOrder>> {
        let StartPlan::New { token, from_snapshot } = plan else {
            return Ok(None);
        };
        if !from_snapshot {
            return self.restore_of_users(member, seat, token);
        }
        if install_prepared(member)? {
            return Ok(None);
        }
        self.set_recovered_password(member)?;
        self.restore_order(member, seat, token).map(Some)
    }

    /// Records on the volume which cluster this seat bootstraps, and from what.
    fn prepare_founding(&self, member: &mut LocalMember, token: &str, from_snapshot: bool) -> anyhow::Result<()> {
        // The birth record is authoritative. It may hold the claim of an earlier attempt whose write appeared to fail.
        let claim = FoundingClaim {
            token: token.to_owned(),
            cluster_id: HexId(founding_cluster_id(&member.observed.me.peer_url, token).0),
        };
        member.update_volume(|id| id.claim = Some(claim))?;
        // etcd would resume from a WAL that has no commits, and wait forever for a leader.
        if opened(&mut member.volume)?.is_unborn()? {
            archive_interrupted_start(member)?;
        }
        let source = from_snapshot.then(|| self.restored_from(member)).transpose()?;
        member.update_volume(|id| id.restored_from = source)
    }

    /// Describes the snapshot on the volume, and chooses the restored cluster's first revision.
    fn restored_from(&self, member: &LocalMember) -> anyhow::Result<SnapshotSource> {
        let source = snapshot_source(member)?;
        let (volume, snapshot) = (member.volume.as_ref(), member.awaited_snapshot());
        if volume
            .zip(snapshot)
            .is_some_and(|(volume, snapshot)| volume.has_prepared(&snapshot))
        {
            // The rollback's preparation has already recorded the first revision in the description.
            return Ok(source);
        }
        let data = source.revision.and_then(|it| it.try_into().ok()).unwrap_or(0);
        // The cluster that a rollback replaces may have written more since it last reported.
        let replaced = volume.and_then(Volume::rolled_back_database);
        let replaced = replaced.and_then(|file| database::revisions(&file));
        let seen = [
            source.highest_stored(),
            replaced.map_or(0, |revisions| revisions.current),
        ];
        Ok(SnapshotSource {
            first_revision: Some(self.ctx.birth.first_revision(data, &seen)?.try_into()?),
            ..source
        })
    }

    /// Builds the order to restore the snapshot on the volume. etcd must not start without it, or the cluster would be
    /// empty.
    fn restore_order(&self, member: &LocalMember, seat: SeatFlags<'_>, token: &str) -> anyhow::Result<RestoreOrder> {
        let (Some(volume), Some(snapshot)) = (&member.volume, member.awaited_snapshot()) else {
            anyhow::bail!("the snapshot is no longer available");
        };
        let made = volume.restored();
        // If the file is not a database, `etcdutl` reports the error.
        let last = database::revisions(&snapshot).map_or(0, |revisions| revisions.last_key);
        let first = volume.identity().restored_from.as_ref().map(SnapshotSource::started_at);
        let bump = first
            .context("the first revision is not recorded")?
            .saturating_sub(last);
        Ok(restore_order(seat.name, seat.peer_url, token, &snapshot, made, bump))
    }
}

/// The last revision in the database, if etcd resumes from it.
fn resumed_at(member: &LocalMember, plan: &StartPlan) -> Option<i64> {
    if *plan != StartPlan::Resume {
        return None;
    }
    let revisions = database::revisions(&member.volume.as_ref()?.database())?;
    revisions.current.try_into().ok()
}

/// Installs the data directory that a rollback has prepared. Returns false if there is none.
fn install_prepared(member: &LocalMember) -> anyhow::Result<bool> {
    match (&member.volume, member.awaited_snapshot()) {
        (Some(volume), Some(snapshot)) => Ok(volume.install_prepared(&snapshot)?),
        _ => Ok(false),
    }
}

/// Whether the cluster has external members, whose certificates have other common names. The result is recorded on the
/// volume, so that a member still accepts them if it restarts while the API server is unavailable.
fn has_external_members(member: &mut LocalMember, plan: &StartPlan) -> anyhow::Result<bool> {
    let noted = opened(&mut member.volume)?.identity().beside_others;
    // Once a successor cluster has begun, the external members belong to its predecessor, whose data may still resume.
    let wal = member.observed.disk.wal;
    let is_old = |record: &Birth| wal.is_some_and(|wal| record.predecessors.contains(&wal.cluster));
    let beside = |record: &Birth| !record.joins.is_empty() && (!record.begun || is_old(record));
    let known = member.observed.known_record().map(beside);
    let there = known.unwrap_or(noted);
    if there != noted
        && let Err(error) = member.update_volume(|id| id.beside_others = there)
    {
        anyhow::ensure!(*plan == StartPlan::Resume, error);
        tracing::warn!(%error, "failed to record on the volume whether there are external members");
    }
    Ok(there)
}

/// Describes the snapshot on the volume, from the uploader's metadata and from the database itself.
fn snapshot_source(member: &LocalMember) -> anyhow::Result<SnapshotSource> {
    let (Some(record), Some(file)) = (member.observed.known_record(), member.awaited_snapshot()) else {
        anyhow::bail!("the snapshot is no longer available");
    };
    let sent = crate::volume::source_of(&file);
    let revision = database::revisions(&file).and_then(|revisions| revisions.current.try_into().ok());
    Ok(SnapshotSource {
        source: record.snapshot.clone().unwrap_or_default(),
        revision: revision.or(sent.revision),
        // A recovery has no uploader, and a rollback's snapshot may predate the last cluster.
        cluster_id: sent.cluster_id.or(record.predecessors.last().map(|id| HexId(id.0))),
        ..sent
    })
}

/// Archives the files of an etcd that was stopped before its first commit.
pub(super) fn archive_interrupted_start(member: &mut LocalMember) -> anyhow::Result<()> {
    let found = opened(&mut member.volume)?.wal_metadata()?;
    let why = "etcd was stopped before it committed anything: restarting the bootstrap";
    archive_with(member, "unborn".into(), why, false, |volume, archiving| {
        volume.archive_unborn(Archiving {
            member_id: found.map(|wal| wal.node_id),
            cluster_id: found.map(|wal| wal.cluster_id),
            ..archiving
        })
    })?;
    tracing::info!("archived a WAL that has no commits");
    if let Err(error) = opened(&mut member.volume)?.prune_unborn() {
        tracing::warn!(%error, "failed to delete older WALs that have no commits");
    }
    member.observed.disk.leftovers = false;
    Ok(())
}
