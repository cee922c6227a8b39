//! A separate model for pods that are deleted together: any pods at any moments, while the leader changes.
//!
//! An agent decides, and its report changes in a later move. The EndpointSlices may not show a deletion yet. The other members reach a
//! new pod only some time after it has started. Grace periods never end, so a deadlock shows as a cluster that does not come back.

use std::collections::BTreeMap;

use muster_membership::quorum::quorum;
use muster_membership::{
    Action, AgentReport, ClusterId, Deletion, EtcdStatus, Identity, Launcher, Me, Member, MemberList, Memory, Observed,
    Peer, Reading, Seat, Stop, Time, Turn, Wanted, Workload, decide,
};

use crate::exhaustive::{Broken, Fingerprints, SmallWorld, ensure};
use crate::recovery::view::{member, read, url};
use crate::time::NOW;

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
            bug,
        }
    }

    fn seats(&self) -> std::ops::Range<usize> {
        0..self.pods.len()
    }

    fn reached(&self) -> impl Iterator<Item = usize> {
        self.seats()
            .filter(|seat| !matches!(self.pods[*seat].0, Pod::Gone | Pod::Unreached))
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
        read(self.pods[seat].0 != Pod::Gone, status)
    }

    fn peer(&self, seat: usize, slices_lag: bool) -> Peer {
        let pod = self.pods[seat].0;
        let stop = match pod {
            Pod::Awaits => Stop::AwaitsTurn,
            Pod::Claims | Pod::Stops => Stop::Imminent,
            _ => Stop::Unplanned,
        };
        Peer {
            terminating: !slices_lag && (pod == Pod::Deleted || stop != Stop::Unplanned),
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
        Observed {
            hook_waits: true,
            drained: true,
            launcher: Launcher::Running,
            deletion: (self.bug != Some(Bug::NeverWaits)).then(|| Deletion {
                grace_ends: Time(u64::MAX),
                absences: BTreeMap::new(),
                links: reporting
                    .map(|from| (number(from), self.reached().map(number).collect()))
                    .collect(),
            }),
            workload: read(true, Workload::Wants(Wanted(self.pods.len() as u32))),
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

    /// The state that the core chooses for a pod whose hook waits.
    fn decision(&self, seat: usize, slices_lag: bool) -> Pod {
        let turn = match self.pods[seat].0 {
            Pod::Awaits => Some(Turn::Awaited),
            Pod::Claims => Some(Turn::Claimed(Time(NOW.0 - 1))),
            _ => None,
        };
        let decision = decide(
            &self.observed(seat, slices_lag),
            &Memory {
                turn,
                ..Memory::default()
            },
            NOW,
        );
        match decision.memory.turn {
            _ if decision.actions.contains(&Action::ReleaseHook { left: false }) => Pod::Stops,
            Some(Turn::Claimed(_)) if self.bug == Some(Bug::TrustsTheOrder) => Pod::Stops,
            Some(Turn::Claimed(_)) => Pod::Claims,
            _ => Pod::Awaits,
        }
    }

    /// The next move of a seat's agent, or of Kubernetes or DNS for that seat.
    fn step(&self, seat: usize, slices_lag: bool) -> Option<Self> {
        let mut next = self.clone();
        next.pods[seat] = match self.pods[seat] {
            (_, Some(decided)) => (decided, None),
            (Pod::Serves, None) => return None,
            (Pod::Stops, None) => (Pod::Gone, None),
            (Pod::Gone, None) => (Pod::Unreached, None),
            (Pod::Unreached, None) => (Pod::Serves, None),
            (pod, None) => (
                pod,
                Some(self.decision(seat, slices_lag)).filter(|decided| *decided != pod),
            ),
        };
        if next.pods[next.leader].0 == Pod::Gone {
            next.leader = self.reached().find(|other| *other != seat)?;
        }
        (next != *self).then_some(next)
    }
}

impl SmallWorld for World {
    fn next(&self) -> Vec<Result<Self, Broken>> {
        let steps = self
            .seats()
            .flat_map(|seat| [self.step(seat, false), self.step(seat, true)]);
        let mut next: Vec<_> = steps.flatten().collect();
        for seat in self.reached() {
            if let (Pod::Serves, Some(deletions)) = (self.pods[seat].0, self.deletions.checked_sub(1)) {
                let mut deleted = Self {
                    deletions,
                    ..self.clone()
                };
                deleted.pods[seat].0 = Pod::Deleted;
                next.push(deleted);
            }
            next.extend(self.elections.checked_sub(1).map(|elections| Self {
                leader: seat,
                elections,
                ..self.clone()
            }));
        }
        let has_quorum = |world: &Self| world.reached().count() >= quorum(world.pods.len());
        next.into_iter()
            .map(|world| ensure(has_quorum(&world), "the quorum is lost").map(|()| world))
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
