//! A restore over the segments of a day, against the same revisions in few segments.

use std::time::Instant;

use super::Report;
use super::store::{DAY, Puts, Store};
use crate::real_etcd::members::start_etcd;

/// The revisions of `make bench-backup`, and the segments that they fill there.
const PUTS: Puts = Puts {
    count: 1_000_000,
    keys: 500_000,
    bytes: 256,
    random: 128,
};
const FEW: i64 = 171;
const ROUNDS: usize = 3;

#[tokio::test]
#[ignore = "a benchmark: make bench-month"]
async fn a_restore_over_a_day_against_the_same_revisions_in_few_segments() {
    let (etcd, mut report) = (start_etcd(1).await, Report::default());
    for (encrypted, kind) in [(false, "plain"), (true, "encrypted")] {
        let few = Store::with_puts(&etcd, PUTS, FEW, encrypted).await;
        let day = Store::with_puts(&etcd, PUTS, DAY, encrypted).await;
        let mut seconds = [vec![], vec![]];
        for _ in 0..ROUNDS {
            for (store, seconds) in [&few, &day].into_iter().zip(&mut seconds) {
                let ((process, _), began) = (store.fetch(), Instant::now());
                let output = process.wait_with_output().await.unwrap();
                seconds.push(began.elapsed().as_secs_f64());
                assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            }
        }
        // Each store has a snapshot of its own, so the files can differ outside of the keys.
        let hash = async |store: &Store| PUTS.assert_restored(&store.world.path("fetched.db")).await;
        assert_eq!(hash(&few).await, hash(&day).await);
        let [few, day] = seconds.map(|mut seconds| {
            seconds.sort_by(f64::total_cmp);
            seconds[ROUNDS / 2]
        });
        Report::note(&format!("restore over {FEW} {kind} segments, s"), few);
        Report::note(&format!("restore over {DAY} {kind} segments, s"), day);
        report.at_most(&format!("ratio, {kind}"), day / few, 2.0);
    }
    report.conclude();
}
