//! A cluster that loses a node: its state before and after, and its verdict.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Error, Result, bail, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{Api, ResourceExt as _};
use serde_json::json;

use super::fleet;
use crate::cluster::Cluster;
use crate::judge::{self, Settled};
use crate::wait::{holds, secs, until_every};
use crate::writer::Writer;

/// The StatefulSet's annotation with the order to replace a member.
const ORDER: &str = "etcd.etcd.io/replace";
/// The pause between two writes, and two polls, of clusters that share the machine.
pub(super) const PACE: Duration = Duration::from_millis(250);

/// The member whose node fails, and its cluster before that.
#[derive(Clone)]
pub(super) struct Target {
    pub(super) seat: u32,
    pub(super) pod_uid: String,
    pvc_uid: String,
    member: u64,
    before: Settled,
}

/// A cluster with a writer.
pub(super) struct Subject<'a> {
    pub(super) cluster: Cluster<'a>,
    size: u32,
    target: RefCell<Target>,
    /// The member of each PVC, by the PVC's UID.
    pub(super) volumes: RefCell<BTreeMap<String, u64>>,
    writer: RefCell<Option<Writer>>,
    failures: RefCell<Vec<String>>,
}

impl<'a> Subject<'a> {
    /// Creates a cluster with a member on each of the nodes. The last one is the target.
    pub(super) async fn create(cluster: Cluster<'a>, mode: &str, nodes: &[&str], pause: Duration) -> Result<Self> {
        let size = u32::try_from(nodes.len())?;
        fleet::offer(&cluster, nodes).await?;
        let mut manifest = cluster.manifest(size);
        manifest["spec"]["healing"] = json!({ "mode": mode, "after": "2m", "interval": "1m" });
        manifest["spec"]["podTemplate"] = json!({ "spec": fleet::placement(&cluster) });
        cluster
            .cx
            .step(format!("kubectl apply {} on {nodes:?}", cluster.name()));
        cluster.cx.kubectl.apply(&manifest).await?;
        let node = nodes.last().context("no nodes")?;
        let (target, volumes) = survey(&cluster, size, node).await?;
        Ok(Self {
            cluster,
            size,
            target: RefCell::new(target),
            volumes: RefCell::new(volumes),
            writer: RefCell::new(Some(Writer::paced(&cluster, pause).await?)),
            failures: RefCell::default(),
        })
    }

    /// Makes the member on this node the target.
    pub(super) async fn aim(&self, node: &str) -> Result<()> {
        let (target, volumes) = survey(&self.cluster, self.size, node).await?;
        self.target.replace(target);
        self.volumes.borrow_mut().extend(volumes);
        Ok(())
    }

    pub(super) fn target(&self) -> Target {
        self.target.borrow().clone()
    }

    /// The name of the target's PVC.
    pub(super) fn pvc(&self) -> String {
        format!("data-{}", self.cluster.seat(self.target().seat))
    }

    /// Runs one part of this cluster's test, unless an earlier part has failed.
    pub(super) async fn part(&self, part: impl Future<Output = Result<()>>) {
        let failed = !self.failures.borrow().is_empty();
        if !failed && let Err(error) = Box::pin(part).await {
            self.fail(&error);
        }
    }

    pub(super) fn fail(&self, error: &Error) {
        let failure = format!("{}: {error:#}", self.cluster.name());
        self.cluster.cx.step(format!("FAILED {failure}"));
        self.failures.borrow_mut().push(failure);
    }

    /// Stops the writer, and reads the acknowledged writes back.
    pub(super) async fn stop_writing(&self) {
        if let Some(writer) = self.writer.take()
            && let Err(error) = writer.finish(&self.cluster).await
        {
            self.fail(&error);
        }
    }

    /// Stops the writer, and returns all failures.
    pub(super) async fn verdict(&self) -> Vec<String> {
        self.stop_writing().await;
        let failures = self.failures.take();
        self.note(if failures.is_empty() { "passed" } else { "FAILED" });
        failures
    }

    pub(super) fn note(&self, what: &str) {
        self.cluster.cx.note(format!("{}: {what}", self.cluster.name()));
    }

    pub(super) async fn set_mode(&self, mode: &str) -> Result<()> {
        let (name, patch) = (self.cluster.name(), json!({ "spec": { "healing": { "mode": mode } } }));
        let line = format!("patch etcdcluster {name} --type=merge -p {patch}");
        self.cluster.cx.step(format!("kubectl {line}"));
        self.cluster.cx.kubectl.run_line(&line).await.map(drop)
    }

    /// The member IDs, confirmed by a quorum.
    pub(super) async fn members(&self) -> Result<BTreeSet<u64>> {
        let (pods, seat) = (self.cluster.pods().await?, self.target().seat);
        let others = pods.values().filter(|pod| pod.ready && pod.seat() != Some(seat));
        for address in others.filter_map(|pod| pod.client_address()) {
            if let Ok(view) = self.cluster.cx.world.etcd.fenced_view(&address).await {
                return Ok(view.members.iter().map(|member| member.id).collect());
            }
        }
        bail!("no member has a quorum")
    }

    /// Checks that etcd lists the members from before, with or without the target, and no others.
    pub(super) async fn lists(&self, with_target: bool) -> Result<()> {
        let Target { before, member, .. } = self.target();
        let wanted = before.members.into_values().filter(|id| with_target || *id != member);
        let (wanted, members) = (wanted.collect::<BTreeSet<_>>(), self.members().await?);
        ensure!(members == wanted, "etcd lists {members:x?}, not {wanted:x?}");
        Ok(())
    }

    /// Checks that the removed target's seat does not join for a while.
    pub(super) async fn stays_out(&self, span: Duration) -> Result<()> {
        holds("a seat that does not join", span, async || self.lists(false).await).await
    }

    /// Whether an order to replace a member stands.
    pub(super) async fn is_ordered(&self) -> Result<bool> {
        let set = self.cluster.stateful_set().await?.context("no StatefulSet")?;
        Ok(set.annotations().contains_key(ORDER))
    }

    /// Waits for a reason of the condition `Healing`, and returns the message.
    pub(super) async fn says(&self, reason: &str, limit: Duration) -> Result<String> {
        let said = until_every(reason, limit, PACE, async || {
            let object = self.cluster.object().await?.context("no EtcdCluster")?;
            let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
            let healing = conditions.find(|it| it["type"] == "Healing");
            let healing = healing.context("no condition Healing")?;
            ensure!(healing["reason"] == reason, "{healing}");
            Ok(healing["message"].as_str().unwrap_or_default().to_owned())
        })
        .await?;
        self.cluster
            .cx
            .step(format!("{}: {reason}: {said}", self.cluster.name()));
        Ok(said)
    }

    /// Waits as `until` does. A failure includes the condition `Healing`, which changes before the evidence is collected.
    pub(super) async fn until<T>(&self, what: &str, limit: u64, probe: impl AsyncFnMut() -> Result<T>) -> Result<T> {
        match until_every(what, secs(limit), PACE, probe).await {
            Ok(value) => Ok(value),
            Err(error) => bail!("{error:#}; Healing says {:?}", self.cluster.condition("Healing").await?),
        }
    }

    /// Waits until the target is removed from etcd, and nothing else has changed there.
    pub(super) async fn removed(&self, limit: u64) -> Result<()> {
        self.until("the removal", limit, async || self.lists(false).await).await
    }

    /// Waits until another member on another PVC has the target's seat. Returns the time at which the cluster was healthy.
    pub(super) async fn replaced(&self, limit: u64) -> Result<Instant> {
        let (target, name) = (self.target(), self.cluster.seat(self.target().seat));
        let new_pvc = async || {
            let uid = pvc_uid(&self.cluster, &name).await?;
            ensure!(uid != target.pvc_uid, "{name} has its old PVC");
            Ok(())
        };
        self.until("a new PVC", limit, new_pvc).await?;
        let whole = async || judge::look(&self.cluster, self.size).await;
        let after = self.until("a new member", 180, whole).await?;
        let (whole, before) = (Instant::now(), &target.before);
        let changed = |seat: &&String| after.members.get(*seat) != before.members.get(*seat);
        ensure!(
            after.cluster_id == before.cluster_id && after.members.keys().filter(changed).eq([&name]),
            "only {name} should be new, but {before:x?} became {after:x?}"
        );
        self.at_rest(&after).await?;
        Ok(whole)
    }

    /// Waits until the cluster is healthy, with the members from before. It needs no operator.
    pub(super) async fn returned(&self) -> Result<()> {
        let whole = async || judge::look(&self.cluster, self.size).await;
        let (after, before) = (self.until("all members", 180, whole).await?, self.target().before);
        ensure!(after == before, "{before:x?} became {after:x?}");
        Ok(())
    }

    /// Waits until nothing is left of the failure: the members are those from before, and no order stands.
    pub(super) async fn unchanged(&self) -> Result<()> {
        self.returned().await?;
        self.at_rest(&self.target().before).await?;
        self.lists(true).await
    }

    async fn at_rest(&self, settled: &Settled) -> Result<()> {
        self.until("the order to go", 60, async || {
            ensure!(!self.is_ordered().await?, "it stands");
            Ok(())
        })
        .await?;
        self.cluster.reported(settled).await
    }
}

/// Waits until a cluster is healthy; returns its member on this node, and the member of each PVC.
async fn survey(cluster: &Cluster<'_>, size: u32, node: &str) -> Result<(Target, BTreeMap<String, u64>)> {
    let what = format!("{} to have {size} members", cluster.name());
    let before = until_every(&what, secs(300), secs(1), async || judge::look(cluster, size).await).await?;
    let mut volumes = BTreeMap::new();
    for (name, member) in &before.members {
        volumes.insert(pvc_uid(cluster, name).await?, *member);
    }
    let mut pods = cluster.pods().await?.into_values();
    let pod = pods.find(|pod| pod.node.as_deref() == Some(node));
    let pod = pod.with_context(|| format!("{} has no pod on {node}", cluster.name()))?;
    let target = Target {
        seat: pod.seat().context("a pod without an ordinal")?,
        pvc_uid: pvc_uid(cluster, &pod.name).await?,
        member: *before.members.get(&pod.name).context("a pod without a member")?,
        pod_uid: pod.uid,
        before,
    };
    Ok((target, volumes))
}

async fn pvc_uid(cluster: &Cluster<'_>, pod: &str) -> Result<String> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(cluster.cx.world.client.clone(), &cluster.cx.namespace);
    let pvc = api.get(&format!("data-{pod}")).await?;
    pvc.uid().context("a PVC without a UID")
}
