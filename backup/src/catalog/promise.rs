//! The restore window that a continuous schedule promises. It is recorded in the store, so that the archivers of other
//! schedules honour it too.

use std::fmt;
use std::time::Duration;

use muster_api::catalog::Window;

use crate::formats::segment::instance_tag;

/// Any revision of the last `window` can be restored. Its file is `INSTANCE-SECONDS-SCHEDULE.json`, so a listing shows all of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Promise {
    pub(crate) schedule: String,
    pub(crate) window: Duration,
    /// A hash of the `EtcdCluster`'s UID, as in a timeline's ID.
    pub(super) instance: u32,
}

impl Promise {
    pub(crate) fn new(instance: Option<&str>, schedule: Option<&str>, window: Duration) -> Self {
        Self {
            schedule: schedule.unwrap_or_default().to_owned(),
            window,
            instance: instance_tag(instance),
        }
    }

    /// Reads a file name.
    pub(crate) fn parse(file: &str) -> Option<Self> {
        let mut parts = file.strip_suffix(".json")?.splitn(3, '-');
        Some(Self {
            instance: u32::from_str_radix(parts.next()?, 16).ok()?,
            window: Duration::from_secs(parts.next()?.parse().ok()?),
            schedule: parts.next()?.to_owned(),
        })
    }

    /// True if the same schedule made both, for the same `EtcdCluster`.
    pub(crate) fn is_by(&self, other: &Self) -> bool {
        self.instance == other.instance && self.schedule == other.schedule
    }
}

impl fmt::Display for Promise {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:08x}-{}-{}.json",
            self.instance,
            self.window.as_secs(),
            self.schedule
        )
    }
}

impl From<&Promise> for Window {
    fn from(promise: &Promise) -> Self {
        Self {
            schedule: promise.schedule.clone(),
            seconds: promise.window.as_secs(),
        }
    }
}
