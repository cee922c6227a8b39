//! Decides the next scaling step, as a function of [`SizeInput`].
//!
//! ```text
//!   size > replicas   raise the replicas at once: each new pod adds its own member
//!   size < replicas   announce the shrink ─▶ the unwanted seats remove their members while their pods still run
//!                     ─▶ the published members confirm that ─▶ lower the replicas
//!   size = 0          hibernate at once: the members and their data are kept
//! ```
//!
//! If the StatefulSet is scaled directly, its replicas become `spec.size`, unless `spec.size` has changed too or
//! `spec.statefulSetScalePolicy` is `Revert`.

use muster_api::Reason;
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::crd::status::Quorum;
use muster_api::protocol::workload::Shrink;

use super::size_input::{SeatView, SetState, SizeInput};

#[cfg(test)]
mod tests;

/// A scaling step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SizeStep {
    Create,
    Keep,
    Grow,
    /// Ask the unwanted seats to leave.
    AnnounceShrink,
    /// Wait until the remaining seats are ready, before announcing the shrink.
    AwaitReady,
    /// Wait until the unwanted seats have left.
    AwaitMembers,
    /// Remove the pods of seats that have left.
    Lower,
    /// Remove all pods, and keep the members and their data.
    Hibernate,
    /// Recreate the pods after a hibernation.
    Wake,
    /// Add the pods that are needed to regain the quorum.
    Rescue,
}

impl SizeStep {
    /// The reason in Events and metrics. Conditions have their own reasons for long-running steps.
    pub(crate) fn reason(self) -> Reason {
        match self {
            Self::Create => Reason::Creating,
            Self::Keep => Reason::Steady,
            Self::Grow => Reason::Growing,
            Self::AnnounceShrink => Reason::ShrinkStarted,
            Self::AwaitReady => Reason::ShrinkWaiting,
            Self::AwaitMembers => Reason::Shrinking,
            Self::Lower => Reason::ShrinkCompleted,
            Self::Hibernate => Reason::Hibernating,
            Self::Wake => Reason::Waking,
            Self::Rescue => Reason::Rescuing,
        }
    }
}

/// The next step, and the values that the StatefulSet gets with it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SizePlan {
    pub(crate) step: SizeStep,
    /// The replicas of a directly scaled StatefulSet, to be written to `spec.size`.
    pub(crate) adopt: Option<u32>,
    /// The size in effect: the EtcdCluster's, or the adopted one.
    pub(crate) size: u32,
    /// The replicas to write.
    pub(crate) replicas: u32,
    /// The shrink to announce in the StatefulSet's annotation.
    pub(crate) shrink: Option<Shrink>,
    /// The message that explains the step.
    pub(crate) why: String,
}

impl SizePlan {
    fn with_shrink(self, shrink: Option<Shrink>) -> Self {
        Self { shrink, ..self }
    }

    /// The plan that keeps the present `replicas` instead. It withdraws an announced shrink, so seats that have left rejoin.
    pub(super) fn held_at(self, replicas: u32) -> Self {
        Self {
            step: match self.step {
                SizeStep::Create => SizeStep::Create,
                _ => SizeStep::Keep,
            },
            size: replicas.min(MAX_SIZE as u32),
            replicas,
            shrink: None,
            why: format!("The cluster keeps its {}.", pods(replicas)),
            ..self
        }
    }
}

/// Decides the next step.
pub(crate) fn plan(input: &SizeInput) -> SizePlan {
    let Some(set) = input.set else {
        return create(input);
    };
    let adopt = adopted(input, set).filter(|_| !input.reverts);
    let size = adopt.unwrap_or(input.size);
    Sizing { input, set, size }.decide()
}

/// Plans a new StatefulSet. It first adopts all orphaned pods; any surplus then leaves in a normal shrink.
fn create(input: &SizeInput) -> SizePlan {
    let size = input.size;
    // Without a StatefulSet only labels tie a pod to the cluster, so an ordinal beyond the maximum size is ignored.
    let seats = input.pods.range(..MAX_SIZE as u32);
    let taken_over = seats.last().map_or(0, |seat| seat + 1);
    let replicas = if size == 0 { 0 } else { size.max(taken_over) };
    let why = match (size, replicas) {
        (0, _) => "Creating the cluster without pods because its size is 0.".to_owned(),
        (_, 1) => "Creating the cluster with 1 pod.".to_owned(),
        _ => format!("Creating the cluster with {replicas} pods."),
    };
    SizePlan {
        step: SizeStep::Create,
        adopt: None,
        size,
        replicas,
        shrink: None,
        why,
    }
}

/// The replicas of a directly scaled StatefulSet, if they may become `spec.size`.
fn adopted(input: &SizeInput, set: SetState) -> Option<u32> {
    let applied = set.applied?;
    // An adoption that the StatefulSet does not record yet proves that it was scaled, even if its replicas are back.
    let scaled = set.replicas != applied.replicas || input.size != applied.size;
    let resized = input.size != applied.size && !input.adopted;
    // The old members of a migration need the seats for their quorum.
    let ends_all = input.migrating && set.replicas == 0;
    (scaled && !resized && !ends_all && set.replicas <= MAX_SIZE as u32).then_some(set.replicas)
}

struct Sizing<'a> {
    input: &'a SizeInput,
    set: SetState,
    size: u32,
}

impl Sizing<'_> {
    /// A step for the size in effect, which is adopted if it differs from the spec.
    fn step(&self, step: SizeStep, replicas: u32, why: impl Into<String>) -> SizePlan {
        SizePlan {
            step,
            adopt: (self.size != self.input.size).then_some(self.size),
            size: self.size,
            replicas,
            shrink: None,
            why: why.into(),
        }
    }

    fn decide(&self) -> SizePlan {
        let (size, replicas) = (self.size, self.set.replicas);
        match (size, replicas) {
            (0, 0) => self.step(SizeStep::Keep, 0, "The cluster is hibernated and has no pods."),
            (0, _) => self.step(
                SizeStep::Hibernate,
                0,
                "Hibernating the cluster: stopping its pods without removing members.",
            ),
            (_, 0) => self.step(
                SizeStep::Wake,
                size,
                format!("Resuming from hibernation with {}.", pods(size)),
            ),
            _ => self.awake(),
        }
    }

    fn awake(&self) -> SizePlan {
        let (size, replicas) = (self.size, self.set.replicas);
        if let Some((voters, enough)) = self.stranded() {
            let need = enough.max(size);
            let why = format!(
                "Quorum is lost: the cluster has {voters} voters but {}. Raising replicas to {need}.",
                pods(replicas)
            );
            return self.step(SizeStep::Rescue, need, why);
        }
        if size > replicas {
            let why = format!("Scaling up from {replicas} to {size} pods.");
            return self.step(SizeStep::Grow, size, why);
        }
        if size == replicas {
            let why = format!("The cluster has the desired {}.", pods(replicas));
            return self.step(SizeStep::Keep, replicas, why);
        }
        self.shrink()
    }

    /// If the replicas are too few for a quorum: the number of voters that a surviving seat reports, and the replicas
    /// that a quorum of them needs.
    fn stranded(&self) -> Option<(u32, u32)> {
        let replicas = self.set.replicas;
        let seats = &self.input.seats;
        // No pod can replace an old member of a migration.
        if self.input.migrating {
            return None;
        }
        // A partitioned member may have a stale member list, so one ready seat with a quorum overrules it.
        let served = |(seat, view): (&u32, &SeatView)| view.quorum == Quorum::Ok && self.input.ready.contains(seat);
        if seats.iter().any(served) {
            return None;
        }
        let lost = seats
            .iter()
            .filter(|(seat, view)| **seat < replicas && view.quorum == Quorum::Lost);
        let voters = lost.map(|(_, view)| view.voters).max()?;
        let quorum = voters / 2 + 1;
        // The voters' seats need not be the lowest ones, and a lost one does not help.
        let voter_seats = Some(&self.input.voters).filter(|seats| seats.len() == voters as usize);
        let last = voter_seats.and_then(|seats| {
            let mut able = seats.difference(&self.input.lost);
            able.nth(quorum as usize - 1).or(seats.iter().nth(quorum as usize - 1))
        });
        let enough = last.map_or(quorum, |seat| seat.saturating_add(1)).min(MAX_SIZE as u32);
        (enough > replicas).then_some((voters, enough))
    }

    fn shrink(&self) -> SizePlan {
        let (size, replicas) = (self.size, self.set.replicas);
        if !self.input.formed {
            let why = format!("The cluster was never bootstrapped: lowering replicas from {replicas} to {size}.");
            return self.step(SizeStep::Lower, size, why);
        }
        let announced = self.set.shrink.filter(|shrink| shrink.from() == replicas);
        let shrink = Shrink::new(replicas, size);
        if announced.is_some() && announced == shrink {
            let leaving: Vec<u32> = self.input.members.range(size..).copied().collect();
            if self.input.members.is_empty() {
                // For example, the StatefulSet was just taken over.
                let why = "Waiting for the member list before removing pods.";
                return self.step(SizeStep::AwaitMembers, replicas, why).with_shrink(shrink);
            }
            if leaving.is_empty() {
                let why = format!("The surplus members have left: lowering replicas from {replicas} to {size}.");
                return self.step(SizeStep::Lower, size, why);
            }
            let why = format!("{} before the pods are deleted.", must_leave(&leaving));
            return self.step(SizeStep::AwaitMembers, replicas, why).with_shrink(shrink);
        }
        // Reducing an announced shrink needs no wait.
        let spared = announced.is_some_and(|announced| announced.to() < size);
        let unready: Vec<u32> = (0..size).filter(|seat| !self.is_sound(*seat)).collect();
        if !spared && !unready.is_empty() {
            let why = format!(
                "Waiting to scale down from {replicas} to {size} until the remaining seats are ready; {}.",
                not_ready(&unready)
            );
            return self.step(SizeStep::AwaitReady, replicas, why).with_shrink(announced);
        }
        let why = format!("Scaling down from {replicas} to {size}: members leave before their pods are deleted.");
        let why = if replicas > MAX_SIZE as u32 {
            format!(
                "The StatefulSet's {replicas} replicas were not adopted: a cluster has at most {MAX_SIZE} members. \
                 {why}"
            )
        } else {
            why
        };
        self.step(SizeStep::AnnounceShrink, replicas, why).with_shrink(shrink)
    }

    /// Whether the seat is ready and reports no lost quorum. Pod readiness lags behind that report.
    fn is_sound(&self, seat: u32) -> bool {
        let lost = self
            .input
            .seats
            .get(&seat)
            .is_some_and(|view| view.quorum == Quorum::Lost);
        self.input.ready.contains(&seat) && !lost
    }
}

fn pods(count: u32) -> String {
    if count == 1 {
        "1 pod".to_owned()
    } else {
        format!("{count} pods")
    }
}

fn must_leave(seats: &[u32]) -> String {
    match seats {
        [seat] => format!("The member of seat {seat} must leave"),
        _ => format!("The members of seats {} must leave", listed(seats)),
    }
}

fn not_ready(seats: &[u32]) -> String {
    match seats {
        [seat] => format!("seat {seat} is not ready"),
        _ => format!("seats {} are not ready", listed(seats)),
    }
}

/// The items as a list in a sentence, such as `0, 1 and 2`.
pub(crate) fn listed(items: &[impl ToString]) -> String {
    let texts: Vec<String> = items.iter().map(ToString::to_string).collect();
    match texts.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => texts.concat(),
    }
}
