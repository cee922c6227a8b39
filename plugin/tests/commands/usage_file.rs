//! `usage --file` reads snapshot files without Kubernetes, and leaves no copy behind.

use std::fs;
use std::io::Write as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::Result;
use flate2::Compression;
use flate2::write::GzEncoder;
use muster_bolt::sha256::Sha256;
use muster_bolt::{Bucket, Buckets};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

/// A database with a put of each key, in the revisions from 2 on.
fn database(keys: &[&[u8]]) -> Result<Vec<u8>> {
    let mut records = Bucket::default();
    for (revision, key) in (2_u64..).zip(keys) {
        // Field 1 of `KeyValue` is the key, and field 5 the value.
        let pair = [&[0x0a, u8::try_from(key.len())?], *key, b"\x2a\x06secret"].concat();
        records.put(&[&revision.to_be_bytes()[..], b"_", &[0; 8]].concat(), pair);
    }
    let buckets = Buckets::from([(b"key".to_vec(), records), (b"meta".to_vec(), Bucket::default())]);
    Ok(muster_bolt::to_bytes(&buckets, 4096)?)
}

fn with_hash(database: &[u8]) -> Vec<u8> {
    [database, &Sha256::of(database)].concat()
}

fn gzip(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(vec![], Compression::fast());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

/// The command in `folder`, whose kubeconfig does not exist. Its temporary folder is `tmp`.
fn usage(folder: &Path, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kubectl-muster"));
    command.arg("usage").args(line.split_whitespace()).current_dir(folder);
    command.env_clear().env("KUBECONFIG", "absent").env("TMPDIR", "tmp");
    command
}

/// The exit code, and all output.
fn run(folder: &Path, line: &str) -> Result<(Option<i32>, String)> {
    let output = usage(folder, line).output()?;
    let text = String::from_utf8([output.stdout, output.stderr].concat())?;
    Ok((output.status.code(), text))
}

#[test]
fn a_file_is_read_plain_or_packed() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let database = database(&[b"/a/\xff\x1b[31m/k", b"/a/\xff\x1b[31m/k", b"/b/k"]).unwrap();
    fs::write(folder.join("plain"), with_hash(&database)).unwrap();
    fs::write(folder.join("packed"), gzip(&with_hash(&database)).unwrap()).unwrap();
    fs::write(folder.join("db"), database).unwrap();
    let check = |file: &str| {
        let (code, text) = run(folder, &format!(r"-f {file} --prefix /a/\xff -o json")).unwrap();
        assert_eq!(code, Some(0), "{text}");
        let usage: Value = serde_json::from_str(&text).unwrap();
        // The revision has 17 bytes, the key 11, the value 6, and their tags and lengths 4.
        let total = json!({ "keys": 1, "liveBytes": 38, "historyBytes": 38, "writes": 2 });
        assert_eq!((&usage["total"], &usage["revision"]), (&total, &json!(4)));
        assert_eq!(usage["prefixes"][0]["name"], r"/a/\xff\x1b[31m/");
    };
    // These need no temporary folder.
    check("plain");
    check("db --skip-hash-check");
    let (code, text) = run(folder, "-f packed").unwrap();
    assert!(code == Some(1) && text.contains("set TMPDIR"), "{text}");
    fs::create_dir(folder.join("tmp")).unwrap();
    check("packed");
    let (_, text) = run(folder, "-f packed").unwrap();
    assert!(text.contains("/b/k\n") && !text.contains("secret"), "{text}");
    assert_eq!(fs::read_dir(folder.join("tmp")).unwrap().count(), 0);
}

#[test]
fn bad_input_is_refused_with_its_cause() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    fs::create_dir(folder.join("tmp")).unwrap();
    let database = database(&[b"k"]).unwrap();
    let foreign = muster_bolt::to_bytes(&Buckets::new(), 4096).unwrap();
    for (name, bytes) in [
        ("empty", vec![]),
        ("short", database[..8192].to_vec()),
        ("changed", [&database[..], &[0; 32]].concat()),
        ("foreign", with_hash(&foreign)),
        ("db", database),
    ] {
        fs::write(folder.join(name), bytes).unwrap();
    }
    for (line, expected, cause) in [
        ("-f missing", 1, "cannot read missing: No such file"),
        ("-f tmp", 1, "Is a directory"),
        ("-f empty", 1, "contains no etcd database"),
        ("-f short", 1, "truncated"),
        ("-f changed", 1, "hash does not match"),
        ("-f foreign", 1, "lacks etcd's bucket"),
        ("-f db", 1, "--skip-hash-check"),
        ("", 2, "<NAME>"),
        ("db.snapshot", 2, "put --file before it"),
        ("db --skip-hash-check", 2, "--file"),
        ("-f db --depth 0", 2, "--depth"),
        ("-f db --top 0", 2, "--top"),
        (r"-f db --prefix a\b", 2, r"write a backslash as \\"),
    ] {
        let (code, text) = run(folder, line).unwrap();
        assert!(code == Some(expected) && text.contains(cause), "{line}: {text}");
    }
}

#[test]
fn no_signal_leaves_a_copy_behind() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    fs::create_dir(folder.join("tmp")).unwrap();
    // More than a pipe holds, so the command is copying when the write returns.
    let mut beginning = database(&[b"k"]).unwrap();
    beginning.resize(4 << 20, 0);
    for signal in [Signal::INT, Signal::TERM, Signal::KILL] {
        let mut command = usage(folder, "-f /dev/stdin").stdin(Stdio::piped()).spawn().unwrap();
        let mut input = command.stdin.take().unwrap();
        input.write_all(&beginning).unwrap();
        kill_process(Pid::from_child(&command), signal).unwrap();
        assert_eq!(command.wait().unwrap().signal(), Some(signal.as_raw()));
        assert_eq!(fs::read_dir(folder.join("tmp")).unwrap().count(), 0);
    }
}
