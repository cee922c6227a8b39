//! Neither a rollout or hibernation on ephemeral storage nor the deletion of an EtcdCluster loses data or credentials by accident.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{delete, keeps_its_pods, patch, ready, reason, run_offered};
use crate::scenarios::shared::tls::secret;
use crate::scenarios::shared::users::auth_settled;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "ephemeral-held",
        "the only pod of an ephemeral cluster is not evicted for a new label; the command in the status rolls it out safely; size 0 is held",
        ephemeral
    ),
    scenario!(
        Hard,
        "pruned-and-applied",
        "deletionProtection refuses a delete; without it the cluster returns with its CA and root password, until whenDeleted: Delete",
        pruned
    ),
];

async fn ephemeral(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    let mut manifest = demo.manifest(1);
    manifest["spec"]["storage"] = json!({ "ephemeral": {} });
    cx.kubectl.apply(&manifest).await?;
    let before = ready(&demo, 1).await?;
    demo.put_data("before").await?;
    patch(
        &demo,
        &json!({ "podTemplate": { "metadata": { "labels": { "team": "a" } } } }),
    )
    .await?;
    keeps_its_pods(&demo).await?;
    run_offered(cx, &reason(&demo, "Stalled", "RolloutHeld", 30).await?).await?;
    until("three pods with the label", secs(180), async || {
        let labelled = cx.kubectl.run_line("get pods --selector team=a --output name").await?;
        ensure!(labelled.lines().count() == 3, "{labelled}");
        Ok(())
    })
    .await?;
    ready(&demo, 3).await?;
    demo.ask_size(0, By::Scale).await?;
    let held = reason(&demo, "Stalled", "ScaleDownHeld", 30).await?;
    keeps_its_pods(&demo).await?;
    cx.note(&held);
    run_offered(cx, &held).await?;
    ensure!(
        ready(&demo, 3).await?["clusterID"] == before["clusterID"],
        "it is another cluster"
    );
    demo.check_data("before").await
}

async fn pruned(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = demo.manifest(1);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    ready(&demo, 1).await?;
    auth_settled(&demo, true).await?;
    demo.put_data("before").await?;
    let secrets = async || {
        let names = ["demo-ca", "demo-client-tls", "demo-etcd-root"];
        futures::future::try_join_all(names.map(|name| secret(cx, name))).await
    };
    let before = secrets().await?;

    patch(&demo, &json!({ "deletionProtection": true })).await?;
    let said = cx.kubectl.refused(&["delete", "etcdcluster", "demo"], None).await?;
    ensure!(said.contains("spec.deletionProtection"), "{said}");
    patch(&demo, &json!({ "deletionProtection": false })).await?;
    delete(&demo).await?;
    cx.kubectl.apply(&manifest).await?;
    ready(&demo, 1).await?;
    ensure!(
        secrets().await? == before,
        "the CA, the client certificate or root's password changed"
    );
    demo.check_data("before").await?;

    patch(&demo, &json!({ "storage": { "whenDeleted": "Delete" } })).await?;
    until("the operator to follow whenDeleted", secs(30), async || {
        let claim = cx
            .kubectl
            .get("persistentvolumeclaim/data-demo-0")
            .await?
            .unwrap_or_default();
        ensure!(claim["metadata"]["ownerReferences"].is_array(), "{claim}");
        Ok(())
    })
    .await?;
    delete(&demo).await?;
    until("the Secrets to go with the data", secs(60), async || {
        let left = cx
            .kubectl
            .run_line("get secrets,persistentvolumeclaims --output name")
            .await?;
        ensure!(left.is_empty(), "{left}");
        Ok(())
    })
    .await
}
