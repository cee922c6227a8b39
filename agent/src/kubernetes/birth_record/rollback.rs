//! The birth record's part in a rollback: the writes of its progress, and the core's view of it.

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::protocol::birth::{BirthRecord, Claim, Founding};
use muster_api::protocol::rollback::record::{Progress, State};
use muster_membership::{ClusterId, MemberId, Rollback, RollbackProgress, RollbackRequest, RollbackState, Seat};

use super::{BirthFailure, BirthStore};
use crate::process::runtime::lock;

const OVER: BirthFailure = BirthFailure::Changed("the rollback is over");

impl BirthStore {
    /// The raft index at which the rollback `id` began to switch, as last read.
    pub(crate) fn switch_index(&self, id: &str) -> Option<u64> {
        let progress = lock(&self.known).as_ref()?.rollback_progress()?;
        (progress.id == id).then_some(progress.index)
    }

    /// Records that the members must stop.
    ///
    /// # Errors
    /// The record has changed, or the write failed.
    pub(crate) async fn switch(&self, voters: Vec<HexId>, index: u64, index_limit: u64) -> Result<(), BirthFailure> {
        self.write(|record| {
            let progress = Progress {
                voters,
                index,
                index_limit: Some(index_limit),
                ..first_progress(&record)?
            };
            Ok(record.with_rollback_progress(&progress))
        })
        .await
    }

    /// Records that `member` has stopped.
    ///
    /// # Errors
    /// The record has changed, or the write failed.
    pub(crate) async fn report_stopped(&self, member: HexId) -> Result<(), BirthFailure> {
        self.write(|record| {
            let mut progress = switching(&record).ok_or(OVER)?;
            progress.stopped.push(member);
            Ok(record.with_rollback_progress(&progress))
        })
        .await
    }

    /// Claims the record for the replacement cluster. An agent without rollback support sees a recovery in progress.
    ///
    /// # Errors
    /// The record has changed, or the write failed.
    pub(crate) async fn begin_rollback(&self, claim: Claim) -> Result<(), BirthFailure> {
        let transport = self.api.config.certificates.transport();
        self.write(|record| {
            let (progress, request) = switching(&record).zip(record.rollback_request()).ok_or(OVER)?;
            let progress = Progress {
                state: State::Begun,
                successor: Some(claim.cluster_id),
                ..progress
            };
            // Without a name for the snapshot the cluster would start empty.
            let source = Some(request.source).filter(|source| !source.is_empty());
            let next = BirthRecord {
                phase: Founding::Claimed(claim),
                transport,
                snapshot: source.or_else(|| Some(format!("rollback {}", request.id))),
                recover: None,
                predecessors: [record.predecessors.as_slice(), &[progress.cluster_id]].concat(),
                begun: true,
                ..record
            };
            Ok(next.with_rollback_progress(&progress))
        })
        .await
    }

    /// Records that the rollback `id` has failed.
    ///
    /// # Errors
    /// The record has changed, or the write failed.
    pub(crate) async fn fail_rollback(&self, id: &str, why: &str) -> Result<(), BirthFailure> {
        self.write(|record| {
            let progress = switching(&record).map_or_else(|| first_progress(&record), Ok)?;
            if progress.id != id {
                return Err(OVER);
            }
            Ok(record.with_rollback_progress(&failed(progress, why)))
        })
        .await
    }
}

/// The initial progress of the requested rollback. Fails if the request was already attempted.
fn first_progress(record: &BirthRecord) -> Result<Progress, BirthFailure> {
    let request = record.rollback_request().ok_or(OVER)?;
    if record
        .rollback_progress()
        .is_some_and(|progress| progress.id == request.id)
    {
        return Err(OVER);
    }
    Ok(Progress {
        id: request.id,
        cluster_id: request.cluster_id,
        successor: None,
        state: State::Switching,
        message: String::new(),
        voters: Vec::new(),
        index: 0,
        index_limit: None,
        stopped: Vec::new(),
    })
}

fn switching(record: &BirthRecord) -> Option<Progress> {
    record
        .rollback_progress()
        .filter(|progress| progress.state == State::Switching)
}

fn failed(progress: Progress, why: &str) -> Progress {
    Progress {
        state: State::Failed,
        message: why.to_owned(),
        ..progress
    }
}

/// Marks a rollback in progress as done if its cluster has formed, or as failed if the record names another cluster.
pub(super) fn concluded(record: BirthRecord) -> BirthRecord {
    let Some(progress) = record
        .rollback_progress()
        .filter(|progress| progress.state == State::Begun)
    else {
        return record;
    };
    let progress = match record.phase {
        _ if record.cluster_id() != progress.successor => failed(progress, "the new cluster was abandoned"),
        Founding::Formed(_) => Progress {
            state: State::Done,
            ..progress
        },
        Founding::Claimed(_) | Founding::Unclaimed => return record,
    };
    record.with_rollback_progress(&progress)
}

/// Converts the rollback to the core's type. The record was read at `now`.
pub(super) fn seen(record: &BirthRecord, now: Timestamp) -> Rollback {
    let members = |ids: Vec<HexId>| ids.into_iter().map(|id| MemberId(id.0)).collect();
    Rollback {
        request: record.rollback_request().map(|request| RollbackRequest {
            id: request.id,
            cluster: ClusterId(request.cluster_id.0),
            seat: Seat(request.seat),
            expired: now >= request.expires,
        }),
        progress: record.rollback_progress().map(|progress| RollbackProgress {
            id: progress.id,
            cluster: ClusterId(progress.cluster_id.0),
            successor: progress.successor.map(|id| ClusterId(id.0)),
            state: match progress.state {
                State::Switching => RollbackState::Switching,
                State::Begun => RollbackState::Begun,
                State::Done => RollbackState::Done,
                State::Failed => RollbackState::Failed,
            },
            voters: members(progress.voters),
            stopped: members(progress.stopped),
            index_limit: progress.index_limit,
        }),
    }
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::rollback::record::{REQUEST, Request};

    use super::*;

    fn requested() -> BirthRecord {
        let request = Request {
            id: "a".into(),
            cluster_id: HexId(1),
            seat: 0,
            source: "revision 7".into(),
            expires: Timestamp::from_second(100).unwrap(),
        };
        let mut record = BirthRecord::formed("", HexId(1));
        record.unknown.insert(REQUEST.into(), request.to_json());
        record
    }

    #[test]
    fn a_request_expires_and_gets_one_attempt() {
        let expired = |second| {
            seen(&requested(), Timestamp::from_second(second).unwrap())
                .request
                .unwrap()
                .expired
        };
        assert!(!expired(99) && expired(100));
        let over = failed(first_progress(&requested()).unwrap(), "no");
        assert!(first_progress(&requested().with_rollback_progress(&over)).is_err());
    }

    #[test]
    fn a_rollback_that_has_begun_is_done_when_its_cluster_forms_and_fails_when_another_is_named() {
        let begun = Progress {
            state: State::Begun,
            successor: Some(HexId(2)),
            ..first_progress(&requested()).unwrap()
        };
        let state = |record: BirthRecord| {
            concluded(record.with_rollback_progress(&begun))
                .rollback_progress()
                .unwrap()
                .state
        };
        let claim = Claim {
            token: "t".into(),
            seat: 0,
            volume: None,
            cluster_id: HexId(2),
        };
        let claimed = BirthRecord {
            phase: Founding::Claimed(claim),
            ..requested()
        };
        assert_eq!(state(claimed), State::Begun);
        assert_eq!(state(BirthRecord::formed("", HexId(2))), State::Done);
        assert_eq!(state(requested()), State::Failed);
    }
}
