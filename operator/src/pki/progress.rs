//! The progress of a CA rotation, which the StatefulSet's annotation records for the status and the metrics.

use std::fmt;
use std::str::FromStr;

use k8s_openapi::jiff::Timestamp;

/// A step of a CA rotation that disconnects clients which have not reloaded their certificate files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RotationStep {
    /// etcd gets certificates signed by the new CA.
    Sign,
    /// The old CA is no longer trusted.
    Retire,
}

/// The next step of a CA rotation, and when it is due.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rotation {
    pub(crate) next: RotationStep,
    /// The earliest time of the step; `None` if it is held indefinitely.
    pub(crate) at: Option<Timestamp>,
    /// Whether `spec.tls.holdRotation` has postponed the step.
    pub(crate) held: bool,
}

impl Rotation {
    /// A step that is due at `due`, or at `limit` if a hold postpones it until then.
    pub(super) fn new(next: RotationStep, due: Timestamp, limit: Option<Timestamp>) -> Self {
        let limit = limit.filter(|limit| *limit > due);
        Self {
            next,
            at: limit.or(Some(due)).filter(|at| *at != Timestamp::MAX),
            held: limit.is_some(),
        }
    }

    /// The earliest time of the step; `Timestamp::MAX` if it is held indefinitely.
    pub(super) fn due(self) -> Timestamp {
        self.at.unwrap_or(Timestamp::MAX)
    }
}

/// Formats as one word, such as `sign@2027-01-01T00:00:00Z` or `held-retire@`.
impl fmt::Display for Rotation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let held = if self.held { "held-" } else { "" };
        let step = match self.next {
            RotationStep::Sign => "sign",
            RotationStep::Retire => "retire",
        };
        write!(
            f,
            "{held}{step}@{}",
            self.at.map(|at| at.to_string()).unwrap_or_default()
        )
    }
}

impl FromStr for Rotation {
    type Err = ();

    fn from_str(word: &str) -> Result<Self, ()> {
        let (step, at) = word.split_once('@').ok_or(())?;
        let next = match step.trim_start_matches("held-") {
            "sign" => RotationStep::Sign,
            "retire" => RotationStep::Retire,
            _ => return Err(()),
        };
        Ok(Self {
            next,
            at: (!at.is_empty()).then(|| at.parse()).transpose().map_err(drop)?,
            held: step.starts_with("held-"),
        })
    }
}
