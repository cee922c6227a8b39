//! Segments are truncated, changed or lost. A restore then gives the same data as before, or fails.

use std::ops::RangeInclusive;

use hyper::body::Bytes;
use muster_api::Reason;
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;

use super::bench::Bench;
use super::sample::Sample;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Damage {
    Truncated,
    Changed,
    Missing,
}

pub(super) const DAMAGES: [Damage; 3] = [Damage::Truncated, Damage::Changed, Damage::Missing];

impl Damage {
    /// Damages an object at a place that `at` chooses.
    pub(super) fn inflict(self, bench: &Bench, key: &str, at: usize) {
        let mut state = bench.bucket.state();
        let mut data = state.objects.remove(key).unwrap().to_vec();
        let at = at % data.len();
        match self {
            Self::Truncated => data.truncate(at),
            Self::Changed => data[at] ^= 1,
            Self::Missing => return,
        }
        state.objects.insert(key.to_owned(), Bytes::from(data));
    }

    /// The reason of a restore that needs such a segment. A listing shows all damage but a change.
    pub(super) fn reason(self) -> Reason {
        match self {
            Self::Changed => Reason::ArchiveCorrupt,
            Self::Truncated | Self::Missing => Reason::TargetUnreachable,
        }
    }
}

/// The objects that hold revisions, in order, with those revisions.
pub(super) fn segments(bench: &Bench) -> Vec<(String, RangeInclusive<i64>)> {
    let segment = |key: String| {
        let (_, file) = key.split_once("/segments/")?.1.split_once('/')?;
        let mut numbers = file.split('-').map(|number| number.parse().unwrap());
        let revisions = numbers.next()?..=numbers.next()?;
        (!revisions.is_empty()).then_some((key, revisions))
    };
    bench.bucket.keys().into_iter().filter_map(segment).collect()
}

/// For each sample, damages a random segment before it. What is restored then must still be right.
pub(super) async fn assert_never_wrong(bench: &Bench, samples: &[Sample], random: &mut StdRng) {
    let intact = bench.bucket.state().objects.clone();
    for (sample, damage) in samples.iter().zip(DAMAGES.into_iter().cycle()) {
        let target = sample.revision.to_string();
        let mut earlier = segments(bench);
        earlier.retain(|(_, revisions)| *revisions.start() <= sample.revision);
        let (key, revisions) = earlier.choose(random).unwrap();
        println!("restoring {target} with {revisions:?} {damage:?}");
        damage.inflict(bench, key, random.random_range(0..usize::MAX));
        match bench.fetch(&target, &[]).await {
            Ok(file) => sample.assert_restored(&file, &bench.workload.leases).await,
            Err(log) => {
                assert!(log.contains(&format!("reason={}", damage.reason())), "{log}");
                assert!(log.contains("nearest"), "{log}");
            }
        }
        bench.bucket.state().objects = intact.clone();
    }
}
