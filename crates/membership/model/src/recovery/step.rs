//! A seat's turn: its agent decides, or takes the action that it has decided on.

use std::cell::RefCell;
use std::collections::HashMap;

use muster_membership::{Action, ArchiveReason, Memory, Phase, Reason, Rival, StartPlan, Time, Wait, decide};

use super::view::token;
use super::{Bug, OLD, Plan, Record, RecoveringSeat, SeatVolume, World};
use crate::exhaustive::{Broken, ensure};
use crate::state::fingerprint;
use crate::time::{LONG_AGO, NOW};

thread_local! {
    /// The results of [`World::decided`], by the fingerprint of its arguments.
    static DECIDED: RefCell<HashMap<u64, Box<Outcome>>> = RefCell::default();
}

/// The circumstances of a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Look {
    Prompt,
    WithoutApi,
    /// The seat has waited for long.
    Late,
}

/// The part of a decision that matters here.
#[derive(Debug, Clone)]
struct Outcome {
    /// The first action that this model has a step for.
    action: Option<Action>,
    announced: bool,
    rival: Option<Rival>,
}

impl World {
    /// The possible results of this seat's turn, the most productive first. A lost reply to a write of the record is
    /// not modeled, because it is equivalent to a restart of the agent after the write.
    pub(super) fn turn(&self, seat: usize) -> Vec<Result<Self, Broken>> {
        let it = &self.seats[seat];
        if !it.up {
            return vec![];
        }
        if let Some(plan) = &it.plan {
            let mut after = self.clone();
            (after.seats[seat].plan, after.seats[seat].announced) = (None, false);
            let acted = after.act(seat, plan).and_then(|()| self.may_split(&after, plan));
            return vec![acted.map(|()| after)];
        }
        if let Some(joined) = self.joined(seat) {
            return vec![Ok(joined)];
        }
        let mut looks = vec![Look::Prompt, Look::WithoutApi];
        if self.record.formed && ![0, self.record.cluster].contains(&it.volume.data) {
            looks.push(Look::Late);
        }
        looks
            .into_iter()
            .filter_map(|look| self.look(seat, look))
            .map(Ok)
            .collect()
    }

    /// An empty volume joins the recorded cluster in one step, if that serves. The main model checks the join itself.
    fn joined(&self, seat: usize) -> Option<Self> {
        let (volume, record) = (self.seats[seat].volume, self.record);
        let founds = record.founder == Some((seat as u8, volume.name)) && !record.formed;
        let joins = volume.data == 0 && !founds && record.formed && self.serves(seat, record.cluster);
        joins.then(|| {
            let mut after = self.clone();
            after.seats[seat].volume.data = record.cluster;
            (after.seats[seat].running, after.seats[seat].rival) = (true, None);
            after
        })
    }

    fn look(&self, seat: usize, look: Look) -> Option<Self> {
        // No agent observes the budgets or another agent's plan, so many states share a decision.
        let seats = self.seats.each_ref().map(|it| RecoveringSeat { plan: None, ..*it });
        let seen = Self {
            seats,
            left: (0, 0),
            ..*self
        };
        let outcome = DECIDED.with_borrow_mut(|decided| {
            let outcome = decided.entry(fingerprint(&(&seen, seat, look)));
            Outcome::clone(outcome.or_insert_with(|| Box::new(seen.decided(seat, look))))
        });
        let mut after = self.clone();
        if matches!(outcome.action, Some(Action::Start(_))) {
            match look {
                Look::Prompt => {}
                Look::WithoutApi => {
                    after.was_blind |= self.mixes;
                    after.history = None;
                }
                Look::Late => after.excuse_late_start(seat),
            }
        }
        let it = &mut after.seats[seat];
        (it.announced, it.rival) = (outcome.announced, outcome.rival);
        it.plan = outcome.action.map(|action| Plan {
            action,
            record: self.record,
        });
        (after != *self).then_some(after)
    }

    /// The memory of a seat's agent.
    pub(super) fn memory(&self, seat: usize) -> Memory {
        let it = &self.seats[seat];
        Memory {
            ended_for_successor: it.ended,
            rival: it.rival,
            wait: it.announced.then_some(Wait {
                phase: Phase::Waiting,
                reason: Reason::Resuming,
                step: None,
                since: Time(NOW.0 - 1),
            }),
            ..Memory::default()
        }
    }

    /// The memory of an agent that has waited for long because of another cluster.
    pub(super) fn late_memory(&self, seat: usize) -> Memory {
        let wait = Wait {
            phase: Phase::Waiting,
            reason: Reason::WrongCluster,
            step: None,
            since: LONG_AGO,
        };
        Memory {
            wait: Some(wait),
            ..self.memory(seat)
        }
    }

    fn decided(&self, seat: usize, look: Look) -> Outcome {
        let memory = match look {
            Look::Prompt | Look::WithoutApi => self.memory(seat),
            Look::Late => self.late_memory(seat),
        };
        let decision = decide(&self.observed(seat, look != Look::WithoutApi), &memory, NOW);
        let concerns = |action: &&Action| {
            matches!(
                action,
                Action::ClaimBirth { .. }
                    | Action::ClaimRecovery { .. }
                    | Action::WithdrawRecovery
                    | Action::BeginRecovery
                    | Action::EndForSuccessor
                    | Action::KeepDatabase
                    | Action::MarkFormed
                    | Action::RepublishBirth { .. }
                    | Action::Archive(_)
                    | Action::Start(StartPlan::New { .. } | StartPlan::Resume)
            )
        };
        let archives_first = self.bug == Some(Bug::ArchivesFirst) && self.seats[seat].volume.data > 0;
        let action = decision.actions.iter().find(concerns).map(|action| match action {
            Action::BeginRecovery if archives_first => Action::KeepDatabase,
            action => action.clone(),
        });
        Outcome {
            announced: decision.reason == Some(Reason::Resuming) || matches!(action, Some(Action::Start(_))),
            rival: decision.memory.rival,
            action,
        }
    }

    /// Takes an action. Writes to the record are compare-and-swap.
    fn act(&mut self, seat: usize, plan: &Plan) -> Result<(), Broken> {
        let read = plan.record;
        let unchanged = self.record == read;
        let idle = !self.seats[seat].running;
        let old = self.seats[seat].volume.data;
        match &plan.action {
            Action::ClaimBirth { .. } => self.may_start_empty(read)?,
            Action::ClaimRecovery { .. } => {
                let cluster = self.clusters + 1;
                // The claim is recorded on the volume first, and stays there if the write fails.
                self.clusters = cluster;
                self.founders[usize::from(cluster)] = seat as u8;
                self.seats[seat].volume.claim = cluster;
                if unchanged {
                    self.record = Record {
                        formed: false,
                        cluster,
                        founder: Some((seat as u8, self.seats[seat].volume.name)),
                        predecessor: old,
                        earlier: (read.predecessors() | 1 << read.cluster) & !(1 << old),
                        begun: false,
                        recover: None,
                        ..read
                    };
                }
            }
            Action::WithdrawRecovery if unchanged => self.withdraw(seat, read)?,
            Action::BeginRecovery if unchanged => self.record.begun = true,
            Action::EndForSuccessor => {
                let claims = ![0, old].contains(&self.seats[seat].volume.claim);
                self.seats[seat].volume.late_entries = claims && self.serves(seat, old);
                let it = &mut self.seats[seat];
                (it.running, it.ended) = (false, it.rival.is_none());
                self.end_outage(seat);
            }
            Action::KeepDatabase if idle => self.keep_database(seat, read)?,
            Action::Archive(ArchiveReason::Superseded) if idle => {
                // Check the cluster that was read: by now the record may be claimed for its successor.
                ensure(
                    self.served >> read.cluster & 1 == 1,
                    "data makes way for a cluster that never served",
                )?;
                self.seats[seat].volume = SeatVolume {
                    name: self.volumes,
                    ..SeatVolume::default()
                };
                self.volumes += 1;
            }
            Action::Archive(reason) if idle => return Err(Broken(format!("data is set aside: {reason}"))),
            Action::Start(StartPlan::Resume) if idle => {
                let it = &mut self.seats[seat];
                it.ended &= !it.volume.late_entries;
                (it.running, it.volume.late_entries) = (true, false);
            }
            Action::Start(StartPlan::New { token, from_snapshot }) if idle => {
                self.found(seat, token, *from_snapshot)?
            }
            Action::MarkFormed if unchanged => self.record.formed = true,
            Action::RepublishBirth { .. } if unchanged => (self.record.formed, self.record.cluster) = (true, old),
            _ => {}
        }
        Ok(())
    }

    /// Invariant 1: no step makes two clusters serve, unless a seat could not see the other, or the record has changed since its decision.
    /// A recovery may also begin just as the old quorum returns.
    fn may_split(&self, after: &Self, plan: &Plan) -> Result<(), Broken> {
        let is_recovery = !self.record.formed && self.record.predecessor > 0;
        let are_related = self.seats.iter().all(|seat| {
            let related = self.record.predecessors() | 1 << self.record.cluster | 1;
            related >> seat.volume.data & 1 == 1
        });
        let is_excused = !self.mixes || self.was_blind || plan.record != self.record || (is_recovery && are_related);
        ensure(
            is_excused || self.is_split() || !after.is_split(),
            "two clusters serve together",
        )
    }

    /// Whether an agent has taken back the claim for `successor`. An administrator may abandon it, or choose another cluster.
    fn was_withdrawn(&self, successor: u8) -> bool {
        let is_replaced = self.mixes && self.record.predecessors() >> successor & 1 == 1;
        ![self.record.cluster, self.record.abandoned].contains(&successor) && !is_replaced
    }

    /// Invariant 3: a quorum that has returned may need this member.
    fn keep_database(&mut self, seat: usize, read: Record) -> Result<(), Broken> {
        let stands = !self.was_withdrawn(read.cluster);
        let volume = &mut self.seats[seat].volume;
        ensure(volume.data > 0, "there is no data to keep")?;
        ensure(stands, "data is archived for a recovery that was canceled")?;
        ensure(!volume.late_entries, "a member is taken from its quorum")?;
        (volume.kept, volume.data) = (read.cluster, 0);
        Ok(())
    }

    /// An empty cluster starts only if an administrator has abandoned the last one and no volume has data. The model
    /// ends there.
    fn may_start_empty(&self, read: Record) -> Result<(), Broken> {
        let all_empty = self
            .seats
            .iter()
            .all(|seat| seat.volume.data == 0 && seat.volume.kept == 0);
        ensure(
            all_empty && read.abandoned == read.cluster,
            "an empty cluster is to be founded",
        )
    }

    /// Makes the record name the old cluster again, and clears the claim and the request.
    fn withdraw(&mut self, seat: usize, read: Record) -> Result<(), Broken> {
        let mine = !read.formed && read.founder == Some((seat as u8, self.seats[seat].volume.name));
        let given_up = read.abandoned == read.cluster;
        let open = !read.formed && !read.begun;
        if read.predecessor > 0 && (mine || given_up || open) {
            let served = self.served >> read.cluster & 1 == 1;
            ensure(!served || given_up, "a cluster that has served is withdrawn")?;
            self.record = Record {
                formed: true,
                cluster: read.predecessor,
                founder: None,
                predecessor: 0,
                earlier: read.earlier | u16::from(given_up) << read.cluster,
                begun: false,
                ..read
            };
        }
        self.record.recover = None;
        self.seats[seat].volume.claim = 0;
        Ok(())
    }

    /// Invariant 1: the old cluster has only one successor at a time.
    fn found(&mut self, seat: usize, with: &str, from_snapshot: bool) -> Result<(), Broken> {
        let kept = self.seats[seat].volume.kept;
        ensure(
            from_snapshot && kept > 0 && token(kept) == with,
            "a successor begins without the old data",
        )?;
        let others = self
            .seats
            .iter()
            .filter(|other| other.volume.data > OLD && other.volume.data != kept);
        ensure(self.mixes || others.count() == 0, "two clusters go on from the old one")?;
        ensure(
            !self.was_withdrawn(kept),
            "a successor begins after its claim was taken back",
        )?;
        self.served |= 1 << kept;
        let it = &mut self.seats[seat];
        (it.volume.data, it.running) = (kept, true);
        Ok(())
    }
}
