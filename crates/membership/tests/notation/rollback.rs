//! The notation for rollbacks. `rollback:` and `progress:` amend the current birth record, and `record:` clears them.
//!
//! ```text
//! rollback: r1 of c1 by 0 | r1 of c1 by 0, expired | none        the request, which the StatefulSet also announces
//! progress: r1 of c1 switching | begun | done | failed, and: voters a0 a1, stopped a0, as c2, limit 900
//! volume: …, staging r1, staged r1, held, same members, other members      the last two: what its WAL shows
//! volume: …, log to 950                                             the last index in its WAL
//! volume: …, preparation runs | fails | ready                       a ready one has the token p and the limit 900
//! ```

use std::collections::BTreeSet;

use muster_membership::*;

use super::parse::{id, number};

/// Applies a `rollback:` or `progress:` line.
pub(super) fn change(o: &mut Observed, key: &str, value: &str) -> Result<(), String> {
    let Some((_, Some(birth))) = &mut o.birth.seen else {
        return Err("there is no record".into());
    };
    match key {
        "progress" => birth.rollback.progress = Some(progress(value)?),
        _ => (birth.rollback.request, o.rollback_hinted) = (request(value)?, value != "none"),
    }
    Ok(())
}

fn request(value: &str) -> Result<Option<RollbackRequest>, String> {
    match value.trim_end_matches(", expired").split(' ').collect::<Vec<_>>()[..] {
        ["none"] => Ok(None),
        [request, "of", cluster, "by", seat] => Ok(Some(RollbackRequest {
            id: request.into(),
            cluster: ClusterId(id(cluster)?),
            seat: Seat(number(seat)?),
            expired: value.ends_with(", expired"),
        })),
        _ => Err("rollback: r1 of c1 by 0".into()),
    }
}

fn progress(value: &str) -> Result<RollbackProgress, String> {
    let part = |name: &str| value.split(", ").find_map(|part| part.strip_prefix(name));
    let members = |name: &str| -> Result<BTreeSet<_>, String> {
        let ids = part(name).into_iter().flat_map(|ids| ids.split(' '));
        ids.map(|member| id(member).map(MemberId)).collect()
    };
    let [request, "of", cluster, state, ..] = value.split([' ', ',']).collect::<Vec<_>>()[..] else {
        return Err("progress: r1 of c1 switching".into());
    };
    Ok(RollbackProgress {
        id: request.into(),
        cluster: ClusterId(id(cluster)?),
        successor: part("as ").map(id).transpose()?.map(ClusterId),
        state: match state {
            "switching" => RollbackState::Switching,
            "begun" => RollbackState::Begun,
            "done" => RollbackState::Done,
            "failed" => RollbackState::Failed,
            _ => return Err(format!("a rollback cannot be `{state}`")),
        },
        voters: members("voters ")?,
        stopped: members("stopped ")?,
        index_limit: part("limit ").map(number).transpose()?,
    })
}

/// The word after `preparation`.
pub(super) fn preparation(word: &str) -> Result<Preparation, String> {
    match word {
        "runs" => Ok(Preparation::Running),
        "fails" => Ok(Preparation::Failed("etcdutl failed: invalid database".into())),
        "ready" => Ok(Preparation::Ready(Prepared {
            token: "p".into(),
            index_limit: 900,
        })),
        _ => Err("preparation runs | fails | ready".into()),
    }
}

/// A step as text.
pub(super) fn show(step: &RollbackStep) -> String {
    match step {
        RollbackStep::Prepare { token, applied } => format!("prepare the data, token {token}, as of index {applied}"),
        RollbackStep::Switch {
            voters,
            index,
            index_limit,
        } => {
            format!(
                "write that {} voters are to stop, as of index {index}, by index {index_limit}",
                voters.len()
            )
        }
        RollbackStep::Hold => "note on the volume: held".into(),
        RollbackStep::Report { member } => format!("write that {member} has stopped"),
        RollbackStep::Begin { token, .. } => format!("begin the rollback, token {token}"),
        RollbackStep::Replace => "set the data aside for the prepared data".into(),
        RollbackStep::Fail { id, why } => format!("write that {id} has failed: {why}"),
        RollbackStep::Release => "note on the volume: no longer held".into(),
        RollbackStep::Discard => "delete the staged files".into(),
    }
}
