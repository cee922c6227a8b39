//! Tests of the validation of users.

use serde_json::{Value, json};

use super::*;

fn checked(users: &Value, status: &Value) -> Vec<CheckedUser> {
    let cluster: EtcdCluster = serde_json::from_value(json!({
        "metadata": { "name": "db" },
        "spec": { "size": 1, "tls": { "certificateDuration": "1h" }, "auth": { "enabled": true }, "users": users },
        "status": { "users": status },
    }))
    .unwrap();
    super::super::validate(&cluster, &cluster.spec).unwrap().users
}

#[test]
fn an_invalid_user_names_its_field_and_leaves_the_others_valid() {
    let secret = |secret: Value| json!({ "name": "a", "secret": secret });
    let named = |name: &str| json!({ "name": name, "secret": { "name": "a" } });
    for (user, message) in [
        (named("root"), "name is reserved"),
        (named("muster:a"), "name is reserved"),
        (named(&"ë".repeat(33)), "name must have 1 to 64 bytes"),
        (named("a\nb"), "name must have"),
        (json!({ "name": "Shop" }), "secret.name: \"db-user-Shop\" is not"),
        (secret(json!({ "name": "db-ca" })), "secret.name: db-ca is one of"),
        (secret(json!({ "name": "db-etcd-users" })), "secret.name"),
        (secret(json!({ "name": "db-user-good" })), "secret.name"),
        (secret(json!({ "keys": { "tls.crt": "ca.crt" } })), "secret.keys"),
        (
            secret(json!({ "labels": { "etcd.etcd.io/cluster": "x" } })),
            "secret.labels",
        ),
        (
            secret(json!({ "annotations": { "etcd.etcd.io/user": "" } })),
            "secret.annotations",
        ),
        (
            json!({ "name": "a", "certificateDuration": "1m" }),
            "certificateDuration",
        ),
        (
            json!({ "name": "a", "permissions": [{ "access": "Read" }] }),
            "permissions",
        ),
    ] {
        let users = checked(&json!([{ "name": "good" }, user]), &json!([]));
        assert_eq!(users[0].plan.as_ref().unwrap().life, Duration::from_secs(3600));
        let said = users[1].plan.as_ref().unwrap_err();
        assert!(said.starts_with(&format!("spec.users[1].{message}")), "{said}");
    }
}

#[test]
fn a_new_user_does_not_take_the_secret_of_an_existing_one() {
    let users = json!([{ "name": "new", "secret": { "name": "db-user-old" } }, { "name": "old" }]);
    let entry = |name, reason| json!({ "name": name, "secretName": "db-user-old", "ready": false, "reason": reason });
    let status = json!([entry("new", "UserInvalid"), entry("old", "UserReady")]);
    let valid: Vec<_> = checked(&users, &status).iter().map(|user| user.plan.is_ok()).collect();
    assert_eq!(valid, [false, true]);
}
