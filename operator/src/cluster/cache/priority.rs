//! Which clusters are failing, according to their stored status. That is known right after a restart of the operator.

use kube::api::DynamicObject;
use muster_api::Reason;

use super::{Cache, ClusterEntry};
use crate::cluster::observe::PodView;
use crate::k8s::conditions::{UNPLACED, digest_without_messages, reason_among};
use crate::runtime::concurrency::Lane;

/// The reasons of a cluster whose reconciliation stops early, and is retried.
const STOPPED: &[Reason] = &[
    Reason::RefusedByKubernetes,
    Reason::ForeignObject,
    Reason::WaitingForDeletion,
    Reason::CertificateUnusable,
];

/// What an EtcdCluster's status says about its priority.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Standing {
    /// Whether the operator has yet to write a status.
    is_new: bool,
    has_data: bool,
    /// One of [`STOPPED`] or [`UNPLACED`], and a digest that does not change with the messages.
    refusal: Option<(Reason, Box<str>)>,
}

impl Standing {
    pub(super) fn of(cluster: &DynamicObject) -> Self {
        let status = &cluster.data["status"];
        let reason = reason_among(status, STOPPED).or_else(|| reason_among(status, UNPLACED));
        Self {
            is_new: status["observedGeneration"].as_i64() < Some(1),
            has_data: !status["clusterID"].is_null() || status["bootstrapped"] == true,
            refusal: reason.map(|reason| (reason, digest_without_messages(cluster).into())),
        }
    }

    pub(super) fn is_refused(&self) -> bool {
        self.refusal.is_some()
    }
}

impl ClusterEntry {
    fn is_running(&self) -> bool {
        self.pods.iter().any(PodView::may_run)
    }

    fn lane(&self) -> Lane {
        match &self.standing.refusal {
            _ if self.standing.is_new => Lane::New,
            _ if self.changed => Lane::Changed,
            Some(_) if !self.is_running() => Lane::Failing,
            Some((reason, _)) if STOPPED.contains(reason) => Lane::FailingWithMembers,
            // Including a running cluster with a pod that gets no node: it may need healing.
            _ => Lane::Routine,
        }
    }
}

impl Cache {
    /// The lane of the cluster with this `namespace/name`. One that is not cached yet has changed during the initial list.
    pub(crate) fn lane(&self, cluster: &str) -> Lane {
        self.lock().get(cluster).map_or(Lane::Changed, ClusterEntry::lane)
    }

    /// Whether the cluster may have a running member.
    pub(crate) fn is_running(&self, cluster: &str) -> bool {
        self.lock().get(cluster).is_some_and(ClusterEntry::is_running)
    }

    /// Whether an earlier operator left the cluster refused, before it had members or data, and nothing has changed since
    /// the initial lists. True at most once.
    pub(crate) fn take_earlier_refusal(&self, cluster: &str) -> bool {
        self.lock().get_mut(cluster).is_some_and(|entry| {
            std::mem::take(&mut entry.untouched) && entry.lane() == Lane::Failing && !entry.standing.has_data
        })
    }
}
