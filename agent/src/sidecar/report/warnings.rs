//! The Warning Events for faults that last. The reporter repeats each for as long as its fault does.

use muster_api::reasons::cure::Installer;
use muster_membership::{Observed, Reason, Time, advice, other_data};

use super::state::SeatState;
use crate::kubernetes::events::SeatEvent;
use crate::kubernetes::events::log::database_full;
use crate::sidecar::maintenance::Maintenance;

/// The Events for the seat's present faults.
pub(super) fn of_seat(
    observed: &Observed,
    state: &SeatState,
    maintenance: &Maintenance,
    installer: Installer,
    now: Time,
) -> Vec<SeatEvent> {
    let me = &observed.me;
    let mut events = Vec::new();
    let alarm = maintenance
        .alarmed_at
        .map(|_| format!("etcd's CORRUPT alarm names this member; {}", advice::replace(me)));
    if let Some(why) = other_data::describe(observed).or(alarm) {
        events.push(SeatEvent::warning(me.seat, Reason::MembersDiffer, why));
    }
    if state.reason == Some(Reason::CertificateUnusable) {
        events.push(SeatEvent::warning(me.seat, Reason::CertificateUnusable, &state.why));
    }
    // The operator puts the others into the cluster's conditions.
    if installer == Installer::Operator {
        return events;
    }
    if state.reason == Some(Reason::AuthenticationUnsettled) {
        events.push(SeatEvent::warning(me.seat, Reason::AuthenticationUnsettled, &state.why));
    } else if let Some(cause) = maintenance.space.why_still_full(now) {
        events.push(database_full(me.seat, &cause));
    }
    events
}
