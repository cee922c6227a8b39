//! Tests of CA rotation in a simulated cluster: golden scenarios, property tests and single cases.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use world::{AUTHORITY, Event, LEAF, World};

use super::*;

mod stories;
mod world;

/// How many minutes the operator's clock may be ahead. A jump by the 20 min grace period just after the next CA starts
/// to sign would leave clients and the kubelet no time. After a longer jump, all certificates are renewed first.
const CLOCKS_AHEAD: &[u64] = &[0, 10, 60, 3000];

fn event() -> impl Strategy<Value = Event> {
    prop_oneof![
        4 => (1..30_u64).prop_map(Event::Minutes),
        4 => (0..3_usize).prop_map(Event::Refresh),
        4 => (0..3_usize).prop_map(Event::Replace),
        1 => Just(Event::Ask),
        1 => Just(Event::LoseAuthority),
        1 => (0..4_usize).prop_map(Event::LoseLeaf),
        1 => Just(Event::Stop),
        1 => Just(Event::Start(3)),
        1 => prop::sample::select(CLOCKS_AHEAD).prop_map(Event::Ahead),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig {
        failure_persistence: None, cases: 2_000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
    })]

    #[test]
    fn members_can_always_talk_whatever_is_lost_or_late(events in prop::collection::vec(event(), 1..60)) {
        let mut world = World::new(3);
        for event in events {
            world.happen(event);
            world.step();
            prop_assert!(world.members_trust_each_other(), "{world:?}");
        }
    }

    #[test]
    fn one_authority_is_left_in_the_end_whatever_has_happened(events in prop::collection::vec(event(), 1..60)) {
        let mut world = World::new(3);
        for event in events {
            world.happen(event);
            world.step();
        }
        settle(&mut world);
        world.happen(Event::Minutes(2));
        prop_assert!(world.members_can_talk(), "{world:?}");
    }
}

/// Replaces pods as the operator does, and advances time until nothing is left to do. Stops and restarts all pods where
/// the status would ask the user to.
fn settle(world: &mut World) -> Vec<Change> {
    let mut changes = Vec::new();
    for _ in 0..100 {
        let step = world.step();
        if step.change != Change::Keep {
            changes.push(step.change);
            continue;
        }
        if !step.stuck.is_empty() || world.pods.is_empty() {
            world.happen(Event::Stop);
            changes.push(world.step().change);
            world.happen(Event::Start(3));
            continue;
        }
        if world.seen.pods == Pods::Behind {
            (0..world.pods.len()).for_each(|pod| world.happen(Event::Replace(pod)));
            continue;
        }
        if world.seen.next.is_none() && world.seen.trusted.len() == 1 {
            return changes;
        }
        world.pass(step.next_check);
    }
    panic!("it does not end: {world:?}");
}

#[test]
fn an_authority_is_replaced_in_three_steps_and_then_nothing_is_left_of_it() {
    for event in [Event::Ask, Event::LoseAuthority] {
        let mut world = World::new(3);
        assert_eq!(settle(&mut world), [], "{event:?}");
        let before = world.seen.trusted.clone();
        world.happen(event);
        let changes = settle(&mut world);
        assert_eq!(changes, [Change::Prepare, Change::Promote, Change::Retire], "{event:?}");
        assert!(world.seen.trusted.is_disjoint(&before));
        assert!(world.members_can_talk());
    }
}

#[test]
fn a_lost_authority_is_replaced_before_the_certificates_expire() {
    let mut world = World::new(3);
    let expiry = later(world.now, LEAF);
    world.happen(Event::Minutes(40));
    world.happen(Event::LoseAuthority);
    assert_eq!(world.step().change, Change::Prepare);
    (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
    let due = world.step().next_check;
    assert!(
        world.now < due && later(due, Duration::from_secs(120)) < expiry,
        "{due}"
    );
    world.pass(due);
    assert_eq!(world.step().change, Change::Promote);
}

#[test]
fn what_a_clock_has_made_that_was_ahead_delays_nothing() {
    let all = [Change::Prepare, Change::Promote, Change::Retire];
    for (last, left) in [(Change::Prepare, &all[..]), (Change::Promote, &all[2..])] {
        let mut world = World::new(3);
        let hour = later(world.now, Duration::from_secs(3600));
        world.happen(Event::Ask);
        world.happen(Event::Ahead(60));
        loop {
            let step = world.step();
            if step.change == last {
                break;
            }
            (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
            world.pass(step.next_check);
        }
        world.happen(Event::Ahead(0));
        assert_eq!(settle(&mut world), left);
        assert!(world.now < hour, "{world:?}");
        let mut leaves = world.seen.leaves.values();
        assert!(leaves.all(|leaf| leaf.life.begins < hour), "{world:?}");
    }
}

#[test]
fn certificates_are_renewed_in_the_last_third_of_their_life_and_the_authority_too() {
    let mut world = World::new(1);
    let end = later(world.now, AUTHORITY * 3);
    let mut authorities = BTreeSet::new();
    while world.now < end {
        assert!(!settle(&mut world).contains(&Change::Found), "{world:?}");
        for leaf in world.seen.leaves.values() {
            assert!(leaf.life.ends > later(world.now, LEAF / 4), "{world:?}");
        }
        authorities.extend(world.seen.trusted.iter().cloned());
        world.happen(Event::Minutes(5));
    }
    assert!(authorities.len() >= 4, "{authorities:?}");
}

#[test]
fn a_certificate_that_the_present_authority_can_sign_does_not_take_the_clients_time_away() {
    let mut world = World::new(3);
    let before = world.seen.signer.clone().unwrap().id;
    world.happen(Event::Ask);
    assert_eq!(world.step().change, Change::Prepare);
    (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
    // The certificate is deleted, or the spec asks for another name in it.
    world.happen(Event::LoseLeaf(0));
    let step = world.step();
    assert_eq!((step.change, step.issue), (Change::Keep, vec![Certificate::ALL[0]]));
    assert_eq!(world.seen.leaves[&Certificate::ALL[0]].signers, [before].into());
}

#[test]
fn with_the_authority_and_a_certificate_gone_a_person_is_told_and_a_restart_of_all_pods_mends_it() {
    let mut world = World::new(3);
    world.happen(Event::LoseAuthority);
    world.happen(Event::LoseLeaf(1));
    assert_eq!(world.step().change, Change::Prepare);
    let step = world.step();
    assert_eq!((step.change, step.stuck), (Change::Keep, vec![Certificate::Peer]));
    world.happen(Event::Stop);
    let step = world.step();
    assert_eq!((step.change, step.issue.len()), (Change::Found, 4));
}

/// Treating the CA as lost would disconnect every member and client.
#[test]
fn a_clock_that_is_days_behind_changes_no_authority() {
    for pods in [0, 3] {
        let mut world = World::new(pods);
        let before = world.seen.trusted.clone();
        let right = world.now;
        world.now = Timestamp::from_second(right.as_second() - 3 * 24 * 3600).unwrap();
        for _ in 0..4 {
            let step = world.step();
            assert_eq!((step.change, step.stuck), (Change::Keep, vec![]));
        }
        assert_eq!(world.seen.trusted, before);
    }
}

#[test]
fn a_held_rotation_waits_before_each_step_and_renews_certificates_meanwhile() {
    let mut world = World::new(3);
    let hour = |world: &mut World| {
        let mut changes = Vec::new();
        for _ in 0..12 {
            changes.push(world.step().change);
            (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
            world.happen(Event::Minutes(5));
            assert!(world.members_can_talk(), "{world:?}");
        }
        changes.retain(|change| *change != Change::Keep);
        let next = progress(&world.seen, world::LEAF, world.now);
        (changes, next.map(|rotation| (rotation.next, rotation.held)))
    };
    world.seen.hold = Some(RotationHold::BeforeSigning);
    world.happen(Event::Ask);
    assert_eq!(
        hour(&mut world),
        (vec![Change::Prepare], Some((RotationStep::Sign, true)))
    );
    world.seen.hold = Some(RotationHold::BeforeRetiring);
    assert_eq!(
        hour(&mut world),
        (vec![Change::Promote], Some((RotationStep::Retire, true)))
    );
    world.seen.hold = None;
    assert_eq!(hour(&mut world), (vec![Change::Retire], None));
}

#[test]
fn a_hold_that_somebody_forgets_ends_before_the_ca_expires() {
    let mut world = World::new(3);
    world.seen.hold = Some(RotationHold::BeforeSigning);
    for _ in 0..400 {
        world.step();
        (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
        world.happen(Event::Minutes(5));
        assert!(world.members_can_talk(), "{world:?}");
    }
}
