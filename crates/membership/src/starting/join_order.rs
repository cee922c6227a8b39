//! The order in which seats join, and how many learners there may be at once.
//!
//! Each etcd member checks for a free learner slot by itself when it applies the change. A member with fewer slots than
//! the others drops the change, and fails permanently at that learner's first message (etcd `membership/cluster.go`).
//! So all members keep the founder's number for the life of the cluster: 1 with etcd 3.5, and [`LEARNER_PLACES`] with
//! later versions. What one agent reports therefore holds for all members, including unresponsive ones. However, etcd
//! 3.5 has one slot whatever it is configured with, and can return to a cluster until the cluster version excludes it.
//!
//! ```text
//!   learner slots of the members        a seat adds itself when
//!   one each                            there is no learner; of two concurrent requests, etcd refuses one
//!   several each                        every member has started, and the lower seats have been added
//!   several, and 3.5 may run            there is no learner, and no other seat can be about to add itself
//! ```

use muster_reasons::Reason;

use crate::timing::{TIME_TO_HOLD, TIME_TO_JOIN_FIRST, TIME_TO_SETTLE, TURN_INTERVAL};
use crate::types::{AgentReport, Draft, Line, Member, MemberList, Memory, Need, Observed, Phase, Seat, Time, Wanted};

/// The learner slots of a cluster that is bootstrapped with etcd 3.6 or later.
pub const LEARNER_PLACES: u32 = 8;
/// The database size from which seats join one at a time, because the leader reads and sends the whole file to each
/// learner.
const LARGE_DATABASE: u64 = 512 << 20;

/// The learner slots of the members that have started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Slots {
    /// One slot, or several of which only one should be used.
    One,
    /// Several slots.
    Several,
    /// Several slots, but some members may have only one.
    Uneven,
}

/// Returns `Ok` if this seat may add itself now, and otherwise what it waits for.
pub(crate) fn wait_in_line(
    observed: &Observed,
    list: &MemberList,
    wanted: Wanted,
    memory: &mut Memory,
    now: Time,
) -> Result<(), Draft> {
    let known = reports(observed, list, now);
    let slots = slots(&known, observed.database).or(observed.is_migrating().then_some(Slots::One));
    let Some(slots) = slots else {
        return Err(unknown(list));
    };
    let wait = |reason, why: String| {
        let draft = Draft::wait(Phase::Waiting, reason, why, TURN_INTERVAL).reading([Need::List(Some(list.cluster))]);
        match slots {
            // Polling every pod from every waiting seat would take CPU from the one that is joining.
            Slots::One | Slots::Several => draft,
            // The turn depends on which other seats are about to join, and on the newest member's report.
            Slots::Uneven => draft.reading([Need::Peers]),
        }
    };
    if known.iter().any(|report| report.downgrades) {
        memory.line = None;
        let why = "waiting for the etcd downgrade to finish: no member can join until then";
        return Err(wait(Reason::Downgrading, why.into()));
    }
    let in_the_way = |member: &Member| slots != Slots::Several || !member.started();
    if let Some((_, other)) = list.learners().find(|(_, member)| in_the_way(member)) {
        if slots == Slots::Uneven {
            // The required time without a learner starts once this learner is gone or promoted.
            memory.line = None;
        }
        let why = format!("waiting for the learner slot: {} is joining", other.label());
        return Err(wait(Reason::LearnerSlotTaken, why));
    }
    if list.learners().count() >= LEARNER_PLACES as usize {
        let why = format!("waiting for one of the {LEARNER_PLACES} learner slots");
        return Err(wait(Reason::LearnerSlotTaken, why));
    }
    if slots == Slots::One {
        return Ok(());
    }
    let lower = to_come(observed, list, wanted, now).find(|seat| *seat < observed.me.seat);
    let known_line = memory.line.filter(|line| line.behind == lower.is_some());
    let line = *memory.line.insert(known_line.unwrap_or(Line {
        behind: lower.is_some(),
        since: now,
    }));
    let lasted = now.since(line.since);
    match (slots, lower) {
        (Slots::Several, Some(seat)) if lasted < TIME_TO_JOIN_FIRST => Err(wait(
            Reason::LearnerSlotTaken,
            format!("waiting for {seat} to join first"),
        )),
        (Slots::Uneven, Some(seat)) => {
            let why = format!("waiting for {seat} to join first: etcd 3.5 members have one learner slot");
            Err(wait(Reason::LearnerSlotTaken, why))
        }
        (Slots::Uneven, None) if lasted < TIME_TO_SETTLE => {
            let why = "waiting until no other seat can be joining: etcd 3.5 members have one learner slot";
            Err(wait(Reason::LearnerSlotTaken, why.into()))
        }
        _ => Ok(()),
    }
}

/// Returns `Ok` if this seat, which has been added, may start etcd. It waits for a lower seat that was added at the
/// same time: two members that start together request each other's version before either responds, and wait 7 s (etcd
/// `cluster_util.go`, `getMembersVersions`).
pub(crate) fn wait_to_start(
    observed: &Observed,
    list: &MemberList,
    memory: &mut Memory,
    now: Time,
) -> Result<(), Draft> {
    let unstarted = list.learners().filter(|(_, member)| !member.started());
    let first = unstarted.filter_map(|(_, member)| member.seat).min();
    if let Some(seat) = first.filter(|seat| *seat < observed.me.seat)
        && now.since(*memory.held_since.get_or_insert(now)) < TIME_TO_HOLD
    {
        let why = format!("the member is registered; waiting for {seat} to start etcd first");
        let draft = Draft::wait(Phase::Waiting, Reason::LearnerSlotTaken, why, TURN_INTERVAL);
        return Err(draft.reading([Need::List(Some(list.cluster))]));
    }
    memory.held_since = None;
    Ok(())
}

/// The wait of a seat that does not know yet how many learner slots to start etcd with.
pub(crate) fn unknown(list: &MemberList) -> Draft {
    let why = "waiting for a member's agent to report the number of learner slots";
    Draft::wait(Phase::Waiting, Reason::NoMemberAnswers, why, TURN_INTERVAL)
        .reading([Need::Peers, Need::List(Some(list.cluster))])
}

/// The next wanted seat without a member, if there is a slot for it next to this learner. With two voters, etcd adds no
/// member until both have been connected for 5 s, so the second promotion waits for that seat. It also waits for a pod
/// that has not started yet, because pods that are created together start one by one.
pub(crate) fn next_to_come(observed: &Observed, list: &MemberList, wanted: Wanted, now: Time) -> Option<Seat> {
    let several = slots(&reports(observed, list, now), observed.database) == Some(Slots::Several);
    let next = without_member(observed, list, wanted).next();
    next.filter(|_| several && list.voters().count() <= 2)
}

/// The wanted seats, lowest first, that have a pod and no member.
fn to_come(observed: &Observed, list: &MemberList, wanted: Wanted, now: Time) -> impl Iterator<Item = Seat> {
    let pods = observed.peers.fresh(now);
    let has_pod = move |seat: &Seat| pods.is_some_and(|pods| pods.contains_key(seat));
    without_member(observed, list, wanted).filter(has_pod)
}

fn without_member(observed: &Observed, list: &MemberList, wanted: Wanted) -> impl Iterator<Item = Seat> {
    let others = wanted.seats().filter(|seat| *seat != observed.me.seat);
    others.filter(|seat| list.of(*seat).next().is_none())
}

/// The reports of the other members that have started, as far as they are known.
fn reports<'a>(observed: &'a Observed, list: &MemberList, now: Time) -> Vec<&'a AgentReport> {
    let pods = observed.peers.fresh(now);
    let others = list.members.values().filter(|member| member.started());
    let others = others.filter(|member| member.seat != Some(observed.me.seat));
    let reports = others.filter_map(|member| pods?.get(&member.seat?)?.agent.fresh(now));
    reports.filter(|report| report.learner_places > 0).collect()
}

/// The number of learner slots that the members of `list` have; `None` if no agent reports it.
pub(crate) fn slots_of_members(observed: &Observed, list: &MemberList, now: Time) -> Option<u32> {
    let known = reports(observed, list, now).into_iter();
    // The maximum, because an agent of report format 1 started its etcd with one slot, whatever the others have.
    let reported = known.map(|report| report.learner_places).max();
    // External members have no agent to ask. They have one slot unless they were configured with more.
    reported.or(observed.is_migrating().then_some(1))
}

fn slots(known: &[&AgentReport], database: u64) -> Option<Slots> {
    let slots = || known.iter().map(|report| report.learner_places);
    let (least, most) = (slots().min()?, slots().max()?);
    let keeps_3_5_out = known.iter().any(|report| report.beyond_3_5);
    Some(match (least, most) {
        (_, 1) => Slots::One,
        (2.., _) if keeps_3_5_out && database < LARGE_DATABASE => Slots::Several,
        (2.., _) if keeps_3_5_out => Slots::One,
        _ => Slots::Uneven,
    })
}
