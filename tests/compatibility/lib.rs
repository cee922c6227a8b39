//! The fixtures in `releases/COMMIT/`, for the tests of each program: see `docs/reference/compatibility.md`.
//!
//! The last release has lists of names (`*.txt`), `samples/` from `deploy/samples`, and its version in `version.txt`. A name leaves a
//! list only with an upgrade step in the changelog. `RELEASE=COMMIT cargo test --workspace released` writes the lists of a new release.
//!
//! The first commit of each stored format has `stored/`, which is copied from a cluster that it made, and stays for good. Format 1
//! also has the samples with `spec.scheduling` and `storage.retention`.
//! `stored/chart-store` is the PVC to which a release of its etcd chart saved snapshots. If that release was restored in between,
//! `stored/pin.txt` has its source. `stored/recovering-configmap.json` is the birth record of a recovery that has begun,
//! and `stored/outage-configmap.json` one with quorum checks. `stored/kept-secret.json` is the Secret of that chart release's password.
//! `stored/archive` is from a volume whose member has set other data aside, without etcd's own files.
//! `stored/encrypted` has a continuous backup for each kind of age key, and the identities, which protect nothing else.
//! `tests/deploy/chart/released_test.go` writes and checks the fixtures of the charts.

#![allow(clippy::missing_panics_doc, reason = "these functions are assertions")]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

fn releases() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("releases")
}

/// The file or directory of this name in each release that has it. At least one has.
#[must_use]
pub fn paths(name: &str) -> Vec<PathBuf> {
    let releases = fs::read_dir(releases()).expect("the directory of the releases");
    let paths = releases.map(|release| release.expect("a release").path().join(name));
    let paths: Vec<PathBuf> = paths.filter(|path| path.exists()).collect();
    assert!(!paths.is_empty(), "no release has {name}");
    paths
}

/// The text of a fixture.
#[must_use]
pub fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Asserts that each line of each release's `list` is among the `present` ones.
pub fn assert_kept(list: &str, present: &BTreeSet<String>) {
    if let Some(release) = std::env::var_os("RELEASE") {
        let (directory, lines) = (releases().join(release), present.iter().map(|line| format!("{line}\n")));
        fs::create_dir_all(&directory).expect("a directory for the release");
        fs::write(directory.join(list), lines.collect::<String>()).expect("the list is written");
    }
    for path in paths(list) {
        let released = read(&path);
        let gone: Vec<&str> = released.lines().filter(|line| !present.contains(*line)).collect();
        assert!(gone.is_empty(), "{} has what is gone now: {gone:#?}", path.display());
    }
}

/// Asserts that a program has the subcommands, flags, values and environment variables of each release.
pub fn assert_commands_kept(program: &str, command: &clap::Command) {
    let mut present = BTreeSet::new();
    list_commands(program, command, &mut present);
    assert_kept(&format!("{program}.txt"), &present);
}

fn list_commands(path: &str, command: &clap::Command, lines: &mut BTreeSet<String>) {
    lines.insert(path.to_owned());
    for argument in command.get_arguments() {
        let long = argument
            .get_long()
            .into_iter()
            .chain(argument.get_all_aliases().unwrap_or_default());
        let words = long
            .map(|flag| format!("--{flag}"))
            .chain(argument.get_short().map(|flag| format!("-{flag}")))
            .chain(argument.get_env().map(|name| format!("${}", name.to_string_lossy())));
        lines.extend(words.map(|word| format!("{path} {word}")));
        let flag = argument.get_long().map(|flag| format!("--{flag}=")).unwrap_or_default();
        let values = argument.get_possible_values();
        let values = values.iter().filter(|_| argument.get_action().takes_values());
        lines.extend(values.map(|value| format!("{path} {flag}{}", value.get_name())));
    }
    for subcommand in command.get_subcommands() {
        for name in subcommand.get_all_aliases().chain([subcommand.get_name()]) {
            list_commands(&format!("{path} {name}"), subcommand, lines);
        }
    }
}
