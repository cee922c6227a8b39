//! Times `kubectl muster undelete` beside the shell programs of 0.8.0's manual, which it takes from the clone's history.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, DeleteOptions, GetOptions, Txn, TxnOp};

use crate::ctx::Ctx;
use crate::page;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::platform::shell::Shell;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "undelete-times",
    "the time to put back 100,000 small keys, and 50 values of 1.4 MB, with the plugin and with etcdctl in a loop",
    run
)
.within(1800)];

const FORMER_PAGE: &str = "db0df7a7:docs/troubleshooting/deleted-keys.md";
/// The prefix, the number of keys and the bytes of a value.
const CASES: [(&str, usize, usize); 3] = [("/few/", 10, 200), ("/many/", 100_000, 200), ("/large/", 50, 1_400_000)];

async fn run(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    let former = shell.run(&format!("git -C deploy show {FORMER_PAGE}")).await?;
    let block = |words: &str| page::code(&former, words).with_context(|| format!("no code with {words}"));
    let changes = block("changes()")?.split("oldest=").next().unwrap_or_default();
    let cluster = cx.cluster("etcd");
    cluster.create(3).await?;
    let mut client = cluster.client().await?;
    for (prefix, keys, bytes) in CASES {
        let numbers = Vec::from_iter(0..keys);
        for batch in numbers.chunks((100_000 / bytes).clamp(1, 128)) {
            let puts = batch
                .iter()
                .map(|number| TxnOp::put(format!("{prefix}{number}"), vec![b'v'; bytes], None));
            client.txn(Txn::new().and_then(Vec::from_iter(puts))).await?;
        }
        let plugin = format!("kubectl muster undelete etcd --prefix {prefix} --revisions $FIRST --yes");
        let settings = block("ctl()")?.replace("/shop/", prefix);
        let loops = format!("{settings}{changes}{}{}", block("${FIRST")?, block("keys.batches")?);
        let ours = time(&shell, &mut client, prefix, &plugin).await?;
        let theirs = time(&shell, &mut client, prefix, &loops).await?;
        let ratio = theirs.as_secs_f64() / ours.as_secs_f64();
        cx.note(format!("{keys} values of {bytes} B: {ours:.1?} with the plugin, {theirs:.1?} with etcdctl, {ratio:.1} times as long"));
    }
    Ok(())
}

/// Deletes the keys, and times a script that must put all of them back.
async fn time(shell: &Shell<'_>, client: &mut Client, prefix: &str, script: &str) -> Result<Duration> {
    let deleted = client.delete(prefix, Some(DeleteOptions::new().with_prefix())).await?;
    let revision = deleted.header().context("no header")?.revision();
    let began = Instant::now();
    shell
        .run(&format!("FIRST={revision} LAST={revision}\n{script}"))
        .await?;
    let took = began.elapsed();
    let back = client
        .get(prefix, Some(GetOptions::new().with_prefix().with_count_only()))
        .await?
        .count();
    ensure!(
        back == deleted.deleted(),
        "{back} of {} keys are back",
        deleted.deleted()
    );
    Ok(took)
}
