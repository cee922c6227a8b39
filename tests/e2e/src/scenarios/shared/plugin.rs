//! Runs `kubectl muster`. kubectl finds the plugin beside this program.

use std::env;
use std::ffi::OsString;
use std::fs::File;
use std::path::PathBuf;
use std::process::Output;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::process::{Child, Command};

use crate::ctx::Ctx;
use crate::wait::secs;

/// The plugin in the namespace of a scenario.
pub(crate) struct Plugin<'a> {
    pub(crate) cx: &'a Ctx,
    /// `PATH`, with the plugin's folder first.
    pub(crate) path: OsString,
    /// The folder for the files that it writes.
    pub(crate) folder: PathBuf,
    /// The timeout of each command.
    pub(crate) timeout: Duration,
}

impl<'a> Plugin<'a> {
    pub(crate) fn new(cx: &'a Ctx) -> Result<Self> {
        let program = env::current_exe()?;
        let beside = program.parent().context("a program without a folder")?.to_owned();
        ensure!(
            beside.join("kubectl-muster").exists(),
            "there is no kubectl-muster in {}",
            beside.display()
        );
        let usual = env::var_os("PATH").unwrap_or_default();
        let path = env::join_paths([beside].into_iter().chain(env::split_paths(&usual)))?;
        let folder = cx.world.bed.root().join("out/e2e").join(&cx.namespace);
        if folder.exists() {
            std::fs::remove_dir_all(&folder)?;
        }
        std::fs::create_dir_all(&folder)?;
        Ok(Self {
            cx,
            path,
            folder,
            timeout: secs(300),
        })
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new("kubectl");
        command.arg("muster").arg(format!("--namespace={}", self.cx.namespace));
        command.args(line.split_whitespace()).env("PATH", &self.path);
        command.current_dir(&self.folder).kill_on_drop(true);
        command
    }

    /// Runs a command, whatever its exit code.
    pub(crate) async fn run(&self, line: &str) -> Result<Output> {
        self.cx.step(format!("kubectl muster {line}"));
        let output = tokio::time::timeout(self.timeout, self.command(line).output()).await;
        Ok(output.with_context(|| format!("kubectl muster {line} does not end"))??)
    }

    /// Starts a command that runs until it is stopped.
    pub(crate) fn watch(&self, line: &str) -> Result<Watching> {
        self.cx.step(format!("kubectl muster {line}"));
        let shown = self.folder.join("watched");
        let mut command = self.command(line);
        command.stdout(File::create(&shown)?);
        command.stderr(File::create(shown.with_extension("err"))?);
        let process = command.spawn()?;
        Ok(Watching { process, shown })
    }

    /// Runs a command that has to succeed, and returns what it prints.
    pub(crate) async fn tell(&self, line: &str) -> Result<String> {
        let output = self.run(line).await?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "kubectl muster {line} ended with {}: {said}",
            output.status
        );
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs a command that needs `--yes` without it, and returns the plan that it prints before it fails.
    pub(crate) async fn unconfirmed(&self, line: &str) -> Result<String> {
        let output = self.run(line).await?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.code() == Some(1) && said.contains("Pass --yes"), "{said}");
        Ok(String::from_utf8(output.stdout)?)
    }

    pub(crate) async fn seats(&self) -> Result<Vec<Value>> {
        let detail: Value = serde_json::from_str(&self.tell("status demo -o json").await?)?;
        Ok(detail["seats"].as_array().context("no seats")?.clone())
    }
}

/// A running `--watch` command.
pub(crate) struct Watching {
    process: Child,
    /// The file with its output.
    shown: PathBuf,
}

impl Watching {
    /// Interrupts the command as Ctrl-C does, and returns its messages.
    pub(crate) async fn interrupt(mut self) -> Result<String> {
        let pid = self.process.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        kill_process(pid.context("the command has exited")?, Signal::INT)?;
        self.process.wait().await?;
        Ok(std::fs::read_to_string(self.shown.with_extension("err"))?)
    }

    /// Stops the command, and returns its output.
    pub(crate) async fn end(mut self) -> Result<String> {
        self.process.kill().await?;
        Ok(std::fs::read_to_string(self.shown)?)
    }
}
