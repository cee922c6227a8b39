//! Muster's own actions cost neither data nor clients.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{
    condition, delete, has_event, keeps_its_pods, patch, ready, reason, run_offered, status,
};
use crate::scenarios::shared::tls::{ask, secret};
use crate::scenarios::shared::users::auth_settled;
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "ephemeral-held",
        "the only pod of an ephemeral cluster is not evicted for a new label; the command in the status rolls it out safely",
        ephemeral
    ),
    scenario!(
        Hard,
        "pruned-and-applied",
        "deletionProtection refuses a delete; without it the cluster returns with its CA and root password, until whenDeleted: Delete",
        pruned
    ),
    scenario!(
        Hard,
        "tls-rotation-held",
        "a CA rotation announces its deadline, and waits before each step that would cut off a client",
        rotation_held
    )
    .within(1_500),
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

/// With certificates of ten minutes, clients get 200 s for each step.
async fn rotation_held(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = demo.manifest(1);
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "certificateDuration": "10m" });
    cx.kubectl.apply(&manifest).await?;
    ready(&demo, 1).await?;
    let old_ca = secret(cx, "demo-client-tls").await?["ca.crt"].clone();
    cx.kubectl
        .run_line("annotate etcdcluster demo etcd.etcd.io/renew-ca=today")
        .await?;
    cx.note(reason(&demo, "CARotation", "NewCAPending", 60).await?);
    has_event(cx, "NewCAPending").await?;

    patch(&demo, &json!({ "tls": { "holdRotation": "BeforeSigning" } })).await?;
    cx.note(reason(&demo, "CARotation", "CARotationHeld", 30).await?);
    holds("the old CA to sign beyond the deadline", secs(230), async || {
        let next = &secret(cx, "demo-ca").await?["next.crt"];
        ensure!(!next.is_empty(), "the new CA signs");
        Ok(())
    })
    .await?;
    let old = secret(cx, "demo-client-tls").await?;
    let served = async |ca: &[u8]| {
        let host = demo.pod(0).await?.ip.unwrap_or_default();
        ask(cx, ca, Some(&old), &host, 2379, "/version").await
    };
    served(&old_ca).await?;

    patch(&demo, &json!({ "tls": { "holdRotation": "BeforeRetiring" } })).await?;
    demo.says("CARotation", "stops accepting", secs(60)).await?;
    holds(
        "the old certificate to be accepted beyond the deadline",
        secs(230),
        async || served(&old["ca.crt"]).await.map(drop),
    )
    .await?;

    patch(&demo, &json!({ "tls": { "holdRotation": null } })).await?;
    until("the rotation to end", secs(300), async || {
        let status = status(&demo).await?;
        ensure!(condition(&status, "CARotation").is_null(), "{status}");
        Ok(())
    })
    .await?;
    has_event(cx, "CARotated").await
}
