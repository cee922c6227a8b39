//! State that all reconciliations of a term share.

use std::sync::Arc;
use std::time::Instant;

use kube::Client;
use kube::runtime::reflector::{Lookup, ObjectRef};

use crate::cluster::cache::Watched;
use crate::cluster::state::evictions::Refusals;
use crate::cluster::state::missing_pods::MissedPods;
use crate::cluster::state::template_reverts::PutBacks;
use crate::k8s::events::EventRecorder;
use crate::k8s::platform::Users;
use crate::runtime::concurrency::Turns;
use crate::runtime::http::Vitals;
use crate::runtime::retry::{Failures, Waits};

/// State that all reconciliations share.
pub(crate) struct Context {
    pub(crate) client: Client,
    /// Image of the agent in new pods.
    pub(crate) agent_image: String,
    /// Image of the Jobs that back clusters up and restore them.
    pub(crate) backup_image: String,
    /// The one who chooses the users of new pods.
    pub(crate) users: Users,
    /// The DNS domain of the Kubernetes cluster, for certificates; none if neither a setting nor the resolver's
    /// configuration says it.
    pub(crate) domain: Option<String>,
    pub(crate) events: EventRecorder,
    pub(crate) vitals: Arc<Vitals>,
    pub(crate) failures: Failures,
    /// Backups and schedules whose last look failed.
    pub(crate) backup_failures: Failures,
    /// Clusters that wait for something that no watch shows.
    pub(crate) waits: Waits,
    /// Evictions that are not allowed.
    pub(crate) refusals: Refusals,
    pub(crate) missed_pods: MissedPods,
    /// Pod templates that somebody changes.
    pub(crate) put_backs: PutBacks,
    pub(crate) watched: Arc<Watched>,
    pub(crate) turns: Turns,
}

impl Context {
    /// Forgets a cluster that is gone: the next one of its name begins anew.
    pub(crate) fn forget<K: Lookup>(&self, cluster: &ObjectRef<K>) {
        let name = format!("{}/{}", cluster.namespace.as_deref().unwrap_or_default(), cluster.name);
        self.failures.succeeded(&name);
        self.waits.ended(&name);
        self.refusals.ended(&name);
        self.missed_pods.note(&name, false, Instant::now());
        self.put_backs.forget(&name);
    }
}
