//! The migration of a cluster that has authentication enabled.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::join_and_retire::{all_vote, begin, end, issue_certificates, joining, retire, told};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups;
use crate::scenarios::shared::replace::set_options;
use crate::scenarios::shared::stranger::stays_locked_out;
use crate::scenarios::shared::users::auth_settled;
use crate::wait::secs;
use crate::writer::Writer;

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "migration-auth", "a cluster with authentication migrates once the Secret has root's password; its users and passwords survive", migration).alone().every_version(),
    scenario!(Hard, "migration-auth-plain", "the same without TLS, where the agents log in with that password", without_tls),
];

/// The old cluster's users, as its administrator has set them up.
const USERS: [&str; 7] = [
    "user add root:old-root",
    "user grant-role root root",
    "user add shop:old-shop",
    "role add shop",
    "role grant-permission shop readwrite --prefix /shop/",
    "user grant-role shop shop",
    "auth enable",
];

async fn migration(cx: &Ctx) -> Result<()> {
    let (old, new) = (
        cx.cluster("old").with_tls(),
        cx.cluster("new").with_clients("new-clients"),
    );
    issue_certificates(&old, &new, "root").await?;
    let before = begin(&old, &[]).await?;
    cx.step("the old cluster gets users, and enables authentication");
    for line in USERS {
        in_old_pod(cx, line).await?;
    }

    cx.step("an EtcdCluster with spec.auth.enabled joins it, with a generated root password");
    let mut manifest = joining(&new);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    told(&new, "Secret new-etcd-root does not have root's password").await?;
    let users = in_old_pod(cx, "user list").await?;
    ensure!(users == "root\nshop", "the users became {users:?}");
    let members = old.converged(3, secs(30)).await?;
    ensure!(members == before, "{before:?} became {members:?}");

    cx.step("the Secret gets the old root password");
    let writer = Writer::start(&old).await?;
    let patch = r#"{"stringData":{"password":"old-root"}}"#;
    cx.kubectl
        .run(&["patch", "secret", "new-etcd-root", "-p", patch])
        .await?;
    // The kubelet refreshes a pod's Secrets when the pod changes, and otherwise only once a minute.
    let refresh = format!("annotate pod --selector {} example.com/refresh=1", new.selector());
    cx.kubectl.run_line(&refresh).await?;
    all_vote(&new, &before).await?;
    let report = writer.finish(&new).await?;
    ensure!(report.longest_gap < secs(5), "while the seats joined: {report:?}");

    retire(&new).await?;
    end(&new, &before).await?;
    auth_settled(&new, true).await?;
    cx.step("the next rollout does not change the kind of login tokens");
    set_options(&new, &["--log-level=warn"]).await?;
    let key = cx.kubectl.get("secret/new-etcd-token-key").await?;
    ensure!(key.is_none(), "the cluster has got signed tokens unasked");
    users_survive(&new).await
}

async fn without_tls(cx: &Ctx) -> Result<()> {
    let before = begin(&cx.cluster("old").without_tls(), &[]).await?;
    for line in USERS {
        cx.kubectl
            .run_line(&format!("exec old-0 -c etcd -- etcdctl {line}"))
            .await?;
    }
    let new = cx.cluster("new").without_tls().with_password("old-root");
    backups::secret(cx, "new-etcd-root", &json!({ "password": "old-root" })).await?;
    let mut manifest = joining(&new);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    stays_locked_out(&new, async {
        cx.kubectl.apply(&manifest).await?;
        all_vote(&new, &before).await?;
        retire(&new).await?;
        end(&new, &before).await
    })
    .await?;
    auth_settled(&new, true).await?;
    let write = "exec new-0 -c etcd -- etcdctl --user=shop:old-shop --dial-timeout=20s put /shop/key value";
    cx.kubectl.run_line(write).await.map(drop)
}

/// Logs in with the old passwords, and checks that the agents' user is the only new one.
async fn users_survive(new: &Cluster<'_>) -> Result<()> {
    let cx = new.cx;
    cx.step("root and shop log in with their old passwords");
    let etcdctl = async |line: &str| {
        let line = format!("exec new-0 -c etcd -- etcdctl {line}");
        cx.kubectl.run_line(&line).await
    };
    let users = etcdctl("--user=root:old-root user list").await?;
    let agents = muster_api::Names::new(new.name()).member_common_name(&cx.namespace);
    ensure!(users == format!("{agents}\nroot\nshop"), "the users are {users:?}");
    etcdctl("--user=shop:old-shop put /shop/key value").await?;
    let outside = etcdctl("--user=shop:old-shop get data/before/0").await;
    let refusal = format!("{:#}", outside.err().context("shop reads outside its prefix")?);
    ensure!(refusal.contains("permission denied"), "{refusal}");
    Ok(())
}

/// Runs etcdctl as root in an old member's pod.
async fn in_old_pod(cx: &Ctx, line: &str) -> Result<String> {
    let flags = "--endpoints=https://localhost:2379 --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key";
    let line = format!("exec old-0 -c etcd -- etcdctl {flags} {line}");
    cx.kubectl.run_line(&line).await
}
