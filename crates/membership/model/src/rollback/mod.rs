//! A separate model for rollbacks: three serving seats, and an administrator who requests a rollback.
//!
//! Raft is reduced to what the switch depends on. A cluster serves while a majority of its voters runs and is
//! connected, and a membership change reaches the WAL of every member in that majority. Any timeout may expire at any
//! moment, and any agent may lose the API server for any time. Neither counts as a fault.

mod faults;
mod step;
mod view;

use muster_membership::{Action, RollbackState};

use crate::exhaustive::{Broken, Fingerprints, SmallWorld, ensure};

const SEATS: usize = 3;
/// The initial cluster. Its successors have higher numbers.
const OLD: u8 = 1;
/// The raft index up to which the first revision of prepared data is high enough. Membership changes never reach it.
const INDEX_LIMIT: u64 = 1_000;
/// The seat that requests name.
const FOUNDER: usize = 0;

/// A deliberate bug, which the search must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, clap::ValueEnum)]
pub enum Bug {
    /// The founder begins without waiting for the others to stop.
    BeginsAlone,
    /// A volume's hold does not survive a restart.
    ForgetsTheHold,
    /// An agent that does not support rollbacks can read a held volume.
    OldAgentReadsAHeldVolume,
    /// A seat reports without checking its WAL for membership changes.
    TrustsTheVoters,
    /// Writes to the record are not compare-and-swap.
    OverwritesTheRecord,
    /// A staged snapshot counts for any request.
    TakesAnyStagedSnapshot,
    /// A data directory counts as prepared while `etcdutl` still writes it.
    TakesHalfPreparedData,
    /// The switch has no timeout.
    WaitsForEver,
}

/// The voters of a cluster as bits, and the number of membership changes that led to them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
struct Config {
    voters: u8,
    index: u8,
}

/// The data directory that is made from the staged snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
enum Made {
    #[default]
    Nothing,
    /// `etcdutl` is running, with the token of this cluster.
    Partly(u8),
    Failed,
    Ready(u8),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
struct Volume {
    /// The number of volumes that the seat had before.
    name: u8,
    /// The cluster whose data is on it; 0 for none.
    data: u8,
    /// The last membership in its WAL.
    config: Config,
    held: bool,
    /// The request whose snapshot is staged; 0 for none.
    staged: u8,
    made: Made,
    /// The cluster that it has claimed, and has the snapshot for; 0 for none.
    founds: u8,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
struct Seat {
    volume: Volume,
    down: bool,
    running: bool,
    /// Whether its agent does not support rollbacks.
    outdated: bool,
    /// The actions that it has decided on but not taken yet, and the record that they were decided from.
    plan: Option<(Vec<Action>, Record)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Progress {
    request: u8,
    cluster: u8,
    successor: u8,
    state: RollbackState,
    config: Config,
    stopped: u8,
}

/// The birth record.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
struct Record {
    cluster: u8,
    /// The ID of the founder's volume, until the cluster has formed.
    claimed_by: Option<u8>,
    predecessors: Vec<u8>,
    abandoned: u8,
    /// The number of the request, and the cluster that it names.
    request: Option<(u8, u8)>,
    progress: Option<Progress>,
}

/// The state of this model.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct World {
    seats: [Seat; SEATS],
    record: Record,
    /// The membership of each cluster so far, by its number. It has no voters until the cluster has started.
    configs: Vec<Config>,
    /// The seat that is partitioned from all others, if any.
    cut: Option<usize>,
    /// The number of requests so far.
    requests: u8,
    /// The remaining budget of faults and of requests.
    faults: u8,
    orders: u8,
    bug: Option<Bug>,
}

impl World {
    /// A serving cluster of `members` that grows to three, with this budget of faults and requests.
    #[must_use]
    pub fn serving(members: usize, faults: u8, orders: u8, bug: Option<Bug>) -> Self {
        let config = Config {
            voters: (1 << members) - 1,
            index: 0,
        };
        let mut seats: [Seat; SEATS] = Default::default();
        for seat in seats.iter_mut().take(members) {
            (seat.volume.data, seat.volume.config, seat.running) = (OLD, config, true);
        }
        Self {
            seats,
            record: Record {
                cluster: OLD,
                ..Record::default()
            },
            configs: vec![Config::default(), config],
            cut: None,
            requests: 0,
            faults,
            orders,
            bug,
        }
    }

    /// The smallest initial state and budget that expose `bug`.
    #[must_use]
    pub fn with_bug(bug: Bug) -> Self {
        let (members, faults, orders) = match bug {
            Bug::BeginsAlone | Bug::OverwritesTheRecord | Bug::TakesHalfPreparedData => (3, 0, 1),
            Bug::TrustsTheVoters => (1, 0, 1),
            Bug::TakesAnyStagedSnapshot => (3, 0, 2),
            Bug::ForgetsTheHold | Bug::OldAgentReadsAHeldVolume | Bug::WaitsForEver => (3, 1, 1),
        };
        Self::serving(members, faults, orders, Some(bug))
    }

    fn clusters(&self) -> std::ops::Range<u8> {
        OLD..self.configs.len() as u8
    }

    fn config(&self, cluster: u8) -> Config {
        self.configs[usize::from(cluster)]
    }

    fn reach(&self, one: usize, other: usize) -> bool {
        one == other || ![Some(one), Some(other)].contains(&self.cut)
    }

    /// The seat that leads `cluster`, if that has a quorum within reach of `seat`.
    fn leader(&self, seat: usize, cluster: u8) -> Option<usize> {
        let voters = self.config(cluster).voters;
        let votes = |other: &usize| {
            let it = &self.seats[*other];
            it.running && it.volume.data == cluster && voters >> other & 1 == 1 && self.reach(seat, *other)
        };
        let together = (0..SEATS).filter(votes);
        together
            .clone()
            .next()
            .filter(|_| 2 * together.count() > voters.count_ones() as usize)
    }

    /// True if `cluster` can acknowledge a write.
    fn serves(&self, cluster: u8) -> bool {
        (0..SEATS).any(|seat| self.leader(seat, cluster).is_some())
    }

    /// Changes the voters of a cluster that serves.
    fn reconfigure(&mut self, cluster: u8, voters: u8) {
        let next = Config {
            voters,
            index: self.config(cluster).index + 1,
        };
        self.replicate(cluster, next);
        self.configs[usize::from(cluster)] = next;
    }

    fn replicate(&mut self, cluster: u8, config: Config) {
        for seat in 0..SEATS {
            let it = &self.seats[seat];
            if it.running && it.volume.data == cluster && self.leader(seat, cluster).is_some() {
                self.seats[seat].volume.config = config;
            }
        }
    }

    /// Lets members catch up, and checks invariant 1: only the recorded cluster acknowledges writes, or its predecessor
    /// once an administrator has abandoned it.
    fn settled(mut self) -> Result<Self, Broken> {
        let record = &self.record;
        let is_back = |cluster| record.abandoned == record.cluster && record.predecessors.last() == Some(&cluster);
        let serving: Vec<u8> = self.clusters().filter(|cluster| self.serves(*cluster)).collect();
        let allowed = serving
            .iter()
            .all(|cluster| *cluster == record.cluster || is_back(*cluster));
        ensure(allowed && serving.len() < 2, "a replaced cluster acknowledges writes")?;
        for cluster in serving {
            self.replicate(cluster, self.config(cluster));
        }
        self.simplify_plans();
        Ok(self)
    }

    /// The steps of the agents, the upload Job, `etcdutl`, and an administrator who abandons a successor without
    /// volumes.
    fn steps(&self, late: bool) -> impl Iterator<Item = Result<Self, Broken>> {
        let turns = (0..SEATS).filter_map(move |seat| self.turn(seat, true, late));
        let others = (0..SEATS).filter_map(|seat| self.joined(seat));
        let others = others.chain(
            [Self::uploaded, Self::prepared, Self::given_up]
                .into_iter()
                .filter_map(|step| step(self)),
        );
        turns.chain(others.map(Ok)).map(|next| next?.settled())
    }

    fn switches(&self) -> bool {
        self.record
            .progress
            .is_some_and(|it| it.state == RollbackState::Switching)
    }

    fn is_at_rest(&self) -> bool {
        let cluster = self.record.cluster;
        let rests = |seat: &Seat| {
            let volume = seat.volume;
            seat.running && volume.data == cluster && !volume.held && volume.staged == 0
        };
        self.record.claimed_by.is_none() && self.serves(cluster) && self.seats.iter().all(rests)
    }

    /// Whether too many volumes are lost for a quorum of the recorded cluster, or of its predecessor if it is
    /// abandoned.
    fn needs_recovery(&self) -> bool {
        let record = &self.record;
        let back = record
            .predecessors
            .last()
            .filter(|_| record.abandoned == record.cluster);
        let cluster = back.copied().unwrap_or(record.cluster);
        let voters = self.config(cluster).voters;
        let left = (0..SEATS).filter(|seat| voters >> seat & 1 == 1 && self.seats[*seat].volume.data == cluster);
        voters > 0 && 2 * left.count() <= voters.count_ones() as usize
    }

    /// Takes steps until none is left. Timeouts expire only when nothing else can happen.
    fn run(mut self, good: &Fingerprints, passed: &mut Vec<Self>) -> Option<Self> {
        for _ in 0..200 {
            if good.contains(&self) {
                return Some(self);
            }
            passed.push(self.clone());
            let next = self.steps(false).next().or_else(|| self.steps(true).next());
            match next {
                // The main search reports a broken invariant.
                Some(Err(_)) | None => return Some(self),
                Some(Ok(next)) => self = next,
            }
        }
        None
    }
}

impl SmallWorld for World {
    fn next(&self) -> Vec<Result<Self, Broken>> {
        let mut next: Vec<_> = self.steps(false).collect();
        for seat in (0..SEATS).filter(|seat| self.seats[*seat].plan.is_none()) {
            let late = self.switches().then(|| self.turn(seat, true, true)).flatten();
            next.extend(
                late.into_iter()
                    .chain(self.turn(seat, false, false))
                    .map(|it| it?.settled()),
            );
        }
        next.extend(self.after_faults().into_iter().chain(self.ordered()).map(Self::settled));
        next
    }

    /// A founder that is down stays down at first, so the others must end a switch without it. Then all seats must come
    /// to serve one cluster, and one more request must replace that.
    fn ends_well(&self, good: &mut Fingerprints) -> bool {
        let mut world = self.clone();
        (world.cut, world.faults, world.orders) = (None, 0, 0);
        for (number, seat) in world.seats.iter_mut().enumerate() {
            seat.outdated = false;
            seat.down &= number == FOUNDER;
        }
        let mut passed = vec![];
        for stage in 0..3 {
            let before = world.record.cluster;
            let Some(end) = world.run(good, &mut passed) else {
                return false;
            };
            world = end;
            if good.contains(&world) || world.needs_recovery() || world.steps(false).next().is_some() {
                break;
            }
            match stage {
                0 if world.switches() => return false,
                0 => world.seats[FOUNDER].down = false,
                _ if !world.is_at_rest() || (stage == 2 && world.record.cluster == before) => return false,
                _ => world.order(),
            }
        }
        good.extend(passed);
        true
    }
}
