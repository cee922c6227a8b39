//! The client and the settings that the controllers share while the operator holds its Lease.

use std::sync::Arc;

use kube::Client;

use super::http::Vitals;
use crate::k8s::events::EventRecorder;
use crate::k8s::platform::Users;

/// What every reconciliation needs. Each controller keeps its own state beside it.
pub(crate) struct Context {
    pub(crate) client: Client,
    /// The agent image of new pods.
    pub(crate) agent_image: String,
    /// The image of backup and restore Jobs.
    pub(crate) backup_image: String,
    /// The repository from which new pods pull upstream's etcd.
    pub(crate) etcd_repository: String,
    /// Who chooses the UID of new pods.
    pub(crate) users: Users,
    /// The cluster domain for certificates; `None` if neither a flag nor the resolver's configuration names it.
    pub(crate) domain: Option<String>,
    pub(crate) events: EventRecorder,
    pub(crate) vitals: Arc<Vitals>,
    /// Held during each poll of a Secret, so that all namespaces share one rate.
    pub(crate) secret_polls: Arc<tokio::sync::Mutex<()>>,
}
