//! A PVC with space for two snapshots holds two, and the user keeps fewer, as the failed backup advises.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{object, run_schedule, volume};
use crate::scenarios::shared::steps::store;
use crate::scenarios::shared::volumes::volume_shell;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "backup-store-full",
        "a shorter retention frees a full PVC, and the EtcdBackups follow",
        with_operator
    ),
    scenario!(
        Hard,
        "chart-store-full",
        "a lower snapshotHistoryLimit frees the etcd chart's full PVC",
        with_chart
    )
    .needs(&[Tool::Helm]),
    scenario!(
        Hard,
        "chart-store-inherited",
        "a PVC of the advised size goes on taking snapshots after a restore",
        after_restore
    )
    .needs(&[Tool::Helm]),
];

const CRON_JOB: &str = "demo-snapshotter";
const RARELY: &str = "0 0 29 2 *";

async fn with_operator(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    let keep = async |count: u32| {
        let template = json!({ "clusterName": "demo", "store": store() });
        let spec = json!({ "schedule": RARELY, "retention": { "last": count }, "template": template });
        cx.kubectl.apply(&object("EtcdBackupSchedule", CRON_JOB, spec)).await?;
        until("the CronJob's retention", secs(60), async || {
            let found = json!(cx.kubectl.get(&format!("cronjob/{CRON_JOB}")).await?).to_string();
            ensure!(found.contains(&format!(r#""--keep-last","{count}""#)), "{found}");
            Ok(())
        })
        .await
    };
    run(&demo, keep).await?;
    until("the pruned EtcdBackups to go", secs(60), async || {
        let left = cx.kubectl.run_line("get etcdbackups --output=name").await?;
        ensure!(
            left.contains("fourth") && !left.contains("first") && !left.contains("second"),
            "{left}"
        );
        Ok(())
    })
    .await
}

async fn with_chart(cx: &Ctx) -> Result<()> {
    let helm = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    let keep = async |count: u32| {
        let job = json!({ "schedule": RARELY, "snapshotHistoryLimit": count });
        let saving = json!({ "enabled": true, "pvc": { "existingClaim": "backups" }, "cronjob": job });
        let saving = format!("--set-json=disasterRecovery={saving}");
        helm.apply(
            "upgrade",
            &["--install", OPEN, "--set=fullnameOverride=demo,replicaCount=1", &saving],
        )
        .await
    };
    run(&cx.cluster("demo").without_tls(), keep).await
}

async fn after_restore(cx: &Ctx) -> Result<()> {
    let helm = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    let job = json!({ "schedule": RARELY, "snapshotHistoryLimit": 2 });
    let saving = json!({ "enabled": true, "pvc": { "existingClaim": "backups" }, "cronjob": job });
    let saving = format!("--set-json=disasterRecovery={saving}");
    let values = "--set=fullnameOverride=demo,replicaCount=1";
    cx.kubectl.apply(&volume("1Gi")).await?;
    helm.apply("install", &[OPEN, values, &saving]).await?;
    let on_node = fill_small_store(&cx.cluster("demo").without_tls(), "3500k").await?;
    let inherited = run_schedule(cx, CRON_JOB, "third").await?;
    helm.run("uninstall", &[]).await?;
    cx.kubectl
        .run_line("delete pvc/data-demo-0 configmap/demo-birth")
        .await?;
    cx.watch.given_up("demo");
    helm.apply(
        "install",
        &[OPEN, values, &saving, "--set=startFromSnapshot.enabled=true"],
    )
    .await?;
    for job in ["fourth", "fifth", "sixth"] {
        run_schedule(cx, CRON_JOB, job).await?;
    }
    on_node(&format!(r#"test -e "$1"/{inherited}.json"#)).await
}

/// Saves two snapshots of 1 MB, and shrinks their PVC to `size`. Returns a shell on that volume.
async fn fill_small_store(demo: &Cluster<'_>, size: &str) -> Result<impl AsyncFn(&str) -> Result<()> + use<>> {
    let cx = demo.cx;
    // A page that etcd rewrites stays in the file, so one large value could count twice.
    let mut client = demo.client().await?;
    for number in 0..100 {
        let mut value = vec![0; 10_000];
        rand::fill(&mut value[..]);
        client.put(format!("large/{number}"), value, None).await?;
    }
    run_schedule(cx, CRON_JOB, "first").await?;
    run_schedule(cx, CRON_JOB, "second").await?;
    cx.step(format!("the PVC becomes a tmpfs of {size} with the same contents"));
    let node = "get pods --selector job-name=second --output=jsonpath={.items[0].spec.nodeName}";
    let on_node = volume_shell(cx, "backups", &cx.kubectl.run_line(node).await?).await?;
    on_node(&format!(
        r#"cd "$1"; mount -t tmpfs -o size={size} tmpfs "$1"; cp -a . "$1""#
    ))
    .await?;
    cx.at_end("the small volume", on_node(r#"umount --lazy "$1""#));
    Ok(async move |script: &str| on_node(script).await)
}

async fn run(demo: &Cluster<'_>, keep: impl AsyncFn(u32) -> Result<()>) -> Result<()> {
    let cx = demo.cx;
    cx.kubectl.apply(&volume("1Gi")).await?;
    keep(48).await?;
    let on_node = fill_small_store(demo, "2500k").await?;
    cx.kubectl
        .run_line(&format!("create job third --from=cronjob/{CRON_JOB}"))
        .await?;
    let advice = until("the advice", secs(90), async || {
        let log = cx.kubectl.run_line("logs job/third").await?;
        ensure!(log.contains("keep fewer snapshots"), "{log}");
        Ok(log)
    });
    cx.note(advice.await?);

    keep(1).await?;
    cx.kubectl
        .run_line("delete job third --cascade=foreground --ignore-not-found")
        .await?;
    let key = run_schedule(cx, CRON_JOB, "fourth").await?;
    on_node(&format!(r#"cd "$1"; test "$(echo */*/*.json)" = {key}.json"#)).await
}
