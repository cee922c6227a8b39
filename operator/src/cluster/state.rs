//! What the EtcdCluster controller keeps in memory. Nothing here is needed for safety: it starts empty with each term of the Lease.

use std::sync::Arc;

use kube::ResourceExt;

pub(crate) use self::timers::Timers;
use super::cache::Cache;
use super::desired::PodDefaults;
use crate::k8s::error::named;
use crate::runtime::concurrency::ConcurrencyLimits;
use crate::runtime::context::Context;
use crate::runtime::per_object::PerObject;

mod timers;

/// The state of the controller for one namespace, or for all of them.
pub(crate) struct ControllerState {
    pub(crate) context: Arc<Context>,
    pub(crate) cache: Arc<Cache>,
    pub(crate) limits: ConcurrencyLimits,
    /// By `namespace/name` of the EtcdCluster.
    timers: PerObject<Timers>,
}

impl ControllerState {
    /// The state at the start of a term.
    pub(crate) fn new(context: Arc<Context>) -> Self {
        Self {
            context,
            cache: Arc::default(),
            limits: ConcurrencyLimits::default(),
            timers: PerObject::default(),
        }
    }

    /// Calls `change` with the timers of a cluster.
    pub(crate) fn timers<R>(&self, cluster: &impl ResourceExt, change: impl FnOnce(&mut Timers) -> R) -> R {
        self.timers.update(&named(cluster), change)
    }

    /// Drops the timers of a deleted cluster, so that the next one of its name starts without them.
    pub(crate) fn remove(&self, namespace: &str, name: &str) {
        self.timers.reset(&format!("{namespace}/{name}"));
    }

    /// The operator's settings for new pods.
    pub(crate) fn pod_defaults(&self) -> PodDefaults<'_> {
        PodDefaults {
            agent_image: &self.context.agent_image,
            users: self.context.users,
        }
    }
}
