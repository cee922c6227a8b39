//! Restores of the etcd chart with long names, and from an upload.

use anyhow::{Context as _, Result, ensure};

use super::first_install::shell;
use super::outages::store;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::rebuild::replace_namespace;
use crate::scenarios::shared::backups::run_schedule;
use crate::scenarios::shared::long_names::{longest_name, longest_namespace};
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-long-names", "a snapshot and a restore with TLS and the longest names of a release and a namespace", long_names).needs(&[Tool::Helm, Tool::CertManager, Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-restore-upload", "a restore that waits takes no snapshot without the root password", upload).needs(&[Tool::Helm, Tool::CertManager]),
];

async fn long_names(cx: &Ctx) -> Result<()> {
    let there = longest_namespace(cx).await?;
    let shell = shell(&there, "4").await?;
    let store = store(&there).await?.replace("etcd.disaster", "disaster");
    let [name, copy] = ["etcd", "copy"].map(longest_name);
    let install = |name: &str| {
        let values = format!("fullnameOverride={name},replicaCount=1,tls.mode=CertManager,{store}");
        format!("helm install {name} deploy/etcd-chart --wait --timeout 2m --set '{values}'")
    };
    shell.run(&install(&name)).await?;
    let clients = format!("{name}-client-issued");
    there.cluster(&name).with_clients(&clients).put_data("before").await?;
    run_schedule(&there, &name, "once").await?;
    let start = format!(
        "startFromSnapshot.enabled=true,startFromSnapshot.latestOf={}/{name}",
        there.namespace
    );
    shell.run(&format!("{} --set {start}", install(&copy))).await?;
    let clients = format!("{copy}-client-issued");
    there.cluster(&copy).with_clients(&clients).check_data("before").await
}

async fn upload(cx: &Ctx) -> Result<()> {
    let shell = shell(cx, "4").await?;
    let install = "helm install etcd deploy/etcd-chart --set replicaCount=1,auth.rbac.rootPassword=secret";
    shell.run(&format!("{install} --wait")).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password("secret");
    cluster.put_data("before").await?;
    shell.run("kubectl muster snapshot etcd before.db").await?;
    replace_namespace(cx).await?;
    let waits = "--set startFromSnapshot.enabled=true,startFromSnapshot.existingClaim=missing";
    shell.run(&format!("{install} {waits}")).await?;
    let foreign = cx.world.bed.root().join("tests/corpus/database/etcd-3.6.16.db");
    let foreign = format!("-T {}", foreign.display());
    let send = async |options: &str, path: &str| {
        let host = cluster.pod(0).await?.ip.context("no address")?;
        let curl = "curl --noproxy '*' --silent --output /dev/null --write-out '%{http_code}'";
        let line = format!("{curl} {options} http://{host}:2386{path}");
        shell.run_quietly(&line).await
    };
    let mut codes = vec![until("the port to open", secs(90), async || send(&foreign, "/snapshot").await).await?];
    ensure!(codes == ["401"], "a client without the password gets {codes:?}");
    for (options, path) in [
        (format!("--user root:wrong {foreign}"), "/snapshot"),
        (foreign, "/own-snapshots"),
        ("--user root:secret -T before.db".to_owned(), "/snapshot"),
    ] {
        codes.push(send(&options, path).await?);
    }
    ensure!(codes == ["401", "401", "401", "200"], "{codes:?}");
    cluster.converged(1, secs(90)).await?;
    cluster.check_data("before").await
}
