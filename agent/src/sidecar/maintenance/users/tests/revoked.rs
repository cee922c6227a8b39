//! Requests to the JSON gateway with no token, or with one that was revoked.

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::protocol::birth::token_key;
use serde_json::{Value, json};

use super::*;
use crate::sidecar::flags::client_auth::root_token;

impl World {
    async fn log_in(&self, password: &str) -> String {
        let login = json!({ "name": "shop", "password": password });
        let response = self.post("auth/authenticate", None, &login).await;
        let response: Value = serde_json::from_str(&response).unwrap();
        response["token"].as_str().unwrap().to_owned()
    }

    /// Checks that the response to a write has `expected` in it.
    async fn assert_put(&self, token: Option<&str>, expected: &str) {
        let response = self.post("kv/put", token, &json!({ "key": "YQ==" })).await;
        assert!(response.contains(expected), "{response}");
    }

    async fn set_password(&self, password: &str) {
        let users = [user("shop", Some(password), "", ReadWrite)];
        self.apply(&mut self.agent(), &users).await;
    }
}

const ACCEPTED: &str = "raft_term";

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn the_agents_of_a_restored_cluster_take_its_users_over_with_a_token_of_their_own() {
    let mut world = World::start().await;
    world.admin(&format!("user delete {AGENTS}"));
    world.admin(&format!("--user root:{ROOT_PASSWORD} snapshot save snapshot.db"));
    world.own_token_key = Some(HexId(2));
    world.restore("snapshot.db").await;
    let (etcd, url) = (Etcd::new(world.certificates.clone()), &world.url);
    let token = |own| root_token(&world.certificates, own, Timestamp::now()).unwrap();
    let refusal = etcd.take_over(url, token(None), AGENTS, "new").await.unwrap_err();
    assert!(refusal.to_string().contains("invalid auth token"), "{refusal}");
    assert_eq!(etcd.has_root_role(url, AGENTS).await, Ok(false));
    for _ in 0..2 {
        let taken = etcd.take_over(url, token(world.own_token_key), AGENTS, "new");
        assert_eq!(taken.await, Ok(()));
    }
    assert_eq!(etcd.has_root_role(url, AGENTS).await, Ok(true));
    assert!(matches!(etcd.log_in(url, "new").await, Ok(Login::Done(_))));
    assert!(matches!(
        etcd.log_in(url, ROOT_PASSWORD).await,
        Ok(Login::WrongPassword)
    ));
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn the_gateway_does_not_act_as_the_common_name_of_the_server_certificate() {
    let world = World::start().await;
    world.set_password(LONG).await;
    world.assert_put(None, "permission denied").await;
    world.assert_put(Some(&world.log_in(LONG).await), ACCEPTED).await;
}

#[tokio::test]
#[ignore = "needs etcd: make users"]
async fn a_revoked_token_stays_revoked_in_a_new_cluster_whose_members_share_one_key() {
    let mut world = World::start().await;
    world.set_password("first").await;
    world.admin("snapshot save snapshot.db");
    for line in ["role add a", "role add b", "role add c"] {
        world.admin(line);
    }
    let revoked = world.log_in("first").await;
    world.set_password("second").await;
    world.assert_put(Some(&revoked), "revision of auth store is old").await;

    world.own_token_key = Some(HexId(2));
    world.restore("snapshot.db").await;
    world.set_password("second").await;
    world.assert_put(Some(&revoked), "invalid auth token").await;

    // A member of the same cluster whose agent uses the Secret as it is, after the operator has added the ID.
    let valid = world.log_in("second").await;
    world.admin("snapshot save snapshot.db");
    let secret = world.certificates.token_key();
    let key = token_key::of_cluster(&std::fs::read(&secret).unwrap(), HexId(2));
    std::fs::write(secret, key).unwrap();
    world.own_token_key = None;
    world.restore("snapshot.db").await;
    world.assert_put(Some(&valid), ACCEPTED).await;
}
