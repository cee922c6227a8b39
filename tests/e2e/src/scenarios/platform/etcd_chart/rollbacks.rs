//! Whatever Helm accepts can be rolled back: from each of the chart's sets of example values to each other one.
//!
//! The releases have no members, so that each upgrade takes seconds. The hook runs for real. The templates of the last release run
//! it with the present agent.

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::ctx::Ctx;
use crate::helm::{Helm, OLDEST, earlier_chart};

const CHART: &str = "deploy/etcd-chart";
const EXAMPLES: &str = "tests/deploy/chart/etcd-values";
const WITH_PASSWORD: &str = "accepted-password.yaml";
const ALL_REVISIONS: &str = "--history-max=0";
const AT_ONCE: usize = 3;
const WITHOUT_MEMBERS: &str = concat!(
    "--set=replicaCount=0,statefulset.replicaCount=null,agent.image.tag=",
    env!("CARGO_PKG_VERSION")
);
/// The test cluster has cert-manager's CRDs only on demand.
const OWN_CERTIFICATES: &str =
    "--set=tls.mode=Secrets,tls.issuerRef=null,tls.secretNames.server=a,tls.secretNames.peer=b,tls.secretNames.agent=c";

/// A file of example values.
struct Example {
    path: String,
    text: String,
}

impl Example {
    fn all(cx: &Ctx) -> Result<Vec<Self>> {
        let mut all = Vec::new();
        for entry in std::fs::read_dir(cx.world.bed.root().join(EXAMPLES))? {
            let path = entry?.path().display().to_string();
            if path.contains("/accepted-") {
                let text = std::fs::read_to_string(&path)?;
                all.push(Self { path, text });
            }
        }
        all.sort_by(|one, other| one.path.cmp(&other.path));
        Ok(all)
    }

    fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    fn arguments(&self) -> Vec<&str> {
        let mut arguments = vec!["--values", &self.path, WITHOUT_MEMBERS];
        if self.text.contains("CertManager") {
            arguments.push(OWN_CERTIFICATES);
        }
        arguments
    }

    /// Whether a release of `chart` with these values is upgraded to those of `to`. One of the last release's chart keeps its
    /// values, unless it has a password, whose Secret is marked in the upgrade.
    fn is_upgraded(&self, chart: &str, to: &Self) -> bool {
        let is_same = self.path == to.path;
        if chart == CHART {
            !is_same
        } else {
            is_same || self.path.ends_with(WITH_PASSWORD)
        }
    }

    /// Whether the chart's own Secret stays after an upgrade to these values, for the pods or for the data on the PVCs. The guide
    /// says that Helm 3 then goes back by an upgrade.
    fn keeps_secret(&self) -> bool {
        let names_own = self.text.contains("existingSecret: '{{ .Release.Name }}'");
        names_own || !self.text.contains("create: true")
    }
}

pub(super) async fn run(cx: &Ctx) -> Result<()> {
    let examples = Example::all(cx)?;
    let charts = [CHART.to_owned(), earlier_chart(cx, OLDEST).await?];
    let mut starts = Vec::new();
    for chart in &charts {
        for major in ["3", "4"] {
            starts.extend(examples.iter().map(|from| (chart, major, from)));
        }
    }
    let runs = stream::iter(starts.into_iter().enumerate()).map(async |(at, (chart, major, from))| {
        let release = format!("etcd-r{at}");
        let first = Helm::of_version(cx, major, &release, chart).await?;
        first.send("install", &from.arguments()).await?;
        let helm = Helm::of_version(cx, major, &release, CHART).await?;
        for to in examples.iter().filter(|to| from.is_upgraded(chart, to)) {
            let story = format!("Helm {major}: {chart} with {}, to {}", from.name(), to.name());
            cx.step(&story);
            there_and_back(cx, [&first, &helm], &release, from, to)
                .await
                .context(story)?;
        }
        helm.run("uninstall", &[]).await
    });
    runs.buffer_unordered(AT_ONCE).try_collect().await
}

/// `first` has the chart that was installed, and `helm` the present one.
async fn there_and_back(
    cx: &Ctx,
    [first, helm]: [&Helm; 2],
    release: &str,
    from: &Example,
    to: &Example,
) -> Result<()> {
    let before = state(cx, release, from).await?;
    helm.send("upgrade", &[to.arguments(), vec![ALL_REVISIONS]].concat())
        .await?;
    if let Err(error) = helm.run("rollback", &["1", ALL_REVISIONS]).await {
        let is_known = from.text.contains("rootPassword") && to.keeps_secret() && !helm.applies_server_side().await?;
        ensure!(is_known, "{error:#}");
        helm.run("rollback", &[ALL_REVISIONS]).await?;
        first
            .send("upgrade", &[from.arguments(), vec![ALL_REVISIONS]].concat())
            .await?;
    }
    let after = state(cx, release, from).await?;
    ensure!(after == before, "{before} became {after}");
    Ok(())
}

/// The pod template, and the password if the chart writes it for these `values`.
async fn state(cx: &Ctx, release: &str, values: &Example) -> Result<String> {
    let set = cx.kubectl.get(&format!("statefulset/{release}")).await?;
    let template = set.context("no StatefulSet")?["spec"]["template"].to_string();
    if !values.path.ends_with(WITH_PASSWORD) {
        return Ok(template);
    }
    let secret = cx.kubectl.get(&format!("secret/{release}")).await?;
    Ok(format!("{template} {}", secret.context("no Secret")?["data"]))
}
