//! The etcd chart with certificates that its user makes by hand, with OpenSSL.

use anyhow::{Context as _, Result};

use super::shell::{CHART_GUIDE, Shell, code};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "chart-brought-certificates",
    "the refusal of Bitnami's auth.client.existingSecret leads to settings with which that client gets in",
    brought
)
.needs(&[Tool::Helm])];

const INSTALL: &str = "helm install etcd deploy/etcd-chart --wait";
/// Defines `issue SECRET COMMON_NAME [EXTENSION]`, and creates the CA and a client's Secret if they do not exist.
const ISSUE: &str = r#"
    key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1.key"; }
    issue() {
      key "$1"
      openssl req -new -key "$1.key" -subj "/CN=$2" | openssl x509 -req -CA ca.crt -CAkey ca.key -days 20 -out "$1.crt" \
        -extfile <(printf '%s\n' extendedKeyUsage=serverAuth,clientAuth "${3:-}")
      kubectl create secret generic "$1" --from-file=tls.crt="$1.crt" --from-file=tls.key="$1.key" --from-file=ca.crt
    }
    if [ ! -f ca.key ]; then
      key ca
      openssl req -x509 -key ca.key -subj /CN=company -days 30 -out ca.crt
      issue client root
    fi
"#;

/// Creates the CA, the Secret `client`, and the Secrets `etcd-server`, `etcd-peer` and `etcd-agent` as the guide describes them.
async fn issue_certificates(cx: &Ctx) -> Result<Shell<'_>> {
    let shell = Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await?;
    let namespace = &cx.namespace;
    let member = code(cx, CHART_GUIDE, "muster-member-")?.replace("NAMESPACE/NAME", &format!("{namespace}/etcd"));
    let names = format!("subjectAltName=DNS:etcd.{namespace}.svc,DNS:*.etcd-headless.{namespace}.svc.cluster.local");
    let issue = format!(
        "member=$({member})
        issue etcd-server server '{names},DNS:localhost'
        issue etcd-peer $member '{names}'
        issue etcd-agent $member"
    );
    shell.run_quietly(&format!("{ISSUE}{issue}")).await?;
    Ok(shell)
}

async fn filled(cx: &Ctx, size: u32) -> Result<Cluster<'_>> {
    let cluster = cx.cluster("etcd").with_clients("client");
    cluster.converged(size, secs(30)).await?;
    cluster.put_data("before").await?;
    Ok(cluster)
}

async fn brought(cx: &Ctx) -> Result<()> {
    let shell = issue_certificates(cx).await?;
    let install = format!("{INSTALL} --set auth.client.secureTransport=true,auth.client.existingSecret=client");
    let refusal = format!("{:#}", shell.refusal(&install).await?);
    let settings = refusal.lines().find_map(|line| line.split_once("To continue, set "));
    let (_, settings) = settings.context("no settings are offered")?;
    shell.run(&format!("{install} --set {settings}")).await?;
    filled(cx, 3).await?.check_data("before").await
}
