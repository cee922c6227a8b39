//! Restores into a different kind of cluster, and of snapshots with users, with encryption, or from `etcdctl`.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::api_load;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{back_up, completed, keys, object, secret, volume};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::users::auth_settled;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "restore-elsewhere",
        "a snapshot of one member with TLS is restored as three ephemeral members in plain text, and with another etcd version",
        elsewhere
    )
    .every_version(),
    scenario!(
        Hard,
        "restore-users",
        "a verified snapshot with users: the new cluster has them, and root has the new password",
        users
    )
    .every_version(),
    scenario!(
        Hard,
        "restore-encrypted",
        "an encrypted snapshot is refused without its key or by an earlier etcd, and the status says why; with the key it is restored",
        encrypted
    ),
    scenario!(
        Hard,
        "restore-kubernetes",
        "a snapshot of Kubernetes' own etcd, taken with etcdctl: an API server on the restored cluster has every object",
        kubernetes
    )
    .alone(),
];

async fn elsewhere(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    demo.create(1).await?;
    demo.put_data("before").await?;
    back_up(cx).await?;
    let (ephemeral, later) = (cx.cluster("ephemeral").without_tls(), cx.cluster("later"));
    let mut manifest = ephemeral.manifest(3);
    manifest["spec"]["storage"] = json!({ "ephemeral": { "sizeLimit": "1Gi" } });
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    cx.step("kubectl apply two clusters that begin with it");
    cx.kubectl.apply(&manifest).await?;
    let mut manifest = later.manifest(1);
    manifest["spec"]["version"] = json!(cx.world.versions.number("newest-3.7")?);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    cx.kubectl.apply(&manifest).await?;
    for (cluster, size) in [(&ephemeral, 3), (&later, 1)] {
        cluster.converged(size, secs(180)).await?;
        cluster.check_data("before").await?;
    }
    Ok(())
}

async fn encrypted(cx: &Ctx) -> Result<()> {
    let version = |name: &str| cx.world.versions.number(name);
    let (demo, early, copy) = (cx.cluster("demo"), cx.cluster("early"), cx.cluster("copy"));
    let mut manifest = demo.manifest(1);
    manifest["spec"]["version"] = json!(version("newest-3.6")?);
    cx.kubectl.apply(&manifest).await?;
    demo.converged(1, secs(120)).await?;
    demo.put_data("before").await?;
    let (identity, recipient) = keys(cx).await?;
    cx.step("kubectl apply an EtcdBackup for that key");
    cx.kubectl.apply(&volume("1Gi")).await?;
    let store = json!({ "claimName": "backups", "secretName": "keys" });
    secret(cx, "keys", &json!({ "note": "none yet" })).await?;
    let backup = json!({ "clusterName": "demo", "store": store, "recipients": [recipient], "verify": true });
    cx.kubectl.apply(&object("EtcdBackup", "once", backup)).await?;
    let snapshot = completed(cx, "etcdbackup/once").await?["snapshot"].clone();
    ensure!(snapshot["encrypted"] == true, "{snapshot}");

    cx.step("kubectl apply two clusters that begin with it");
    for (cluster, wanted) in [(&early, "newest-3.5"), (&copy, "newest-3.6")] {
        let mut manifest = cluster.manifest(1);
        manifest["spec"]["version"] = json!(version(wanted)?);
        manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
        cx.kubectl.apply(&manifest).await?;
    }
    for (cluster, words) in [(&early, "cannot read it"), (&copy, "age-identity")] {
        cluster.says("Ready", words, secs(120)).await?;
    }
    cx.step("the Secret gets the key");
    secret(cx, "keys", &json!({ "age-identity": identity })).await?;
    copy.converged(1, secs(300)).await?;
    copy.check_data("before").await?;
    let formed = early.birth().await?;
    ensure!(
        formed.get("phase").is_none_or(|phase| phase != "formed"),
        "a cluster was formed: {formed:?}"
    );
    Ok(())
}

async fn users(cx: &Ctx) -> Result<()> {
    let (demo, copy) = (cx.cluster("demo").with_tls(), cx.cluster("copy").with_tls());
    let with_users = |mut manifest: Value| {
        manifest["spec"]["auth"] = json!({ "enabled": true });
        manifest
    };
    cx.kubectl.apply(&with_users(demo.manifest(1))).await?;
    demo.converged(1, secs(120)).await?;
    auth_settled(&demo, true).await?;
    demo.put_data("before").await?;
    cx.kubectl
        .run_line("exec demo-0 -c etcd -- etcdctl user add somebody:secret")
        .await?;
    back_up(cx).await?;
    secret(cx, "copy-etcd-root", &json!({ "password": "another" })).await?;
    let mut manifest = with_users(copy.manifest(3));
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    cx.step("kubectl apply another cluster with its users");
    cx.kubectl.apply(&manifest).await?;
    copy.converged(3, secs(240)).await?;
    auth_settled(&copy, true).await?;
    copy.check_data("before").await?;
    let known = cx
        .kubectl
        .run_line("exec copy-0 -c etcd -- etcdctl --dial-timeout 10s --user root:another user list")
        .await?;
    ensure!(known.contains("somebody"), "{known}");
    Ok(())
}

/// The kinds of objects that Kubernetes itself renews all the time, or makes for each API server.
const RENEWED: [&str; 6] = [
    "apiservices",
    "endpoints",
    "endpointslices",
    "events",
    "ipaddresses",
    "leases",
];

async fn kubernetes(cx: &Ctx) -> Result<()> {
    let plugin = Plugin::new(cx)?;
    let copy = cx.cluster("copy");
    let version = cx.world.versions.resolve("newest-3.7")?;
    let mut manifest = copy.manifest(1);
    manifest["spec"]["version"] = json!(version.trim_start_matches('v'));
    manifest["spec"]["bootstrap"] = json!({ "restore": { "fromFile": true } });
    cx.kubectl.apply(&manifest).await?;
    let before = objects(cx, None).await?;
    cx.step("etcdctl snapshot save, of the etcd under this Kubernetes");
    let programs = cx.world.bed.call(&["etcd-dir", &version]).await?;
    let mut etcdctl = Command::new(format!("{programs}/etcdctl"));
    etcdctl.args(["--endpoints=http://127.0.0.1:2379", "snapshot", "save"]);
    let saved = etcdctl.arg(plugin.folder.join("kubernetes.db")).output().await?;
    ensure!(saved.status.success(), "{}", String::from_utf8_lossy(&saved.stderr));
    // An object that is created or deleted right now may be in the snapshot or not.
    let after = objects(cx, None).await?;
    let expected: Vec<_> = before
        .into_iter()
        .filter(|(name, uid)| after.get(name) == Some(uid))
        .collect();

    plugin.tell("restore copy kubernetes.db").await?;
    copy.converged(1, secs(120)).await?;
    let url = api_load::serve(&copy).await?;
    // Custom resources are served a moment later.
    until("every object", secs(60), async || {
        let there = objects(cx, Some(&url)).await?;
        let missing: Vec<_> = expected
            .iter()
            .filter(|(name, uid)| there.get(name) != Some(uid))
            .collect();
        ensure!(
            missing.is_empty(),
            "{} are missing or others: {:?}",
            missing.len(),
            missing.first()
        );
        Ok(())
    })
    .await?;
    cx.note(format!("{} objects are there", expected.len()));
    ensure!(expected.len() > 100, "that is no whole Kubernetes");
    Ok(())
}

/// The UIDs of all objects of an API server, by kind, namespace and name.
pub(super) async fn objects(cx: &Ctx, server: Option<&str>) -> Result<BTreeMap<String, String>> {
    let server = server.map(|url| format!("--server={url}"));
    let kubectl = async |arguments: &[&str]| {
        let all: Vec<_> = server.as_deref().into_iter().chain(arguments.iter().copied()).collect();
        cx.kubectl.run(&all).await
    };
    let kinds = kubectl(&["api-resources", "--verbs=list", "--output=name"]).await?;
    let is_renewed = |kind: &&str| RENEWED.contains(&kind.split('.').next().unwrap_or_default());
    let kinds: Vec<_> = kinds.lines().filter(|kind| !is_renewed(kind)).collect();
    let columns =
        "--output=custom-columns=KIND:.kind,NAMESPACE:.metadata.namespace,NAME:.metadata.name,UID:.metadata.uid";
    let list = kubectl(&["get", &kinds.join(","), "--all-namespaces", "--no-headers", columns]).await?;
    let split = |line: &str| {
        let (name, uid) = line.trim().rsplit_once(' ')?;
        Some((name.split_whitespace().collect::<Vec<_>>().join(" "), uid.to_owned()))
    };
    Ok(list.lines().filter_map(split).collect())
}
