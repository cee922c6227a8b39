//! An open release in a namespace that denies all traffic by default, with NetworkPolicies enforced.

use anyhow::{Result, ensure};
use serde_json::json;

use super::release::{FLAG, Release};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::network_policy::{enforce, reached};
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-policy", "the chart admits everybody to an open etcd only on request, keeps a policy that exists, and takes Bitnami's values for clients", run).alone().needs(&[Tool::Helm, Tool::KubeRouter]).within(900),
];

async fn run(cx: &Ctx) -> Result<()> {
    enforce(cx).await?;
    let mut release = Release::new(cx, &[]).await?;
    release.install().await?;
    let cluster = release.cluster;
    cluster.put_data("before").await?;
    cx.step("a client on the host network has access, until the namespace denies it");
    reached(&cluster, &[(2379, true)]).await?;
    let deny = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": { "matchLabels": { "etcd.etcd.io/cluster": "shop-etcd" } }, "policyTypes": ["Ingress"] },
    });
    cx.kubectl.apply(&deny).await?;
    reached(&cluster, &[(2379, false)]).await?;
    let upgraded = release.helm("upgrade", FLAG, false).await;
    release.was_refused(upgraded, "NetworkPolicy").await?;

    cx.step("the policy of an earlier release stays");
    release
        .helm("upgrade", "etcd.networkPolicy.allowExternal=true", true)
        .await?;
    release.helm("upgrade", "", true).await?;
    reached(&cluster, &[(2379, true), (2380, false)]).await?;

    cx.step("a rollback returns to the revision without a policy");
    for (revision, has_access) in [("1", false), ("4", true)] {
        release.helm.run("rollback", &[revision]).await?;
        reached(&cluster, &[(2379, has_access)]).await?;
    }

    cx.step("only labelled namespaces have access");
    let chosen = "etcd.networkPolicy.allowExternal=false,etcd.networkPolicy.ingressNSMatchLabels.team=shop";
    release.values.push(chosen.into());
    release.helm("upgrade", "", true).await?;
    reached(&cluster, &[(2379, false)]).await?;
    release.helm("upgrade", FLAG, true).await?;
    release.helm.run("test", &[]).await?;
    let other = cx.cluster("other").without_tls();
    other.create(1).await?;
    let read = format!(
        "exec other-0 -c etcd -- etcdctl --endpoints=shop-etcd.{}.svc:2379 get data/before/0",
        cx.namespace
    );
    ensure!(cx.kubectl.run_line(&read).await.is_err(), "another pod has access");
    cx.kubectl
        .run_line(&format!("label namespace {} team=shop", cx.namespace))
        .await?;
    until("the client to read its data", secs(40), async || {
        let found = cx.kubectl.run_line(&read).await?;
        ensure!(found.contains("before-0"), "{found}");
        Ok(())
    })
    .await
}
