//! Decides when a voter whose pod is deleted may stop, so that pods that are deleted together restart in turn.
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
use crate::timing::{ASK_INTERVAL, ELECTION_TIME, LONG_ABSENCE, TIME_TO_RECREATE, TIME_TO_RESTART, TIME_TO_STOP};
use crate::types::{
    Absence, Deletion, Draft, EtcdStatus, MemberList, Memory, Need, Observed, Phase, Seat, Stop, Time, Turn, Wanted,
    Workload,
};

const NEEDS: [Need; 2] = [Need::Workload, Need::Peers];

/// Whether the voter may stop now.
enum Verdict {
    /// A quorum remains.
    Safe,
    /// One will remain after what the text names.
    After(String),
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
    let verdict = match Queue::of(observed, status, workload, memory, now) {
        None => Verdict::Hopeless,
        Some(_) if observed.peers.is_stale(now) => return Some(Draft::read(NEEDS)),
        Some(_) if observed.peers.fresh(now).is_none() => Verdict::After("the agent can list the other pods".into()),
        Some(queue) => queue.judge(),
    };
    let was_read_after = |claim: Time| observed.peers.seen.as_ref().is_some_and(|(at, _)| *at > claim);
    let (turn, draft) = match (verdict, memory.turn) {
        (Verdict::Safe, Some(Turn::Claimed(at))) if was_read_after(at) => (Turn::Taken(now), None),
        (Verdict::Safe, Some(claim @ Turn::Claimed(_))) => (claim, Some(Draft::read(NEEDS))),
        (Verdict::Safe, _) => (Turn::Claimed(now), Some(Draft::read(NEEDS))),
        (Verdict::After(event), _) => {
            let why = format!("the pod is terminating; to protect the quorum, its member serves until {event}");
            let wait = Draft::wait(Phase::Voter, Reason::PodEnding, why, ASK_INTERVAL);
            (Turn::Awaited, Some(wait.reading([Need::Peers])))
        }
        (Verdict::Hopeless, None) => return None,
        (Verdict::Hopeless, Some(_)) => (Turn::Skipped(now), None),
    };
    memory.turn = Some(turn);
    draft
}

/// The other seats, as a terminating voter sees them.
struct Queue<'a> {
    observed: &'a Observed,
    status: &'a EtcdStatus,
    deletion: &'a Deletion,
    list: &'a MemberList,
    wanted: Wanted,
    hook_since: Time,
    now: Time,
}

impl<'a> Queue<'a> {
    /// `None` if this member is not part of a quorum that is meant to last, or has no time left.
    fn of(
        observed: &'a Observed,
        status: &'a EtcdStatus,
        workload: Workload,
        memory: &Memory,
        now: Time,
    ) -> Option<Self> {
        let has_quorum = observed.leaderless_since.is_none_or(|at| now.since(at) < ELECTION_TIME);
        (has_quorum && !status.learner && !observed.rollback_hinted).then_some(Self {
            observed,
            status,
            deletion: (observed.deletion.as_ref()).filter(|it| now.after(TIME_TO_STOP) < it.grace_ends)?,
            list: observed.local_list.as_ref().filter(|list| list.voters().count() > 1)?,
            wanted: workload.seats().filter(|wanted| wanted.0 > 2)?,
            hook_since: memory.hook_since?,
            now,
        })
    }

    fn judge(&self) -> Verdict {
        let (me, voters) = (self.observed.me.seat, self.list.voters().count());
        let (seats, external) = self.remaining();
        let awaited = |seat: &Seat| *seat != me && !seats.contains(seat) && self.may_return(*seat);
        let (absent, joining): (Vec<_>, Vec<_>) =
            self.wanted.seats().filter(awaited).partition(|it| self.list.votes(*it));
        let coming = absent.len() + joining.len();
        if seats.len() + external < quorum(voters) {
            return match seats.len() + external + coming < quorum(voters + joining.len()) {
                true => Verdict::Hopeless,
                false => self.after_return(&[absent, joining].concat()),
            };
        }
        if !self.has_mesh(&seats, quorum(voters).saturating_sub(external)) {
            return self.after_links(&seats, &seats);
        }
        // A leader change is smooth only while no follower comes or goes, and the leader is connected to all of them.
        let restarting = Vec::from_iter(absent.into_iter().filter(|seat| !self.is_overdue(*seat)));
        match self.leads(me) {
            true if !restarting.is_empty() => self.after_return(&restarting),
            true => self.after_links(&[me], &seats),
            false => Verdict::Safe,
        }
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

    fn leads(&self, seat: Seat) -> bool {
        self.list.of(seat).any(|(id, _)| Some(*id) == self.status.leader)
    }

    fn may_return(&self, seat: Seat) -> bool {
        match self.deletion.absences.get(&seat) {
            None => true,
            Some(Absence::NoPod(since)) => self.now.since(*since) < TIME_TO_RECREATE,
            Some(Absence::Unready(since)) => since.after(LONG_ABSENCE) > self.hook_since,
        }
    }

    fn is_overdue(&self, seat: Seat) -> bool {
        matches!(self.deletion.absences.get(&seat), Some(Absence::Unready(at)) if self.now.since(*at) >= TIME_TO_RESTART)
    }

    fn reaches(&self, from: Seat, to: Seat) -> bool {
        from == to || self.deletion.links.get(&from).is_none_or(|links| links.contains(&to))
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

    /// Names the first link between the two groups that is missing, if one is.
    fn after_links(&self, these: &[Seat], those: &[Seat]) -> Verdict {
        let mut pairs = (these.iter()).flat_map(|one| those.iter().flat_map(|other| [(*one, *other), (*other, *one)]));
        pairs
            .find(|(from, to)| !self.reaches(*from, *to))
            .map_or(Verdict::Safe, |(from, to)| {
                let (from, to) = (self.pod(from), self.pod(to));
                Verdict::After(format!(
                    "{from} reaches {to} at its peer URL, which a DNS cache can delay"
                ))
            })
    }

    fn pod(&self, seat: Seat) -> String {
        format!("{}-{}", self.observed.me.cluster_name(), seat.0)
    }
}
