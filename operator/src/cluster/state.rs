//! What the EtcdCluster controller keeps in memory. Nothing here is needed for safety: it starts empty with each term of the Lease.

use std::sync::Arc;
use std::time::Instant;

use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;

pub(crate) use self::timers::Timers;
use super::cache::Cache;
use super::cache::brake::Brake;
use super::desired::PodDefaults;
use super::desired::users::UserState;
use crate::k8s::error::named;
use crate::runtime::concurrency::{ConcurrencyLimits, Lane};
use crate::runtime::context::Context;
use crate::runtime::per_object::PerObject;
use crate::runtime::retry::Retries;

mod timers;

/// The state of the controller for one namespace, or for all of them.
pub(crate) struct ControllerState {
    pub(crate) context: Arc<Context>,
    pub(crate) cache: Arc<Cache>,
    pub(crate) limits: ConcurrencyLimits,
    pub(crate) retries: Arc<Retries>,
    /// Shared by the controllers of all namespaces.
    brake: Arc<Brake>,
    /// By `namespace/name` of the EtcdCluster.
    timers: PerObject<Timers>,
    users: PerObject<Arc<UserState>>,
    lacks_client_secret: PerObject<bool>,
}

impl ControllerState {
    /// The state at the start of a term.
    pub(crate) fn new(context: Arc<Context>, brake: Arc<Brake>) -> Self {
        let cache = Arc::default();
        brake.include(&cache);
        Self {
            context,
            cache,
            brake,
            limits: ConcurrencyLimits::of_clusters(),
            retries: Arc::default(),
            timers: PerObject::default(),
            users: PerObject::default(),
            lacks_client_secret: PerObject::default(),
        }
    }

    /// The lane of a cluster. A new one in a namespace that refuses others will probably be refused too.
    pub(crate) fn lane(&self, cluster: &impl ResourceExt) -> Lane {
        match self.cache.lane(&named(cluster)) {
            Lane::New if self.retries.has_refusals_beside(cluster) => Lane::Failing,
            lane => lane,
        }
    }

    /// Calls `change` with the timers of a cluster.
    pub(crate) fn timers<R>(&self, cluster: &impl ResourceExt, change: impl FnOnce(&mut Timers) -> R) -> R {
        self.timers.update(&named(cluster), change)
    }

    /// The result of the last check of the users of the EtcdCluster with this `namespace/name` and UID.
    pub(crate) fn users(&self, name: &str, uid: Option<&str>) -> Arc<UserState> {
        let known = self.users.update(name, |known| known.clone());
        if Some(known.cluster.as_str()) == uid {
            known
        } else {
            Arc::default()
        }
    }

    pub(crate) fn set_users(&self, name: &str, state: Arc<UserState>) {
        self.users.update(name, |known| *known = state);
    }

    /// Whether the Secret with the cluster's client certificate was missing when it was last looked for.
    pub(crate) fn lacks_client_secret(&self, name: &str) -> bool {
        self.lacks_client_secret.update(name, |lacks| *lacks)
    }

    /// Records that, and returns the previous value.
    pub(crate) fn note_client_secret(&self, name: &str, is_missing: bool) -> bool {
        self.lacks_client_secret
            .update(name, |lacks| std::mem::replace(lacks, is_missing))
    }

    /// Drops the state of a deleted cluster, so that the next one of its name starts without it.
    pub(crate) fn remove(&self, namespace: &str, name: &str) {
        let name = format!("{namespace}/{name}");
        self.timers.reset(&name);
        self.users.reset(&name);
        self.lacks_client_secret.reset(&name);
    }

    /// Admits an order to replace a member of the cluster that was lost at `since`, or returns the clause about what holds it.
    pub(crate) fn hold_healing(&self, cluster: &impl ResourceExt, since: Timestamp) -> Option<String> {
        self.brake
            .hold(&named(cluster), &self.cache, since..=Timestamp::now(), Instant::now())
    }

    /// The operator's settings for new pods.
    pub(crate) fn pod_defaults(&self) -> PodDefaults<'_> {
        PodDefaults {
            agent_image: &self.context.agent_image,
            etcd_repository: &self.context.etcd_repository,
            users: self.context.users,
        }
    }
}
