//! Follows clusters whose PVCs are being deleted, and one whose rollout strands a pod.

use muster_api::crd::conditions::VOLUME_TERMINATING;
use muster_api::protocol::orders::replacement::REPLACE;

use super::*;

impl World {
    async fn of_size(size: u32) -> Self {
        let world = Self::new();
        world.changed(json!({ "size": size })).await;
        world.settle(size).await;
        world
    }

    async fn settle(&self, size: u32) {
        self.run_pods();
        self.publish_voters(size);
        self.reconciled().await;
    }

    fn delete_pvc(&self, seat: u32) {
        let (key, patch) = (
            format!("persistentvolumeclaims/data-db-{seat}"),
            json!({ "deletionTimestamp": TIME }),
        );
        self.0.objects().patch(&key, &json!({ "metadata": patch }));
    }

    async fn roll_out(&self) {
        let label = json!({ "podTemplate": { "metadata": { "labels": { "team": "a" } } } });
        self.changed(label).await;
        self.run_pods();
        self.reconciled().await;
    }

    /// A condition as `REASON: MESSAGE`; empty if the cluster lacks it.
    fn says(&self, kind: &str) -> String {
        let conditions = self.cluster()["status"]["conditions"].take();
        let found = conditions.as_array().unwrap().iter().find(|it| it["type"] == kind);
        let text = |it: &Value| format!("{}: {}", it["reason"], it["message"]).replace('"', "");
        found.map(text).unwrap_or_default()
    }

    fn removed(&self) -> Vec<String> {
        self.0.objects().removals.iter().map(|(key, _)| key.clone()).collect()
    }
}

#[tokio::test]
async fn the_only_pod_outlasts_a_rollout_until_others_have_the_data_of_its_deleted_pvc() {
    let world = World::of_size(1).await;
    world.delete_pvc(0);
    world.roll_out().await;
    assert_eq!(world.removed(), [""; 0]);
    let scale = "kubectl --namespace ns scale etcdcluster.etcd.etcd.io db --replicas=3.";
    for (kind, start) in [
        (VOLUME_TERMINATING, "VolumeTerminating: PVC data-db-0"),
        ("Stalled", Reason::RolloutHeld.name()),
    ] {
        let message = world.says(kind);
        assert!(message.starts_with(start) && message.ends_with(scale), "{message}");
    }
    world.changed(json!({ "size": 3 })).await;
    world.settle(3).await;
    assert_eq!(world.removed(), ["pods/db-0"]);
}

#[tokio::test]
async fn a_deleted_pvc_is_reported_while_the_cluster_is_paused_or_invalid() {
    for spec in [json!({ "paused": true }), json!({ "version": "3.4.0" })] {
        let world = World::of_size(3).await;
        world.delete_pvc(1);
        world.changed(spec).await;
        let message = world.says(VOLUME_TERMINATING);
        assert!(message.ends_with("delete pod db-1."), "{message}");
    }
}

#[tokio::test]
async fn hibernation_and_a_scale_down_wait_while_they_would_leave_no_quorum_of_copies() {
    for (size, deleted, to, is_held) in [(1, 1, 0, true), (3, 2, 0, true), (3, 1, 0, false), (3, 1, 1, true)] {
        let world = World::of_size(size).await;
        (0..deleted).for_each(|seat| world.delete_pvc(seat));
        world.changed(json!({ "size": to })).await;
        let set = world.0.objects().get(SET);
        assert_eq!(set["spec"]["replicas"], if is_held { size } else { to });
        assert!(set["metadata"]["annotations"][muster_api::protocol::workload::SHRINK].is_null());
        assert_eq!(world.says("Stalled").starts_with(Reason::ScaleDownHeld.name()), is_held);
    }
}

#[tokio::test]
async fn orphaned_pods_with_a_deleted_pvc_get_a_stateful_set_that_keeps_them() {
    let world = World::of_size(1).await;
    world.delete_pvc(0);
    world.0.objects().delete(SET);
    let orphan = json!({ "metadata": { "ownerReferences": null } });
    world.0.objects().patch("pods/db-0", &orphan);
    world.changed(json!({ "size": 0 })).await;
    assert_eq!(world.0.objects().get(SET)["spec"]["replicas"], 1);
}

#[tokio::test]
async fn a_pod_that_the_rollout_has_stranded_is_not_healed() {
    let world = World::of_size(3).await;
    let placed = |node: Option<&str>| json!({ "spec": { "nodeName": node, "containers": [] } });
    world.0.objects().patch("pods/db-2", &placed(Some("n2")));
    world.changed(json!({ "healing": { "mode": "Automatic" } })).await;
    world.roll_out().await;
    assert_eq!(world.removed(), ["pods/db-2"]);

    let said = "1 node(s) didn't match pod topology spread constraints, 2 node(s) had volume node affinity conflict";
    let condition = json!({ "type": "PodScheduled", "status": "False", "message": said, "lastTransitionTime": TIME });
    world.replace_pod(2, &json!({ "conditions": [condition] }));
    world.0.objects().patch("pods/db-2", &placed(None));
    for _ in 0..2 {
        world.reconciled().await;
        assert!(world.0.objects().get(SET)["metadata"]["annotations"][REPLACE].is_null());
    }
    let message = world.says("Healing");
    assert!(
        message.starts_with(Reason::HealingHeld.name()) && message.contains(said),
        "{message}"
    );
}
