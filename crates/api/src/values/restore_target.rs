//! The point in a cluster's history up to which a continuous backup is restored.

use std::fmt;
use std::str::FromStr;

use k8s_openapi::jiff::Timestamp;

use crate::values::time;

pub(crate) const EXAMPLES: &str = "2027-01-01T03:00:00Z or 2027-01-01T04:00:00+01:00";

/// The last change that a restore includes. Its text is `2027-01-01T03:00:00Z`, `88312` or `end`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RestoreTarget {
    /// The last revision that the archiver had received at this time.
    Time(Timestamp),
    /// This revision, which is at least 1.
    Revision(i64),
    /// The last revision in the store.
    End,
}

/// Why a text, or the field `until`, is not a valid [`RestoreTarget`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    /// A date and time without a zone, which would be ambiguous.
    #[error("the time {0:?} has no time zone: add Z for UTC, or an offset, for example {EXAMPLES}")]
    NoZone(String),
    /// Not a time, where only a time is allowed.
    #[error("{0:?} is not a valid time: write the date, the time with seconds, and the zone, for example {EXAMPLES}")]
    NoTime(String),
    /// A number below 1.
    #[error("there is no revision {0}: etcd's revisions start at 1")]
    NoRevision(i64),
    /// None of the three forms.
    #[error("{0:?} is not a restore target: give a time with its zone ({EXAMPLES}), a revision (88312), or end")]
    Unknown(String),
    /// None or several of the fields of `until`.
    #[error("set exactly one of time, revision and end: true")]
    NotOne,
}

impl RestoreTarget {
    pub(crate) fn time(text: &str) -> Result<Self, TargetError> {
        match time::parse(text) {
            Some(time) => Ok(Self::Time(time)),
            None if time::lacks_zone(text) => Err(TargetError::NoZone(text.to_owned())),
            None => Err(TargetError::NoTime(text.to_owned())),
        }
    }

    pub(crate) fn revision(revision: i64) -> Result<Self, TargetError> {
        match revision {
            1.. => Ok(Self::Revision(revision)),
            _ => Err(TargetError::NoRevision(revision)),
        }
    }

    /// Describes the target for a message: `2027-01-01T03:00:00Z`, `revision 88312` or `the end of the backup archive`.
    #[must_use]
    pub fn describe(&self) -> String {
        match self {
            Self::Time(_) => self.to_string(),
            Self::Revision(revision) => format!("revision {revision}"),
            Self::End => "the end of the backup archive".to_owned(),
        }
    }
}

impl FromStr for RestoreTarget {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        if text == "end" {
            return Ok(Self::End);
        }
        if let Ok(revision) = text.parse() {
            return Self::revision(revision);
        }
        Self::time(text).map_err(|error| match error {
            TargetError::NoTime(text) => TargetError::Unknown(text),
            other => other,
        })
    }
}

impl fmt::Display for RestoreTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Time(time) => f.write_str(&time::format(*time)),
            Self::Revision(revision) => write!(f, "{revision}"),
            Self::End => f.write_str("end"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_written_in_utc_and_reads_back() {
        for (text, written) in [
            ("end", "end"),
            ("88312", "88312"),
            ("2027-01-01T04:00:00+01:00", "2027-01-01T03:00:00Z"),
            ("2027-01-01 03:00:00+00:00", "2027-01-01T03:00:00Z"),
            ("2027-01-01T03:00:00.25Z", "2027-01-01T03:00:00.250Z"),
        ] {
            let target: RestoreTarget = text.parse().unwrap();
            assert_eq!(target.to_string(), written);
            assert_eq!(written.parse(), Ok(target));
        }
    }

    #[test]
    fn other_texts_are_refused_with_an_example() {
        let error = |text: &str| text.parse::<RestoreTarget>().unwrap_err();
        for text in ["2027-01-01T03:00:00", "2027-01-01 03:00:00.5", "2027-01-01 03:00"] {
            assert_eq!(error(text), TargetError::NoZone(text.into()));
            assert!(error(text).to_string().contains("2027-01-01T03:00:00Z"));
        }
        for text in ["", "yesterday", "2027-01-01", "2027-02-30T03:00:00Z"] {
            assert_eq!(error(text), TargetError::Unknown(text.into()));
        }
        assert_eq!(error("0"), TargetError::NoRevision(0));
    }
}
