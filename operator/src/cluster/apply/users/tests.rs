//! Tests of whole checks, against a mock API server that stores Secrets.

use std::sync::{Arc, Mutex};

use hyper::{Method, Response};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::Client;
use kube::client::Body;
use muster_api::EtcdCluster;
use muster_api::crd::users::MAX_USERS;
use serde_json::{Value, json};

use super::*;
use crate::cluster::desired::users::SWEEP;
use crate::cluster::spec::validate;
use crate::pki::PodTrust;

#[derive(Default)]
struct Server {
    secrets: BTreeMap<String, Value>,
    /// The method and the Secret of each request.
    requests: Vec<(Method, String)>,
    /// The Secret whose requests fail.
    failing: Option<&'static str>,
    refuses_owners: bool,
}

impl Server {
    fn answer(&mut self, method: Method, path: &str, body: Value) -> (u16, Value) {
        let named = body["metadata"]["name"].as_str();
        let name = named.or(path.rsplit('/').next()).unwrap().to_owned();
        self.requests.push((method.clone(), name.clone()));
        let failure = |code, reason| {
            (
                code,
                json!({ "kind": "Status", "status": "Failure", "reason": reason, "code": code }),
            )
        };
        if self.failing == Some(name.as_str()) {
            return failure(500, "InternalError");
        }
        if method == Method::PATCH && self.refuses_owners && body["metadata"]["ownerReferences"].is_array() {
            return failure(403, "Forbidden");
        }
        if method != Method::GET {
            merge(self.secrets.entry(name.clone()).or_default(), body);
        }
        self.secrets
            .get(&name)
            .map_or(failure(404, "NotFound"), |found| (200, found.clone()))
    }
}

fn merge(target: &mut Value, patch: Value) {
    let Value::Object(fields) = patch else {
        *target = patch;
        return;
    };
    if !target.is_object() {
        *target = json!({});
    }
    for (key, value) in fields {
        match value {
            Value::Null => _ = target.as_object_mut().unwrap().remove(&key),
            value => merge(&mut target[&key], value),
        }
    }
}

struct World {
    server: Arc<Mutex<Server>>,
    client: Client,
    cluster: EtcdCluster,
    state: UserState,
    certificates: Option<CertificateState>,
    now: Timestamp,
}

impl World {
    async fn new(users: Value) -> Self {
        let (service, mut requests) = tower_test::mock::pair::<hyper::Request<Body>, Response<Body>>();
        let server = Arc::new(Mutex::new(Server::default()));
        let shared = server.clone();
        tokio::spawn(async move {
            while let Some((request, send)) = requests.next_request().await {
                let (head, body) = request.into_parts();
                let body = serde_json::from_slice(&body.collect_bytes().await.unwrap()).unwrap_or_default();
                let (code, body) = shared.lock().unwrap().answer(head.method, head.uri.path(), body);
                let body = Body::from(body.to_string().into_bytes());
                send.send_response(Response::builder().status(code).body(body).unwrap());
            }
        });
        let cluster: EtcdCluster = serde_json::from_value(json!({
            "metadata": { "name": "db", "namespace": "ns", "uid": "u" },
            "spec": { "size": 1, "tls": {}, "auth": { "enabled": true }, "storage": { "whenDeleted": "Delete" } },
        }))
        .unwrap();
        let (client, spec) = (Client::new(service, "ns"), validate(&cluster, &cluster.spec).unwrap());
        let (target, tls) = (Target::new(&client, &cluster), spec.tls.as_ref().unwrap());
        let certificates = target
            .certificates(&spec, tls, &PodTrust::Nothing, "cluster.local")
            .await;
        let mut world = Self {
            server,
            client,
            cluster,
            state: UserState::default(),
            certificates: Some(certificates.unwrap().0),
            now: Timestamp::now(),
        };
        world.declare(users).await;
        world
    }

    async fn declare(&mut self, users: Value) -> Vec<(Method, String)> {
        self.cluster.spec.users = serde_json::from_value(users).unwrap();
        self.after(0).await
    }

    /// Checks the users if that is due. Returns the requests.
    async fn after(&mut self, seconds: u64) -> Vec<(Method, String)> {
        self.now = later(self.now, Duration::from_secs(seconds));
        self.server.lock().unwrap().requests.clear();
        let spec = validate(&self.cluster, &self.cluster.spec).unwrap();
        if self.state.is_due(&spec, None, self.certificates.as_ref(), self.now) {
            let round = UserRound {
                target: Target::new(&self.client, &self.cluster),
                spec: &spec,
                certificates: self.certificates.as_ref(),
                domain: "cluster.local",
                now: self.now,
            };
            self.state = round.run(&self.state, None, &EtcdClusterStatus::default()).await;
        }
        self.server.lock().unwrap().requests.clone()
    }

    fn stored(&self, name: &str) -> Value {
        self.server
            .lock()
            .unwrap()
            .secrets
            .get(name)
            .cloned()
            .unwrap_or_default()
    }

    fn data(&self, name: &str) -> BTreeMap<String, String> {
        data(&serde_json::from_value::<Secret>(self.stored(name)).unwrap())
    }

    fn edit(&self, name: &str, patch: Value) {
        merge(
            self.server.lock().unwrap().secrets.entry(name.into()).or_default(),
            patch,
        );
    }

    fn delete(&self, name: &str) {
        self.server.lock().unwrap().secrets.remove(name).unwrap();
    }

    /// The users of the announced list, with their passwords.
    fn listed(&self) -> BTreeMap<String, Option<String>> {
        let list: DeclaredUsers = serde_json::from_str(&self.data("db-etcd-users")["users.json"]).unwrap();
        assert_eq!(self.state.digest, Some(list.digest()));
        let users = list.users.into_iter();
        users.map(|user| (user.name, user.password.map(|it| it.0))).collect()
    }

    fn problem(&self, user: &str) -> String {
        self.state.checks[user]
            .problem
            .clone()
            .map(|it| it.1)
            .unwrap_or_default()
    }
}

fn shop() -> Value {
    json!({ "name": "shop", "authentication": "Password" })
}

fn writes(requests: &[(Method, String)]) -> Vec<&str> {
    let writes = requests.iter().filter(|(method, _)| *method != Method::GET);
    writes.map(|(_, name)| name.as_str()).collect()
}

#[tokio::test]
async fn a_password_follows_its_source_which_is_only_read() {
    let source = json!({ "name": "vault", "key": "etcd" });
    let mut world = World::new(json!([{ "name": "shop", "passwordFrom": source }])).await;
    assert!(world.problem("shop").contains("Secret vault does not exist"));
    assert!(world.stored("db-user-shop").is_null() && world.listed().is_empty());

    for password in ["first", "second"] {
        let entry = ByteString(format!("{password}\n").into_bytes());
        world.edit(
            "vault",
            json!({ "metadata": { "name": "vault" }, "data": { "etcd": entry } }),
        );
        assert!(!writes(&world.after(60).await).contains(&"vault"));
        assert_eq!(world.data("db-user-shop")["password"], password);
        assert_eq!(world.listed()["shop"].as_deref(), Some(password));
    }

    world.edit("vault", json!({ "data": { "etcd": null } }));
    world.after(60).await;
    assert!(world.problem("shop").contains("no text under the key etcd"));
    assert_eq!(world.listed()["shop"].as_deref(), Some("second"));
}

#[tokio::test]
async fn each_user_gets_a_secret_that_stays_the_same_and_follows_scaling() {
    let mut world = World::new(json!([shop(), { "name": "null" }])).await;
    let (before, plain) = (world.data("db-user-shop"), world.data("db-user-null"));
    assert_eq!(
        Vec::from_iter(plain.keys()),
        ["ca.crt", "endpoints", "serviceAddress", "tls.crt", "tls.key"]
    );
    assert_eq!(plain["serviceAddress"], "db.ns.svc:2379");
    assert_eq!((&*before["username"], before["password"].len()), ("shop", 32));
    assert_eq!(before["ca.crt"], world.data("db-client-tls")["ca.crt"]);
    let listed = [("null".into(), None), ("shop".into(), Some(before["password"].clone()))];
    assert_eq!(world.listed(), listed.into());

    assert_eq!(world.after(59).await, []);
    assert_eq!(writes(&world.after(1).await), [""; 0]);
    world.state = UserState::default();
    assert_eq!(writes(&world.after(0).await), [""; 0], "after a restart");

    world.cluster.spec.size = 2;
    world.after(0).await;
    let mut scaled = before;
    let urls = [0, 1].map(|seat| format!("https://db-{seat}.db-peer.ns.svc.cluster.local:2379"));
    scaled.insert("endpoints".into(), urls.join(","));
    assert_eq!(world.data("db-user-shop"), scaled);
    world.cluster.spec.size = 0;
    assert_eq!(writes(&world.after(0).await), [""; 0]);
    world.after(61 * 24 * 3600).await;
    let renewed = world.data("db-user-shop");
    assert!(renewed["tls.crt"] != scaled["tls.crt"] && renewed["password"] == scaled["password"]);
}

#[tokio::test]
async fn an_edited_password_is_listed_and_a_deleted_secret_gets_a_new_one() {
    let mut world = World::new(json!([shop()])).await;
    let set = |text: &str| json!({ "data": { "password": ByteString(text.into()) } });
    world.edit("db-user-shop", set("chosen\n"));
    world.after(60).await;
    assert_eq!(world.listed()["shop"].as_deref(), Some("chosen"));
    world.edit("db-user-shop", set(&"x".repeat(73)));
    world.after(60).await;
    assert_eq!(world.listed()["shop"].as_deref(), Some("chosen"));
    assert!(world.problem("shop").contains("at most 72 bytes"));
    world.delete("db-user-shop");
    world.after(60).await;
    let password = world.data("db-user-shop")["password"].clone();
    assert_eq!((password.len(), world.problem("shop")), (32, String::new()));
    assert_eq!(world.listed()["shop"], Some(password));
}

#[tokio::test]
async fn renaming_keeps_the_password_and_what_others_have_added() {
    let mut user = shop();
    user["secret"] = json!({ "labels": { "old": "true" }, "annotations": { "old": "1" } });
    let mut world = World::new(json!([user])).await;
    let before = world.data("db-user-shop");
    let foreign = json!({ "metadata": { "annotations": { "theirs": "y" } }, "data": { "theirs": "eQ==" } });
    world.edit("db-user-shop", foreign);
    user["secret"] = json!({ "keys": { "password": "username", "username": "password", "tls.crt": "client.crt" } });
    world.declare(json!([user])).await;
    let (after, metadata) = (
        world.data("db-user-shop"),
        world.stored("db-user-shop")["metadata"].take(),
    );
    assert_eq!(
        (&after["username"], &after["client.crt"]),
        (&before["password"], &before["tls.crt"])
    );
    assert!(!after.contains_key("tls.crt") && after["theirs"] == "y" && metadata["annotations"]["theirs"] == "y");
    assert!(metadata["labels"]["old"].is_null() && metadata["annotations"]["old"].is_null());

    user["secret"] = json!({ "name": "moved" });
    world.declare(json!([user])).await;
    assert_eq!(world.data("moved")["password"], before["password"]);
    assert!(world.data("db-user-shop").is_empty());
    user["name"] = json!("successor");
    world.declare(json!([user])).await;
    assert_ne!(world.data("moved")["password"], before["password"]);
}

#[tokio::test]
async fn a_foreign_secret_is_neither_overwritten_nor_discarded() {
    for labels in [json!({}), json!({ "etcd.etcd.io/cluster": "db" })] {
        let mut world = World::new(json!([])).await;
        let foreign =
            json!({ "metadata": { "name": "db-user-shop", "labels": labels }, "data": { "password": "eQ==" } });
        world.edit("db-user-shop", foreign.clone());
        world.declare(json!([shop(), { "name": "other" }])).await;
        assert!(world.problem("shop").contains("does not belong"));
        assert_eq!(world.listed(), [("other".into(), None)].into());
        world.declare(json!([])).await;
        assert_eq!(world.stored("db-user-shop"), foreign);
    }
}

#[tokio::test]
async fn the_last_user_is_removed_and_its_secret_is_emptied_and_left_to_the_garbage_collector() {
    for refuses_owners in [false, true] {
        let mut world = World::new(json!([shop()])).await;
        world.server.lock().unwrap().refuses_owners = refuses_owners;
        world.declare(json!([])).await;
        assert!(world.listed().is_empty() && world.data("db-user-shop").is_empty());
        let owners = world.stored("db-user-shop")["metadata"]["ownerReferences"].take();
        assert_eq!(owners[0]["uid"] == "u", refuses_owners, "{owners}");
        assert_eq!(world.after(3600).await, []);
    }
}

#[tokio::test]
async fn a_user_that_becomes_invalid_keeps_its_access_and_its_secret() {
    let mut world = World::new(json!([shop()])).await;
    let (listed, secret) = (world.listed(), world.stored("db-user-shop"));
    let mut user = shop();
    user["secret"] = json!({ "name": "db-ca" });
    assert_eq!(writes(&world.declare(json!([user])).await), [""; 0]);
    assert_eq!((world.listed(), world.stored("db-user-shop")), (listed, secret));
}

#[tokio::test]
async fn a_mistake_in_another_field_does_not_block_a_revocation() {
    let mut user = shop();
    user["permissions"] = json!([{ "prefix": "/shop/", "access": "Read" }]);
    let mut world = World::new(json!([user])).await;
    let (listed, has_access) = (world.listed(), |world: &World| {
        world.data("db-etcd-users")["users.json"].contains("/shop/")
    });
    assert!(has_access(&world));
    user["permissions"] = json!([]);
    user["certificateDuration"] = json!("5m");
    world.declare(json!([user])).await;
    assert!(!has_access(&world));
    assert_eq!(world.listed(), listed);
}

#[tokio::test]
async fn a_lost_list_is_rebuilt_only_with_every_password() {
    let mut world = World::new(json!([shop(), { "name": "other" }])).await;
    let (listed, digest) = (world.listed(), world.state.digest.clone());
    world.delete("db-etcd-users");
    world.server.lock().unwrap().failing = Some("db-user-shop");
    assert_eq!(writes(&world.after(60).await), [""; 0]);
    assert!(world.state.failure.is_some() && world.state.digest == digest);
    world.server.lock().unwrap().failing = None;
    world.after(3).await;
    assert_eq!(world.listed(), listed);
}

#[tokio::test]
async fn only_a_cluster_that_may_have_had_users_announces_the_empty_list() {
    let mut world = World::new(json!([])).await;
    assert_eq!(
        (&world.state, world.stored("db-etcd-users")),
        (&UserState::default(), Value::Null)
    );
    world.cluster.spec.bootstrap = serde_json::from_value(json!({ "restore": { "backupName": "once" } })).unwrap();
    world.after(0).await;
    assert_eq!(world.state.digest, Some(DeclaredUsers::new(Vec::new()).digest()));
}

#[tokio::test]
async fn retained_data_keeps_the_secrets_of_its_users() {
    let world = World::new(json!([shop()])).await;
    let owners = |name| {
        world.stored(name)["metadata"]["ownerReferences"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!(["db-user-shop", "db-etcd-users"].map(owners), [1, 1]);
    Target::new(&world.client, &world.cluster)
        .release_secrets()
        .await
        .unwrap();
    assert_eq!(["db-user-shop", "db-etcd-users"].map(owners), [0, 0]);
}

#[tokio::test]
async fn an_orphaned_secret_is_adopted_only_while_the_etcd_cluster_exists() {
    for exists in [true, false] {
        let mut world = World::new(json!([shop()])).await;
        if exists {
            world.edit("db", json!(world.cluster));
        }
        for name in ["db-user-shop", "db-etcd-users"] {
            world.edit(name, json!({ "metadata": { "ownerReferences": [] } }));
        }
        world.after(3600).await;
        for name in ["db-user-shop", "db-etcd-users"] {
            let owners = world.stored(name)["metadata"]["ownerReferences"].take();
            assert_eq!(owners[0]["uid"] == "u", exists, "{name}: {owners}");
        }
    }
}

/// The clock is paused, so that a slow machine does not exceed the budget.
#[tokio::test(start_paused = true)]
async fn at_the_limit_a_change_reads_one_secret_and_ten_sweeps_read_all() {
    let mut users: Vec<_> = (0..MAX_USERS).map(|n| json!({ "name": n.to_string() })).collect();
    let mut world = World::new(json!(users)).await;
    let of_users = |requests: Vec<(Method, String)>| -> Vec<String> {
        let names = requests.into_iter().map(|(_, name)| name);
        names.filter(|name| name.starts_with("db-user-")).collect()
    };
    users[7]["permissions"] = json!([{ "prefix": "", "access": "Read" }]);
    assert_eq!(of_users(world.declare(json!(users)).await), ["db-user-7"]);
    assert_eq!(Vec::from_iter(&world.state.changed), ["7"]);
    let mut read = BTreeSet::new();
    for _ in 0..MAX_USERS / SWEEP {
        let swept = of_users(world.after(60).await);
        assert_eq!(swept.len(), SWEEP);
        read.extend(swept);
    }
    assert_eq!(read.len(), MAX_USERS);
}

#[tokio::test]
async fn a_cluster_from_volumes_gets_an_empty_list_that_removes_the_sources_users() {
    let mut world = World::new(json!([])).await;
    assert_eq!(world.state.digest, None);
    world.cluster.spec.bootstrap = serde_json::from_value(json!({ "volumes": {} })).unwrap();
    world.state = UserState::default();
    world.after(0).await;
    assert_eq!(world.state.digest, Some(DeclaredUsers::new(Vec::new()).digest()));
}

#[tokio::test]
async fn an_existing_token_key_is_left_alone() {
    let world = World::new(json!([])).await;
    let spec = validate(&world.cluster, &world.cluster.spec).unwrap();
    let ensured = async || {
        let target = Target::new(&world.client, &world.cluster);
        target.token_key(&spec, true).await.unwrap();
        world.data("db-etcd-token-key")["key"].clone()
    };
    assert_eq!(ensured().await, ensured().await);
}
