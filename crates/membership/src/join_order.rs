//! The line of the seats that are to join: how many learners there may be at a time, and who goes first.
//!
//! Each member of etcd checks by itself whether there is a place for one learner more, when it applies the change. One
//! with fewer places than the others drops the change, and ends for good at that learner's first sign of life (etcd
//! `membership/cluster.go`). So all members of a cluster have the same number for life: that of the founder, which is one
//! with etcd 3.5, and [`LEARNER_PLACES`] with later releases. What one agent says of it is true of all members, also of
//! silent ones. But members of etcd 3.5 have one place whatever they were given, and may be back in a cluster as long as its
//! version does not keep them out.
//!
//! ```text
//!   places of the members               a seat adds itself when
//!   one each                            there is no learner; of two that ask at once, etcd refuses one
//!   several each                        every member has started, and the lower seats have been added
//!   several, and 3.5 may run            there is no learner, and nobody else can be about to add itself
//! ```

use muster_reasons::Reason;

use crate::decision::{Draft, Need, Phase};
use crate::ids::{Seat, Time};
use crate::memory::{Line, Memory};
use crate::observed::{AgentReport, Member, MemberList, Observed, Wanted};
use crate::timing::{TIME_TO_HOLD, TIME_TO_JOIN_FIRST, TIME_TO_SETTLE, TURN_INTERVAL};

/// Places for learners in a cluster that is founded with etcd 3.6 or later.
pub const LEARNER_PLACES: u32 = 8;
/// Bytes of a database from which on one seat joins at a time: the leader reads and sends the whole file to each learner.
const LARGE_DATABASE: u64 = 512 << 20;

/// The places for learners, as the members have them that have started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Places {
    /// One, or several and one is to be used.
    One,
    /// Several.
    Several,
    /// Several, but some members may have one.
    Uneven,
}

/// Lets this seat add itself, or says what it waits for.
pub(crate) fn wait_in_line(
    observed: &Observed,
    list: &MemberList,
    wanted: Wanted,
    memory: &mut Memory,
    now: Time,
) -> Result<(), Draft> {
    let known = reports(observed, list, now);
    let places = places(&known, observed.database).or(observed.moves_in().then_some(Places::One));
    let Some(places) = places else {
        return Err(unknown(list));
    };
    let wait = |reason, why: String| {
        let draft = Draft::wait(Phase::Waiting, reason, why, TURN_INTERVAL).reading([Need::List(Some(list.cluster))]);
        match places {
            Places::One => draft,
            // It counts which seats are to come, and what the newest member says.
            Places::Several | Places::Uneven => draft.reading([Need::Peers]),
        }
    };
    if known.iter().any(|report| report.downgrades) {
        memory.line = None;
        let why = "waiting until etcd has gone back to the earlier version: nobody can join before";
        return Err(wait(Reason::Downgrading, why.into()));
    }
    let in_the_way = |member: &Member| places != Places::Several || !member.started();
    if let Some((_, other)) = list.learners().find(|(_, member)| in_the_way(member)) {
        if places == Places::Uneven {
            // The time without a learner begins after this one.
            memory.line = None;
        }
        let why = format!("waiting for the learner slot: {} is joining", other.label());
        return Err(wait(Reason::LearnerSlotTaken, why));
    }
    if list.learners().count() >= LEARNER_PLACES as usize {
        let why = format!("waiting for one of the {LEARNER_PLACES} places for learners");
        return Err(wait(Reason::LearnerSlotTaken, why));
    }
    if places == Places::One {
        return Ok(());
    }
    let lower = to_come(observed, list, wanted, now).find(|seat| *seat < observed.me.seat);
    let known_line = memory.line.filter(|line| line.behind == lower.is_some());
    let line = *memory.line.insert(known_line.unwrap_or(Line {
        behind: lower.is_some(),
        since: now,
    }));
    let lasted = now.since(line.since);
    match (places, lower) {
        (Places::Several, Some(seat)) if lasted < TIME_TO_JOIN_FIRST => Err(wait(
            Reason::LearnerSlotTaken,
            format!("waiting for {seat}, which joins first"),
        )),
        (Places::Uneven, Some(seat)) => {
            let why = format!("waiting for {seat}, which joins first: members of etcd 3.5 have one place for learners");
            Err(wait(Reason::LearnerSlotTaken, why))
        }
        (Places::Uneven, None) if lasted < TIME_TO_SETTLE => {
            let why = "waiting until no other seat can be joining: members of etcd 3.5 have one place for learners";
            Err(wait(Reason::LearnerSlotTaken, why.into()))
        }
        _ => Ok(()),
    }
}

/// Lets the etcd of this seat, which is added, start, unless a lower seat was added at the same time. Two that start together ask
/// each other for their versions before either answers, and wait seven seconds (etcd `cluster_util.go`, `getMembersVersions`).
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
        let why = format!("this seat is registered; waiting for {seat}, whose etcd starts first");
        let draft = Draft::wait(Phase::Waiting, Reason::LearnerSlotTaken, why, TURN_INTERVAL);
        return Err(draft.reading([Need::List(Some(list.cluster))]));
    }
    memory.held_since = None;
    Ok(())
}

/// The wait of a seat that cannot know how many places for learners its etcd is to have.
pub(crate) fn unknown(list: &MemberList) -> Draft {
    let why = "waiting for the agent of a member to say how many learners the members have places for";
    Draft::wait(Phase::Waiting, Reason::NoMemberAnswers, why, TURN_INTERVAL)
        .reading([Need::Peers, Need::List(Some(list.cluster))])
}

/// The next wanted seat that has no member yet, if there is a place for it beside this learner. With two voters etcd adds
/// nobody until both have been connected for five seconds, so the second vote waits for it: also for one whose pod has yet
/// to start, as pods that are made at the same time start one after the other.
pub(crate) fn next_to_come(observed: &Observed, list: &MemberList, wanted: Wanted, now: Time) -> Option<Seat> {
    let several = places(&reports(observed, list, now), observed.database) == Some(Places::Several);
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

/// The places for learners that the members of `list` have for life; none if no agent says it.
pub(crate) fn places_of_members(observed: &Observed, list: &MemberList, now: Time) -> Option<u32> {
    let known = reports(observed, list, now).into_iter();
    // An agent of an earlier release has started its etcd with one, whatever the others have.
    let told = known.map(|report| report.learner_places).max();
    // Members elsewhere have no agent, and one place unless somebody has given them more.
    told.or(observed.moves_in().then_some(1))
}

fn places(known: &[&AgentReport], database: u64) -> Option<Places> {
    let places = || known.iter().map(|report| report.learner_places);
    let (least, most) = (places().min()?, places().max()?);
    let keeps_3_5_out = known.iter().any(|report| report.beyond_3_5);
    Some(match (least, most) {
        (_, 1) => Places::One,
        (2.., _) if keeps_3_5_out && database < LARGE_DATABASE => Places::Several,
        (2.., _) if keeps_3_5_out => Places::One,
        _ => Places::Uneven,
    })
}
