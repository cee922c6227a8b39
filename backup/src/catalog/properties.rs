//! Property tests over random histories of a cluster and its archiver, compared with the truth.

use std::collections::BTreeMap;

use k8s_openapi::jiff::SignedDuration;
use muster_api::values::restore_target::RestoreTarget;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::History;
use crate::formats::segment::samples::{INSTANCE, at, base, name, revision, snapshot, timeline};
use crate::formats::segment::{Mark, Revision, Segment, SegmentName, TimelineId};

const SEEDS: u64 = 60;

#[derive(Default)]
struct Life {
    history: History,
    content: BTreeMap<SegmentName, Segment>,
    /// The timeline and the revision of each second.
    truth: BTreeMap<i64, (TimelineId, i64)>,
    /// The timeline of each snapshot, by key.
    origin: BTreeMap<String, TimelineId>,
}

impl Life {
    /// Steps of ten seconds, with outages, gaps, rollbacks of the volumes, and lost and repeated segments.
    fn new(seed: u64) -> Self {
        let (mut life, mut random) = (Self::default(), StdRng::seed_from_u64(seed));
        let (mut id, mut current, mut stored, mut was_down) = (timeline(0), 1, 1, false);
        for start in (0..400).step_by(10) {
            let event = random.random_range(0..20);
            if event == 0 {
                (id, current) = (timeline(start), random.random_range(1..=current));
            }
            if event <= 1 || start == 0 {
                stored = current;
                life.save(base(id, current, start), id);
            }
            let late = (stored + 1..=current).map(|number| Revision {
                catch_up: true,
                ..revision(number, start)
            });
            let mut segment = Segment {
                after: stored,
                revisions: late.collect(),
                ..Segment::default()
            };
            let (busy, is_down) = (
                random.random_bool(0.7),
                random.random_bool(if was_down { 0.5 } else { 0.1 }),
            );
            for second in start..start + 10 {
                if busy && second > start && random.random_bool(0.5) {
                    current += 1;
                    segment.revisions.push(revision(current, second));
                }
                life.truth.insert(second, (id, current));
                if second > start && random.random_bool(0.03) {
                    life.save(snapshot(current, second), id);
                }
            }
            was_down = is_down;
            if !is_down {
                stored = current;
                life.store(id, segment, start + 9, &mut random);
            }
        }
        life.history.segments = life.content.keys().copied().collect();
        life
    }

    fn save(&mut self, snapshot: muster_api::protocol::backup_result::SavedSnapshot, id: TimelineId) {
        self.origin.insert(snapshot.key.clone(), id);
        self.history.snapshots.push(snapshot);
    }

    fn store(&mut self, id: TimelineId, mut segment: Segment, time: i64, random: &mut StdRng) {
        if random.random_bool(0.2) && segment.revisions.len() > 1 {
            let mut part = segment.clone();
            part.revisions.pop();
            self.content.insert(name(id, &part), part);
        }
        segment.marks = vec![Mark {
            time: at(time),
            revision: segment.last(),
        }];
        // Losing an idle marker after a gap would lose the only evidence of that gap.
        if random.random_bool(0.95) || segment.revisions.is_empty() {
            self.content.insert(name(id, &segment), segment);
        }
    }

    fn revision_at(&self, history: &History, second: i64) -> Option<(TimelineId, i64)> {
        let (timeline, _) = history.found(RestoreTarget::Time(at(second)), None).ok()?;
        let mut search = history.search_time(&timeline, at(second)).ok()?;
        loop {
            let name = search.next().ok()?;
            if let Some(revision) = search.take(&self.content[&name]) {
                let plan = history.plan(&timeline, revision, None);
                return plan.ok().map(|plan| (plan.timeline, plan.revision));
            }
        }
    }
}

#[test]
fn the_catalog_shows_exactly_what_a_plan_reaches_from_its_own_history() {
    for seed in 0..SEEDS {
        let life = Life::new(seed);
        for timeline in life.history.catalog().timelines {
            for revision in (0..200).step_by(3) {
                let has = |span: &super::Span| (span.first.revision..=span.last.revision).contains(&revision);
                let plan = life.history.plan_revision(revision, Some(&timeline.id));
                assert_eq!(plan.is_ok(), timeline.ranges.iter().any(has), "seed {seed}: {revision}");
                let Ok(plan) = plan else {
                    let is_inside = timeline.ranges.first().is_some_and(|it| it.first.revision <= revision)
                        && timeline.end().is_some_and(|end| revision <= end.revision);
                    assert!(!is_inside || timeline.gaps.iter().any(has), "seed {seed}: {revision}");
                    continue;
                };
                assert!(!plan.bases.is_empty());
                for base in &plan.bases {
                    assert_eq!(life.origin[&base.key], plan.timeline, "seed {seed}: {}", base.key);
                    let mut reached = base.revision;
                    for segment in plan.segments_for(base) {
                        assert!(
                            segment.timeline == plan.timeline && segment.after <= reached,
                            "seed {seed}"
                        );
                        reached = reached.max(segment.last);
                    }
                    assert!((base.revision..=reached).contains(&revision), "seed {seed}: {revision}");
                }
            }
        }
    }
}

#[test]
fn a_time_gives_the_true_revision_or_none() {
    let mut answered = 0;
    for seed in 0..SEEDS {
        let life = Life::new(seed);
        for (&second, truth) in life.truth.iter().step_by(3) {
            if let Some(found) = life.revision_at(&life.history, second) {
                assert_eq!(found, *truth, "seed {seed}: second {second}");
                answered += 1;
            }
        }
    }
    assert!(answered > SEEDS * 400 / 3 / 2, "{answered}");
}

#[test]
#[ignore = "make long-tests: a slow search"]
fn pruning_keeps_every_time_of_the_window() {
    let mut pruned = 0;
    for seed in 0..SEEDS {
        let life = Life::new(seed);
        let expired = life
            .history
            .expired_for(INSTANCE, SignedDuration::from_secs(100), at(400));
        let mut left = life.history.clone();
        left.segments.retain(|name| !expired.segments.contains(name));
        left.snapshots.retain(|snapshot| !expired.bases.contains(snapshot));
        // As if retention kept nothing else.
        let needed: Vec<_> = left.needed_bases().into_iter().map(str::to_owned).collect();
        left.snapshots
            .retain(|it| needed.contains(&it.key) || TimelineId::of_base(it).is_some());
        for second in 300..400 {
            let before = life.revision_at(&life.history, second);
            assert_eq!(life.revision_at(&left, second), before, "seed {seed}: second {second}");
        }
        pruned += expired.segments.len() as u64;
    }
    assert!(pruned > SEEDS * 20, "{pruned}");
}

#[test]
fn an_outline_gives_the_same_catalog_and_retention_and_expires_no_more() {
    let mut joined = 0;
    for seed in 0..5 * SEEDS {
        let (mut full, mut random) = (Life::new(seed).history, StdRng::seed_from_u64(seed));
        full.snapshots.retain(|_| random.random_bool(0.4));
        // As a copy of the cluster may take them, with revisions that the archiver had not seen.
        let strays = (0..3).map(|_| snapshot(random.random_range(0..100), random.random_range(0..400)));
        full.snapshots.extend(strays);
        let outline = full.outlined([3, 7, 1000][seed as usize % 3]);
        assert_eq!(outline.catalog(), full.catalog(), "seed {seed}");
        assert_eq!(outline.needed_bases(), full.needed_bases(), "seed {seed}");
        let [rough, exact] =
            [&outline, &full].map(|it| it.expired_for(INSTANCE, SignedDuration::from_secs(100), at(400)));
        assert_eq!(rough.bases, exact.bases, "seed {seed}");
        let mut real = rough.segments.iter().filter(|name| full.segments.contains(name));
        assert!(real.all(|name| exact.segments.contains(name)), "seed {seed}");
        joined += (full.segments.len() - outline.segments.len()) as u64;
    }
    assert!(joined > 5 * SEEDS * 5, "{joined}");
}
