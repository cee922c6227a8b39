//! Recognizes the log messages in which etcd reports corrupt data.

/// Substrings of what etcd logs when it cannot open its data (etcd `server/storage`, `wal`, `snap`, bbolt).
const CORRUPTION: &[&str] = &[
    "crc mismatch",
    "wal: file not found",
    "wal: slice bounds out of range",
    "walpb: ",
    "invalid database",
    "database file is not valid",
    "checksum error",
    "failed to recover v3 backend from snapshot",
    "failed to read WAL",
    "wal: max entry size limit exceeded",
    // etcd decodes a WAL record before it verifies the checksum (etcd `wal/decoder.go`). At startup it decodes only
    // data from disk, so a protobuf error means corruption.
    "\"error\":\"proto: ",
    // Raft's panic message when this member has lost entries that the leader knows it had.
    "Was the raft log corrupted, truncated, or lost?",
    // bbolt's panics about damaged pages, which have no checksums (`page.go`, `db.go`, `cursor.go`, the freelist).
    "assertion failed: Page expected to be",
    "has unexpected type/flags",
    "freepages: failed to get all reachable pages",
    "panic: invalid page type",
    "panic: invalid freelist page",
];

/// Whether a line of etcd's log reports corrupt data.
#[must_use]
pub(crate) fn reports_corruption(line: &str) -> bool {
    CORRUPTION.iter().any(|text| line.contains(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines are from etcd 3.5.21.
    #[test]
    fn only_corruption_messages_are_recognized() {
        for line in [
            r#"{"level":"fatal","caller":"etcdmain/etcd.go:204","msg":"discovery failed","error":"proto: integer overflow"}"#,
            r#"{"level":"fatal","caller":"etcdmain/etcd.go:204","msg":"discovery failed","error":"walpb: crc mismatch"}"#,
            r#"{"level":"panic","msg":"tocommit(9) is out of range [lastIndex(4)]. Was the raft log corrupted, truncated, or lost?"}"#,
            "panic: assertion failed: Page expected to be: 4, but self identifies as 0",
            "panic: freepages: failed to get all reachable pages (page 9: multiple references (stack: [9]))",
        ] {
            assert!(reports_corruption(line), "{line}");
        }
        for line in [
            r#"{"level":"fatal","msg":"discovery failed","error":"error validating peerURLs: member count is unequal"}"#,
            r#"{"level":"fatal","msg":"discovery failed","error":"listen tcp 0.0.0.0:2380: bind: address already in use"}"#,
            r#"{"level":"warn","msg":"prober detected unhealthy status","error":"dial tcp: proto: not a word at the beginning"}"#,
        ] {
            assert!(!reports_corruption(line), "{line}");
        }
    }
}
