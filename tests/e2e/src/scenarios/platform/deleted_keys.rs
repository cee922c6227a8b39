//! The commands of docs/troubleshooting/deleted-keys.md.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, DeleteOptions, GetOptions, PutOptions};

use super::shell::{Shell, code};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::completed;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "manual-deleted-keys",
    "the manual's commands put deleted keys back, from the history and from a restored copy, except leased and rewritten ones",
    deleted_keys
)];

const PAGE: &str = "troubleshooting/deleted-keys.md";
const PREFIX: &str = "/shop/";
const REWRITTEN: &[u8] = b"/shop/rewritten";

type Keys = BTreeMap<Vec<u8>, Vec<u8>>;

async fn deleted_keys(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    let settings = code(cx, PAGE, "ctl()")?;
    let run = async |variables: &str, words: &str| {
        cx.step(format!("the commands with {words:?}"));
        let commands = code(cx, PAGE, words)?;
        shell.run_quietly(&format!("{settings}{variables}\n{commands}")).await
    };
    let cluster = cx.cluster("etcd");
    cluster.create(1).await?;
    let mut client = cluster.client().await?;
    let mut expected = fill(&mut client).await?;
    expected.insert(REWRITTEN.into(), "new".into());
    shell.run("kubectl apply -f deploy/samples/backup-volume.yaml").await?;
    completed(cx, "etcdbackup/once").await?;

    let revision = delete(&mut client).await?;
    client.compact(revision - 1, None).await?;
    let found = run("", "changes()").await?;
    ensure!(
        found == format!("{revision} deleted 6, such as /shop/a  b \n"),
        "{found}"
    );
    run(&format!("REVISION={revision}"), "REVISION - 1").await?;
    let results = run("", "while read").await?;
    check(&mut client, &expected, &results).await?;

    let revision = delete(&mut client).await?;
    client.compact(revision + 1, None).await?;
    let compacted = run(&format!("REVISION={revision}"), "REVISION - 1").await;
    let error = format!("{:#}", compacted.err().context("the history is still there")?);
    ensure!(error.contains("revision has been compacted"), "{error}");
    run("BACKUP=once", "backupName").await?;
    let results = run("", "while read").await?;
    check(&mut client, &expected, &results).await
}

/// Writes keys that a shell or etcdctl could mangle, and returns them. Also writes one with a lease.
async fn fill(client: &mut Client) -> Result<Keys> {
    let keys = Keys::from([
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
    Ok(keys)
}

/// Deletes the prefix, and then writes one key again. Returns the deletion's revision.
async fn delete(client: &mut Client) -> Result<i64> {
    let deleted = client.delete(PREFIX, Some(DeleteOptions::new().with_prefix())).await?;
    client.put(REWRITTEN, "new", None).await?;
    Ok(deleted.header().context("no header")?.revision())
}

async fn check(client: &mut Client, expected: &Keys, results: &str) -> Result<()> {
    for line in [
        r#""/shop/binary" SUCCESS"#,
        r#""/shop/rewritten" FAILURE"#,
        r#""/shop/lock" LEASED"#,
    ] {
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
