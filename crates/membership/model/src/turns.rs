//! A separate model for pods that are deleted together: any pods at any moments, while the leader changes, members
//! restart for a defragmentation, and the highest seat is scaled away. An eviction or a rollout is such a deletion.
//!
//! An agent decides, and its report changes in a later move. The EndpointSlices may not show a deletion yet. The other members reach a
//! new pod only some time after it has started. Grace periods never end, so a deadlock shows as a cluster that does not come back.

use std::collections::BTreeMap;

use muster_membership::quorum::quorum;
use muster_membership::{
    Action, AgentReport, ClusterId, Decision, Deletion, EtcdStatus, Identity, Launcher, Me, Member, MemberList, Memory,
    Observed, Peer, PlannedRestart, Reading, RestartPurpose, RestartStage, Seat, Stop, Time, Turn, Wanted, Workload,
    decide,
};

use crate::exhaustive::{Broken, Fingerprints, SmallWorld, ensure};
use crate::recovery::view::{member, read, url};
use crate::time::{LONG_AGO, NOW};

const CLUSTER: ClusterId = ClusterId(1);

/// A deliberate bug, which the search must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Bug {
    /// The hook waits for nobody.
    NeverWaits,
    /// A claim counts as the turn, without another read.
    TrustsTheOrder,
    /// A member counts as back as soon as it runs.
    IgnoresLinks,
    /// A defragmentation does not report its claim.
    HidesDefragmentation,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Pod {
    Serves,
    /// It is deleted, and its agent has not reported that yet.
    Deleted,
    Awaits,
    Claims,
    /// Its hook is about to return.
    Stops,
    Gone,
    /// The new pod runs, but the others dial its old address.
    Unreached,
    /// A defragmentation is requested.
    Due,
    ClaimsToDefragment,
    /// Its etcd is about to stop for that.
    Restarts,
    Stopped,
    /// It votes again, but its client port is closed.
    Defragments,
    /// It serves, but its seat is unwanted.
    Unwanted,
    /// Its etcd has stopped, and its removal is on its way.
    Leaves,
    Removed,
}

impl Pod {
    fn has_hook(self) -> bool {
        matches!(self, Self::Deleted | Self::Awaits | Self::Claims | Self::Stops)
    }
}

/// The state of this model.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct World {
    /// Each seat's pod, and the next state that its agent has decided on.
    pods: Vec<(Pod, Option<Pod>)>,
    leader: usize,
    /// The remaining budget of deletions, and of needless leader changes.
    deletions: u8,
    elections: u8,
    defragmentations: u8,
    may_shrink: bool,
    bug: Option<Bug>,
}

impl World {
    /// A serving cluster, whose middle seat leads.
    #[must_use]
    pub fn serving(members: usize, deletions: u8, elections: u8, bug: Option<Bug>) -> Self {
        Self {
            pods: vec![(Pod::Serves, None); members],
            leader: members / 2,
            deletions,
            elections,
            defragmentations: 0,
            may_shrink: false,
            bug,
        }
    }

    /// Adds a budget of defragmentations, and perhaps a scale-down by one member.
    #[must_use]
    pub fn defragmenting(self, defragmentations: u8, may_shrink: bool) -> Self {
        Self {
            defragmentations,
            may_shrink,
            ..self
        }
    }

    fn wanted(&self) -> Workload {
        let wanted = self
            .pods
            .iter()
            .filter(|(pod, _)| !matches!(pod, Pod::Unwanted | Pod::Leaves));
        Workload::Wants(Wanted(wanted.count() as u32))
    }

    fn seats(&self) -> std::ops::Range<usize> {
        0..self.pods.len()
    }

    fn reached(&self) -> impl Iterator<Item = usize> {
        self.seats().filter(|seat| {
            !matches!(
                self.pods[*seat].0,
                Pod::Gone | Pod::Unreached | Pod::Stopped | Pod::Leaves
            )
        })
    }

    /// A new pod dials the others itself, and etcd then sends in both directions (`pick` in `rafthttp/peer.go`). So one such pod counts
    /// during a removal. It does not count for a turn, because the next new pod might not reach it.
    fn has_quorum(&self) -> bool {
        let has = |state: Pod| self.pods.iter().any(|(pod, _)| *pod == state);
        let dialing = usize::from(has(Pod::Leaves) && has(Pod::Unreached));
        self.reached().count() + dialing >= quorum(self.pods.len())
    }

    fn status(&self, seat: usize) -> Reading<EtcdStatus> {
        let status = EtcdStatus {
            identity: Identity {
                member: member(1, seat),
                cluster: CLUSTER,
            },
            leader: Some(member(1, self.leader)),
            learner: false,
            applied: 1,
        };
        let is_silent = matches!(
            self.pods[seat].0,
            Pod::Gone | Pod::Stopped | Pod::Defragments | Pod::Leaves
        );
        read(!is_silent, status)
    }

    fn peer(&self, seat: usize, slices_lag: bool) -> Peer {
        let pod = self.pods[seat].0;
        let stop = match pod {
            Pod::Awaits => Stop::AwaitsTurn,
            Pod::Claims | Pod::Stops => Stop::Imminent,
            _ if self.bug == Some(Bug::HidesDefragmentation) => Stop::Unplanned,
            Pod::ClaimsToDefragment | Pod::Restarts | Pod::Stopped | Pod::Defragments => Stop::Imminent,
            _ => Stop::Unplanned,
        };
        Peer {
            terminating: !slices_lag && pod.has_hook(),
            etcd: self.status(seat),
            agent: read(
                pod != Pod::Gone,
                AgentReport {
                    stop,
                    ..AgentReport::default()
                },
            ),
        }
    }

    fn observed(&self, seat: usize, slices_lag: bool) -> Observed {
        let (number, name) = (|seat: usize| Seat(seat as u32), |seat: usize| format!("c-{seat}"));
        let me = Me {
            seat: number(seat),
            name: name(seat),
            peer_url: url(seat),
            volume: String::new(),
        };
        let voter = |seat| Member {
            seat: Some(number(seat)),
            name: name(seat),
            peer_urls: vec![],
            learner: false,
        };
        let members = self.seats().map(|seat| (member(1, seat), voter(seat))).collect();
        let list = MemberList {
            cluster: CLUSTER,
            members,
        };
        let reporting = self.seats().filter(|_| self.bug != Some(Bug::IgnoresLinks));
        let others = self.seats().filter(|other| *other != seat);
        let pod = self.pods[seat].0;
        Observed {
            hook_waits: pod.has_hook(),
            restart: matches!(pod, Pod::Due | Pod::ClaimsToDefragment).then_some(PlannedRestart {
                purpose: RestartPurpose::Defragmentation,
                stage: RestartStage::Requested,
            }),
            hint: Some(self.wanted()),
            voters_since: Some(LONG_AGO),
            drained: true,
            launcher: Launcher::Running,
            deletion: (self.bug != Some(Bug::NeverWaits)).then(|| Deletion {
                grace_ends: Time(u64::MAX),
                absences: BTreeMap::new(),
            }),
            links: reporting
                .map(|from| (number(from), self.reached().map(number).collect()))
                .collect(),
            workload: read(true, self.wanted()),
            peers: read(
                true,
                others
                    .map(|other| (number(other), self.peer(other, slices_lag)))
                    .collect(),
            ),
            local: self.status(seat),
            list: read(true, list.clone()),
            local_list: Some(list),
            ..Observed::nothing_yet(me, String::new())
        }
    }

    fn decision(&self, seat: usize, slices_lag: bool) -> Decision {
        let pod = self.pods[seat].0;
        let turn = match pod {
            Pod::Awaits => Some(Turn::Awaited),
            Pod::Claims | Pod::ClaimsToDefragment => Some(Turn::Claimed(Time(NOW.0 - 1))),
            _ => None,
        };
        let memory = Memory {
            turn,
            hook_since: pod.has_hook().then_some(NOW),
            formed_as_of: Some(NOW),
            pruned: true,
            ..Memory::default()
        };
        decide(&self.observed(seat, slices_lag), &memory, NOW)
    }

    /// The state that a decision leads to.
    fn outcome(&self, pod: Pod, decision: &Decision) -> Pod {
        let does = |action| decision.actions.contains(&action);
        match (pod, decision.memory.turn) {
            _ if does(Action::ReleaseHook { left: false }) => Pod::Stops,
            _ if does(Action::RestartWithoutClients) => Pod::Restarts,
            _ if does(Action::End) => Pod::Leaves,
            _ if does(Action::Tombstone) => Pod::Removed,
            (Pod::Unwanted, _) => Pod::Unwanted,
            (Pod::Due | Pod::ClaimsToDefragment, Some(_)) => Pod::ClaimsToDefragment,
            // The request expires, and another one may follow.
            (Pod::Due | Pod::ClaimsToDefragment, None) => Pod::Serves,
            (_, Some(Turn::Claimed(_))) if self.bug == Some(Bug::TrustsTheOrder) => Pod::Stops,
            (_, Some(Turn::Claimed(_))) => Pod::Claims,
            _ => Pod::Awaits,
        }
    }

    /// The next move of a seat's agent, or of Kubernetes or DNS for that seat.
    fn step(&self, seat: usize, slices_lag: bool) -> Option<Self> {
        let mut next = self.clone();
        next.pods[seat] = match *self.pods.get(seat)? {
            (_, Some(decided)) => (decided, None),
            (Pod::Serves, None) => return None,
            (Pod::Stops, None) => (Pod::Gone, None),
            (Pod::Gone, None) => (Pod::Unreached, None),
            (Pod::Restarts, None) => (Pod::Stopped, None),
            (Pod::Stopped, None) => (Pod::Defragments, None),
            (Pod::Unreached | Pod::Defragments, None) => (Pod::Serves, None),
            (Pod::Leaves, None) => (Pod::Removed, None),
            (pod, None) => {
                let decision = self.decision(seat, slices_lag);
                let is_successor = |other: &usize| decision.actions == [Action::MoveLeader { to: member(1, *other) }];
                next.leader = self.seats().find(is_successor).unwrap_or(self.leader);
                match self.outcome(pod, &decision) {
                    // A leaving member announces nothing, so a deletion within this moment is like a failure during the change.
                    left @ (Pod::Leaves | Pod::Removed) => (left, None),
                    decided => (pod, (decided != pod).then_some(decided)),
                }
            }
        };
        if matches!(
            next.pods[next.leader].0,
            Pod::Gone | Pod::Stopped | Pod::Leaves | Pod::Removed
        ) {
            next.leader = self.reached().find(|other| *other != seat)?;
        }
        next.pods.retain(|(pod, _)| *pod != Pod::Removed);
        (next != *self).then_some(next)
    }

    /// What a user, or the leader's agent, can ask of a seat.
    fn requests(&self, seat: usize) -> Vec<Self> {
        let with = |pod: Pod, spend: fn(&mut Self)| {
            let mut next = self.clone();
            next.pods[seat] = (pod, None);
            spend(&mut next);
            next
        };
        let (pod, decided) = self.pods[seat];
        let serves = decided.is_none() && matches!(pod, Pod::Serves | Pod::Due | Pod::ClaimsToDefragment);
        let mut requests = Vec::new();
        if self.deletions > 0 && serves {
            requests.push(with(Pod::Deleted, |world| world.deletions -= 1));
        }
        // The hook does not wait while etcd is silent.
        if self.deletions > 0 && pod == Pod::Defragments && seat != self.leader {
            requests.push(with(Pod::Gone, |world| world.deletions -= 1));
        }
        if self.defragmentations > 0 && pod == Pod::Serves {
            requests.push(with(Pod::Due, |world| world.defragmentations -= 1));
        }
        if self.may_shrink && serves && seat + 1 == self.pods.len() {
            requests.push(with(Pod::Unwanted, |world| world.may_shrink = false));
        }
        requests
    }
}

impl SmallWorld for World {
    fn next(&self) -> Vec<Result<Self, Broken>> {
        let steps = self
            .seats()
            .flat_map(|seat| [self.step(seat, false), self.step(seat, true)]);
        let mut next: Vec<_> = steps.flatten().collect();
        for seat in self.reached() {
            next.extend(self.requests(seat));
            next.extend(self.elections.checked_sub(1).map(|elections| Self {
                leader: seat,
                elections,
                ..self.clone()
            }));
        }
        next.into_iter()
            .map(|world| ensure(world.has_quorum(), "the quorum is lost").map(|()| world))
            .collect()
    }

    /// The seats move in lockstep, which is the worst case for competing claims.
    fn ends_well(&self, good: &mut Fingerprints) -> bool {
        let (mut world, mut passed) = (
            Self {
                deletions: 0,
                elections: 0,
                ..self.clone()
            },
            vec![],
        );
        while !good.contains(&world) && world.pods.iter().any(|(pod, _)| *pod != Pod::Serves) {
            if passed.contains(&world) {
                return false;
            }
            passed.push(world.clone());
            world = self
                .seats()
                .fold(world, |world, seat| world.step(seat, false).unwrap_or(world));
        }
        good.extend(passed);
        true
    }
}
