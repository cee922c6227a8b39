//! Kubernetes Events for the few changes of a seat that matter to an administrator.
//!
//! The log and the status carry every message. Events record transitions that the status no longer shows an hour later:
//! joined, promoted, left, removed, archived, refused, lost. [`log`] decides which changes are Events, and [`writer`]
//! sends them.

pub(crate) mod log;
pub(crate) mod writer;

use muster_api::Reason;
use muster_membership::{MemberId, Seat};

/// An Event about a seat, before it is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SeatEvent {
    /// Whether the type is `Warning` rather than `Normal`.
    pub(crate) warning: bool,
    pub(crate) reason: Reason,
    /// The human-readable message.
    pub(crate) note: String,
    /// The affected seat.
    pub(crate) seat: Seat,
    /// The affected member, if the Event is about a removal.
    pub(crate) member: Option<MemberId>,
}

impl SeatEvent {
    fn normal(seat: Seat, reason: Reason, note: impl Into<String>) -> Self {
        Self {
            warning: false,
            reason,
            note: note.into(),
            seat,
            member: None,
        }
    }

    pub(crate) fn warning(seat: Seat, reason: Reason, note: impl Into<String>) -> Self {
        Self {
            warning: true,
            ..Self::normal(seat, reason, note)
        }
    }
}
