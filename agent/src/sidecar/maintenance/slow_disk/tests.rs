//! Runs the golden scenarios in `golden/`: three members whose agents measure their disks, and the decision of `db-0`,
//! which leads. `UPDATE_GOLDEN=1` writes the current results to the files.
//!
//! Each line is a change, and `----` is followed by the result:
//!
//! ```text
//! new cluster                 db-0 has led for an hour; nothing is measured yet
//! 3x 200 2 2                  readings 10 s apart, each after 50 fsyncs with these milliseconds on db-0, db-1 and db-2
//! 1x 200/2 200~80 -           only 2 fsyncs; a CPU delay of 80 ms; no reading
//! idle 600                    seconds pass without a write
//! db-1 restarts | lags | is old | is silent | transferred 60 | is normal
//! elected | transferred | failed                      db-0, just now
//! report only | terminating | rollback | migration | corrupt | learner | wants 2 | no statefulset | undisturbed
//! ```

use std::fmt::Write as _;
use std::path::Path;

use muster_api::crd::slow_disk::SlowDiskPolicy;
use muster_membership::transferee::Transferee;
use muster_membership::{ClusterId, Me, Member, MemberId, MemberList, Observed, Seat, Wanted, Workload};

use super::latency::Histogram;
use super::*;
use crate::sidecar::maintenance::followers::Follower;

#[derive(Default)]
struct Pod {
    state: DiskState,
    histogram: Histogram,
    /// `lags`, `is old` or `is silent`.
    trouble: String,
    /// The number of changes of the latency in its status.
    writes: u32,
}

struct Scene {
    now: Instant,
    applied: u64,
    leads_since: Instant,
    pods: [Pod; 3],
    disturbance: String,
}

fn seconds(text: &str) -> Duration {
    Duration::from_secs(text.parse().unwrap())
}

impl Scene {
    fn new() -> Self {
        let leads_since = Instant::now();
        Self {
            now: leads_since + seconds("3600"),
            applied: 1_000,
            leads_since,
            pods: Default::default(),
            disturbance: "undisturbed".into(),
        }
    }

    fn change(&mut self, line: &str) {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["new", "cluster"] => *self = Self::new(),
            ["idle", time] => self.now += seconds(time),
            ["elected"] => self.leads_since = self.now,
            [outcome @ ("transferred" | "failed")] => {
                self.pods[0].state.last_attempt = Some((self.now, outcome == "failed"));
            }
            [times, a, b, c] if times.ends_with('x') => {
                (0..times.trim_end_matches('x').parse().unwrap()).for_each(|_: u32| self.read([a, b, c]));
            }
            [name, ref change @ ..] if name.starts_with("db-") => {
                let pod = &mut self.pods[name[3..].parse::<usize>().unwrap()];
                match change {
                    ["restarts"] => (pod.histogram.started, pod.histogram.count, pod.histogram.seconds) = (1.0, 0, 0.0),
                    ["transferred", ago] => pod.state.last_attempt = Some((self.now - seconds(ago), false)),
                    ["lags"] | ["is", "old" | "silent" | "normal"] => pod.trouble = change.join(" "),
                    _ => panic!("unknown change: {line}"),
                }
            }
            _ => self.disturbance = line.to_owned(),
        }
    }

    fn read(&mut self, disks: [&str; 3]) {
        self.now += INTERVAL;
        self.applied += 50;
        for (pod, disk) in self.pods.iter_mut().zip(disks).filter(|(_, disk)| *disk != "-") {
            let (disk, delay) = disk.split_once('~').unwrap_or((disk, "1"));
            let (millis, count) = disk.split_once('/').unwrap_or((disk, "50"));
            let count: u32 = count.parse().unwrap();
            pod.histogram.count += u64::from(count);
            // The extra 0.1 ms keeps rounding errors from showing.
            pod.histogram.seconds += f64::from(count) * (millis.parse::<f64>().unwrap() + 0.1) / 1e3;
            let latency = &mut pod.state.latency;
            let probed = latency.needs_cpu_delay(pod.histogram, self.now);
            let delay = Duration::from_millis(if probed { delay.parse().unwrap() } else { 0 });
            let before = latency.published(self.now);
            latency.note(pod.histogram, delay, self.applied, self.now);
            pod.writes += u32::from(latency.published(self.now) != before);
        }
    }

    fn hold(&self) -> Option<&'static str> {
        let me = Me {
            seat: Seat(0),
            name: "db-0".into(),
            peer_url: String::new(),
            volume: String::new(),
        };
        let member = |seat: u32| Member {
            seat: Some(Seat(seat)),
            name: format!("db-{seat}"),
            peer_urls: Vec::new(),
            learner: seat == 2 && self.disturbance == "learner",
        };
        let mut observed = Observed::nothing_yet(me, String::new());
        observed.hint = Some(Workload::Wants(Wanted(3)));
        observed.local_list = Some(MemberList {
            cluster: ClusterId(1),
            members: (0..3).map(|seat: u32| (MemberId(seat.into()), member(seat))).collect(),
        });
        let (mut policy, mut migrates, mut corrupt) = (SlowDiskPolicy::default(), false, false);
        match self.disturbance.as_str() {
            "undisturbed" | "learner" => {}
            "report only" => policy = SlowDiskPolicy::Report,
            "terminating" => observed.container_ends = true,
            "rollback" => observed.rollback_hinted = true,
            "migration" => migrates = true,
            "corrupt" => corrupt = true,
            "no statefulset" => observed.hint = None,
            other => {
                let wanted = other.strip_prefix("wants ").expect("a known change");
                observed.hint = Some(Workload::Wants(Wanted(wanted.parse().unwrap())));
            }
        }
        hold(&observed, policy, migrates, corrupt)
    }

    /// `db-1` is the younger one.
    fn followers(&self) -> Vec<Follower> {
        let pods = (0..).zip(&self.pods).skip(1);
        let follower = |(seat, pod): (u64, &Pod)| {
            let disk = (pod.trouble != "is old").then(|| pod.state.report(self.now));
            let transferee = Transferee {
                id: MemberId(seat),
                follows: true,
                applied: self.applied - if pod.trouble == "lags" { 101 } else { 0 },
                uptime_seconds: Some(seat),
                slow_disk: disk.as_ref().is_some_and(|disk| disk.slow),
            };
            let name = format!("db-{seat}");
            (pod.trouble != "is silent").then_some(Follower {
                name,
                url: String::new(),
                transferee,
                disk,
            })
        };
        pods.filter_map(follower).collect()
    }

    fn show(&self) -> String {
        let input = SlowDiskInput {
            applied: self.applied,
            leads_since: Some(self.leads_since),
            hold: self.hold(),
        };
        let (leader, followers) = (self.pods[0].state.slow_leader(input, self.now), self.followers());
        let mut out = match leader.map(|leader| leader.transferee(self.applied, &followers)) {
            None => "nothing to do\n".to_owned(),
            Some(Ok(to)) => format!("transfer leadership to {}\n", to.name),
            Some(Err(why)) => format!("remain the leader: {why}\n"),
        };
        for (seat, pod) in self.pods.iter().enumerate() {
            let avoided = pod.state.report(self.now).slow;
            match (pod.state.latency.published(self.now), avoided) {
                (Some(latency), true) => {
                    let (millis, writes) = (latency.as_millis(), pod.writes);
                    writeln!(out, "  db-{seat} is slow: {millis} ms (status write {writes})").unwrap();
                }
                (None, true) => writeln!(out, "  db-{seat} is avoided").unwrap(),
                (published, false) => assert_eq!(published, None, "a slow disk is always avoided"),
            }
        }
        out
    }
}

/// Returns the text of a file with the current results.
fn run(text: &str) -> String {
    let mut scene = Scene::new();
    let blocks = text.split("\n\n").map(|block| {
        let Some((changes, _)) = block.split_once("----") else {
            return format!("{block}\n");
        };
        let lines = changes.lines().filter(|line| !line.starts_with('#'));
        lines.for_each(|line| scene.change(line));
        format!("{changes}----\n{}", scene.show())
    });
    blocks.collect::<Vec<_>>().join("\n")
}

fn check(name: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/sidecar/maintenance/slow_disk/golden");
    let written = std::fs::read_to_string(folder.join(name)).unwrap();
    let decided = run(&written);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        return std::fs::write(folder.join(name), decided).unwrap();
    }
    let blocks = written.split("\n\n").zip(decided.split("\n\n"));
    let wrong = blocks.filter(|(written, decided)| written != decided);
    let wrong: Vec<_> = wrong.map(|(_, decided)| decided).collect();
    assert!(wrong.is_empty(), "{name} has other results:\n{}", wrong.join("\n\n"));
}

#[test]
fn disks_are_measured_as_written() {
    check("measure.txt");
}

#[test]
fn leadership_is_transferred_as_written() {
    check("transfer.txt");
}

#[test]
fn transfers_are_held_as_written() {
    check("hold.txt");
}
