//! Decides when a voter whose pod is deleted may stop, so that pods that are deleted together restart in turn. A
//! [planned restart](super::planned_restart) takes the same turn.
//!
//! # Flow
//!
//! 1. The voter keeps serving, and its agent reports that it awaits its turn.
//! 2. It claims the turn once the others are a connected quorum without those that stop, and without the waiting voters that go
//!    before it. Higher seats go first, and the leader goes last.
//! 3. It reads the other seats again, and takes the turn if step 2 still holds. Otherwise it returns to step 1.
//!
//! # Guarantees
//!
//! The order only prevents competing claims, so it may change at any time. Step 3 protects the quorum: of the voters that take
//! their turns, the last to claim has seen the claims of all others.
//!
//! # Caveats
//!
//! Kubernetes ends the pod anyway. The voter therefore stops out of turn if no wait can save the quorum, or its time is up.

use muster_reasons::Reason;

use crate::quorum::quorum;
use crate::timing::{ASK_INTERVAL, LONG_ABSENCE, TIME_TO_RECREATE, TIME_TO_STOP};
use crate::types::{
    Absence, Draft, EtcdStatus, MemberList, Memory, Need, Observed, Phase, Seat, Stop, Time, Turn, Wanted, Workload,
};

const NEEDS: [Need; 2] = [Need::Workload, Need::Peers];

/// Whether the voter may stop now.
enum Verdict {
    /// A quorum remains.
    Safe,
    /// One will remain after what the text names.
    After(String),
    /// One remains, but the leader change is smooth only after what the text names.
    SmootherAfter(String),
    /// None will remain, however long the voter waits.
    Hopeless,
}

/// Holds the hook until it is this voter's turn. `None` once the pod may terminate.
pub(super) fn hold(
    observed: &Observed,
    status: &EtcdStatus,
    workload: Workload,
    memory: &mut Memory,
    now: Time,
) -> Option<Draft> {
    if memory.turn.and_then(Turn::decided_at).is_some() {
        return None;
    }
    let has_time = (observed.deletion.as_ref()).is_some_and(|deletion| now.after(TIME_TO_STOP) < deletion.grace_ends);
    let verdict = match Queue::of(observed, status, workload, now) {
        _ if !has_time => Verdict::Hopeless,
        None => Verdict::Hopeless,
        Some(_) if observed.peers.is_stale(now) => return Some(Draft::read(NEEDS)),
        Some(_) if observed.peers.fresh(now).is_none() => Verdict::After("the agent can list the other pods".into()),
        Some(queue) => queue.judge(memory.hook_since.unwrap_or(now)),
    };
    let (purpose, event) = match verdict {
        Verdict::Safe => {
            let turn = advance(memory.turn, observed, now);
            memory.turn = Some(turn);
            return matches!(turn, Turn::Claimed(_)).then(|| Draft::read(NEEDS));
        }
        Verdict::Hopeless => {
            memory.turn = memory.turn.and(Some(Turn::Skipped(now)));
            return None;
        }
        Verdict::After(event) => ("to protect the quorum", event),
        Verdict::SmootherAfter(event) => ("for a smooth leader change", event),
    };
    memory.turn = Some(Turn::Awaited);
    let why = format!("the pod is terminating; {purpose}, its member serves until {event}");
    Some(Draft::wait(Phase::Voter, Reason::PodEnding, why, ASK_INTERVAL).reading([Need::Peers]))
}

/// The next state of a voter that may stop according to its last reading. It takes the turn only after a second one.
pub(super) fn advance(turn: Option<Turn>, observed: &Observed, now: Time) -> Turn {
    let was_read_after = |claim: Time| observed.peers.seen.as_ref().is_some_and(|(at, _)| *at > claim);
    match turn {
        Some(Turn::Claimed(at)) if was_read_after(at) => Turn::Taken(now),
        Some(turn @ (Turn::Claimed(_) | Turn::Taken(_))) => turn,
        Some(Turn::Awaited | Turn::Skipped(_)) | None => Turn::Claimed(now),
    }
}

/// Whether a voter may stop although it need not: the members are exactly the wanted voters, and all others stay and are connected.
pub(super) fn can_be_spared(observed: &Observed, status: &EtcdStatus, workload: Workload, now: Time) -> bool {
    let Some(queue) = Queue::of(observed, status, workload, now) else {
        return false;
    };
    let (remaining, external) = queue.remaining();
    let seats = Vec::from_iter(queue.wanted.seats());
    let is_current = observed.list.fresh(now) == Some(queue.list);
    let is_complete =
        seats.iter().all(|seat| queue.list.votes(*seat)) && seats.len() + external == queue.list.members.len();
    let takes_clients = |seat: Seat| observed.report_of(seat, now).is_some_and(|report| !report.unverified);
    let stays = |seat: &Seat| takes_clients(*seat) && observed.stop_of(*seat, now) == Stop::Unplanned;
    let others_stay = remaining.len() + 1 == seats.len() && remaining.iter().all(stays);
    is_current && is_complete && others_stay && queue.has_mesh(&seats, seats.len())
}

/// The other seats, as a voter that is to stop sees them.
struct Queue<'a> {
    observed: &'a Observed,
    status: &'a EtcdStatus,
    list: &'a MemberList,
    wanted: Wanted,
    now: Time,
}

impl<'a> Queue<'a> {
    /// `None` if this member is not part of a quorum that is meant to last.
    fn of(observed: &'a Observed, status: &'a EtcdStatus, workload: Workload, now: Time) -> Option<Self> {
        let has_quorum = !observed.has_lost_quorum(now);
        (has_quorum && !status.learner && !observed.rollback_hinted).then_some(Self {
            observed,
            status,
            list: observed.local_list.as_ref().filter(|list| list.voters().count() > 1)?,
            wanted: workload.seats().filter(|wanted| wanted.0 > 2)?,
            now,
        })
    }

    fn judge(&self, hook_since: Time) -> Verdict {
        let (me, voters) = (self.observed.me.seat, self.list.voters().count());
        let (seats, external) = self.remaining();
        let awaited = |seat: &Seat| *seat != me && !seats.contains(seat) && self.may_return(*seat, hook_since);
        let (absent, joining): (Vec<_>, Vec<_>) = self
            .wanted
            .seats()
            .filter(awaited)
            .partition(|seat| self.list.votes(*seat));
        let staying = seats.len() + external;
        if staying < quorum(voters) {
            let leaving = self.leaving_voters_besides(&seats);
            let eventual_quorum = quorum(voters + joining.len() - leaving.len());
            let coming = [absent, joining].concat();
            return if staying + coming.len() < eventual_quorum {
                Verdict::Hopeless
            } else if coming.is_empty() {
                self.after_removal(&leaving)
            } else {
                self.after_return(&coming)
            };
        }
        if !self.has_mesh(&seats, quorum(voters).saturating_sub(external)) {
            return self.missing_link(&seats, &seats).map_or(Verdict::Safe, Verdict::After);
        }
        if !self.leads(me) {
            return Verdict::Safe;
        }
        // A leader change is smooth only while no follower is stopping, and the leader is connected to all of them.
        let stopping = absent.into_iter().find(|seat| self.is_stopping(*seat));
        let stopped = stopping.map(|seat| format!("{} has stopped", self.pod(seat)));
        stopped
            .or_else(|| self.missing_link(&[me], &seats))
            .map_or(Verdict::Safe, Verdict::SmootherAfter)
    }

    /// The seats of the other voters that would keep serving, and the number of such external members. A voter of an unwanted
    /// seat counts, because it does not leave while it is needed in place of a terminating one.
    fn remaining(&self) -> (Vec<Seat>, usize) {
        let me = self.observed.me.seat;
        let goes_first = |seat: Seat| match self.observed.stop_of(seat, self.now) {
            Stop::Unplanned => false,
            Stop::AwaitsTurn => (!self.leads(seat), seat) > (!self.leads(me), me),
            Stop::Imminent => true,
        };
        let stops = |seat| seat == me || (self.wanted.wants(seat) && goes_first(seat));
        let live = self.observed.live_without(self.list, self.now, stops);
        let remaining = self
            .list
            .voters()
            .filter(|(id, _)| live.following_one_leader.contains(id));
        let (seats, external): (Vec<_>, Vec<_>) = remaining.map(|(_, voter)| voter.seat).partition(Option::is_some);
        (seats.into_iter().flatten().collect(), external.len())
    }

    /// The unwanted seats whose voters are not among the `serving` ones. Their removal lowers the quorum.
    fn leaving_voters_besides(&self, serving: &[Seat]) -> Vec<Seat> {
        let seats = self.list.voters().filter_map(|(_, voter)| voter.seat);
        let is_leaving = |seat: &Seat| !self.wanted.wants(*seat) && !serving.contains(seat);
        seats.filter(is_leaving).collect()
    }

    fn leads(&self, seat: Seat) -> bool {
        self.list.of(seat).any(|(id, _)| Some(*id) == self.status.leader)
    }

    fn may_return(&self, seat: Seat, hook_since: Time) -> bool {
        let is_busy = self
            .observed
            .report_of(seat, self.now)
            .is_some_and(|report| report.busy);
        match self
            .observed
            .deletion
            .as_ref()
            .and_then(|deletion| deletion.absences.get(&seat))
        {
            None => true,
            Some(Absence::NoPod(since)) => self.now.since(*since) < TIME_TO_RECREATE,
            Some(Absence::Unready(since)) => is_busy || since.after(LONG_ABSENCE) > hook_since,
        }
    }

    fn is_stopping(&self, seat: Seat) -> bool {
        let live = self.observed.live(self.list.cluster, self.now);
        let responds = self.list.of(seat).any(|(id, _)| live.answering.contains(id));
        responds && self.observed.stop_of(seat, self.now) != Stop::Unplanned
    }

    fn reaches(&self, from: Seat, to: Seat) -> bool {
        from == to || self.observed.links.get(&from).is_none_or(|links| links.contains(&to))
    }

    /// Whether `size` of these seats all reach each other.
    fn has_mesh(&self, seats: &[Seat], size: usize) -> bool {
        let Some((&first, rest)) = seats.split_first().filter(|_| size > 0) else {
            return size == 0;
        };
        let is_linked = |seat: &Seat| self.reaches(first, *seat) && self.reaches(*seat, first);
        self.has_mesh(&Vec::from_iter(rest.iter().copied().filter(is_linked)), size - 1) || self.has_mesh(rest, size)
    }

    fn after_return(&self, seats: &[Seat]) -> Verdict {
        // A leader that has yet to report its own wait goes last, so naming it beside others would read like a deadlock.
        let named = seats.iter().filter(|seat| seats.len() == 1 || !self.leads(**seat));
        let pods = Vec::from_iter(named.map(|seat| self.pod(*seat)));
        let verb = if pods.len() == 1 { "is" } else { "are" };
        Verdict::After(format!("{} {verb} back", pods.join(" and ")))
    }

    fn after_removal(&self, seats: &[Seat]) -> Verdict {
        let pods = Vec::from_iter(seats.iter().map(|seat| self.pod(*seat)));
        let verb = if pods.len() == 1 { "has" } else { "have" };
        Verdict::After(format!("{} {verb} left", pods.join(" and ")))
    }

    /// Names the first link between the two groups that is missing, if one is.
    fn missing_link(&self, these: &[Seat], those: &[Seat]) -> Option<String> {
        let mut pairs = (these.iter()).flat_map(|one| those.iter().flat_map(|other| [(*one, *other), (*other, *one)]));
        let (from, to) = pairs.find(|(from, to)| !self.reaches(*from, *to))?;
        Some(format!(
            "{} reaches {} at its peer URL, which a DNS cache can delay",
            self.pod(from),
            self.pod(to)
        ))
    }

    fn pod(&self, seat: Seat) -> String {
        format!("{}-{}", self.observed.me.cluster_name(), seat.0)
    }
}
