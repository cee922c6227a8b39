//! Root's password in a release of the etcd chart.

/// The password in a Secret's entry, which often has a final newline from `echo`.
#[must_use]
pub fn password_in(entry: &str) -> &str {
    entry.trim_end_matches(['\r', '\n'])
}
