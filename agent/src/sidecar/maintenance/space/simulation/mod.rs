//! Runs compaction, defragmentation and the alarm together against a model of etcd, with seeded workloads and faults.
//! `MUSTER_SEEDS=2000` runs more of them. The properties:
//!
//! 1. No member crashes that would have survived without the agents, unless its load also crashes a new etcd before the quota
//!    refuses anything.
//! 2. History is not cut, and no member is blocked, again and again for nothing.
//! 3. A quorum whose live data fits takes writes again, or the status names a flag or a size with which it does.
//! 4. What the status says about live data and history is true.

mod etcd;
mod incidents;
mod log;
mod real_etcd;
mod tasks;
mod world;

use muster_api::values::version::MinorVersion;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use self::world::{GIB, Load, MIB, Setup, World};

/// A cluster after random periods of load, with a fault between each two. Also returns the number of faults.
fn random(seed: u64, has_agents: bool) -> (World, usize) {
    let random = &mut StdRng::seed_from_u64(seed);
    let quota = *[64 * MIB, 128 * MIB, 512 * MIB, 2 * GIB].choose(random).unwrap();
    let mut world = World::new(Setup {
        size: *[1, 2, 3, 3, 5].choose(random).unwrap(),
        minor: MinorVersion(3, random.random_range(5..7)),
        quota,
        volume: *[quota + 512 * MIB, 2 * quota + 512 * MIB, 8 * GIB, 64 * GIB]
            .choose(random)
            .unwrap(),
        memory: *[512 * MIB, 2 * GIB, 8 * GIB, 64 * GIB].choose(random).unwrap(),
    });
    world.has_agents = has_agents;
    let bytes = *[quota / 50_000, quota / 5_000, 200_000, 800_000]
        .choose(random)
        .unwrap();
    // The writes per second that fill the quota in `seconds`.
    let rate = |seconds: u64| (quota / bytes / seconds).max(1);
    if random.random_bool(0.3) {
        world.etcd.bump();
    }
    if random.random_bool(0.3) {
        world.unattended(30, Load::NewKeys(1_000, 100));
    }
    world.unattended(random.random_range(0..60), Load::NewKeys(rate(100), bytes));
    world.unattended(random.random_range(0..60), Load::Overwrites(rate(100), bytes));
    let mut faults = 0;
    for _ in 0..10 {
        let count = rate(*[40, 200, 2_000].choose(random).unwrap());
        let load = match random.random_range(0..11) {
            0..4 => Load::Overwrites(count, bytes),
            4 => Load::NewKeys(count, bytes),
            5 => Load::Deletions(count),
            6 => Load::Expiries,
            7 | 8 => Load::Bursts(rate(40), bytes, *[1, 10, 50].choose(random).unwrap()),
            9 => Load::Overwrites(50, 100),
            _ => Load::Idle,
        };
        world.run(random.random_range(1..400) >> random.random_range(0..3), load);
        let seat = random.random_range(0..world.setup.size);
        let may_fail = world.setup.size >= 3 && world.etcd.members.iter().all(|it| !it.is_down);
        let fault = random.random_range(0..10);
        faults += usize::from(fault < 3);
        world.activity.comes_first = (fault == 5).then_some("a rollback is in progress");
        match fault {
            0 => world.elect(),
            1 | 2 => world.restart(seat, may_fail && fault == 2),
            3 => world.activity.resizes ^= true,
            4 => world.activity.rolls ^= true,
            _ => {}
        }
    }
    world.activity.comes_first = None;
    (world, faults)
}

/// Checks the properties. Returns whether the cluster was full, and whether it needed an administrator.
fn check(seed: u64) -> Result<(bool, bool), String> {
    let (mut world, faults) = random(seed, true);
    let crashes_alone = |delay| {
        World::new(world.setup)
            .unattended(delay, Load::Idle)
            .unattended(250, world.load)
            .has_crashed
    };
    if world.has_crashed && (random(seed, false).0.has_crashed || (0..30).step_by(5).any(crashes_alone)) {
        return Ok((false, false));
    }
    let (was_full, mut cures) = (world.etcd.alarm, 0);
    while world.etcd.alarm && world.etcd.live < world.etcd.quota / 100 * 85 && !world.has_crashed {
        // Deletions can wait for an hour until they are compacted.
        let wait = if world.etcd.deleted.is_empty() { 5 } else { 70 };
        if (0..wait).any(|_| !world.run(60, Load::Idle).etcd.alarm) {
            break;
        }
        let message = world.message();
        // A forecast may have expired just now.
        if message.contains("the agents defragment") && !world.run(300, Load::Idle).etcd.alarm {
            break;
        }
        let ways: Vec<&str> = message.split("Alternatively").collect();
        cures += 1;
        if cures > 3 || !world.follow(ways[seed as usize % ways.len()]) {
            return Err(format!("writes stay refused: {message}\n{}", world.story));
        }
    }
    // Each new leader's agent has to try for itself, every time the database is full.
    let leaders = 1 + faults + cures + world.story.matches("the alarm is cleared").count();
    let violation = match () {
        () if world.has_crashed => "a member crashed",
        () if world.vain_compactions.len() > 8 + 2 * leaders => "compactions for nothing",
        () if world.vain_defragmentations > leaders => "defragmentations for nothing",
        // The status changes once a minute.
        () if world.longest_untrue > 60 => "the status is untrue",
        () => return Ok((was_full, cures > 0)),
    };
    Err(format!("{violation}\n{}", world.story))
}

#[test]
fn the_properties_hold_for_random_workloads_and_faults() {
    let seeds = std::env::var("MUSTER_SEEDS").map_or(40, |count| count.parse().unwrap());
    let (mut failures, mut recovered, mut cured) = (String::new(), 0, 0);
    for seed in 0..seeds {
        match check(seed) {
            Ok((_, true)) => cured += 1,
            Ok((was_full, false)) => recovered += u32::from(was_full),
            Err(story) => failures += &format!("seed {seed}: {story}\n"),
        }
    }
    assert!(failures.is_empty(), "{failures}");
    assert!(
        recovered > 0 && cured > 0,
        "{recovered} were full, {cured} needed a cure"
    );
}
