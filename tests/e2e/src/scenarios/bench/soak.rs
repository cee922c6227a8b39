//! Trouble that a restart would not cure, and in which no member may be restarted. Each stress checks that it took effect.

use std::fs;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::time::sleep;

use self::Stress::{ApiOutage, Cpu, CpuOfAll, Defragmentation, DiskPauses, Latency, LostQuorum, Writes};
use super::backup_times::percent;
use super::recovery_times::fill;
use crate::cgroup::Cgroup;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{Program, certificates, manifest, member_urls};
use crate::procs::Process;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::sick_rounds::{cases, setting};
use crate::scenarios::shared::steps::etcd_of;
use crate::wait::{secs, until};
use crate::{evidence, sick};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "soak",
    "no member is restarted under CPU starvation, saturating writes, latency, disk pauses, a defragmentation, an API outage and a lost quorum",
    run
)
.alone()
.within(86_400)
.needs(&[Tool::ClientLoad, Tool::Delay])];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stress {
    Cpu,
    CpuOfAll,
    Writes,
    Latency,
    DiskPauses,
    Defragmentation,
    ApiOutage,
    LostQuorum,
}

const NAMES: [(&str, Stress); 8] = [
    ("cpu", Cpu),
    ("cpu-all", CpuOfAll),
    ("writes", Writes),
    ("latency", Latency),
    ("disk", DiskPauses),
    ("defragmentation", Defragmentation),
    ("api", ApiOutage),
    ("quorum", LostQuorum),
];
/// The stresses that come together. The leader and a follower take turns as the target, so the number of mixes is odd.
const MIXES: [&[Stress]; 7] = [
    &[Writes, Latency, DiskPauses],
    &[Writes, Defragmentation],
    &[Writes, Latency, LostQuorum],
    &[Writes, Cpu],
    &[Latency, DiskPauses, Cpu],
    &[Writes, Latency, CpuOfAll, ApiOutage],
    &[LostQuorum, ApiOutage],
];

/// All that the stresses need, also without the API server.
struct Soak<'a> {
    cluster: Cluster<'a>,
    /// The etcd process and the client address of each seat.
    members: Vec<(Process, String)>,
    certificates: Value,
    megabytes: u32,
    /// The duration of a mix.
    span: Duration,
}

async fn run(cx: &Ctx) -> Result<()> {
    let (length, chosen) = (secs(60) * setting("MINUTES", 20)?, cases(&NAMES)?);
    let (cluster, megabytes) = (cx.cluster("demo").with_tls(), 20 * percent()?);
    let mut manifest = manifest(&cluster, 3);
    manifest["spec"]["storage"] = json!({ "size": "12Gi", "quota": "5Gi", "storageClassName": "sized" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    cx.watch.pause(true);
    let mut members = Vec::new();
    for seat in 0..3 {
        members.push((etcd_of(&cluster, seat)?, cluster.address(seat).await?));
    }
    let certificates = certificates(&cluster, "client").await?;
    let span = (length / 10).clamp(secs(10), secs(30));
    let soak = Soak {
        cluster,
        members,
        certificates,
        megabytes,
        span,
    };
    let result = tokio::select! {
        result = soak.mix(length, &chosen) => result,
        result = soak.keeps_its_processes() => result,
    };
    // The logs can only be collected with the API server.
    let failures = cx.repair().await;
    result?;
    ensure!(failures.is_empty(), "{failures:?}");
    for seat in 0..3 {
        ensure!(
            sick::restarts(&cluster, seat).await? == 0,
            "seat {seat} counts a restart"
        );
    }
    cx.note(format!(
        "no restart; the logs are in {}",
        evidence::collect(cx, &[]).await?.display()
    ));
    Ok(())
}

impl Soak<'_> {
    /// Returns only with an error, as soon as an etcd has exited.
    async fn keeps_its_processes(&self) -> Result<()> {
        loop {
            for (seat, (etcd, _)) in self.members.iter().enumerate() {
                ensure!(
                    etcd.folder().exists(),
                    "the etcd of seat {seat} has exited; the last step was at {}",
                    self.cluster.cx.last_step()
                );
            }
            sleep(Duration::from_millis(200)).await;
        }
    }

    /// Repeats the mixes for `length`, and runs each at least once.
    async fn mix(&self, length: Duration, chosen: &[Stress]) -> Result<()> {
        let (cluster, cx, start) = (&self.cluster, self.cluster.cx, Instant::now());
        fill(cluster, self.megabytes as usize).await?;
        let turns = MIXES.iter().cycle().enumerate();
        for (turn, mix) in turns.take_while(|(turn, _)| *turn < MIXES.len() || start.elapsed() < length) {
            let (offset, role) = [(0, "the leader"), (1, "a follower")][turn % 2];
            let seat = (until("a leader", secs(60), async || cluster.leader().await).await? + offset) % 3;
            let mix = Vec::from_iter(mix.iter().filter(|it| chosen.contains(it)));
            cx.step(format!("{mix:?}; the target is seat {seat}, {role}"));
            let effects = try_join_all(mix.iter().map(|stress| self.apply(**stress, seat))).await?;
            cx.note(format!("{mix:?}, {role}: {}", effects.join(", ")));
            cluster.converged(3, secs(300)).await?;
        }
        Ok(())
    }

    /// Returns the measured effect.
    async fn apply(&self, stress: Stress, seat: u32) -> Result<String> {
        match stress {
            Cpu => self.starve(seat).await,
            CpuOfAll => Ok(try_join_all((0..3).map(|seat| self.starve(seat))).await?.join(", ")),
            Writes => self.flood().await,
            Latency => Ok(format!(
                "handshakes took {:.0?}",
                try_join_all((0..3).map(|seat| self.delay(seat))).await?
            )),
            DiskPauses => self.pause_disk(seat).await,
            Defragmentation => self.defragment(seat).await,
            ApiOutage => self.stop_api_server().await,
            LostQuorum => self.split().await,
        }
    }

    /// Keeps a fault for the duration of a mix, and runs `check` halfway through.
    async fn with<T>(&self, begin: &str, end: &str, check: impl Future<Output = Result<T>>) -> Result<T> {
        let cx = self.cluster.cx;
        cx.fault_at_end(end);
        cx.fault(begin).await?;
        sleep(self.span / 2).await;
        let (result, ()) = tokio::join!(check, sleep(self.span / 2));
        cx.fault(end).await?;
        result
    }

    /// Limits the etcd container to 20 millicores.
    async fn starve(&self, seat: u32) -> Result<String> {
        let cgroup = Cgroup::of(&self.members[seat as usize].0)?;
        let before = cgroup.throttled_periods()?;
        cgroup.limit_cpu(Some(20))?;
        sleep(self.span).await;
        cgroup.limit_cpu(None)?;
        let periods = cgroup.throttled_periods()? - before;
        ensure!(periods > 0, "seat {seat} was never throttled");
        Ok(format!("seat {seat} was throttled in {periods} periods of 100 ms"))
    }

    async fn flood(&self) -> Result<String> {
        let members = member_urls(&self.cluster, 0..3);
        // It outlasts the other stresses, so that the members recover under load.
        let plan =
            json!({ "certificates": self.certificates, "members": members, "seconds": self.span.as_secs() + 10 });
        Program::start(self.cluster.cx, "flood", &plan).await?.finish().await
    }

    async fn delay(&self, seat: u32) -> Result<Duration> {
        let pod = self.cluster.path(seat);
        self.with(&format!("delay {pod} 30"), &format!("delay {pod} 0"), async {
            let start = Instant::now();
            TcpStream::connect(&self.members[seat as usize].1).await?;
            let took = start.elapsed();
            ensure!(took.as_millis() >= 30, "{pod} responded after only {took:?}");
            Ok(took)
        })
        .await
    }

    async fn pause_disk(&self, seat: u32) -> Result<String> {
        let (cx, pod, end) = (self.cluster.cx, self.cluster.path(seat), Instant::now() + self.span);
        cx.fault_at_end(&format!("thaw-disk {pod}"));
        let volume = fs::File::open(self.members[seat as usize].0.folder().join("root/var/lib/etcd"))?;
        let probe = tokio::task::spawn_blocking(move || {
            let mut pauses = Vec::new();
            while Instant::now() < end {
                let start = Instant::now();
                volume.set_modified(SystemTime::now())?;
                pauses.extend(Some(start.elapsed()).filter(|took| took.as_millis() > 1_500));
                std::thread::sleep(Duration::from_millis(50));
            }
            anyhow::Ok(pauses)
        });
        while Instant::now() < end {
            cx.fault(&format!("hang-disk {pod} 2")).await?;
            sleep(secs(3)).await;
        }
        let pauses = probe.await??;
        ensure!(!pauses.is_empty(), "the disk of {pod} never paused");
        Ok(format!("the disk paused for {pauses:.1?}"))
    }

    async fn defragment(&self, seat: u32) -> Result<String> {
        let line = format!(
            "exec {} -c etcd -- etcdctl defrag --dial-timeout=1m --command-timeout=10m",
            self.cluster.seat(seat)
        );
        let start = Instant::now();
        self.cluster.cx.kubectl.run_line(&line).await?;
        let file = self.members[seat as usize]
            .0
            .folder()
            .join("root/var/lib/etcd/data/member/snap/db");
        let megabytes = fs::metadata(file)?.len() / 1_000_000;
        ensure!(
            megabytes >= u64::from(self.megabytes),
            "only {megabytes} MB were copied"
        );
        Ok(format!("{megabytes} MB were defragmented in {:.1?}", start.elapsed()))
    }

    async fn stop_api_server(&self) -> Result<String> {
        self.with("api-down", "api-up", async {
            ensure!(
                self.cluster.cx.world.client.apiserver_version().await.is_err(),
                "the API server responds"
            );
            Ok("the API server did not respond".into())
        })
        .await
    }

    /// Cuts all three links with one command, because a member that is cut off before the others is rightly restarted.
    async fn split(&self) -> Result<String> {
        let ends = format!("{} {}", self.cluster.end(&[0, 1]), self.cluster.end(&[1, 2]));
        let etcd = &self.cluster.cx.world.etcd;
        let reads = try_join_all(self.members.iter().map(async |(_, address)| {
            etcd.range(address, "none/", false)
                .await
                .context("a serializable read")?;
            ensure!(
                etcd.range(address, "none/", true).await.is_err(),
                "{address} has a quorum"
            );
            Ok(())
        }));
        self.with(&format!("cut {ends}"), &format!("heal {ends}"), reads)
            .await?;
        Ok("all members served only serializable reads".into())
    }
}
