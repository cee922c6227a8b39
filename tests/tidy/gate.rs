//! The rule that no eviction, deletion or change of the replicas goes around the gate in `crates/api/src/gate.rs`.
//!
//! Only the gate can make a permit, so a function that takes one has passed it.

use crate::repository::File;
use crate::rules::Complaints;

/// Code that deletes, evicts or scales.
const ACTS: &[&str] = &[
    ".delete(",
    "Api::delete",
    "delete_collection(",
    ".evict(",
    "\"eviction\"",
    "/eviction",
    "Method::DELETE",
    "_scale(",
    "\"replicas\"",
    ".replicas = ",
    "replicas: Some(",
];

/// The acts that end no member's pod or PVC, by file and text.
const HARMLESS: &[(&str, &str)] = &[
    ("agent/src/upgrade_check/read.rs", "[\"replicas\"].as_u64()"),
    ("operator/src/backup/archiver/deployment.rs", "replicas: Some(1)"),
    ("operator/src/backup/archiver/mod.rs", "\"replicas\": 0"),
    ("operator/src/backup/archiver/mod.rs", "deployments.delete("),
    ("operator/src/backup/run/finish.rs", "backups.delete("),
    ("operator/src/cluster/apply/network_policy.rs", ".delete(&name"),
    // `apply_set` overwrites the value with that of its permit.
    (
        "operator/src/cluster/build/stateful_set.rs",
        "replicas: Some(plan.replicas",
    ),
    ("operator/src/cluster/status/mod.rs", "replicas: Some("),
    ("operator/src/k8s/patch.rs", "jobs.delete("),
    ("plugin/src/store_pod/temporary.rs", "api.delete(&name"),
    (
        "plugin/src/commands/replace/claim_template.rs",
        "sets.delete(name, &orphaning)",
    ),
];

/// The files that give the gate its facts.
const WITNESSES: &[&str] = &[
    "agent/src/upgrade_check/decide.rs",
    "operator/src/cluster/plan/copies.rs",
    "plugin/src/gate.rs",
];

pub(crate) fn permits(file: &File) -> Complaints {
    let is_test = file.path.contains("/tests/");
    if !file.is_in(&["agent/src/upgrade_check/", "operator/src/", "plugin/src/"])
        || file.is_in(&["operator/src/samples/"])
        || is_test
    {
        return vec![];
    }
    let (mut complaints, mut in_signature, mut has_permit) = (vec![], false, false);
    for (at, line) in file
        .product_lines()
        .filter(|(_, line)| !line.trim_start().starts_with("//"))
    {
        if line.split_whitespace().any(|word| word == "fn") {
            (in_signature, has_permit) = (true, false);
        }
        let parameters = line.split("->").next().unwrap_or_default();
        has_permit |= in_signature && (parameters.contains("Permit<") || parameters.contains("SizePermit"));
        in_signature &= !line.ends_with('{');
        let is_harmless = HARMLESS
            .iter()
            .any(|(path, text)| file.path == *path && line.contains(text));
        if let Some(act) = ACTS
            .iter()
            .find(|act| line.contains(**act) && !has_permit && !is_harmless)
        {
            complaints.push((
                at,
                format!("has `{act}` in a function that takes no permit from the gate"),
            ));
        }
        if line.contains("Copies::new") && !WITNESSES.contains(&&*file.path) {
            complaints.push((at, format!("makes its own facts for the gate: use {WITNESSES:?}")));
        }
    }
    complaints
}

#[test]
fn an_act_without_a_permit_is_found() {
    let found = |text: &str| {
        let (path, text) = ("plugin/src/a.rs".to_owned(), text.to_owned());
        permits(&File { path, text })
            .into_iter()
            .map(|(at, _)| at)
            .collect::<Vec<_>>()
    };
    for act in ["pods.delete(name)", "pods.evict(name)", "json!({ \"replicas\": 0 })"] {
        let text = format!("fn a(\n    pod: &Permit<Pod>,\n) {{\n{act}\n}}\nfn b() -> Permit<Pod> {{\n{act}\n}}\n");
        assert_eq!(found(&text), [7], "{act}");
    }
    assert_eq!(found("Copies::new(&facts)\n"), [1]);
}
