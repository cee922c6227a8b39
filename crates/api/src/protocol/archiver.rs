//! What the archiver tells the operator through its readiness probe, and the plugin through its port.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::values::time;

/// The path that the readiness probe requests. Unlike `/readyz`, its response stays the same while the cause does.
pub const PROBE_PATH: &str = "/probe";
/// Precedes an error in the probe's output. Any other output says what the archiver is still working on.
pub const FAILING: &str = "failing: ";

/// The shortest time between the markers with which an archiver proves that an idle cluster had no write.
pub const MARKER_INTERVAL: Duration = Duration::from_secs(30);

const REVISION_PATH: &str = "/revision/";

/// The last revision of a timeline at some time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevisionAt {
    /// The revision, or a lower bound of it.
    pub revision: i64,
    /// False if the archiver cannot decrypt the segment of that time, and knows only where it begins.
    pub exact: bool,
}

impl RevisionAt {
    /// The path at which the archiver serves it.
    #[must_use]
    pub fn path(timeline: &str, at: Timestamp) -> String {
        format!("{REVISION_PATH}{timeline}/{}", time::format(at))
    }

    /// The timeline and the time in such a path.
    #[must_use]
    pub fn requested(path: &str) -> Option<(&str, Timestamp)> {
        let (timeline, at) = path.strip_prefix(REVISION_PATH)?.split_once('/')?;
        Some((timeline, time::parse(at)?))
    }
}
