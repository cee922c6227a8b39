//! The usage of lists of records, against golden files and against a count that keeps every name.

use std::collections::BTreeMap;

use muster_replay::StoredRecord;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;

use super::census::Census;
use super::ranking::LONGEST;
use super::tables::text;
use super::{Line, Origin, Selection, Tally, Usage};
use crate::objects::UserPart;
use crate::output::{Form, for_programs};
use crate::view::golden::golden;

/// A key, and the bytes of its put. `None` is a deletion.
type Write = (Vec<u8>, Option<u64>);

const TOMBSTONE: u64 = 40;

fn put(key: impl AsRef<[u8]>, bytes: u64) -> Write {
    (key.as_ref().to_vec(), Some(bytes))
}

fn select(prefix: &str, depth: usize, top: usize) -> Selection {
    let prefix = prefix.into();
    Selection { prefix, depth, top }
}

/// The usage of `writes`, which have the revisions from 2 on.
fn usage(writes: &[Write], compact_revision: i64, selection: Selection, users: &[UserPart]) -> Usage {
    let origin = Origin {
        source: "db-1".into(),
        database_bytes: 64 << 20,
        compact_revision,
    };
    let mut census = Census::new(origin, selection);
    for (revision, (key, bytes)) in (2..).zip(writes) {
        census.add(StoredRecord {
            key,
            revision,
            bytes: bytes.unwrap_or(TOMBSTONE),
            is_tombstone: bytes.is_none(),
            is_leased: false,
        });
    }
    census.finish(users)
}

fn users() -> Vec<UserPart> {
    let user = |name: &str, kind: &str, path: &str, access: &str| {
        let permission = json!({ kind: path, "access": access });
        serde_json::from_value(json!({ "name": name, "permissions": [permission] })).unwrap()
    };
    vec![
        user("apiserver", "prefix", "/registry/", "ReadWrite"),
        user("auditor", "prefix", "/registry/pods/", "Read"),
        user("patroni", "prefix", "/service/", "ReadWrite"),
        user("elector", "key", "/service/main/leader", "Write"),
        user("a", "prefix", "/teams/all/a/", "Write"),
        user("b", "prefix", "/teams/all/b/", "Write"),
        user("c", "prefix", "/teams/all/c/", "Write"),
        user("sessions", "prefix", "session-", "Write"),
    ]
}

/// A compaction at revision 601 has left 600 keys.
fn workload() -> Vec<Write> {
    let pods = (0..600).map(|pod| put(format!("/registry/pods/default/web-{pod}"), 20_000 + pod));
    let mut writes: Vec<_> = pods.collect();
    writes.extend((0..150).map(|_| put("/service/main/leader", 200_000)));
    for event in (0..100).map(|event| format!("/registry/events/default/{event}")) {
        writes.extend([put(&event, 50_000), (event.into(), None)]);
    }
    writes.extend([
        put("/teams/all/a/blob", 1_400_000),
        put("session-1", 900_000),
        put(b"/odd/\x1b[31m\xff\n/key", 800_000),
        put(format!("/{}/key", "long".repeat(2000)), 700_000),
        put("/registry/health", 60),
        put("/small/key", 50),
    ]);
    writes
}

#[test]
fn the_tables_show_who_fills_the_database() {
    let shown = |selection, users: &[UserPart]| text(&usage(&workload(), 601, selection, users), false);
    golden("usage", &shown(select("", 2, 7), &users()));
    golden("usage-prefix", &shown(select("/registry/", 1, 3), &[]));
    golden("usage-nothing", &shown(select("/absent/", 2, 7), &users()));
}

#[test]
fn the_json_has_exact_numbers() {
    let usage = usage(&workload(), 601, select("", 2, 2), &users());
    golden("usage-json", &for_programs(Some(Form::Json), &usage).unwrap().unwrap());
}

#[test]
fn a_prefix_ends_at_a_slash() {
    for (selected, depth, key, prefix) in [
        ("", 1, "/a/b/c", Some("/a/")),
        ("", 2, "/a/b/c/d", Some("/a/b/")),
        ("", 2, "a/b/c/d", Some("a/b/")),
        ("", 9, "/a/b/c", Some("/a/b/")),
        ("", 2, "/a/b/", Some("/a/b/")),
        ("", 2, "////", Some("///")),
        ("", 2, "/a", Some("/")),
        ("", 2, "a", Some("")),
        ("/a/", 1, "/a/b/c/d", Some("/a/b/")),
        ("/a", 1, "/a/b/c/d", Some("/a/b/")),
        ("/a", 1, "/ab/c/d", Some("/ab/")),
        ("/a", 1, "/a", Some("/a")),
        ("/a/", 1, "/ab/c", None),
    ] {
        let found = select(selected, depth, 1).prefix_of(key.as_bytes());
        assert_eq!(found, prefix.map(str::as_bytes), "{key} below {selected:?} at {depth}");
    }
}

#[test]
fn the_most_specific_permission_to_write_names_the_owner() {
    let mut users = users();
    let admin = json!({ "name": "admin", "permissions": [{ "prefix": "", "access": "ReadWrite" }] });
    users.push(serde_json::from_value(admin).unwrap());
    let owners = |key: &str, selected: &str| {
        let usage = usage(&[put(key, 50)], 0, select(selected, 2, 1), &users);
        let (prefix, key) = (&usage.prefixes[0], &usage.largest_keys[0]);
        [&prefix.owners, &prefix.partial_owners, &key.owners].map(|names| names.join(" "))
    };
    assert_eq!(owners("/registry/pods/a", ""), ["apiserver", "", "apiserver"]);
    assert_eq!(owners("/service/main/leader", ""), ["patroni", "elector", "elector"]);
    assert_eq!(owners("/service/main/leaders", ""), ["patroni", "elector", "patroni"]);
    assert_eq!(owners("/teams/all/b/x", ""), ["admin", "a b c", "b"]);
    assert_eq!(owners("/teams/all/b/x", "/teams/"), ["b", "", "b"]);
    // The row `/teams/` has only the keys without a further slash.
    assert_eq!(owners("/teams/x", ""), ["admin", "", "admin"]);
    assert_eq!(owners("session-1", ""), ["admin", "sessions", "sessions"]);
}

#[test]
fn long_keys_that_differ_only_at_the_end_are_counted_apart() {
    let writes = ["a", "b"].map(|end| put("k".repeat(1 << 20) + end, 2 << 20));
    let usage = usage(&writes, 0, select("", 2, 5), &[]);
    assert_eq!((usage.total.keys, usage.total.history_bytes), (2, 0));
    for key in &usage.largest_keys {
        assert_eq!(
            (key.name.len(), key.name_bytes, key.truncated),
            (LONGEST, (1 << 20) + 1, true)
        );
    }
    let wide = text(&usage, true);
    assert!(wide.contains(&format!(" {}… (1048577 bytes)", "k".repeat(LONGEST))));
}

#[test]
fn a_bumped_revision_is_no_key() {
    let usage = usage(&[put("a", 50), put("", 17)], 0, select("", 2, 5), &[]);
    assert_eq!((usage.revision, usage.total.keys, usage.total.writes), (3, 1, 1));
}

/// The tallies by the name that `group` gives each key. A put is live if no later write has its key.
fn counted(writes: &[Write], compacted: i64, group: impl Fn(&[u8]) -> Option<&[u8]>) -> BTreeMap<String, Tally> {
    let mut tallies = BTreeMap::<_, Tally>::new();
    for (at, (key, bytes)) in writes.iter().enumerate() {
        let Some(name) = group(key) else { continue };
        let tally = tallies.entry(String::from_utf8(name.to_vec()).unwrap()).or_default();
        match bytes {
            Some(bytes) if writes[at + 1..].iter().all(|(later, _)| later != key) => {
                tally.keys += 1;
                tally.live_bytes += bytes;
            }
            _ => tally.history_bytes += bytes.unwrap_or(TOMBSTONE),
        }
        tally.writes += u64::from(at as i64 + 2 > compacted);
    }
    tallies
}

#[test]
fn one_pass_finds_the_exact_largest_of_any_history() {
    for seed in 0..200 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut write = |_| {
            let length = random.random_range(1..6);
            let key = (0..length).map(|_| b"ab/"[random.random_range(0..3)]).collect();
            (key, random.random_bool(0.8).then(|| 20 * random.random_range(1..5)))
        };
        let writes: Vec<Write> = (0..150).map(&mut write).collect();
        let (compacted, top) = (random.random_range(0..150), random.random_range(1..12));
        let selection = select(["", "a", "/"][seed as usize % 3], random.random_range(1..4), top);
        let usage = usage(&writes, compacted, selection.clone(), &[]);
        let prefixes = counted(&writes, compacted, |key| selection.prefix_of(key));
        let keys = counted(&writes, compacted, |key| selection.prefix_of(key).map(|_| key));
        for (lines, all) in [(&usage.prefixes, &prefixes), (&usage.largest_keys, &keys)] {
            let mut sizes: Vec<_> = all.values().map(|tally| tally.bytes()).collect();
            sizes.sort_by(|a, b| b.cmp(a));
            sizes.truncate(top);
            let listed: Vec<_> = lines.iter().map(|line| line.tally.bytes()).collect();
            assert_eq!(listed, sizes, "seed {seed}");
            assert!(lines.iter().all(|line| line.tally == all[&line.name]), "seed {seed}");
        }
        let is_listed = |name: &String| usage.prefixes.iter().any(|line: &Line| line.name == *name);
        let others = prefixes.iter().filter(|(name, _)| !is_listed(name));
        let rest = others.fold(usage.other_prefixes, |rest, (_, tally)| rest.without(*tally));
        let expected = (Tally::default(), prefixes.len());
        assert_eq!((rest, usage.prefix_count), expected, "seed {seed}");
    }
}
