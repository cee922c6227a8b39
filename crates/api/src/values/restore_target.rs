//! The point in a cluster's history up to which a continuous backup is restored.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::fmt;
use std::str::FromStr;

use chrono::{DateTime, NaiveDateTime, SecondsFormat, Utc};
use kube::KubeSchema;
use kube::core::Rule;
use serde::{Deserialize, Serialize};

use crate::crd::rules::rule;

const EXAMPLES: &str = "2027-01-01T03:00:00Z or 2027-01-01T04:00:00+01:00";
/// RFC 3339. Some YAML tools rewrite an unquoted time with a space in place of the T.
const TIME: &str = "^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])[Tt ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]+)?([Zz]|[-+]([01][0-9]|2[0-3]):[0-5][0-9])$";

/// The last change that a restore includes. Its text is `2027-01-01T03:00:00Z`, `88312` or `end`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RestoreTarget {
    /// The last revision that the archiver had received at this time.
    Time(DateTime<Utc>),
    /// This revision, which is at least 1.
    Revision(i64),
    /// The last revision in the store.
    End,
}

/// The cause for which a text or an [`Until`] is no [`RestoreTarget`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    /// A date and time without a zone, which readers in different places would take for different moments.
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
    /// None or several of the fields of an [`Until`].
    #[error("set exactly one of time, revision and end: true")]
    NotOne,
}

impl RestoreTarget {
    fn time(text: &str) -> Result<Self, TargetError> {
        if let Ok(time) = DateTime::parse_from_rfc3339(text) {
            return Ok(Self::Time(time.to_utc()));
        }
        let local = text.replace([' ', 't'], "T");
        let has_form = |form: &&str| NaiveDateTime::parse_from_str(&local, form).is_ok();
        match ["%Y-%m-%dT%H:%M:%S%.f", "%Y-%m-%dT%H:%M"].iter().any(has_form) {
            true => Err(TargetError::NoZone(text.to_owned())),
            false => Err(TargetError::NoTime(text.to_owned())),
        }
    }

    fn revision(revision: i64) -> Result<Self, TargetError> {
        match revision {
            1.. => Ok(Self::Revision(revision)),
            _ => Err(TargetError::NoRevision(revision)),
        }
    }

    /// The target within a sentence: `2027-01-01T03:00:00Z`, `revision 88312` or `the end of the backup archive`.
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
            Self::Time(time) => f.write_str(&time.to_rfc3339_opts(SecondsFormat::AutoSi, true)),
            Self::Revision(revision) => write!(f, "{revision}"),
            Self::End => f.write_str("end"),
        }
    }
}

/// A point in a continuous backup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = one_target())]
pub struct Until {
    /// Time with its zone, in quotes, for example "2027-01-01T03:00:00Z".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 40))]
    #[x_kube(validation = time_form())]
    pub time: Option<String>,
    /// Last etcd revision to restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub revision: Option<i64>,
    /// Restores the newest data in the store, also if it has only snapshots.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub end: bool,
}

impl Until {
    /// The target that the fields name.
    ///
    /// # Errors
    /// If they name none or several, or the time or revision is invalid.
    pub fn target(&self) -> Result<RestoreTarget, TargetError> {
        match (&self.time, self.revision, self.end) {
            (Some(time), None, false) => RestoreTarget::time(time),
            (None, Some(revision), false) => RestoreTarget::revision(revision),
            (None, None, true) => Ok(RestoreTarget::End),
            _ => Err(TargetError::NotOne),
        }
    }
}

fn one_target() -> Rule {
    rule(
        "[has(self.time), has(self.revision), has(self.end) && self.end].filter(named, named).size() == 1",
        "spec.bootstrap.restore.until must set exactly one of time, revision and end: true",
    )
}

fn time_form() -> Rule {
    rule(
        format!("self.matches('{TIME}')"),
        format!("spec.bootstrap.restore.until.time must be a time with seconds and a zone, for example {EXAMPLES}"),
    )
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

    #[test]
    fn a_field_takes_only_its_own_form() {
        let target = |json| serde_json::from_str::<Until>(json).unwrap().target();
        assert_eq!(target(r#"{"revision":7,"end":false}"#), Ok(RestoreTarget::Revision(7)));
        assert_eq!(target(r#"{"time":"7"}"#), Err(TargetError::NoTime("7".into())));
        for json in ["{}", r#"{"end":false}"#, r#"{"revision":7,"end":true}"#] {
            assert_eq!(target(json), Err(TargetError::NotOne));
        }
    }
}
