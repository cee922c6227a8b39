//! Reports a hung disk without the loop, which that disk may have blocked.

use muster_api::crd::status::Quorum;
use muster_api::protocol::status_report::StatusReport;
use muster_membership::sickness::Finding;
use muster_membership::{Me, Reason};
use tokio::sync::watch;

use super::compose::{Details, Explanation, compose};
use crate::kubernetes::Publisher;
use crate::sidecar::sickness::SicknessReport;

/// Amends the last reports whenever the disk is found to hang. The loop replaces them when it runs again.
pub(super) async fn report(
    me: Me,
    mut sickness: watch::Receiver<SicknessReport>,
    publisher: Publisher,
    report: watch::Sender<Option<StatusReport>>,
) {
    while sickness.changed().await.is_ok() {
        let finding = sickness.borrow().finding.clone();
        if finding != Some(Finding::DiskStalled) {
            continue;
        }
        let details = Details {
            finding,
            ..Details::default()
        };
        let Explanation { reason, message } = compose(Explanation::default(), &details, &me);
        let reason = reason.map_or("", Reason::name);
        let state = || (reason.to_owned(), message.clone(), Quorum::Lost);
        publisher.leader.send_replace(None);
        publisher.seat.send_modify(|seat| {
            if let Some(seat) = seat {
                (seat.reason, seat.why, seat.quorum) = state();
            }
        });
        report.send_modify(|report| {
            if let Some(report) = report {
                (report.reason, report.why, report.quorum) = state();
                report.leader = None;
            }
        });
    }
}
