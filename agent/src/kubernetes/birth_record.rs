//! Reads the birth record, and updates it by compare-and-swap.

mod revisions;
mod rollback;

use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::jiff::Timestamp;
use kube::api::PostParams;
use muster_api::HexId;
use muster_api::protocol::birth::{BirthRecord, Claim, Formed, Founding};
use muster_api::protocol::rollback::record::{PROGRESS, REQUEST};
use muster_api::protocol::snapshot_source::SnapshotSource;
use muster_membership::{Birth, BirthPhase, ClusterId, Provenance, Seat};

use super::Kubernetes;
use crate::process::runtime::lock;

/// After a write times out, the next read shows whether it was applied.
const WRITE_TIMEOUT: Duration = Duration::from_millis(2_500);

/// Access to the birth record. Every update is a compare-and-swap against the version that was last read.
#[derive(Debug)]
pub(crate) struct BirthStore {
    api: Kubernetes,
    last: Mutex<Option<ConfigMap>>,
    /// The last record that was read. It is kept if the ConfigMap is deleted.
    known: Mutex<Option<BirthRecord>>,
    /// The last record that named a cluster. It is kept if the ConfigMap is emptied, too.
    last_claimed: Mutex<Option<BirthRecord>>,
    /// The highest revision that this agent has seen on any seat. Every write takes it into account.
    highest_revision: AtomicU64,
}

/// Why the record could not be read or written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BirthFailure {
    /// The request to the API server failed.
    #[error(transparent)]
    Kube(#[from] kube::Error),
    /// The write timed out. It may still have been applied.
    #[error("the API server did not respond in time")]
    Silent,
    /// The ConfigMap is not a valid birth record.
    #[error(transparent)]
    Record(#[from] muster_api::protocol::birth::BirthError),
    /// The record has changed, and the write's precondition no longer holds.
    #[error("the birth record has changed: {0}")]
    Changed(&'static str),
}

impl BirthStore {
    pub(crate) fn new(api: Kubernetes) -> Self {
        Self {
            api,
            last: Mutex::default(),
            known: Mutex::default(),
            last_claimed: Mutex::default(),
            highest_revision: AtomicU64::new(0),
        }
    }

    /// Reads the record from the API server.
    ///
    /// # Errors
    /// The request failed, or the record is invalid.
    pub(crate) async fn read(&self) -> Result<Option<Birth>, BirthFailure> {
        let name = self.api.config.names().birth_record();
        let object = self.api.config_maps.get_opt(&name).await?;
        let record = object.as_ref().map(parse).transpose()?;
        *lock(&self.last) = object;
        let uid = self.uid();
        if let Some(record) = &record {
            *lock(&self.known) = Some(record.clone());
            if record.cluster_id().is_some() {
                *lock(&self.last_claimed) = Some(record.clone());
            }
        }
        let namespace = &self.api.config.namespace;
        Ok(record.map(|record| seen(&record, uid.as_deref(), namespace, self.api.clock.now())))
    }

    /// The UID of the ConfigMap that was last read.
    fn uid(&self) -> Option<String> {
        lock(&self.last).as_ref()?.metadata.uid.clone()
    }

    /// Whether the record, as it was last seen, says that `cluster` has its own token key.
    pub(crate) fn has_own_token_key(&self, cluster: HexId) -> bool {
        let lists = |record: &BirthRecord| record.own_token_keys().any(|id| id == cluster);
        lock(&self.known).as_ref().is_some_and(lists)
    }

    /// Writes a bootstrap claim, or takes over the one with `token` from this seat's previous volume.
    ///
    /// `operated` means that an operator manages the cluster. The operator writes the TLS mode to the record, and
    /// replaces pods that have another mode.
    ///
    /// # Errors
    /// Another seat claimed the record first, the TLS mode differs, or the request failed.
    pub(crate) async fn claim(
        &self,
        token: &str,
        seat: Seat,
        volume: &str,
        cluster: ClusterId,
        operated: bool,
    ) -> Result<(), BirthFailure> {
        self.write(|record| {
            let effective = record.effective();
            let is_unclaimed = effective.phase == Founding::Unclaimed;

            let taken = match &effective.phase {
                Founding::Unclaimed => false,
                Founding::Claimed(known) => known.token != token || known.seat != seat.0,
                Founding::Formed(_) => true,
            };
            if taken {
                return Err(BirthFailure::Changed("it is already claimed"));
            }
            let transport = self.api.config.certificates.transport();
            // The founder's peer URL, including its scheme, is persisted in its data.
            if operated && record.transport != transport {
                return Err(BirthFailure::Changed(
                    "the TLS mode differs, so this pod must be replaced",
                ));
            }
            Ok(BirthRecord {
                phase: Founding::Claimed(Claim {
                    token: token.to_owned(),
                    seat: seat.0,
                    volume: Some(volume.to_owned()),
                    cluster_id: HexId(cluster.0),
                }),
                transport,
                // The chart writes only `restore`, because Helm would revert the agents' changes to `snapshot`.
                snapshot: effective
                    .snapshot
                    .or(effective.restore.filter(|_| is_unclaimed && !operated)),
                restored_from: None,
                recover: None,
                predecessors: record
                    .predecessors
                    .clone()
                    .into_iter()
                    .filter(|_| !is_unclaimed)
                    .collect(),
                joins: record.joins.clone().into_iter().filter(|_| !is_unclaimed).collect(),
                begun: false,
                adopts: record.adopts && !is_unclaimed,
                ..record.with_peer_service(&self.api.config.names())
            })
        })
        .await
    }

    /// Claims the record for a new cluster that starts from this volume's data of the cluster `before`. Either a
    /// recovery was requested, or the spec adopts existing volumes.
    ///
    /// # Errors
    /// The recovery or adoption is no longer requested, or the write failed.
    pub(crate) async fn claim_recovery(&self, claim: Claim, before: ClusterId) -> Result<(), BirthFailure> {
        let transport = self.api.config.certificates.transport();
        let pod = &self.api.config.pod;
        let uid = self.uid();
        self.write(|record| {
            let before = HexId(before.0);
            let is_present = record.cluster_id() == Some(before);
            let is_back = record.predecessors.last() == Some(&before) && record.is_given_up();
            let adopts_copy = record.adopts_copy(uid.as_deref()) && matches!(record.phase, Founding::Formed(_));
            let adopts = adopts_copy || (record.adopts && record.effective().phase == Founding::Unclaimed);
            let predecessors = match (record.recover.is_some() || adopts_copy, is_present || is_back) {
                // The abandoned cluster may still be running, so the new cluster must supersede it too.
                (true, true) if is_back => {
                    let (last, earlier) = record.predecessors.split_last().unwrap_or((&before, &[]));
                    [earlier, &record.abandoned.into_iter().collect::<Vec<_>>(), &[*last]].concat()
                }
                (true, true) => [record.predecessors.clone(), vec![before]].concat(),
                _ if adopts => vec![before],
                _ => return Err(BirthFailure::Changed("the recovery request was withdrawn")),
            };
            Ok(BirthRecord {
                phase: Founding::Claimed(claim),
                transport,
                snapshot: Some(SnapshotSource::name_of_volume(pod, before)),
                recover: None,
                predecessors,
                begun: false,
                ..record.with_peer_service(&self.api.config.names())
            })
        })
        .await
    }

    /// Records that the successor cluster that `volume` claimed is starting.
    ///
    /// # Errors
    /// The bootstrap claim was withdrawn, or the request failed.
    pub(crate) async fn begin_recovery(&self, volume: &str) -> Result<(), BirthFailure> {
        self.write(|record| match &record.phase {
            Founding::Claimed(claim) if claim.volume.as_deref() == Some(volume) => {
                Ok(BirthRecord { begun: true, ..record })
            }
            _ => Err(BirthFailure::Changed("the bootstrap claim was withdrawn")),
        })
        .await
    }

    /// Cancels a recovery. Points the record back at the previous cluster if `volume` holds the bootstrap claim, the
    /// successor has not started, or an administrator has abandoned it. Also clears a pending recovery request. Writes
    /// that are still in flight then fail their compare-and-swap.
    ///
    /// # Errors
    /// The request failed, or the record has changed.
    pub(crate) async fn withdraw_recovery(&self, volume: &str) -> Result<(), BirthFailure> {
        let namespace = Some(self.api.config.namespace.clone());
        let last = lock(&self.last).clone();
        let record = parse(&last.ok_or(BirthFailure::Changed("it is missing"))?)?;
        let mine = matches!(&record.phase, Founding::Claimed(claim) if claim.volume.as_deref() == Some(volume));
        let open = matches!(record.phase, Founding::Claimed(_)) && !record.begun;
        let last = record.predecessors.last();
        let before = last.filter(|_| mine || open || record.is_given_up());
        // The abandoned cluster may have started on an unreachable node, and must stop when that node returns.
        let given_up = record.cluster_id().filter(|_| record.is_given_up());
        let next = match before {
            Some(cluster_id) => BirthRecord {
                phase: Founding::Formed(Formed {
                    cluster_id: *cluster_id,
                    claim: None,
                }),
                namespace,
                snapshot: None,
                recover: None,
                predecessors: given_up
                    .into_iter()
                    .chain(record.predecessors[..record.predecessors.len() - 1].iter().copied())
                    .collect(),
                begun: false,
                ..record.clone()
            },
            None if record.recover.is_some() => BirthRecord {
                recover: None,
                ..record
            },
            None => return Ok(()),
        };
        self.write(|_| Ok(next)).await
    }

    /// Releases the bootstrap claim of `volume`, so that the founder's next volume can take it over.
    ///
    /// # Errors
    /// The request failed, or another volume holds the bootstrap claim.
    pub(crate) async fn return_claim(&self, volume: &str) -> Result<(), BirthFailure> {
        self.write(|record| match record.phase.clone() {
            Founding::Claimed(claim) if claim.volume.as_deref() == Some(volume) => Ok(BirthRecord {
                phase: Founding::Claimed(Claim { volume: None, ..claim }),
                ..record
            }),
            _ => Err(BirthFailure::Changed("another volume holds the bootstrap claim")),
        })
        .await
    }

    /// Records that the claimed cluster has formed, and from which data. `source` comes from the founder's volume,
    /// because the spec may have changed since the restore.
    ///
    /// # Errors
    /// The request failed, or the record is not claimed.
    pub(crate) async fn mark_formed(
        &self,
        source: Option<SnapshotSource>,
        own_token_key: Option<HexId>,
    ) -> Result<(), BirthFailure> {
        let uid = self.uid();
        self.write(|record| match record.phase.clone() {
            Founding::Claimed(claim) => Ok(BirthRecord {
                phase: Founding::Formed(Formed {
                    cluster_id: claim.cluster_id,
                    claim: Some(claim),
                }),
                begun: false,
                snapshot: source.as_ref().map(|source| source.source.clone()),
                restored_from: source,
                // After a recovery, the external members belong to the previous cluster.
                joins: record
                    .joins
                    .clone()
                    .into_iter()
                    .filter(|_| record.predecessors.is_empty())
                    .collect(),
                ..record
            }
            .with_uid(uid.as_deref())
            .with_own_token_key(own_token_key)),
            _ => Err(BirthFailure::Changed("it is not claimed")),
        })
        .await
    }

    /// Records a formed cluster if the record is missing or unclaimed. A deleted record of the same cluster is restored
    /// as last read, including its external members and its predecessors. One that names the cluster gets its own UID.
    ///
    /// # Errors
    /// The request failed, or the record names another cluster.
    pub(crate) async fn republish(&self, cluster: ClusterId, own_token_key: Option<HexId>) -> Result<(), BirthFailure> {
        let missing = lock(&self.last).is_none();
        let namespace = Some(self.api.config.namespace.clone());
        let transport = self.api.config.certificates.transport();
        let names = self.api.config.names();
        let cluster_id = HexId(cluster.0);
        let known = lock(&self.last_claimed).clone();
        let mut known = known
            .filter(|known| known.cluster_id() == Some(cluster_id))
            .unwrap_or_else(|| BirthRecord::formed("", cluster_id));
        let phase = Founding::Formed(Formed {
            cluster_id,
            claim: known.claim().cloned(),
        });
        if missing {
            // The rollback may have been canceled since, and the stopped members may be running again.
            known.unknown.retain(|key, _| key != REQUEST && key != PROGRESS);
            let record = BirthRecord {
                namespace,
                transport,
                phase,
                abandoned: known.abandoned.filter(|id| *id != cluster_id),
                recover: None,
                begun: false,
                ..known.with_peer_service(&names).with_uid(None)
            };
            let record = record.having_seen([self.highest_revision()]);
            let name = names.birth_record();
            // Use server-side apply: RBAC can restrict it to one resource name, unlike a plain create.
            let apply = kube::api::PatchParams::apply(muster_api::protocol::names::LEADER_MANAGER);
            let body = serde_json::json!({
                "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name, "labels": names.labels() },
                "data": record.with_own_token_key(own_token_key).to_data(),
            });
            let body = kube::api::Patch::Apply(body);
            return with_timeout(self.api.config_maps.patch(&name, &apply, &body)).await;
        }
        let seen_revisions = known.seen_revisions();
        let uid = self.uid();
        self.write(|record| match record.phase {
            // The installer's keys stay as it has written them.
            Founding::Unclaimed => Ok(BirthRecord {
                phase,
                namespace,
                transport,
                abandoned: record.abandoned.filter(|id| *id != cluster_id),
                restored_from: known.restored_from,
                predecessors: known.predecessors,
                ..record.with_peer_service(&names)
            }
            .having_seen(seen_revisions)
            .with_uid(uid.as_deref())
            .with_own_token_key(own_token_key)),
            Founding::Formed(_) if record.cluster_id() == Some(cluster_id) => Ok(record.with_uid(uid.as_deref())),
            _ => Err(BirthFailure::Changed("it already names a cluster")),
        })
        .await
    }

    async fn write(
        &self,
        change: impl FnOnce(BirthRecord) -> Result<BirthRecord, BirthFailure>,
    ) -> Result<(), BirthFailure> {
        let last = lock(&self.last).clone();
        let mut object = last.ok_or(BirthFailure::Changed("it is missing"))?;
        let record = parse(&object)?;
        // The change may drop what the record says about an earlier restore.
        let seen = record.seen_revisions().chain([self.highest_revision()]);
        let next = rollback::concluded(change(record)?).having_seen(seen);
        object.data = Some(next.to_data());
        object.metadata.managed_fields = None;
        let name = self.api.config.names().birth_record();
        with_timeout(self.api.config_maps.replace(&name, &PostParams::default(), &object)).await
    }
}

/// Applies [`WRITE_TIMEOUT`], because a write blocks the agent's main loop.
async fn with_timeout<T>(write: impl Future<Output = Result<T, kube::Error>>) -> Result<(), BirthFailure> {
    tokio::time::timeout(WRITE_TIMEOUT, write)
        .await
        .map_err(|_| BirthFailure::Silent)??;
    Ok(())
}

fn parse(object: &ConfigMap) -> Result<BirthRecord, BirthFailure> {
    Ok(BirthRecord::from_data(&object.data.clone().unwrap_or_default())?)
}

/// Converts the record to the core's type. It was read from the ConfigMap with `uid` in `namespace` at `now`.
fn seen(record: &BirthRecord, uid: Option<&str>, namespace: &str, now: Timestamp) -> Birth {
    Birth {
        phase: match record.phase {
            Founding::Unclaimed => BirthPhase::Unclaimed,
            Founding::Claimed(_) => BirthPhase::Claimed,
            Founding::Formed(_) => BirthPhase::Formed,
        },
        no_older_volumes: record.no_older_volumes,
        founder: record
            .claim()
            .map(|c| (c.token.clone(), Seat(c.seat), c.volume.clone())),
        cluster: record.cluster_id().map(|id| ClusterId(id.0)),
        abandoned: record.abandoned.map(|id| ClusterId(id.0)),
        of_here: record.namespace.as_deref() == Some(namespace),
        provenance: if record.is_copy(uid) {
            Provenance::Copied
        } else if record.uid() == uid {
            Provenance::Original
        } else {
            Provenance::Unmarked
        },
        snapshot: record.snapshot.clone(),
        restore: record.restore.clone(),
        checks_store: record.unlisted().next().is_some() && record.starts_empty_unasked(),
        recover: record.recover.clone(),
        predecessors: record.predecessors.iter().map(|id| ClusterId(id.0)).collect(),
        begun: record.begun,
        joins: record.joins.clone(),
        adopts: record.adopts || record.adopts_copy(uid),
        rollback: rollback::seen(record, now),
    }
}

#[cfg(test)]
mod tests;
