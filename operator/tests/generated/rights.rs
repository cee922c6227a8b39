//! The rights in the manifests are those that somebody has reviewed: `rights.txt` lists them, one resource a line.
//!
//! After a change: `UPDATE_GOLDEN=1 cargo test -p muster-operator --test generated rights`, and read the diff.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

/// The manifests in a folder and its folders, in the order of their names.
fn manifests(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    let inside = |path: PathBuf| if path.is_dir() { manifests(&path) } else { vec![path] };
    let files = paths.into_iter().flat_map(inside);
    files
        .filter(|path| path.extension().is_some_and(|ending| ending == "yaml"))
        .collect()
}

/// A line of a chart template as plain YAML: with the default name, with the data file that it reads, or not at all.
fn expand(line: &str, chart: &Path) -> Option<String> {
    if let Some((_, file)) = line
        .strip_prefix("rules: ")
        .and_then(|rest| rest.split_once(".Files.Get \""))
    {
        let rules = fs::read_to_string(chart.join(file.split('"').next()?)).expect("a data file of the chart");
        return Some(format!("rules:\n{rules}"));
    }
    let named = line
        .replace("$ }}", ". }}")
        .replace("{{ include \"muster.name\" . }}", "muster-operator");
    (!named.contains("{{")).then_some(named)
}

/// The Roles and ClusterRoles of a manifest or a chart template.
fn roles(text: &str, chart: &Path) -> Vec<Value> {
    let text = text
        .lines()
        .filter_map(|line| expand(line, chart))
        .collect::<Vec<_>>()
        .join("\n");
    let documents = text.split("\n---\n").filter(|document| document.contains("\nrules:\n"));
    documents
        .map(|document| serde_saphyr::from_str(document).expect("an object"))
        .collect()
}

fn words(value: &Value) -> Vec<&str> {
    let mut words: Vec<_> = value
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect();
    words.sort_unstable();
    words
}

/// Each resource of a rule, with its verbs.
fn rights(rule: &Value) -> Vec<String> {
    let verbs = words(&rule["verbs"]).join(" ");
    let names = match words(&rule["resourceNames"]) {
        none if none.is_empty() => String::new(),
        some => format!(" called {}", some.join(" ")),
    };
    let mut lines = Vec::new();
    for group in words(&rule["apiGroups"]) {
        let group = if group.is_empty() { "core" } else { group };
        let resources = words(&rule["resources"]).into_iter();
        lines.extend(resources.map(|resource| format!("  {group}/{resource}{names}: {verbs}\n")));
    }
    lines
}

#[test]
fn the_manifests_give_no_right_that_nobody_has_reviewed() {
    let operator = Path::new(env!("CARGO_MANIFEST_DIR"));
    let deploy = operator.join("../deploy");
    // Each list once, below all the Roles that have it.
    let mut found: BTreeMap<String, String> = BTreeMap::new();
    for path in manifests(&deploy) {
        let file = path.strip_prefix(&deploy).expect("a file of the folder").display();
        for role in roles(
            &fs::read_to_string(&path).expect("a file of text"),
            &deploy.join("chart"),
        ) {
            let (kind, name) = (role["kind"].as_str(), role["metadata"]["name"].as_str());
            let rules = role["rules"].as_array().into_iter().flatten();
            let mut lines: Vec<_> = rules.flat_map(rights).collect();
            lines.sort();
            let title = format!("{} {}, {file}\n", kind.unwrap_or_default(), name.unwrap_or_default());
            found.entry(lines.concat()).or_default().push_str(&title);
        }
    }
    let found: String = found.iter().map(|(lines, titles)| format!("{titles}{lines}")).collect();
    let golden = operator.join("tests/rights.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&golden, &found).expect("rights.txt can be written");
    }
    let reviewed = fs::read_to_string(&golden).expect("rights.txt");
    assert_eq!(found, reviewed, "the header of this test says how to review a change");
}
