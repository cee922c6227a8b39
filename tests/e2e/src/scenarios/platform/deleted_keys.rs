//! The commands of docs/troubleshooting/deleted-keys.md.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, DeleteOptions, GetOptions, PutOptions, Txn, TxnOp};
use serde_json::json;

use super::production::store_credentials;
use super::shell::{Shell, code};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{completed, keys, object, run_schedule, volume};
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "manual-deleted-keys", "undelete puts keys back from the history, a backup and a file, except leased and rewritten ones, and leaves nothing behind", deleted_keys),
    scenario!(Hard, "manual-deleted-keys-encrypted", "the same for 10,000 keys of a cluster with authentication, from a point in an encrypted continuous backup in a bucket", encrypted).needs(&[Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-deleted-keys", "the same from a snapshot of the etcd chart, whose etcd takes only small transactions", in_chart).needs(&[Tool::Helm]).within(600),
];

const PAGE: &str = "troubleshooting/deleted-keys.md";
const PREFIX: &str = "/shop/";
const REWRITTEN: &[u8] = b"/shop/rewritten";

type Keys = BTreeMap<Vec<u8>, Vec<u8>>;

async fn deleted_keys(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    let cluster = cx.cluster("etcd");
    cluster.create(1).await?;
    let mut client = cluster.client().await?;
    let mut expected = fill(&mut client).await?;
    let saved = expected.clone();
    shell.run("kubectl apply -f deploy/samples/backup-volume.yaml").await?;
    shell.run("kubectl muster snapshot etcd etcd.db").await?;
    completed(cx, "etcdbackup/once").await?;

    let revision = delete(&mut client).await?;
    client.compact(revision - 1, None).await?;
    let list = shell.run(&code(cx, PAGE, "kubectl muster undelete")?).await?;
    ensure!(
        list.contains(&format!("history begins at revision {revision}")),
        "{list}"
    );
    let offer = list.split('`').nth(1).context("no command is offered")?;
    let unconfirmed = shell.refusal(offer).await?;
    ensure!(
        format!("{unconfirmed:#}").contains("nothing was changed"),
        "{unconfirmed:#}"
    );
    put_back(&shell, offer, &mut client, &expected).await?;

    cx.step("a job deletes one key, the application writes, and the job deletes the rest");
    let first = delete_key(&mut client, "/shop/empty").await?;
    for (key, value) in [("/shop/binary", "updated"), ("/shop/created", "later")] {
        client.put(key, value, None).await?;
        expected.insert(key.into(), value.into());
    }
    let last = delete(&mut client).await?;
    client.put("/shop/done", "", None).await?;
    client.delete("/shop/done", None).await?;
    let range = code(cx, PAGE, "--revisions")?;
    let range = |first: i64, last: i64| range.replace("120-135", &format!("{first}-{last}"));
    put_back(&shell, &range(first, last), &mut client, &expected).await?;

    cx.step("deletions on both sides of a compaction");
    let first = delete_key(&mut client, "/shop/empty").await?;
    client.delete("/shop/created", None).await?;
    expected.remove(b"/shop/created".as_slice());
    client.compact(first + 1, None).await?;
    let last = delete(&mut client).await?;
    let partial = shell.refusal(&format!("{} --yes", range(first, last).trim())).await?;
    ensure!(format!("{partial:#}").contains("--backup BACKUP"), "{partial:#}");
    put_back(&shell, &from_backup(cx, "once")?, &mut client, &expected).await?;

    let revision = delete(&mut client).await?;
    client.compact(revision + 1, None).await?;
    let from_file = "kubectl muster undelete etcd --prefix /shop/ --file etcd.db";
    put_back(&shell, from_file, &mut client, &saved).await?;
    interrupt_a_pod_that_cannot_start(cx, &shell).await?;
    nothing_is_left(cx).await
}

/// The store's PVC is gone, so the command waits until it is stopped.
async fn interrupt_a_pod_that_cannot_start(cx: &Ctx, shell: &Shell<'_>) -> Result<()> {
    cx.kubectl.run_line("delete job once --ignore-not-found").await?;
    cx.kubectl.run_line("delete pvc backups --wait=false").await?;
    let has_pod = until("the reader's pod", secs(60), async || {
        let pods = cx
            .kubectl
            .run_line("get pods --field-selector status.phase=Pending -o name")
            .await?;
        ensure!(pods.contains("muster-reader-"), "{pods}");
        Ok(())
    });
    shell
        .interrupt(&format!("exec {}", from_backup(cx, "once")?), has_pod)
        .await
}

async fn nothing_is_left(cx: &Ctx) -> Result<()> {
    until("the temporary objects to go", secs(45), async || {
        let all = cx
            .kubectl
            .run_line("get jobs,pods,cronjobs,etcdbackupschedules,secrets -o name")
            .await?;
        ensure!(!all.contains("muster-reader-"), "{all}");
        Ok(())
    })
    .await
}

async fn encrypted(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    let cluster = cx.cluster("etcd").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    store_credentials(cx).await?;
    let (identity, recipient) = keys(cx).await?;
    let store =
        json!({ "url": format!("s3://backups/{:x}", rand::random::<u64>()), "secretName": "store-credentials" });
    let template = json!({ "clusterName": "etcd", "store": store, "recipients": [recipient], "verify": true });
    let spec = json!({ "schedule": "0 3 1 1 *", "continuous": { "interval": "1s" }, "template": template });
    cx.kubectl.apply(&object("EtcdBackupSchedule", "nightly", spec)).await?;
    shell
        .run("kubectl wait etcdcluster/etcd --for=condition=Archiving --timeout=2m")
        .await?;
    let mut client = cluster.client().await?;
    let mut expected = fill(&mut client).await?;
    for hundreds in 0..100 {
        let pairs = (0..100).map(|number| (format!("{PREFIX}{hundreds}/{number}").into_bytes(), vec![b'v'; 200]));
        let puts = pairs.clone().map(|(key, value)| TxnOp::put(key, value, None));
        client.txn(Txn::new().and_then(Vec::from_iter(puts))).await?;
        expected.extend(pairs);
    }

    let revision = delete(&mut client).await?;
    until("the deletion in the store", secs(60), async || {
        let listed = shell.run_quietly(
            "kubectl muster backups etcd -o json | jq '[.catalogs[].timelines[].ranges[].last.revision] | max'",
        );
        let stored: i64 = listed.await?.trim().parse()?;
        ensure!(stored > revision, "it ends at {stored}");
        Ok(())
    })
    .await?;
    client.compact(revision + 1, None).await?;
    let command = from_backup(cx, &(revision - 1).to_string())?;
    let locked = shell.refusal(&command).await?;
    ensure!(format!("{locked:#}").contains("--identity FILE"), "{locked:#}");
    shell.run_quietly(&format!("echo {identity} >identity.txt")).await?;
    put_back(
        &shell,
        &format!("{command} --identity identity.txt"),
        &mut client,
        &expected,
    )
    .await?;
    nothing_is_left(cx).await
}

async fn in_chart(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await?;
    cx.kubectl.apply(&volume("1Gi")).await?;
    let install = "helm install etcd deploy/etcd-chart --set 'replicaCount=1,auth.rbac.rootPassword=secret,etcdOptions={--max-txn-ops=2}' \
        --set 'disasterRecovery.enabled=true,disasterRecovery.pvc.existingClaim=backups,disasterRecovery.cronjob.schedule=0 0 29 2 *'";
    shell.run(install).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password("secret");
    cluster.converged(1, secs(120)).await?;
    let mut client = cluster.client().await?;
    let mut expected = fill(&mut client).await?;
    for key in ["/shop/1", "/shop/2", "/shop/3", "/shop/4"] {
        client.put(key, key, None).await?;
        expected.insert(key.into(), key.into());
    }
    let key = run_schedule(cx, "etcd-snapshotter", "once").await?;

    let revision = delete(&mut client).await?;
    client.compact(revision + 1, None).await?;
    let listed = shell
        .run(&code(cx, PAGE, "kubectl muster backups")?.replace("NAME", "etcd"))
        .await?;
    ensure!(listed.contains(&key), "{listed}");
    put_back(&shell, &from_backup(cx, &key)?, &mut client, &expected).await?;
    nothing_is_left(cx).await
}

/// The page's command for a backup.
fn from_backup(cx: &Ctx, backup: &str) -> Result<String> {
    Ok(code(cx, PAGE, "--backup BACKUP")?.trim().replace("BACKUP", backup))
}

/// Writes keys that a shell or etcdctl could mangle, and one with a lease. Returns what must be there in the end.
async fn fill(client: &mut Client) -> Result<Keys> {
    let mut keys = Keys::from([
        ("/shop/a  b ".into(), " two\nlines\n".into()),
        ("/shop/binary".into(), (0..=255).cycle().take(500_000).collect()),
        ("/shop/empty".into(), vec![]),
        (b"/shop/\xff\0\"')\\\n".into(), "--flag %s".into()),
        (REWRITTEN.into(), "old".into()),
    ]);
    for (key, value) in keys.clone() {
        client.put(key, value, None).await?;
    }
    let lease = client.lease_grant(3600, None).await?.id();
    let leased = PutOptions::new().with_lease(lease);
    client.put("/shop/lock", "holder", Some(leased)).await?;
    keys.insert(REWRITTEN.into(), "new".into());
    Ok(keys)
}

/// Deletes the prefix, and then writes one key again. Returns the deletion's revision.
async fn delete(client: &mut Client) -> Result<i64> {
    let deleted = client.delete(PREFIX, Some(DeleteOptions::new().with_prefix())).await?;
    client.put(REWRITTEN, "new", None).await?;
    Ok(deleted.header().context("no header")?.revision())
}

/// Returns the deletion's revision.
async fn delete_key(client: &mut Client, key: &str) -> Result<i64> {
    Ok(client
        .delete(key, None)
        .await?
        .header()
        .context("no header")?
        .revision())
}

/// Runs a command with `--yes`, and compares the keys.
async fn put_back(shell: &Shell<'_>, command: &str, client: &mut Client, expected: &Keys) -> Result<()> {
    let results = shell.run(&format!("{} --yes", command.trim())).await?;
    ensure!(results.contains("exist: 1\n  /shop/rewritten"), "{results}");
    let read = client.get(PREFIX, Some(GetOptions::new().with_prefix())).await?;
    let found: Keys = read
        .kvs()
        .iter()
        .map(|pair| (pair.key().into(), pair.value().into()))
        .collect();
    ensure!(found == *expected, "the keys or their values differ after {results}");
    Ok(())
}
