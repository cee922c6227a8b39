//! Runs seeded sequences of user errors and permitted actions against a model that knows where the data really is.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use serde_json::json;

use super::*;
use crate::protocol::transport::PeerListener;

/// A seat whose member is a voter.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Place {
    has_data: bool,
    /// Whether its pod exists, and whether etcd runs in it.
    pod: bool,
    up: bool,
    pvc_terminating: bool,
}

const WHOLE: Place = Place {
    has_data: true,
    pod: true,
    up: true,
    pvc_terminating: false,
};

#[derive(Debug, Clone)]
struct World {
    ephemeral: bool,
    places: Vec<Place>,
}

impl World {
    fn new(size: usize, ephemeral: bool) -> Self {
        let places = vec![WHOLE; size];
        Self { ephemeral, places }
    }

    fn is_quorum(&self, which: impl Fn(&Place) -> bool) -> bool {
        2 * self.places.iter().filter(|it| which(it)).count() > self.places.len()
    }

    fn serves(&self) -> bool {
        self.is_quorum(|it| it.pod && it.up && it.has_data)
    }

    fn copies_with(&self, change: impl FnOnce(&mut EtcdClusterStatus, &mut bool)) -> Copies {
        let names = Names::new("db");
        let (mut members, mut seats, mut pods, mut pvcs) = (vec![], vec![], BTreeMap::new(), BTreeMap::new());
        for (seat, place) in (0..).zip(&self.places) {
            let url = names.peer_url(PeerListener::Plain, seat, "ns", "cluster.local");
            members.push(json!({ "id": format!("a{seat}"), "peerURL": url, "role": "Voter", "started": true }));
            // The entry of a seat that is down is stale.
            seats.push(json!({ "name": names.pod(seat), "phase": "Voter", "quorum": "Ok" }));
            let pod = PodFacts {
                uid: format!("pod-{seat}"),
                scheduled: true,
                ready: place.up && place.has_data && self.serves(),
                ..PodFacts::default()
            };
            pods.extend(place.pod.then_some((seat, pod)));
            let (uid, bound, terminating) = (format!("pvc-{seat}"), true, place.pvc_terminating);
            pvcs.insert(
                seat,
                PvcFacts {
                    uid,
                    bound,
                    terminating,
                },
            );
        }
        let mut status = serde_json::from_value(json!({ "members": members, "seats": seats })).unwrap();
        let mut superseded = false;
        change(&mut status, &mut superseded);
        Copies::new(&Facts {
            names: &names,
            status: &status,
            ephemeral: self.ephemeral,
            replicas: self.places.len() as u32,
            holders: Holders::Any,
            superseded,
            pods,
            pvcs,
        })
    }

    fn copies(&self) -> Copies {
        self.copies_with(|_, _| ())
    }

    fn end_pod(&mut self, seat: usize) {
        let place = &mut self.places[seat];
        place.has_data &= !self.ephemeral && !place.pvc_terminating;
        (place.pod, place.pvc_terminating) = (false, false);
    }

    /// Kubernetes starts the pods, and empty seats join if the others serve.
    fn settle(&mut self) {
        self.places.iter_mut().for_each(|it| (it.pod, it.up) = (true, true));
        if self.serves() {
            self.places.iter_mut().for_each(|it| it.has_data = true);
        }
    }

    /// Carries an act out if the gate permits it. Returns whether it did.
    fn attempt(&mut self, act: Act) -> bool {
        if self.copies().permit(act).is_err() {
            return false;
        }
        match act {
            Act::EndPod(seat) => self.end_pod(seat as usize),
            Act::Replace(seat) | Act::DeleteLeftover(seat) => {
                self.places[seat as usize].has_data = false;
                self.end_pod(seat as usize);
            }
            Act::Resize { .. } => (0..self.places.len()).for_each(|seat| self.end_pod(seat)),
            Act::OrderRemoval(_) => {}
        }
        true
    }

    fn message(&self) -> Option<String> {
        self.copies()
            .deletions(None, &|arguments| format!("kubectl {arguments}"))
    }

    /// Runs the command at the end of the message about deleted PVCs, until there is no message.
    fn follow_advice(&mut self) {
        for _ in 0..10 {
            self.settle();
            let Some(message) = self.message() else { return };
            let command = message.rsplit_once("kubectl ").expect(&message).1.trim_end_matches('.');
            match command.strip_prefix("delete pod db-") {
                Some(seat) => self.end_pod(seat.parse().unwrap()),
                None if command == "scale etcdcluster.etcd.etcd.io db --replicas=3" => self.places.resize(3, WHOLE),
                None => panic!("{message}"),
            }
        }
        panic!("the advice does not end: {self:?}");
    }
}

const HIBERNATE: Act = Act::Resize { replicas: 0, wanted: 0 };

proptest! {
    #![proptest_config(Config { cases: 1000, rng_seed: RngSeed::Fixed(9), failure_persistence: None, ..Config::default() })]

    #[test]
    fn no_history_of_permitted_acts_costs_a_quorum_of_copies_and_the_advice_saves_the_data(
        size in 1..=5usize,
        ephemeral in prop::bool::weighted(0.25),
        moves in prop::collection::vec((0..8u8, 0..5usize), 0..24),
    ) {
        let mut world = World::new(size, ephemeral);
        for (kind, seat) in moves {
            let (seat, number) = (seat % size, (seat % size) as u32);
            let is_harmless = !ephemeral && !world.places[seat].pvc_terminating;
            match kind {
                0 | 1 => world.places[seat].pvc_terminating |= world.places[seat].pod,
                2 => world.places[seat].up = false,
                3 => world.settle(),
                4 => prop_assert!(world.attempt(Act::EndPod(number)) || !is_harmless),
                5 => _ = world.attempt(Act::Replace(number)),
                6 => prop_assert!(!world.attempt(Act::DeleteLeftover(number))),
                _ => _ = world.attempt(HIBERNATE),
            }
            prop_assert!(world.is_quorum(|it| it.has_data), "{world:?}");
        }
        world.follow_advice();
        prop_assert!(world.places.iter().all(|it| it.has_data && (ephemeral || !it.pvc_terminating)), "{world:?}");
    }
}

#[test]
fn a_scale_down_must_keep_a_quorum_on_pvcs_that_stay() {
    let mut world = World::new(5, false);
    world.places[0].pvc_terminating = true;
    let permits = |wanted| world.copies().permit(Act::Resize { replicas: 5, wanted }).is_ok();
    assert_eq!([1, 2, 3, 5].map(permits), [false, false, true, true]);
}

#[test]
fn ephemeral_storage_hibernates_only_without_data_whatever_pvcs_have_its_names() {
    for size in [1, 3] {
        let mut world = World::new(size, true);
        world.places[0].pvc_terminating = true;
        let mut copies = world.copies();
        let hold = copies.permit(HIBERNATE).unwrap_err();
        let advice = copies.advice(&hold, &str::to_owned);
        assert!(advice.ends_with(&format!("db --replicas={size}.")), "{advice}");
        assert!(!copies.ends_by_itself(&hold));
        assert_eq!(world.message(), None);
        copies.holders = Holders::None;
        assert!(copies.permit(HIBERNATE).is_ok());
    }
}

#[test]
fn a_member_that_differs_learns_or_is_about_to_be_superseded_is_no_spare_copy() {
    let world = World::new(3, false);
    let permits = world.copies().permit(Act::Replace(0)).unwrap();
    assert_eq!(
        [permits.pod.unwrap().uid(), permits.pvc.unwrap().uid()],
        ["pod-0", "pvc-0"]
    );
    let changes: [fn(&mut EtcdClusterStatus, &mut bool); 4] = [
        |status, _| status.seats[1].differs_at = Some(9),
        |status, _| status.seats[1].quorum = Quorum::Lost,
        |status, _| status.members[1].role = Role::Learner,
        |_, superseded| *superseded = true,
    ];
    for change in changes {
        assert!(world.copies_with(change).permit(Act::Replace(0)).is_err());
    }
}

#[test]
fn the_pvcs_of_an_order_and_of_a_scale_down_are_not_reported() {
    let mut world = World::new(3, false);
    world.places[2].pvc_terminating = true;
    let report = |copies: &Copies, ordered| copies.deletions(ordered, &str::to_owned);
    assert!(report(&world.copies(), Some("pvc-1")).is_some());
    assert_eq!(report(&world.copies(), Some("pvc-2")), None);
    let mut left = world.copies_with(|status, _| status.members.truncate(2));
    left.replicas = 2;
    assert_eq!(report(&left, None), None);
}

#[test]
fn learners_that_wait_for_a_removal_hold_only_what_deletes_data() {
    let mut world = World::new(5, false);
    world.places[0].up = false;
    let with_learners = |count: usize| {
        world.copies_with(|status, _| {
            let learners = status.members.iter_mut().rev().take(count);
            learners.for_each(|member| member.role = Role::Learner);
        })
    };
    assert!(with_learners(2).permit(Act::Replace(0)).is_err());
    let permits = with_learners(2).permit(Act::OrderRemoval(0)).unwrap();
    assert_eq!((permits.pod, permits.pvc), (None, None));
    assert!(
        with_learners(3).permit(Act::OrderRemoval(0)).is_err(),
        "one of two voters"
    );
}

#[test]
fn a_learner_counts_as_soon_as_its_etcd_shows_the_promotion() {
    let may_replace = |is_promoted: bool| {
        let names = Names::new("db");
        let member = |seat: u32| {
            let url = names.peer_url(PeerListener::Plain, seat, "ns", "cluster.local");
            let role = if seat == 2 { "Learner" } else { "Voter" };
            json!({ "id": format!("a{seat}"), "peerURL": url, "role": role, "started": seat != 2 })
        };
        let pod = |seat: u32| PodFacts {
            scheduled: true,
            ready: true,
            has_leader: seat != 2 || is_promoted,
            ..PodFacts::default()
        };
        let members = [0, 1, 2].map(member);
        let copies = Copies::new(&Facts {
            names: &names,
            status: &serde_json::from_value(json!({ "members": members })).unwrap(),
            ephemeral: true,
            replicas: 3,
            holders: Holders::Any,
            superseded: false,
            pods: (0..3).map(|seat| (seat, pod(seat))).collect(),
            pvcs: BTreeMap::new(),
        });
        copies.permit(Act::Replace(1)).is_ok()
    };
    assert!(may_replace(true));
    assert!(!may_replace(false));
}

#[test]
fn under_a_corrupt_alarm_a_quorum_of_sound_members_may_replace_another() {
    let may_replace = |sound: [Option<bool>; 3], ready, seat| {
        let pod = |sound| PodFacts {
            scheduled: true,
            has_leader: true,
            ready,
            sound,
            ..PodFacts::default()
        };
        let copies = Copies::new(&Facts {
            names: &Names::new("db"),
            status: &EtcdClusterStatus::default(),
            ephemeral: true,
            replicas: 3,
            holders: Holders::Any,
            superseded: false,
            pods: (0..).zip(sound.map(pod)).collect(),
            pvcs: BTreeMap::new(),
        });
        copies.permit(Act::Replace(seat)).is_ok()
    };
    let last_is_corrupt = [true, true, false].map(Some);
    assert!(may_replace(last_is_corrupt, false, 2));
    assert!(
        !may_replace(last_is_corrupt, true, 0),
        "the pods turn unready only after some seconds"
    );
    assert!(!may_replace([None; 3], false, 2));
}

#[test]
fn while_no_member_serves_only_a_seat_without_a_volume_and_a_node_may_be_replaced() {
    for (bound, scheduled, is_permitted) in [(false, false, true), (true, false, false), (false, true, false)] {
        let (mut pod, mut pvc) = (PodFacts::default(), PvcFacts::default());
        (pod.scheduled, pvc.bound) = (scheduled, bound);
        let copies = Copies::new(&Facts {
            names: &Names::new("db"),
            status: &EtcdClusterStatus::default(),
            ephemeral: false,
            replicas: 3,
            holders: Holders::Any,
            superseded: false,
            pods: [(0, pod)].into(),
            pvcs: [(0, pvc)].into(),
        });
        assert_eq!(
            copies.permit(Act::Replace(0)).is_ok(),
            is_permitted,
            "{bound} {scheduled}"
        );
    }
}
