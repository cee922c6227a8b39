//! The etcd chart with certificates that its user makes by hand, with OpenSSL.

use anyhow::{Context as _, Result, ensure};
use muster_api::{Names, Reason};

use super::chart_certificates::MOUNT_SECONDS;
use super::shell::{CHART_GUIDE, Shell, code};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::false_alarms;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::steps::etcd_of;
use crate::wait::{holds, secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-brought-certificates", "the refusal of Bitnami's auth.client.existingSecret leads to settings with which that client gets in", brought).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-misfit-certificates", "a wrong common name and the address 0.0.0.0 are named, and the corrected certificates give a cluster", misfits).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-faulty-ca", "a renewed CA without CA:TRUE is named, and a single member keeps serving", faulty_ca).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-damaged-ca", "so is a renewed ca.crt of two files that were joined without a newline", damaged_ca).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-unverified-etcd", "an agent that could not verify its etcd does not restart it once ca.crt is corrected", unverified_etcd).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-corrected-ca", "a member of three that has started with such a CA returns with its ephemeral data once ca.crt is corrected", corrected_for_three).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-corrected-ca-single", "the same with a single member", corrected_for_one).needs(&[Tool::Helm]).within(600),
];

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

/// Installs a release without persistence, and writes to it.
async fn with_own_ca(cx: &Ctx, size: u32) -> Result<(Shell<'_>, Cluster<'_>)> {
    let shell = issue_certificates(cx).await?;
    let names = ["server", "peer", "agent"].map(|holder| format!("tls.secretNames.{holder}=etcd-{holder}"));
    let values = format!(
        "replicaCount={size},persistence.enabled=false,tls.mode=Secrets,{}",
        names.join(",")
    );
    shell.run(&format!("{INSTALL} --set {values}")).await?;
    cx.causes(Reason::CertificateUnusable);
    Ok((shell, filled(cx, size).await?))
}

async fn misfits(cx: &Ctx) -> Result<()> {
    let shell = issue_certificates(cx).await?;
    cx.causes(Reason::CertificateUnusable);
    let member = Names::new("etcd").member_common_name(&cx.namespace);
    let reissue = async |arguments: &str| {
        let mount = "kubectl annotate pods --selector etcd.etcd.io/cluster=etcd --overwrite mounted=$(date +%s%N)";
        let script = format!("{ISSUE}kubectl delete secret etcd-agent; issue etcd-agent {arguments}; sleep 1; {mount}");
        shell.run_quietly(&script).await
    };
    reissue("etcd").await?;
    let names = ["server", "peer", "agent"].map(|holder| format!("tls.secretNames.{holder}=etcd-{holder}"));
    let install = format!(
        "helm install etcd deploy/etcd-chart --set replicaCount=2,tls.mode=Secrets,{}",
        names.join(",")
    );
    shell.run(&install).await?;
    let is_named = async |words: &str| {
        until(&format!("a seat to name {words}"), secs(MOUNT_SECONDS), async || {
            let seats =
                "kubectl muster status etcd -o json | jq -c '.seats[] | select(.reason == \"CertificateUnusable\")'";
            let found = shell.run_quietly(seats).await?;
            ensure!(found.contains(words), "{found}");
            Ok(())
        })
        .await
    };
    is_named(&member).await?;
    reissue(&format!("{member} subjectAltName=IP:0.0.0.0")).await?;
    is_named("0.0.0.0").await?;
    reissue(&member).await?;
    cx.cluster("etcd")
        .with_clients("client")
        .converged(2, secs(180))
        .await
        .map(drop)
}

/// The script that renews the CA with its key and this extension.
fn renewal(days: u32, extension: &str) -> String {
    format!(
        "openssl req -new -key ca.key -subj /CN=company |
          openssl x509 -req -signkey ca.key -days {days} -extfile <(echo {extension}) -out ca.crt"
    )
}

/// Runs a script that writes `ca.crt`, puts that into the `secrets`, and has the kubelet mount it at once.
async fn mount_ca(shell: &Shell<'_>, script: &str, secrets: &str) -> Result<()> {
    let script = format!(
        r#"{script}
        kubectl patch secret {secrets} -p "$(jq -n --rawfile ca ca.crt '{{stringData: {{"ca.crt": $ca}}}}')"
        sleep 1
        kubectl annotate pods --selector etcd.etcd.io/cluster=etcd --overwrite mounted=$(date +%s%N)"#
    );
    shell.run(&script).await.map(drop)
}

const ALL_SECRETS: &str = "etcd-server etcd-peer etcd-agent";
const FAULTY: &str = "subjectKeyIdentifier=hash";
const SOUND: &str = "basicConstraints=CA:TRUE";

async fn faulty_ca(cx: &Ctx) -> Result<()> {
    keeps_serving(cx, &renewal(60, FAULTY), "CA:TRUE").await
}

async fn damaged_ca(cx: &Ctx) -> Result<()> {
    let renewal = renewal(60, SOUND);
    let join = format!(r#"old=$(cat ca.crt); {renewal}; new=$(cat ca.crt); echo "$new$old" > ca.crt"#);
    keeps_serving(cx, &join, "is damaged").await
}

/// A single member gets the `ca.crt` that `script` writes, and reports it with these `words`.
async fn keeps_serving(cx: &Ctx, script: &str, words: &str) -> Result<()> {
    let (shell, cluster) = with_own_ca(cx, 1).await?;
    mount_ca(&shell, script, ALL_SECRETS).await?;
    holds("new clients to get in", secs(45), async || {
        cluster.check_data("before").await
    })
    .await?;
    let notes = false_alarms::recorded(cx, Reason::CertificateUnusable).await?;
    cx.note(notes.concat());
    ensure!(notes.iter().any(|note| note.contains(words)), "{notes:?}");
    Ok(())
}

async fn unverified_etcd(cx: &Ctx) -> Result<()> {
    let (shell, cluster) = with_own_ca(cx, 1).await?;
    let other =
        "mv ca.crt own.crt; openssl req -x509 -newkey rsa:2048 -nodes -keyout other.key -subj /CN=other -out ca.crt";
    mount_ca(&shell, other, "etcd-agent").await?;
    tokio::time::sleep(secs(5)).await;
    cx.fault(&format!("kill {} etcd", cluster.path(0))).await?;
    tokio::time::sleep(secs(5)).await;
    until("the data", secs(60), async || cluster.check_data("before").await).await?;
    let process = etcd_of(&cluster, 0)?.pid;
    cx.step("the agent sees the correction before it gets a response from etcd");
    cx.fault(&format!("stop {} etcd etcd", cluster.path(0))).await?;
    mount_ca(&shell, "cat own.crt >> ca.crt", ALL_SECRETS).await?;
    tokio::time::sleep(secs(4)).await;
    cx.fault(&format!("cont {} etcd", cluster.path(0))).await?;
    holds("etcd to keep running", secs(45), async || {
        ensure!(etcd_of(&cluster, 0)?.pid == process, "it was restarted");
        Ok(())
    })
    .await?;
    cluster.check_data("before").await
}

async fn corrected_for_three(cx: &Ctx) -> Result<()> {
    corrected(cx, 3).await
}

async fn corrected_for_one(cx: &Ctx) -> Result<()> {
    corrected(cx, 1).await
}

async fn corrected(cx: &Ctx, size: u32) -> Result<()> {
    let (shell, cluster) = with_own_ca(cx, size).await?;
    let (before, pods) = (cluster.converged(size, secs(30)).await?, cluster.uids().await?);
    mount_ca(&shell, &renewal(60, FAULTY), ALL_SECRETS).await?;
    tokio::time::sleep(secs(5)).await;
    cx.fault(&format!("kill {} etcd", cluster.path(0))).await?;
    holds("the restarted member to refuse clients", secs(25), async || {
        ensure!(cluster.check_data("before").await.is_err(), "it serves");
        Ok(())
    })
    .await?;
    mount_ca(&shell, &renewal(90, SOUND), ALL_SECRETS).await?;
    let began = std::time::Instant::now();
    until("the data", secs(MOUNT_SECONDS), async || {
        cluster.check_data("before").await
    })
    .await?;
    cx.note(format!(
        "all members serve {:.0?} after the correction",
        began.elapsed()
    ));
    let after = cluster.converged(size, secs(120)).await?;
    ensure!(
        after == before && cluster.uids().await? == pods,
        "a member or a pod was replaced"
    );
    Ok(())
}
