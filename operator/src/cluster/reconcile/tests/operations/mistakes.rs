//! Searches for dead ends: a setting is wrong for a while, and is then reverted or corrected. The cluster must become `Ready`
//! by itself, or through the commands in its status.

use k8s_openapi::jiff::SignedDuration;
use muster_api::Reason;
use muster_api::crd::healing::HealingMode;

use super::settings::{KINDS, OTHERS, Setting, Symptom, corrected};
use super::world::World;
use crate::cluster::precedence::Operation;

/// When the mistake is made, or what happens before it is noticed.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Moment {
    Creation,
    Running,
    /// A member crash-loops already.
    MemberDown,
    /// Another member then loses its node.
    ThenNodeLost,
    ThenScaleUp,
    ThenScaleDown,
}

#[derive(Debug, Clone, Copy)]
enum Fix {
    Revert,
    Correct,
}

fn new(size: i32) -> World {
    World::new(size, HealingMode::Manual, Operation::Rollout)
}

fn running(size: i32) -> World {
    let mut world = new(size);
    world.settle().unwrap();
    world
}

impl World {
    /// Runs until nothing moves, also after every timeout, and follows no advice.
    fn wait(&mut self) {
        for _ in 0..2 {
            assert!((0..100).any(|_| !self.round()), "no rest: {}", self.messages());
            self.now += SignedDuration::from_mins(20);
        }
    }

    fn resize(&mut self, size: i32) {
        self.awake = size;
        self.wake();
    }

    fn starve(&mut self, seat: u32) {
        self.starved
            .insert((seat, self.pod(seat).unwrap().revision.clone().unwrap()));
    }

    /// The kubelet never renews these tokens.
    fn recreate_account(&mut self) {
        for pod in &mut self.observed.pods {
            pod.check_token(Some(self.now), self.now);
        }
    }
}

/// The commands that the administrator had to run, or the state in which the cluster got stuck.
fn run(mut world: World, (field, value, symptom): Setting, moment: Moment, fix: Fix) -> Result<Vec<String>, String> {
    let before = world.observed.cluster.spec.clone();
    if moment == Moment::MemberDown {
        world.starve(1);
        world.wait();
    }
    world.symptom = Some(symptom);
    world.set(field, value);
    world.wait();
    if moment != Moment::Creation && matches!(symptom, Symptom::NoClaim | Symptom::NoVolume) {
        world.start(Operation::Replacement);
        world.wait();
    }
    let ready = world.observed.pods.iter().filter(|pod| pod.ready).count() as i32;
    if world.accepted != world.observed.cluster.spec || (ready == before.size && before.size >= 3) {
        return Err(format!("the mistake has no effect: {}", world.messages()));
    }
    match moment {
        Moment::ThenNodeLost => world.doomed = Some(0),
        Moment::ThenScaleUp => world.resize(before.size + 2),
        Moment::ThenScaleDown => world.resize(1),
        Moment::Creation | Moment::Running | Moment::MemberDown => {}
    }
    world.wait();
    world.starved.clear();
    match fix {
        Fix::Revert => world.observed.cluster.spec = before,
        Fix::Correct => world.set(field, &corrected(value)),
    }
    // The second time takes back a scale-down that the status has advised.
    for _ in 0..2 {
        world.wake();
        world.settle()?;
    }
    if world.commands.iter().any(|command| command == "revert the spec") {
        Err("the correction is refused".into())
    } else {
        Ok(world.commands)
    }
}

fn search(settings: &[Setting], situations: &[(i32, Moment)], fixes: &[Fix]) {
    let mut stuck = Vec::new();
    for &(size, moment) in situations {
        let world = if moment == Moment::Creation {
            new(size)
        } else {
            running(size)
        };
        for (setting, fix) in settings.iter().flat_map(|it| fixes.iter().map(move |fix| (*it, *fix))) {
            let why = run(world.clone(), setting, moment, fix).err();
            stuck.extend(why.map(|why| format!("{size} {moment:?} {fix:?} {setting:?}\n    {why}")));
        }
    }
    assert!(stuck.is_empty(), "{} are stuck:\n{}", stuck.len(), stuck.join("\n"));
}

const PLAIN: [(i32, Moment); 3] = [(3, Moment::Creation), (3, Moment::Running), (3, Moment::MemberDown)];
const TANGLED: [(i32, Moment); 4] = [
    (2, Moment::Creation),
    (5, Moment::ThenNodeLost),
    (3, Moment::ThenScaleUp),
    (2, Moment::ThenScaleDown),
];

#[test]
#[ignore = "make long-tests: a slow search"]
fn every_mistake_can_be_taken_back() {
    search(&KINDS, &PLAIN, &[Fix::Revert, Fix::Correct]);
    search(&OTHERS, &PLAIN, &[Fix::Revert]);
}

#[test]
#[ignore = "make long-tests: a slow search"]
fn every_kind_of_mistake_can_be_taken_back_after_more_has_happened() {
    search(&KINDS, &TANGLED, &[Fix::Revert]);
    search(&KINDS, &[(2, Moment::MemberDown)], &[Fix::Revert]);
}

#[test]
#[ignore = "takes minutes: make operations"]
fn every_mistake_can_be_reverted_and_corrected_at_every_size() {
    let moments = || PLAIN.iter().chain(&TANGLED[1..]).map(|(_, moment)| *moment);
    let all = [1, 2, 3, 5]
        .into_iter()
        .flat_map(|size| moments().map(move |moment| (size, moment)));
    let all = Vec::from_iter(all.filter(|it| *it != (1, Moment::MemberDown)));
    search(&KINDS, &all, &[Fix::Revert, Fix::Correct]);
    search(&OTHERS, &PLAIN, &[Fix::Correct]);
}

#[test]
fn a_recreated_service_account_is_reported_and_its_restart_goes_before_a_scale_down() {
    let mut world = running(3);
    world.recreate_account();
    world.resize(1);
    world.wait();
    assert_eq!(world.status().reason.as_deref(), Some(Reason::ApiServerRefused.name()));
    world.settle().unwrap();
    assert_eq!(world.commands, ["restart"]);
}

#[test]
fn a_recreated_service_account_is_forgotten_once_the_kubelet_has_renewed_the_tokens() {
    let mut world = running(1);
    let pod = &mut world.observed.pods[0];
    for (minutes, is_stale) in [(48, true), (50, false)] {
        pod.check_token(Some(world.now), world.now + SignedDuration::from_mins(minutes));
        assert_eq!(pod.stale_token, is_stale);
    }
}

#[test]
fn a_higher_memory_limit_reaches_the_member_that_an_announced_scale_down_waits_for() {
    let mut world = running(5);
    world.resize(1);
    world.round();
    world.starve(0);
    world.wait();
    world.set("resources.limits.memory", r#""1Gi""#);
    world.settle().unwrap();
    assert!(world.commands.is_empty());
}
