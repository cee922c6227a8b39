//! Before the switch, the seat that the request names receives the snapshot and prepares a data directory, or refuses.

use super::{OUTRUN, standing, switching};
use crate::advice;
use crate::recovery::{claims, is_leaderless};
use crate::types::RollbackStep;
use crate::types::{Birth, Demand, Launcher, Observed, Preparation, Prepared, RollbackRequest, Time};

impl Observed {
    /// The ID of the request for which this seat accepts a snapshot now. Staging changes nothing in the cluster, so a
    /// stale birth record is accepted.
    #[must_use]
    pub fn stages(&self, now: Time) -> Option<&str> {
        let request = new_request(self, self.known_record()?)?;
        let notes = &self.disk.rollback;
        // An earlier request's files must be discarded first, or discarding them would delete the new files too.
        let is_clear =
            notes.staging.as_ref().is_none_or(|id| *id == request.id) && notes.preparation != Preparation::Running;
        let waits = is_clear && !notes.staged && self.launcher != Launcher::Blocked;
        (waits && refusal(self, now).is_none()).then_some(&request.id)
    }
}

/// The next step for a new request. The switch waits until the agent is `idle`, because a membership change would
/// cancel it.
pub(super) fn next(observed: &Observed, birth: &Birth, idle: bool, now: Time) -> Option<RollbackStep> {
    let request = new_request(observed, birth).filter(|_| observed.launcher == Launcher::Running)?;
    let fail = |why| {
        let id = request.id.clone();
        Some(RollbackStep::Fail { id, why })
    };
    if let Some(why) = refusal(observed, now) {
        return fail(why);
    }
    if !has_staged(observed, &request.id) || observed.container_ends {
        return None;
    }
    let led = observed.local.fresh(now).filter(|status| status.leader.is_some());
    match &observed.disk.rollback.preparation {
        Preparation::NotStarted => led.map(|status| RollbackStep::Prepare {
            token: observed.token.clone(),
            applied: status.applied,
        }),
        Preparation::Running => None,
        Preparation::Failed(why) => fail(format!("{} could not prepare the data: {why}", observed.me.name)),
        Preparation::Ready(prepared) if led?.applied > prepared.index_limit => fail(OUTRUN.into()),
        Preparation::Ready(prepared) => {
            let list = observed.local_list.as_ref();
            let list = list.filter(|list| idle && list.cluster == request.cluster)?;
            Some(RollbackStep::Switch {
                voters: list.voters().map(|(id, _)| *id).collect(),
                index: observed.local_list_index?,
                index_limit: prepared.index_limit,
            })
        }
    }
}

/// The pending request, if it names this seat and the cluster in its WAL, and has no recorded progress yet.
fn new_request<'a>(observed: &Observed, birth: &'a Birth) -> Option<&'a RollbackRequest> {
    let request = standing(birth).filter(|request| request.seat == observed.me.seat)?;
    let own = observed.disk.wal.filter(|_| !observed.disk.foreign)?.cluster;
    let progress = birth.rollback.progress.as_ref();
    (own == request.cluster && progress.is_none_or(|progress| progress.id != request.id)).then_some(request)
}

fn has_staged(observed: &Observed, id: &str) -> bool {
    let notes = &observed.disk.rollback;
    notes.staged && notes.staging.as_deref() == Some(id)
}

/// The data directory for the request `id`, if it is ready.
pub(super) fn prepared<'a>(observed: &'a Observed, id: &str) -> Option<&'a Prepared> {
    match &observed.disk.rollback.preparation {
        Preparation::Ready(prepared) if has_staged(observed, id) => Some(prepared),
        _ => None,
    }
}

/// Why this seat cannot bootstrap the new cluster, if it cannot.
pub(super) fn unfit(observed: &Observed) -> Option<String> {
    if observed.lacks_etcdutl {
        return Some(format!("the etcd image has no etcdutl: {}", advice::change_image()));
    }
    matches!(observed.hinted_demand(), Demand::Unwanted(_)).then(|| {
        let name = &observed.me.name;
        format!("{name} is being scaled away: order the rollback again after the scale-down")
    })
}

fn refusal(observed: &Observed, now: Time) -> Option<String> {
    let name = &observed.me.name;
    let mut members = observed.local_list.iter().flat_map(|list| list.members.values());
    if members.any(|member| member.seat.is_none()) {
        Some("the cluster has external members, which no agent can stop: finish the migration or remove them".into())
    } else if is_leaderless(observed, now) {
        let recover = advice::recover(&observed.me);
        Some(format!(
            "{name} has no quorum: wait until it is back, or first {recover}"
        ))
    } else if observed.local.fresh(now).is_some_and(|status| status.learner) {
        Some(format!("{name} is a learner: order the rollback again when it votes"))
    } else {
        unfit(observed)
    }
}

/// Whether there are staged files that no rollback can use any more.
pub(super) fn is_obsolete(observed: &Observed, birth: Option<&Birth>) -> bool {
    let Some(id) = observed.disk.rollback.staging.as_ref() else {
        return false;
    };
    let is_needed = |birth: &Birth| {
        new_request(observed, birth).is_some_and(|request| request.id == *id)
            || switching(birth).is_some_and(|progress| progress.id == *id)
            || (birth.begun_rollback().is_some() && claims(observed, birth) && observed.disk.wal.is_some())
    };
    !birth.is_some_and(is_needed)
}
