//! The key for login tokens exists before the first pod.

use super::*;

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
        let has_key = made[set].2["spec"]["template"]
            .to_string()
            .contains("db-etcd-token-key");
        assert_eq!(has_key, expected, "{mode}");
    }
}
