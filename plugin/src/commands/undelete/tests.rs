//! Tests of what returns, with databases in etcd's format.

use std::io::Write as _;

use muster_bolt::{Bucket, Buckets};

use super::deletions::{self, Deletion};
use super::*;
use crate::kubectl::Kubectl;

/// A database with these changes, one revision each from 2 on: `KEY=VALUE` is a put, `KEY~VALUE` one with a lease, and `-KEY,KEY` a
/// deletion. It is compacted as etcd does it, up to the revision `compacted`.
fn database(changes: &str, compacted: i64) -> History {
    let revision_key = |revision: i64, index: u64| [&revision.to_be_bytes()[..], b"_", &index.to_be_bytes()].concat();
    let field = |tag: u8, text: &str| [&[tag, u8::try_from(text.len()).unwrap()], text.as_bytes()].concat();
    let mut records: Vec<(i64, &str, Vec<u8>, Vec<u8>)> = Vec::new();
    for (revision, change) in (2..).zip(changes.split(' ')) {
        let keys = change.strip_prefix('-').unwrap_or(change).split(',');
        for (index, part) in (0..).zip(keys) {
            let put = part.split_once(['=', '~']);
            let key = put.map_or(part, |(key, _)| key);
            if revision <= compacted {
                records.retain(|record| record.1 != key);
            }
            let place = revision_key(revision, index);
            // The fields of `KeyValue`: 1 is the key, 5 the value and 6 the lease.
            let lease: &[u8] = if part.contains('~') { &[0x30, 7] } else { &[] };
            match put {
                Some((_, value)) => {
                    records.push((
                        revision,
                        key,
                        place,
                        [&field(0x0a, key), &field(0x2a, value), lease].concat(),
                    ));
                }
                None if revision < compacted => {}
                None => records.push((revision, key, [&place[..], b"t"].concat(), field(0x0a, key))),
            }
        }
    }
    let (mut keys, mut meta) = (Bucket::default(), Bucket::default());
    for (_, _, place, pair) in records {
        keys.put(&place, pair);
    }
    meta.put(b"finishedCompactRev", revision_key(compacted, 0));
    let buckets = Buckets::from([(b"key".to_vec(), keys), (b"meta".to_vec(), meta)]);
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(&muster_bolt::to_bytes(&buckets, 4096).unwrap()).unwrap();
    History::open(file).unwrap()
}

fn advice() -> Advice {
    Advice::new(&Kubectl::new("apps"), "db", b"/")
}

fn range(text: &str) -> Scope {
    Scope::Revisions(text.parse().unwrap())
}

/// The pairs that return as `KEY=VALUE`, and the preview or its error on one line.
fn returned(history: History, scope: Scope) -> (String, String) {
    let selection = Selection::of(history, scope, b"/").unwrap();
    let mut pairs = Vec::new();
    let add = |key: &[u8], value: Vec<u8>| pairs.push(format!("{}={}", escape(key), escape(&value)));
    selection.values(add).unwrap();
    pairs.sort();
    let text = preview::text(&selection, &advice()).unwrap_or_else(|error| format!("error: {error}"));
    (pairs.join(" "), Vec::from_iter(text.split_whitespace()).join(" "))
}

#[test]
fn each_key_returns_as_it_was_before_its_own_last_deletion_in_the_range() {
    let changes = "/a=1 /b=1 /early=1 other=1 -/early -/a /b=2 /a=3 /new=4 -/a,/b,/new,other /late=5 -/late";
    assert_eq!(returned(database(changes, 0), range("7-11")).0, "/a=3 /b=2 /new=4");
    assert_eq!(returned(database(changes, 6), range("7-11")).0, "/a=3 /b=2 /new=4");
}

#[test]
fn keys_that_exist_had_a_lease_or_were_deleted_again_are_counted() {
    let changes = "/a=1 /b=1 /c=1 /lock~1 -/a,/b,/c,/lock /a=2 /b=2 -/b";
    let (pairs, text) = returned(database(changes, 0), range("6"));
    assert_eq!(pairs, "/c=1");
    for part in [
        "deletion: 1 /c",
        "exist: 1 /a",
        "this range: 1 /b",
        "their owners: 1 /lock",
    ] {
        assert!(text.contains(part), "{text}");
    }
    assert!(!text.contains("Warning"), "{text}");
}

#[test]
fn deletions_on_both_sides_of_a_compaction_do_not_pass_for_all() {
    let changes = "/a=1 /b=1 /c=1 -/a -/b -/c";
    for compacted in [5, 6] {
        let (_, text) = returned(database(changes, compacted), range("5-7"));
        assert!(
            text.starts_with("error: nothing was changed") && text.contains("--backup BACKUP"),
            "{text}"
        );
    }
    // Here the compaction has left no trace of the first deletion.
    let (_, text) = returned(database("/a=1 /b=1 -/a other=1 -/b", 5), range("4-6"));
    assert!(text.starts_with("error: nothing was changed"), "{text}");
    let (pairs, text) = returned(database(changes, 5), range("6-7"));
    assert_eq!(pairs, "/b=1 /c=1");
    assert!(text.contains("Warning: These are the earliest deletions"), "{text}");
    assert!(!returned(database(changes, 5), range("7")).1.contains("Warning"));
}

#[test]
fn a_backup_gives_the_missing_keys_unless_the_history_has_a_later_value() {
    let saved = "/a=1 /b=1 /c=1 /gone=1 -/gone /lock~1";
    let history = database(&format!("{saved} /a=2 /b=2 -/a,/lock -/b /new=1 -/new"), 10);
    let (pairs, text) = returned(history, Scope::Backup(database(saved, 0)));
    assert_eq!(pairs, "/a=1 /b=2");
    assert!(text.contains("that the backup lacks: 1."), "{text}");
    assert!(
        text.contains("later change: 1 /a") && text.contains("exist: 1 /c"),
        "{text}"
    );
}

#[test]
fn an_empty_selection_is_an_error_and_a_repetition_is_none() {
    assert!(
        returned(database("/a=1 -/a", 0), range("2"))
            .1
            .starts_with("error: no key")
    );
    let late = Scope::Backup(database("/a=1 -/a", 0));
    assert!(
        returned(database("/a=1 -/a", 0), late)
            .1
            .starts_with("error: the backup has no key")
    );
    let (pairs, text) = returned(database("/a=1 -/a /a=1", 0), range("3"));
    assert!(
        pairs.is_empty() && text.ends_with("There is nothing to put back."),
        "{text}"
    );
}

#[test]
fn only_deletions_with_their_values_are_listed() {
    let mut found = Vec::new();
    let history = database("/a=1 /b=1 /c=1 /d=1 x=1 -/a -/b,/c,x -/d", 7);
    deletions::scan(&history, b"/", |deletion| found.push(deletion)).unwrap();
    let deletion = |revision, keys, key: &str| Deletion {
        revision,
        keys,
        first_key: key.into(),
    };
    assert_eq!(found, [deletion(8, 2, "/b"), deletion(9, 1, "/d")]);
}

#[test]
fn a_prefix_stays_one_word_in_an_offered_command() {
    let advice = Advice::new(&Kubectl::new("apps"), "db", b"-a  | 'b\xff");
    let text = advice.after_list(Some(7), 0);
    let command = r"`kubectl muster undelete db -n apps --prefix='-a\x20\x20|\x20'\''b\xff' --revisions 7`";
    assert!(text.contains(command), "{text}");
}

#[test]
fn a_range_is_read_as_people_write_it() {
    for text in ["120-135", "120..135", "120 – 135", "120:135"] {
        assert_eq!(text.parse(), Ok(Revisions { first: 120, last: 135 }), "{text}");
    }
    for text in ["135-120", "0", "-5", "120-", "120,135", ""] {
        assert!(text.parse::<Revisions>().is_err(), "{text}");
    }
}
