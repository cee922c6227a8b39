//! The true history of a cluster name: its clusters and schedules, and what they write to a store. Only deletions are
//! decided by product code.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_api::HexId;
use muster_api::protocol::backup_result::SavedSnapshot;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use crate::catalog::{History, Promise, Pruner, retention};
use crate::cli::Keep;
use crate::formats::segment::samples::{at, snapshot};
use crate::formats::segment::{SegmentName, TimelineId};

/// Seconds of a step.
pub(super) const STEP: i64 = 6 * 3600;

/// An encryption key; 0 for none.
pub(super) type Key = u32;

/// An etcd cluster. Its ID is its index in [`World::clusters`].
pub(super) struct Cluster {
    instance: String,
    /// Itself, and those whose data it has had.
    pub(super) lineage: Vec<HexId>,
    pub(super) first: i64,
    pub(super) last: i64,
    pub(super) since: i64,
}

struct Schedule {
    name: &'static str,
    window: i64,
    key: Key,
    is_running: bool,
}

/// A point that a schedule has promised until `expires`, given its key and the etcd version of that time.
pub(super) struct Promised {
    pub(super) timeline: TimelineId,
    pub(super) revision: i64,
    pub(super) time: i64,
    pub(super) expires: i64,
    pub(super) key: Key,
    pub(super) version: &'static str,
}

pub(super) struct World {
    pub(super) random: StdRng,
    pub(super) now: i64,
    pub(super) store: History,
    pub(super) clusters: Vec<Cluster>,
    pub(super) promised: Vec<Promised>,
    /// The encryption key of each snapshot.
    pub(super) keys: BTreeMap<String, Key>,
    /// The last snapshot of each schedule and cluster, which retention promises.
    pub(super) kept: BTreeMap<(&'static str, HexId), String>,
    pub(super) deleted: usize,
    schedules: Vec<Schedule>,
    version: &'static str,
    /// The current cluster's timeline for each key, and when its last segment ends. `None` if it needs a base.
    timelines: BTreeMap<Key, (TimelineId, Option<i64>)>,
    template: SavedSnapshot,
}

impl World {
    pub(super) fn new(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let schedules = ["a", "b", "c"].into_iter().take(random.random_range(1..=3));
        let schedules = schedules.map(|name| Schedule {
            name,
            window: STEP * random.random_range(1..8),
            key: random.random_range(0..3),
            is_running: true,
        });
        let mut world = Self {
            schedules: schedules.collect(),
            random,
            now: 0,
            store: History::default(),
            clusters: vec![],
            promised: vec![],
            keys: BTreeMap::new(),
            kept: BTreeMap::new(),
            deleted: 0,
            version: "3.6.1",
            timelines: BTreeMap::new(),
            template: snapshot(0, 0),
        };
        world.begin(true, None);
        world
    }

    pub(super) fn present(&self) -> &Cluster {
        self.clusters.last().unwrap()
    }

    /// A new cluster: under a new `EtcdCluster` or not, and empty or with another's data.
    fn begin(&mut self, is_new: bool, from: Option<Vec<HexId>>) {
        let id = self.clusters.len();
        // Either scale of revisions, but never a lower one after a higher one.
        let highest = self.clusters.iter().map(|it| it.last).max().unwrap_or(0);
        let scale = 10_i64.pow(self.random.random_range(12..=15));
        let first = from.as_ref().map_or(1, |_| scale.max(highest + 2_000_000_000));
        self.clusters.push(Cluster {
            instance: if is_new {
                id.to_string()
            } else {
                self.present().instance.clone()
            },
            lineage: [vec![HexId(id as u64)], from.unwrap_or_default()].concat(),
            first,
            last: first,
            since: self.now,
        });
        self.timelines.clear();
    }

    fn event(&mut self) {
        let (schedule, any) = (
            self.random.random_range(0..self.schedules.len()),
            self.random.random_range(0..usize::MAX),
        );
        match self.random.random_range(0..24) {
            0 => self.begin(true, None),
            1 => self.begin(false, None),
            2 => self.begin(true, Some(vec![HexId((any % self.clusters.len()) as u64)])),
            3 | 4 => self.begin(false, Some(self.present().lineage.clone())),
            5 | 6 => {
                self.version = if self.version == "3.6.1" { "3.5.1" } else { "3.6.1" };
                self.timelines.values_mut().for_each(|it| it.1 = None);
            }
            7 => self.schedules[schedule].key = self.random.random_range(3..u32::MAX),
            8 | 9 => self.schedules[schedule].is_running ^= true,
            10 if !self.store.snapshots.is_empty() => {
                let lost = self.store.snapshots.remove(any % self.store.snapshots.len());
                self.kept.retain(|_, key| *key != lost.key);
                self.lose(lost.cluster_id);
            }
            11 if !self.store.segments.is_empty() => {
                let lost = self.store.segments.remove(any % self.store.segments.len());
                self.lose(lost.timeline.cluster_id);
            }
            12 => _ = self.save(None, 0, self.now),
            _ => {}
        }
    }

    fn lose(&mut self, id: HexId) {
        self.promised.retain(|it| it.timeline.cluster_id != id);
        self.timelines.values_mut().for_each(|it| it.1 = None);
    }

    fn save(&mut self, schedule: Option<String>, key: Key, time: i64) -> SavedSnapshot {
        let saved = SavedSnapshot {
            key: format!("{time:09}"),
            taken_at: format!("{:.0}", at(time)),
            revision: self.present().last,
            cluster_id: self.present().lineage[0],
            etcd_version: self.version.to_owned(),
            encrypted: key != 0,
            instance: Some(self.present().instance.clone()),
            schedule,
            ..self.template.clone()
        };
        self.keys.insert(saved.key.clone(), key);
        self.store.snapshots.push(saved.clone());
        saved
    }

    /// An event, bases, writes, snapshots, segments, retention and pruning. The writes after the segments may be lost.
    pub(super) fn step(&mut self) {
        self.event();
        let running: Vec<_> = (0..self.schedules.len())
            .filter(|at| self.schedules[*at].is_running)
            .collect();
        let (start, after, instance) = (self.now, self.present().last, self.present().instance.clone());
        for (offset, &at) in (10..).zip(&running) {
            self.follow(self.schedules[at].key, start + offset);
        }
        self.write();
        let mut new = vec![];
        for (offset, &at) in (100..).zip(&running) {
            if self.random.random_bool(0.4) {
                let Schedule { name, key, .. } = self.schedules[at];
                new.push(self.save(Some(name.to_owned()), key, start + offset));
                self.kept
                    .insert((name, self.present().lineage[0]), format!("{:09}", start + offset));
            }
        }
        self.now += STEP;
        for &at in &running {
            self.archive(at, after, start);
        }
        let before = self.store.snapshots.len() + self.store.segments.len();
        for new in new {
            let keep = Keep {
                last: Some(1),
                ..Keep::default()
            };
            let gone = retention::deletable(&self.store.outlined(5), &new, keep, at(self.now));
            self.store
                .snapshots
                .retain(|it| gone.iter().all(|gone| gone.key != it.key));
        }
        for &at in &running {
            self.prune(at, &instance);
        }
        self.deleted += before - self.store.snapshots.len() - self.store.segments.len();
    }

    pub(super) fn write(&mut self) {
        self.clusters.last_mut().unwrap().last += self.random.random_range(0..4);
    }

    /// Starts a timeline or takes a base, if needed. Archivers with the same key share a timeline.
    fn follow(&mut self, key: Key, time: i64) {
        let new = TimelineId::new(at(time), self.present().lineage[0], Some(&self.present().instance));
        let (timeline, stored) = *self.timelines.entry(key).or_insert((new, None));
        if stored != Some(self.now) {
            self.save(Some(timeline.base_schedule()), key, time);
            self.timelines.insert(key, (timeline, Some(self.now)));
        }
    }

    fn archive(&mut self, schedule: usize, after: i64, start: i64) {
        let Schedule { key, window, .. } = self.schedules[schedule];
        let (timeline, last, time) = (self.timelines[&key].0, self.present().last, self.now - 10);
        let name = SegmentName {
            timeline,
            after,
            last,
            from: at(start + 20),
            to: at(time),
            catch_up: false,
            size: 1,
            checksum: 1,
        };
        if let Err(place) = self.store.segments.binary_search(&name) {
            self.store.segments.insert(place, name);
        }
        self.timelines.insert(key, (timeline, Some(self.now)));
        self.promised.push(Promised {
            timeline,
            revision: last,
            time,
            expires: time + window,
            key,
            version: self.version,
        });
        let promise = self.promise(schedule);
        if !self.store.promises.contains(&promise) {
            self.store.promises.push(promise);
        }
    }

    fn promise(&self, schedule: usize) -> Promise {
        let Schedule { name, window, .. } = self.schedules[schedule];
        Promise::new(
            Some(&self.present().instance),
            Some(name),
            Duration::from_secs(window.unsigned_abs()),
        )
    }

    fn prune(&mut self, schedule: usize, instance: &str) {
        let pruner = Pruner {
            instance: Some(instance),
            promise: &self.promise(schedule),
            timeline: Some(self.timelines[&self.schedules[schedule].key].0),
        };
        let gone = self.store.expired(pruner, at(self.now));
        self.store.segments.retain(|it| !gone.segments.contains(it));
        self.store
            .snapshots
            .retain(|it| gone.bases.iter().all(|gone| gone.key != it.key));
    }
}
