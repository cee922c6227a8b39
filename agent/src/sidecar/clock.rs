//! Wall-clock time, for display only. No decision depends on it.

use std::time::{SystemTime, UNIX_EPOCH};

/// The current UTC time in RFC 3339 format.
pub(crate) fn wall_clock() -> String {
    let seconds = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |d| d.as_secs());
    k8s_openapi::jiff::Timestamp::from_second(i64::try_from(seconds).unwrap_or(0))
        .map(|t| t.to_string())
        .unwrap_or_default()
}
