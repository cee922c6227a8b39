//! A simulated cluster for tests: its Secrets, and pods that may have stale copies of them.

use crate::pki::rotation::*;

/// The validity period of a leaf certificate.
pub(super) const LEAF: Duration = Duration::from_secs(3600);
/// The validity period of a CA.
pub(super) const AUTHORITY: Duration = Duration::from_secs(36_000);

/// The Secrets, the pods, and the operator's clock.
#[derive(Debug, Clone)]
pub(super) struct World {
    pub(super) now: Timestamp,
    /// The time by which the operator's clock is ahead of the pods'.
    ahead: Duration,
    pub(super) seen: Inventory,
    /// Every CA created so far.
    made: BTreeMap<CaId, Validity>,
    pub(super) pods: Vec<Pod>,
}

/// A running pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pod {
    /// The CAs that etcd was started with.
    pub(super) trusts: BTreeSet<CaId>,
    /// The CA that signed the pod's certificate.
    pub(super) shows: CaId,
    /// When that certificate or its CA expires.
    pub(super) until: Timestamp,
}

/// An event between two steps.
#[derive(Debug, Clone, Copy)]
pub(super) enum Event {
    /// Time passes, and the kubelet updates the mounted Secrets of all pods.
    Minutes(u64),
    /// The kubelet updates the mounted Secrets of one pod.
    Refresh(usize),
    /// A pod is replaced, by the rollout or by accident.
    Replace(usize),
    /// All pods terminate.
    Stop,
    /// This many pods start.
    Start(usize),
    Ask,
    /// The CA's Secret is deleted.
    LoseAuthority,
    /// A certificate's Secret is deleted.
    LoseLeaf(usize),
    /// From now on, the operator's clock is ahead by this many minutes.
    Ahead(u64),
}

impl World {
    pub(super) fn new(pods: usize) -> Self {
        let seen = Inventory {
            signer: None,
            next: None,
            trusted: BTreeSet::new(),
            leaves: BTreeMap::new(),
            pods: Pods::None,
            asked: false,
            hold: None,
        };
        let mut world = Self {
            now: Timestamp::UNIX_EPOCH,
            ahead: Duration::ZERO,
            seen,
            made: BTreeMap::new(),
            pods: Vec::new(),
        };
        world.step();
        world.happen(Event::Start(pods));
        world
    }

    fn fresh_pod(&self) -> Option<Pod> {
        let leaf = self.seen.leaves.get(&Certificate::Peer)?;
        let signer = leaf.signers.first()?;
        Some(Pod {
            trusts: self.seen.trusted.clone(),
            shows: signer.clone(),
            until: leaf.life.ends.min(self.made[signer].ends),
        })
    }

    fn life(&self, of: Duration) -> Validity {
        Validity {
            begins: self.now,
            ends: later(self.now, of),
        }
    }

    fn make(&mut self) -> Authority {
        let id = (self.made.len() + 1).to_string();
        let life = self.life(AUTHORITY);
        self.seen.trusted.insert(id.clone());
        self.made.insert(id.clone(), life);
        Authority { id, life }
    }

    /// Decides one step, applies it and returns it.
    pub(super) fn step(&mut self) -> Step {
        self.seen.pods = if self.pods.is_empty() {
            Pods::None
        } else if self.pods.iter().any(|pod| self.is_outdated(pod)) {
            Pods::Behind
        } else {
            Pods::Trust
        };
        let step = decide(&self.seen, LEAF, self.now);
        match step.change {
            Change::Keep => {}
            Change::Found => {
                self.seen.trusted.clear();
                self.seen.next = None;
                self.seen.asked = false;
                self.seen.signer = Some(self.make());
            }
            Change::Prepare => {
                self.seen.asked = false;
                self.seen.next = Some(self.make());
            }
            Change::Promote => self.seen.signer = self.seen.next.take(),
            Change::Retire => {
                let signer = self.seen.signer.as_ref().unwrap().id.clone();
                self.seen.trusted = [signer].into();
            }
        }
        for certificate in &step.issue {
            let signer = self.seen.signer.as_ref().expect("somebody signs").id.clone();
            let life = self.life(LEAF);
            let exact = true;
            let signers = [signer].into();
            self.seen.leaves.insert(*certificate, Leaf { signers, life, exact });
        }
        step
    }

    /// Advances the operator's clock to `until` and updates all mounted Secrets. The kubelet does that within 2 min,
    /// which is less than the grace period.
    pub(super) fn pass(&mut self, until: Timestamp) {
        self.now = until;
        (0..self.pods.len()).for_each(|pod| self.happen(Event::Refresh(pod)));
    }

    pub(super) fn happen(&mut self, event: Event) {
        let count = self.pods.len();
        match event {
            Event::Minutes(minutes) => self.pass(later(self.now, Duration::from_secs(60 * minutes))),
            Event::Refresh(pod) => {
                if let (Some(fresh), 1..) = (self.fresh_pod(), count) {
                    let trusts = std::mem::take(&mut self.pods[pod % count].trusts);
                    self.pods[pod % count] = Pod { trusts, ..fresh };
                }
            }
            // Without its Secrets no pod starts.
            Event::Replace(pod) => {
                if let (Some(fresh), 1..) = (self.fresh_pod(), count) {
                    self.pods[pod % count] = fresh;
                }
            }
            Event::Stop => self.pods.clear(),
            Event::Start(pods) => self.pods = self.fresh_pod().map_or_else(Vec::new, |pod| vec![pod; pods]),
            Event::Ask => self.seen.asked = true,
            // The certificates' Secrets still hold the CA bundle.
            Event::LoseAuthority => (self.seen.signer, self.seen.next) = (None, None),
            Event::LoseLeaf(which) => {
                let certificate = Certificate::ALL[which % Certificate::ALL.len()];
                self.seen.leaves.remove(&certificate);
            }
            Event::Ahead(minutes) => {
                let time = self.time();
                self.ahead = Duration::from_secs(60 * minutes);
                self.now = later(time, self.ahead);
            }
        }
    }

    /// The time by the pods' clocks.
    fn time(&self) -> Timestamp {
        self.now.checked_sub(self.ahead).expect("a time after the start")
    }

    /// Whether the rollout replaces this pod because it was started with another CA bundle.
    pub(super) fn is_outdated(&self, pod: &Pod) -> bool {
        pod.trusts != self.seen.trusted
    }

    /// Whether every member trusts the CA of every other member's certificate.
    pub(super) fn members_trust_each_other(&self) -> bool {
        let accepted = |pod: &Pod| self.pods.iter().all(|other| other.trusts.contains(&pod.shows));
        self.pods.iter().all(accepted)
    }

    /// Every two members accept each other's certificate.
    pub(super) fn members_can_talk(&self) -> bool {
        self.members_trust_each_other() && self.pods.iter().all(|pod| self.time() < pod.until)
    }
}
