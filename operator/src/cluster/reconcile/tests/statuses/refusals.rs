//! Which refused clusters may wait for their turn, and which keep timers of their own.

use super::*;

impl World {
    async fn next(&self) -> Next {
        let key: ClusterKey = serde_json::from_value(self.cluster()).unwrap();
        reconcile(&key, &context(self.0.client())).await
    }

    fn reject(&self, object: &'static str) {
        self.0.objects().rejected.insert(object, "exceeded quota");
    }

    /// A running cluster with certificates.
    async fn with_tls() -> Self {
        let world = Self::new();
        world.changed(json!({ "tls": { "mode": "Auto" } })).await;
        world.run_pods();
        world.reconciled().await;
        world
    }
}

#[tokio::test]
async fn a_refused_cluster_without_members_has_no_timer() {
    for object in [SET, "services/db", "secrets/db-ca"] {
        let world = World::new();
        world.set_spec(&json!({ "tls": { "mode": "Auto" } }));
        world.reject(object);
        let next = world.next().await;
        assert!(next.refused && next.after.is_none(), "{object}: {next:?}");
    }
}

#[tokio::test]
async fn a_refused_cluster_with_members_keeps_the_timer_of_its_certificates() {
    let world = World::with_tls().await;
    let healthy = world.next().await.after.unwrap();
    world.reject(SET);
    world.set_spec(&json!({ "podTemplate": { "metadata": { "labels": { "team": "a" } } } }));
    let next = world.next().await;
    assert!(next.refused && healthy > LONGEST, "{next:?}");
    assert!(next.after.unwrap().abs_diff(healthy) < LONGEST, "{next:?}");
}

#[tokio::test]
async fn members_whose_certificates_are_refused_do_not_wait_for_a_turn() {
    let world = World::with_tls().await;
    world.0.objects().forbidden.push("secrets");
    world.set_spec(&json!({ "tls": { "dnsNames": ["db.example.com"] } }));
    let next = world.next().await;
    assert!(next.refused && next.after == Some(LONGEST), "{next:?}");
}

#[tokio::test]
async fn refused_pods_count_as_a_refusal_only_while_no_member_runs() {
    let world = World::new();
    world.reconciled().await;
    assert!(!world.next().await.refused, "the pods may be about to appear");
    let message = "create Pod db-2 in StatefulSet db failed error: exceeded quota";
    let event = json!({ "involvedObject": {}, "reason": Reason::FailedCreate.name(), "message": message,
        "lastTimestamp": Timestamp::now().to_string(), "firstTimestamp": TIME });
    world.0.objects().patch("events/quota", &event);
    let next = world.next().await;
    assert!(next.refused && next.after.is_none(), "{next:?}");
    world.run_pods();
    world.0.objects().delete("pods/db-2");
    let next = world.next().await;
    assert!(!next.refused && next.after.is_some(), "{next:?}");
}
