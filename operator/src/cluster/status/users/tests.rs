//! Tests of `status.users`.

use serde_json::{Value, json};

use super::*;
use crate::cluster::desired::tests::desired;
use crate::cluster::desired::users::{UserCheck, UserState};

/// A cluster whose list `new` has changed the user `b` and removed the user `gone` from the list `old`.
fn cluster() -> DesiredCluster {
    let users = json!([{ "name": "a" }, { "name": "b" }]);
    let spec = json!({ "size": 1, "tls": {}, "auth": { "enabled": true }, "users": users });
    let mut cluster = desired("db", &serde_json::from_value(spec).unwrap()).unwrap();
    let mut state = UserState {
        digest: Some("old".into()),
        checks: ["a", "b"].map(|name| (name.to_owned(), UserCheck::default())).into(),
        ..UserState::default()
    };
    state.announce("new".into(), ["b".into(), "gone".into()].into(), Some("old"));
    cluster.user_state = state.into();
    cluster
}

fn states(desired: &DesiredCluster, auth: &Value) -> Vec<String> {
    let gone = json!({ "name": "gone", "ready": true, "reason": "UserReady" });
    let published = serde_json::from_value(json!({ "auth": auth, "users": [gone] })).unwrap();
    let input = UserInput {
        desired,
        published: &published,
    };
    let text = |user: &UserStatus| format!("{} {} {}", user.name, user.ready, user.reason);
    input.render().iter().map(text).collect()
}

#[test]
fn a_user_is_ready_once_the_agents_have_applied_a_list_with_its_declaration() {
    let cluster = cluster();
    let after = |report: Value| states(&cluster, &json!({ "enabled": true, "users": report }));
    assert_eq!(
        after(json!({ "digest": "old" })),
        ["a true UserReady", "b false UserPending", "gone false UserPending"]
    );
    assert_eq!(after(json!({ "digest": "older" }))[0], "a false UserPending");
    assert_eq!(
        after(json!({ "digest": "new" })),
        ["a true UserReady", "b true UserReady"]
    );
    assert_eq!(
        after(json!({ "digest": "new", "problems": [{ "name": "b", "message": "No." }] })),
        ["a true UserReady", "b false UserRefused"]
    );
}

#[test]
fn no_user_is_ready_while_authentication_is_off_or_the_agents_do_not_report() {
    let cluster = cluster();
    let first = |auth: Value| states(&cluster, &auth).remove(0);
    let off = json!({ "enabled": false, "users": { "digest": "new" } });
    assert_eq!(first(off), "a false UserPending");
    assert_eq!(first(json!({ "enabled": true })), "a false UserPending");
}

#[test]
fn a_user_of_a_cluster_without_authentication_is_reported_as_unrestricted() {
    let mut cluster = cluster();
    cluster.spec.auth = None;
    assert_eq!(
        states(&cluster, &Value::Null),
        ["a true UserUnrestricted", "b true UserUnrestricted"]
    );
}
