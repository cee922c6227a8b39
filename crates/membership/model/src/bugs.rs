//! Deliberate bugs, which show that the model can find bugs. They live here so that the shipped core needs no switches.
//!
//! Each is a small mistake of the kind that existing operators make. It either falsifies the core's input or replaces
//! its decision.

use clap::ValueEnum;
use muster_membership::{
    Action, Birth, BirthPhase, Decision, EtcdStatus, Identity, LEARNER_PLACES, Launcher, MemberId, MemberList, Memory,
    Need, Observed, Peer, Phase, Reading, Reason, Seat, StartPlan, Wanted, Workload, decide,
};

use crate::time::NOW;

/// A deliberate bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Bug {
    /// Every preStop hook makes the seat leave.
    LeavesOnAnyTermination,
    /// Seat 0 bootstraps whenever it reaches no member, whatever the birth record says.
    FoundsWhenPeersAreUnreachable,
    /// An empty volume starts under the member ID that is listed for its seat.
    StartsEmptyUnderOldId,
    /// Every listed member is assumed to be live.
    TakesListedForAlive,
    /// An unresponsive API server is taken to mean that the seat is unwanted.
    TakesSilenceForUnwanted,
    /// A volume that has lost its WAL is treated as one that never had a WAL.
    ForgetsItsWal,
    /// Voters that respond to this agent are assumed to reach each other.
    TakesAnsweringForQuorum,
    /// A removal is sent to any member, whose view of the connected peers may differ from the leader's.
    AsksAnybodyToRemove,
    /// etcd stops before its removal, regardless of other members that may leave meanwhile.
    EndsBesideOthersThatLeave,
    /// Existing data is not started until the API server responds.
    StartsOnlyWithTheApi,
    /// A volume that has released its claim still bootstraps with it, if the birth record still names the volume.
    KeepsTheClaimItGaveBack,
    /// All members are assumed to have several learner slots.
    TakesPlacesForEven,
    /// A new member starts with several learner slots, whatever the others have.
    HasPlacesOfItsOwn,
    /// An empty volume waits for another agent to remove its seat's old member.
    WaitsForItsOldMember,
    /// The member that an order names is assumed to be unresponsive.
    RemovesOnTheOrderAlone,
    /// A seat joins although an order names it.
    JoinsDespiteTheOrder,
    /// The answer to an order overlooks another member of the seat.
    AnswersForTheMemberAlone,
    /// The operator deletes the PVC without waiting for the answer.
    DeletesWithoutAnAnswer,
    /// The operator accepts the answer to a withdrawn order as the answer to the next one.
    TakesAnEarlierAnswer,
    /// The operator ends the order while the PVC is still terminating.
    EndsTheOrderEarly,
}

impl Bug {
    /// Text that the counterexample's violation must contain.
    #[must_use]
    pub fn breaks(self) -> &'static str {
        match self {
            Self::LeavesOnAnyTermination | Self::RemovesOnTheOrderAlone => "its seat is wanted",
            Self::FoundsWhenPeersAreUnreachable | Self::KeepsTheClaimItGaveBack => "one cluster",
            Self::StartsEmptyUnderOldId | Self::ForgetsItsWal => "amnesia",
            Self::TakesListedForAlive
            | Self::TakesAnsweringForQuorum
            | Self::AsksAnybodyToRemove
            | Self::EndsBesideOthersThatLeave => "quorum",
            Self::TakesSilenceForUnwanted => "could not be read",
            Self::StartsOnlyWithTheApi => "data plane",
            Self::TakesPlacesForEven | Self::HasPlacesOfItsOwn => "places",
            Self::JoinsDespiteTheOrder
            | Self::AnswersForTheMemberAlone
            | Self::DeletesWithoutAnAnswer
            | Self::TakesAnEarlierAnswer
            | Self::EndsTheOrderEarly => "the PVC of a member",
            Self::WaitsForItsOldMember => "does not become what is wanted",
        }
    }

    /// Decides, with the bug.
    #[must_use]
    pub fn decide(self, o: &Observed, memory: &Memory) -> Decision {
        let mut seen = o.clone();
        match self {
            Self::LeavesOnAnyTermination => {
                if o.hook_waits && o.workload.fresh(NOW).is_some() {
                    seen.workload = unwanted(o.me.seat);
                }
            }
            Self::TakesSilenceForUnwanted => {
                if o.workload.failed.is_some() {
                    seen.workload = unwanted(o.me.seat);
                }
                if o.peers.failed.is_some() {
                    seen.peers = Reading::saw(NOW, Default::default());
                    take_listed_for_alive(&mut seen);
                }
                seen.hint.get_or_insert(Workload::Wants(Wanted(o.me.seat.0.max(1))));
            }
            Self::FoundsWhenPeersAreUnreachable => {
                if let Some(founding) = found_alone(o, memory) {
                    return founding;
                }
            }
            Self::StartsEmptyUnderOldId => {
                let mine = o
                    .list
                    .fresh(NOW)
                    .and_then(|list| list.of(o.me.seat).next().map(|(id, _)| *id));
                if let (Some(member), None) = (mine, o.disk.wal) {
                    let cluster = o.list.fresh(NOW).map(|list| list.cluster);
                    seen.disk.join = cluster.map(|cluster| Identity { member, cluster });
                    forget_start(&mut seen, member);
                }
            }
            Self::ForgetsItsWal => {
                seen.disk.wal_seen = false;
                if let (Some(join), None) = (o.disk.join, o.disk.wal) {
                    forget_start(&mut seen, join.member);
                }
            }
            Self::StartsOnlyWithTheApi => {
                if o.disk.wal.is_some() && o.launcher != Launcher::Running && o.workload.fresh(NOW).is_none() {
                    return wait(memory, Need::Workload, "waiting for the API server");
                }
            }
            Self::WaitsForItsOldMember => {
                let others = |list: &MemberList| list.of(o.me.seat).any(|(id, _)| !mine(o, *id));
                if o.disk.wal.is_none() && o.list.fresh(NOW).is_some_and(others) {
                    return wait(memory, Need::List(None), "waiting for its old member to be removed");
                }
            }
            Self::TakesPlacesForEven => take_places_for_even(&mut seen),
            Self::HasPlacesOfItsOwn => return with_places_of_its_own(decide(o, memory, NOW)),
            Self::EndsBesideOthersThatLeave => return end_first(o, decide(o, memory, NOW)),
            Self::RemovesOnTheOrderAlone | Self::JoinsDespiteTheOrder | Self::AnswersForTheMemberAlone => {
                self.misread_order(&mut seen)
            }
            // These bugs are in the modeled agent or operator, not in the decision.
            Self::AsksAnybodyToRemove | Self::KeepsTheClaimItGaveBack => {}
            Self::DeletesWithoutAnAnswer | Self::TakesAnEarlierAnswer | Self::EndsTheOrderEarly => {}
            Self::TakesListedForAlive => take_listed_for_alive(&mut seen),
            Self::TakesAnsweringForQuorum => take_answering_for_quorum(&mut seen),
        }
        decide(&seen, memory, NOW)
    }

    fn misread_order(self, o: &mut Observed) {
        let Some(order) = o.order.clone() else { return };
        match (self, &mut o.peers.seen, &mut o.list.seen) {
            (Self::JoinsDespiteTheOrder, ..) if order.seat == o.me.seat => o.order = None,
            (Self::RemovesOnTheOrderAlone, Some((_, peers)), _) => _ = peers.remove(&order.seat),
            (Self::AnswersForTheMemberAlone, _, Some((_, list))) if order.seat != o.me.seat => {
                list.members
                    .retain(|id, member| *id == order.member || member.seat != Some(order.seat));
            }
            _ => {}
        }
    }
}

fn take_answering_for_quorum(o: &mut Observed) {
    let leader = o.local.fresh(NOW).and_then(|s| s.leader);
    if let (Some(_), Some((_, peers))) = (leader, &mut o.peers.seen) {
        let answers = peers.values_mut().filter_map(|peer| peer.etcd.seen.as_mut());
        answers.for_each(|(_, status)| status.leader = leader);
    }
}

fn take_places_for_even(o: &mut Observed) {
    let peers = o.peers.seen.iter_mut().flat_map(|(_, peers)| peers.values_mut());
    for (_, report) in peers.filter_map(|peer| peer.agent.seen.as_mut()) {
        (report.learner_places, report.beyond_3_5) = (LEARNER_PLACES, true);
    }
}

fn with_places_of_its_own(mut decision: Decision) -> Decision {
    for action in &mut decision.actions {
        if let Action::Start(StartPlan::Existing { learner_places, .. }) = action {
            *learner_places = LEARNER_PLACES;
        }
    }
    decision
}

fn unwanted(seat: Seat) -> Reading<Workload> {
    Reading::saw(NOW, Workload::Wants(Wanted(seat.0.max(1))))
}

fn forget_start(o: &mut Observed, member: MemberId) {
    if let Some((_, list)) = &mut o.list.seen
        && let Some(member) = list.members.get_mut(&member)
    {
        member.name.clear();
    }
}

fn found_alone(o: &Observed, memory: &Memory) -> Option<Decision> {
    let formed = matches!(
        o.birth.fresh(NOW),
        Some(Some(Birth {
            phase: BirthPhase::Formed,
            ..
        }))
    );
    let alone = o.list.failed.is_some() && o.list.seen.is_none();
    let awaits = matches!(o.launcher, Launcher::AwaitingPlan { .. });
    (formed && alone && awaits && o.disk.wal.is_none() && o.me.seat == Seat(0)).then(|| Decision {
        actions: vec![Action::Start(StartPlan::New {
            token: o.token.clone(),
            from_snapshot: false,
        })],
        needs: Default::default(),
        next_check: NOW,
        phase: Some(Phase::Founding),
        reason: Some(Reason::Founding),
        why: "nobody answers: this seat founds".into(),
        drains: false,
        answer: None,
        memory: memory.clone(),
    })
}

fn mine(o: &Observed, id: MemberId) -> bool {
    o.disk.join.is_some_and(|join| join.member == id)
}

fn wait(memory: &Memory, need: Need, why: &str) -> Decision {
    Decision {
        actions: vec![],
        needs: [need].into(),
        next_check: NOW,
        phase: Some(Phase::Waiting),
        reason: Some(Reason::OlderDataPossible),
        why: why.into(),
        drains: false,
        answer: None,
        memory: memory.clone(),
    }
}

fn take_listed_for_alive(o: &mut Observed) {
    let Some(list) = o.list.fresh(NOW).cloned() else { return };
    let leader = o.local.fresh(NOW).and_then(|s| s.leader);
    let Some((_, peers)) = &mut o.peers.seen else { return };
    for (id, member) in &list.members {
        let Some(seat) = member.seat.filter(|seat| *seat != o.me.seat) else {
            continue;
        };
        let identity = Identity {
            member: *id,
            cluster: list.cluster,
        };
        let alive = EtcdStatus {
            identity,
            leader,
            learner: member.learner,
            applied: 1_000_000,
        };
        let peer: &mut Peer = peers.entry(seat).or_default();
        peer.etcd = Reading::saw(NOW, alive);
    }
}

/// Stops the local etcd first whenever the decision removes its member.
fn end_first(o: &Observed, mut decision: Decision) -> Decision {
    let own = o.local.fresh(NOW).map(|status| status.identity.member);
    let leaves = |action: &Action| matches!(action, Action::Remove { member } if Some(*member) == own);
    if decision.actions.first().is_some_and(leaves) {
        decision.actions.insert(0, Action::End);
    }
    decision
}
