//! The manifests in `deploy/` and the list of reasons in `docs/` are those of this release.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

#[test]
fn the_manifests_are_up_to_date() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut check = Command::new(env!("CARGO_BIN_EXE_muster-generate"));
    assert!(check.arg("--check").current_dir(root).status().unwrap().success());
}

/// A field of the type `Option<Enum>` gets the enum's doc comment as its description, and loses its own.
#[test]
fn each_choice_in_the_spec_names_its_default() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/api.md");
    let page = std::fs::read_to_string(path).unwrap();
    let table = page.split("\n## ").nth(1).expect("the table of an EtcdCluster's spec");
    let choices: Vec<_> = table.lines().filter(|row| row.contains("` | `")).collect();
    assert!(!choices.is_empty(), "{table}");
    for row in choices {
        assert!(row.contains("Default: "), "{row}");
    }
}

/// Whoever deletes an installation by its manifest would delete etcd clusters with it. `install.yaml` has everything, and says
/// so.
#[test]
fn the_definition_and_the_namespace_are_in_manifests_of_their_own() {
    let deploy = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy");
    for (kind, own) in [
        ("CustomResourceDefinition", "crd.yaml"),
        ("Namespace", "namespace.yaml"),
    ] {
        let entries = std::fs::read_dir(&deploy).unwrap().map(|entry| entry.unwrap().path());
        let has_it = |path: &Path| {
            let text = std::fs::read_to_string(path).unwrap();
            text.lines().any(|line| line == format!("kind: {kind}"))
        };
        let apart = entries.filter(|path| path.is_file() && !path.ends_with("install.yaml"));
        let files: Vec<_> = apart.filter(|path| has_it(path)).collect();
        assert_eq!(files.len(), 1, "{files:?}");
        assert!(files[0].ends_with(own), "{files:?}");
        let text = std::fs::read_to_string(&files[0]).unwrap();
        let kinds = text.lines().filter_map(|line| line.strip_prefix("kind: "));
        assert!(kinds.clone().all(|found| found == kind) && kinds.count() > 0);
    }
}

/// The images of the chart have the tag of its `appVersion`.
#[test]
fn the_charts_install_this_release() {
    let (deploy, version) = (
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy"),
        env!("CARGO_PKG_VERSION"),
    );
    for folder in ["chart", "etcd-chart"] {
        let chart = std::fs::read_to_string(deploy.join(folder).join("Chart.yaml")).unwrap();
        for line in [format!("version: {version}"), format!("appVersion: {version}")] {
            assert!(chart.lines().any(|have| have == line), "{folder}: {line}");
        }
    }
}

/// The files in `folder` and below it.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).expect("a folder");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths
        .flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] })
        .collect()
}

/// A file is wholly generated if `generate` creates it in a tree that has only the hand-written inputs.
#[test]
fn gitattributes_marks_exactly_the_generated_files() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let tree = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("generated-{}", std::process::id()));
    let inputs = [
        "deploy/monitoring/alerts.yaml",
        "docs/reference/conditions-and-reasons.md",
        "docs/reference/operations.md",
    ];
    for input in inputs {
        std::fs::create_dir_all(tree.join(input).parent().unwrap()).unwrap();
        std::fs::copy(root.join(input), tree.join(input)).unwrap();
    }
    let mut generate = Command::new(env!("CARGO_BIN_EXE_muster-generate"));
    assert!(generate.current_dir(&tree).status().unwrap().success());
    let files = files_in(&tree);
    std::fs::remove_dir_all(&tree).unwrap();
    let generated: BTreeSet<&str> = files
        .iter()
        .map(|path| path.strip_prefix(&tree).unwrap().to_str().unwrap())
        .filter(|path| !inputs.contains(path))
        .collect();

    let attributes = std::fs::read_to_string(root.join(".gitattributes")).unwrap();
    let marked: BTreeSet<&str> = attributes
        .lines()
        .filter_map(|line| line.strip_suffix(" linguist-generated"))
        .collect();
    assert_eq!(marked, generated, "left: .gitattributes; right: the generated files");
}
