//! Runs workloads against a model of etcd's database, one second at a time. `UPDATE_GOLDEN=1 cargo test -p muster-agent
//! --lib compaction` rewrites the files in `golden/`.

use std::collections::VecDeque;
use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use muster_membership::Time;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::super::defrag::step::DefragStep;
use super::super::message::explain;
use super::plan::{Compactor, Finding, MINIMUM, Survey};
use crate::etcd::DatabaseUsage;

const MB: u64 = 1_000_000;
const QUOTA: u64 = 1_000 * MB;

/// What happens in each second of a period.
#[derive(Debug, Clone, Copy, Default)]
struct Load {
    /// Bytes written, in `revisions` revisions.
    bytes: u64,
    revisions: u64,
    /// Whether they go to new keys.
    new_keys: bool,
    snapshot: bool,
    slow_watcher: bool,
}

fn overwrites(bytes: u64) -> Load {
    Load {
        bytes,
        revisions: 10,
        ..Load::default()
    }
}

/// A member and its agent.
#[derive(Default)]
struct World {
    second: u64,
    live: u64,
    /// The revision, second and bytes of each overwrite since the last compaction.
    history: VecDeque<(u64, u64, u64)>,
    history_bytes: u64,
    compacted: u64,
    /// Freed bytes that a snapshot still holds, or that etcd has yet to count.
    pending: u64,
    usage: DatabaseUsage,
    compactor: Option<Compactor>,
    /// For each compaction, the age of the newest revision that it made unreadable.
    cuts: Vec<u64>,
    finding: Option<Finding>,
    log: String,
}

impl World {
    fn with_live(live: u64) -> Self {
        let usage = DatabaseUsage {
            size: live,
            used: live,
            quota: Some(QUOTA),
            revision: 1,
            ..DatabaseUsage::default()
        };
        Self {
            live,
            usage,
            ..Self::default()
        }
    }

    fn write(&mut self, load: Load) {
        self.second += 1;
        if load.revisions == 0 || self.usage.full {
            return;
        }
        for _ in 0..load.revisions {
            let bytes = load.bytes / load.revisions;
            let (live, history) = if load.new_keys { (bytes, 0) } else { (0, bytes) };
            self.usage.revision += 1;
            self.live += live;
            self.history_bytes += history;
            self.history.push_back((self.usage.revision, self.second, history));
        }
        self.pending = if load.snapshot { self.pending } else { 0 };
        self.usage.used = self.live + self.history_bytes + self.pending;
        self.usage.size = self.usage.size.max(self.usage.used);
        self.usage.full = self.usage.size >= QUOTA;
    }

    fn compact(&mut self, revision: u64) {
        assert!(self.compacted < revision && revision <= self.usage.revision);
        self.compacted = revision;
        let mut written = 0;
        while let Some((_, second, bytes)) = self.history.pop_front_if(|(it, ..)| *it <= revision) {
            self.history_bytes -= bytes;
            self.pending += bytes;
            written = second;
        }
        self.cuts.push(self.second - written);
    }

    fn say(&mut self, what: &str) {
        let (size, used) = (self.usage.size / MB, self.usage.used / MB);
        writeln!(
            self.log,
            "{:>5} s  file {size:>4} MB  in use {used:>4} MB  {what}",
            self.second
        )
        .unwrap();
    }

    fn run(&mut self, what: &str, seconds: u64, load: Load) -> &mut Self {
        self.say(&format!("# {what}"));
        for _ in 0..seconds {
            self.write(load);
            self.decide(load);
        }
        self
    }

    fn decide(&mut self, load: Load) {
        let now = Time(self.second * 1_000);
        let mut compactor = self.compactor.take().unwrap_or_else(|| Compactor::new(self.usage, now));
        let survey = Survey {
            compacted: self.compacted,
            busy: load.snapshot,
            slow_watchers: load.slow_watcher,
            ..Survey::default()
        };
        let is_due = compactor.observe(self.usage, now);
        if let Some(revision) = is_due.then(|| compactor.decide(survey)).flatten() {
            self.compact(revision);
            compactor.compacted(revision, now);
            self.say(&format!("compacts all but the last {} s", self.cuts.last().unwrap()));
        }
        if std::mem::replace(&mut self.finding, compactor.report(true)) != self.finding {
            self.say(&format!("reports {:?}", self.finding));
        }
        self.compactor = Some(compactor);
    }

    /// Writes without an agent, which then starts.
    fn unattended(&mut self, seconds: u64, load: Load) -> &mut Self {
        (0..seconds).for_each(|_| self.write(load));
        self.compactor = None;
        self
    }

    fn matches(&mut self, name: &str) {
        self.say("# the end");
        golden(name, &self.log);
    }
}

fn golden(name: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("src/sidecar/maintenance/space/compaction/golden")
        .join(format!("{name}.txt"));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, text).unwrap();
    }
    assert_eq!(text, std::fs::read_to_string(path).unwrap(), "{name} has changed");
}

#[test]
fn slow_overwrites_keep_as_much_history_as_fits() {
    World::with_live(0)
        .run("overwrites of 0.3 MB/s", 2_700, overwrites(300_000))
        .run("no writes", 4_000, Load::default())
        .matches("slow");
}

#[test]
fn the_reported_age_of_a_long_history_is_close_to_the_true_one() {
    let mut world = World::with_live(0);
    world.run("overwrites of 0.1 MB/s", 5_600, overwrites(100_000));
    let reported = world.compactor.unwrap().last().unwrap().kept.as_secs();
    assert_eq!(world.cuts, [4_491]);
    assert!((4_300..=4_491).contains(&reported), "{reported}");
}

#[test]
fn fast_overwrites_continue_through_a_snapshot_and_a_slow_watcher() {
    let fast = overwrites(QUOTA / 60);
    let (snapshot, slow_watcher) = (true, true);
    World::with_live(0)
        .run("overwrites that fill the quota every minute", 50, fast)
        .run("a watcher falls behind", 8, Load { slow_watcher, ..fast })
        .run("it has caught up", 10, fast)
        .run("it falls behind for good", 30, Load { slow_watcher, ..fast })
        .run("it is gone", 5, fast)
        .run("a snapshot", 12, Load { snapshot, ..fast })
        .run("it has ended", 10, fast)
        .matches("fast");
}

#[test]
fn a_slow_watcher_delays_a_compaction_for_a_bounded_time() {
    let load = overwrites(MB);
    let slow_watcher = true;
    World::with_live(0)
        .run(
            "overwrites of 1 MB/s, and a slow watcher",
            700,
            Load { slow_watcher, ..load },
        )
        .matches("watcher");
}

#[test]
fn live_data_is_reported_before_the_quota_and_the_minimum_is_kept() {
    let (load, new_keys) = (overwrites(500_000), true);
    World::with_live(0)
        .run("new keys at 0.5 MB/s", 1_650, Load { new_keys, ..load })
        .run("overwrites of 10 kB/s", 3_000, overwrites(10_000))
        .matches("live");
}

#[test]
fn a_new_agent_keeps_the_history_that_it_has_not_seen_for_the_minimum() {
    let load = overwrites(100_000);
    World::with_live(100 * MB)
        .unattended(6_000, load)
        .run("the agent starts; overwrites of 0.1 MB/s", 400, load)
        .matches("restart");
}

#[test]
fn a_full_database_loses_its_history_once_watchers_have_had_their_time() {
    let idle = Load::default();
    let slow_watcher = true;
    World::with_live(0)
        .unattended(200, overwrites(10 * MB))
        .run(
            "the agent starts; a watcher is slow",
            200,
            Load { slow_watcher, ..idle },
        )
        .matches("full");
}

#[test]
fn each_finding_names_the_next_step() {
    let idle = || Some(DefragStep::Idle);
    let cases = [
        (Finding::Shortened, idle(), None),
        (Finding::BelowMinimum, idle(), None),
        (Finding::NoRoom, idle(), Some("SHORTAGE")),
        (Finding::LiveData, idle(), None),
        (Finding::LittleFreed, idle(), None),
        (Finding::FreeSpace, idle(), None),
        (Finding::Full, idle(), None),
        (Finding::FullWithoutHistory, idle(), None),
        (Finding::FullWithoutHistory, Some(DefragStep::Futile), None),
        (Finding::FullWithoutHistory, Some(DefragStep::Futile), Some("SHORTAGE")),
        (Finding::FullWithoutHistory, Some(DefragStep::Wait("WHY".into())), None),
        (Finding::FullWithoutHistory, None, None),
        (Finding::FullWithoutHistory, None, Some("SHORTAGE")),
    ];
    let lines =
        cases.map(|(finding, defrag, shortage)| explain(finding, defrag.as_ref(), shortage, "db -n prod") + "\n");
    golden("messages", &lines.concat());
}

/// Periods of random load below `most` bytes a second, with restarts of the agent and slow watchers.
fn random(seed: u64, most: u64) -> World {
    let mut random = StdRng::seed_from_u64(seed);
    let mut world = World::with_live(random.random_range(0..QUOTA / 2));
    for _ in 0..12 {
        let load = Load {
            bytes: most >> random.random_range(0..6),
            revisions: [0, 1, 3, 40][random.random_range(0..4)],
            slow_watcher: random.random_bool(0.3),
            ..Load::default()
        };
        if random.random_bool(0.2) {
            world.compactor = None;
        }
        world.run(&format!("{load:?}"), random.random_range(1..900), load);
    }
    world
}

#[test]
fn history_never_fills_the_database() {
    for seed in 0..20 {
        let world = random(seed, QUOTA / 40);
        assert!(!world.usage.full, "seed {seed}:\n{}", world.log);
    }
}

#[test]
fn the_minimum_is_kept_wherever_it_fits() {
    let mut compactions = 0;
    for seed in 0..20 {
        let world = random(seed, QUOTA / 2_000);
        let is_kept = world.cuts.iter().all(|age| Duration::from_secs(*age) >= MINIMUM);
        assert!(is_kept, "seed {seed}:\n{}", world.log);
        compactions += world.cuts.len();
    }
    assert!(compactions > 20, "{compactions}");
}
