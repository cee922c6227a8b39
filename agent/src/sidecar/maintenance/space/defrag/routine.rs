//! Chooses the next member to defragment in a cluster that takes writes. No I/O and no clock.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_api::crd::defragmentation::moves_clients_first;
use muster_membership::{MemberId, Time};

use super::super::members::Member;
use super::restart;
use super::step::{Activity, DefragFacts, DefragStep, details, ensure_copy, waits};
use crate::etcd::DatabaseUsage;

/// The database size from which defragmentation is worthwhile, and the percentage that must be free. OpenShift's
/// operator has used these values for years (`minDefragBytes`, `maxFragmentedPercentage`).
const LARGE: u64 = 100 << 20;
const MOSTLY_FREE: u64 = 45;
/// The percentage of the quota below which a file is not worth a restart. etcd reuses its free pages.
const FAR_FROM_QUOTA: u64 = 50;
/// The percentage that is enough when the quota is nearly reached.
const ENOUGH_IF_SCARCE: u64 = 20;
/// The minimum time between two defragmentations of a member, normally and when the quota is nearly reached. With many
/// writes and compactions, a database soon grows back.
const COOLDOWN: Duration = Duration::from_secs(24 * 3_600);
const COOLDOWN_IF_NEARLY_FULL: Duration = Duration::from_secs(3_600);
/// The size of the smallest cluster that tolerates one unresponsive voter.
const FEWEST: usize = 3;
/// The number of entries by which a member may lag and still count as caught up.
const MOST_LAG: u64 = 1_000;
/// Bytes that must stay free next to the copy, for the WAL and snapshots.
const MARGIN: u64 = 256 << 20;

/// The defragmentations by this agent.
#[derive(Debug, Clone, Default)]
pub(super) struct History {
    /// The time of each member's last one. For the local member, a leadership transfer counts too.
    turns: BTreeMap<MemberId, Time>,
    /// The database before the last one, if that did not shrink the file. All members have the same data.
    futile: Option<DatabaseUsage>,
}

impl History {
    pub(super) fn record(&mut self, facts: &DefragFacts<'_>, id: MemberId, after: Option<DatabaseUsage>, now: Time) {
        self.turns.insert(id, now);
        let before = facts.members.iter().find(|member| member.id == id).map(Member::usage);
        if let (Some(before), Some(after)) = (before, after) {
            let was_futile = !before.full && !is_clearly_less(after.size, before.size);
            self.futile = was_futile.then_some(before);
        }
    }

    /// Whether there is clearly more to gain than in the last futile attempt.
    fn is_promising(&self, usage: DatabaseUsage) -> bool {
        self.futile
            .is_none_or(|then| is_clearly_less(usage.used, then.used) || is_clearly_less(then.size, usage.size))
    }
}

fn is_clearly_less(bytes: u64, other: u64) -> bool {
    bytes < other / 10 * 9
}

/// The member that is due, or the step to take instead.
pub(super) fn choose<'a>(facts: &DefragFacts<'a>, history: &History) -> Result<&'a Member, DefragStep> {
    if facts.members.len() < FEWEST {
        return Err(DefragStep::Idle);
    }
    let rested = |member: &Member| history.turns.get(&member.id).map(|at| facts.now.since(*at));
    let is_worth_it = |member: &&Member| is_due(member.usage(), rested(member)) && history.is_promising(member.usage());
    let due = facts.members.iter().filter(is_worth_it);
    let due = due.min_by_key(|member| member.id == facts.me).ok_or(DefragStep::Idle)?;
    let window = facts
        .closed_window
        .map(|it| format!("waiting for the maintenance window ({it})"));
    let why = busy(facts.activity).map(str::to_owned);
    if let Some(why) = why.or_else(|| unrest(facts.me, facts.members)).or(window) {
        return Err(waits(due, &why));
    }
    for member in facts.members {
        details(member, due)?;
    }
    if facts.moves_clients_of(due) {
        ensure_restart(facts, due, details(due, due)?.free).map_err(|why| waits(due, &why))?;
    }
    ensure_copy(facts, due, due.usage().used, MARGIN).map(|()| due)
}

fn ensure_restart(facts: &DefragFacts<'_>, due: &Member, free: u64) -> Result<(), String> {
    if facts.activity.awaits_periodic_compaction {
        restart::check_history(due)?;
    }
    restart::check_space(due, facts.members, free)
}

/// Whether a defragmentation would reclaim much space, or space that is needed, and the last one is long ago.
pub(super) fn is_due(usage: DatabaseUsage, rested: Option<Duration>) -> bool {
    let free = |percent| usage.size.saturating_sub(usage.used) > usage.size / 100 * percent;
    let after = |rest| rested.is_none_or(|rested| rested >= rest);
    let needs_it = usage.is_nearly_full(false) && free(ENOUGH_IF_SCARCE) && after(COOLDOWN_IF_NEARLY_FULL);
    let takes_restart = moves_clients_first(FEWEST, usage.used, false);
    let worthwhile_size = if takes_restart {
        usage.share(FAR_FROM_QUOTA)
    } else {
        LARGE
    };
    needs_it || (usage.size >= worthwhile_size && free(MOSTLY_FREE) && after(COOLDOWN))
}

/// The change in progress that postpones defragmentation, if any.
fn busy(activity: Activity) -> Option<&'static str> {
    let reasons = [
        (activity.resizes, "a member is joining or leaving"),
        (activity.rolls, "a rolling update is in progress"),
        (activity.downgrades, "an etcd downgrade is in progress"),
    ];
    let reason = reasons.into_iter().find_map(|(holds, why)| holds.then_some(why));
    activity.comes_first.or(reason)
}

/// The reason why the cluster cannot spare a member now, if any.
fn unrest(me: MemberId, members: &[Member]) -> Option<String> {
    let answers = members.iter().filter_map(|member| member.status.as_ref());
    let newest = answers.map(|status| status.status.applied).max().unwrap_or(0);
    members.iter().find_map(
        |Member { name, status, .. }| match status.as_ref().map(|answer| &answer.status) {
            None => Some(format!("{name} is not responding")),
            Some(status) if status.learner => Some(format!("{name} is still a learner")),
            Some(status) if status.leader != Some(me) => Some(format!("{name} does not follow the same leader")),
            Some(status) if status.applied + MOST_LAG < newest => Some(format!("{name} is lagging behind")),
            Some(_) => None,
        },
    )
}
