//! Searches for mistakes that cannot be taken back.
//!
//! Each kind of wrong setting is made at each moment, and then reverted or corrected. The cluster must recover with no
//! override, at most by the steps of a cure, and no step may cost the quorum or data.

use muster_api::reasons::cure::Step;

use super::world::{Fault, Template, Values, World};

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
    wrong: Values,
    moment: Moment,
    /// Whether the correction differs from the original values.
    is_changed: bool,
}

fn good(replicas: u32) -> Values {
    Values {
        replicas,
        template: Template::default(),
        binds: true,
    }
}

/// Wrong values, each with the number of pods that find a node.
fn mistakes(size: u32, ephemeral: bool) -> Vec<(Values, u32)> {
    use Fault::{Crashes, NoAgent, NoImage, NoPassword, Rejected, Unready, Unschedulable, Waits};
    let mut all = vec![(good(size + 2), size), (good(size + 2), size + 1)];
    for mut values in [good(size), good(size + 2)] {
        if !ephemeral {
            all.push((Values { binds: false, ..values }, 9));
        }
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
        let install = |values| World::install(values, self.ephemeral, self.room);
        let mut world = install(good(self.size));
        match self.moment {
            Moment::Creation => return install(self.wrong),
            Moment::AfterFailure(seat) => world.sick = Some(seat),
            // The guide's way to change the PVC template.
            Moment::Running if !self.wrong.binds && self.wrong.replicas > self.size => {
                world.follow(&Step::OrphanPods, self.wrong).unwrap()
            }
            _ => {}
        }
        _ = world.helm(self.wrong);
        if let Moment::BeforeFailure(seat) = self.moment {
            world.sick = Some(seat);
        }
        world
    }

    fn play(self) -> Result<(), String> {
        let (mut world, mut right) = (self.begin(), good(self.size));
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
    let mut stories = Vec::new();
    // With ephemeral storage, fewer than three members take no rollout.
    for (size, ephemeral) in (1..=5).map(|size| (size, false)).chain([(3, true), (5, true)]) {
        let failures = (0..size).flat_map(|seat| [Moment::AfterFailure(seat), Moment::BeforeFailure(seat)]);
        for moment in failures.chain([Moment::Creation, Moment::Running]) {
            for (wrong, room) in mistakes(size, ephemeral) {
                stories.extend([false, true].map(|is_changed| Story {
                    size,
                    ephemeral,
                    room,
                    wrong,
                    moment,
                    is_changed,
                }));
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
