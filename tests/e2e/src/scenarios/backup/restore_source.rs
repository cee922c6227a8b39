//! A restore uses the snapshot that was requested, or stops and reports why.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::backups::{fill, named_volume, object, run_schedule};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{
    apply_restore, back_up, condition, confirm_restore, cut_off, delete, delete_with_volumes, discard, has_event,
    latest_of, patch, ready, reason, revision, run_offered, status, store, without_quorum,
};
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "restore-ambiguous",
        "an empty cluster took the name and was backed up: latestOf stops and names both snapshots, and the key restores",
        ambiguous
    )
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "restore-doubtful",
        "the last backup is of a member that was cut off: it is marked, recover refuses, and latestOf takes the better one",
        doubtful
    )
    .within(600),
    scenario!(
        Hard,
        "restore-same-name",
        "all PVCs are lost: the command in the status restores, revisions never repeat, and spec.bootstrap can be removed",
        same_name
    )
    .every_version()
    .per_commit(&[Variant::Etcd37]),
    scenario!(
        Hard,
        "restore-second-try",
        "after a backupName that does not exist, another one is reported truthfully, and a spec without one does not wait",
        second_try
    ),
    scenario!(
        Hard,
        "restore-over-quota",
        "a database above the quota is refused before it serves, and restored once the quota is raised",
        over_quota
    ),
    scenario!(
        Hard,
        "restore-left-over",
        "a key stays in the manifest until the next disaster: the restore waits and names both snapshots, and its command confirms it",
        left_over
    ),
    scenario!(Hard, "restore-left-over-elsewhere", "the same with a schedule that saves to another store than the source's, which at first cannot be listed", left_over_elsewhere).within(600),
];

async fn left_over(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    demo.put_data("january").await?;
    let january = back_up(&demo, "january").await?;
    let restore = json!({ "store": store(), "key": january["key"] });
    discard(&demo).await?;
    apply_restore(&demo, 1, &restore).await?;
    ready(&demo, 1).await?;
    demo.put_data("june").await?;
    let june = back_up(&demo, "june").await?;

    discard(&demo).await?;
    apply_restore(&demo, 1, &restore).await?;
    let said = confirm_restore(&demo).await?;
    for snapshot in [&january, &june] {
        ensure!(said.contains(snapshot["key"].as_str().context("no key")?), "{said}");
    }
    cx.note(said);
    let source = ready(&demo, 1).await?["restoredFrom"].take();
    ensure!(source["key"] == january["key"], "{source}");
    demo.check_data("january").await
}

async fn left_over_elsewhere(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    demo.put_data("january").await?;
    let restore = json!({ "store": store(), "key": back_up(&demo, "january").await?["key"] });
    discard(&demo).await?;
    cx.kubectl.apply(&named_volume("own", "1Gi")).await?;
    let template = json!({ "clusterName": "demo", "store": { "claimName": "own" } });
    let schedule = object(
        "EtcdBackupSchedule",
        "own",
        json!({ "schedule": "0 0 29 2 *", "template": template }),
    );
    apply_restore(&demo, 1, &restore).await?;
    cx.kubectl.apply(&schedule).await?;
    ready(&demo, 1).await?;
    cx.kubectl
        .run_line("wait cronjob/own --for=create --timeout=60s")
        .await?;
    let june = run_schedule(cx, "own", "june").await?;

    cx.kubectl.run_line("delete etcdbackupschedule own").await?;
    discard(&demo).await?;
    let mut unlistable = schedule.clone();
    unlistable["spec"]["template"]["store"]["claimName"] = json!("misspelled");
    cx.kubectl.apply(&unlistable).await?;
    apply_restore(&demo, 1, &restore).await?;
    cx.note(demo.says("Ready", "restore-instead-of=any", secs(240)).await?);
    cx.kubectl.apply(&schedule).await?;
    demo.says("Ready", "Choose one", secs(120)).await?;
    let said = confirm_restore(&demo).await?;
    ensure!(said.contains(&june), "{said}");
    ready(&demo, 1).await?;
    cx.kubectl
        .run_line("wait job/demo-compare --for=delete --timeout=60s")
        .await?;
    demo.check_data("january").await
}

async fn ambiguous(cx: &Ctx) -> Result<()> {
    let (demo, copy) = (cx.cluster("demo"), cx.cluster("copy"));
    demo.create(1).await?;
    demo.put_data("before").await?;
    let good = back_up(&demo, "good").await?;
    discard(&demo).await?;
    demo.create(1).await?;
    let empty = back_up(&demo, "empty").await?;

    apply_restore(&copy, 1, &latest_of(&demo)).await?;
    let said = copy.says("Ready", "Choose one", secs(120)).await?;
    for snapshot in [&good, &empty] {
        for field in ["key", "clusterID", "takenAt"] {
            let fact = snapshot[field].as_str().context(field)?;
            ensure!(said.contains(fact), "{field} {fact} is not in: {said}");
        }
        ensure!(said.contains(&format!("revision {}", snapshot["revision"])), "{said}");
    }
    cx.note(said);
    delete(&copy).await?;
    apply_restore(&copy, 1, &json!({ "store": store(), "key": good["key"] })).await?;
    let source = ready(&copy, 1).await?["restoredFrom"].take();
    for field in ["key", "clusterID", "takenAt", "revision"] {
        ensure!(
            source[field] == good[field],
            "{field}: {source}, but the snapshot is {good}"
        );
    }
    let (first, now) = (source["firstRevision"].as_i64(), revision(&copy).await?);
    ensure!(
        first == Some(now) && now < 10_i64.pow(14),
        "revision {now} after {source}"
    );
    has_event(cx, "Restored").await?;
    copy.check_data("before").await
}

async fn doubtful(cx: &Ctx) -> Result<()> {
    let (plugin, demo, copy) = (Plugin::new(cx)?, cx.cluster("demo"), cx.cluster("copy"));
    demo.apply(3).await?;
    // An etcd that is restarted while it is cut off serves no snapshot.
    patch(&demo, &json!({ "sickMemberPolicy": "Report" })).await?;
    demo.converged(3, secs(180)).await?;
    let cut = cut_off(&demo, 2).await?;
    demo.put_data("while-cut").await?;
    let good = back_up(&demo, "good").await?;
    delete_volumes(&demo, &[0, 1]).await?;
    without_quorum(&demo, 2).await?;
    let stale = back_up(&demo, "stale").await?;
    cx.fault(&format!("heal {cut}")).await?;
    ensure!(
        stale["doubtful"] == true && good["doubtful"].is_null(),
        "{stale}, {good}"
    );
    let listed = cx.kubectl.run_line("get etcdbackup stale").await?;
    ensure!(listed.contains("SnapshotDoubtful"), "{listed}");
    reason(&demo, "BackedUp", "SnapshotDoubtful", 30).await?;
    ensure!(
        status(&demo).await?["lastBackup"]["name"] == "good",
        "a doubtful backup counts as good"
    );

    let refused = plugin.run("recover demo --from 2 --yes").await?;
    let said = String::from_utf8_lossy(&refused.stderr);
    ensure!(!refused.status.success() && said.contains("EtcdBackup good"), "{said}");
    ensure!(!demo.birth().await?.contains_key("recover"), "the recovery was ordered");

    apply_restore(&copy, 1, &latest_of(&demo)).await?;
    let source = ready(&copy, 1).await?["restoredFrom"].take();
    ensure!(source["key"] == good["key"], "{source}");
    copy.check_data("while-cut").await
}

async fn same_name(cx: &Ctx) -> Result<()> {
    let (demo, restore) = (cx.cluster("demo"), json!({ "backupName": "b" }));
    demo.create(1).await?;
    demo.put_data("before").await?;
    back_up(&demo, "b").await?;
    delete_with_volumes(&demo).await?;
    apply_restore(&demo, 1, &restore).await?;
    let said = reason(&demo, "Stalled", "ClusterLost", 120).await?;
    run_offered(cx, &said).await?;
    let status = ready(&demo, 1).await?;
    demo.check_data("before").await?;
    ensure!(condition(&status, "NotRestored").is_null(), "{status}");

    demo.put_data("after").await?;
    let seen = revision(&demo).await?;
    discard(&demo).await?;
    apply_restore(&demo, 1, &restore).await?;
    let source = ready(&demo, 1).await?["restoredFrom"].take();
    let now = revision(&demo).await?;
    ensure!(
        seen < now && now < 1 << 53,
        "clients saw revision {seen}, and now it is {now}"
    );

    cx.step("the everyday manifest, without spec.bootstrap");
    demo.apply(3).await?;
    let status = ready(&demo, 3).await?;
    ensure!(source.is_object() && status["restoredFrom"] == source, "{status}");
    demo.check_data("before").await
}

async fn second_try(cx: &Ctx) -> Result<()> {
    let (demo, copy, plain) = (cx.cluster("demo"), cx.cluster("copy"), cx.cluster("plain"));
    demo.create(1).await?;
    demo.put_data("before").await?;
    back_up(&demo, "b").await?;
    for cluster in [&copy, &plain] {
        apply_restore(cluster, 1, &json!({ "backupName": "typo" })).await?;
        cluster.says("Ready", "typo", secs(90)).await?;
    }
    cx.step("spec.bootstrap cannot be removed from a cluster that waits for its snapshot");
    cx.kubectl
        .refused(&["apply", "-f", "-"], Some(&plain.manifest(1)))
        .await?;
    delete(&copy).await?;
    delete(&plain).await?;
    apply_restore(&copy, 1, &json!({ "backupName": "b" })).await?;
    plain.apply(1).await?;

    let status = ready(&copy, 1).await?;
    ensure!(condition(&status, "NotRestored").is_null(), "{status}");
    ensure!(status["restoredFrom"]["source"] == "EtcdBackup b", "{status}");
    copy.check_data("before").await?;
    let status = ready(&plain, 1).await?;
    ensure!(
        status["restoredFrom"].is_null() && revision(&plain).await? == 1,
        "{status}"
    );
    Ok(())
}

async fn over_quota(cx: &Ctx) -> Result<()> {
    let (demo, copy) = (cx.cluster("demo"), cx.cluster("copy"));
    demo.create(1).await?;
    demo.put_data("before").await?;
    fill(&demo).await?;
    back_up(&demo, "b").await?;
    let mut manifest = copy.manifest(1);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "b" } });
    manifest["spec"]["etcdOptions"] = json!(["--quota-backend-bytes=8000000"]);
    cx.kubectl.apply(&manifest).await?;
    cx.note(copy.says("Ready", "--quota-backend-bytes=", secs(120)).await?);
    patch(&copy, &json!({ "etcdOptions": ["--quota-backend-bytes=80000000"] })).await?;
    ready(&copy, 1).await?;
    copy.put_data("after").await?;
    copy.check_data("before").await
}
