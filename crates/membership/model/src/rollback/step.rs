//! A seat's turn: its agent decides, or takes the next action that it has decided on.

use muster_membership::{Action, ArchiveReason, Memory, RollbackState, RollbackStep, StartPlan, Time, decide};

use super::view::seat_of;
use super::{Bug, Config, FOUNDER, Made, Progress, Record, Volume, World};
use crate::exhaustive::{Broken, ensure};
use crate::recovery::view::token;
use crate::time::NOW;

impl World {
    /// The state after this seat's turn. `api` says whether the API server responds, and `late` whether the switch has
    /// timed out.
    pub(super) fn turn(&self, seat: usize, api: bool, late: bool) -> Option<Result<Self, Broken>> {
        let it = Some(&self.seats[seat]).filter(|it| !it.down)?;
        let Some((steps, read)) = &it.plan else {
            let steps = self.look(seat, api, late);
            return (!steps.is_empty()).then(|| {
                let mut after = self.clone();
                after.seats[seat].plan = Some((steps, self.record.clone()));
                Ok(after)
            });
        };
        let (first, rest) = steps.split_first()?;
        let mut after = self.clone();
        after.seats[seat].plan = (!rest.is_empty()).then(|| (rest.to_vec(), read.clone()));
        Some(after.act(seat, first, read).map(|()| after))
    }

    fn look(&self, seat: usize, api: bool, late: bool) -> Vec<Action> {
        let switch = self
            .record
            .progress
            .filter(|_| late && self.bug != Some(Bug::WaitsForEver));
        let memory = Memory {
            pruned: true,
            switch: switch.map(|progress| (progress.request.to_string(), Time(1))),
            ..Memory::default()
        };
        let mut steps = decide(&self.observed(seat, api), &memory, NOW).actions;
        steps.retain(|action| {
            matches!(
                action,
                Action::Rollback(_)
                    | Action::ClaimRecovery { .. }
                    | Action::WithdrawRecovery
                    | Action::EndForSuccessor
                    | Action::MarkFormed
                    | Action::Archive(_)
                    | Action::Start(StartPlan::New { .. } | StartPlan::Resume)
            )
        });
        steps
    }

    /// Drops planned writes that can only fail, and a remembered record that no planned action depends on. They would
    /// only distinguish equivalent states.
    pub(super) fn simplify_plans(&mut self) {
        for seat in &mut self.seats {
            let Some((steps, read)) = &mut seat.plan else { continue };
            if *read != self.record && self.bug != Some(Bug::OverwritesTheRecord) {
                steps.retain(|step| !writes(step));
            }
            let archives = |step: &Action| matches!(step, Action::Archive(_) | Action::Rollback(RollbackStep::Replace));
            if !steps.iter().any(|step| writes(step) || archives(step)) {
                *read = Record::default();
            }
            seat.plan.take_if(|(steps, _)| steps.is_empty());
        }
    }

    /// Writes the record by compare-and-swap.
    fn write(&mut self, read: &Record, change: impl FnOnce(&mut Record)) {
        if self.record == *read || self.bug == Some(Bug::OverwritesTheRecord) {
            self.record = read.clone();
            change(&mut self.record);
        }
    }

    fn act(&mut self, seat: usize, action: &Action, read: &Record) -> Result<(), Broken> {
        let it = &mut self.seats[seat];
        match action {
            Action::Rollback(step) => return self.roll_back(seat, step, read),
            Action::EndForSuccessor => it.running = false,
            Action::Start(StartPlan::Resume) => it.running = true,
            Action::Start(StartPlan::New {
                token: with,
                from_snapshot,
            }) => {
                let cluster = it.volume.founds;
                let is_right = *from_snapshot && token(cluster) == *with;
                ensure(is_right, "a successor begins without its snapshot")?;
                (it.volume.data, it.running) = (cluster, true);
                self.configs[usize::from(cluster)].voters = 1 << seat;
            }
            Action::Archive(ArchiveReason::Superseded) => {
                it.volume = Volume {
                    name: it.volume.name + 1,
                    ..Volume::default()
                };
                let served = self.config(read.cluster).voters > 0;
                ensure(served, "data makes way for a cluster that never served")?;
            }
            Action::MarkFormed => self.write(read, |record| {
                record.claimed_by = None;
                set_state(record, RollbackState::Done);
            }),
            Action::WithdrawRecovery => {
                ensure(read.abandoned == read.cluster, "a rollback that has begun is withdrawn")?;
                self.write(read, |record| {
                    let before = record.predecessors.pop().unwrap_or_default();
                    record.predecessors.insert(0, record.cluster);
                    (record.cluster, record.claimed_by) = (before, None);
                    set_state(record, RollbackState::Failed);
                });
            }
            other => return Err(Broken(format!("nothing calls for {other:?}"))),
        }
        Ok(())
    }

    fn roll_back(&mut self, seat: usize, step: &RollbackStep, read: &Record) -> Result<(), Broken> {
        let successor = self.clusters().end;
        let volume = &mut self.seats[seat].volume;
        match step {
            RollbackStep::Prepare { .. } => volume.made = Made::Partly(successor),
            RollbackStep::Hold => volume.held = true,
            RollbackStep::Release => volume.held = false,
            RollbackStep::Discard => (volume.staged, volume.made) = (0, Made::Nothing),
            RollbackStep::Replace => {
                let is_staged = read.progress.is_some_and(|progress| progress.request == volume.staged);
                ensure(is_staged, "data makes way for a snapshot that nobody ordered")?;
                (volume.data, volume.held, volume.founds) = (0, false, read.cluster);
                volume.config = Config::default();
            }
            RollbackStep::Switch { voters, index, .. } => self.write(read, |record| {
                let config = Config {
                    voters: voters.iter().map(|id| 1 << seat_of(*id)).sum(),
                    index: *index as u8,
                };
                record.progress = first_progress(record, config);
            }),
            RollbackStep::Report { member } => self.write(read, |record| {
                if let Some(progress) = &mut record.progress {
                    progress.stopped |= 1 << seat_of(*member);
                }
            }),
            RollbackStep::Fail { id, .. } => self.write(read, |record| {
                let known = record.progress.filter(|progress| progress.request.to_string() == *id);
                record.progress = known.or(first_progress(record, Config::default()));
                set_state(record, RollbackState::Failed);
            }),
            RollbackStep::Begin { token: with, .. } => {
                let name = volume.name;
                let is_ready = volume.made == Made::Ready(successor) && token(successor) == *with;
                ensure(is_ready, "a rollback begins before its data is ready")?;
                let requested = read.request.map(|(request, _)| request) == read.progress.map(|it| it.request);
                ensure(requested && seat == FOUNDER, "a rollback begins that is not requested")?;
                self.write(read, |record| {
                    record.predecessors.push(record.cluster);
                    (record.cluster, record.claimed_by) = (successor, Some(name));
                    record.progress = record.progress.map(|progress| Progress { successor, ..progress });
                    set_state(record, RollbackState::Begun);
                });
                if self.record.cluster == successor {
                    self.configs.push(Config::default());
                }
            }
        }
        Ok(())
    }
}

fn writes(step: &Action) -> bool {
    use RollbackStep::{Begin, Fail, Report, Switch};
    matches!(
        step,
        Action::MarkFormed
            | Action::WithdrawRecovery
            | Action::Rollback(Switch { .. } | Report { .. } | Begin { .. } | Fail { .. })
    )
}

fn first_progress(record: &Record, config: Config) -> Option<Progress> {
    record.request.map(|(request, cluster)| Progress {
        request,
        cluster,
        successor: 0,
        state: RollbackState::Switching,
        config,
        stopped: 0,
    })
}

/// Ends the switch. Its voters no longer matter, and would only distinguish equivalent states.
fn set_state(record: &mut Record, state: RollbackState) {
    if let Some(progress) = &mut record.progress {
        (progress.state, progress.config, progress.stopped) = (state, Config::default(), 0);
    }
}
