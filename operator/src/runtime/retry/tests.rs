//! Tests of the retries, with a controller that is simulated in steps of 500 ms.

use std::collections::{BTreeMap, BTreeSet};

use super::failures::PROBE;
use super::*;

const STEP: Duration = Duration::from_millis(500);

type Name = (String, String);

fn name(namespace: &str, index: usize) -> Name {
    (namespace.to_owned(), index.to_string())
}

fn of(name: &Name) -> Object {
    Object {
        name: name.clone(),
        uid: None,
    }
}

fn failed_write(code: u16, reason: &str) -> Next {
    let status = kube::core::Status::failure("no", reason).with_code(code);
    Next::failed(ReconcileError::writing("write")(kube::Error::Api(status.boxed())))
}

struct World {
    failures: Failures,
    start: Instant,
    now: Instant,
    /// The objects that are refused.
    refused: BTreeSet<Name>,
    running: BTreeSet<Name>,
    deleted: BTreeSet<Name>,
    timers: BTreeMap<Name, Instant>,
}

impl World {
    /// Objects that have been refused for 2 min.
    fn new(objects: impl IntoIterator<Item = Name>) -> Self {
        let mut world = Self {
            failures: Failures::default(),
            start: Instant::now(),
            now: Instant::now(),
            refused: BTreeSet::new(),
            running: BTreeSet::new(),
            deleted: BTreeSet::new(),
            timers: BTreeMap::new(),
        };
        objects.into_iter().for_each(|name| world.refuse(name));
        world.run(120);
        world
    }

    fn refuse(&mut self, name: Name) {
        self.timers.insert(name.clone(), self.now + STEP);
        self.refused.insert(name);
    }

    /// Returns the reconciliations in so many seconds.
    fn run(&mut self, seconds: u64) -> Vec<Name> {
        let mut all = Vec::new();
        for _ in 0..seconds * 2 {
            self.now += STEP;
            if (self.now - self.start).as_millis().is_multiple_of(PACE.as_millis()) {
                self.failures.tick(|name| !self.deleted.contains(name), self.now);
            }
            let mut due = self.failures.take_released();
            due.extend(self.timers.iter().filter(|it| *it.1 <= self.now).map(|it| it.0.clone()));
            for name in due.iter().filter(|name| !self.deleted.contains(name)) {
                let next = Next {
                    refused: self.refused.contains(name),
                    ..Next::default()
                };
                let running = self.running.contains(name);
                match self.failures.record(of(name), &next, running, self.now, 0.0) {
                    Some(delay) => self.timers.insert(name.clone(), self.now + delay),
                    None => self.timers.remove(name),
                };
            }
            all.extend(due);
        }
        all
    }
}

fn many(namespace: &str, count: usize) -> impl Iterator<Item = Name> {
    (0..count).map(move |index| name(namespace, index))
}

#[test]
fn a_single_refusal_is_retried_quickly_at_first_and_then_twice_a_minute() {
    let mut world = World::new([]);
    world.refuse(name("a", 0));
    assert_eq!(world.run(5).len(), 5);
    world.run(115);
    assert_eq!(world.run(300).len(), 10);
}

#[test]
fn lasting_refusals_share_one_pace_and_none_starves() {
    let mut world = World::new(many("a", 100).chain(many("b", 100)));
    let retried = world.run(400);
    assert_eq!(retried.len(), 200);
    assert_eq!(BTreeSet::from_iter(retried), world.refused);
}

#[test]
fn a_crowded_namespace_delays_neither_another_nor_its_own_running_clusters() {
    let mut world = World::new(many("b", 200));
    let few = [name("a", 0), name("b", 999), name("c", 0)];
    world.running.insert(few[1].clone());
    few.iter().for_each(|name| world.refuse(name.clone()));
    world.run(120);
    let retried = world.run(38);
    assert!(few.iter().all(|name| retried.contains(name)), "{retried:?}");
}

#[test]
fn a_raised_quota_frees_its_namespace_within_seconds_and_then_the_pace_is_back() {
    let mut world = World::new(many("a", 200).chain(many("b", 200)));
    world.refused.retain(|name| name.0 == "a");
    let retried = world.run(10);
    assert!(!world.failures.has_refusals_in("b".into()) && world.failures.has_refusals_in("a".into()));
    assert_eq!(retried.iter().filter(|name| name.0 == "b").count(), 200);
    assert!(retried.len() <= 5 + 2 * 200, "at most two for each success");
    world.run(30);
    assert_eq!(world.run(20).len(), 10);
}

#[test]
fn a_cause_that_ends_everywhere_frees_all_namespaces_within_seconds() {
    let mut world = World::new((0..200).map(|index| name(&index.to_string(), 0)));
    world.run(30);
    world.refused.clear();
    assert!(world.run(10).len() >= 185);
}

#[test]
fn deleted_objects_are_released_at_once_and_take_no_turn() {
    let mut world = World::new(many("a", 100));
    world.deleted.extend(many("a", 99));
    assert!(world.run(2).len() >= 99);
    assert_eq!(world.run(60), [name("a", 99), name("a", 99)]);
}

#[test]
fn the_timer_of_a_refused_object_does_not_wait_for_a_turn() {
    let (mut world, hour) = (World::new(many("a", 1)), Duration::from_secs(3600));
    let next = Next::refused().within(hour);
    let delay = world.failures.record(of(&name("a", 0)), &next, true, world.now, 0.0);
    assert_eq!(delay, Some(hour));
}

#[test]
fn a_transient_failure_keeps_its_backoff_unless_a_write_goes_on_failing() {
    let deadline = Next::failed(ReconcileError::Deadline(LONGEST));
    let (conflict, webhook) = (failed_write(409, "Conflict"), failed_write(500, "InternalError"));
    for (next, is_paced) in [(deadline, false), (conflict, false), (webhook, true)] {
        let (mut failures, start) = (Failures::default(), Instant::now());
        let delays = (0..20).map(|at| failures.record(of(&name("a", 0)), &next, false, start + PACE * at, 0.0));
        let delays: Vec<_> = delays.collect();
        assert!(delays[0] < Some(STEP) && delays[7].is_some());
        assert_eq!(delays[19].is_none(), is_paced, "{next:?}");
    }
}

#[test]
fn a_terminating_namespace_is_probed_once_a_minute_and_recovers_if_it_returns() {
    let (mut world, names) = (World::new([]), Vec::from_iter(many("a", 50)));
    world.failures.terminate(names.iter().map(of), world.now);
    assert!(world.run(PROBE.as_secs() - 1).is_empty());
    assert!(names.iter().all(|name| world.failures.is_terminating(&of(name))));
    assert_eq!(world.run(10).len(), 50);
    assert!(!world.failures.has_refusals_in("a".into()));
}
