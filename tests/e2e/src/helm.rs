//! Helm itself, in a scenario's namespace.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

use crate::ctx::Ctx;

/// One release of a chart.
#[derive(Clone)]
pub(crate) struct Helm {
    program: PathBuf,
    release: String,
    chart: String,
    namespace: String,
}

impl Helm {
    /// `chart` is a path in the repository. `MUSTER_HELM` may name another Helm than the pinned one.
    pub(crate) async fn new(cx: &Ctx, release: &str, chart: &str) -> Result<Self> {
        let root = cx.world.bed.root();
        let found = Command::new(root.join("hack/helm.sh")).output().await?;
        let said = String::from_utf8_lossy(&found.stderr);
        ensure!(found.status.success(), "hack/helm.sh: {said}");
        let pinned = PathBuf::from(String::from_utf8(found.stdout)?.trim());
        Ok(Self {
            program: std::env::var_os("MUSTER_HELM").map_or(pinned, PathBuf::from),
            release: release.to_owned(),
            chart: root.join(chart).display().to_string(),
            namespace: cx.namespace.clone(),
        })
    }

    /// Whether this is Helm 4, which applies objects on the server.
    pub(crate) async fn applies_server_side(&self) -> Result<bool> {
        let help = Command::new(&self.program).args(["upgrade", "--help"]).output().await?;
        Ok(String::from_utf8(help.stdout)?.contains("--server-side"))
    }

    /// Installs or upgrades the release, and waits until it is ready.
    pub(crate) async fn apply(&self, verb: &str, settings: &[&str]) -> Result<()> {
        self.send(verb, &[settings, &["--wait", "--timeout=4m"]].concat()).await
    }

    /// Installs or upgrades the release, with only these options.
    pub(crate) async fn send(&self, verb: &str, settings: &[&str]) -> Result<()> {
        self.run(verb, &[&[self.chart.as_str()], settings].concat()).await
    }

    /// Runs a command on the release; Helm's error output becomes the error.
    pub(crate) async fn run(&self, verb: &str, arguments: &[&str]) -> Result<()> {
        let mut command = Command::new(&self.program);
        command.args([verb, &self.release, "--namespace", &self.namespace]);
        let output = command.args(arguments).kill_on_drop(true).output().await;
        let output = output.context("helm")?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "helm {verb} {}: {said}", arguments.join(" "));
        Ok(())
    }
}
