//! The manual's commands, taken from its pages and run as a reader would run them.

use std::ffi::OsString;
use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::page;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::plugin::Plugin;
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
        "manual-backup",
        "the commands of the backup and restore guides, and the data in each cluster that they restore or roll back",
        backup_and_restore
    )
    .within(600),
];

async fn tutorial(cx: &Ctx) -> Result<()> {
    Shell::new(cx).await?.follow("getting-started/tutorial.md").await?;
    let left = cx.kubectl.run_line("get etcdclusters,pvc,secrets -o name").await?;
    ensure!(left.is_empty(), "the tutorial's clean-up leaves {left}");
    Ok(())
}

async fn backup_and_restore(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx).await?;
    let cluster = cx.cluster("etcd");
    cluster.create(3).await?;
    cluster.put_data("before").await?;
    shell.follow("guides/backup.md").await?;
    let scheduled = "get etcdbackups --selector etcd.etcd.io/backup-schedule=nightly -o name";
    let scheduled = cx.kubectl.run_line(scheduled).await?;
    ensure!(scheduled.lines().count() == 1, "the schedule's backups: {scheduled:?}");

    cluster.put_data("after").await?;
    shell.follow("guides/restore.md").await?;
    shell.follow("guides/rollback.md").await?;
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

/// A reader's shell: in a clone, with the plugin and age installed, and kubectl set to the scenario's namespace.
struct Shell<'a> {
    cx: &'a Ctx,
    folder: PathBuf,
    path: OsString,
}

impl<'a> Shell<'a> {
    async fn new(cx: &'a Ctx) -> Result<Self> {
        let root = cx.world.bed.root();
        let Plugin { folder, path, .. } = Plugin::new(cx)?;
        std::os::unix::fs::symlink(root.join("deploy"), folder.join("deploy"))?;
        fs::copy(
            env::var_os("KUBECONFIG").context("no KUBECONFIG")?,
            folder.join("kubeconfig"),
        )?;
        // The image build has put it into the cache.
        let age = Command::new(root.join("hack/age.sh")).output().await?;
        let age = PathBuf::from(String::from_utf8(age.stdout)?.trim());
        let age = age.parent().context("hack/age.sh found no age")?.to_owned();
        let path = env::join_paths([age].into_iter().chain(env::split_paths(&path)))?;
        let shell = Self { cx, folder, path };
        let namespace = format!("kubectl config set-context --current --namespace {}", cx.namespace);
        shell.run(&namespace).await?;
        Ok(shell)
    }

    async fn follow(&self, name: &str) -> Result<()> {
        let text = fs::read_to_string(self.cx.world.bed.root().join("docs").join(name))?;
        let steps = page::steps(&text);
        ensure!(!steps.is_empty(), "{name} has no commands");
        for step in steps {
            // Each rollback replaces the cluster with exactly one new one.
            if step.script.contains("muster rollback etcd ") || step.script.contains("etcd.etcd.io/rollback=") {
                self.cx.watch.given_up("etcd");
                self.cx.watch.recovered("etcd");
            }
            let found = self.run(&step.script).await.with_context(|| name.to_owned())?;
            if let Some(expected) = step.output {
                ensure!(
                    page::output_matches(&expected, &found),
                    "{name} shows\n{expected}but the output is\n{found}"
                );
            }
        }
        Ok(())
    }

    async fn run(&self, script: &str) -> Result<String> {
        self.cx.step(script.lines().next().unwrap_or_default());
        let mut bash = Command::new("bash");
        bash.args(["-euo", "pipefail", "-c", script]).current_dir(&self.folder);
        bash.env("PATH", &self.path)
            .env("KUBECONFIG", self.folder.join("kubeconfig"));
        let output = bash.kill_on_drop(true).output().await?;
        let (printed, errors) = (String::from_utf8(output.stdout)?, String::from_utf8(output.stderr)?);
        ensure!(output.status.success(), "{script}failed: {printed}{errors}");
        Ok(printed)
    }
}
