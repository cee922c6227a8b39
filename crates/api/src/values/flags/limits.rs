//! The limits that etcd's flags set on the database, on requests and on the Raft log.

/// A limit of etcd, with its flag and its default.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EtcdLimit {
    /// The flag, without a value.
    pub flag: &'static str,
    default: u64,
}

/// Bytes of the database above which a member raises the alarm `NOSPACE` for the whole cluster.
pub const QUOTA: EtcdLimit = EtcdLimit {
    flag: "--quota-backend-bytes",
    default: 2 << 30,
};
/// Bytes of the largest request that a member accepts from its clients.
pub const REQUEST_BYTES: EtcdLimit = EtcdLimit {
    flag: "--max-request-bytes",
    default: 1536 << 10,
};
/// Operations in the largest transaction that a member accepts from its clients.
pub const TXN_OPS: EtcdLimit = EtcdLimit {
    flag: "--max-txn-ops",
    default: 128,
};
/// Entries from one Raft snapshot to the next. The launcher gives etcd 3.5 this default too.
pub const SNAPSHOT_COUNT: EtcdLimit = EtcdLimit {
    flag: "--snapshot-count",
    default: 10_000,
};
/// Entries that stay in memory for slow followers.
pub const CATCH_UP_ENTRIES: EtcdLimit = EtcdLimit {
    flag: "--snapshot-catchup-entries",
    default: 5_000,
};
/// The same, by its name in etcd 3.5.
pub const OLD_CATCH_UP_ENTRIES: EtcdLimit = EtcdLimit {
    flag: "--experimental-snapshot-catchup-entries",
    ..CATCH_UP_ENTRIES
};
/// Milliseconds without a heartbeat after which a follower campaigns.
pub const ELECTION_TIMEOUT: EtcdLimit = EtcdLimit {
    flag: "--election-timeout",
    default: super::ELECTION,
};
/// WAL files that stay although they are no longer needed.
pub const MAX_WALS: EtcdLimit = EtcdLimit {
    flag: "--max-wals",
    default: 5,
};

impl EtcdLimit {
    /// The limit of an etcd with these flags. A negative quota means no limit. So does a value that etcd cannot parse,
    /// because etcd then exits with its own error message.
    #[must_use]
    pub fn of(self, options: &[String]) -> u64 {
        let mut values = options.iter().rev();
        let value = values.find_map(|option| option.strip_prefix(self.flag)?.strip_prefix('='));
        match value.map(parse) {
            None => self.default,
            Some(Some(0)) if self == QUOTA => self.default,
            Some(number) => number.unwrap_or(u64::MAX),
        }
    }
}

/// The limit that sets the length of the log for slow followers. etcd refuses both of its flags together, so the old one
/// counts if the options have it.
#[must_use]
pub fn catch_up_entries(options: &[String]) -> EtcdLimit {
    let has_old_flag = options
        .iter()
        .any(|option| option.starts_with(OLD_CATCH_UP_ENTRIES.flag));
    if has_old_flag {
        OLD_CATCH_UP_ENTRIES
    } else {
        CATCH_UP_ENTRIES
    }
}

/// Parses a non-negative number as Go's `flag` package does.
pub(crate) fn parse(text: &str) -> Option<u64> {
    let text = text.trim_start_matches('+').replace('_', "").to_ascii_lowercase();
    let (digits, radix) = match text.split_at_checked(2) {
        Some(("0x", digits)) => (digits, 16),
        Some(("0o", digits)) => (digits, 8),
        Some(("0b", digits)) => (digits, 2),
        _ if text.starts_with('0') => (text.as_str(), 8),
        _ => (text.as_str(), 10),
    };
    u64::from_str_radix(digits, radix).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_is_read_as_etcd_reads_it() {
        let quota = |value: &str| QUOTA.of(&[format!("--quota-backend-bytes={value}")]);
        let read = ["8000", "8_000", "0x1F40", "017500", "0", "-1"].map(quota);
        assert_eq!(read, [8000, 8000, 8000, 8000, 2 << 30, u64::MAX]);
        assert_eq!(TXN_OPS.of(&["--max-txn-ops-of-another-kind=1".to_owned()]), 128);
    }
}
