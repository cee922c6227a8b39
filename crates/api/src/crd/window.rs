//! Maintenance windows: periods that start on a cron schedule.
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::fmt;

use croner::Cron;
use k8s_openapi::jiff::Timestamp;
use kube::KubeSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules;
use crate::values::cron::CronTime;
use crate::values::duration::{self, DAY, MINUTE};

/// The shortest and the longest window, in seconds. The shortest gives each of 9 members time for its turn.
const SHORTEST: u64 = 10 * MINUTE;
const LONGEST: u64 = 3 * DAY;
/// Days within which a window has to open: four years have every date.
const HORIZON: u64 = 1461;

/// A recurring maintenance window.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct MaintenanceWindow {
    /// When the window opens, as a five-field cron expression in UTC. For example,
    /// "0 2 * * SAT" is every Saturday at 02:00.
    #[schemars(length(min = 1, max = 128))]
    pub schedule: String,
    /// How long the window stays open, from 10m to 3d, for example 90m, 1h30m or 4h.
    #[schemars(length(max = 32))]
    #[x_kube(validation = rules::duration_form("spec.defragmentation.window.duration", "90m, 1h30m or 4h"))]
    pub duration: String,
}

/// An invalid window. The message begins with the name of the field.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WindowError {
    /// The schedule is not a cron expression.
    #[error(
        "schedule {0:?} must be a cron expression with five fields (minute, hour, day, month, weekday), for example \"0 2 * * SAT\""
    )]
    Schedule(String),
    /// The schedule matches no existing date.
    #[error("schedule {0:?} never matches a date: correct the day or the month")]
    Never(String),
    /// The duration is out of range.
    #[error("duration {0:?} must be between 10m and 3d, for example 90m or 4h")]
    Duration(String),
}

impl MaintenanceWindow {
    /// Checks that the window can be read, and opens.
    ///
    /// # Errors
    /// The field that is wrong, and what it takes.
    pub fn check(&self) -> Result<(), WindowError> {
        self.minutes()?;
        self.cron()?;
        // The library's own search takes seconds to give up on the 30th of February.
        let dates: Vec<_> = self.schedule.split_whitespace().skip(2).collect();
        let midnights = format!("0 0 {}", dates.join(" ")).parse::<Cron>();
        if midnights.is_ok_and(|cron| (0..HORIZON).any(|day| is_time(&cron, day * DAY))) {
            Ok(())
        } else {
            Err(WindowError::Never(self.schedule.clone()))
        }
    }

    /// True if the window is open at this moment. One that cannot be read never is.
    #[must_use]
    pub fn is_open(&self, now: Timestamp) -> bool {
        let (Ok(cron), Ok(minutes), Ok(now)) = (self.cron(), self.minutes(), u64::try_from(now.as_second())) else {
            return false;
        };
        let mut openings = (0..minutes).filter_map(|ago| (now / MINUTE).checked_sub(ago));
        openings.any(|minute| is_time(&cron, minute * MINUTE))
    }

    fn cron(&self) -> Result<Cron, WindowError> {
        let five = self.schedule.is_ascii() && self.schedule.split_whitespace().count() == 5;
        let cron = five.then(|| self.schedule.parse().ok()).flatten();
        cron.ok_or_else(|| WindowError::Schedule(self.schedule.clone()))
    }

    fn minutes(&self) -> Result<u64, WindowError> {
        match duration::parse(&self.duration).map(|time| time.as_secs()) {
            Some(seconds @ SHORTEST..=LONGEST) => Ok(seconds / MINUTE),
            _ => Err(WindowError::Duration(self.duration.clone())),
        }
    }
}

impl fmt::Display for MaintenanceWindow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} starting at {:?} UTC", self.duration, self.schedule)
    }
}

/// True if the schedule matches this Unix time.
fn is_time(cron: &Cron, second: u64) -> bool {
    let time = Timestamp::from_second(second.cast_signed());
    time.is_ok_and(|time| cron.is_time_matching(&CronTime(time)).unwrap_or(false))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn window(schedule: &str, duration: &str) -> MaintenanceWindow {
        MaintenanceWindow {
            schedule: schedule.into(),
            duration: duration.into(),
        }
    }

    #[test]
    fn a_window_is_open_from_its_time_on_and_into_the_next_day() {
        let night = window("30 23 * * SAT", "2h");
        for (now, open) in [
            ("2027-01-01T23:45:00Z", false),
            ("2027-01-02T23:29:59Z", false),
            ("2027-01-02T23:30:00Z", true),
            ("2027-01-03T01:29:59Z", true),
            ("2027-01-03T01:30:00Z", false),
        ] {
            assert_eq!(night.is_open(now.parse().unwrap()), open, "{now}");
        }
    }

    #[test]
    fn a_window_that_would_never_open_is_refused() {
        assert_eq!(window("0 2 29 2 *", "10m").check(), Ok(()));
        for (schedule, duration, words) in [
            ("0 2 30 2 *", "1h", "never matches"),
            ("30 0 2 * * *", "1h", "five fields"),
            ("0 25 * * *", "1h", "five fields"),
            ("0 2 * * *", "9m", "between 10m and 3d"),
            ("0 2 * * *", "4d", "between 10m and 3d"),
        ] {
            let said = window(schedule, duration).check().unwrap_err().to_string();
            assert!(said.contains(words), "{said}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn no_schedule_causes_a_panic(
            field in "([0-9]{1,2}|65535|[-*/,#?+LW]|SAT|é){1,5}",
            place in 0..5_usize,
        ) {
            let mut fields = ["*"; 5];
            fields[place] = &field;
            let window = window(&fields.join(" "), "10m");
            prop_assert!(window.check().is_ok() || !window.is_open(Timestamp::UNIX_EPOCH));
        }
    }
}
