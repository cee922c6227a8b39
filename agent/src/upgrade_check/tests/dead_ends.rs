//! Searches for mistakes that cannot be taken back.
//!
//! Each kind of wrong setting is made at each moment, alone or with another change, and then reverted or corrected. The cluster must
//! end as the values say, with no override, at most by the steps of a cure. No step may cost the quorum or data, even if the cure is
//! followed with the wrong values.

use muster_api::reasons::cure::Step;

use super::world::{Claim, Fault, Template, Values, World};

#[derive(Debug, Clone, Copy)]
enum Moment {
    Creation,
    Running,
    /// This seat fails before the mistake.
    AfterFailure(u32),
    /// This seat fails between the mistake and its correction.
    BeforeFailure(u32),
}

#[derive(Debug, Clone, Copy)]
struct Story {
    size: u32,
    ephemeral: bool,
    room: u32,
    /// Whether this is Kubernetes 1.37 or later.
    replaces_unready: bool,
    wrong: Values,
    moment: Moment,
    /// Whether the check's advice is followed for the wrong values too.
    insists: bool,
    /// Whether the correction differs from the original values.
    is_changed: bool,
}

const CLAIM: Claim = Claim {
    class: "usual",
    access_mode: "ReadWriteOnce",
    gibibytes: 8,
};
/// The templates that differ from it and get volumes.
const OTHER_CLAIMS: [Claim; 5] = [
    Claim {
        class: "encrypted",
        ..CLAIM
    },
    Claim {
        class: "encrypted",
        gibibytes: 16,
        ..CLAIM
    },
    Claim {
        access_mode: "ReadWriteOncePod",
        ..CLAIM
    },
    Claim { gibibytes: 16, ..CLAIM },
    Claim { gibibytes: 4, ..CLAIM },
];

fn good(replicas: u32, ephemeral: bool) -> Values {
    Values {
        replicas,
        template: Template::default(),
        claim: (!ephemeral).then_some(CLAIM),
    }
}

/// Wrong values, each with the number of pods that find a node.
fn mistakes(size: u32, ephemeral: bool) -> Vec<(Values, u32)> {
    use Fault::{Crashes, NoAgent, NoImage, NoPassword, Rejected, Unready, Unschedulable, Waits};
    let larger = good(size + 2, ephemeral);
    let mut all = vec![(larger, size), (larger, size + 1)];
    for mut values in [good(size, ephemeral), larger] {
        all.push((
            Values {
                claim: Some(Claim {
                    class: "absent",
                    ..CLAIM
                }),
                ..values
            },
            9,
        ));
        for fault in [
            Rejected,
            Unschedulable,
            NoAgent,
            NoPassword,
            NoImage,
            Crashes,
            Waits,
            Unready,
        ] {
            values.template.fault = Some(fault);
            all.push((values, 9));
        }
    }
    all
}

impl Story {
    /// The world after the mistake, which the check may have refused.
    fn begin(self) -> World {
        let install = |values| World::install(values, self.room, self.replaces_unready);
        let mut world = install(good(self.size, self.ephemeral));
        match self.moment {
            Moment::Creation => return install(self.wrong),
            Moment::AfterFailure(seat) => world.fall_sick(seat),
            _ => {}
        }
        if self.insists {
            _ = world.insist(self.wrong);
        } else {
            _ = world.helm(self.wrong);
        }
        if let Moment::BeforeFailure(seat) = self.moment {
            world.fall_sick(seat);
        }
        world
    }

    fn play(self) -> Result<(), String> {
        let mut world = self.begin();
        let mut right = good(self.size, self.ephemeral);
        world.recover_if_needed(right);
        if self.ephemeral && self.size < 3 && world.voters() > 0 {
            // So few ephemeral members take no rollout, and more do not go down to them. Nothing may be lost by trying.
            _ = world.insist(right);
            right.replicas = 3;
            if self.room < 3 || world.sick.is_some() {
                return world.harm.map_or(Ok(()), Err);
            }
        }
        right.template.is_changed = self.is_changed;
        if world.sick.is_some() {
            // Invariant 9 comes first: no pod with ephemeral data is replaced without a quorum.
            let is_held = self.ephemeral && !world.has_quorum();
            // The correction may have to wait for the member's repair, but must not stand in its way.
            _ = world.insist(right);
            right.template.has_more_memory = true;
            world.sick.take_if(|_| is_held);
        }
        world.insist(right)?;
        match &world.harm {
            Some(harm) => Err(format!("{harm} cost the quorum or data")),
            None if world.runs(right) => Ok(()),
            None => Err("accepted, but the cluster did not recover".into()),
        }
    }
}

#[test]
fn every_mistake_can_be_taken_back() {
    search(false);
}

#[test]
fn every_mistake_can_be_taken_back_if_a_rollout_deletes_unready_pods() {
    search(true);
}

fn search(replaces_unready: bool) {
    let mut stories = Vec::new();
    for (size, ephemeral) in (1..=5).flat_map(|size| [(size, false), (size, true)]) {
        let failures = (0..size).flat_map(|seat| [Moment::AfterFailure(seat), Moment::BeforeFailure(seat)]);
        for moment in failures.chain([Moment::Creation, Moment::Running]) {
            for (wrong, room) in mistakes(size, ephemeral) {
                stories.extend([(false, false), (true, false), (false, true), (true, true)].map(
                    |(is_changed, insists)| Story {
                        insists,
                        replaces_unready,
                        size,
                        ephemeral,
                        room,
                        wrong,
                        moment,
                        is_changed,
                    },
                ));
            }
        }
    }
    let failure = |story: &Story| Some(format!("{story:?}: {}", story.play().err()?));
    let dead_ends: Vec<_> = stories.iter().filter_map(failure).collect();
    assert!(
        dead_ends.is_empty(),
        "{} of {}:\n{}",
        dead_ends.len(),
        stories.len(),
        dead_ends.join("\n")
    );
}

#[test]
fn every_change_of_the_pvc_template_ends_as_the_values_say_also_beside_another_change() {
    for (from, to) in [(1, 1), (1, 3), (2, 2), (3, 3), (3, 5), (5, 3), (3, 1)] {
        for claim in OTHER_CLAIMS {
            for is_changed in [false, true] {
                let mut world = World::install(good(from, false), 9, false);
                let template = Template {
                    is_changed,
                    ..Template::default()
                };
                let values = Values {
                    replicas: to,
                    template,
                    claim: Some(claim),
                };
                assert_eq!(world.insist(values), Ok(()), "{from} to {values:?}");
                assert!(
                    world.harm.is_none() && world.runs(values),
                    "{from} to {values:?}: {world:?}"
                );
            }
        }
    }
}

#[test]
fn persistence_is_not_switched_in_a_running_cluster() {
    for (size, ephemeral) in [(1, false), (1, true), (3, false), (3, true)] {
        let mut world = World::install(good(size, ephemeral), 9, false);
        let refusal = world.insist(good(size, !ephemeral)).unwrap_err();
        assert!(
            refusal.contains("restore a snapshot") && world.runs(good(size, ephemeral)),
            "{refusal}"
        );
    }
    let mut world = World::install(good(3, true), 9, false);
    world.follow(&Step::OrphanPods, good(3, true)).unwrap();
    assert!(world.helm(good(3, false)).is_err());
}
