//! The style of the code as a test: files are read as text, and each line that breaks a rule is named.
//!
//! CONTRIBUTING.md tells the rules with their reasons. `each_rule_can_fail` shows that they find what they are for.

mod documents;
mod gate;
mod imports;
mod layers;
mod repository;
mod rules;

use documents::{dead_links, dead_paths, pages_without_a_place};
use repository::{File, read, unused_dependencies};
use rules::{Complaints, RULES};

#[test]
fn the_repository_is_tidy() {
    let (root, names) = repository::files();
    let sources = read(&root, &names, ".rs");
    assert!(sources.len() > 100, "git names only {} sources", sources.len());
    let mut complaints = vec![];
    for source in &sources {
        for (line, what) in RULES.iter().flat_map(|rule| rule(source)) {
            complaints.push(format!("{}:{line}: {what}", source.path));
        }
    }
    complaints.extend(layers::violations(&sources));
    complaints.extend(unused_dependencies(&read(&root, &names, "Cargo.toml"), &sources));
    let folders = names.iter().filter_map(|name| name.split_once('/'));
    let folders: Vec<_> = folders.map(|(folder, _)| folder).collect();
    let documents = read(&root, &names, ".md");
    for document in &documents {
        let beside = root.join(&document.path);
        let exists = |path: &str| root.join(path).exists() || beside.with_file_name(path).exists();
        complaints.extend(dead_paths(document, &folders, exists));
    }
    complaints.extend(dead_links(&documents, |path| root.join(path).exists()));
    complaints.extend(pages_without_a_place(&documents));
    let count = complaints.len();
    assert!(complaints.is_empty(), "{count} complaints:\n{}", complaints.join("\n"));
}

fn file(path: &str, text: &str) -> File {
    File {
        path: path.into(),
        text: text.into(),
    }
}

#[test]
fn each_rule_can_fail() {
    let lines = |count: usize| "    step();\n".repeat(count);
    let function = |count: usize| format!("pub(crate) async fn long() {{\n{}}}\n", lines(count - 2));
    let literal = "fn a() { b(\"QuorumLost\") }\n";
    let in_tests = format!("mod tests {{\n{literal}");
    // A rule, a file that breaks it, and one that does not.
    type Case<'a> = (fn(&File) -> Complaints, (&'a str, &'a str), (&'a str, &'a str));
    let cases: &[Case<'_>] = &[
        (rules::header, ("a.rs", "use a;\n"), ("a.rs", "//! A file.\n")),
        (rules::file_length, ("a.rs", &lines(501)), ("a.rs", &lines(500))),
        (rules::function_length, ("a.rs", &function(71)), ("a.rs", &function(70))),
        (rules::home_of_tests, ("a/src/b_tests.rs", ""), ("a/src/b/tests.rs", "")),
        (
            rules::home_of_tests,
            ("a.rs", "#[path = \"b.rs\"]\n"),
            ("a.rs", "mod tests;\n"),
        ),
        (
            rules::reasons,
            ("agent/src/a.rs", literal),
            ("crates/api/src/a.rs", literal),
        ),
        (
            rules::reasons,
            ("operator/src/a.rs", literal),
            ("operator/src/a.rs", &in_tests),
        ),
        (
            rules::walls,
            ("crates/membership/src/a.rs", "kubectl\n"),
            ("crates/membership/src/advice.rs", "kubectl\n"),
        ),
        (
            rules::walls,
            ("agent/src/socket/a.rs", "use crate::{\n    config::Config, etcd,\n};\n"),
            (
                "agent/src/socket/a.rs",
                "use crate::{config, socket};\n// crate::etcd\n",
            ),
        ),
        (
            rules::walls,
            ("operator/src/cluster/plan/a.rs", "a.await\n"),
            ("operator/src/cluster/apply/a.rs", "a.await\n"),
        ),
        (
            rules::walls,
            ("operator/src/pki/a.rs", "a.await?;\n"),
            ("operator/src/pki/a.rs", "a.awaits_auth()\n"),
        ),
        (
            rules::walls,
            ("operator/src/pki/a.rs", "Timestamp::now()\n"),
            ("operator/src/pki/a.rs", "a.now\n"),
        ),
        (
            rules::walls,
            (
                "agent/src/sidecar/maintenance/a.rs",
                "use crate::sidecar::agent::Agent;\n",
            ),
            ("agent/src/sidecar/run.rs", "use super::agent::Agent;\n"),
        ),
    ];
    for (at, (rule, bad, good)) in cases.iter().enumerate() {
        assert_eq!(rule(&file(bad.0, bad.1)).len(), 1, "case {at}");
        assert_eq!(rule(&file(good.0, good.1)), [], "case {at}");
    }
}

#[test]
fn each_rule_about_several_files_can_fail() {
    let manifests = [
        file("Cargo.toml", "[workspace.dependencies]\nserde = \"1\"\nclap = \"4\"\n"),
        file("a/Cargo.toml", "[dependencies]\nserde.workspace = true\n"),
    ];
    assert_eq!(
        unused_dependencies(&manifests, &[file("a/src/lib.rs", "// serde\nserde_json::a();\n")]),
        [
            "a/Cargo.toml:2: no file of the package names `serde`",
            "Cargo.toml:3: no package depends on `clap`"
        ]
    );
}

#[test]
fn each_rule_about_documents_can_fail() {
    let named = file(
        "README.md",
        "See `crates/api/src/a.rs`, [there](docs/b.md#c) and docs/b.md.\n",
    );
    assert_eq!(
        dead_paths(&named, &["crates", "docs"], |path| path == "docs/b.md"),
        ["README.md:1: there is no `crates/api/src/a.rs`"]
    );
    let documents = [
        file(
            "README.md",
            "# A\n[a](#a) [b](docs/b.md#two-words) [c](c.md) [d](http://d/e)\n[e](#e)\n",
        ),
        file(
            "docs/b.md",
            "## Two `words`!\n![b](b.svg)\n[up](../README.md) [b](docs/b.md)\n",
        ),
        file("docs/SUMMARY.md", "- [B](b.md)\n"),
        file("docs/f.md", ""),
    ];
    let there = ["README.md", "docs/b.md", "docs/b.svg"];
    assert_eq!(
        dead_links(&documents, |path| there.contains(&path)),
        [
            "README.md:2: the link `c.md` leads nowhere",
            "README.md:3: the link `#e` leads to no heading",
            "docs/b.md:3: the link `../README.md` leads out of the book: write the path as code",
            "docs/b.md:3: the link `docs/b.md` leads nowhere",
        ]
    );
    assert_eq!(
        pages_without_a_place(&documents),
        ["docs/SUMMARY.md does not list docs/f.md"]
    );
}
