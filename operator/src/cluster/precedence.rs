//! Which operation waits for which. The planners ask [`UnderWay::hold`], and the manual's table is generated from here.
//!
//! Most operations need every member, and so wait for the replacement of a lost one. Healing therefore waits for none of
//! them. The exceptions are a migration and a downgrade, and there the status has the command that ends the wait.
//! `reconcile/tests/operations/` runs every pair of operations against that rule.

use std::collections::BTreeSet;

use kube::ResourceExt;
use muster_api::crd::healing::DOWN_SINCE;
use muster_api::crd::status::{EtcdClusterStatus, SeatStatus};
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_api::protocol::orders::replacement::REPLACE;
use muster_api::protocol::workload;
use muster_api::values::version::MinorVersion;

use super::observe::ObservedCluster;
use super::observe::birth_record::parsed;

/// A change to a cluster that takes several steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Operation {
    ScaleUp,
    ScaleDown,
    Hibernation,
    Rollout,
    TlsSwitch,
    CaRotation,
    VolumeGrowth,
    /// The backup before a minor upgrade.
    UpgradeBackup,
    /// A change of etcd's minor version. It is under way while the members run different ones.
    VersionChange,
    /// It is under way while etcd admits no new member: from the change of the pod template until a member runs it.
    Downgrade,
    /// The operator's decision to replace a member. It is under way from the first sign of a lost node.
    Healing,
    /// The replacement of a member, whoever orders it. It is under way while the order stands.
    Replacement,
    Rollback,
    Recovery,
    /// The bootstrap of a cluster, with or without a snapshot.
    Restore,
    Migration,
}

/// What an operation that is under way does to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    Waits,
    /// The other does not start, and continues if it has started.
    Refused,
    /// The other does not start, and fails if it can still be undone.
    Fails,
    /// The other is not needed.
    Skipped,
}

impl Operation {
    pub(crate) const ALL: [Self; 16] = [
        Self::ScaleUp,
        Self::ScaleDown,
        Self::Hibernation,
        Self::Rollout,
        Self::TlsSwitch,
        Self::CaRotation,
        Self::VolumeGrowth,
        Self::UpgradeBackup,
        Self::VersionChange,
        Self::Downgrade,
        Self::Healing,
        Self::Replacement,
        Self::Rollback,
        Self::Recovery,
        Self::Restore,
        Self::Migration,
    ];

    /// The table of precedence: the operations that hold this one, with the first to be reported first.
    pub(crate) fn held_by(self) -> &'static [(Self, Effect)] {
        use Effect::{Fails, Refused, Skipped, Waits};
        match self {
            // A rollback needs its seat and a majority of the present voters.
            Self::ScaleUp => &[(Self::Rollback, Waits), (Self::Downgrade, Waits)],
            Self::ScaleDown | Self::Rollout => &[(Self::Rollback, Waits)],
            // The old members need the seats for their quorum.
            Self::Hibernation => &[(Self::Migration, Refused), (Self::Rollback, Waits)],
            Self::UpgradeBackup => &[(Self::Restore, Skipped)],
            // No new member could join, so a downgrade that has not changed the pods yet is withdrawn.
            Self::Downgrade => &[
                (Self::Healing, Waits),
                (Self::Replacement, Waits),
                (Self::Rollback, Waits),
            ],
            // The operator does not know the state of the old members' nodes.
            Self::Healing => &[(Self::Migration, Waits)],
            Self::Replacement => &[
                (Self::Recovery, Waits),
                (Self::Rollback, Waits),
                (Self::Downgrade, Waits),
            ],
            Self::Rollback => &[
                (Self::Hibernation, Fails),
                (Self::Recovery, Fails),
                (Self::Restore, Fails),
                (Self::Migration, Fails),
                (Self::Replacement, Fails),
                (Self::ScaleUp, Refused),
                (Self::ScaleDown, Refused),
                (Self::VersionChange, Refused),
            ],
            Self::TlsSwitch
            | Self::CaRotation
            | Self::VolumeGrowth
            | Self::VersionChange
            | Self::Recovery
            | Self::Restore
            | Self::Migration => &[],
        }
    }

    /// Whether the operation's steps are rollouts, so that it waits whenever a rollout does.
    pub(crate) fn rolls_out(self) -> bool {
        matches!(
            self,
            Self::TlsSwitch | Self::CaRotation | Self::VersionChange | Self::Downgrade
        )
    }

    /// Whether the operation can finish only with a ready member in every wanted seat.
    pub(crate) fn needs_all_members(self) -> bool {
        let own = matches!(
            self,
            Self::ScaleUp | Self::ScaleDown | Self::Rollout | Self::VolumeGrowth | Self::Migration
        );
        own || self.rolls_out()
    }

    /// The operation's name, as it stands within a sentence.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::ScaleUp => "scale-up",
            Self::ScaleDown => "scale-down",
            Self::Hibernation => "hibernation",
            Self::Rollout => "rollout",
            Self::TlsSwitch => "TLS switch",
            Self::CaRotation => "CA rotation",
            Self::VolumeGrowth => "volume expansion",
            Self::UpgradeBackup => "backup before an upgrade",
            Self::VersionChange => "minor version change",
            Self::Downgrade => "downgrade",
            Self::Healing => "healing",
            Self::Replacement => "member replacement",
            Self::Rollback => "rollback",
            Self::Recovery => "recovery",
            Self::Restore => "restore",
            Self::Migration => "migration",
        }
    }
}

/// An operation that holds another, and how.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Hold {
    pub(crate) by: Operation,
    pub(crate) effect: Effect,
}

/// The operations that are under way in a cluster, of those that hold another.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UnderWay(BTreeSet<Operation>);

impl UnderWay {
    /// The operations that the objects show, whether or not the spec is valid. The desired state adds a downgrade.
    pub(crate) fn of(observed: &ObservedCluster, published: &EtcdClusterStatus) -> Self {
        let (set, size) = (observed.own_set(), i64::from(observed.cluster.spec.size));
        let replicas = set.map_or(size, |set| workload::replicas(set).into());
        let annotation = |key: &str| set.and_then(|set| set.annotations().get(key));
        let record = parsed(observed.own_record());
        let record_shows = |sign: &dyn Fn(&BirthRecord) -> bool| record.as_ref().is_some_and(sign);
        let recovers = record_shows(&|record| {
            let reports_outage = |seat: &SeatStatus| seat.outage.is_some() && seat.outage == record.recover;
            let has_successor = matches!(record.phase, Founding::Claimed(_)) && !record.predecessors.is_empty();
            has_successor || published.seats.iter().any(reports_outage)
        });
        let unformed = record_shows(&|record| !matches!(record.effective().phase, Founding::Formed(_)));
        let names = observed.names();
        let is_wanted = |seat: &&SeatStatus| names.seat_of_pod(&seat.name).is_some_and(|it| i64::from(it) < replicas);
        let versions = published.seats.iter().filter(is_wanted);
        let minors: BTreeSet<_> = versions
            .filter_map(|seat| MinorVersion::of(seat.version.as_deref()?))
            .collect();
        let downgrades = set.and_then(workload::downgrade).is_some();
        Self::default()
            .with(Operation::ScaleUp, size > replicas)
            .with(Operation::ScaleDown, 0 < size && size < replicas)
            .with(Operation::Hibernation, size == 0)
            .with(Operation::VersionChange, minors.len() > 1 || downgrades)
            .with(
                Operation::Healing,
                annotation(DOWN_SINCE).is_some_and(|seats| !seats.is_empty()),
            )
            .with(Operation::Replacement, annotation(REPLACE).is_some())
            .with(Operation::Rollback, observed.rolls_back())
            .with(Operation::Recovery, recovers)
            .with(Operation::Restore, unformed && !recovers)
            .with(Operation::Migration, record_shows(&|record| !record.joins.is_empty()))
    }

    /// Adds an operation if it is under way.
    pub(crate) fn with(mut self, operation: Operation, is_under_way: bool) -> Self {
        self.0.extend(is_under_way.then_some(operation));
        self
    }

    /// What holds an operation now, if anything does.
    pub(crate) fn hold(&self, operation: Operation) -> Option<Hold> {
        let mut rules = operation.held_by().iter();
        let &(by, effect) = rules.find(|(by, _)| self.0.contains(by))?;
        Some(Hold { by, effect })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The operations whose end `operation` may have to wait for.
    fn awaited(operation: Operation) -> Vec<Operation> {
        let rules = operation.held_by().iter();
        let waits = rules.filter(|(_, effect)| *effect == Effect::Waits).map(|(by, _)| *by);
        let implied = [
            (operation.rolls_out(), Operation::Rollout),
            (operation.needs_all_members(), Operation::Healing),
            (operation == Operation::Healing, Operation::Replacement),
        ];
        let implied = implied.into_iter().filter(|(applies, _)| *applies);
        waits.chain(implied.map(|(_, other)| other)).collect()
    }

    /// The operations that can wait for themselves, if those in `except` hold nothing.
    fn in_cycles(except: &[Operation]) -> Vec<Operation> {
        let returns = |start: &Operation| {
            let (mut seen, mut next) = (BTreeSet::new(), awaited(*start));
            while let Some(operation) = next.pop() {
                if !except.contains(&operation) && seen.insert(operation) {
                    next.extend(awaited(operation));
                }
            }
            seen.contains(start)
        };
        Operation::ALL.into_iter().filter(returns).collect()
    }

    #[test]
    fn only_a_migration_or_a_downgrade_can_wait_for_what_it_holds() {
        assert_eq!(in_cycles(&[Operation::Migration, Operation::Downgrade]), []);
        assert!(in_cycles(&[Operation::Downgrade]).contains(&Operation::Migration));
        assert!(in_cycles(&[Operation::Migration]).contains(&Operation::Downgrade));
    }
}
