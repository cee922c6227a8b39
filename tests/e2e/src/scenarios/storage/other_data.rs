//! Restored volumes give some members other data than the rest, and all of them serve.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use muster_api::protocol::workload::SICK_MEMBER_POLICY;
use serde_json::json;
use tokio::time::{sleep, timeout};

use super::copies::{Copies, start, write};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{run_schedule, volume};
use crate::scenarios::shared::many_keys::fill;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::lose_volume;
use crate::scenarios::shared::{steps, writers};
use crate::wait::{holds, secs, until};
use crate::{agent, etcd, false_alarms};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "uneven-copies-differ", "the newest of three restored volumes has other data, with TLS and authentication: no client of the Service gets it, and the member replaces itself", with_operator).every_version().within(600),
    scenario!(Hard, "uneven-copies-busy", "the same with a database of 1 GB, while each member gets writes", under_writes).needs(&[Tool::ClientLoad]).within(900),
    scenario!(Hard, "uneven-copies-five", "two of five have other data, and replace themselves one at a time", two_of_five).within(600),
    scenario!(Hard, "uneven-copies-equal-revisions", "the copies differ at equal revisions, and that member may win the election", equal_revisions).every_version().within(600),
    scenario!(Hard, "uneven-copies-three", "all three copies differ: no data is set aside, and all pods are ready", three_copies).within(600),
    scenario!(Hard, "uneven-copies-report", "with sickMemberPolicy Report, the member stays out of the Service, does not lead, and gives its data to no new member", only_reported).within(600),
    scenario!(Hard, "outvoted-leader", "a member with other data leads after the majority's members were replaced: it hands over, and all get the majority's data", outvoted_leader).within(600),
    scenario!(Hard, "chart-outvoted-leader", "the same with the etcd chart", outvoted_leader_in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-copies-differ", "with the etcd chart and a password, the member replaces itself too", in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-copies-report", "the same with sickMemberPolicy Report: no snapshot comes from that member, and an Event has the cure", reported_in_chart).needs(&[Tool::Helm]).within(600),
];

pub(super) const KEY: &str = "paid";
pub(super) const RIGHT: &str = "a thousand and one";
pub(super) const ODD: &str = "a thousand and two";
/// A login is an entry without a revision. Two of them among seat 0's own entries would make all revisions equal.
const NO_OPS_WITH_LOGINS: u32 = 30;

async fn with_operator(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    let copies = restore_uneven(cluster, &[0], &[1, 2], NO_OPS_WITH_LOGINS).await?;
    let after = reading(&cluster, start_and_heal(&cluster, &copies, &before, &[0])).await?;
    cluster.reported(&after).await
}

async fn under_writes(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"] = json!({ "size": "8Gi" });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    fill(&cluster, "/live/", 100_000, 10_000).await?;
    let copies = restore_uneven(cluster, &[0], &[1, 2], 0).await?;
    let healing = reading(&cluster, start_and_heal(&cluster, &copies, &before, &[0]));
    let (_, writes) = writers::during(&cluster, healing).await?;
    ensure!(writes.len() > 100, "too few writes to test anything");
    let kept = cx
        .world
        .etcd
        .range(&cluster.address(0).await?, writers::PREFIX, true)
        .await?;
    let lost = writes.iter().find(|write| !kept.contains_key(&write.key));
    ensure!(lost.is_none(), "the new member lacks {lost:?}");
    Ok(())
}

async fn two_of_five(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(5).await?;
    let copies = restore_uneven(cluster, &[0, 1], &[2, 3, 4], 10).await?;
    let fewest = Cell::new(5);
    let count_voters = async {
        let address = cluster.address(2).await?;
        loop {
            if let Ok(view) = cx.world.etcd.view(&address).await {
                fewest.set(
                    fewest
                        .get()
                        .min(view.members.iter().filter(|member| !member.learner).count()),
                );
            }
            sleep(Duration::from_millis(50)).await;
        }
    };
    let after = tokio::select! {
        after = reading(&cluster, start_and_heal(&cluster, &copies, &before, &[0, 1])) => after?,
        failed = count_voters => return failed,
    };
    ensure!(fewest.get() >= 4, "only {} voters were left", fewest.get());
    cluster.reported(&after).await
}

async fn equal_revisions(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    let copies = falsified(cluster, &[ODD]).await?;
    // The Service gets its first endpoint only once there is a quorum.
    let healing = async {
        copies.restore_and_start(&[0, 1, 2]).await?;
        healed(&cluster, &copies, &before, &[0]).await
    };
    let after = reading(&cluster, healing).await?;
    cluster.reported(&after).await
}

async fn three_copies(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    let values = [ODD, "a thousand and six", RIGHT];
    let copies = falsified(cluster, &values[..2]).await?;
    copies.restore_and_start(&[0, 1, 2]).await?;
    cx.note(cluster.says("Degraded", "no majority agrees", secs(60)).await?);
    cluster.converged(3, secs(30)).await?;
    holds("the members to stay ready with their data", secs(45), async || {
        ensure!(crate::judge::look(&cluster, 3).await? == before, "a member has changed");
        for (seat, value) in (0..).zip(values) {
            ensure!(
                value_at(&cluster.address(seat).await?).await? == value,
                "seat {seat} has other data now"
            );
        }
        Ok(())
    })
    .await
}

async fn only_reported(cx: &Ctx) -> Result<()> {
    let (cluster, plugin) = (cx.cluster("demo"), Plugin::new(cx)?);
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["sickMemberPolicy"] = "Report".into();
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    restore_uneven(cluster, &[0], &[1, 2], 10).await?;
    let said = reading(&cluster, async {
        start(&cluster, 0).await?;
        let said = cluster.says("Degraded", "differs from the majority", secs(60)).await?;
        let refused = plugin.run("promote-leader demo 0").await?;
        ensure!(
            String::from_utf8_lossy(&refused.stderr).contains("data differs"),
            "{refused:?}"
        );
        cx.step("it is made the leader all the same, and the cluster grows");
        let leader = cluster.address(cluster.leader().await?).await?;
        let members = cx.world.etcd.view(&leader).await?.members;
        let odd = members
            .iter()
            .find(|member| member.name == "demo-0")
            .context("no member")?;
        cx.world.etcd.move_leader(&leader, odd.id).await?;
        cluster.ask_size(5, By::Patch).await?;
        until("two new members", secs(120), async || {
            let ready = Vec::from_iter(cluster.list_pods().await?.iter().map(|pod| pod.ready));
            ensure!(ready == [false, true, true, true, true], "{ready:?}");
            Ok(())
        })
        .await?;
        Ok(said)
    })
    .await?;
    cx.note(&said);
    ensure!(cluster.leader().await? != 0, "it still leads");
    for seat in 0..5 {
        let value = value_at(&cluster.address(seat).await?).await?;
        ensure!((value == ODD) == (seat == 0), "seat {seat} has {value:?}");
    }
    let saved = plugin.tell("snapshot demo saved.db").await?;
    ensure!(!saved.contains("demo-0"), "{saved}");
    plugin.follow(&said, "replace").await?;
    let after = new_members(&cluster, &before, 5, &[0]).await?;
    cluster.reported(&after).await
}

async fn outvoted_leader(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["sickMemberPolicy"] = "Report".into();
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    replace_the_majority(cluster).await?;
    steps::patch(&cluster, &json!({ "sickMemberPolicy": null })).await?;
    new_members(&cluster, &before, 3, &[0, 1, 2]).await.map(drop)
}

async fn outvoted_leader_in_chart(cx: &Ctx) -> Result<()> {
    let (cluster, before) = install_chart(cx, ",sickMemberPolicy=Report").await?;
    replace_the_majority(cluster).await?;
    let annotate = format!("annotate statefulset etcd {SICK_MEMBER_POLICY}-");
    cx.kubectl.run_line(&annotate).await?;
    new_members(&cluster, &before, 3, &[0, 1, 2]).await.map(drop)
}

/// Seat 0 is outvoted, and leads once seats 2 and 1 have lost their data in turn, as in a rollout without persistence. Only the policy
/// `Report` keeps it from being repaired first.
async fn replace_the_majority(cluster: Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    restore_uneven(cluster, &[0], &[1, 2], NO_OPS_WITH_LOGINS).await?;
    start(&cluster, 0).await?;
    until("seat 0 to be outvoted", secs(60), async || {
        let report = agent::status(&cluster.pod(0).await?.ip.context("no address")?).await?;
        ensure!(report["outvoted"] == true, "{}", report["why"]);
        Ok(())
    })
    .await?;
    let majority_serves = async || {
        let ready = Vec::from_iter(cluster.pods().await?.values().map(|pod| pod.ready));
        ensure!(ready == [false, true, true], "{ready:?}");
        Ok(())
    };
    cluster.lead_from(1).await?;
    // Seat 0 must not find a majority with the new member, as it would after some seconds.
    let cut = format!("{} {}", cluster.end(&[0]), cluster.end(&[1]));
    cx.fault_at_end(&format!("heal {cut}"));
    cx.fault(&format!("cut {cut} --ports 2379")).await?;
    lose_volume(&cluster, 2).await?;
    until("a new member of seat 2", secs(90), majority_serves).await?;
    cluster.lead_from(2).await?;
    for container in ["agent", "etcd"] {
        cx.fault(&format!("stop {} {container}", cluster.path(1))).await?;
    }
    cx.step("seat 0 is made the leader");
    let leader = cluster.address(2).await?;
    let members = cx.world.etcd.view(&leader).await?.members;
    let odd = members.iter().find(|member| member.name == cluster.seat(0));
    cx.world.etcd.move_leader(&leader, odd.context("no member")?.id).await?;
    cx.fault(&format!("heal {cut}")).await?;
    lose_volume(&cluster, 1).await?;
    until("a new member of seat 1", secs(90), majority_serves).await
}

async fn install_chart<'a>(cx: &'a Ctx, values: &str) -> Result<(Cluster<'a>, Settled)> {
    let cluster = cx.cluster("etcd").without_tls().with_password("secret");
    let values = format!("auth.rbac.create=true,auth.rbac.rootPassword=secret{values}");
    let helm = Helm::new(cx, "etcd", "deploy/etcd-chart").await?;
    helm.apply("install", &["--set", &values]).await?;
    Ok((cluster, cluster.converged(3, secs(30)).await?))
}

async fn in_chart(cx: &Ctx) -> Result<()> {
    let (cluster, before) = install_chart(cx, "").await?;
    let copies = restore_uneven(cluster, &[0], &[1, 2], NO_OPS_WITH_LOGINS).await?;
    reading(&cluster, start_and_heal(&cluster, &copies, &before, &[0])).await?;
    let plugin = Plugin::new(cx)?;
    until("doctor to find only the old data", secs(30), async || {
        let doctor = plugin.run("doctor etcd").await?;
        let found = String::from_utf8_lossy(&doctor.stdout);
        ensure!(doctor.status.code() == Some(3), "{doctor:?}");
        ensure!(
            found.matches("Warning").count() == 1 && found.contains("archive/1-differs"),
            "{found}"
        );
        Ok(())
    })
    .await
}

async fn reported_in_chart(cx: &Ctx) -> Result<()> {
    cx.kubectl.apply(&volume("1Gi")).await?;
    let values = ",sickMemberPolicy=Report,disasterRecovery.enabled=true,disasterRecovery.pvc.existingClaim=backups,\
        disasterRecovery.cronjob.schedule=0 0 29 2 *";
    let (cluster, before) = install_chart(cx, values).await?;
    restore_uneven(cluster, &[0], &[1, 2], NO_OPS_WITH_LOGINS).await?;
    start(&cluster, 0).await?;
    let note = until("the Event", secs(60), async || {
        let notes = false_alarms::recorded(cx, Reason::MembersDiffer).await?;
        notes.into_iter().next().context("there is none")
    })
    .await?;
    cx.note(&note);
    run_schedule(cx, "etcd-snapshotter", "once").await?;
    let log = cx.kubectl.run_line("logs job/once").await?;
    let source = log.lines().find(|line| line.contains("taking snapshot "));
    ensure!(source.is_some_and(|line| !line.contains("//etcd-0.")), "{log}");

    let plugin = Plugin::new(cx)?;
    let doctor = plugin.run("doctor etcd").await?;
    let found = String::from_utf8_lossy(&doctor.stdout);
    ensure!(
        doctor.status.code() == Some(4) && found.contains("differs"),
        "{doctor:?}"
    );
    plugin.follow(&note, "replace").await?;
    new_members(&cluster, &before, 3, &[0]).await.map(drop)
}

/// Restores copies of which the `odd` ones have other writes in the same term, and starts the `sound` ones. Seat 0 is among the former.
///
/// The sound members begin with two entries that take no revision, so the others are two revisions ahead. `no_ops` more widen that gap.
pub(super) async fn restore_uneven<'a>(
    cluster: Cluster<'a>,
    odd: &[u32],
    sound: &[u32],
    no_ops: u32,
) -> Result<Copies<'a>> {
    let cx = cluster.cx;
    let copies = Copies::new(cluster, u32::try_from(odd.len() + sound.len())?)?;
    let (&newest, older) = sound.split_first().context("no sound seat")?;
    cx.causes(Reason::MembersDiffer);
    cluster.lead_from(0).await?;
    cluster.put_data("before").await?;
    cx.world.etcd.put(&cluster.address(0).await?, KEY, RIGHT).await?;
    write(&cluster, 0, 90).await?;
    for seat in older {
        copies.take(*seat).await?;
    }
    write(&cluster, 0, 10).await?;
    copies.take(newest).await?;
    cluster.lead_from(newest).await?;
    write(&cluster, 0, 9).await?;
    cx.world.etcd.put(&cluster.address(0).await?, KEY, ODD).await?;
    for seat in odd {
        copies.take(*seat).await?;
    }
    copies.restore_and_start(sound).await?;
    let mut client = etcd::connect(&cluster.address(newest).await?).await?;
    for _ in 0..no_ops {
        client.delete("absent", None).await?;
    }
    write(&cluster, newest, 30).await?;
    Ok(copies)
}

/// Copies the volumes of three idle members, and changes the value in the databases of the first seats.
pub(super) async fn falsified<'a>(cluster: Cluster<'a>, values: &[&str]) -> Result<Copies<'a>> {
    let (cx, copies) = (cluster.cx, Copies::new(cluster, 3)?);
    cx.causes(Reason::MembersDiffer);
    cluster.put_data("before").await?;
    cx.world.etcd.put(&cluster.address(0).await?, KEY, RIGHT).await?;
    // etcd commits its database every 100 ms, and would otherwise apply the write again.
    sleep(secs(1)).await;
    for seat in 0..3 {
        copies.take(seat).await?;
    }
    for (seat, value) in (0..).zip(values) {
        let script =
            format!(r#"cd "$2/data/member/snap" && grep -q '{RIGHT}' db && LC_ALL=C sed -i 's/{RIGHT}/{value}/g' db"#);
        copies.on_volume(seat, &script).await?;
    }
    Ok(copies)
}

pub(super) async fn start_and_heal(
    cluster: &Cluster<'_>,
    copies: &Copies<'_>,
    before: &Settled,
    odd: &[u32],
) -> Result<Settled> {
    futures::future::try_join_all(odd.iter().map(|seat| start(cluster, *seat))).await?;
    healed(cluster, copies, before, odd).await
}

/// Waits until the `odd` seats have new members, and checks that their old data is where the Events say.
pub(super) async fn healed(
    cluster: &Cluster<'_>,
    copies: &Copies<'_>,
    before: &Settled,
    odd: &[u32],
) -> Result<Settled> {
    let (cx, began) = (cluster.cx, Instant::now());
    let notes = until("the data to be set aside", secs(120), async || {
        let notes = false_alarms::recorded(cx, Reason::DataSetAside).await?;
        ensure!(notes.len() == odd.len(), "{notes:?}");
        Ok(notes)
    })
    .await?;
    cx.note(format!("after {:.1} s: {notes:?}", began.elapsed().as_secs_f64()));
    let after = new_members(cluster, before, u32::try_from(before.members.len())?, odd).await?;
    cx.note(format!(
        "all pods are ready after {:.1} s",
        began.elapsed().as_secs_f64()
    ));
    ensure!(
        notes.iter().all(|note| note.ends_with("/archive/1-differs")),
        "{notes:?}"
    );
    for seat in odd {
        let script = format!(r#"grep -q '{ODD}' "$1/archive/1-differs/data/member/snap/db""#);
        copies.on_volume(*seat, &script).await?;
    }
    let events = cx
        .kubectl
        .run_line("get events -o jsonpath={.items[*].message}")
        .await?;
    let command = format!("muster replace {}", cluster.name());
    ensure!(!events.contains(&command), "an Event advises a replacement: {events}");
    Ok(after)
}

/// Waits until exactly the `odd` seats have other members than `before`, and all have the majority's data.
async fn new_members(cluster: &Cluster<'_>, before: &Settled, size: u32, odd: &[u32]) -> Result<Settled> {
    let after = until("new members of those seats", secs(240), async || {
        let after = cluster.converged(size, secs(5)).await?;
        for (name, id) in &before.members {
            let is_odd = odd.iter().any(|seat| cluster.seat(*seat) == *name);
            ensure!((after.members[name] != *id) == is_odd, "{before:?} became {after:?}");
        }
        Ok(after)
    })
    .await?;
    ensure!(after.cluster_id == before.cluster_id, "it is another cluster");
    for seat in 0..size {
        let value = value_at(&cluster.address(seat).await?).await?;
        ensure!(value == RIGHT, "seat {seat} has {value:?}");
    }
    cluster.check_data("before").await?;
    Ok(after)
}

/// Does `work` while clients read through the Service, each time on a new connection. None may get other data than the majority's.
pub(super) async fn reading<T>(cluster: &Cluster<'_>, work: impl Future<Output = Result<T>>) -> Result<T> {
    let (address, reads) = (
        cluster.service_address().await?,
        RefCell::new(BTreeMap::<String, u32>::new()),
    );
    let read = async || {
        loop {
            if let Ok(Ok(value)) = timeout(secs(1), value_at(&address)).await {
                *reads.borrow_mut().entry(value).or_default() += 1;
            }
            sleep(Duration::from_millis(50)).await;
        }
    };
    let result = tokio::select! {
        result = work => result,
        ((), ()) = async { tokio::join!(read(), read()) } => unreachable!("the readers never end"),
    };
    let reads = reads.take();
    cluster.cx.note(format!("reads through the Service: {reads:?}"));
    ensure!(reads.keys().eq([RIGHT]), "the Service has answered {reads:?}");
    result
}

pub(super) async fn value_at(address: &str) -> Result<String> {
    let response = etcd::connect(address).await?.get(KEY, None).await?;
    Ok(response
        .kvs()
        .first()
        .map_or(Ok("nothing"), etcd_client::KeyValue::value_str)?
        .to_owned())
}
