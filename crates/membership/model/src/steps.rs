//! The model of the agent: how it carries out each action of a plan, and how that can fail.

use muster_membership::{Action, ArchiveReason, MemberId, StartPlan};

use crate::bugs::Bug;
use crate::etcd::{self, Answer};
use crate::intern::{Plan, Pools};
use crate::kubernetes;
use crate::moves::{Outcome, Settings};
use crate::state::{Change, Grounds, Id, Pending, Places, Pod, Record, Seat, State, voter};
use crate::view::token;

/// Takes the next action of seat `i`'s plan. `None` if `outcome` is impossible; an error if an invariant is broken.
pub fn step(
    s: &mut State,
    pools: &mut Pools,
    settings: &Settings,
    i: usize,
    outcome: Outcome,
) -> Option<Result<(), String>> {
    let plan = pools.plans.get(s.seats[i].plan).clone();
    let action = plan.actions.get(usize::from(s.seats[i].step))?;
    let change = match action {
        Action::AddLearner => {
            let used = s.mentioned(pools);
            Some(Change::Add(Id::of(i).find(|id| used & id.bit() == 0)?))
        }
        Action::Promote { member } => Some(Change::Promote(Id::from_number(member.0)?)),
        Action::Remove { member } => Some(Change::Remove(Id::from_number(member.0)?)),
        _ => None,
    };
    match (change, action) {
        (Some(change @ Change::Remove(_)), _) if settings.etcd_defects => {
            let refuses = |leader: &Id| etcd::answer(s, pools, settings.health, *leader, change) == Answer::Refused;
            s.seats[i].removal_refused = etcd::receivers(s, pools, i, change, false).iter().any(refuses);
        }
        (_, Action::ReplaceLeader { .. }) => s.seats[i].removal_refused = false,
        _ => {}
    }
    let result = match change {
        Some(change) => request(s, pools, settings, i, &plan, change, outcome)?,
        None if matches!(action, Action::ReturnClaim { .. }) => return_claim(s, settings, i, &plan, outcome)?,
        None => alone(s, pools, settings, i, &plan, action, outcome)?,
    };
    // An action that did not certainly succeed ends the plan.
    let seat = &mut s.seats[i];
    if seat.plan != 0 {
        seat.step += 1;
        if outcome != Outcome::Done || usize::from(seat.step) >= plan.actions.len() {
            seat.plan = 0;
            seat.step = 0;
        }
    }
    Some(result)
}

/// Takes the actions of seat `i`'s plan that affect only its own volume and pod, up to the first that affects more.
pub fn local_steps(s: &mut State, pools: &mut Pools, settings: &Settings, i: usize) -> Result<(), String> {
    loop {
        let plan = pools.plans.get(s.seats[i].plan);
        let local = plan.actions.get(usize::from(s.seats[i].step)).is_some_and(|action| {
            matches!(
                action,
                Action::NoteWal
                    | Action::Tombstone
                    | Action::Archive(_)
                    | Action::ReleaseHook { .. }
                    | Action::Start(StartPlan::Resume)
            )
        });
        if !local {
            return Ok(());
        }
        step(s, pools, settings, i, Outcome::Done).unwrap_or(Ok(()))?;
    }
}

/// A request for a change of membership.
fn request(
    s: &mut State,
    pools: &mut Pools,
    settings: &Settings,
    i: usize,
    plan: &Plan,
    change: Change,
    outcome: Outcome,
) -> Option<Result<(), String>> {
    let anybody = settings.bug == Some(Bug::AsksAnybodyToRemove);
    let receivers = etcd::receivers(s, pools, i, change, anybody);
    let mut answers = receivers
        .iter()
        .map(|id| etcd::answer(s, pools, settings.health, *id, change));
    let commits = etcd::working_leader(s, pools).is_some() && s.pending.is_none();
    let pending = Pending {
        change,
        grounds: plan.grounds,
    };
    match outcome {
        Outcome::Refused => {
            let refused =
                receivers.is_empty() || s.pending.is_some() || answers.any(|answer| answer == Answer::Refused);
            refused.then_some(Ok(()))
        }
        Outcome::Done if answers.clone().any(|answer| answer == Answer::Already) => Some(Ok(())),
        _ if !answers.any(|answer| answer == Answer::Accepted) => None,
        Outcome::Done | Outcome::ReplyLost => {
            if !commits {
                return None;
            }
            if outcome == Outcome::ReplyLost {
                s.faults = s.faults.checked_sub(1)?;
            }
            let before = s.config;
            let result = etcd::commit(s, pools, pending);
            if let Change::Add(id) = change
                && outcome == Outcome::Done
                && s.config != before
            {
                s.born &= !id.bit();
                s.seats[i].join = Some(id);
            }
            Some(result)
        }
        Outcome::Late => {
            s.pending.is_none().then_some(())?;
            if commits {
                s.faults = s.faults.checked_sub(1)?;
            }
            if let Change::Add(id) = change {
                s.born &= !id.bit();
            }
            s.pending = Some(pending);
            Some(Ok(()))
        }
    }
}

/// The volume claims the birth record, or takes over a released claim.
fn claim(s: &mut State, i: usize) -> Result<(), String> {
    let claim = match s.record {
        Record::Claimed(free) | Record::Returned(free) => free,
        _ => {
            s.claims += 1;
            s.claims
        }
    };
    s.record = Record::Claimed(claim);
    s.returning = false;
    s.seats[i].claim = claim;
    s.seats[i].gave_back = 0;
    Ok(())
}

/// The volume gets a new ID, and releases the claim that it held under the old one.
fn return_claim(
    s: &mut State,
    settings: &Settings,
    i: usize,
    plan: &Plan,
    outcome: Outcome,
) -> Option<Result<(), String>> {
    let seat = &mut s.seats[i];
    if seat.claim > 0 && settings.bug != Some(Bug::KeepsTheClaimItGaveBack) {
        seat.gave_back = std::mem::take(&mut seat.claim);
    }
    let arrives = s.api_answers(i) && plan.record == (s.record, s.record_rev);
    match outcome {
        Outcome::Refused => (!arrives).then_some(Ok(())),
        _ if !arrives => None,
        Outcome::Done => {
            s.returning = true;
            kubernetes::returned(s)
        }
        Outcome::Late => {
            s.faults = s.faults.checked_sub(1)?;
            s.returning = true;
            Some(Ok(()))
        }
        Outcome::ReplyLost => None,
    }
}

/// An action that needs no raft commit.
fn alone(
    s: &mut State,
    pools: &mut Pools,
    settings: &Settings,
    i: usize,
    plan: &Plan,
    action: &Action,
    outcome: Outcome,
) -> Option<Result<(), String>> {
    let done = succeeds(s, pools, i, plan, action)?;
    match outcome {
        Outcome::Done if done => {}
        Outcome::Refused if !done => return Some(Ok(())),
        _ => return None,
    }
    Some(match action {
        Action::ClaimBirth { .. } => claim(s, i),
        Action::MarkFormed => formed(s, true),
        Action::RepublishBirth { .. } => {
            s.record_rev += 1;
            formed(s, false)
        }
        Action::MoveLeader { to } | Action::ReplaceLeader { to } => {
            s.leader = Id::from_number(to.0);
            s.pending = None;
            Ok(())
        }
        Action::NoteWal => {
            s.seats[i].wal_seen |= s.seats[i].wal.is_some();
            Ok(())
        }
        Action::Tombstone => tombstone(s, pools, i),
        Action::ReleaseHook { left } => release(s, pools, i, *left),
        Action::Archive(reason) => archive(s, pools, i, *reason),
        Action::RestartLearner => restart_learner(s, pools, i),
        Action::End => end(s, pools, i, plan),
        Action::Start(_) if s.seats[i].running => Ok(()),
        Action::Start(StartPlan::New { token, .. }) => start_new(s, pools, i, token),
        Action::Start(StartPlan::Existing { learner_places, .. }) => {
            (s.seats[i].stalled, s.seats[i].first_start) = (settings.etcd_defects, settings.etcd_defects);
            start_existing(s, pools, i, plan.list, *learner_places)
        }
        Action::Start(StartPlan::Resume) => {
            s.seats[i].running = s.seats[i].wal.is_some() && !s.seats[i].corrupt;
            Ok(())
        }
        // Membership requests are handled above. Pruning, publication and peer URLs are not modeled, and recoveries,
        // rollbacks, defragmentations and members with other data have separate models.
        Action::AddLearner
        | Action::RestartWithoutClients
        | Action::StopToRejoin
        | Action::Promote { .. }
        | Action::Remove { .. }
        | Action::ReturnClaim { .. }
        | Action::ClaimRecovery { .. }
        | Action::WithdrawRecovery
        | Action::BeginRecovery
        | Action::EndForSuccessor
        | Action::KeepDatabase
        | Action::AdoptVolume
        | Action::Rollback(_)
        | Action::ChangePeerUrl { .. }
        | Action::PruneArchives
        | Action::PublishMembers => Ok(()),
    })
}

/// Whether an action that needs no raft commit succeeds now.
fn succeeds(s: &State, pools: &Pools, i: usize, plan: &Plan, action: &Action) -> Option<bool> {
    let unchanged = s.api_answers(i) && plan.record == (s.record, s.record_rev);
    Some(match action {
        Action::ClaimBirth { .. } | Action::MarkFormed | Action::RepublishBirth { .. } => unchanged,
        Action::MoveLeader { to } | Action::ReplaceLeader { to } => may_hand_over(s, pools, i, Id::from_number(to.0)?),
        _ => true,
    })
}

/// Invariant 3: a member that is restarted has no vote, and no promotion of it is under way.
fn restart_learner(s: &mut State, pools: &mut Pools, i: usize) -> Result<(), String> {
    let Some(id) = s.seats[i].wal.filter(|_| s.seats[i].running) else {
        return Ok(());
    };
    s.seats[i].running = false;
    // The launcher reports this exit like that of a member that leaves.
    let mut memory = pools.memories.get(s.seats[i].memory).clone();
    memory.ended_to_leave = true;
    s.seats[i].memory = pools.memories.number(&memory);
    let votes = etcd::entry(pools.configs.get(s.config), id).is_some_and(|e| !e.learner);
    let promote = Action::Promote {
        member: MemberId(id.number()),
    };
    let planned = s
        .seats
        .iter()
        .any(|seat| pools.plans.get(seat.plan).actions.contains(&promote));
    if votes || planned || s.pending.is_some_and(|pending| pending.change == Change::Promote(id)) {
        return Err(format!(
            "quorum: {id} is restarted, although it votes or is being promoted"
        ));
    }
    Ok(())
}

fn formed(s: &mut State, founder_known: bool) -> Result<(), String> {
    let claim = s.cluster;
    s.record = Record::Formed { claim, founder_known };
    s.returning = false;
    Ok(())
}

/// Invariant 3: stopping etcd on purpose is not an excusable fault. A quorum must remain, even together with the
/// changes that other agents decided while this member was still running.
fn end(s: &mut State, pools: &mut Pools, i: usize, plan: &Plan) -> Result<(), String> {
    let Some(id) = s.seats[i].wal.filter(|_| s.seats[i].running) else {
        return Ok(());
    };
    s.seats[i].running = false;
    s.blame(pools, id);
    let Grounds { ran, cut, lost, .. } = plan.grounds;
    let mut config = pools.configs.get(s.config).clone();
    if etcd::entry(&config, id).is_none() {
        return Ok(());
    }
    // Without the later faults, these would still be members.
    for lost in Id::in_set(lost) {
        if etcd::entry(&config, lost).is_none() {
            config.push(voter(lost));
        }
    }
    if etcd::has_quorum(&config, (s.running() | ran) & !id.bit(), s.cut & cut) {
        return Ok(());
    }
    Err(format!(
        "quorum: the voters that live are no quorum once {id} has ended"
    ))
}

fn may_hand_over(s: &State, pools: &Pools, i: usize, to: Id) -> bool {
    let working = etcd::working_leader(s, pools);
    let asked = working.filter(|leader| s.linked(i, leader.seat()));
    asked.is_some_and(|leader| s.linked(leader.seat(), to.seat())) && etcd::may_lead(s, pools, to)
}

/// Invariant 1, and the founder's part of 2.
fn start_new(s: &mut State, pools: &mut Pools, i: usize, with: &str) -> Result<(), String> {
    let claim = s.seats[i].claim;
    if s.seats[i].wal.is_some() {
        return Err("etcd is told to start anew over data".into());
    }
    // The volume that holds the claim may bootstrap again until it is marked as having a WAL, because no seat has
    // joined by then.
    let alone = pools.configs.get(s.config).len() == 1;
    if s.cluster != 0 && !(s.cluster == claim && !s.seats[i].wal_seen && alone) {
        return Err(format!("one cluster: seat {i} founds one although there is one"));
    }
    if token(claim) != with {
        return Err(format!("one cluster: seat {i} founds without the claim of its volume"));
    }
    let id = Id::new(i, 0);
    s.cluster = claim;
    s.config = pools.configs.number(&vec![voter(id)]);
    s.leader = Some(id);
    s.born = id.bit();
    s.seats[i].wal = Some(id);
    s.seats[i].several = s.places != Places::One;
    s.seats[i].view = s.config;
    s.seats[i].running = true;
    Ok(())
}

/// Invariant 2, and etcd's own comparison of the member lists.
fn start_existing(s: &mut State, pools: &mut Pools, i: usize, list: u8, places: u32) -> Result<(), String> {
    s.seats[i].several = places > 1;
    if s.seats[i].wal.is_some() {
        return Err("etcd is told to join over data".into());
    }
    let asked = s
        .seats
        .iter()
        .enumerate()
        .find(|(j, seat)| *j != i && seat.running && list & (1 << j) != 0 && s.linked(i, *j));
    let view = asked.map(|(_, seat)| seat.view);
    let same = view.filter(|view| etcd::seats(pools.configs.get(*view)) == list);
    let mine = |view: u32| pools.configs.get(view).iter().find(|e| e.id.seat() == i).map(|e| e.id);
    let Some((view, id)) = same.and_then(|view| Some((view, mine(view)?))) else {
        s.seats[i].leftovers = true;
        return Ok(());
    };
    // A learner that has not published its name was never relied on: its acknowledgements do not count toward a quorum.
    let counted = etcd::entry(pools.configs.get(view), id).is_some_and(|e| e.started || !e.learner);
    if s.born & id.bit() != 0 && counted {
        return Err(format!(
            "amnesia: {id} starts with an empty volume, and had data before"
        ));
    }
    if s.seats[i].join != Some(id) {
        return Err(format!("{id} starts on a volume that has no note of it"));
    }
    s.born |= id.bit();
    s.seats[i].wal = Some(id);
    s.seats[i].leftovers = false;
    s.seats[i].view = view;
    s.seats[i].running = true;
    Ok(())
}

fn listed(s: &State, pools: &Pools, id: Option<Id>) -> bool {
    id.is_some_and(|id| etcd::entry(pools.configs.get(s.config), id).is_some())
}

fn tombstone(s: &mut State, pools: &Pools, i: usize) -> Result<(), String> {
    let id = s.seats[i].wal;
    s.seats[i].tombstone = id;
    if listed(s, pools, id) {
        return Err(format!("seat {i} notes that it was removed, and is a member"));
    }
    Ok(())
}

fn release(s: &mut State, pools: &Pools, i: usize, left: bool) -> Result<(), String> {
    let wal = s.seats[i].wal;
    match s.seats[i].pod {
        Pod::Ending => s.seats[i] = s.seats[i].without_pod(),
        Pod::Restarting => {
            s.seats[i].pod = Pod::Up;
            s.seats[i].running = false;
        }
        _ => {}
    }
    if left && listed(s, pools, wal) {
        return Err(format!("seat {i} says that it has left, and is a member"));
    }
    Ok(())
}

/// Invariant 8: data is archived only if the stated reason is true.
fn archive(s: &mut State, pools: &Pools, i: usize, reason: ArchiveReason) -> Result<(), String> {
    let seat = s.seats[i];
    let reasonable = !seat.running
        && match reason {
            ArchiveReason::Removed => !listed(s, pools, seat.wal),
            ArchiveReason::Corrupt => (seat.corrupt || seat.wal.is_none()) && !seat.corrupt_before,
            ArchiveReason::LostWal => seat.wal.is_none(),
            ArchiveReason::Leftovers => seat.wal.is_none() && seat.leftovers,
            ArchiveReason::Superseded | ArchiveReason::Differs => false,
        };
    s.seats[i] = Seat {
        corrupt_before: seat.corrupt_before || reason == ArchiveReason::Corrupt,
        ..seat.with_new_volume()
    };
    if reasonable {
        Ok(())
    } else {
        Err(format!("seat {i} sets data aside that is needed ({reason})"))
    }
}
