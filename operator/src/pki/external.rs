//! Decides when to adopt external certificates, which cert-manager or the user provides. Pure, and handles no keys.
//!
//! ```text
//!   external Secrets ─▶ offers ─▶ the cluster's own Secrets, the only ones that pods mount
//! ```
//!
//! etcd loads the trusted CAs only at startup. A mounted Secret that changed its certificate and its CA at once would
//! partition the members. So the operator adopts an offer only when every pod trusts its CA, and stops trusting a CA
//! only when no certificate signed by it is in use.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::tls::RotationHold;
use muster_api::protocol::names::Certificate;

use super::progress::{Rotation, RotationStep};
use super::rotation::{CaId, Leaf, PAUSE, Pods, end_of_grace, grace, is_mounted, later};

/// The longest interval between two checks of the external Secrets.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);
/// The maximum number of CAs that are trusted at the same time.
pub(super) const MOST_TRUSTED: usize = 16;

/// A verified, unexpired certificate from an external Secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Offer {
    pub(super) leaf: Leaf,
    /// The CAs to trust for it: those in that Secret's `ca.crt`, or its signer in place of the CAs above.
    pub(super) authorities: BTreeSet<CaId>,
    /// Whether the cluster's own Secret already has this certificate.
    pub(super) taken: bool,
}

/// The input of [`decide`]: the cluster's certificates, the offers and the pods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ExternalInventory {
    /// The CAs in the bundle of the cluster's own Secrets.
    pub(super) trusted: BTreeSet<CaId>,
    /// The certificates in the cluster's own Secrets that passed verification.
    pub(super) present: BTreeMap<Certificate, Leaf>,
    pub(super) offers: BTreeMap<Certificate, Offer>,
    /// Whether every external Secret has a usable certificate.
    pub(super) complete: bool,
    pub(super) pods: Pods,
    /// When the cluster's own Secrets last changed.
    pub(super) changed: Timestamp,
    /// The step before which a change of CA is held.
    pub(super) hold: Option<RotationHold>,
}

/// A change to the CA bundle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Trust {
    Keep,
    /// Add the CAs of the offers.
    Widen,
    /// Keep only the CAs of the offers.
    Narrow,
}

/// The result of [`decide`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ExternalStep {
    pub(super) trust: Trust,
    /// The offers to copy into the cluster's own Secrets.
    pub(super) take: Vec<Certificate>,
    /// The time of the next check.
    pub(super) next_check: Timestamp,
    /// The certificates that pods need, that are missing or expired, and whose offers the pods do not trust.
    pub(super) stuck: Vec<Certificate>,
}

/// Decides the next step. `life` is the validity period of new certificates.
pub(super) fn decide(inventory: &ExternalInventory, life: Duration, now: Timestamp) -> ExternalStep {
    let offered: BTreeSet<_> = inventory.offers.values().flat_map(|offer| &offer.authorities).collect();
    let only_offered = inventory.trusted.iter().all(|known| offered.contains(known));
    let known = offered.iter().all(|id| inventory.trusted.contains(*id));
    let open: Vec<_> = inventory.offers.iter().filter(|(_, offer)| !offer.taken).collect();
    let pause = (life / 24).clamp(PAUSE, LONGEST_PAUSE);
    // An offer that comes just before an expiry must not wait for the usual check.
    let expiry = inventory
        .present
        .values()
        .map(|leaf| leaf.life.ends)
        .filter(|end| now < *end)
        .min();
    let mut step = ExternalStep {
        trust: Trust::Keep,
        take: Vec::new(),
        next_check: end_of_grace(now, pause, expiry).max(later(now, PAUSE)),
        stuck: Vec::new(),
    };
    let signing = inventory.signing(life, now);
    if inventory.pods == Pods::None && !signing.is_some_and(|signing| signing.held) {
        step.take = open.iter().map(|(certificate, _)| **certificate).collect();
        step.trust = match (known && only_offered, inventory.complete) {
            (true, _) => Trust::Keep,
            (false, true) if inventory.hold.is_none() || inventory.present.is_empty() => Trust::Narrow,
            _ if known => Trust::Keep,
            _ => Trust::Widen,
        };
        return step;
    }
    // Clients get the same grace period for each change.
    let noticed = signing.unwrap_or_else(|| inventory.retiring(life)).due();
    for (certificate, offer) in &open {
        let present = inventory.present.get(certificate).filter(|leaf| now < leaf.life.ends);
        let accepted = present.is_some_and(|leaf| offer.follows(leaf));
        let trusted = inventory.pods == Pods::Trust && !inventory.trusted.is_disjoint(&offer.leaf.signers);
        if accepted || (trusted && (present.is_none() || now >= noticed)) {
            step.take.push(**certificate);
        } else if present.is_none() && is_mounted(certificate) {
            step.stuck.push(**certificate);
        }
    }
    if !known {
        step.trust = Trust::Widen;
    } else if step.take.is_empty() && !(open.is_empty() && only_offered) {
        if open.is_empty() && inventory.complete && inventory.pods == Pods::Trust && now >= noticed {
            step.trust = Trust::Narrow;
        } else if inventory.pods == Pods::Trust && now < noticed {
            step.next_check = step.next_check.min(noticed);
        } else {
            step.next_check = later(now, PAUSE);
        }
    }
    step
}

/// The next step that can disconnect clients, if the CA is changing.
pub(super) fn progress(inventory: &ExternalInventory, life: Duration, now: Timestamp) -> Option<Rotation> {
    let is_offered = |id: &CaId| inventory.offers.values().any(|offer| offer.authorities.contains(id));
    let retires = inventory.complete && !inventory.trusted.iter().all(is_offered);
    inventory
        .signing(life, now)
        .or_else(|| retires.then(|| inventory.retiring(life)))
}

impl Offer {
    /// Whether every pod and client that accepts `present` also accepts this offer, whichever CA it trusts.
    fn follows(&self, present: &Leaf) -> bool {
        present.signers.is_subset(&self.leaf.signers)
    }
}

impl ExternalInventory {
    /// The step at which offers from another CA replace valid certificates. A hold lasts until the first expiry warning
    /// of those certificates.
    fn signing(&self, life: Duration, now: Timestamp) -> Option<Rotation> {
        let replaced = self.offers.iter().filter_map(|(certificate, offer)| {
            let present = self.present.get(certificate)?;
            (!offer.taken && now < present.life.ends && !offer.follows(present)).then_some(present.life)
        });
        let expiry = replaced.clone().map(|life| life.ends).min()?;
        let limit = replaced.map(|life| life.warning()).min();
        let limit = limit.filter(|_| self.hold == Some(RotationHold::BeforeSigning));
        let due = end_of_grace(self.changed, grace(life), Some(expiry));
        Some(Rotation::new(RotationStep::Sign, due, limit))
    }

    /// The step after which only the CAs of the offers are trusted. A hold lasts indefinitely.
    fn retiring(&self, life: Duration) -> Rotation {
        let limit = self.hold.map(|_| Timestamp::MAX);
        Rotation::new(RotationStep::Retire, later(self.changed, grace(life)), limit)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::pki::rotation::Validity;

    /// The validity period of a leaf certificate.
    const LEAF: Duration = Duration::from_secs(3600);

    /// A simulated cluster with its pods and an external issuer.
    #[derive(Debug, Clone)]
    struct World {
        now: Timestamp,
        inventory: ExternalInventory,
        pods: Vec<Pod>,
    }

    #[derive(Debug, Clone)]
    struct Pod {
        /// The CAs that etcd was started with.
        trusts: BTreeSet<CaId>,
        /// The CAs that the pod's certificate chains to.
        shows: BTreeSet<CaId>,
    }

    /// An event between two steps.
    #[derive(Debug, Clone, Copy)]
    enum Event {
        Minutes(u64),
        /// A pod is replaced, by the rollout or by accident.
        Replace(usize),
        /// A new offer: the certificate's index, its CA, and the CAs in its Secret. A root has signed every CA but
        /// number 0.
        Offer(usize, u8, Named),
        /// An external Secret is deleted.
        Withdraw(usize),
        /// One of the cluster's own Secrets is deleted.
        Lose(usize),
    }

    /// The CAs in an external Secret's `ca.crt`.
    #[derive(Debug, Clone, Copy)]
    enum Named {
        Signer,
        /// The root that signed the signer.
        Root,
        /// The signer and the CAs of the previous offer.
        Both,
    }

    impl World {
        fn new(pods: usize) -> Self {
            let inventory = ExternalInventory {
                trusted: BTreeSet::new(),
                present: BTreeMap::new(),
                offers: BTreeMap::new(),
                complete: false,
                pods: Pods::None,
                changed: Timestamp::UNIX_EPOCH,
                hold: None,
            };
            let now = Timestamp::UNIX_EPOCH;
            let pods_to_be = pods;
            let mut world = Self {
                now,
                inventory,
                pods: Vec::new(),
            };
            (0..4).for_each(|which| world.happen(Event::Offer(which, 0, Named::Signer)));
            world.settle_steps();
            let pod = world.fresh_pod().unwrap();
            world.pods = vec![pod; pods_to_be];
            world
        }

        fn fresh_pod(&self) -> Option<Pod> {
            let leaf = self.inventory.present.get(&Certificate::Peer)?;
            Some(Pod {
                trusts: self.inventory.trusted.clone(),
                shows: leaf.signers.clone(),
            })
        }

        /// Applies decisions until nothing more is due.
        fn settle_steps(&mut self) -> ExternalStep {
            loop {
                let trusts = |pod: &Pod| pod.trusts == self.inventory.trusted;
                self.inventory.pods = if self.pods.is_empty() {
                    Pods::None
                } else if self.pods.iter().all(trusts) {
                    Pods::Trust
                } else {
                    Pods::Behind
                };
                self.inventory.complete = self.inventory.offers.len() == Certificate::ALL.len();
                let mut seen = self.inventory.clone();
                for leaf in seen.present.values_mut() {
                    leaf.signers.retain(|signer| seen.trusted.contains(signer));
                }
                let step = decide(&seen, LEAF, self.now);
                if step.trust == Trust::Keep && step.take.is_empty() {
                    return step;
                }
                self.inventory.changed = self.now;
                let offered = self
                    .inventory
                    .offers
                    .values()
                    .flat_map(|offer| offer.authorities.clone());
                let offered: BTreeSet<_> = offered.collect();
                match step.trust {
                    Trust::Keep => {}
                    Trust::Widen => self.inventory.trusted.extend(offered),
                    Trust::Narrow => self.inventory.trusted = offered,
                }
                for certificate in step.take {
                    let offer = self.inventory.offers.get_mut(&certificate).unwrap();
                    offer.taken = true;
                    self.inventory.present.insert(certificate, offer.leaf.clone());
                }
            }
        }

        fn happen(&mut self, event: Event) {
            match event {
                Event::Minutes(minutes) => {
                    self.now = later(self.now, Duration::from_secs(60 * minutes));
                    // The kubelet updates mounted Secrets within 2 min.
                    if let Some(fresh) = self.fresh_pod().filter(|_| minutes > 1) {
                        self.pods.iter_mut().for_each(|pod| pod.shows.clone_from(&fresh.shows));
                    }
                }
                Event::Replace(pod) => {
                    if let (Some(fresh), count @ 1..) = (self.fresh_pod(), self.pods.len()) {
                        self.pods[pod % count] = fresh;
                    }
                }
                Event::Offer(which, authority, named) => {
                    let certificate = Certificate::ALL[which % 4];
                    let signer = format!("authority {authority}");
                    let root = (authority > 0).then(|| "root".to_owned());
                    let last = self.inventory.offers.get(&certificate);
                    let authorities = match (named, &root) {
                        (Named::Root, Some(root)) => [root.clone()].into(),
                        (Named::Both, _) => {
                            let last = last.into_iter().flat_map(|offer| offer.authorities.clone());
                            last.chain([signer.clone()]).collect()
                        }
                        _ => [signer.clone()].into(),
                    };
                    let signers = root.into_iter().chain([signer]).collect();
                    let life = Validity {
                        begins: self.now,
                        ends: later(self.now, 1000 * LEAF),
                    };
                    let exact = true;
                    let offer = Offer {
                        authorities,
                        leaf: Leaf { signers, life, exact },
                        taken: false,
                    };
                    self.inventory.offers.insert(certificate, offer);
                }
                Event::Withdraw(which) => {
                    self.inventory.offers.remove(&Certificate::ALL[which % 4]);
                }
                Event::Lose(which) => {
                    let certificate = Certificate::ALL[which % 4];
                    self.inventory.present.remove(&certificate);
                    if let Some(offer) = self.inventory.offers.get_mut(&certificate) {
                        offer.taken = false;
                    }
                }
            }
        }

        /// Every two members accept each other's certificate.
        fn members_can_talk(&self) -> bool {
            let accepted = |pod: &Pod| self.pods.iter().all(|other| !other.trusts.is_disjoint(&pod.shows));
            self.pods.iter().all(accepted)
        }
    }

    #[test]
    fn certificates_of_another_ca_wait_while_the_rotation_is_held() {
        let mut world = World::new(3);
        (0..4).for_each(|which| world.happen(Event::Offer(which, 9, Named::Signer)));
        let mut hour = |hold| {
            world.inventory.hold = hold;
            for _ in 0..6 {
                world.settle_steps();
                (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
                world.happen(Event::Minutes(10));
            }
            (
                world.pods[0].shows.contains("authority 9"),
                world.inventory.trusted.len(),
            )
        };
        assert_eq!(hour(Some(RotationHold::BeforeSigning)), (false, 2));
        assert_eq!(hour(Some(RotationHold::BeforeRetiring)), (true, 2));
        assert_eq!(hour(None), (true, 1));
    }

    #[test]
    fn the_grace_period_ends_before_the_first_expiry() {
        let mut world = World::new(3);
        let ends = later(world.now, LEAF / 6);
        world.inventory.present.get_mut(&Certificate::Agent).unwrap().life.ends = ends;
        assert!(decide(&world.inventory, 1000 * LEAF, world.now).next_check < ends);
        (0..4).for_each(|which| world.happen(Event::Offer(which, 9, Named::Signer)));
        world.settle_steps();
        (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
        assert_eq!(world.settle_steps().take, [], "clients get a grace period");
        world.happen(Event::Minutes(5));
        world.settle_steps();
        assert!(world.inventory.offers.values().all(|offer| offer.taken), "{world:?}");
    }

    fn named() -> impl Strategy<Value = Named> {
        prop_oneof![Just(Named::Signer), Just(Named::Root), Just(Named::Both)]
    }

    fn event() -> impl Strategy<Value = Event> {
        prop_oneof![
            6 => (1..30_u64).prop_map(Event::Minutes),
            4 => (0..3_usize).prop_map(Event::Replace),
            4 => (0..4_usize, 0..3_u8, named()).prop_map(|(which, authority, named)| Event::Offer(which, authority, named)),
            1 => (0..4_usize).prop_map(Event::Withdraw),
            1 => (0..4_usize).prop_map(Event::Lose),
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, cases: 4_000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        #[ignore = "make long-tests: a slow search"]
        fn members_can_always_talk_whatever_others_bring(events in prop::collection::vec(event(), 1..60)) {
            let mut world = World::new(3);
            for event in events {
                world.happen(event);
                world.settle_steps();
                prop_assert!(world.members_can_talk(), "{world:?}");
            }
        }

        /// Once all offers come from one CA, they are eventually in use and no other CA is trusted.
        #[test]
        #[ignore = "make long-tests: a slow search"]
        fn what_was_brought_last_is_used_in_the_end(events in prop::collection::vec(event(), 0..30)) {
            let mut world = World::new(3);
            for event in events {
                world.happen(event);
                world.settle_steps();
            }
            (0..4).for_each(|which| world.happen(Event::Offer(which, 9, Named::Signer)));
            for _ in 0..20 {
                if !world.settle_steps().stuck.is_empty() {
                    // Follow the condition's advice: stop all pods, then start them with the current Secrets.
                    world.pods.clear();
                    prop_assert_eq!(world.settle_steps().stuck, []);
                    world.pods = vec![world.fresh_pod().unwrap(); 3];
                }
                (0..3).for_each(|pod| world.happen(Event::Replace(pod)));
                world.happen(Event::Minutes(10));
            }
            let last = "authority 9".to_owned();
            prop_assert!(world.inventory.present.values().all(|leaf| leaf.signers.contains(&last)), "{world:?}");
            prop_assert_eq!(&world.inventory.trusted, &BTreeSet::from([last]));
        }
    }
}
