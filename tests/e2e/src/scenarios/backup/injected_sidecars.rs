//! A platform that injects an ordinary sidecar and environment variables into every pod, as meshes and agents do.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::ctx::Ctx;
use crate::injector::{INJECTED, Injector, idle_container};
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{completed, object, volume};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "injected-sidecar",
        "every pod gets a sidecar and variables that etcd would misread: the cluster forms, and backups, a schedule and a restore work",
        succeeds
    ),
    scenario!(
        Main,
        "injected-failure",
        "beside a sidecar, a backup that fails is attempted four times; an injected init container that hangs is named",
        fails
    ),
];

/// The annotation by which a pod chooses where the injected container goes: `first`, `init`, or by default last.
const PLACE: &str = "e2e/place";
/// A port of the pod itself on which nothing listens.
const CLOSED: &str = "http://127.0.0.1:1";

fn inject(pod: &mut Value) {
    let variables = [
        ("ETCD_NAME", "injected"),
        ("ETCDCTL_ENDPOINTS", CLOSED),
        ("HTTP_PROXY", CLOSED),
        ("HTTPS_PROXY", CLOSED),
    ];
    let variables = variables.map(|(name, value)| json!({ "name": name, "value": value }));
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let place = pod["metadata"]["annotations"][PLACE].clone();
    for kind in ["initContainers", "containers"] {
        let mut containers = list(&pod["spec"][kind]);
        for container in &mut containers {
            container["env"] = json!([list(&container["env"]), variables.to_vec()].concat());
        }
        match (kind, place.as_str()) {
            ("initContainers", Some("init")) | ("containers", Some("first")) => {
                containers.insert(0, idle_container("a-proxy"));
            }
            ("containers", None) => containers.push(idle_container("proxy")),
            _ => {}
        }
        pod["spec"][kind] = json!(containers);
    }
}

/// The spec of a backup of `demo` whose pod gets the injected container in that place.
fn backup(place: Option<&str>) -> Value {
    let mut spec = json!({ "clusterName": "demo", "store": { "claimName": "backups" } });
    if let Some(place) = place {
        spec["job"] = json!({ "metadata": { "annotations": { PLACE: place } } });
    }
    spec
}

async fn succeeds(cx: &Ctx) -> Result<()> {
    let injector = Injector::start(cx, inject).await?;
    let demo = cx.cluster("demo");
    demo.create(3).await?;
    let pod = cx.kubectl.get("pod/demo-0").await?.context("no pod")?;
    ensure!(pod["metadata"]["labels"][INJECTED] == "true", "{}", pod["metadata"]);
    demo.put_data("before").await?;

    cx.step("kubectl apply a schedule, and backups with the sidecar after and before Muster's container");
    cx.kubectl.apply(&volume("1Gi")).await?;
    let schedule = json!({ "schedule": "* * * * *", "template": backup(None) });
    let schedule = object("EtcdBackupSchedule", "minutely", schedule);
    cx.kubectl.apply(&schedule).await?;
    for (name, place) in [("after", None), ("before", Some("first"))] {
        cx.kubectl.apply(&object("EtcdBackup", name, backup(place))).await?;
    }
    for name in ["after", "before"] {
        completed(cx, &format!("etcdbackup/{name}")).await?;
        is_gone(cx, name).await?;
        ensure!(injector.pods_of(name) == 1, "{} pods", injector.pods_of(name));
    }

    cx.step("kubectl apply an EtcdCluster that begins with the latest snapshot");
    let copy = cx.cluster("copy");
    let mut manifest = copy.manifest(1);
    let restore = json!({ "store": { "claimName": "backups" }, "latestOf": format!("{}/demo", cx.namespace) });
    manifest["spec"]["bootstrap"] = json!({ "restore": restore });
    cx.kubectl.apply(&manifest).await?;
    copy.converged(1, secs(120)).await?;
    copy.check_data("before").await?;
    is_gone(cx, "copy-restore").await?;

    until(
        "a scheduled backup that leaves the CronJob free",
        secs(100),
        async || {
            let schedule = cx.kubectl.get("etcdbackupschedule/minutely").await?;
            let status = schedule.context("no schedule")?["status"].take();
            ensure!(status["lastCompletedAt"].is_string(), "{status}");
            let cron_job = cx.kubectl.get("cronjob/minutely").await?.context("no CronJob")?;
            ensure!(cron_job["status"]["active"].is_null(), "{}", cron_job["status"]);
            Ok(())
        },
    )
    .await?;
    cx.kubectl.run_line("delete etcdbackupschedule minutely").await?;
    Ok(())
}

async fn fails(cx: &Ctx) -> Result<()> {
    let injector = Injector::start(cx, inject).await?;
    cx.cluster("demo").create(1).await?;
    cx.step("kubectl apply a backup for an age key that is none, and one whose init container never exits");
    cx.kubectl.apply(&volume("1Gi")).await?;
    let mut wrong = backup(Some("first"));
    wrong["recipients"] = json!(["age1none"]);
    for (name, spec) in [("wrong", wrong), ("held", backup(Some("init")))] {
        cx.kubectl.apply(&object("EtcdBackup", name, spec)).await?;
    }
    let status = async |name: &str| {
        let backup = cx.kubectl.get(&format!("etcdbackup/{name}")).await?;
        anyhow::Ok(backup.context("no EtcdBackup")?["status"].take())
    };
    until("the init container to be named", secs(100), async || {
        let status = status("held").await?;
        ensure!(status.to_string().contains("init container a-proxy"), "{status}");
        Ok(())
    })
    .await?;
    let failed = until("the last attempt", secs(180), async || {
        let status = status("wrong").await?;
        ensure!(status["phase"] == "Failed", "{status}");
        Ok(status)
    })
    .await?;
    ensure!(
        failed["reason"] != "BackupInterrupted",
        "not in its own words: {failed}"
    );
    is_gone(cx, "wrong").await?;
    ensure!(injector.pods_of("wrong") == 4, "{} pods", injector.pods_of("wrong"));
    cx.kubectl.run_line("delete etcdbackup held").await?;
    Ok(())
}

/// Waits until a Job and its pods are gone.
async fn is_gone(cx: &Ctx, job: &str) -> Result<()> {
    until(&format!("Job {job} and its pods to go"), secs(60), async || {
        let line = format!("get pods --selector batch.kubernetes.io/job-name={job} --output name");
        let pods = cx.kubectl.run_line(&line).await?;
        ensure!(pods.is_empty(), "{pods}");
        ensure!(
            cx.kubectl.get(&format!("job/{job}")).await?.is_none(),
            "the Job is there"
        );
        Ok(())
    })
    .await
}
