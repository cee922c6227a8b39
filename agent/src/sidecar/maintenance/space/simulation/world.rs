//! Clients, faults and an administrator around the model, one second at a time, and the counts that the properties are about.

use std::fmt::Write as _;

use muster_api::values::version::MinorVersion;

use super::super::compaction::plan::{Compactor, Finding};
use super::super::defrag::plan::Defragmenter;
use super::super::defrag::step::{Activity, DefragStep};
use super::super::room::budget::Retention;
use super::etcd::Cluster;
use super::log::SMALL;

pub(super) const MB: u64 = 1_000_000;
pub(super) const MIB: u64 = 1 << 20;
pub(super) const GIB: u64 = 1 << 30;
/// The memory of an etcd without a log.
pub(super) const BASE_MEMORY: u64 = 40 * MB;

/// The cluster's spec.
#[derive(Debug, Clone, Copy)]
pub(super) struct Setup {
    pub(super) size: usize,
    pub(super) minor: MinorVersion,
    pub(super) quota: u64,
    pub(super) volume: u64,
    pub(super) memory: u64,
}

/// What clients do in each second. A refused write is tried again in the next one.
#[derive(Debug, Clone, Copy)]
pub(super) enum Load {
    Idle,
    /// The number of writes, and the size of each in bytes.
    Overwrites(u64, u64),
    NewKeys(u64, u64),
    /// A job that makes such overwrites for 10 s of every minute, with this many small writes a second between its runs.
    Bursts(u64, u64, u64),
    Deletions(u64),
    /// The lease of one key expires every 10 s.
    Expiries,
}

/// The state that an agent loses in a restart.
#[derive(Default)]
pub(super) struct Agent {
    pub(super) compactor: Option<Compactor>,
    pub(super) finding: Option<Finding>,
    pub(super) defragmenter: Defragmenter,
    pub(super) step: DefragStep,
    /// The second of the next decision about defragmentation, if its member leads.
    pub(super) next_turn: Option<u64>,
}

pub(super) struct World {
    pub(super) setup: Setup,
    pub(super) etcd: Cluster,
    pub(super) agents: Vec<Agent>,
    pub(super) has_agents: bool,
    pub(super) leader: usize,
    pub(super) activity: Activity,
    /// The second at which each member's defragmentation finishes.
    blocked: Vec<u64>,
    /// Whether a member has run out of disk space or memory.
    pub(super) has_crashed: bool,
    /// The current load, or the load at the time of the crash.
    pub(super) load: Load,
    /// The compactions in a row that have removed next to nothing, by the seconds of history that each has left.
    pub(super) vain_compactions: Vec<u64>,
    /// The defragmentations that have freed next to nothing.
    pub(super) vain_defragmentations: usize,
    /// The longest time for which a leader was blocked although another member could have led. Leases expire meanwhile.
    pub(super) leader_blocked: u64,
    /// The second since which the status has been false, and the longest such time.
    untrue: Option<u64>,
    pub(super) longest_untrue: u64,
    pub(super) story: String,
}

impl World {
    pub(super) fn new(setup: Setup) -> Self {
        Self {
            setup,
            etcd: Cluster::new(setup.size, setup.quota, Retention::of(&[], Some(setup.minor))),
            agents: (0..setup.size).map(|_| Agent::default()).collect(),
            has_agents: true,
            leader: 0,
            activity: Activity::default(),
            blocked: vec![0; setup.size],
            has_crashed: false,
            load: Load::Idle,
            vain_compactions: Vec::new(),
            vain_defragmentations: 0,
            leader_blocked: 0,
            untrue: None,
            longest_untrue: 0,
            story: format!("{setup:?}\n"),
        }
    }

    pub(super) fn say(&mut self, what: &str) {
        let (etcd, usage) = (&self.etcd, self.etcd.usage(self.leader));
        let [file, used, live, wal] = [usage.size, usage.used, etcd.live, etcd.log.on_disk()].map(|it| it / MB);
        let (second, alarm) = (etcd.second, if etcd.alarm { " NOSPACE" } else { "" });
        writeln!(
            self.story,
            "{second} s: file {file} used {used} live {live} WAL {wal}{alarm}: {what}"
        )
        .unwrap();
    }

    pub(super) fn run(&mut self, seconds: u64, load: Load) -> &mut Self {
        self.say(&format!("{load:?}"));
        if !self.has_crashed {
            self.load = load;
        }
        for _ in 0..seconds {
            self.etcd.second += 1;
            self.write(load);
            self.check_resources(0, 0, 0);
            if self.etcd.second.is_multiple_of(30) {
                self.etcd.log.purge();
            }
            for seat in 0..self.setup.size {
                if self.has_agents && self.responds(seat) {
                    self.run_agent(seat);
                }
            }
            if self.etcd.second.is_multiple_of(10) {
                self.check_status();
            }
        }
        self
    }

    /// Like `run`, but without the agents.
    pub(super) fn unattended(&mut self, seconds: u64, load: Load) -> &mut Self {
        let has_agents = std::mem::take(&mut self.has_agents);
        self.run(seconds, load).has_agents = has_agents;
        self
    }

    fn write(&mut self, load: Load) {
        let mut seats = (0..self.setup.size).map(|seat| (seat + self.etcd.second as usize) % self.setup.size);
        let Some(via) = seats.find(|seat| self.responds(*seat)) else {
            return;
        };
        match load {
            Load::Overwrites(count, bytes) => _ = (0..count).all(|_| self.etcd.put(via, bytes, false)),
            Load::NewKeys(count, bytes) => _ = (0..count).all(|_| self.etcd.put(via, bytes, true)),
            Load::Bursts(count, bytes, _) if self.etcd.second % 60 < 10 => self.write(Load::Overwrites(count, bytes)),
            Load::Bursts(.., small) => self.write(Load::Overwrites(small, SMALL)),
            Load::Deletions(count) => (0..count).for_each(|_| self.etcd.delete()),
            Load::Expiries if self.etcd.second.is_multiple_of(10) => {
                self.etcd.keys.push(SMALL);
                self.etcd.live += SMALL;
                self.etcd.delete();
            }
            Load::Expiries | Load::Idle => {}
        }
    }

    pub(super) fn responds(&self, seat: usize) -> bool {
        !self.etcd.members[seat].is_down && self.blocked[seat] <= self.etcd.second
    }

    pub(super) fn free(&self, seat: usize) -> Option<u64> {
        (self.setup.volume).checked_sub(self.etcd.log.on_disk() + self.etcd.members[seat].size)
    }

    /// A member may restart at any moment, so what it would replay has to fit too.
    fn check_resources(&mut self, seat: usize, more_disk: u64, more_memory: u64) {
        let memory = BASE_MEMORY + (self.etcd.log.in_memory + more_memory).max(self.etcd.log.replayed);
        let lacks_disk = self.free(seat) < Some(more_disk) || (0..self.setup.size).any(|it| self.free(it).is_none());
        if !self.has_crashed && (lacks_disk || memory > self.setup.memory) {
            self.has_crashed = true;
            self.say(&format!("CRASH with {} MB of memory", memory / MB));
        }
    }

    fn check_status(&mut self) {
        let (message, etcd) = (self.message(), &self.etcd);
        let live = || etcd.live_pages(self.leader) * 100 / etcd.quota;
        let is_untrue = (message.contains("more than half of the space quota") && live() < 50)
            || (message.contains("so live data fills") && live() < 89)
            || (message.contains("At least 5 minutes") && etcd.second - etcd.oldest < 300)
            || (message.contains("The history is compacted")
                && etcd.data() > etcd.live_pages(self.leader) + etcd.quota / 50);
        let second = etcd.second;
        if is_untrue && self.untrue.is_none() {
            self.say(&format!("UNTRUE: {message}"));
        }
        self.untrue = self.untrue.or(Some(second)).filter(|_| is_untrue);
        self.longest_untrue = self.longest_untrue.max(second - self.untrue.unwrap_or(second));
    }

    pub(super) fn compact(&mut self, revision: u64) {
        let removed = self.etcd.compact(revision);
        self.etcd.commit(self.leader);
        let kept = self.etcd.second - self.etcd.oldest;
        if removed < self.etcd.quota / 1_000 {
            self.vain_compactions.push(kept)
        } else {
            self.vain_compactions.clear()
        }
        self.say(&format!("a compaction removes {} MB, and keeps {kept} s", removed / MB));
    }

    pub(super) fn defragment(&mut self, seat: usize, end: u64) {
        assert_eq!(self.activity.comes_first, None, "{}", self.story);
        self.check_resources(seat, self.etcd.data(), self.etcd.copy_memory());
        let freed = self.etcd.members[seat].size.saturating_sub(self.etcd.data());
        self.vain_defragmentations += usize::from(freed < self.etcd.quota / 50);
        if seat == self.leader && self.setup.size > 1 {
            self.leader_blocked = self.leader_blocked.max(end - self.etcd.second);
        }
        self.etcd.defragment(seat);
        self.blocked[seat] = end;
        self.say(&format!("db-{seat} is defragmented"));
    }

    pub(super) fn elect(&mut self) {
        let mut seats = (1..=self.setup.size).map(|step| (self.leader + step) % self.setup.size);
        self.leader = seats.find(|seat| !self.etcd.members[*seat].is_down).unwrap();
        self.say(&format!("db-{} leads", self.leader));
    }

    /// Restarts a pod, or takes it down until the next call.
    pub(super) fn restart(&mut self, seat: usize, stays_down: bool) {
        self.say(&format!("db-{seat} restarts; stays down: {stays_down}"));
        self.agents[seat] = Agent::default();
        (self.etcd.members[seat].is_down, self.etcd.members[seat].removed) = (stays_down, 0);
        self.etcd.commit(seat);
        if self.leader == seat {
            self.elect();
        }
    }

    /// Applies the flags and sizes that `advice` names. Returns false if it names none.
    pub(super) fn follow(&mut self, advice: &str) -> bool {
        self.say(&format!("the administrator follows: {advice}"));
        let size = |words: &str| Some(advice.split_once(words)?.1.split_once("Gi")?.0.parse::<u64>().ok()? * GIB);
        let [volume, limit, more] = ["spec.storage.size by ", "memory limit to ", "memory limit by "].map(size);
        let flags = Vec::from_iter(
            advice
                .split(' ')
                .filter(|word| word.starts_with("--"))
                .map(str::to_owned),
        );
        self.setup.volume += volume.unwrap_or(0);
        self.setup.memory = limit.unwrap_or(self.setup.memory) + more.unwrap_or(0);
        if !flags.is_empty() {
            self.etcd.log.retention = Retention::of(&flags, Some(self.setup.minor));
            // Each member that starts publishes its URLs, and etcd then takes the snapshot that is due.
            self.etcd.log.append(SMALL, self.etcd.second);
        }
        let rolls = !flags.is_empty() || limit.or(more).is_some();
        (0..self.setup.size)
            .filter(|_| rolls)
            .for_each(|seat| self.restart(seat, false));
        rolls || volume.is_some()
    }
}
