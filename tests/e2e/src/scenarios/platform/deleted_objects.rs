//! The operator restores a cluster's objects within seconds after they are deleted or edited.

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "deleted-objects",
    "Role, RoleBinding, ServiceAccount, disruption budget, NetworkPolicy and Services are deleted and edited: they are restored at once",
    deleted_objects
)
.alone()];

/// The objects of the cluster `demo` beside its StatefulSet.
const OBJECTS: [&str; 7] = [
    "role/demo-agent",
    "rolebinding/demo-agent",
    "poddisruptionbudget/demo",
    "networkpolicy/demo-members",
    "service/demo",
    "service/demo-peer",
    ACCOUNT,
];
/// Deleted last, because a new ServiceAccount invalidates the tokens of running pods.
const ACCOUNT: &str = "serviceaccount/demo-agent";
/// An edit of each that takes something away, as a JSON merge patch. A RoleBinding's role cannot be edited.
const EDITS: [(&str, &str); 5] = [
    ("role/demo-agent", r#"{"rules":[]}"#),
    ("rolebinding/demo-agent", r#"{"subjects":[]}"#),
    ("poddisruptionbudget/demo", r#"{"spec":{"maxUnavailable":3}}"#),
    ("networkpolicy/demo-members", r#"{"spec":{"ingress":[]}}"#),
    ("service/demo-peer", r#"{"spec":{"publishNotReadyAddresses":false}}"#),
];

async fn deleted_objects(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    demo.create(3).await?;
    let before = content(cx).await?;

    let (_, others) = OBJECTS.split_last().context("no objects")?;
    cx.step(format!("kubectl delete {}", others.join(" ")));
    cx.kubectl.run(&[&["delete", "--wait=false"], others].concat()).await?;
    restored(cx, &before).await?;
    for (object, edit) in EDITS {
        cx.step(format!("kubectl patch {object}: {edit}"));
        cx.kubectl.run(&["patch", object, "--type=merge", "-p", edit]).await?;
    }
    restored(cx, &before).await?;

    cx.stop_operator().await?;
    cx.step("without an operator: the Role is deleted, and the disruption budget is edited");
    cx.kubectl.run(&["delete", OBJECTS[0]]).await?;
    let (budget, edit) = EDITS[2];
    cx.kubectl.run(&["patch", budget, "--type=merge", "-p", edit]).await?;
    cx.start_operator().await?;
    restored(cx, &before).await?;
    works(&demo).await?;

    cx.step(format!("kubectl delete {ACCOUNT}"));
    cx.kubectl.run(&["delete", "--wait=false", ACCOUNT]).await?;
    restored(cx, &before).await
}

/// Waits until all objects have their earlier content.
async fn restored(cx: &Ctx, before: &[Value]) -> Result<()> {
    let start = Instant::now();
    until("the objects to be restored", secs(10), async || {
        for (object, (now, before)) in OBJECTS.iter().zip(content(cx).await?.iter().zip(before)) {
            ensure!(now == before, "{object} is {now}, and was {before}");
        }
        Ok(())
    })
    .await?;
    cx.note(format!("restored after {:.1} s", start.elapsed().as_secs_f64()));
    Ok(())
}

/// The content of each object, without what the API server assigns.
async fn content(cx: &Ctx) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    for name in OBJECTS {
        let object = cx
            .kubectl
            .get(name)
            .await?
            .with_context(|| format!("there is no {name}"))?;
        let (metadata, spec) = (&object["metadata"], &object["spec"]);
        all.push(json!([
            metadata["labels"],
            metadata["ownerReferences"],
            object["rules"],
            object["roleRef"],
            object["subjects"],
            [
                &spec["selector"],
                &spec["ports"],
                &spec["maxUnavailable"],
                &spec["ingress"],
                &spec["publishNotReadyAddresses"]
            ],
        ]));
    }
    Ok(all)
}

/// To leave and join, agents need their RBAC permissions, and members need the Services.
async fn works(demo: &Cluster<'_>) -> Result<()> {
    demo.scale(1, By::Patch).await?;
    demo.scale(3, By::Patch).await?;
    Ok(())
}
