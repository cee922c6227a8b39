//! What is wrong in a cluster although no condition says so, because it serves as before. `why` and `doctor` show these.

use muster_api::Reason;
use muster_api::protocol::rollback::order::RollbackPhase;

use super::detail::ClusterDetail;
use crate::kubectl::Kubectl;

/// The most users that get a notice each.
const MOST_USERS: usize = 5;

/// A failed rollback, or a user that is not ready.
pub(crate) struct Notice {
    pub(crate) message: String,
    pub(crate) advice: String,
}

pub(crate) fn notices(shown: &ClusterDetail, kubectl: &Kubectl) -> Vec<Notice> {
    let notice = |reason, message| {
        let advice = shown.advice(kubectl, reason, None)?;
        Some(Notice { message, advice })
    };
    let mut notices = vec![];
    if let Some(rollback) = &shown.cluster.rollback
        && rollback.phase == RollbackPhase::Failed
    {
        let message = format!("The last rollback failed: {}", rollback.message);
        notices.extend(notice(Reason::RollbackFailed, message));
    }
    let users = shown.users.iter();
    let users = users.filter(|user| !user.ready && user.reason != Reason::UserPending.name());
    for user in users.take(MOST_USERS) {
        let message = format!("User {} is not ready: {}", user.name, user.message);
        notices.extend(notice(Reason::UserRefused, message));
    }
    notices
}
