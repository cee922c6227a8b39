//! Continuous backup: its settings in a schedule, and the names by which the programs find the archiver.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::ops::RangeInclusive;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::KubeSchema;
use kube::core::Rule;
use serde::{Deserialize, Serialize};

use crate::Reason;
use crate::crd::rules::rule;
use crate::values::duration::{self, DAY, HOUR, MINUTE};

/// The interval of a schedule that sets none.
pub const DEFAULT_INTERVAL: Duration = Duration::from_secs(10);
/// The window of a schedule that sets none.
pub const DEFAULT_WINDOW: Duration = Duration::from_secs(72 * HOUR);
/// The intervals that are allowed.
pub const INTERVALS: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(5 * MINUTE);
/// The windows that are allowed.
pub const WINDOWS: RangeInclusive<Duration> = Duration::from_secs(MINUTE)..=Duration::from_secs(3650 * DAY);
/// The most intervals in a window that `make bench-month` measures: 30 days of 10 s.
const MEASURED: u64 = 30 * DAY / 10;

const INTERVAL_MESSAGE: &str = "spec.continuous.interval must be a duration from 1s to 5m, for example 10s";
const WINDOW_MESSAGE: &str = "spec.continuous.window must be a duration from 1m to 3650d, for example 72h or 7d";

/// Settings of a continuous backup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct Continuous {
    /// How often changes are written to the store, from 1s to 5m. The writes of the
    /// last interval can be lost with the cluster. Default: 10s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = interval_range())]
    pub interval: Option<String>,
    /// How far back any revision can be restored, for example 72h or 7d. Older changes
    /// are deleted. Default: 72h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = window_range())]
    pub window: Option<String>,
}

impl Continuous {
    /// The interval, rounded to seconds.
    ///
    /// # Errors
    /// A message that names the field, if it is no duration in [`INTERVALS`].
    pub fn interval(&self) -> Result<Duration, &'static str> {
        within(self.interval.as_deref(), DEFAULT_INTERVAL, &INTERVALS).ok_or(INTERVAL_MESSAGE)
    }

    /// The window, rounded to seconds.
    ///
    /// # Errors
    /// A message that names the field, if it is no duration in [`WINDOWS`].
    pub fn window(&self) -> Result<Duration, &'static str> {
        within(self.window.as_deref(), DEFAULT_WINDOW, &WINDOWS).ok_or(WINDOW_MESSAGE)
    }

    /// The [`scale_warning`] for these settings; none if they are invalid.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        scale_warning(self.interval().ok()?, self.window().ok()?)
    }
}

/// A warning if the window holds more segments than Muster has been measured with. Such settings are valid.
#[must_use]
pub fn scale_warning(interval: Duration, window: Duration) -> Option<String> {
    let segments = window.as_secs().div_ceil(interval.as_secs().max(1));
    (segments > MEASURED).then(|| {
        format!(
            "The window holds {segments} intervals, and Muster is measured with up to {MEASURED} (30d of 10s). Archiving \
             continues, but listings take longer, and a restore needs more time and memory. Shorten \
             spec.continuous.window, or lengthen spec.continuous.interval."
        )
    })
}

fn within(text: Option<&str>, default: Duration, allowed: &RangeInclusive<Duration>) -> Option<Duration> {
    text.map_or(Some(default), duration::parse)
        .filter(|value| allowed.contains(value))
}

/// The name of the Deployment that runs the archiver of a schedule.
#[must_use]
pub fn archiver_name(schedule: &str) -> String {
    format!("{schedule}-archiver")
}

/// Whether the condition `Archiving` is false although the archiver is meant to run.
#[must_use]
pub fn is_failing(condition: &Condition) -> bool {
    condition.status == "False" && !is_stopped_on_purpose(&condition.reason)
}

/// Whether this reason of the condition `Archiving` means that the archiver is not meant to run.
#[must_use]
pub fn is_stopped_on_purpose(reason: &str) -> bool {
    let stopped = [Reason::ArchiveSuspended, Reason::ClusterNotRunning, Reason::Hibernated];
    stopped.iter().any(|stopped| reason == stopped.name())
}

fn interval_range() -> Rule {
    rule(
        format!(
            "self.matches('^({})+$') && duration(self) >= duration('1s') && duration(self) <= duration('5m')",
            duration::go_part()
        ),
        INTERVAL_MESSAGE,
    )
}

/// CEL cannot read days, so the operator checks the range of those.
fn window_range() -> Rule {
    rule(
        format!(
            "self.matches('{}') && (self.contains('d') ? self.matches('[1-9]') : duration(self) >= duration('1m'))",
            duration::pattern()
        ),
        WINDOW_MESSAGE,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_more_intervals_than_a_month_has_by_default_get_a_warning() {
        for (interval, window, segments) in [
            (None, None, None),
            (None, Some("30d"), None),
            (Some("1s"), None, None),
            (Some("5m"), Some("900d"), None),
            (Some("9s"), Some("30d"), Some(288_000)),
            (None, Some("31d"), Some(267_840)),
            (Some("1s"), Some("3650d"), Some(315_360_000)),
        ] {
            let settings = Continuous {
                interval: interval.map(str::to_owned),
                window: window.map(str::to_owned),
            };
            assert!(settings.interval().is_ok() && settings.window().is_ok());
            let counted = |warning: String| warning.split(' ').nth(3).unwrap().parse::<u64>().unwrap();
            assert_eq!(settings.warning().map(counted), segments, "{settings:?}");
        }
    }
}
