//! Changes of owner references, which the test cluster checks as OpenShift does.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "owner-changes",
    "storage.whenDeleted changes together with the size, orphans are adopted, and the operator can delete none of them",
    owner_changes
)];

const OPERATOR: &str = "--as=system:serviceaccount:muster-system:muster-operator";
/// The objects that last as long as the data.
const DATA: [&str; 3] = ["configmap/demo-birth", "secret/demo-ca", "pvc/data-demo-0"];
/// The objects that last as long as the EtcdCluster.
const OTHERS: [&str; 6] = [
    "statefulset/demo",
    "service/demo-peer",
    "serviceaccount/demo-agent",
    "role/demo-agent",
    "rolebinding/demo-agent",
    "poddisruptionbudget/demo",
];

async fn owner_changes(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cluster.create(1).await?;
    for (policy, size) in [("Delete", 2), ("Retain", 1)] {
        cx.step(format!("storage.whenDeleted: {policy} and size: {size} in one patch"));
        let patch = json!({ "spec": { "size": size, "storage": { "whenDeleted": policy } } }).to_string();
        let args = ["patch", "etcdcluster", "demo", "--type=merge", "-p", &patch];
        cx.kubectl.run(&args).await?;
        cluster.converged(size, secs(90)).await?;
        expect_owned(&cluster, &DATA, policy == "Delete").await?;
    }

    cx.step("a new EtcdCluster adopts the orphans of the old one");
    cx.kubectl.run_line("delete etcdcluster demo --cascade=orphan").await?;
    cluster.create(1).await?;
    // etcd has run all along, so only the new object's status shows that the operator has acted.
    cluster.says("Ready", "ready voter", secs(30)).await?;
    expect_owned(&cluster, &OTHERS, true).await?;

    cx.step("the operator's token deletes none of them");
    for object in DATA[..2].iter().chain(&OTHERS) {
        let said = cx.kubectl.refused(&["delete", object, OPERATOR], None).await?;
        ensure!(said.contains("may not delete objects of this kind"), "{object}: {said}");
    }
    Ok(())
}

async fn expect_owned(cluster: &Cluster<'_>, objects: &[&str], expected: bool) -> Result<()> {
    let owner = cluster.object().await?.context("no EtcdCluster")?;
    for name in objects {
        let object = cluster.cx.kubectl.get(name).await?.context(name.to_string())?;
        let mut owners = object["metadata"]["ownerReferences"].as_array().into_iter().flatten();
        let owned = owners.any(|found| found["uid"] == owner["metadata"]["uid"]);
        ensure!(owned == expected, "{name} is owned by the EtcdCluster: {owned}");
    }
    Ok(())
}
