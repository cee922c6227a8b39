//! The switch of a rollback: every seat stops etcd, and then either the new cluster begins or all seats resume.

use std::time::Duration;

use muster_reasons::Reason;

use super::staging::{prepared, unfit};
use super::{OUTRUN, standing, switching};
use crate::quorum::quorum;
use crate::timing::{BUSY_INTERVAL, RETRY_INTERVAL, TIME_TO_SWITCH};
use crate::types::RollbackStep;
use crate::types::{
    Action, Birth, BirthPhase, ClusterId, Draft, Identity, Launcher, Memory, Need, Observed, Phase, RollbackProgress,
    RollbackState, Time, either, founding_cluster_id,
};
use crate::{recovery, rejoin};

/// Overrides all other decisions while a rollback stops this seat. `None` if no rollback does.
pub(crate) fn interrupt(observed: &Observed, memory: &mut Memory, now: Time) -> Option<Draft> {
    let runs = match observed.launcher {
        // The pod is terminating, and nothing starts etcd while the hook waits.
        _ if observed.hook_waits => return None,
        Launcher::Running => true,
        Launcher::AwaitingPlan { .. } => false,
        Launcher::Absent | Launcher::Blocked | Launcher::LockFails { .. } => return None,
    };
    let birth = observed.birth.fresh(now).and_then(Option::as_ref);
    let Some(wal) = observed.disk.wal.filter(|_| !observed.disk.foreign) else {
        // Adding a learner would cancel the switch.
        let waits = !runs && birth.and_then(switching).is_some();
        return waits.then(|| wait("waiting for a rollback to begin or fail before joining"));
    };
    let held = observed.disk.rollback.held;
    if held {
        // What the agent remembers of the birth record dates from before the switch.
        (memory.formed_as_of, memory.record_attempts) = (None, None);
        if birth.is_some_and(|birth| may_resume(observed, birth, wal.cluster, now)) {
            let why = "the rollback did not replace the cluster: resuming with the data on this volume";
            let release = [Action::Rollback(RollbackStep::Release)];
            return Some(Draft::act(Phase::Waiting, Reason::RollbackFailed, why, release).within(Duration::ZERO));
        }
        if !runs {
            return Some(either(stopped(observed, wal, memory, now)));
        }
    }
    let birth = birth?;
    let progress = match switching(birth) {
        Some(progress) => cancellation(observed, birth, progress, memory, now)
            .is_none()
            .then_some(progress),
        None => birth.begun_rollback(),
    };
    progress.filter(|progress| progress.cluster == wal.cluster)?;
    let hold = (!held).then_some(Action::Rollback(RollbackStep::Hold));
    let steps = hold.into_iter().chain(runs.then_some(Action::EndForSuccessor));
    let why = "a rollback was ordered: stopping etcd";
    Some(Draft::act(Phase::Waiting, Reason::RollingBack, why, steps))
}

/// Whether it is certain that no rollback has replaced the cluster `own`, or an administrator has abandoned its
/// replacement.
fn may_resume(observed: &Observed, birth: &Birth, own: ClusterId, now: Time) -> bool {
    let is_named = birth.cluster == Some(own);
    match birth
        .rollback
        .progress
        .as_ref()
        .filter(|progress| progress.cluster == own)
    {
        Some(progress) => match progress.state {
            RollbackState::Switching => false,
            RollbackState::Failed => true,
            RollbackState::Begun | RollbackState::Done => {
                let abandoned = birth.abandoned.is_some() && birth.abandoned == progress.successor;
                is_named || (abandoned && birth.predecessors.last() == Some(&own))
            }
        },
        // The record was lost, and may have been recreated from what was known before the rollback began. Only a quorum
        // that responds after the record was read proves that the rollback has not begun.
        None => {
            let times = observed.list.seen.as_ref().zip(observed.birth.seen.as_ref());
            let later = times.is_some_and(|((list, _), (record, _))| list >= record);
            is_named && later && observed.list.fresh(now).is_some_and(|list| list.cluster == own)
        }
    }
}

/// Decides for a held volume whose etcd has stopped.
fn stopped(observed: &Observed, wal: Identity, memory: &mut Memory, now: Time) -> Result<Draft, Draft> {
    let record = observed.birth.need(now, &[Need::Birth], |cause| {
        let (reason, clause) = cause.of_birth_record();
        let why = format!("etcd is stopped for a rollback until the birth record can be read: {clause}");
        Draft::wait(Phase::Waiting, reason, why, RETRY_INTERVAL)
    })?;
    let birth = record.as_ref().ok_or_else(|| outcome_unknown(wal))?;
    if let Some(progress) = switching(birth).filter(|progress| progress.cluster == wal.cluster) {
        return Ok(match cancellation(observed, birth, progress, memory, now) {
            Some(why) => Draft::wait(Phase::Waiting, Reason::RollbackFailed, why, BUSY_INTERVAL),
            None => in_the_switch(observed, birth, progress, wal),
        });
    }
    let successor = recovery::successor(birth, wal.cluster).ok_or_else(|| outcome_unknown(wal))?;
    if birth.begun_rollback().is_some() && recovery::claims(observed, birth) {
        let why =
            format!("rolling back: archiving this seat's data to bootstrap cluster {successor} from the snapshot");
        return Ok(step(Phase::Founding, why, RollbackStep::Replace));
    }
    if recovery::serving_successor(observed, wal.cluster, now).is_none() {
        let why = format!("etcd is stopped for a rollback; waiting for the new cluster {successor} to serve");
        return Ok(wait(why).reading([Need::Peers]));
    }
    let gone = format!("cluster {} was rolled back, and continues as {successor}", wal.cluster);
    rejoin::superseded_cluster(observed, wal, &gone, now)
}

fn in_the_switch(observed: &Observed, birth: &Birth, progress: &RollbackProgress, wal: Identity) -> Draft {
    let unreported = progress.voters.contains(&wal.member) && !progress.stopped.contains(&wal.member);
    if unreported && observed.disk.rollback.reconfigured == Some(false) {
        let why = "etcd is stopped for a rollback: noting that in the birth record";
        return step(Phase::Waiting, why, RollbackStep::Report { member: wal.member });
    }
    let (stopped, needed) = count(progress);
    let begins = stopped >= needed && founds(observed, birth) && !observed.container_ends;
    let Some(prepared) = prepared(observed, &progress.id).filter(|_| begins) else {
        let voters = progress.voters.len();
        return wait(format!(
            "etcd is stopped for a rollback, which needs {needed} of {voters} voters stopped and has {stopped}"
        ));
    };
    let token = prepared.token.clone();
    let cluster = founding_cluster_id(&observed.me.peer_url, &token);
    let why = "a majority of the voters has stopped: beginning the rollback, after which the old cluster cannot resume";
    step(Phase::Founding, why, RollbackStep::Begin { token, cluster })
}

/// Why the switch must fail, if it must. Any agent may write that failure.
pub(super) fn cancellation(
    observed: &Observed,
    birth: &Birth,
    progress: &RollbackProgress,
    memory: &mut Memory,
    now: Time,
) -> Option<String> {
    memory.switch.take_if(|(id, _)| *id != progress.id);
    let (_, since) = memory.switch.get_or_insert_with(|| (progress.id.clone(), now));
    let name = &observed.me.name;
    let (stopped, needed) = count(progress);
    let prepared = prepared(observed, &progress.id);
    let limit = progress.index_limit.or(prepared.map(|it| it.index_limit));
    let cause = if standing(birth).is_none_or(|request| request.id != progress.id) {
        return Some("the request was withdrawn or expired before the rollback began".into());
    } else if observed.disk.rollback.reconfigured == Some(true) {
        format!("the membership changed while the members stopped, or {name} cannot read its WAL")
    } else if limit.is_some_and(|limit| observed.disk.rollback.last_index > limit) {
        return Some(OUTRUN.into());
    } else if founds(observed, birth) && prepared.is_none() {
        format!("{name} has no prepared data")
    } else if let Some(why) = unfit(observed).filter(|_| founds(observed, birth)) {
        return Some(why);
    } else if now.since(*since) < TIME_TO_SWITCH {
        return None;
    } else if stopped < needed {
        format!(
            "only {stopped} of the {needed} voters that must stop did so within {} s; the agents of the others are down, \
             outdated or cut off from the API server",
            TIME_TO_SWITCH.as_secs()
        )
    } else {
        format!(
            "the seat with the snapshot did not continue within {} s",
            TIME_TO_SWITCH.as_secs()
        )
    };
    Some(format!("{cause}: order the rollback again when all members are ready"))
}

/// The number of voters that have stopped, and the number that must.
fn count(progress: &RollbackProgress) -> (usize, usize) {
    let stopped = progress.voters.intersection(&progress.stopped).count();
    (stopped, quorum(progress.voters.len()))
}

fn founds(observed: &Observed, birth: &Birth) -> bool {
    let request = birth.rollback.request.as_ref();
    birth.phase == BirthPhase::Formed && request.is_some_and(|request| request.seat == observed.me.seat)
}

fn outcome_unknown(wal: Identity) -> Draft {
    let why = "etcd is stopped for a rollback, and the birth record does not say how that ended: see \"If a rollback stalls\" in \
               docs/troubleshooting/disaster-recovery.md";
    wait(why)
        .within(RETRY_INTERVAL)
        .reading([Need::List(Some(wal.cluster))])
}

fn wait(why: impl Into<String>) -> Draft {
    Draft::wait(Phase::Waiting, Reason::RollingBack, why, BUSY_INTERVAL)
}

fn step(phase: Phase, why: impl Into<String>, step: RollbackStep) -> Draft {
    Draft::act(phase, Reason::RollingBack, why, [Action::Rollback(step)]).within(Duration::ZERO)
}
