//! Backups to each kind of store, and restores from them: a PVC, S3, Google Cloud Storage and Azure Blob Storage.

use std::rc::Rc;

use anyhow::{Context as _, Result, ensure};
use etcd_client::WatchOptions;
use serde_json::{Value, json};

use crate::bed::Bed;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::namespace;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::backups::{SECRET_KEY, authority, back_up, completed, fill, object, secret, source};
use crate::scenarios::shared::steps::revision;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "backup-claim",
        "an EtcdBackup to a PVC is restored as another cluster, with the data of that time and later revisions; both clusters serve",
        on_a_volume
    ).portable()
    .every_version()
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "backup-s3",
        "a schedule for S3 with a private CA reports a wrong key and continues with the right one; its newest snapshot is restored in another namespace",
        in_a_bucket
    )
    .within(600)
    .per_commit(&[Variant::Etcd37])
    .needs(&[Tool::Versitygw]),
    scenario!(
        Hard,
        "backup-clouds",
        "backups to emulators of Google Cloud Storage and Azure Blob Storage: of an empty etcd, in one request and in parts",
        in_the_clouds
    )
    .within(600)
    .needs(&[Tool::FakeGcsServer, Tool::Azurite]),
];

async fn on_a_volume(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(3).await?;
    demo.put_data("before").await?;
    let leader = demo.leader().await?;
    let snapshot = back_up(cx).await?;
    let source = source(&demo, "once").await?;
    ensure!(
        source != leader || demo.leader().await? != leader,
        "the leader gave the snapshot"
    );
    demo.put_data("after").await?;

    let copy = restored(cx, json!({ "backupName": "once" })).await?;
    let taken = snapshot["revision"].as_i64().context("no revision in the status")?;
    let (now, before) = (revision(&copy).await?, revision(&demo).await?);
    ensure!(
        now > before && now > taken,
        "revision {now}, and {before} in the other cluster"
    );
    let address = copy.address(0).await?;
    let later = cx.world.etcd.range(&address, "data/after/", true).await?;
    ensure!(later.is_empty(), "{later:?} was written after the backup");
    old_watchers_are_told(&copy, taken).await?;
    cx.step("both clusters serve");
    copy.put_data("copy").await?;
    demo.put_data("demo").await?;
    copy.check_data("copy").await?;
    demo.check_data("after").await
}

/// Checks that a watch from a revision before the restore is cancelled as compacted, so that clients list again.
pub(super) async fn old_watchers_are_told(copy: &Cluster<'_>, revision: i64) -> Result<()> {
    let mut client = connect(&copy.address(0).await?).await?;
    let options = WatchOptions::new().with_prefix().with_start_revision(revision);
    let mut stream = client.watch("data/", Some(options)).await?;
    let told = async {
        loop {
            let said = stream.message().await?.context("the stream ended")?;
            // The first response only confirms the watch.
            if !said.created() {
                ensure!(said.canceled() && said.compact_revision() >= revision, "{said:?}");
                return Ok(());
            }
        }
    };
    tokio::time::timeout(secs(10), told).await?
}

async fn in_a_bucket(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    demo.put_data("before").await?;
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    credentials(cx, "wrong").await?;
    let store = json!({
        "url": format!("s3://backups/{}", cx.namespace), "secretName": "s3",
        "settings": { "AWS_ENDPOINT": endpoint, "AWS_REGION": "us-east-1" },
    });
    cx.step("kubectl apply a schedule whose Secret has a wrong key");
    let schedule = json!({
        "schedule": "* * * * *", "retention": { "last": 1 },
        "template": { "clusterName": "demo", "store": store },
    });
    cx.kubectl
        .apply(&object("EtcdBackupSchedule", "minutely", schedule))
        .await?;
    let name = until("a backup that says what is wrong", secs(150), async || {
        let found = cx.kubectl.get("etcdbackups").await?.context("no list")?;
        let first = found["items"][0].clone();
        let reason = &first["status"]["reason"];
        ensure!(reason == "StoreRefused", "{first}");
        Ok(first["metadata"]["name"].as_str().unwrap_or_default().to_owned())
    })
    .await?;
    cx.step("the right key: the same backup goes on");
    credentials(cx, SECRET_KEY).await?;
    completed(cx, &format!("etcdbackup/{name}")).await?;
    until("the schedule to tell of it", secs(20), async || {
        let schedule = cx
            .kubectl
            .get("etcdbackupschedule/minutely")
            .await?
            .context("no schedule")?;
        ensure!(
            schedule["status"]["lastCompletedAt"].is_string(),
            "{}",
            schedule["status"]
        );
        Ok(())
    })
    .await?;
    only_the_newest_stays(cx, &name).await?;
    // The store is all that another namespace, or another Kubernetes, needs.
    let there = Rc::new(Ctx::new(Rc::clone(&cx.world), "backup-s3-there", &cx.version));
    namespace::create(&there).await?;
    let left = Rc::clone(&there);
    cx.at_end("the other namespace", async move { namespace::remove(&left).await });
    credentials(&there, SECRET_KEY).await?;
    let latest = json!({ "store": store, "latestOf": format!("{}/demo", cx.namespace) });
    restored(&there, latest).await.map(drop)
}

/// Runs the schedule `minutely` again, which prunes the first backup. Then suspends it, so that the newest snapshot stays until
/// the restore has finished.
async fn only_the_newest_stays(cx: &Ctx, first: &str) -> Result<()> {
    cx.step("another backup right now: the first one goes");
    cx.kubectl.run_line("create job again --from=cronjob/minutely").await?;
    until("the first backup to be gone", secs(60), async || {
        ensure!(
            cx.kubectl.get(&format!("etcdbackup/{first}")).await?.is_none(),
            "{first} is there"
        );
        Ok(())
    })
    .await?;
    let suspend = r#"{"spec":{"suspend":true}}"#;
    cx.kubectl
        .run(&["patch", "etcdbackupschedule", "minutely", "--type=merge", "-p", suspend])
        .await?;
    until("no backup at work", secs(60), async || {
        let found = cx.kubectl.get("etcdbackups").await?.context("no list")?;
        let mut phases = found["items"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|it| &it["status"]["phase"]);
        ensure!(phases.all(|phase| phase == "Completed" || phase == "Failed"), "{found}");
        Ok(())
    })
    .await
}

/// The key of Azurite's account, which is the same everywhere.
const AZURITE_KEY: &str = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

async fn in_the_clouds(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    let bed = Bed::find()?;
    let (google, azure) = (bed.call(&["gcs", "up"]).await?, bed.call(&["azure", "up"]).await?);
    let account = json!({
        "gcs_base_url": google, "disable_oauth": true, "client_email": "", "private_key": "", "private_key_id": "",
    });
    secret(
        cx,
        "google",
        &json!({ "GOOGLE_SERVICE_ACCOUNT_KEY": account.to_string() }),
    )
    .await?;
    let account = json!({
        "AZURE_STORAGE_ACCOUNT_NAME": "devstoreaccount1", "AZURE_STORAGE_ACCOUNT_KEY": AZURITE_KEY,
        "AZURE_STORAGE_ENDPOINT": azure,
    });
    secret(cx, "azure", &account).await?;
    let store = |scheme: &str, secret: &str| json!({ "url": format!("{scheme}://backups/{}", cx.namespace), "secretName": secret });
    let stores = [("google", store("gs", "google")), ("azure", store("az", "azure"))];
    for size in ["empty", "small", "large"] {
        match size {
            "small" => demo.put_data("before").await?,
            "large" => fill(&demo).await?,
            _ => {}
        }
        for (name, store) in &stores {
            let name = format!("{name}-{size}");
            cx.step(format!("kubectl apply EtcdBackup {name}"));
            let backup = json!({ "clusterName": "demo", "store": store, "verify": true });
            cx.kubectl.apply(&object("EtcdBackup", &name, backup)).await?;
            let snapshot = completed(cx, &format!("etcdbackup/{name}")).await?["snapshot"].clone();
            cx.note(format!("{name}: {} bytes", snapshot["storedSize"]));
        }
    }
    for (name, store) in stores {
        let copy = cx.cluster(&format!("copy-{name}"));
        let latest = json!({ "store": store, "latestOf": format!("{}/demo", cx.namespace) });
        let mut manifest = copy.manifest(1);
        manifest["spec"]["bootstrap"] = json!({ "restore": latest });
        cx.kubectl.apply(&manifest).await?;
        copy.converged(1, secs(180)).await?;
        copy.check_data("before").await?;
    }
    Ok(())
}

/// Makes the cluster `copy` from a snapshot, and checks that it has the data from before it.
async fn restored<'a>(cx: &'a Ctx, restore: Value) -> Result<Cluster<'a>> {
    cx.step("kubectl apply an EtcdCluster that begins with the snapshot");
    let copy = cx.cluster("copy");
    let mut manifest = copy.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "restore": restore });
    cx.kubectl.apply(&manifest).await?;
    copy.converged(3, secs(180)).await?;
    copy.check_data("before").await?;
    Ok(copy)
}

/// Applies the Secret `s3` for the gateway.
pub(super) async fn credentials(cx: &Ctx, key: &str) -> Result<()> {
    let keys = json!({
        "AWS_ACCESS_KEY_ID": "muster", "AWS_SECRET_ACCESS_KEY": key, "ca.crt": authority(cx).await?,
    });
    secret(cx, "s3", &keys).await
}
