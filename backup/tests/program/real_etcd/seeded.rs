//! A seeded workload on three members, with a fault in each round. The seed decides the requests, the faults and the targets,
//! but not how they interleave.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_test_support::local_etcd::LocalEtcd;
use muster_test_support::wait::{secs, until};
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use tokio::time::sleep;

use super::bench::{Archiver, Bench};
use super::damage;
use super::members::{output, program};
use super::sample::Sample;

/// Successful requests in a round.
const WRITES: usize = 200;
/// Longer than the archiver's interval, so that it writes a segment meanwhile.
const OUTAGE: Duration = Duration::from_millis(1200);

#[derive(Debug, Clone, Copy)]
enum Fault {
    KillArchiver,
    KillLeader,
    MoveLeader,
    StoreDown,
    SecondArchiver,
}

const FAULTS: [Fault; 5] = [
    Fault::KillArchiver,
    Fault::KillLeader,
    Fault::MoveLeader,
    Fault::StoreDown,
    Fault::SecondArchiver,
];

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().expect(name))
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_random_workload_is_restored_exactly_at_random_revisions() {
    let (seed, rounds) = (setting("MUSTER_SEED", 1), setting("MUSTER_ROUNDS", 5));
    let version = output(program("etcd").arg("--version")).await;
    let minor: u64 = version.split('.').nth(1).unwrap().parse().unwrap();
    let encrypted = (seed % 2 + minor) % 2 == 1;
    let mut random = StdRng::seed_from_u64(seed ^ (minor << 32));
    let mut bench = Bench::start(3, random.random(), encrypted).await;
    // The first base has history, leases and a compaction.
    bench.workload.run(WRITES).await;
    bench.members.compact(20).await;
    let mut archiver = bench.archiver();
    let mut floor = bench.settle(&archiver).await;
    floor = floor.max(bench.members.revision().await);

    let (mut samples, mut faults) = (vec![], FAULTS);
    faults.shuffle(&mut random);
    let saved_in = random.random_range(0..rounds);
    for (round, fault) in (0..rounds).zip(faults.into_iter().cycle()) {
        println!("seed {seed}, encrypted: {encrypted}, round {round} after revision {floor}: {fault:?}");
        play(&mut bench, &mut archiver, fault, random.random_range(0..WRITES)).await;
        if round == saved_in {
            bench.save().await;
        }
        // Compacting beyond what is stored would make a gap.
        let stored = archiver.reach(floor + 1).await;
        floor = random.random_range(floor + 1..=stored);
        samples.push(Sample::take(&bench.members, floor).await);
    }
    let (time, at_time) = quiet_moment(&bench, &archiver).await;
    let lost = make_gap(&mut bench, &mut archiver).await;
    bench.workload.run(WRITES).await;
    bench.settle(&archiver).await;
    archiver.process.kill().await.unwrap();

    let catalog = bench.catalog().await;
    let [timeline] = &catalog.timelines[..] else {
        panic!("no fault starts a timeline: {catalog}");
    };
    assert_eq!((timeline.ranges.len(), timeline.gaps.len()), (2, 1), "{catalog}");
    for sample in &samples {
        bench.assert_restores(&sample.revision.to_string(), sample).await;
    }
    bench.assert_restores(&time, &at_time).await;
    let end = Sample::take(&bench.members, timeline.end().unwrap().revision).await;
    bench.assert_restores("end", &end).await;
    let message = bench.refused(&lost.to_string(), Reason::TargetUnreachable).await;
    for nearest in [&timeline.ranges[0].last, &timeline.ranges[1].first] {
        assert!(message.contains(&format!("revision {}", nearest.revision)), "{message}");
        bench.fetch(&nearest.revision.to_string(), &[]).await.unwrap();
    }
    damage::assert_never_wrong(&bench, &samples, &mut random).await;
}

/// Writes, with a fault after `before` requests.
async fn play(bench: &mut Bench, archiver: &mut Archiver, fault: Fault, before: usize) {
    bench.workload.run(before).await;
    let after = WRITES - before;
    match fault {
        Fault::KillArchiver => {
            archiver.process.kill().await.unwrap();
            bench.workload.run(after).await;
            *archiver = bench.archiver();
        }
        Fault::KillLeader => {
            let leader = bench.members.leader().await;
            tokio::join!(bench.workload.run(after), bench.members.kill(leader));
            bench.members.restart(leader);
        }
        Fault::MoveLeader => _ = tokio::join!(bench.workload.run(after), move_leader(&bench.members)),
        Fault::StoreDown => {
            bench.bucket.state().quirks = vec![|_, _| Some((503, "ServiceUnavailable"))];
            tokio::join!(bench.workload.run(after), sleep(OUTAGE));
            bench.bucket.state().quirks.clear();
        }
        Fault::SecondArchiver => {
            let mut second = bench.archiver();
            second.reach(1).await;
            bench.workload.run(after).await;
            bench.settle(&second).await;
            second.process.kill().await.unwrap();
        }
    }
    bench.workload.run(WRITES / 10).await;
}

async fn move_leader(members: &LocalEtcd) {
    let moved = async || {
        let leader = members.leader().await;
        let status = members.client((leader + 1) % 3).await.status().await?;
        let follower = status.header().context("no header")?.member_id();
        Ok(members.client(leader).await.move_leader(follower).await?)
    };
    until("a new leader", secs(60), moved).await.unwrap();
}

/// A time at which the archiver had all that etcd had, and the data of then.
async fn quiet_moment(bench: &Bench, archiver: &Archiver) -> (String, Sample) {
    let quiet = async || {
        let revision = bench.settle(archiver).await;
        let time = format!("{:.3}", Timestamp::now());
        // It waits for the segment that proves this time.
        let point = bench.resolve(&time, &[]).await;
        ensure!(bench.members.revision().await == revision, "a lease has expired");
        assert_eq!(point.revision, revision, "at {time}");
        Ok((time, revision))
    };
    let (time, revision) = until("a moment without writes", secs(90), quiet).await.unwrap();
    (time, Sample::take(&bench.members, revision).await)
}

/// Compacts revisions that the archiver has not seen, and returns one of them.
async fn make_gap(bench: &mut Bench, archiver: &mut Archiver) -> i64 {
    archiver.process.kill().await.unwrap();
    let lost = bench.members.revision().await + 1;
    bench.workload.run(WRITES / 4).await;
    bench.members.compact(bench.members.revision().await).await;
    *archiver = bench.archiver();
    bench.settle(archiver).await;
    lost
}
