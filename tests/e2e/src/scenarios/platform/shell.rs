//! A reader's shell, and the pages of the manual from which the scenarios take their commands and manifests.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::Stdio;
use std::{env, fs};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::page;
use crate::scenarios::shared::plugin::Plugin;

pub(super) const CHART_GUIDE: &str = "guides/etcd-chart.md";
pub(super) const GITOPS: &str = "integrations/gitops.md";

/// The text of a page in `docs/`.
pub(super) fn read_page(cx: &Ctx, name: &str) -> Result<String> {
    fs::read_to_string(cx.world.bed.root().join("docs").join(name)).with_context(|| name.to_owned())
}

/// The README's commands that follow this one, which builds the images.
pub(super) fn after_build(cx: &Ctx, build: &str) -> Result<String> {
    let commands = code(cx, "../README.md", build)?;
    Ok(commands.split_once('\n').context("one line")?.1.to_owned())
}

/// The first code on a page that has these words.
pub(crate) fn code(cx: &Ctx, name: &str, words: &str) -> Result<String> {
    let text = read_page(cx, name)?;
    let found = page::code(&text, words).with_context(|| format!("{name} has no code with {words:?}"))?;
    Ok(found.to_owned())
}

/// The first manifest on the page about Argo CD and Flux that has these words.
pub(super) fn manifest(cx: &Ctx, words: &str) -> Result<Value> {
    Ok(serde_saphyr::from_str(&code(cx, GITOPS, words)?)?)
}

/// A shell in a clone, with the plugin installed, and with kubectl and flux set to the scenario's namespace.
pub(crate) struct Shell<'a> {
    cx: &'a Ctx,
    folder: PathBuf,
    path: OsString,
}

impl<'a> Shell<'a> {
    /// `programs` are installed too.
    pub(crate) async fn new(cx: &'a Ctx, programs: &[PathBuf]) -> Result<Self> {
        let folder = cx.scratch("shell")?;
        std::os::unix::fs::symlink(cx.world.bed.root().join("deploy"), folder.join("deploy"))?;
        // The test cluster has the chart's default images.
        fs::create_dir(folder.join("out"))?;
        fs::write(folder.join("out/images.yaml"), "{}")?;
        fs::copy(
            env::var_os("KUBECONFIG").context("no KUBECONFIG")?,
            folder.join("kubeconfig"),
        )?;
        let installed = programs.iter().filter_map(|program| program.parent());
        let usual = Plugin::new(cx)?.path;
        let path = env::join_paths(installed.map(Path::to_owned).chain(env::split_paths(&usual)))?;
        let shell = Self { cx, folder, path };
        let namespace = format!("kubectl config set-context --current --namespace {}", cx.namespace);
        shell.run_quietly(&namespace).await?;
        Ok(shell)
    }

    /// Runs a script that must succeed, and returns what it has printed.
    pub(crate) async fn run(&self, script: &str) -> Result<String> {
        self.cx.step(script.lines().next().unwrap_or_default());
        self.run_quietly(script).await
    }

    /// The same, without printing it as a step.
    pub(super) async fn run_quietly(&self, script: &str) -> Result<String> {
        let output = self.bash(script).output().await?;
        let (printed, errors) = (String::from_utf8(output.stdout)?, String::from_utf8(output.stderr)?);
        ensure!(output.status.success(), "{script} failed: {printed}{errors}");
        Ok(printed)
    }

    /// Runs a script that must fail, and returns its error.
    pub(super) async fn refusal(&self, script: &str) -> Result<anyhow::Error> {
        let error = self.run(script).await.err();
        let error = error.with_context(|| format!("{script} has succeeded"))?;
        self.cx.step(format!("{error:#}"));
        Ok(error)
    }

    /// Runs a script that must not finish, and stops it with its commands once `reached` has finished.
    pub(super) async fn interrupt(&self, script: &str, reached: impl Future<Output = Result<()>>) -> Result<()> {
        self.cx.step(script.lines().next().unwrap_or_default());
        let mut bash = self.bash(script);
        bash.process_group(0).stdin(Stdio::null());
        let child = bash.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let group = Pid::from_raw(child.id().context("bash has exited")?.try_into()?).context("no process ID")?;
        let mut output = pin!(child.wait_with_output());
        let result = tokio::select! {
            output = &mut output => bail!("{script} has finished: {output:?}"),
            result = reached => result,
        };
        kill_process_group(group, Signal::TERM)?;
        output.await?;
        result
    }

    fn bash(&self, script: &str) -> Command {
        let mut bash = Command::new("bash");
        bash.args(["-euo", "pipefail", "-c", script]).current_dir(&self.folder);
        bash.env("PATH", &self.path)
            .env("KUBECONFIG", self.folder.join("kubeconfig"))
            .env("FLUX_SYSTEM_NAMESPACE", &self.cx.namespace);
        bash.kill_on_drop(true);
        bash
    }
}
