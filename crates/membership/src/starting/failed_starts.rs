//! Reports an etcd that repeatedly exits with the same error before it serves, and restarts it with backoff.
//!
//! A single failure is not reported: the member list may have just changed, or a DNS name may not be published yet.
//! From the second failure on, an administrator may have to act. Phase, reason and message then stay the same through
//! every retry until etcd serves, because a flapping message cannot be read.

use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::{FIRST_START_PAUSE, LONGEST_JOIN_PAUSE, LONGEST_PAUSE, LONGEST_START_PAUSE};
use crate::types::{Action, Draft, FailedStarts, Observed, Phase, StartPlan, Time};

/// Replaces the usual start messages with the repeated failure, and drops a start whose backoff has not elapsed.
pub(crate) fn report(draft: &mut Draft, observed: &Observed, now: Time) {
    let failed = observed.failed_starts.as_ref().filter(|failed| failed.count > 1);
    let Some(failed) = failed.filter(|_| !observed.hook_waits) else {
        return;
    };
    let start = draft.actions.iter().find_map(|action| match action {
        Action::Start(plan) => Some(plan),
        _ => None,
    });
    let waits = matches!(
        draft.reason,
        Some(Reason::WaitingForEtcdContainer | Reason::EtcdStarting)
    );
    if let Some(plan) = start {
        let (rest, passed) = (pause(failed, plan), now.since(failed.last));
        if passed < rest {
            draft.actions.retain(|action| !matches!(action, Action::Start(_)));
            draft.pause = (rest - passed).min(LONGEST_PAUSE);
        }
    } else if !waits {
        return;
    }
    draft.phase = Some(Phase::Waiting);
    draft.reason = Some(Reason::EtcdDoesNotStart);
    draft.why = format!("etcd fails to start: {}; retrying with backoff", failed.error);
}

/// The backoff after these failures. It is shorter for a joining seat, whose failure other members may resolve at any
/// moment. There is none for existing data: with a WAL, the container exits whenever etcd does, and the kubelet backs
/// off.
fn pause(failed: &FailedStarts, plan: &StartPlan) -> Duration {
    let longest = match plan {
        StartPlan::Existing { .. } => LONGEST_JOIN_PAUSE,
        StartPlan::New { .. } => LONGEST_START_PAUSE,
        StartPlan::Resume => return Duration::ZERO,
    };
    let doublings = failed.count.saturating_sub(2).min(10);
    (FIRST_START_PAUSE * 2_u32.pow(doublings)).min(longest)
}
