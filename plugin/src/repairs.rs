//! Asks an agent about the data that its member has set aside in a repair.

use std::time::Duration;

use muster_api::protocol::status_report::RepairReport;

use crate::forward;
use crate::kubernetes::ApiAccess;

/// How to read and discard such data.
pub(crate) const GUIDE: &str = "docs/guides/sick-members.md#read-or-discard-the-old-data";
const TIMEOUT: Duration = Duration::from_secs(3);

/// What the agent of `pod` reports. `None` also if it does not respond.
pub(crate) async fn of_pod(kubernetes: &ApiAccess, pod: &str) -> Option<RepairReport> {
    forward::report(kubernetes, pod, TIMEOUT).await.ok()?.repair
}

/// A sentence about the data that `pod` has set aside.
pub(crate) fn describe(pod: &str, repair: &RepairReport) -> String {
    let RepairReport { directory, at } = repair;
    let when = at.map(|at| format!(" at {at}")).unwrap_or_default();
    let cause = if directory.ends_with("-differs") {
        "it differed from the majority's, so it may hold writes that the cluster lacks"
    } else {
        "etcd could not open it"
    };
    format!("{pod} set its data aside{when}, in {directory} on its volume, because {cause}.")
}
