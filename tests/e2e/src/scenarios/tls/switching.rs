//! A running cluster that is switched from plain text to TLS, and back.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::tls::{plain, reaches, set_tls};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "tls-switch",
        "plain text, both, TLS, and back again, with scaling in the middle, while clients with and without TLS write",
        switch
    )
    .every_version()
    .within(1_200),
    scenario!(
        Hard,
        "tls-switch-interrupted",
        "the same switches while the operator, all pods and the StatefulSet are lost, and the spec is changed back and forth",
        interrupted
    )
    .alone()
    .within(1_500),
];

async fn switch(cx: &Ctx) -> Result<()> {
    // One cluster, as clients of both kinds see it.
    let (open, secure) = (cx.cluster("demo").without_tls(), cx.cluster("demo").with_tls());
    let settled = open.create(3).await?;
    let both = json!({ "mode": "Auto", "plaintextClients": "Accepted" });
    cx.step("TLS at once would cut clients off");
    let refusal = set_tls(&open, &json!({ "mode": "Auto" }))
        .await
        .err()
        .context("it was accepted")?;
    ensure!(format!("{refusal:#}").contains("plaintextClients"), "{refusal:#}");

    let writer = Writer::start(&open).await?;
    reaches(&open, &settled, 3, &both, "https://", ":2385").await?;
    served(writer, &open).await?;
    let writer = Writer::start(&secure).await?;
    set_tls(&open, &json!({ "plaintextClients": null })).await?;
    secure.ask_size(5, By::Scale).await?;
    until("status to say that the size comes first", secs(60), async || {
        let object = secure.object().await?.context("no EtcdCluster")?;
        let phase = &object["status"]["phase"];
        ensure!(phase == "Growing" || phase == "Joining", "it is {phase}");
        Ok(())
    })
    .await?;
    reaches(&secure, &settled, 5, &json!({}), "https://", ":2380").await?;
    let host = secure.pod(0).await?.ip.context("no address")?;
    let answer = plain(&host, 2379, "/version").await;
    ensure!(answer.is_err(), "plain text is answered: {answer:?}");
    secure.scale(3, By::Scale).await?;
    reaches(&secure, &settled, 3, &both, "https://", ":2385").await?;
    served(writer, &secure).await?;

    let writer = Writer::start(&open).await?;
    let off = json!({ "mode": "Disabled", "plaintextClients": null });
    reaches(&open, &settled, 3, &off, "http://", ":2380").await?;
    served(writer, &open).await
}

async fn interrupted(cx: &Ctx) -> Result<()> {
    let (open, secure) = (cx.cluster("demo").without_tls(), cx.cluster("demo").with_tls());
    let settled = open.create(3).await?;
    open.put_data("first").await?;
    let both = json!({ "mode": "Auto", "plaintextClients": "Accepted" });
    let strict = json!({ "mode": "Auto", "plaintextClients": null });
    let off = json!({ "mode": "Disabled", "plaintextClients": null });

    set_tls(&open, &both).await?;
    until("the first new pod", secs(120), async || {
        let pods = cx.kubectl.run_line("get pods -o jsonpath={..containerPort}").await?;
        ensure!(pods.contains("2385"), "{pods}");
        Ok(())
    })
    .await?;
    cx.stop_operator().await?;
    cx.step("kubectl delete pods --all, without an operator");
    cx.kubectl
        .run_line("delete pods --all --grace-period=15 --wait=false")
        .await?;
    open.converged(3, secs(180)).await?;
    cx.start_operator().await?;
    reaches(&open, &settled, 3, &both, "https://", ":2385").await?;

    set_tls(&open, &strict).await?;
    cx.step("kubectl delete statefulset, in the middle");
    cx.kubectl.run_line("delete statefulset demo").await?;
    reaches(&secure, &settled, 3, &strict, "https://", ":2380").await?;

    cx.step("back, and forth, and back");
    for tls in [&both, &strict, &both] {
        set_tls(&open, tls).await?;
        tokio::time::sleep(secs(5)).await;
    }
    reaches(&secure, &settled, 3, &both, "https://", ":2385").await?;
    set_tls(&open, &off).await?;
    cx.step("kubectl delete pods --all");
    cx.kubectl
        .run_line("delete pods --all --grace-period=15 --wait=false")
        .await?;
    reaches(&open, &settled, 3, &off, "http://", ":2380").await?;
    open.check_data("first").await
}

async fn served(writer: Writer, cluster: &Cluster<'_>) -> Result<()> {
    let report = writer.finish(cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    Ok(())
}
