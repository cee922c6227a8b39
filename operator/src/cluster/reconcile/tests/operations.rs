//! Runs every pair of operations, in either order, through the pure stages, with a member lost before, between or after
//! them. The cluster must become `Ready` with all that was asked for, or stop with a message whose command leads there.
//!
//! `operator` is one reconciliation without its requests. `kubernetes` and `agents` are simple models of the other side,
//! and `administrator` changes the spec and follows advice. `alarms` and `mistakes` are further searches in the same world.

mod administrator;
mod agents;
mod alarms;
mod kubernetes;
mod mistakes;
mod operator;
mod settings;
mod world;

use muster_api::crd::healing::HealingMode;

use self::world::World;
use crate::cluster::precedence::Operation;

/// The operations that an administrator starts on a running cluster. `VersionChange` is an upgrade, with its backup.
const CHANGES: [Operation; 11] = [
    Operation::ScaleUp,
    Operation::ScaleDown,
    Operation::Hibernation,
    Operation::Rollout,
    Operation::TlsSwitch,
    Operation::CaRotation,
    Operation::VolumeGrowth,
    Operation::VersionChange,
    Operation::Downgrade,
    Operation::Replacement,
    Operation::Rollback,
];

/// The operations with which a cluster begins, and which therefore come first.
const ORIGINS: [Operation; 2] = [Operation::Restore, Operation::Migration];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Loss {
    Never,
    Before,
    Between,
    After,
}

#[derive(Debug, Clone, Copy)]
struct Story {
    size: i32,
    mode: HealingMode,
    operations: [Operation; 2],
    loss: Loss,
    seat: u32,
    /// The rounds between two events, in which the earlier one makes progress.
    gap: usize,
}

impl Story {
    /// The commands that the administrator had to run, or the state in which the cluster got stuck.
    fn run(self) -> Result<Vec<String>, String> {
        let [first, second] = self.operations;
        let mut world = World::new(self.size, self.mode, first);
        if !ORIGINS.contains(&first) {
            world.settle()?;
        }
        let events = [
            (Loss::Before, None),
            (self.loss, Some(first)),
            (Loss::Between, None),
            (self.loss, Some(second)),
            (Loss::After, None),
        ];
        for (_, operation) in events.into_iter().filter(|(loss, _)| *loss == self.loss) {
            match operation {
                Some(operation) => world.start(operation),
                None => world.doomed = Some(self.seat),
            }
            (0..self.gap).for_each(|_| _ = world.round());
        }
        world.settle()?;
        world.wake();
        world.settle()?;
        Ok(world.commands)
    }
}

/// Every pair with every loss. The seed chooses the size, the mode, the seat and the gap, differently for each story.
fn stories(seed: usize) -> impl Iterator<Item = Story> {
    let pairs = CHANGES.into_iter().chain(ORIGINS);
    let pairs = pairs.flat_map(|first| CHANGES.map(|second| [first, second]));
    let losses = [Loss::Never, Loss::Before, Loss::Between, Loss::After];
    let all = pairs.flat_map(move |operations| losses.map(|loss| (operations, loss)));
    all.enumerate().map(move |(index, (operations, loss))| {
        let digest = muster_api::digest(format!("{seed} {index}").as_bytes());
        let choice = usize::from_str_radix(&digest[..6], 16).unwrap();
        let size = [3, 3, 4, 5][choice % 4];
        Story {
            size,
            mode: [HealingMode::Automatic, HealingMode::Manual][choice / 4 % 2],
            operations,
            loss,
            seat: (choice / 8 % size as usize) as u32,
            gap: [1, 2, 3, 5, 8][choice / 64 % 5],
        }
    })
}

fn all_end_ready(stories: impl Iterator<Item = Story>) {
    let stuck = stories.filter_map(|story| Some(format!("{story:?}\n    {}", story.run().err()?)));
    let stuck: Vec<String> = stuck.collect();
    assert!(stuck.is_empty(), "{} are stuck:\n{}", stuck.len(), stuck.join("\n"));
}

#[test]
#[ignore = "make long-tests: a slow search"]
fn a_sample_of_the_pairs_ends_ready_or_with_a_command_that_works() {
    all_end_ready(stories(0).step_by(9));
}

#[test]
#[ignore = "takes minutes: make operations"]
fn every_pair_of_operations_ends_ready_or_with_a_command_that_works() {
    let seeds = std::env::var("MUSTER_SEEDS").unwrap_or_else(|_| "1".into());
    all_end_ready(seeds.split(',').flat_map(|seed| stories(seed.parse().unwrap())));
}

#[test]
fn automatic_healing_needs_no_command_beside_an_operation_that_waits_for_the_member() {
    for (size, operation) in [
        (4, Operation::ScaleDown),
        (3, Operation::ScaleDown),
        (3, Operation::ScaleUp),
        (3, Operation::TlsSwitch),
        (3, Operation::Downgrade),
    ] {
        let story = Story {
            size,
            mode: HealingMode::Automatic,
            operations: [operation, Operation::Rollout],
            loss: Loss::Before,
            seat: 0,
            gap: 2,
        };
        assert_eq!(story.run(), Ok(Vec::new()), "{story:?}");
    }
}

#[test]
fn a_restore_of_newer_data_needs_only_the_version_that_its_message_names() {
    let mut world = World::new(3, HealingMode::Manual, Operation::Restore);
    world.observed.cluster.spec.version = Some("3.5.21".into());
    world.settle().unwrap();
    assert_eq!(world.commands, ["set spec.version to 3.7.3"]);
}
