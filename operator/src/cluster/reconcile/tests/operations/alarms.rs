//! A full database and a `CORRUPT` alarm beside each operation, and beside pods that cannot run. The administrator follows
//! the advice in the state that prints it, and none may be refused or held.

use muster_api::HexId;
use muster_api::crd::healing::HealingMode;
use muster_api::crd::status::SeatStatus;

use super::CHANGES;
use super::world::World;
use crate::cluster::precedence::Operation;
use crate::k8s::template;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Alarm {
    /// Live data fills the database, so only a larger quota helps.
    Full,
    Corrupt(HexId),
}

#[derive(Debug, Clone, Copy)]
enum Hindrance {
    None,
    /// A scale-up waits for a ResourceQuota that nobody raises.
    ResourceQuota,
    LostNode,
}

impl World {
    /// Whether the seat's member is not the corrupt one; `None` without that alarm.
    pub(super) fn is_sound(&self, seat: u32) -> Option<bool> {
        let Some(Alarm::Corrupt(id)) = self.etcd.alarm else {
            return None;
        };
        Some(self.is_live(seat) && self.etcd.members[&seat].id != id)
    }

    /// The agents clear an alarm whose cause is gone.
    pub(super) fn disarm(&mut self) {
        let has_room = |seat: u32| {
            let template = &self.templates[self.pod(seat).unwrap().revision.as_ref().unwrap()];
            template::etcd_of(template)
                .unwrap()
                .1
                .iter()
                .any(|it| it.starts_with("--quota"))
        };
        let is_over = |alarm: &Alarm| match alarm {
            Alarm::Full => self.has_quorum() && (0..10).filter(|it| self.is_live(*it)).all(has_room),
            Alarm::Corrupt(id) => self.etcd.members.values().all(|member| member.id != *id),
        };
        self.etcd.alarm = self.etcd.alarm.filter(|alarm| !is_over(alarm));
    }

    /// What a seat's entry says about the alarm.
    pub(super) fn alarm_entry(&self, seat: u32) -> SeatStatus {
        let (alarm, message) = match self.etcd.alarm.filter(|_| self.has_data(seat)) {
            None => return SeatStatus::default(),
            Some(Alarm::Full) => ("NOSPACE", "Delete keys, or raise spec.storage.quota."),
            Some(Alarm::Corrupt(_)) => ("CORRUPT", ""),
        };
        SeatStatus {
            alarms: vec![alarm.into()],
            database_message: message.into(),
            differs_at: (self.is_sound(seat) == Some(false)).then_some(9),
            ..SeatStatus::default()
        }
    }
}

fn run(
    size: i32,
    operation: Operation,
    hindrance: Hindrance,
    is_full: bool,
    gap: usize,
) -> Result<Vec<String>, String> {
    let mut world = World::new(size, HealingMode::Manual, operation);
    world.settle()?;
    match hindrance {
        Hindrance::None => {}
        Hindrance::LostNode => world.doomed = Some(2),
        Hindrance::ResourceQuota => {
            world.most_pods = size as u32;
            world.start(Operation::ScaleUp);
        }
    }
    (0..3).for_each(|_| _ = world.round());
    world.start(operation);
    (0..gap).for_each(|_| _ = world.round());
    let corrupt = world.etcd.members.get(&0).map(|member| Alarm::Corrupt(member.id));
    // Of two members, etcd cannot tell which one is right.
    let has_majority = world.etcd.voters().len() >= 3 && world.awake >= 3 && operation != Operation::Replacement;
    world.etcd.alarm = if is_full {
        Some(Alarm::Full)
    } else {
        corrupt.filter(|_| has_majority)
    };
    world.settle()?;
    world.wake();
    world.settle()?;
    Ok(world.commands)
}

fn all_end_ready(step: usize) {
    let hindrances = [Hindrance::None, Hindrance::ResourceQuota, Hindrance::LostNode];
    let pairs = CHANGES
        .into_iter()
        .flat_map(|operation| hindrances.map(|it| (operation, it)));
    let stories = pairs.flat_map(|(operation, it)| {
        (0..8).map(move |bits| (3 + (bits & 2), operation, it, bits & 1 == 0, bits as usize & 4))
    });
    let stuck = stories
        .step_by(step)
        .filter_map(|story @ (size, operation, hindrance, is_full, gap)| {
            Some(format!(
                "{story:?}\n    {}",
                run(size, operation, hindrance, is_full, gap).err()?
            ))
        });
    let stuck: Vec<String> = stuck.collect();
    assert!(stuck.is_empty(), "{} are stuck:\n{}", stuck.len(), stuck.join("\n"));
}

#[test]
#[ignore = "make long-tests: a slow search"]
fn a_sample_of_the_alarms_ends_with_advice_that_works() {
    all_end_ready(11);
}

#[test]
#[ignore = "takes minutes: make operations"]
fn every_alarm_ends_with_advice_that_works() {
    all_end_ready(1);
}

#[test]
fn a_waiting_scale_up_is_cancelled_for_a_larger_quota_and_does_not_hold_a_replacement() {
    let commands = |is_full| run(3, Operation::VolumeGrowth, Hindrance::ResourceQuota, is_full, 0).unwrap();
    assert_eq!(commands(true), ["scale to 3", "raise the quota"]);
    assert_eq!(commands(false)[0], "replace 0");
}
