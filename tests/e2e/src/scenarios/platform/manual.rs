//! The manual's commands, taken from its pages and run as a reader would run them.

use anyhow::{Context as _, Result, ensure};
use muster_api::protocol::names::START_EMPTY;

use super::production::store_credentials;
use super::shell::{Shell, after_build, code, read_page};
use crate::ctx::Ctx;
use crate::page;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "manual-tutorial",
        "the tutorial's commands give the output that it shows",
        tutorial
    )
    .per_commit(&[Variant::Default]),
    scenario!(
        Main,
        "manual-readme",
        "the README's first install gives a cluster with mutual TLS",
        readme
    ),
    scenario!(
        Main,
        "manual-backup",
        "the commands of the backup and restore guides, and the data in each cluster that they restore or roll back",
        backup_and_restore
    )
    .needs(&[Tool::Versitygw])
    .within(600),
];

async fn readme(cx: &Ctx) -> Result<()> {
    let first = page::code(&read_page(cx, "../README.md")?, "REGISTRY=").map(str::to_owned);
    ensure!(
        first.is_some_and(|commands| commands.starts_with("make deploy")),
        "the operator is not the first"
    );
    Shell::new(cx, &[]).await?.run(&after_build(cx, "make deploy")?).await?;
    let found = cx.cluster("etcd").with_tls().client().await?.get("hello", None).await?;
    let value = found.kvs().first().map(|pair| pair.value());
    ensure!(value == Some(b"world"), "{found:?}");
    Ok(())
}

async fn tutorial(cx: &Ctx) -> Result<()> {
    follow(cx, &reader(cx).await?, "getting-started/tutorial.md").await?;
    let left = cx.kubectl.run_line("get etcdclusters,pvc,secrets -o name").await?;
    ensure!(left.is_empty(), "the tutorial's clean-up leaves {left}");
    Ok(())
}

async fn backup_and_restore(cx: &Ctx) -> Result<()> {
    let shell = reader(cx).await?;
    let cluster = cx.cluster("etcd");
    // The bucket may have the backups of an earlier run.
    let mut manifest = cluster.manifest(3);
    manifest["metadata"]["annotations"][START_EMPTY] = "true".into();
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    store_credentials(cx).await?;
    follow(cx, &shell, "guides/backup.md").await?;
    let scheduled = "get etcdbackups --selector etcd.etcd.io/backup-schedule=nightly -o name";
    let scheduled = cx.kubectl.run_line(scheduled).await?;
    ensure!(scheduled.lines().count() == 1, "the schedule's backups: {scheduled:?}");

    cluster.put_data("after").await?;
    shell.run(&code(cx, "guides/backup-stores.md", "identity.txt")?).await?;
    follow(cx, &shell, "guides/restore.md").await?;
    follow(cx, &shell, "guides/rollback.md").await?;
    for (name, size) in [("restored", 3), ("decrypted", 1), ("etcd", 3)] {
        let restored = cx.cluster(name);
        restored.converged(size, secs(60)).await?;
        restored.check_data("before").await?;
        ensure!(
            restored.check_data("after").await.is_err(),
            "{name} has data from after the backup"
        );
    }
    Ok(())
}

/// A shell with age.
async fn reader(cx: &Ctx) -> Result<Shell<'_>> {
    Shell::new(cx, &[cx.path_from("age.sh", &[]).await?]).await
}

async fn follow(cx: &Ctx, shell: &Shell<'_>, name: &str) -> Result<()> {
    let steps = page::steps(&read_page(cx, name)?);
    ensure!(!steps.is_empty(), "{name} has no commands");
    for step in steps {
        // Each rollback replaces the cluster with exactly one new one.
        if step.script.contains("muster rollback etcd ") || step.script.contains("etcd.etcd.io/rollback=") {
            cx.watch.given_up("etcd");
            cx.watch.recovered("etcd");
        }
        let script = step.script.replace("BUCKET", &format!("backups/{}", cx.namespace));
        let found = shell.run(&script).await.with_context(|| name.to_owned())?;
        if let Some(expected) = step.output {
            ensure!(
                page::output_matches(&expected, &found),
                "{name} shows\n{expected}but the output is\n{found}"
            );
        }
    }
    Ok(())
}
