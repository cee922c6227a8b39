//! What failing clusters cost: requests, and the time that a healthy cluster takes to scale.
//!
//! The namespaces' quotas refuse, in turn, the StatefulSet, the Services and the pods. No controller manager runs, so the
//! benchmark writes the status of the quotas and the Events about the pods.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Event, Namespace, ResourceQuota, Service};
use k8s_openapi::jiff::Timestamp;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams};
use kube::{Api, Client, Resource as _, ResourceExt as _};
use muster_api::crd::cluster::EtcdCluster;
use muster_test_support::api_server::ApiServer;
use muster_test_support::wait::{secs, until_every};
use serde_json::json;
use tokio::time::sleep;

use crate::audit::Requests;
use crate::clusters::Clusters;
use crate::operator::Operator;
use crate::{Plan, step};

const PODS: &str = "pods";
/// What the quotas refuse.
const REFUSED: [&str; 3] = ["count/statefulsets.apps", "services", PODS];
/// The changes of a size whose median is taken.
const SAMPLES: usize = 41;
/// The operator has settled once it sends at most `CALM` requests in a `WINDOW`, or after `PATIENCE`.
const CALM: usize = 600;
const WINDOW: Duration = Duration::from_secs(15);
const PATIENCE: Duration = Duration::from_secs(1800);

struct Run<'a> {
    plan: &'a Plan,
    server: &'a ApiServer,
    healthy: &'a Clusters,
    client: &'a Client,
}

/// Adds the failing clusters, restarts the operator, raises a quota, and deletes a namespace. Returns the new operator.
pub(crate) async fn measure(plan: &Plan, server: &ApiServer, healthy: &Clusters, first: Operator) -> Result<Operator> {
    let client = &healthy.client;
    let run = Run {
        plan,
        server,
        healthy,
        client,
    };
    let before = run.scaling().await?;
    step(&format!("creating {} clusters that quotas refuse", plan.failing));
    let failing = Clusters::new(client.clone(), "failing", plan.failing, 3);
    let namespaces = failing.create_namespaces().await?;
    let quotas: Vec<_> = namespaces.iter().zip(REFUSED.into_iter().cycle()).collect();
    for (namespace, resource) in &quotas {
        run.set_quota(namespace, resource, 0).await?;
    }
    let started = Instant::now();
    failing.create().await?;
    let arriving = run.scaling().await?;
    for (namespace, _) in quotas.iter().filter(|(_, resource)| *resource == PODS) {
        run.refuse_pods(namespace).await?;
    }
    while run.requests(WINDOW).await?.total() > CALM && started.elapsed() < PATIENCE {}
    println!(
        "{:>14}   settled after {:.0} s",
        "failing",
        started.elapsed().as_secs_f64()
    );
    run.print_rate("settled").await?;
    let settled = run.scaling().await?;

    step("restart");
    first.stop().await?;
    let second = Operator::start(&plan.operator, server)?;
    let (restarted, ()) = tokio::try_join!(run.scaling(), run.print_rate("restarted"))?;
    run.raise_quota(&namespaces[0]).await?;

    step("deleting the failing clusters");
    for namespace in &namespaces {
        let clusters: Api<EtcdCluster> = Api::namespaced(client.clone(), namespace);
        clusters
            .delete_collection(&DeleteParams::default(), &ListParams::default())
            .await?;
    }
    sleep(WINDOW).await;
    let after = run.scaling().await?;
    let usual = (before + after) / 2.0;
    println!(
        "{:>14}   usually {usual:.0} ms ({before:.0} before, {after:.0} after)",
        "scaling"
    );
    for (when, took) in [("arriving", arriving), ("settled", settled), ("restarted", restarted)] {
        println!("{when:>14}   {took:.0} ms, {:.2}x", took / usual);
    }
    run.terminate().await?;
    Ok(second)
}

impl Run<'_> {
    /// The median time until a healthy cluster's StatefulSet has a new size, in milliseconds.
    async fn scaling(&self) -> Result<f64> {
        let mut samples = Vec::new();
        for index in 0..SAMPLES {
            samples.push(self.healthy.change_size(index % self.healthy.count).await?);
            sleep(Duration::from_millis(600)).await;
        }
        samples.sort();
        Ok(samples[SAMPLES / 2].as_secs_f64() * 1000.0)
    }

    async fn requests(&self, period: Duration) -> Result<Requests> {
        let waiting = async {
            sleep(period).await;
            Ok(())
        };
        Ok(Requests::during(&self.server.path("audit.log"), waiting).await?.1)
    }

    async fn print_rate(&self, what: &str) -> Result<()> {
        let requests = self.requests(secs(self.plan.rest)).await?;
        let rate = requests.total() as f64 / self.plan.rest as f64;
        println!("{what:>14}   {rate:.1} requests a second ({requests})");
        Ok(())
    }

    async fn set_quota(&self, namespace: &str, resource: &str, hard: usize) -> Result<()> {
        let quotas: Api<ResourceQuota> = Api::namespaced(self.client.clone(), namespace);
        let hard = json!({ resource: hard.to_string() });
        let status = json!({ "hard": hard, "used": { resource: "0" } });
        let quota = json!({
            "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "quota" },
            "spec": { "hard": hard }, "status": status,
        });
        let (parameters, patch) = (PatchParams::apply("bench").force(), Patch::Apply(quota));
        quotas.patch("quota", &parameters, &patch).await?;
        quotas.patch_status("quota", &parameters, &patch).await?;
        Ok(())
    }

    /// Waits until every cluster of a namespace has a StatefulSet, and returns those.
    async fn sets(&self, namespace: &str) -> Result<Vec<StatefulSet>> {
        let (client, all) = (self.client.clone(), ListParams::default());
        let clusters: Api<EtcdCluster> = Api::namespaced(client.clone(), namespace);
        let sets: Api<StatefulSet> = Api::namespaced(client, namespace);
        let wanted = clusters.list_metadata(&all).await?.items.len();
        until_every("the StatefulSets", PATIENCE, secs(1), async || {
            let found = sets.list_metadata(&all).await?.items.len();
            ensure!(found == wanted, "there are {found} in {namespace}");
            Ok(())
        })
        .await?;
        Ok(sets.list(&all).await?.items)
    }

    /// Writes the Event of a StatefulSet controller whose pods a quota refuses.
    async fn refuse_pods(&self, namespace: &str) -> Result<()> {
        let events: Api<Event> = Api::namespaced(self.client.clone(), namespace);
        for set in self.sets(namespace).await? {
            let (name, now) = (set.name_any(), Timestamp::now().to_string());
            let event = json!({
                "metadata": { "name": name }, "involvedObject": set.object_ref(&()), "type": "Warning",
                "reason": "FailedCreate", "firstTimestamp": now, "lastTimestamp": now,
                "message": format!("create Pod {name}-0 in StatefulSet {name} failed error: exceeded quota: quota"),
            });
            events
                .create(&PostParams::default(), &serde_json::from_value(event)?)
                .await?;
        }
        Ok(())
    }

    /// Raises a quota on StatefulSets, and prints the time until its namespace has all of them.
    async fn raise_quota(&self, namespace: &str) -> Result<()> {
        self.set_quota(namespace, REFUSED[0], self.plan.failing).await?;
        let raised = Instant::now();
        let (what, count) = ("raised quota", self.sets(namespace).await?.len());
        let took = raised.elapsed().as_secs_f64();
        println!("{what:>14}   {count} clusters have their StatefulSet after {took:.0} s");
        Ok(())
    }

    /// Deletes the first namespace of healthy clusters and, as the namespace controller would, its Services.
    async fn terminate(&self) -> Result<()> {
        step("deleting a namespace");
        let (namespace, parameters) = (self.healthy.place(0).0, DeleteParams::default());
        let namespaces: Api<Namespace> = Api::all(self.client.clone());
        let services: Api<Service> = Api::namespaced(self.client.clone(), &namespace);
        namespaces.delete(&namespace, &parameters).await?;
        let deleting = async {
            services.delete_collection(&parameters, &ListParams::default()).await?;
            Ok(())
        };
        tokio::try_join!(self.print_rate("terminating"), deleting).map(drop)
    }
}
