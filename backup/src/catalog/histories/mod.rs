//! Generates thousands of random histories of one cluster name, and compares the catalog's answers with the truth.

mod world;

use muster_api::HexId;
use muster_api::catalog::{Catalog, Found, Lineage, Scope};
use muster_api::values::restore_target::RestoreTarget;
use rand::RngExt as _;

use crate::formats::segment::samples::at;
use world::{Promised, World};

const SEEDS: u64 = 2000;

/// The worlds after 2 to 15 steps, with writes that no archiver has stored yet.
fn worlds() -> impl Iterator<Item = (u64, World)> {
    (0..SEEDS).map(|seed| {
        let mut world = World::new(seed);
        (0..2 + seed % 14).for_each(|_| world.step());
        world.write();
        (seed, world)
    })
}

#[test]
#[ignore = "make long-tests: a slow search"]
fn what_a_schedule_promises_stays_restorable_with_its_key_and_version() {
    let (mut checked, mut deleted) = (0, 0);
    for (seed, world) in worlds() {
        // The oldest points are those that pruning comes closest to.
        for point in world.promised.iter().filter(|it| it.expires >= world.now).take(4) {
            let id = point.timeline.to_string();
            let plan = world.store.plan(&id, point.revision, Some(at(point.time)));
            let plan = plan.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
            assert!(
                plan.bases.iter().all(|it| it.cluster_id == point.timeline.cluster_id),
                "seed {seed}"
            );
            let mut readable = plan.bases.iter().filter(|it| it.etcd_version.as_str() <= point.version);
            let base = readable.find(|it| [0, point.key].contains(&world.keys[&it.key]));
            let base = base.unwrap_or_else(|| panic!("seed {seed}: no usable base for {}", point.revision));
            let reached = plan.segments_for(base).iter().try_fold(base.revision, |reached, it| {
                (it.timeline == point.timeline && it.after <= reached).then_some(reached.max(it.last))
            });
            assert!(
                base.revision <= point.revision && reached >= Some(point.revision),
                "seed {seed}"
            );
            checked += 1;
        }
        for key in world.kept.values() {
            assert!(
                world.store.snapshots.iter().any(|it| it.key == *key),
                "seed {seed}: {key}"
            );
        }
        deleted += world.deleted as u64;
    }
    assert!(
        checked > 2 * SEEDS && deleted > SEEDS,
        "{checked} points, {deleted} deletions"
    );
}

/// The clusters of which the store has anything, the oldest first, with the highest revision that it shows of each.
fn visible(world: &World) -> Vec<(HexId, i64)> {
    let snapshots = world.store.snapshots.iter().map(|it| (it.cluster_id, it.revision));
    let mut all: Vec<_> = snapshots
        .chain(world.store.segments.iter().map(|it| (it.timeline.cluster_id, it.last)))
        .collect();
    all.sort_by_key(|&(id, revision)| (id, -revision));
    all.dedup_by_key(|it| it.0);
    all
}

fn owner(found: Found<'_>) -> HexId {
    match found {
        Found::Range(timeline, _) => timeline.cluster_id,
        Found::Snapshot(snapshot) => snapshot.cluster_id,
    }
}

/// Checks a revision and a time of the past, for a restore and for a rollback. Returns the number of answers.
fn check_points(seed: u64, world: &mut World, catalog: &Catalog) -> u64 {
    let cluster = &world.clusters[world.random.random_range(0..world.clusters.len())];
    let (revision, time) = (
        world.random.random_range(cluster.first..=cluster.last),
        world.random.random_range(0..world.now),
    );
    let (lineage, visible, mut answers) = (Lineage(world.present().lineage.clone()), visible(world), 0);
    for scope in [Scope::Name, Scope::Cluster(&lineage)] {
        // Only a rollback knows about a cluster that left nothing in the store.
        let is_meant = |id: HexId| match scope {
            Scope::Name => visible.iter().any(|it| it.0 == id),
            _ => lineage.0.contains(&id),
        };
        let with_it = world
            .clusters
            .iter()
            .filter(|it| (it.first..=it.last).contains(&revision));
        let by_revision = with_it.map(|it| it.lineage[0]).rfind(|id| is_meant(*id));
        let by_time = world
            .clusters
            .iter()
            .rfind(|it| it.since <= time)
            .map(|it| it.lineage[0]);
        for (target, truth) in [
            (RestoreTarget::Revision(revision), by_revision),
            (RestoreTarget::Time(at(time)), by_time.filter(|id| is_meant(*id))),
        ] {
            if let Ok(found) = catalog.find(target, scope, at(world.now)) {
                assert_eq!(Some(owner(found)), truth, "seed {seed}: {target} in {scope:?}");
                answers += 1;
            }
        }
    }
    answers
}

/// Checks that a rollback finds every promised time, although schedules with different keys write a timeline each.
fn check_promised_times(seed: u64, world: &World, catalog: &Catalog) {
    let own = Lineage(world.present().lineage.clone());
    let is_due = |it: &&Promised| it.expires >= world.now && own.has(it.timeline.cluster_id);
    for point in world.promised.iter().filter(is_due).take(4) {
        let found = catalog.find(RestoreTarget::Time(at(point.time)), Scope::Cluster(&own), at(world.now));
        assert_eq!(found.map(owner), Ok(point.timeline.cluster_id), "seed {seed}");
    }
}

/// Checks `end` and `latestOf`. Returns the number of answers.
fn check_newest(seed: u64, world: &World, catalog: &Catalog) -> u64 {
    let (visible, now) = (visible(world), at(world.now));
    assert_eq!(
        catalog.highest_revision(),
        visible.iter().map(|it| it.1).max(),
        "seed {seed}"
    );
    // No later cluster has data, and no earlier one if this one began empty.
    let is_right = |id: HexId| {
        let was_restored = world.clusters[id.0 as usize].lineage.len() > 1;
        visible
            .iter()
            .all(|&(other, revision)| other == id || revision == 1 || (other < id && was_restored))
    };
    let end = catalog.find(RestoreTarget::End, Scope::Name, now).ok();
    if let Some(found) = end {
        let revision = match found {
            Found::Range(_, range) => range.last.revision,
            Found::Snapshot(snapshot) => snapshot.revision,
        };
        assert!(
            is_right(owner(found)) && visible.contains(&(owner(found), revision)),
            "seed {seed}: {found:?}"
        );
    }
    let latest = catalog.latest_snapshot(now);
    if let Some(snapshot) = latest {
        assert!(is_right(snapshot.cluster_id), "seed {seed}: {snapshot:?}");
        assert_eq!(Some(snapshot), world.store.snapshots.last(), "seed {seed}");
        let own = world
            .promised
            .iter()
            .filter(|it| it.timeline.cluster_id == snapshot.cluster_id && it.expires >= world.now);
        let archived = catalog.end_of(snapshot.cluster_id).map(|(_, end)| end.revision);
        let restorable = archived.max(Some(snapshot.revision));
        assert!(own.map(|it| it.revision).max() <= restorable, "seed {seed}");
    }
    let lineage = Lineage(world.present().lineage.clone());
    if let Ok(found) = catalog.find(RestoreTarget::End, Scope::Cluster(&lineage), now) {
        assert!(lineage.0.contains(&owner(found)), "seed {seed}");
    }
    u64::from(end.is_some()) + u64::from(latest.is_some())
}

#[test]
#[ignore = "make long-tests: a slow search"]
fn a_target_gives_the_data_of_its_own_cluster_or_a_refusal() {
    let (mut points, mut newest) = (0, 0);
    for (seed, mut world) in worlds() {
        let catalog = world.store.catalog();
        assert_eq!(world.store.outlined(5).catalog(), catalog, "seed {seed}");
        points += (0..3).map(|_| check_points(seed, &mut world, &catalog)).sum::<u64>();
        newest += check_newest(seed, &world, &catalog);
        check_promised_times(seed, &world, &catalog);
    }
    // A catalog that refuses everything must not pass.
    assert!(
        points > 3 * SEEDS && newest > SEEDS,
        "{points} points, {newest} of the newest"
    );
}
