//! Wall-clock time, for display only. No decision depends on it.

use k8s_openapi::jiff::Timestamp;

/// The current UTC time in RFC 3339 format.
pub(crate) fn wall_clock() -> String {
    Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
