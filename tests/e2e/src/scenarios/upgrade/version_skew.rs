//! Version skew: an operator with agents of another release, and agents of both releases in one cluster.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::manifests::{apply, read, replace_tag};
use crate::scenarios::shared::steps::patch;
use crate::scenarios::shared::tls::reaches;
use crate::wait::{holds, secs, until};
use crate::world::{OPERATOR, SYSTEM};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Skew,
        "skew",
        "an earlier operator scales a cluster of current agents; the current one scales a cluster of earlier agents, updates them, and enables TLS if it has none",
        skew
    )
    .alone()
    .within(1_200),
    scenario!(
        Skew,
        "skew-mixed",
        "agents of two releases in one cluster scale it 1→3→5→3→1, whichever of them founded it",
        mixed
    )
    .within(900),
];

/// The tag of the earlier release's images.
pub(super) const EARLIER: &str = "MUSTER_EARLIER_RELEASE";
/// The earlier release's directory `deploy`.
pub(super) const EARLIER_DEPLOY: &str = "MUSTER_EARLIER_DEPLOY";

/// Reads a setting of `make skew`.
pub(super) fn setting(name: &str) -> Result<String> {
    std::env::var(name).with_context(|| format!("{name} is not set: run `make skew`"))
}

async fn skew(cx: &Ctx) -> Result<()> {
    let earlier = setting(EARLIER)?;
    let system = Kubectl::new(SYSTEM);
    let path = "jsonpath={.spec.template.spec.containers[0].image}";
    let present = system.run(&["get", "deployment", OPERATOR, "-o", path]).await?;
    let (name, present) = present.rsplit_once(':').context("an image without a tag")?;
    let images = name.trim_end_matches("/operator").to_owned();
    let (back, back_images, back_tag) = (system.clone(), images.clone(), present.to_owned());
    cx.at_end("the present operator again", async move {
        operate(&back, &back_images, &back_tag).await
    });

    let (newer, older) = (cx.cluster("newer"), cx.cluster("older"));
    newer.create(3).await?;
    newer.put_data("before").await?;
    cx.step(format!("the operator is {earlier}"));
    let of_present = newer.uids().await?;
    operate(&system, &images, &earlier).await?;
    let writer = Writer::start(&newer).await?;
    newer.scale(5, By::Patch).await?;
    newer.scale(3, By::Patch).await?;
    writer.finish(&newer).await?;
    ensure!(
        newer.uids().await? == of_present,
        "the earlier operator has replaced pods"
    );
    older.create(1).await?;
    older.put_data("before").await?;

    cx.step(format!("the operator is {present}"));
    let of_before = older.uids().await?;
    operate(&system, &images, present).await?;
    holds("no pod is replaced for a new operator", secs(20), async || {
        let of_now = older.uids().await?;
        ensure!(of_now == of_before, "{of_before:?} became {of_now:?}");
        Ok(())
    })
    .await?;
    let writer = Writer::start(&older).await?;
    let before = older.scale(3, By::Patch).await?;
    agents(&older, &earlier).await?;
    until("the condition AgentsOutdated", secs(20), async || {
        ensure!(outdated(&older).await?, "it does not hold");
        Ok(())
    })
    .await?;
    patch(&older, &json!({ "agent": { "update": "Rolling" } })).await?;
    until("every agent to be renewed", secs(240), async || {
        agents(&older, present).await
    })
    .await?;
    let after = older.converged(3, secs(60)).await?;
    ensure!(after == before, "the members changed: {before:?} became {after:?}");
    until("the condition to end", secs(20), async || {
        ensure!(!outdated(&older).await?, "it still holds");
        Ok(())
    })
    .await?;
    writer.finish(&older).await?;
    newer.check_data("before").await?;
    if older.has_tls() {
        older.check_data("before").await
    } else {
        gets_tls(cx, &older, &after).await
    }
}

/// The current operator enables TLS on a cluster that an earlier one created.
async fn gets_tls(cx: &Ctx, older: &Cluster<'_>, after: &Settled) -> Result<()> {
    let both = json!({ "mode": "Auto", "plaintextClients": "Accepted" });
    reaches(older, after, 3, &both, "https://", ":2385").await?;
    let (secure, strict) = (cx.cluster("older").with_tls(), json!({ "plaintextClients": null }));
    reaches(&secure, after, 3, &strict, "https://", ":2380").await?;
    secure.check_data("before").await
}

/// Without an operator, so that the templates change when the test says so.
async fn mixed(cx: &Ctx) -> Result<()> {
    let (earlier, deploy) = (setting(EARLIER)?, setting(EARLIER_DEPLOY)?);
    let cluster = apply(cx, "no-operator.yaml").await?.without_tls();
    let one = cluster.converged(1, secs(90)).await?;
    cluster.put_data("before").await?;
    let present = template(&read(cx, &cx.world.bed.root().join("deploy/no-operator.yaml")).await?)?;
    let mut former = template(&read(cx, &Path::new(&deploy).join("no-operator.yaml")).await?)?;
    replace_tag(&mut former, "/agent", &earlier);
    let writer = Writer::start(&cluster).await?;
    // Seat 0, seats 1 and 2, and seats 3 and 4 are of either release, in each way that is mixed.
    for (first, other) in [(&present, &former), (&former, &present)] {
        for (middle, last) in [(other, first), (first, other), (other, other)] {
            for (size, template) in [(3, middle), (5, last)] {
                let patch = json!([{ "op": "replace", "path": "/spec/template", "value": template }]).to_string();
                let line = ["patch", "statefulset", cluster.name(), "--type=json", "-p", &patch];
                cx.kubectl.run(&line).await?;
                cluster.scale(size, By::StatefulSet).await?;
            }
            for size in [3, 1] {
                cluster.scale(size, By::StatefulSet).await?;
            }
        }
        let line = format!("delete pod {}", cluster.seat(0));
        cx.kubectl.run_line(&line).await?;
        let after = cluster.converged(1, secs(90)).await?;
        ensure!(after == one, "seat 0 is another member: {one:?}, {after:?}");
    }
    // With one member, writes stop while its pod is replaced. No acknowledged write may be lost.
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}

/// The pod template of a manifest's StatefulSet.
fn template(objects: &[Value]) -> Result<Value> {
    let set = objects.iter().find(|object| object["kind"] == "StatefulSet");
    Ok(set.context("there is no StatefulSet in the manifest")?["spec"]["template"].clone())
}

/// Switches the operator, and the agent image of new pods, to a release.
async fn operate(system: &Kubectl, images: &str, tag: &str) -> Result<()> {
    let patch = json!({ "spec": { "template": { "spec": { "containers": [{
        "name": "operator", "image": format!("{images}/operator:{tag}"),
        "env": [{ "name": "MUSTER_AGENT_IMAGE", "value": format!("{images}/agent:{tag}") }],
    }] } } } });
    system
        .run(&["patch", "deployment", OPERATOR, "-p", &patch.to_string()])
        .await?;
    let line = format!("rollout status deployment {OPERATOR} --timeout=90s");
    system.run_line(&line).await.map(drop)
}

/// Checks that the agent of every seat reports this release.
pub(super) async fn agents(cluster: &Cluster<'_>, release: &str) -> Result<()> {
    let object = cluster.object().await?.context("no EtcdCluster")?;
    let seats = object["status"]["seats"].as_array().cloned().unwrap_or_default();
    let releases: Vec<&Value> = seats.iter().map(|seat| &seat["agentVersion"]).collect();
    ensure!(
        releases.len() == 3 && releases.iter().all(|found| *found == release),
        "the agents are {releases:?}"
    );
    Ok(())
}

async fn outdated(cluster: &Cluster<'_>) -> Result<bool> {
    let object = cluster.object().await?.context("no EtcdCluster")?;
    let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
    Ok(conditions
        .iter()
        .any(|one| one["type"] == "AgentsOutdated" && one["status"] == "True"))
}
