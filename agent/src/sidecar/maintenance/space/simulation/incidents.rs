//! Individual scenarios, each with the outcome that an administrator expects.

use muster_api::values::version::MinorVersion;

use super::super::room::budget::Retention;
use super::world::{GIB, Load, MB, MIB, Setup, World};

const ROOMY: Setup = Setup {
    size: 3,
    minor: MinorVersion(3, 6),
    quota: 2 * GIB,
    volume: 64 * GIB,
    memory: 64 * GIB,
};
const SMALL: Setup = Setup {
    size: 1,
    quota: 128 * MIB,
    ..ROOMY
};

#[test]
fn large_values_meet_the_quota_before_the_disk_or_the_memory_and_each_cure_works() {
    let load = Load::Overwrites(5, 800_000);
    for setup in [
        Setup {
            volume: 640 * MIB,
            ..SMALL
        },
        Setup { memory: GIB, ..SMALL },
    ] {
        for way in 0..2 {
            let mut world = World::new(setup);
            let message = world.run(600, load).message();
            assert!(world.etcd.alarm && !world.has_crashed, "{}", world.story);
            assert!(message.contains("--snapshot-count=100 "), "{message}");
            world.follow(message.split("Alternatively").nth(way).unwrap());
            world.run(3_000, load);
            assert!(!world.etcd.alarm && !world.has_crashed, "{}", world.story);
        }
    }
}

#[test]
fn small_values_never_stop_early_compaction_on_a_small_volume_or_with_little_memory() {
    for volume in [2 * GIB, 2 * GIB + 512 * MIB] {
        let mut world = World::new(Setup {
            volume,
            memory: 512 * MIB,
            ..ROOMY
        });
        world.run(3_000, Load::Overwrites(100, 10_000));
        assert!(!world.etcd.alarm && !world.has_crashed, "{}", world.story);
    }
}

#[test]
fn a_database_full_of_live_data_is_left_alone_until_much_is_deleted() {
    let mut world = World::new(Setup {
        quota: 64 * MIB,
        ..SMALL
    });
    world
        .unattended(100, Load::NewKeys(10, 100_000))
        .run(7_200, Load::Expiries);
    assert!(
        world.vain_defragmentations == 1 && world.vain_compactions.len() <= 7,
        "{}",
        world.story
    );
    assert!(world.message().contains("so live data fills"), "{}", world.message());
    world.run(1, Load::Deletions(200)).run(90, Load::Idle);
    assert!(!world.etcd.alarm, "{}", world.story);
}

#[test]
fn deletions_that_free_no_page_are_found_too() {
    let mut world = World::new(Setup {
        quota: 64 * MIB,
        ..ROOMY
    });
    world.unattended(100, Load::NewKeys(1_000, 1_000)).run(300, Load::Idle);
    world.run(1, Load::Deletions(20_000)).run(90, Load::Idle);
    assert!(!world.etcd.alarm, "{}", world.story);
}

#[test]
fn a_quorum_recovers_beside_a_waiting_scale_up_and_a_missing_member_but_after_a_rollback() {
    let (mut world, load) = (World::new(ROOMY), Load::Overwrites(10, 100_000));
    world
        .unattended(500, Load::NewKeys(10, 100_000))
        .unattended(2_000, load);
    (world.activity.resizes, world.activity.rolls) = (true, true);
    world.activity.comes_first = Some("a rollback is in progress");
    world.restart(2, true);
    assert!(world.run(300, load).message().contains("a rollback"), "{}", world.story);
    world.activity.comes_first = None;
    assert!(!world.run(90, load).etcd.alarm, "{}", world.story);
    world.restart(2, false);
    assert!(world.run(1, load).etcd.alarm, "its file is still full");
    assert!(!world.run(60, load).etcd.alarm, "{}", world.story);
    assert_eq!(world.leader_blocked, 0, "{}", world.story);
}

#[test]
fn the_smallest_volume_recovers_after_an_external_compaction() {
    let (mut world, load) = (
        World::new(Setup {
            volume: 640 * MIB,
            ..SMALL
        }),
        Load::Overwrites(100, 5_000),
    );
    world.run(1_000, load).unattended(300, load);
    assert!(world.etcd.alarm && world.free(0) < Some(160 * MB), "{}", world.story);
    world.etcd.compact(world.etcd.revision);
    assert!(!world.run(60, load).etcd.alarm, "{}", world.story);
}

#[test]
fn a_bulk_load_cuts_into_the_last_five_minutes_once_and_later_overwrites_succeed() {
    let mut world = World::new(ROOMY);
    world.run(180, Load::NewKeys(100, 100_000));
    assert!(
        matches!(world.vain_compactions[..], [kept] if kept >= 60),
        "{}",
        world.story
    );
    world.run(600, Load::Overwrites(100, 100_000));
    assert!(!world.story.contains("NOSPACE"), "{}", world.story);
}

#[test]
fn old_live_data_does_not_hide_the_history_behind_it() {
    let mut world = World::new(ROOMY);
    world
        .run(80, Load::NewKeys(100, 100_000))
        .run(600, Load::Overwrites(100, 100_000));
    let usage = world.etcd.usage(0);
    assert!(
        usage.size < usage.share(65) && !world.story.contains("keeps 0 s"),
        "{}",
        world.story
    );
}

fn with_log(setup: Setup, snapshot_count: u64, catch_up: u64) -> World {
    let mut world = World::new(setup);
    world.etcd.log.retention = Retention {
        snapshot_count,
        catch_up,
        ..world.etcd.log.retention
    };
    world
}

#[test]
fn bursts_of_large_values_go_on_while_the_log_fits() {
    for minor in [MinorVersion(3, 5), MinorVersion(3, 6)] {
        let mut world = with_log(
            Setup {
                minor,
                quota: 512 * MIB,
                memory: GIB,
                ..SMALL
            },
            2_000,
            1_000,
        );
        for _ in 0..20 {
            world.run(11, Load::Overwrites(15, 800_000));
            let message = world.run(21, Load::Overwrites(100, 100)).message();
            assert!(!message.contains("outgrow"), "{message}\n{}", world.story);
        }
        assert!(
            !world.story.contains("NOSPACE") && !world.has_crashed,
            "{}",
            world.story
        );
    }
}

#[test]
fn writes_resume_after_a_flood_of_large_values_has_ended() {
    let mut world = World::new(Setup { memory: GIB, ..SMALL });
    let message = world.run(300, Load::Overwrites(5, 800_000)).message();
    assert!(message.contains("if the large writes continue"), "{message}");
    assert!(!world.run(600, Load::Idle).etcd.alarm, "{}", world.story);
    world.run(20_000, Load::Overwrites(5, 800_000));
    assert!(!world.has_crashed, "{}", world.story);
}

#[test]
fn large_values_need_memory_for_a_defragmentation_only_if_they_were_written_together() {
    for groups in [1, 10] {
        let mut world = with_log(
            Setup {
                quota: 448 * MIB,
                memory: 512 * MIB,
                ..SMALL
            },
            100,
            100,
        );
        for _ in 0..groups {
            world.unattended(100 / groups, Load::NewKeys(1_000, 100));
            world.unattended(80 / groups, Load::NewKeys(10, 400_000));
        }
        let message = world
            .unattended(200, Load::Overwrites(10, 100_000))
            .run(120, Load::Idle)
            .message();
        assert_eq!(world.follow(&message), groups == 1, "{}", world.story);
        assert!(
            !world.run(120, Load::Idle).etcd.alarm && !world.has_crashed,
            "{}",
            world.story
        );
    }
}

#[test]
fn history_from_before_the_agent_started_is_not_taken_for_live_data() {
    for is_restored in [true, false] {
        let mut world = World::new(Setup {
            quota: 64 * MIB,
            ..SMALL
        });
        if is_restored {
            world.etcd.bump()
        } else {
            _ = world.unattended(20, Load::Overwrites(1_000, 100))
        }
        let load = Load::Overwrites(4, 200_000);
        world.unattended(50, load).run(10, Load::Idle).run(3, load);
        for _ in 0..40 {
            let message = world.run(10, Load::Overwrites(1, 100)).message();
            assert!(!message.contains("Live data"), "{message}\n{}", world.story);
        }
        assert!(world.etcd.data() < 32 * MIB, "{}", world.story);
    }
}
