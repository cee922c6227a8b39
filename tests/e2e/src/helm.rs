//! Helm itself, in a scenario's namespace.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tokio::process::Command;

use crate::ctx::Ctx;

/// The value with which the etcd chart runs without a password or TLS.
pub(crate) const OPEN: &str = "--set=auth.rbac.create=false";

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
        let pinned = Self::of_version(cx, "4", release, chart).await?;
        Ok(match std::env::var_os("MUSTER_HELM") {
            Some(other) => Self {
                program: other.into(),
                ..pinned
            },
            None => pinned,
        })
    }

    /// The same with the pinned Helm of this `major` version.
    pub(crate) async fn of_version(cx: &Ctx, major: &str, release: &str, chart: &str) -> Result<Self> {
        Ok(Self {
            program: cx.path_from("helm.sh", &[major]).await?,
            release: release.to_owned(),
            chart: cx.world.bed.root().join(chart).display().to_string(),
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

    /// Renders the release.
    pub(crate) async fn template(&self, settings: &[&str]) -> Result<String> {
        self.output(
            "template",
            &[&[self.chart.as_str(), "--kube-version=1.29"], settings].concat(),
        )
        .await
    }

    /// Runs a command on the release; Helm's error output becomes the error.
    pub(crate) async fn run(&self, verb: &str, arguments: &[&str]) -> Result<()> {
        self.output(verb, arguments).await.map(drop)
    }

    /// The same, and returns what Helm has printed. `verb` may have several words.
    pub(crate) async fn output(&self, verb: &str, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(&self.program);
        command
            .args(verb.split(' '))
            .args([&self.release, "--namespace", &self.namespace]);
        let output = command.args(arguments).kill_on_drop(true).output().await;
        let output = output.context("helm")?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "helm {verb} {}: {said}", arguments.join(" "));
        Ok(String::from_utf8(output.stdout)?)
    }
}

/// The values that Helm makes of these `--set` arguments.
pub(crate) async fn values_of(cx: &Ctx, settings: &[&str]) -> Result<Value> {
    let chart = cx.scratch("values")?;
    std::fs::write(
        chart.join("Chart.yaml"),
        "{apiVersion: v2, name: values, version: 1.0.0}",
    )?;
    std::fs::create_dir(chart.join("templates"))?;
    std::fs::write(chart.join("templates/values.yaml"), "{{ toYaml .Values }}")?;
    let helm = Helm::new(cx, "values", &chart.display().to_string()).await?;
    Ok(serde_saphyr::from_str(&helm.template(settings).await?)?)
}

/// The options that a refusal of the etcd chart offers on lines of their own, in their order.
pub(crate) fn offers(refusal: &anyhow::Error) -> Vec<String> {
    let text = format!("{refusal:#}");
    let lines = text.lines().filter(|line| line.starts_with("  --"));
    let options = lines.filter_map(|line| line.split(" #").next());
    options.map(|options| options.trim().to_owned()).collect()
}

/// The first of those, which is what users paste.
pub(crate) fn first_offer(refusal: &anyhow::Error) -> Result<String> {
    let first = offers(refusal).into_iter().next();
    first.with_context(|| format!("nothing is offered: {refusal:#}"))
}

/// The commit of release 0.6.0, whose etcd chart is open by default, and has the oldest supported agent.
pub(crate) const OLDEST: &str = "4df560a6";

/// Extracts the etcd chart of a commit, and returns its path. Beside it, the tests' parent chart has its usual place.
pub(crate) async fn earlier_chart(cx: &Ctx, commit: &str) -> Result<String> {
    let folder = cx.scratch(commit)?.display().to_string();
    let extract = r#"git archive "$0" deploy/etcd-chart tests/deploy/chart/parent | tar --extract --directory "$1""#;
    let mut command = Command::new("bash");
    command.args(["-o", "pipefail", "-c", extract, commit, &folder]);
    let output = command.current_dir(cx.world.bed.root()).output().await?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(format!("{folder}/deploy/etcd-chart"))
}
