//! Lets the cron library search a schedule with a [`Timestamp`]. Its own support for jiff is for another major version than
//! k8s-openapi's.

use std::cmp::Ordering;

use croner::errors::CronError;
use croner::{CivilDate, CivilDateTime, CivilTime, CronDateTime, Resolution, Weekday};
use k8s_openapi::jiff::civil::DateTime;
use k8s_openapi::jiff::tz::Offset;
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// A time that is matched against a schedule in UTC.
#[derive(Debug, Clone, Copy)]
pub struct CronTime(pub Timestamp);

impl CronDateTime for CronTime {
    fn to_civil(&self) -> CivilDateTime {
        let it = Offset::UTC.to_datetime(self.0);
        CivilDateTime::new(
            CivilDate::from_parts_unchecked(it.year().into(), it.month() as u32, it.day() as u32),
            CivilTime::from_parts_unchecked(it.hour() as u32, it.minute() as u32, it.second() as u32),
        )
    }

    fn civil_weekday(&self) -> Weekday {
        Weekday::from_days_from_sunday(Offset::UTC.to_datetime(self.0).weekday().to_sunday_zero_offset() as u32)
    }

    fn resolve_civil(&self, it: CivilDateTime) -> Result<Resolution<Self>, CronError> {
        let year = it.year().try_into().map_err(|_| CronError::InvalidDate)?;
        let [month, day, hour, minute, second] =
            [it.month(), it.day(), it.hour(), it.minute(), it.second()].map(|part| part as i8);
        let time = DateTime::new(year, month, day, hour, minute, second, 0).and_then(|it| Offset::UTC.to_timestamp(it));
        time.map(|time| Resolution::Single(Self(time)))
            .map_err(|_| CronError::InvalidDate)
    }

    fn checked_add_seconds(&self, seconds: i64) -> Option<Self> {
        self.0.checked_add(SignedDuration::from_secs(seconds)).ok().map(Self)
    }

    fn cmp_instant(&self, other: &Self) -> Ordering {
        self.0.cmp(&other.0)
    }
}
