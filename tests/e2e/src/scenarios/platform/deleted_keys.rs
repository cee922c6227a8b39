//! The commands of docs/troubleshooting/deleted-keys.md.

use std::collections::BTreeMap;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, DeleteOptions, GetOptions, PutOptions, Txn, TxnOp};
use serde_json::json;

use super::production::{decrypt, store_credentials};
use super::shell::{Shell, code};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{completed, keys, object, run_schedule, volume};
use crate::wait::secs;

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "manual-deleted-keys", "the manual's commands put deleted keys back, from the history and from a restored copy, except leased and rewritten ones", deleted_keys),
    scenario!(Hard, "manual-deleted-keys-encrypted", "the same for 10,000 keys of a cluster with authentication, from an encrypted backup in a bucket", encrypted).needs(&[Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-deleted-keys", "the same from a snapshot of the etcd chart", in_chart).needs(&[Tool::Helm]).within(600),
];

const PAGE: &str = "troubleshooting/deleted-keys.md";
const PREFIX: &str = "/shop/";
const REWRITTEN: &[u8] = b"/shop/rewritten";

type Keys = BTreeMap<Vec<u8>, Vec<u8>>;

async fn deleted_keys(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    let run = async |variables: &str, words: &str| follow(cx, &shell, variables, words).await;
    let cluster = cx.cluster("etcd");
    cluster.create(1).await?;
    let mut client = cluster.client().await?;
    let mut expected = fill(&mut client).await?;
    let saved = expected.clone();
    shell.run("kubectl apply -f deploy/samples/backup-volume.yaml").await?;
    completed(cx, "etcdbackup/once").await?;

    let revision = delete(&mut client).await?;
    client.compact(revision - 1, None).await?;
    let found = run("", "changes()").await?;
    ensure!(
        found == format!("{revision} deleted 6, such as /shop/a  b \n"),
        "{found}"
    );
    let save = async |first, last| {
        let list = code(cx, PAGE, "changes()")?;
        let function = list.split("oldest=").next().unwrap_or_default();
        run(&format!("FIRST={first} LAST={last}\n{function}"), "${FIRST").await
    };
    save(revision, revision).await?;
    put_back(cx, &shell, &mut client, &expected).await?;

    cx.step("a job deletes one key, the application writes, and the job deletes the rest");
    let first = client.delete("/shop/empty", None).await?;
    let first = first.header().context("no header")?.revision();
    for (key, value) in [("/shop/binary", "updated"), ("/shop/created", "later")] {
        client.put(key, value, None).await?;
        expected.insert(key.into(), value.into());
    }
    let lease = client.lease_grant(3600, None).await?.id();
    client
        .put("/shop/lock", "", Some(PutOptions::new().with_lease(lease)))
        .await?;
    let last = delete(&mut client).await?;
    client.put("/shop/done", "", None).await?;
    client.delete("/shop/done", None).await?;
    save(first, last).await?;
    put_back(cx, &shell, &mut client, &expected).await?;

    let revision = delete(&mut client).await?;
    client.compact(revision + 1, None).await?;
    let compacted = save(revision, revision).await;
    let error = format!("{:#}", compacted.err().context("the history is still there")?);
    ensure!(error.contains("revision has been compacted"), "{error}");
    run("BACKUP=once", "etcdbackup/").await?;
    put_back(cx, &shell, &mut client, &saved).await
}

async fn encrypted(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    let cluster = cx.cluster("etcd").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    let mut client = cluster.client().await?;
    let mut expected = fill(&mut client).await?;
    for hundreds in 0..100 {
        let pairs = (0..100).map(|number| (format!("{PREFIX}{hundreds}/{number}").into_bytes(), vec![b'v'; 200]));
        let puts = pairs.clone().map(|(key, value)| TxnOp::put(key, value, None));
        client.txn(Txn::new().and_then(Vec::from_iter(puts))).await?;
        expected.extend(pairs);
    }
    store_credentials(cx).await?;
    let (identity, recipient) = keys(cx).await?;
    let store = json!({ "url": format!("s3://backups/{}", cx.namespace), "secretName": "store-credentials" });
    let spec = json!({ "clusterName": "etcd", "store": store, "recipients": [recipient] });
    cx.kubectl.apply(&object("EtcdBackup", "once", spec)).await?;
    completed(cx, "etcdbackup/once").await?;

    delete(&mut client).await?;
    decrypt(cx, &shell, &identity).await?;
    follow(cx, &shell, "BACKUP=once", "etcdbackup/").await?;
    put_back(cx, &shell, &mut client, &expected).await
}

async fn in_chart(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await?;
    cx.kubectl.apply(&volume("1Gi")).await?;
    let install = "helm install etcd deploy/etcd-chart --set replicaCount=1,auth.rbac.rootPassword=secret \
        --set 'disasterRecovery.enabled=true,disasterRecovery.pvc.existingClaim=backups,disasterRecovery.cronjob.schedule=0 0 29 2 *'";
    shell.run(install).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password("secret");
    cluster.converged(1, secs(120)).await?;
    let mut client = cluster.client().await?;
    let expected = fill(&mut client).await?;
    let key = run_schedule(cx, "etcd-snapshotter", "once").await?;

    delete(&mut client).await?;
    follow(cx, &shell, &format!("KEY={key}"), "helm install").await?;
    put_back(cx, &shell, &mut client, &expected).await
}

/// Runs the page's block that has these words, and returns its output.
async fn follow(cx: &Ctx, shell: &Shell<'_>, variables: &str, words: &str) -> Result<String> {
    cx.step(format!("the commands with {words:?}"));
    let (settings, commands) = (code(cx, PAGE, "ctl()")?, code(cx, PAGE, words)?);
    shell.run_quietly(&format!("{settings}{variables}\n{commands}")).await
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

async fn put_back(cx: &Ctx, shell: &Shell<'_>, client: &mut Client, expected: &Keys) -> Result<()> {
    let began = Instant::now();
    let results = follow(cx, shell, "exec 2>&1", "keys.batches").await?;
    cx.note(format!("{} keys in {:.1?}", expected.len(), began.elapsed()));
    for line in ["SUCCESS", r#""/shop/rewritten" EXISTS"#, r#""/shop/lock" LEASED"#] {
        ensure!(results.contains(line), "no {line} in {results}");
    }
    let read = client.get(PREFIX, Some(GetOptions::new().with_prefix())).await?;
    let found: Keys = read
        .kvs()
        .iter()
        .map(|pair| (pair.key().into(), pair.value().into()))
        .collect();
    ensure!(found == *expected, "the keys or their values differ after {results}");
    Ok(())
}
