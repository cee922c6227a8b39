//! Follows the requests of a healing. Every reconciliation is that of a newly started operator.

use muster_api::crd::healing::{DOWN_SINCE, HEALED};
use muster_api::protocol::orders::replacement::REPLACE;

use super::*;

const PVC: &str = "persistentvolumeclaims/data-db-1";
const POD: &str = "pods/db-1";

impl World {
    /// A cluster whose pod `db-1` has long been terminating on a silent node.
    async fn with_lost_node() -> Self {
        let world = Self::ready().await;
        let annotations = json!({ "pv.kubernetes.io/bind-completed": "yes", "etcd.etcd.io/cluster-id": HexId(7) });
        let pvc = json!({ "metadata": { "labels": Names::new("db").labels(), "annotations": annotations } });
        let conditions = json!([
            { "type": "Ready", "status": "False", "lastTransitionTime": TIME },
            { "type": "ContainersReady", "status": "True" },
        ]);
        let pod = json!({
            "metadata": { "deletionTimestamp": TIME },
            "spec": { "nodeName": "n1", "containers": [] },
            "status": { "conditions": conditions },
        });
        for (key, patch) in [(PVC, pvc), (POD, pod)] {
            world.0.objects().patch(key, &patch);
        }
        world
    }

    fn annotation(&self, key: &str) -> Value {
        self.0.objects().get(SET)["metadata"]["annotations"][key].take()
    }

    /// The reason of each true condition after a reconciliation, as `TYPE/REASON`.
    async fn reasons(&self) -> Vec<String> {
        let conditions = self.reconciled().await["status"]["conditions"].take();
        let holding = conditions
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["status"] == "True");
        let text = |it: &Value| format!("{}/{}", it["type"], it["reason"]).replace('"', "");
        holding.map(text).collect()
    }

    fn remove_member(&self) {
        let mut members = self.cluster()["status"]["members"].take();
        members.as_array_mut().unwrap().remove(1);
        let answer = json!({ "order": self.annotation(REPLACE), "state": "Removed" });
        let status = json!({ "status": { "members": members, "replacement": answer } });
        self.0.objects().patch(DB, &status);
    }
}

#[tokio::test]
async fn a_lost_member_is_replaced_with_preconditions_and_in_order() {
    let world = World::with_lost_node().await;
    let mut manual = world.reasons().await;
    assert!(manual.contains(&"Healing/MemberProbablyLost".into()), "{manual:?}");
    assert_eq!(world.annotation(REPLACE), Value::Null);
    assert_eq!(world.annotation(DOWN_SINCE), format!("1={TIME}"));

    world.set_spec(&json!({ "healing": { "mode": "Automatic" } }));
    let mut automatic = world.reasons().await;
    assert!(automatic.contains(&"Healing/HealingStarted".into()), "{automatic:?}");
    // Argo CD and Flux judge by the other conditions.
    for reasons in [&mut manual, &mut automatic] {
        reasons.retain(|reason| !reason.starts_with("Healing/"));
    }
    assert_eq!(manual, automatic);
    assert!(!manual.concat().contains("Stalled"), "{manual:?}");

    let order = world.annotation(REPLACE);
    world.changed(json!({ "etcdOptions": ["--snapshot-count=5000"] })).await;
    world.reconciled().await;
    assert_eq!(
        world.annotation(REPLACE),
        order,
        "an apply of the StatefulSet keeps the order"
    );
    assert!(order.is_string() && world.0.objects().removals.is_empty());

    world.remove_member();
    assert!(world.reasons().await.contains(&"Healing/ReplacingVolume".into()));
    let expected = [
        (PVC.to_owned(), json!({ "preconditions": { "uid": PVC } })),
        (
            POD.to_owned(),
            json!({ "gracePeriodSeconds": 0, "preconditions": { "uid": POD } }),
        ),
    ];
    assert_eq!(world.0.objects().removals, expected);
    assert_eq!(world.annotation(REPLACE), order);

    world.0.objects().delete(POD);
    world.0.objects().delete(PVC);
    assert!(!world.reasons().await.concat().contains("Healing"));
    assert!(world.annotation(REPLACE).is_null() && world.annotation(DOWN_SINCE).is_null());
    assert!(world.annotation(HEALED).is_string());
}

#[tokio::test]
async fn the_pod_stays_if_its_pvc_cannot_be_deleted() {
    let world = World::with_lost_node().await;
    world.changed(json!({ "healing": { "mode": "Automatic" } })).await;
    world.remove_member();
    world.0.objects().rejected.insert(PVC, "denied by a policy");
    assert!(world.reasons().await.contains(&"Stalled/RefusedByKubernetes".into()));
    assert_eq!(world.0.objects().removals, []);
}
