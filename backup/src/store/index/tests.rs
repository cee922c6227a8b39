//! Long timelines in a bucket that lists a few names at a time, and in a folder. Only names and sizes matter here.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::{Request, Response};
use muster_api::catalog::Scope;
use muster_api::values::restore_target::RestoreTarget;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use super::*;
use crate::formats::segment::samples::{CLUSTER, INSTANCE, at, base, snapshot, timeline};
use crate::store::scan::PAGE;
use crate::store::tests::{open, serve};

#[derive(Debug, Clone, Copy, Default, PartialEq)]
enum Listing {
    #[default]
    Ordered,
    Unordered,
    WithoutOffset,
}

#[derive(Default)]
struct State {
    objects: BTreeMap<String, Bytes>,
    listing: Listing,
    lists: usize,
    /// Segments of which one is written after each request.
    coming: VecDeque<SegmentName>,
}

struct Bucket(SnapshotStore, Arc<Mutex<State>>);

fn key(name: &SegmentName) -> String {
    format!("etcd/{CLUSTER}/segments/{name}")
}

impl State {
    fn add(&mut self, names: &[SegmentName]) {
        self.objects.extend(names.iter().map(|name| (key(name), "x".into())));
    }

    fn save(&mut self, snapshot: &SavedSnapshot) {
        let entry = serde_json::to_vec(snapshot).unwrap();
        self.objects.insert(format!("etcd/{}.json", snapshot.key), entry.into());
    }

    fn answer(&mut self, request: &Request<Incoming>) -> Bytes {
        let key = request.uri().path().trim_start_matches("/bucket/");
        let answer = match request.uri().query() {
            _ if request.method() == "DELETE" => self.objects.remove(key).map(|_| Bytes::new()),
            Some(query) => Some(self.list(&url::form_urlencoded::parse(query.as_bytes()).into_owned().collect())),
            None => Some(self.objects[key].clone()),
        };
        let coming = self.coming.pop_front();
        self.add(coming.as_slice());
        answer.unwrap_or_default()
    }

    fn list(&mut self, query: &BTreeMap<String, String>) -> Bytes {
        self.lists += 1;
        let (prefix, token) = (&query["prefix"], query.get("continuation-token"));
        let offset = query
            .get("start-after")
            .filter(|_| self.listing != Listing::WithoutOffset);
        let keys = self
            .objects
            .keys()
            .filter(|key| key.starts_with(prefix) && Some(*key) > offset);
        let folder = |key: &str| Some(prefix.len() + query.get("delimiter").and(key[prefix.len()..].find('/'))?);
        let mut keys: Vec<_> = keys.map(|key| folder(key).map_or(&**key, |end| &key[..=end])).collect();
        keys.dedup();
        if self.listing == Listing::Unordered {
            keys.shuffle(&mut StdRng::seed_from_u64(0));
        }
        let rest = &keys[token.map_or(0, |token| keys.iter().position(|key| key == token).unwrap())..];
        let item = |key: &&str| match self.objects.get(*key).map(Bytes::len) {
            Some(size) => format!(
                "<Contents><Key>{key}</Key><Size>{size}</Size><LastModified>2020-01-01T00:00:00Z</LastModified></Contents>"
            ),
            None => format!("<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>"),
        };
        let page = if query.contains_key("delimiter") { 1000 } else { PAGE };
        let mut items: Vec<_> = rest.iter().take(page).map(item).collect();
        items.sort_by_key(|item| item.starts_with("<Common"));
        items.extend(
            rest.get(page)
                .map(|key| format!("<NextContinuationToken>{key}</NextContinuationToken>")),
        );
        format!("<ListBucketResult>{}</ListBucketResult>", items.concat()).into()
    }
}

impl Bucket {
    /// A bucket with these segments, and a base at their start.
    async fn with(names: &[SegmentName]) -> Self {
        let state = Arc::<Mutex<State>>::default();
        let served = Arc::clone(&state);
        let service = hyper::service::service_fn(move |request| {
            let body = served.lock().unwrap().answer(&request);
            async { Ok::<_, !>(Response::new(Full::new(body))) }
        });
        let bucket = Self(serve(service).await, state);
        bucket.state().add(names);
        bucket.state().save(&base(timeline(0), 0, 0));
        bucket
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.1.lock().unwrap()
    }

    async fn history(&self) -> History {
        self.0.history(CLUSTER).await.unwrap()
    }

    async fn prune(&self, index: &tokio::sync::Mutex<Index>, seconds: u64) {
        let promise = &Promise::new(INSTANCE, Some("nightly"), Duration::from_secs(seconds));
        self.0.prune(CLUSTER, index, pruner(promise)).await.unwrap();
    }
}

fn pruner(promise: &Promise) -> Pruner<'_> {
    Pruner {
        instance: INSTANCE,
        promise,
        timeline: Some(timeline(0)),
    }
}

/// Segments of 10 s, each with as many revisions as `revisions` says.
fn segments(count: i64, mut revisions: impl FnMut(i64) -> i64) -> Vec<SegmentName> {
    let mut last = 0;
    let name = |number| {
        let after = last;
        last += revisions(number);
        SegmentName {
            timeline: timeline(0),
            after,
            last,
            from: at(number * 10 + 1),
            to: at(number * 10 + 10),
            catch_up: false,
            size: 1,
            checksum: 1,
        }
    };
    (0..count).map(name).collect()
}

/// Revision N arrives in second N.
fn steady(count: i64) -> Vec<SegmentName> {
    segments(count, |_| 10)
}

#[tokio::test]
async fn every_kind_of_store_lists_all_segments_and_finds_the_last_at_any_rate_of_writes() {
    for (seed, count) in (0..).zip([0, 1, 10, 11, 121, 400, 600]) {
        let (mut random, mut rate) = (StdRng::seed_from_u64(seed), 1);
        let names = segments(count, |_| {
            if random.random_bool(0.01) {
                rate = [0, 1, 1000, 1 << 40][random.random_range(0..4)];
            }
            rate
        });
        let (bucket, folder) = (Bucket::with(&names).await, tempfile::tempdir().unwrap());
        for name in &names {
            let file = folder.path().join(key(name));
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, "x").unwrap();
        }
        let folder = open(&format!("file://{}/etcd", folder.path().display()), None);
        for listing in [
            None,
            Some(Listing::Ordered),
            Some(Listing::Unordered),
            Some(Listing::WithoutOffset),
        ] {
            if count > 121 && listing.is_some_and(|it| it != Listing::Ordered) {
                continue;
            }
            bucket.state().listing = listing.unwrap_or_default();
            let store = listing.map_or(&folder, |_| &bucket.0);
            let history = store.history(CLUSTER).await.unwrap();
            assert!(history.segments == names, "{count} in {listing:?}");
            let last = store.resume_at(CLUSTER, INSTANCE).await.unwrap();
            assert_eq!(last.as_ref(), names.last(), "{count} in {listing:?}");
            assert_eq!(store.resume_at(CLUSTER, Some("copy")).await, Ok(None));
            let mut index = Index::new(CLUSTER);
            for _ in 0..2 {
                let outline = index.refresh(store).await.unwrap();
                assert_eq!(outline.catalog(), history.catalog(), "{count} in {listing:?}");
            }
        }
    }
}

#[tokio::test]
async fn segments_that_are_written_during_a_listing_leave_no_hole() {
    let names = steady(400);
    for stored in (170..190).step_by(2) {
        let bucket = Bucket::with(&names[..stored]).await;
        bucket.state().coming = names[stored..].iter().copied().collect();
        let listed = bucket.history().await.segments;
        assert!(listed.len() >= stored && names.starts_with(&listed), "{stored}");
    }
}

#[tokio::test]
async fn a_round_and_the_start_cost_about_the_same_in_a_longer_window() {
    let mut costs = vec![];
    for count in [250, 2500] {
        let (bucket, mut index) = (Bucket::with(&steady(count)).await, Index::new(CLUSTER));
        let lists = || std::mem::take(&mut bucket.state().lists);
        bucket.0.resume_at(CLUSTER, INSTANCE).await.unwrap();
        assert!(lists() < 25, "{count}");
        let outline = index.refresh(&bucket.0).await.unwrap();
        assert!(outline.segments.len() * 4 < count as usize, "{count}");
        lists();
        index.audit(Some(timeline(0)));
        index.refresh(&bucket.0).await.unwrap();
        costs.push(lists());
    }
    assert!(costs[1] <= costs[0] + 1, "{costs:?}");
}

#[tokio::test]
async fn the_index_shows_new_objects_at_once_and_lost_ones_in_turn() {
    let names = steady(400);
    let (bucket, mut index) = (Bucket::with(&names[..300]).await, Index::new(CLUSTER));
    let mut is_current = async |audits: usize| {
        for _ in 0..audits {
            index.audit(Some(timeline(0)));
            index.refresh(&bucket.0).await.unwrap();
        }
        index.refresh(&bucket.0).await.unwrap().catalog() == bucket.history().await.catalog()
    };
    assert!(is_current(0).await);
    bucket.state().add(&names[300..]);
    assert!(is_current(0).await, "new segments");
    // Only real names show that the archiver had not seen the revision of the first snapshot, which is thus no base.
    bucket.state().objects.retain(|key, _| key.contains("/segments/"));
    bucket.state().save(&snapshot(1075, 1035));
    bucket.state().save(&snapshot(1555, 1555));
    assert!(is_current(0).await, "snapshots of long ago");
    assert_eq!(
        bucket.history().await.catalog().timelines[0].ranges[0].first.revision,
        1555
    );
    names[..35]
        .iter()
        .for_each(|it| _ = bucket.state().objects.remove(&key(it)));
    assert!(is_current(0).await, "a lifecycle rule");
    bucket.state().objects.remove(&key(&names[333]));
    assert!(is_current(1).await, "a recent loss");
    bucket.state().objects.remove(&key(&names[222]));
    assert!(!is_current(0).await && is_current(20).await, "an old loss");
}

#[tokio::test]
async fn pruning_by_a_stale_index_deletes_what_a_full_listing_would() {
    let names = steady(300);
    let promise = &Promise::new(INSTANCE, Some("nightly"), Duration::from_secs(1000));
    // The snapshot is a base only as long as the segment that vouches for it exists.
    for (revision, lost) in [
        (1555, None),
        (1500, None),
        (1595, None),
        (1555, Some(155)),
        (1605, Some(160)),
    ] {
        let bucket = Bucket::with(&names).await;
        bucket.state().save(&snapshot(revision, revision));
        let index = tokio::sync::Mutex::new(Index::new(CLUSTER));
        index.lock().await.refresh(&bucket.0).await.unwrap();
        lost.inspect(|at| _ = bucket.state().objects.remove(&key(&names[*at])));
        let mut expected = bucket.history().await;
        let expired = expected.expired(pruner(promise), Timestamp::now());
        assert_eq!(expired.segments.is_empty(), lost.is_some());
        expected.segments.retain(|name| !expired.segments.contains(name));
        expected.snapshots.retain(|it| !expired.bases.contains(it));
        bucket.prune(&index, 1000).await;
        let left = bucket.history().await;
        assert!(left == expected, "{revision} without {lost:?}");
        assert_eq!(index.lock().await.outline().catalog(), left.catalog());
        let oldest = RestoreTarget::Revision(if lost.is_some() { 1 } else { 2000 });
        left.catalog().find(oldest, Scope::Name, Timestamp::now()).unwrap();
    }
}
