//! Certificates that somebody else makes: cert-manager, or a person. No client, no clock, no keys.
//!
//! ```text
//!   their Secrets ─▶ offers ─▶ the cluster's own Secrets, which alone are mounted
//! ```
//!
//! etcd reads the authorities that it trusts once, when it starts. A Secret that changes its certificate and its authority
//! at the same moment would part the members from each other. So an offer is taken when every pod trusts the one who has
//! signed it, and an authority goes when nobody can show a certificate of it any more.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::names::Certificate;
use muster_api::tls::RotationHold;

use super::progress::{Rotation, RotationStep};
use super::rotation::{CaId, Leaf, PAUSE, Pods, grace, is_mounted, later};

/// The longest pause between two looks at what others keep.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);
/// Authorities that are trusted at the same time.
pub(super) const MOST_TRUSTED: usize = 16;

/// A certificate that somebody has made for the cluster, and that can be used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Offer {
    pub(super) leaf: Leaf,
    /// The authorities that are to be trusted with it.
    pub(super) authorities: BTreeSet<CaId>,
    /// True if it is the one that the cluster has.
    pub(super) taken: bool,
}

/// The cluster's certificates, and those that others have made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ExternalInventory {
    /// The authorities that the cluster's Secrets name.
    pub(super) trusted: BTreeSet<CaId>,
    /// The certificates in the cluster's Secrets that are of use.
    pub(super) present: BTreeMap<Certificate, Leaf>,
    pub(super) offers: BTreeMap<Certificate, Offer>,
    /// True if there is an offer for each certificate.
    pub(super) complete: bool,
    pub(super) pods: Pods,
    /// The moment at which the cluster's Secrets changed last.
    pub(super) changed: Timestamp,
    /// The step before which a change of the authority waits.
    pub(super) hold: Option<RotationHold>,
}

/// The change of what is trusted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Trust {
    Keep,
    /// Trust those of the offers, too.
    Widen,
    /// Trust those of the offers alone.
    Narrow,
}

/// The next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ExternalStep {
    pub(super) trust: Trust,
    /// The offers that become the cluster's certificates.
    pub(super) take: Vec<Certificate>,
    /// The moment at which there may be something to do again.
    pub(super) look: Timestamp,
    /// The certificates that pods need and that are gone or have ended, and whose offers the pods do not trust.
    pub(super) stuck: Vec<Certificate>,
}

/// Decides the next step. `life` is that of new certificates.
pub(super) fn decide(inventory: &ExternalInventory, life: Duration, now: Timestamp) -> ExternalStep {
    let offered: BTreeSet<_> = inventory.offers.values().flat_map(|offer| &offer.authorities).collect();
    let only_offered = inventory.trusted.iter().all(|known| offered.contains(known));
    let known = offered.iter().all(|id| inventory.trusted.contains(*id));
    let open: Vec<_> = inventory.offers.iter().filter(|(_, offer)| !offer.taken).collect();
    let pause = (life / 24).clamp(PAUSE, LONGEST_PAUSE);
    let mut step = ExternalStep {
        trust: Trust::Keep,
        take: Vec::new(),
        look: later(now, pause),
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
    // Clients get the same time for each change.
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
            step.look = step.look.min(noticed);
        } else {
            step.look = later(now, PAUSE);
        }
    }
    step
}

/// The next step that can cut off clients, if the authority is changing.
pub(super) fn progress(inventory: &ExternalInventory, life: Duration, now: Timestamp) -> Option<Rotation> {
    let is_offered = |id: &CaId| inventory.offers.values().any(|offer| offer.authorities.contains(id));
    let retires = inventory.complete && !inventory.trusted.iter().all(is_offered);
    inventory
        .signing(life, now)
        .or_else(|| retires.then(|| inventory.retiring(life)))
}

impl Offer {
    /// True if every pod and client that accepts `present` accepts this one, by whichever authority.
    fn follows(&self, present: &Leaf) -> bool {
        present.signers.is_subset(&self.leaf.signers)
    }
}

impl ExternalInventory {
    /// The step at which offers of another authority replace valid certificates. A hold ends before the first of those expires.
    fn signing(&self, life: Duration, now: Timestamp) -> Option<Rotation> {
        let replaced = self.offers.iter().filter_map(|(certificate, offer)| {
            let present = self.present.get(certificate)?;
            (!offer.taken && now < present.life.ends && !offer.follows(present)).then(|| present.life.warning())
        });
        let limit = Some(replaced.min()?).filter(|_| self.hold == Some(RotationHold::BeforeSigning));
        Some(Rotation::new(
            RotationStep::Sign,
            later(self.changed, grace(life)),
            limit,
        ))
    }

    /// The step at which only the authorities of the offers are trusted.
    fn retiring(&self, life: Duration) -> Rotation {
        let limit = self.hold.map(|_| Timestamp::MAX);
        Rotation::new(RotationStep::Retire, later(self.changed, grace(life)), limit)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::pki::rotation::Validity;

    /// Life of a certificate.
    const LEAF: Duration = Duration::from_secs(3600);

    /// A cluster, its pods, and somebody who makes certificates.
    #[derive(Debug, Clone)]
    struct World {
        now: Timestamp,
        inventory: ExternalInventory,
        pods: Vec<Pod>,
    }

    #[derive(Debug, Clone)]
    struct Pod {
        /// The authorities that etcd was started with.
        trusts: BTreeSet<CaId>,
        /// The authorities by which the certificate that it shows is accepted.
        shows: BTreeSet<CaId>,
    }

    /// An event between two steps.
    #[derive(Debug, Clone, Copy)]
    enum Event {
        Minutes(u64),
        /// A pod is replaced: in the rollout, or by accident.
        Replace(usize),
        /// Another certificate, of this authority, which a root has signed unless it is the first; and the authorities
        /// that its Secret names.
        Offer(usize, u8, Named),
        /// Somebody deletes a Secret with a certificate.
        Withdraw(usize),
        /// Somebody deletes one of the cluster's own.
        Lose(usize),
    }

    /// The authorities in a Secret.
    #[derive(Debug, Clone, Copy)]
    enum Named {
        Signer,
        /// The one that has signed the signer.
        Root,
        /// The signer, and that of the last certificate.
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

        /// Looks, and does what is decided, until there is nothing to do at the moment.
        fn settle_steps(&mut self) -> ExternalStep {
            loop {
                let trusts = |pod: &Pod| pod.trusts == self.inventory.trusted;
                self.inventory.pods = match self.pods.is_empty() {
                    true => Pods::None,
                    false if self.pods.iter().all(trusts) => Pods::Trust,
                    false => Pods::Behind,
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
                    // The kubelet brings Secrets within two minutes.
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
        #![proptest_config(ProptestConfig { failure_persistence: None, cases: 4_000, ..ProptestConfig::default() })]

        #[test]
        fn members_can_always_talk_whatever_others_bring(events in prop::collection::vec(event(), 1..60)) {
            let mut world = World::new(3);
            for event in events {
                world.happen(event);
                world.settle_steps();
                prop_assert!(world.members_can_talk(), "{world:?}");
            }
        }

        /// Whoever has brought certificates of one authority finds them in use, and no other authority trusted.
        #[test]
        fn what_was_brought_last_is_used_in_the_end(events in prop::collection::vec(event(), 0..30)) {
            let mut world = World::new(3);
            for event in events {
                world.happen(event);
                world.settle_steps();
            }
            (0..4).for_each(|which| world.happen(Event::Offer(which, 9, Named::Signer)));
            for _ in 0..20 {
                if !world.settle_steps().stuck.is_empty() {
                    // As the condition says: all pods end, and start with what there is then.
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
