//! Tests of when the hook looks at the new pods' password, and of what a move from another chart must bring along.

use super::super::own_secret::{Mark, mark};
use super::super::password::Credentials;
use super::*;

#[test]
fn the_password_is_tried_only_if_agents_that_can_log_in_are_replaced() {
    let is_tried = |case: Case, is_locked_out: bool| {
        let Case { mut found, change } = case;
        for pod in found.pods.values_mut() {
            pod.has_password = true;
            pod.report
                .iter_mut()
                .for_each(|report| report.locked_out = is_locked_out);
        }
        found.risks_login(&change)
    };
    assert!(is_tried(healthy(3).rolling().down(2), false));
    assert!(!is_tried(healthy(3).to(5), false));
    assert!(!is_tried(healthy(3).rolling().crashing(&[0, 1]), false));
    assert!(!is_tried(healthy(3).rolling(), true));
    let open = healthy(3).rolling();
    assert!(!open.found.risks_login(&open.change));
}

#[test]
fn a_lockout_is_refused_with_its_steps() {
    let case = |lockout| healthy(3).rolling().with(|found, _| found.lockout = Some(lockout));
    case(Lockout::Rejected).expect_refusal("etcd-root-password-previous");
    case(Lockout::NoPassword).expect_refusal("Put the password there");
    case(Lockout::TooLong).expect_refusal("more than 72 bytes");
    let moving = case(Lockout::LosesSecret).with(|found, _| found.is_foreign = true);
    moving.expect_refusal("KeepPassword");
}

#[test]
fn client_certificates_are_ignored_only_once_all_agents_have_the_password() {
    let case = |has_password: bool| {
        healthy(3).rolling().with(|found, change| {
            change.password = true;
            change.password_only = true;
            found.pods.values_mut().for_each(|pod| pod.has_password = has_password);
        })
    };
    case(false).expect_refusal("an upgrade of its own");
    let Case { found, change } = case(true);
    assert_eq!(decide(&Names::new("db").headless(), &found, &change), Ok(()));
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

#[tokio::test]
async fn a_missing_password_may_still_arrive_but_an_unusable_one_is_a_lockout() {
    let folder = tempfile::tempdir().unwrap();
    let credentials = Credentials {
        password_file: Some(folder.path().join("password")),
        ..Credentials::default()
    };
    let found = healthy(1).found;
    assert_eq!(credentials.log_in(&found).await, None);
    assert_eq!(credentials.unusable(), None);
    for (password, expected) in [
        (String::new(), Some(Lockout::NoPassword)),
        ("\n".to_owned(), Some(Lockout::NoPassword)),
        ("x".repeat(72) + "\n", None),
        ("x".repeat(128), Some(Lockout::TooLong)),
    ] {
        std::fs::write(folder.path().join("password"), password).unwrap();
        assert_eq!(credentials.unusable(), expected);
    }
}

#[test]
fn helm_keeps_a_secret_that_is_used_and_deletes_only_the_charts_own_one() {
    // The Secret's release, its resource policy, and its options for Argo CD.
    for (case, is_used, is_foreign, expected) in [
        (["db", "", ""], true, false, Some(Mark::Add)),
        (["db", "keep", "Prune=false"], true, false, None),
        (["db", "keep", "Prune=false"], false, false, Some(Mark::Remove)),
        (["db", "keep", "Prune=false"], false, true, None),
        (["other", "keep", "Prune=false"], false, false, None),
        (["db", "keep", ""], false, false, None),
        (["db", "", ""], false, false, None),
    ] {
        let [release, policy, options] = case;
        let secret = json!({ "metadata": {
            "labels": { "app.kubernetes.io/managed-by": "Helm" },
            "annotations": {
                "meta.helm.sh/release-name": release, "helm.sh/resource-policy": policy, "argocd.argoproj.io/sync-options": options,
            },
        } });
        let mut found = healthy(1).found;
        found.is_foreign = is_foreign;
        found.set.as_mut().unwrap().release = Some("db".into());
        let secret = serde_json::from_value(secret).unwrap();
        assert_eq!(mark(&secret, is_used, &found), expected, "{case:?}");
    }
}

#[test]
fn the_kept_secret_of_a_release_is_recognized() {
    for path in muster_test_compatibility::paths("stored/kept-secret.json") {
        let secret = serde_json::from_str(&muster_test_compatibility::read(&path)).unwrap();
        let mut found = healthy(1).found;
        found.set.as_mut().unwrap().release = Some("shop".into());
        assert_eq!(mark(&secret, true, &found), None, "{}", path.display());
        assert_eq!(mark(&secret, false, &found), Some(Mark::Remove), "{}", path.display());
    }
}
