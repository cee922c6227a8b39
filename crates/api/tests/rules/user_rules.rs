//! The rules for `spec.users`, evaluated as the API server does.

use muster_api::EtcdCluster;
use serde_json::{Value, json};

fn said(mut spec: Value) -> Vec<String> {
    (spec["size"], spec["storage"]) = (json!(1), json!({}));
    crate::errors::<EtcdCluster>(&json!({ "metadata": { "name": "db" }, "spec": spec }), None)
}

fn with(user: Value) -> Value {
    json!({ "auth": { "enabled": true }, "users": [user] })
}

fn renaming(keys: Value) -> Value {
    with(json!({ "name": "a", "secret": { "keys": keys } }))
}

#[test]
fn valid_users_are_accepted() {
    for spec in [
        with(json!({ "name": "123", "permissions": [{ "prefix": "", "access": "Read" }] })),
        with(json!({ "name": "Zoë, \"y\"", "secret": { "name": "zoe" }, "certificateDuration": "365d" })),
        renaming(json!({ "username": "password", "password": "username" })),
        json!({ "users": [{ "name": "without-permissions" }] }),
    ] {
        assert_eq!(said(spec.clone()), [""; 0], "{spec}");
    }
}

#[test]
fn invalid_users_are_refused_with_the_fix() {
    let permitted = |permission: Value| json!({ "name": "a", "permissions": [permission] });
    let read = permitted(json!({ "key": "k", "access": "Read" }));
    for (spec, message) in [
        (with(json!({ "name": "root" })), "are reserved"),
        (with(json!({ "name": "muster-member-1" })), "are reserved"),
        (with(json!({ "name": "Shop" })), "set secret.name"),
        (with(permitted(json!({ "access": "Read" }))), "either key or prefix"),
        (
            with(permitted(json!({ "key": "k", "prefix": "", "access": "Read" }))),
            "either key or prefix",
        ),
        (renaming(json!({ "token": "a" })), "can rename only"),
        (renaming(json!({ "username": "a", "password": "a" })), "the same name"),
        (renaming(json!({ "username": "password" })), "the same name"),
        (json!({ "users": [read] }), "require authentication"),
        (
            json!({ "auth": { "enabled": false }, "users": [read] }),
            "require authentication",
        ),
        (
            json!({ "tls": { "mode": "Disabled" }, "users": [{ "name": "a" }] }),
            "requires TLS",
        ),
    ] {
        let said = said(spec.clone());
        assert!(said.len() == 1 && said[0].contains(message), "{spec}: {said:?}");
    }
}
