//! The volumes are copied a few writes apart, as Velero and CSI snapshots do, and restored in place.

use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use serde_json::json;
use tokio::process::Command;
use tokio::time::sleep;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{run_schedule, volume};
use crate::scenarios::shared::many_keys::{fill, metric};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::{folder_of, replaced};
use crate::scenarios::shared::writers;
use crate::wait::{holds, secs, until};
use crate::{agent, false_alarms};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "uneven-copies",
        "the newest of three restored volumes starts last, and cannot follow the leader: after a restart of its pod, its status names the cause, and its command cures it",
        newest_starts_last
    )
    .every_version()
    .within(720),
    scenario!(
        Hard,
        "uneven-copies-ahead",
        "the newest is 1,000 writes ahead of an idle cluster: it leaves the Service, and its status names the cure",
        far_ahead
    )
    .every_version()
    .within(720),
    scenario!(
        Hard,
        "uneven-copies-differ",
        "the newest serves other data, with TLS and authentication: the status names it within 2 min, and it is replaced",
        other_data
    )
    .every_version()
    .within(600),
    scenario!(
        Hard,
        "uneven-copies-busy",
        "the same with a database of 1 GB, while each member gets writes",
        other_data_under_writes
    )
    .needs(&[Tool::ClientLoad])
    .within(900),
    scenario!(
        Hard,
        "chart-copies-differ",
        "the same with the etcd chart and a password: no snapshot comes from that member, and an Event has the cure",
        other_data_in_chart
    )
    .needs(&[Tool::Helm])
    .within(600),
];

const COMMITTED: &str = "etcd_server_proposals_committed_total";
/// A login is an entry without a revision. Two of them among seat 0's own entries would make all revisions equal.
const NO_OPS_WITH_LOGINS: u32 = 30;

async fn newest_starts_last(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let copies = Copies::new(cluster)?;
    for seat in 0..3 {
        cluster.put_data(&format!("copy-{seat}")).await?;
        copies.take(seat).await?;
        // A leader that is stopped for its copy causes an election, and the last two copies must have the same term.
        cluster.lead_from(0).await?;
    }
    copies.restore_and_start([0, 1]).await?;
    let shared = seat_metric(&cluster, 0, COMMITTED).await?;
    // While the leader's log is the shorter one, etcd 3.6 sends snapshots instead, and one of those ends the conflict.
    write(&cluster, 0, 40).await?;
    start(&cluster, 2).await?;
    let own = until("its commit index", secs(30), async || {
        let own = seat_metric(&cluster, 2, COMMITTED).await?;
        ensure!(
            own > shared,
            "it has committed {own} entries, and the others resumed at {shared}"
        );
        Ok(own)
    })
    .await?;
    cx.note(format!(
        "it has committed {own} entries, and the others resumed at {shared}"
    ));
    cx.step("its pod is restarted, after which etcd exports no commit index");
    start(&cluster, 2).await?;
    follow_advice(&cluster, &before).await
}

async fn far_ahead(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    // With fewer entries, the leader has no snapshot to send.
    write(&cluster, 0, 110).await?;
    let copies = Copies::new(cluster)?;
    copies.take(0).await?;
    copies.take(1).await?;
    cluster.lead_from(0).await?;
    write(&cluster, 0, 1_000).await?;
    copies.take(2).await?;
    copies.restore_and_start([0, 1]).await?;
    start(&cluster, 2).await?;
    sleep(secs(60)).await;
    holds("only the older two to be ready", secs(100), async || {
        let ready: Vec<_> = cluster.list_pods().await?.iter().map(|pod| pod.ready).collect();
        ensure!(ready == [true, true, false], "{ready:?}");
        Ok(())
    })
    .await?;
    follow_advice(&cluster, &before).await
}

/// Waits until seat 2 advises its replacement, and runs that command.
async fn follow_advice(cluster: &Cluster<'_>, before: &Settled) -> Result<()> {
    let why = until("the cause", secs(240), async || {
        let why = cluster.seat_status(2).await?["why"].take();
        ensure!(why.to_string().contains("kubectl muster replace"), "{why}");
        Ok(why.as_str().unwrap_or_default().to_owned())
    })
    .await?;
    cluster.cx.note(&why);
    cluster.says("Degraded", "different times", secs(30)).await?;
    Plugin::new(cluster.cx)?.follow(&why, "replace").await?;
    replaced(cluster, before, 2).await
}

async fn other_data(cx: &Ctx) -> Result<()> {
    let (cluster, plugin) = (cx.cluster("demo").with_tls(), Plugin::new(cx)?);
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    let serves_since = give_seat_0_other_data(cluster, NO_OPS_WITH_LOGINS).await?;
    let said = cluster.says("Degraded", "differs from the majority", secs(120)).await?;
    cx.note(format!("after {} s: {said}", serves_since.elapsed().as_secs()));
    holds("only seat 0 to differ", secs(70), async || {
        for seat in 0..3 {
            let status = cluster.seat_status(seat).await?;
            ensure!(status["differsAt"].is_null() == (seat != 0), "{status}");
        }
        Ok(())
    })
    .await?;
    let saved = plugin.tell("snapshot demo saved.db").await?;
    ensure!(!saved.contains("demo-0"), "{saved}");
    plugin.follow(&said, "replace").await?;
    replaced(&cluster, &before, 0).await
}

async fn other_data_under_writes(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"] = json!({ "size": "8Gi" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    fill(&cluster, "/live/", 100_000, 10_000).await?;
    let serves_since = give_seat_0_other_data(cluster, 0).await?;
    let found = cluster.says("Degraded", "differs from the majority", secs(120));
    let (said, writes) = writers::during(&cluster, found).await?;
    let seconds = serves_since.elapsed().as_secs();
    cx.note(format!("after {seconds} s and {} writes: {said}", writes.len()));
    ensure!(writes.len() > 100, "too few writes to test anything");
    let notes = false_alarms::recorded(cx, Reason::MembersDiffer).await?;
    ensure!(notes.iter().all(|note| note.starts_with("demo-0:")), "{notes:?}");
    ensure!(said.contains("demo-0"), "{said}");
    Ok(())
}

async fn other_data_in_chart(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("etcd").without_tls().with_password("secret");
    let plugin = Plugin::new(cx)?;
    cx.kubectl.apply(&volume("1Gi")).await?;
    let values = "auth.rbac.create=true,auth.rbac.rootPassword=secret,disasterRecovery.enabled=true,\
        disasterRecovery.pvc.existingClaim=backups,disasterRecovery.cronjob.schedule=0 0 29 2 *";
    let helm = Helm::new(cx, "etcd", "deploy/etcd-chart").await?;
    helm.apply("install", &["--set", values]).await?;
    let before = cluster.converged(3, secs(30)).await?;
    let serves_since = give_seat_0_other_data(cluster, NO_OPS_WITH_LOGINS).await?;

    run_schedule(cx, "etcd-snapshotter", "once").await?;
    let log = cx.kubectl.run_line("logs job/once").await?;
    let source = log.lines().find(|line| line.contains("taking snapshot "));
    ensure!(source.is_some_and(|line| !line.contains("//etcd-0.")), "{log}");

    let left = secs(120).saturating_sub(serves_since.elapsed());
    let note = until("the Event", left, async || {
        let notes = false_alarms::recorded(cx, Reason::MembersDiffer).await?;
        notes.into_iter().next().context("there is none")
    })
    .await?;
    cx.note(format!("after {} s: {note}", serves_since.elapsed().as_secs()));
    let doctor = plugin.run("doctor etcd").await?;
    let found = String::from_utf8_lossy(&doctor.stdout);
    ensure!(
        doctor.status.code() == Some(4) && found.contains("differs"),
        "{doctor:?}"
    );
    plugin.follow(&note, "replace").await?;
    until("a new member of seat 0", secs(180), async || {
        let after = cluster.converged(3, secs(5)).await?;
        ensure!(after.members["etcd-0"] != before.members["etcd-0"], "{after:?}");
        plugin.tell("doctor etcd").await
    })
    .await?;
    let notes = false_alarms::recorded(cx, Reason::MembersDiffer).await?;
    ensure!(notes.iter().all(|note| note.starts_with("etcd-0:")), "{notes:?}");
    cluster.check_data("before").await
}

/// Restores copies of which that of seat 0 has other writes in the same term. Returns when that member began to serve.
///
/// The other two begin with two entries that take no revision, so seat 0 is two revisions ahead. `no_ops` more widen that gap.
async fn give_seat_0_other_data(cluster: Cluster<'_>, no_ops: u32) -> Result<Instant> {
    let (cx, copies) = (cluster.cx, Copies::new(cluster)?);
    cx.causes(Reason::MembersDiffer);
    cluster.lead_from(0).await?;
    cluster.put_data("before").await?;
    write(&cluster, 0, 90).await?;
    copies.take(2).await?;
    write(&cluster, 0, 10).await?;
    copies.take(1).await?;
    cluster.lead_from(1).await?;
    write(&cluster, 0, 10).await?;
    copies.take(0).await?;
    copies.restore_and_start([1, 2]).await?;
    let mut client = crate::etcd::connect(&cluster.address(1).await?).await?;
    for _ in 0..no_ops {
        client.delete("absent", None).await?;
    }
    write(&cluster, 1, 30).await?;
    start(&cluster, 0).await?;
    cluster.converged(3, secs(60)).await?;
    let serves_since = Instant::now();
    let mut revisions = Vec::new();
    for seat in 0..3 {
        let mut client = crate::etcd::connect(&cluster.address(seat).await?).await?;
        let response = client.get("absent", None).await?;
        revisions.push(response.header().context("no header")?.revision());
    }
    cx.note(format!("the members serve the revisions {revisions:?}"));
    ensure!(revisions[0] != revisions[1], "the restore has not made them differ");
    Ok(serves_since)
}

/// A copy of each seat's volume.
struct Copies<'a> {
    cluster: Cluster<'a>,
    folder: PathBuf,
}

impl<'a> Copies<'a> {
    fn new(cluster: Cluster<'a>) -> Result<Self> {
        let folder = cluster.cx.scratch("copies")?;
        Ok(Self { cluster, folder })
    }

    async fn take(&self, seat: u32) -> Result<()> {
        let (cx, pod) = (self.cluster.cx, self.cluster.path(seat));
        cx.fault(&format!("stop {pod} etcd")).await?;
        self.on_volume(seat, r#"cp --archive "$1" "$2""#).await?;
        cx.fault(&format!("cont {pod} etcd")).await?;
        self.cluster.converged(3, secs(60)).await.map(drop)
    }

    /// Stops all members, restores their volumes, and waits until two of them serve.
    async fn restore_and_start(&self, seats: [u32; 2]) -> Result<()> {
        let (cluster, cx) = (&self.cluster, self.cluster.cx);
        cx.step("all members stop, and their volumes are restored");
        cx.watch.pause(true);
        for seat in 0..3 {
            for container in ["agent", "etcd"] {
                cx.fault(&format!("stop {} {container}", cluster.path(seat))).await?;
            }
            let restore = r#"find "$1" -mindepth 1 -delete && cp --archive "$2/." "$1""#;
            self.on_volume(seat, restore).await?;
        }
        let pods = seats.map(|seat| cluster.seat(seat)).join(" ");
        cx.kubectl
            .run_line(&format!("delete pod {pods} --grace-period=1"))
            .await?;
        until("the older two to serve", secs(90), async || {
            for seat in seats {
                cx.world
                    .etcd
                    .range(&cluster.address(seat).await?, "data/", true)
                    .await?;
            }
            Ok(())
        })
        .await
    }

    /// Runs a script with the folder of a seat's volume as `$1`, and that of its copy as `$2`.
    async fn on_volume(&self, seat: u32, script: &str) -> Result<()> {
        let folder = folder_of(self.cluster.cx, &format!("data-{}", self.cluster.seat(seat))).await?;
        let mut command = Command::new("sh");
        command
            .args(["-c", script, "sh", &folder])
            .arg(self.folder.join(seat.to_string()));
        let output = command.output().await?;
        ensure!(output.status.success(), "{output:?}");
        Ok(())
    }
}

/// Replaces a seat's pod, and waits until its etcd hears the leader.
async fn start(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let delete = format!("delete pod {} --grace-period=1", cluster.seat(seat));
    cluster.cx.kubectl.run_line(&delete).await?;
    until("its etcd to know the leader", secs(90), async || {
        let ip = cluster.pod(seat).await?.ip.context("no address")?;
        let has_leader = metric(&ip, "etcd_server_has_leader").await? > 0.0;
        ensure!(has_leader, "{}", agent::status(&ip).await?["why"]);
        Ok(())
    })
    .await
}

async fn write(cluster: &Cluster<'_>, seat: u32, count: u32) -> Result<()> {
    let address = cluster.address(seat).await?;
    for _ in 0..count {
        let value = rand::random::<u64>().to_string();
        cluster.cx.world.etcd.put(&address, "overwritten", &value).await?;
    }
    Ok(())
}

async fn seat_metric(cluster: &Cluster<'_>, seat: u32, name: &str) -> Result<f64> {
    metric(&cluster.pod(seat).await?.ip.context("no address")?, name).await
}
