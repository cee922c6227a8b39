//! What is wrong in a cluster although no condition says so, because it serves as before. `why` and `doctor` show these.

use muster_api::Reason;
use muster_api::protocol::rollback::order::RollbackPhase;

use super::detail::ClusterDetail;
use crate::failure_modes::{Subject, about};
use crate::kubectl::Kubectl;

/// The most users that get a notice each.
const MOST_USERS: usize = 5;

/// A failed rollback, or a user that is not ready.
pub(crate) struct Notice {
    pub(crate) message: String,
    pub(crate) advice: String,
}

pub(crate) fn notices(shown: &ClusterDetail, kubectl: &Kubectl) -> Vec<Notice> {
    let rollback = shown.cluster.rollback.iter();
    let rollback = rollback.filter(|it| it.phase == RollbackPhase::Failed);
    let rollback = rollback.map(|it| {
        (
            Reason::RollbackFailed,
            format!("The last rollback failed: {}", it.message),
        )
    });
    let users = shown.users.iter();
    let users = users.filter(|user| !user.ready && user.reason != Reason::UserPending.name());
    let users = users.map(|it| {
        (
            Reason::UserRefused,
            format!("User {} is not ready: {}", it.name, it.message),
        )
    });
    let subject = Subject {
        kubectl,
        cluster: &shown.cluster.name,
        pod: None,
    };
    let notice = |(reason, message)| {
        let advice = subject.advice(&about(reason)?.action);
        Some(Notice { message, advice })
    };
    rollback.chain(users.take(MOST_USERS)).filter_map(notice).collect()
}
