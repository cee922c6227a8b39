//! Timestamped results of remote reads. They enforce invariant 6: only a fresh value can be acted on.

use crate::timing::{FAILURE_LIFETIME, FRESHNESS};
use crate::types::decision::{Draft, Need};
use crate::types::ids::Time;
use muster_reasons::Reason;

/// The result of reading a value from a source that may not respond.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Reading<T> {
    /// The last successful read: when it began, and its value.
    pub seen: Option<(Time, T)>,
    /// The last failed read: when it began, and the cause.
    pub failed: Option<(Time, Unread)>,
}

/// Why a read failed. The cause affects only the reported reason and message, never an action.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Unread {
    /// A timeout, or an error that says nothing about the request, such as a dropped connection or an overload.
    Silent,
    /// The server refused the request, for example by RBAC or a policy, with this message.
    Refused(String),
    /// The response could not be decoded, with this error.
    Unreadable(String),
}

impl Unread {
    /// The reason and message clause for a failed read of the API server.
    pub(crate) fn of_api_server(&self) -> (Reason, String) {
        match self {
            Self::Silent => (Reason::ApiServerSilent, "the API server is not responding".into()),
            Self::Refused(error) => (
                Reason::ApiServerRefused,
                format!("the API server rejected the request: {error}"),
            ),
            Self::Unreadable(error) => (
                Reason::ApiServerUnreadable,
                format!("cannot parse the API server's response: {error}"),
            ),
        }
    }

    /// The same for the birth record. It may be damaged, because administrators edit it by hand when a cluster is lost.
    pub(crate) fn of_birth_record(&self) -> (Reason, String) {
        match self {
            Self::Unreadable(error) => (Reason::BirthRecordDamaged, error.clone()),
            Self::Silent | Self::Refused(_) => self.of_api_server(),
        }
    }

    /// `sentence`, which says that no member responds, followed by the error that a member returned, if any.
    pub(crate) fn of_etcd(&self, sentence: &str) -> String {
        match self {
            Self::Silent => sentence.to_owned(),
            Self::Refused(error) => format!("{sentence}; etcd rejected the request: {error}"),
            Self::Unreadable(error) => format!("{sentence}; cannot parse a response: {error}"),
        }
    }
}

/// The state of a [`Reading`] at a given moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness<'a, T> {
    /// Read recently, so it may be acted on.
    Fresh(&'a T),
    /// Never read, or too long ago. It must be read before the agent acts.
    Stale,
    /// The last read failed recently, which proves nothing about the value.
    Failed(&'a Unread),
}

impl<T> Default for Reading<T> {
    fn default() -> Self {
        Self {
            seen: None,
            failed: None,
        }
    }
}

impl<T> Reading<T> {
    /// A successful read that began at `at`.
    pub fn saw(at: Time, value: T) -> Self {
        Self {
            seen: Some((at, value)),
            failed: None,
        }
    }

    /// Records that a read that began at `at` failed.
    pub fn fail(&mut self, at: Time, cause: Unread) {
        self.failed = Some((at, cause));
    }

    /// The state of the reading at `now`.
    pub fn check(&self, now: Time) -> Freshness<'_, T> {
        match (&self.seen, &self.failed) {
            (Some((at, value)), failed) if failed.as_ref().is_none_or(|(failed, _)| failed < at) => {
                if now.since(*at) <= FRESHNESS {
                    Freshness::Fresh(value)
                } else {
                    Freshness::Stale
                }
            }
            (_, Some((at, cause))) if now.since(*at) <= FAILURE_LIFETIME => Freshness::Failed(cause),
            _ => Freshness::Stale,
        }
    }

    /// The value, if it is fresh.
    pub fn fresh(&self, now: Time) -> Option<&T> {
        match self.check(now) {
            Freshness::Fresh(value) => Some(value),
            Freshness::Stale | Freshness::Failed(_) => None,
        }
    }

    /// When the last successful read began.
    pub(crate) fn read_at(&self) -> Option<Time> {
        self.seen.as_ref().map(|(at, _)| *at)
    }

    /// Whether the value must be read before anything is concluded from it.
    pub(crate) fn is_stale(&self, now: Time) -> bool {
        matches!(self.check(now), Freshness::Stale)
    }

    /// The value, if it is fresh. Otherwise the decision to read `needs` if it is stale, or the one from `unread` if
    /// the read failed.
    ///
    /// `needs` must list all reads of the decision, not only this one. Read one at a time, the first could be stale
    /// when the last arrives.
    pub(crate) fn need(&self, now: Time, needs: &[Need], unread: impl FnOnce(&Unread) -> Draft) -> Result<&T, Draft> {
        match self.check(now) {
            Freshness::Fresh(value) => Ok(value),
            Freshness::Stale => Err(Draft::read(needs.iter().copied())),
            Freshness::Failed(cause) => Err(unread(cause)),
        }
    }
}
