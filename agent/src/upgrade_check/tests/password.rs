//! Tests of when the hook looks at the new pods' password, and of what a move from another chart must bring along.

use super::super::password::Credentials;
use super::*;

#[test]
fn the_password_is_tried_only_if_agents_that_can_log_in_are_replaced() {
    let is_tried = |case: Case, why: &str| {
        let Case { mut found, change } = case;
        for pod in found.pods.values_mut() {
            pod.has_password = true;
            pod.report.iter_mut().for_each(|it| it.why = why.into());
        }
        found.risks_login(&change)
    };
    assert!(is_tried(healthy(3).rolling().down(2), ""));
    assert!(!is_tried(healthy(3).to(5), ""));
    assert!(!is_tried(healthy(3).rolling().crashing(&[0, 1]), ""));
    let of_release_0_3 = "etcd rejects the root password in the Secret, so members may be unable to join or leave";
    assert!(!is_tried(healthy(3).rolling(), of_release_0_3));
    let open = healthy(3).rolling();
    assert!(!open.found.risks_login(&open.change));
}

#[test]
fn a_lockout_is_refused_with_its_steps() {
    let case = |lockout| healthy(3).rolling().with(|found, _| found.lockout = Some(lockout));
    case(Lockout::Rejected).expect_refusal("etcd-root-password-previous");
    case(Lockout::NoPassword).expect_refusal("Create it before");
    let moving = case(Lockout::LosesSecret).with(|found, _| found.is_foreign = true);
    moving.expect_refusal("KeepPassword");
}

#[test]
fn a_move_must_keep_the_password_of_the_other_chart() {
    // The password, the previous one, existingSecret, and the old Secret's manager and resource policy.
    for (case, is_lost) in [
        (["", "", "", "Helm", ""], true),
        (["", "", "", "Helm", "keep"], true),
        (["new", "", "", "Helm", ""], true),
        (["old", "", "db", "Helm", ""], true),
        (["old", "", "db", "Helm", "keep"], false),
        (["old", "", "db", "vault", ""], false),
        (["old", "", "", "Helm", ""], false),
        (["new", "old\n", "own", "Helm", ""], false),
    ] {
        let ([password, previous, existing, manager, policy], folder) = (case, tempfile::tempdir().unwrap());
        std::fs::write(folder.path().join("password"), password).unwrap();
        std::fs::write(folder.path().join("previous"), previous).unwrap();
        let credentials = Credentials {
            password_file: Some(folder.path().join("password")),
            existing_secret: Some(existing.into()),
            ..Credentials::default()
        };
        let metadata = json!({
            "name": "db", "labels": { "app.kubernetes.io/managed-by": manager },
            "annotations": { "helm.sh/resource-policy": policy },
        });
        let secret =
            |key: &str| serde_json::from_value(json!({ "metadata": metadata, "data": { key: "b2xk" } })).unwrap();
        assert_eq!(credentials.loses(&secret("etcd-root-password")), is_lost, "{case:?}");
        assert!(!credentials.loses(&secret("other")), "{case:?}");
    }
}
