//! Drives etcd's downgrade to an earlier minor version, as the operator requests. The leader's agent does this.
//!
//! An older etcd starts with newer data only after the cluster has converted it. The `Downgrade` request starts the
//! conversion, and no member can join meanwhile. etcd finishes the downgrade by itself once all members run the earlier
//! version.
//!
//! ```text
//!   all wanted seats vote ──▶ enabled ──▶ data converted ──▶ the operator replaces pods ──▶ finished
//!                                 └── no longer requested, or a seat has to join ──▶ cancelled
//! ```

use std::sync::Arc;
use std::time::Duration;

use muster_api::values::version::MinorVersion;
use muster_membership::Workload;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::sidecar::member::last_reports;

/// The interval after a request, within which etcd's leader carries it out.
const INTERVAL: Duration = Duration::from_secs(5);

/// A request to etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DowngradeStep {
    Enable(MinorVersion),
    Cancel,
}

/// The facts that the next step depends on.
#[derive(Debug, Clone, Copy)]
struct DowngradeFacts {
    /// The version that the operator requests.
    asked: Option<MinorVersion>,
    /// Whether a downgrade is enabled in etcd.
    enabled: bool,
    /// The oldest version that can read the database.
    storage: Option<MinorVersion>,
    /// The oldest version among the running members.
    oldest: Option<MinorVersion>,
    /// Whether all wanted seats vote.
    complete: bool,
    /// Whether there are no other members.
    settled: bool,
}

/// The task's input: the request that is due, if this is the leader's agent.
pub(super) fn due(ctx: &Context, view: &MemberView<'_>) -> Option<DowngradeStep> {
    let list = view.observed.local_list.as_ref().filter(|_| view.leads)?;
    let Some(Workload::Wants(wanted)) = view.observed.hint else {
        return None;
    };
    let votes = |seat| list.of(seat).any(|(_, member)| member.started() && !member.learner);
    let facts = DowngradeFacts {
        asked: ctx.workload.settings().downgrade,
        enabled: view.release.downgrade_target.is_some() || last_reports(view.observed).any(|report| report.downgrades),
        storage: view.release.storage,
        oldest: view.release.minor().into_iter().chain(view.oldest_version).min(),
        complete: wanted.seats().all(votes),
        settled: list.members.len() <= wanted.0 as usize,
    };
    // Without an operator, an administrator may have enabled the downgrade, so it is not cancelled.
    let owned = ctx.workload.cluster().borrow().is_some();
    next(facts).filter(|step| owned || *step != DowngradeStep::Cancel)
}

fn next(facts: DowngradeFacts) -> Option<DowngradeStep> {
    match (facts.asked, facts.enabled) {
        (Some(to), false) => {
            (facts.complete && facts.settled && facts.storage > Some(to)).then_some(DowngradeStep::Enable(to))
        }
        (None, true) => Some(DowngradeStep::Cancel),
        // A member of the earlier version already holds the cluster version down, so cancelling is safe and lets a seat
        // join.
        (Some(to), true) => (!facts.complete && facts.oldest <= Some(to)).then_some(DowngradeStep::Cancel),
        (None, false) => None,
    }
}

/// Enables and cancels etcd's downgrade.
pub(super) async fn run(ctx: Arc<Context>, mut input: watch::Receiver<Option<DowngradeStep>>) {
    let workload = &ctx.workload;
    while let Ok(Some(step)) = input.wait_for(Option::is_some).await.map(|step| *step) {
        let asked = workload.settings().downgrade;
        // The watch may be stale, and a pod of the earlier version may be about to start.
        let confirmed = workload.read().await.is_ok() && workload.settings().downgrade == asked;
        if confirmed {
            let to = match step {
                DowngradeStep::Enable(to) => Some(to),
                DowngradeStep::Cancel => None,
            };
            let target = to.map_or("none".into(), |version| version.to_string());
            match ctx.etcd.downgrade(&ctx.local_url(), to).await {
                Ok(()) => tracing::info!("set etcd's downgrade target to {target}"),
                Err(error) => tracing::info!(%error, "failed to set etcd's downgrade target to {target}"),
            }
        }
        sleep(INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: MinorVersion = MinorVersion(3, 6);
    const NEW: MinorVersion = MinorVersion(3, 7);

    fn facts(asked: Option<MinorVersion>, enabled: bool) -> DowngradeFacts {
        DowngradeFacts {
            asked,
            enabled,
            storage: Some(NEW),
            oldest: Some(NEW),
            complete: true,
            settled: true,
        }
    }

    #[test]
    fn a_downgrade_is_enabled_once_the_membership_is_settled() {
        let asked = facts(Some(OLD), false);
        assert_eq!(next(asked), Some(DowngradeStep::Enable(OLD)));
        assert_eq!(
            next(DowngradeFacts {
                complete: false,
                ..asked
            }),
            None
        );
        let settled = false;
        assert_eq!(next(DowngradeFacts { settled, ..asked }), None);
        // The data is already readable: the upgrade has not changed it yet, or the conversion has finished.
        let storage = Some(OLD);
        assert_eq!(next(DowngradeFacts { storage, ..asked }), None);
        assert_eq!(next(facts(None, false)), None);
    }

    #[test]
    fn a_downgrade_is_cancelled_if_it_is_withdrawn_or_a_seat_must_join() {
        assert_eq!(next(facts(None, true)), Some(DowngradeStep::Cancel));
        let back = facts(Some(OLD), true);
        assert_eq!(next(back), None);
        let joins = DowngradeFacts {
            complete: false,
            ..back
        };
        // The cluster's version would rise again, and pods of the earlier one could not start.
        assert_eq!(next(joins), None);
        let oldest = Some(OLD);
        assert_eq!(next(DowngradeFacts { oldest, ..joins }), Some(DowngradeStep::Cancel));
        // A leaving member does not interrupt the downgrade.
        let settled = false;
        let leaves = DowngradeFacts {
            oldest,
            settled,
            ..back
        };
        assert_eq!(next(leaves), None);
    }
}
