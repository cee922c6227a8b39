//! The key for login tokens exists before the first pod.

use k8s_openapi::api::apps::v1::StatefulSet;
use muster_api::Names;

use super::*;
use crate::cluster::build::token_key::is_mounted;

#[tokio::test]
async fn a_cluster_with_tls_gets_its_token_key_before_its_stateful_set() {
    for (mode, expected) in [("Auto", true), ("Disabled", false)] {
        let made = writes(json!({ "size": 3, "tls": { "mode": mode } })).await;
        let position = |name: &str, kind: &str| {
            made.iter()
                .position(|(_, _, body)| body["metadata"]["name"] == name && body["kind"] == kind)
        };
        let set = position("db", "StatefulSet").unwrap();
        let key = position("db-etcd-token-key", "Secret");
        assert_eq!(key.map(|key| key < set), expected.then_some(true), "{mode}");
        let set: StatefulSet = serde_json::from_value(made[set].2.clone()).unwrap();
        assert_eq!(is_mounted(&set, &Names::new("db")), expected, "{mode}");
    }
}
