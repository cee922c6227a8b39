//! Checks that only cures have advice for one kind of user, and no other string in the agent or the core.

use std::fs;
use std::path::{Path, PathBuf};

use muster_api::reasons::cure::Site;

use super::*;

/// What runs only at the request of an EtcdCluster: its status, users, healing, migrations and rollbacks.
const OPERATOR_ONLY: [&str; 13] = [
    "kubernetes/publish.rs",
    "kubernetes/declared_users.rs",
    "maintenance/auth.rs",
    "observe/old_users.rs",
    "rollback/observe.rs",
    "starting/migration.rs",
    "launcher/headroom.rs",
    "volume/staged.rs",
    "the EtcdCluster's status",
    "this seat's PVC is about to be deleted",
    "observe/mod.rs: EtcdCluster",
    // The launcher and the core cannot tell, so they allow for both.
    "if no operator",
    "or the chart's",
];
const CHART_ONLY: [&str; 3] = ["upgrade_check/", "maintenance/password.rs", "or the chart's"];

fn sources(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths
        .filter(|path| {
            !["tests", "golden", "simulation", "wording"]
                .iter()
                .any(|name| path.file_stem().unwrap() == *name)
        })
        .flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] })
        .collect()
}

/// Each string literal, after the path of its file.
fn messages() -> Vec<String> {
    let mut all = Vec::new();
    for path in ["src", "../crates/membership/src"]
        .iter()
        .flat_map(|it| sources(Path::new(it)))
    {
        let text = fs::read_to_string(&path).unwrap().replace("\\\"", "'");
        let lines = text
            .lines()
            .map(str::trim_start)
            .take_while(|line| *line != "mod tests {");
        let code = lines
            .filter(|line| !line.starts_with("//"))
            .collect::<Vec<_>>()
            .join("\n");
        for line in code.replace("\\\n", "").lines() {
            all.extend(
                line.split('"')
                    .skip(1)
                    .step_by(2)
                    .map(|it| format!("{}: {it}", path.display())),
            );
        }
    }
    all
}

fn has_any(message: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| message.contains(phrase))
}

#[test]
fn no_message_suggests_a_fix_that_is_unavailable_to_its_reader() {
    let mut wrong = Vec::new();
    for message in messages() {
        let of_chart = has_any(&message, &CHART_ONLY);
        if !of_chart
            && has_any(
                &message,
                &["helm ", "auth.rbac", "adoptVolumes", "replicaCount", "persistence."],
            )
        {
            wrong.push(message.clone());
        }
        // That is a field of a PVC.
        let mut rendered = message.replace(".spec.volumeName", "");
        for command in ["status", "snapshot", "replace", "recover", "usage", "defrag"] {
            rendered = rendered.replace(&format!("kubectl muster {command}"), "");
        }
        let needs_operator = has_any(
            &rendered,
            &["spec.", "EtcdCluster", "etcdcluster", "operator", "kubectl muster"],
        );
        if needs_operator && !of_chart && !has_any(&rendered, &OPERATOR_ONLY) {
            wrong.push(rendered);
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_cure_has_the_terms_and_the_commands_of_its_installer() {
    let message = |installer| {
        let (namespace, name) = ("prod", "db");
        Cure::AdoptCopy.message(Site {
            installer,
            namespace,
            name,
        })
    };
    assert!(message(Installer::Operator).ends_with("with spec.bootstrap.volumes"));
    for (installer, setting, last) in [
        (Installer::Chart, "adoptVolumes", "run Helm"),
        (Installer::Manifest, "adopts=true", "apply"),
    ] {
        let (message, steps) = (
            message(installer),
            format!("run `kubectl delete configmap db-birth -n prod`, then {last}"),
        );
        assert!(message.contains(setting) && message.contains(&steps), "{message}");
    }
}
