//! When to reconcile a cluster again although no watch reports a change.
//!
//! Events, Secrets, backups and the capacity of PVCs are not watched, and an obstacle counts only once it persists. A
//! cluster that depends on one of these is polled.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;

use super::{Plan, restore};
use crate::cluster::desired::{DesiredCluster, UpgradeBackup};
use crate::cluster::observe::birth_record::with_unlisted;
use crate::cluster::observe::{ObservedCluster, ready_seats};
use crate::k8s::conditions::{READY, previous};
use crate::pki::CertificateState;

/// The bounds of the interval while pods are unready. Between them it is half the time that the cluster has been
/// unready.
const SHORTEST: Duration = Duration::from_secs(3);
const LONGEST: Duration = Duration::from_secs(30);
/// The interval while certificates are awaited, and that of a cluster which has been unready for 30 s.
const SLOW: Duration = Duration::from_secs(15);
/// The interval while the root password, new tokens or the backup before an upgrade is awaited, or a PVC is not watched.
const UNWATCHED: Duration = Duration::from_secs(60);
/// After this time, a pod that is still unready has passed every threshold for an obstacle and for a rollout.
const LASTING: Duration = Duration::from_secs(150);
/// The interval from then on, and while PVCs fail to expand.
const STUCK: Duration = Duration::from_secs(300);

/// The delay before the next reconciliation of a cluster that needs no further write; `None` to wait for a change.
pub(crate) fn when_settled(
    observed: &ObservedCluster,
    desired: &DesiredCluster,
    plan: &Plan,
    now: Timestamp,
) -> Option<Duration> {
    let (spec, certificates) = (&desired.spec, desired.certificates.as_ref());
    // Without TLS in the spec, nothing is renewed for pods that are still to lose it.
    let renewal = certificates.and_then(|state| {
        let check = (!spec.paused && spec.tls.is_some()).then_some(state.next_check);
        state.next(now).into_iter().chain(check).min()
    });
    let awaits_certificates = certificates.is_some_and(CertificateState::awaits_certificates);
    // The Secret with the root password may have been deleted.
    let awaits_auth = plan.size.size > 0 && !spec.paused && spec.awaits_auth(&observed.published());
    let awaits_backup = matches!(desired.upgrade_backup, UpgradeBackup::Requested(_));
    // No watch reports the deletion of a PVC that lacks the cluster label.
    let has_pod = |seat| observed.pods.iter().any(|pod| pod.seat == seat);
    let has_own_pvc = spec.pvc.is_some() && observed.pvcs.iter().any(|pvc| !pvc.labelled && has_pod(pvc.seat));
    // The repair of a Secret may be what the pods are waiting for.
    let awaits_repair = certificates.is_some_and(|state| state.problem.is_some() || !state.stuck.is_empty());
    // No watch reports why a restore Job fails, or that the schedule whose store it waits for has been corrected.
    let awaits_snapshot = restore::is_awaited(observed.record.as_ref());
    let lists = !spec.paused && with_unlisted(observed.record.as_ref()).is_some();
    let unready = while_unready(observed, plan.size.size, now);
    let delays = [
        unready.map(|delay| {
            if awaits_repair || awaits_snapshot {
                delay.min(LONGEST)
            } else {
                delay
            }
        }),
        lists.then(|| unready.map_or(SLOW, |delay| delay.min(LONGEST))),
        renewal.map(|at| until(at, now)),
        plan.healing.due.map(|at| until(at, now)),
        desired
            .user_state
            .next_check
            .filter(|_| !spec.paused)
            .map(|at| until(at, now)),
        awaits_certificates.then_some(SLOW),
        (awaits_auth || awaits_backup || has_own_pvc || observed.has_stale_tokens()).then_some(UNWATCHED),
        (plan.expansion.small.is_some() && !spec.paused).then_some(STUCK),
    ];
    delays.into_iter().flatten().min()
}

/// The longest delay after a failed write, however many other clusters fail. Running members keep the timers of a
/// healthy cluster, such as that of their certificates. A cluster without any can wait for its turn.
pub(crate) fn despite_failure(
    observed: &ObservedCluster,
    desired: &DesiredCluster,
    plan: &Plan,
    now: Timestamp,
) -> Option<Duration> {
    let replaces = plan.rollout.evict.is_some() || !plan.healing.is_idle();
    let delays = [when_settled(observed, desired, plan, now), replaces.then_some(LONGEST)];
    delays.into_iter().flatten().min().filter(|_| observed.is_running())
}

/// The same after a failure before the plan, when it is unknown what is due.
pub(crate) fn without_plan(is_running: bool) -> Option<Duration> {
    is_running.then_some(LONGEST)
}

/// The time until `at`, but at least 1 s, because clocks differ.
pub(crate) fn until(at: Timestamp, now: Timestamp) -> Duration {
    Duration::try_from(at.duration_since(now))
        .unwrap_or_default()
        .max(Duration::from_secs(1))
}

/// Whether one of the first `size` pods is unready, and the cluster has been unready for 30 s.
pub(crate) fn has_long_been_unready(observed: &ObservedCluster, size: u32, now: Timestamp) -> bool {
    while_unready(observed, size, now).is_some_and(|delay| delay >= SLOW)
}

/// The polling interval while one of the first `size` pods is unready.
pub(crate) fn while_unready(observed: &ObservedCluster, size: u32, now: Timestamp) -> Option<Duration> {
    let running = ready_seats(&observed.pods);
    if (0..size).all(|seat| running.contains(&seat)) {
        return None;
    }
    let ready = previous(&observed.cluster, READY).filter(|ready| ready.status != "True");
    let age = ready.map(|ready| now.duration_since(ready.last_transition_time.0));
    let age = age.and_then(|age| Duration::try_from(age).ok()).unwrap_or_default();
    let is_recent = |since: Timestamp| until(now, since) < LASTING;
    let has_changed = observed
        .pods
        .iter()
        .any(|pod| !pod.ready && pod.unready_since.or(pod.created).is_some_and(is_recent));
    if age >= LASTING && !has_changed {
        return Some(STUCK);
    }
    Some((age / 2).clamp(SHORTEST, LONGEST))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
    use muster_api::Reason;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
    use muster_api::crd::status::EtcdClusterStatus;

    use super::*;
    use crate::cluster::observe::PodView;
    use crate::k8s::conditions::Finding;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    /// A cluster whose seat 0 alone is ready, and that has not been ready since second 0.
    fn observed() -> ObservedCluster {
        let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let ready = Finding::new(READY, false, Reason::Unschedulable, "").condition(&cluster, &Time(at(0)));
        cluster.status = Some(EtcdClusterStatus {
            conditions: vec![ready],
            ..EtcdClusterStatus::default()
        });
        let pod = PodView {
            ready: true,
            ..PodView::default()
        };
        ObservedCluster {
            cluster,
            set: None,
            record: None,
            pods: vec![pod],
            pvcs: Vec::new(),
            revision: None,
            obstacles: BTreeMap::new(),
            legacy_selector: false,
        }
    }

    #[test]
    fn a_cluster_is_looked_at_less_and_less_often_while_pods_are_not_ready() {
        let observed = observed();
        let pause = |second: i64| while_unready(&observed, 3, at(second)).unwrap();
        assert_eq!(pause(1), SHORTEST);
        assert_eq!(pause(20), Duration::from_secs(10));
        assert_eq!(pause(149), LONGEST);
        assert_eq!(pause(86_400), STUCK);
        assert_eq!(pause(-5), SHORTEST, "another clock");
    }

    #[test]
    fn another_unready_pod_is_polled_although_the_trouble_has_lasted() {
        let mut observed = observed();
        observed.pods[0].ready = false;
        observed.pods[0].unready_since = Some(at(1_000));
        assert_eq!(while_unready(&observed, 3, at(1_149)), Some(LONGEST));
        assert_eq!(while_unready(&observed, 3, at(1_150)), Some(STUCK));
    }

    #[test]
    fn a_cluster_whose_pods_are_ready_is_left_alone() {
        let mut observed = observed();
        assert_eq!(while_unready(&observed, 1, at(20)), None);
        assert_eq!(while_unready(&observed, 0, at(20)), None);
        observed.pods[0].terminating = true;
        assert!(while_unready(&observed, 1, at(20)).is_some());
    }
}
