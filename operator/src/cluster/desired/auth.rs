//! How the agents identify themselves to etcd, and what they are asked to do about its authentication.
//!
//! With mutual TLS for all clients, the agents need only their certificate. Otherwise their pods get root's password. No step may lock an
//! agent out or leave etcd open, so each waits for the one before:
//!
//! ```text
//!   all pods have the password ──▶ authentication is enabled ──▶ new pods ignore client certificates
//!   all pods demand certificates ──▶ authentication is disabled ──▶ new pods have no password
//! ```
//!
//! Pods keep the password for as long as authentication is enabled, which saves a rollout when the cluster returns to mutual TLS.

use muster_api::crd::status::EtcdClusterStatus;
use muster_api::crd::users::SecretEntry;
use muster_api::protocol::transport::{PeerListener, Transport};
use muster_api::protocol::workload::{self, AuthWish};
use serde::Serialize;

use super::tls::{MemberTransport, TransportPlan};
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::stateful_set::{last_applied_template, revision};
use crate::cluster::spec::ValidSpec;
use crate::k8s::template::{self, IGNORE_CLIENT_CERTIFICATES};
use crate::k8s::template_digest;

#[cfg(test)]
mod tests;

/// How the pods of a template log in. It is part of the pod fingerprint.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PodLogin {
    /// The source of root's password, if the agents log in with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) password: Option<SecretEntry>,
    /// Whether etcd asks its TLS clients for no certificate.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) ignores_certificates: bool,
}

/// The pod template that is in use.
#[derive(Debug, Clone, Default)]
pub(super) struct PresentPods {
    login: PodLogin,
    /// Whether all pods have it.
    is_rolled_out: bool,
    wish: AuthWish,
}

/// The next step.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct AuthPlan {
    pub(super) login: PodLogin,
    /// The request that the StatefulSet carries.
    pub(super) wish: AuthWish,
    /// The status message about what has to happen before the pods ignore client certificates.
    pub(super) waits: Option<String>,
}

impl PresentPods {
    /// `None` if no member runs, so that new pods can have all settings at once.
    pub(super) fn of(observed: &ObservedCluster, reached: MemberTransport) -> Option<Self> {
        if matches!(reached, MemberTransport::NoData(_)) {
            return None;
        }
        let template = match &observed.set {
            Some(set) => last_applied_template(set, observed.revision.as_ref())?.into_owned(),
            None if observed.pods.is_empty() => return None,
            None => template_digest::template(observed.revision.as_ref()?)?,
        };
        let current = observed.set.as_ref().and_then(revision);
        Some(Self {
            login: PodLogin {
                password: template::password(&template),
                ignores_certificates: template::agent_variable(&template, IGNORE_CLIENT_CERTIFICATES).is_some(),
            },
            is_rolled_out: current.is_some() && observed.pods.iter().all(|pod| pod.revision.as_deref() == current),
            wish: observed.set.as_ref().map(workload::auth).unwrap_or_default(),
        })
    }

    /// Whether new pods have the password.
    pub(super) fn have_password(&self) -> bool {
        self.login.password.is_some()
    }
}

/// Plans the next step. `pods` is the transport of the pods that are created now.
pub(super) fn plan(
    spec: &ValidSpec,
    reached: MemberTransport,
    pods: Transport,
    present: Option<&PresentPods>,
    published: &EtcdClusterStatus,
) -> AuthPlan {
    let enabled = published.auth.as_ref().map(|auth| auth.enabled);
    if spec.auth == Some(true) {
        return enable(spec, pods, present, enabled);
    }
    let present = present.cloned().unwrap_or_default();
    // Before the pods lose their certificates, the operator must learn whether authentication is off.
    let loses_tls = !spec.transport.has_tls() && matches!(reached, MemberTransport::ByPods(from) if from.has_tls());
    let may_ignore = present.login.ignores_certificates || (present.have_password() && !present.is_rolled_out);
    let wish = match spec.auth {
        Some(_) if may_ignore && present.wish != AuthWish::Off => present.wish,
        Some(_) => AuthWish::Off,
        None if enabled.is_some() || loses_tls => AuthWish::Tell,
        None => AuthWish::Nothing,
    };
    let is_left_alone = spec.auth.is_none() && spec.ignores_certificates.is_none();
    let login = PodLogin {
        ignores_certificates: is_left_alone && present.login.ignores_certificates && pods.has_tls(),
        password: if enabled == Some(false) && !present.login.ignores_certificates {
            None
        } else {
            present.login.password
        },
    };
    AuthPlan {
        login,
        wish,
        waits: None,
    }
}

fn enable(spec: &ValidSpec, pods: Transport, present: Option<&PresentPods>, enabled: Option<bool>) -> AuthPlan {
    let ignored_so_far = present.is_some_and(|present| present.login.ignores_certificates);
    let wants_to_ignore = pods.has_tls() && spec.ignores_certificates.unwrap_or(ignored_so_far);
    let needs_password = spec.transport != Transport::Tls || wants_to_ignore;
    if !needs_password && !present.is_some_and(PresentPods::have_password) {
        // An agent without TLS would be locked out.
        let wish = if pods == Transport::Tls {
            AuthWish::On
        } else {
            AuthWish::Nothing
        };
        return AuthPlan {
            wish,
            ..AuthPlan::default()
        };
    }
    let all_can_log_in = present.is_none_or(|present| present.have_password() && present.is_rolled_out);
    let is_requested = present.is_some_and(|present| present.wish == AuthWish::On);
    let may_ignore = present.is_none() || ignored_so_far || (all_can_log_in && enabled == Some(true));
    let waits =
        "etcd demands client certificates until all pods have the root password, and authentication is enabled.";
    AuthPlan {
        login: PodLogin {
            password: Some(spec.password_source()),
            ignores_certificates: wants_to_ignore && may_ignore,
        },
        wish: if all_can_log_in || is_requested {
            AuthWish::On
        } else {
            AuthWish::Tell
        },
        waits: (wants_to_ignore && !may_ignore).then(|| waits.to_owned()),
    }
}

/// Whether a client without a certificate or a password may have access.
pub(super) fn is_open(
    spec: &ValidSpec,
    switch: &TransportPlan,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> bool {
    // The members keep this listener until the last pod that accepts plain text is gone.
    let is_switching = switch.listener == Some(PeerListener::Transit.to_string());
    let demands_tls = switch.pods == Transport::Tls && !is_switching;
    let is_enabled = published.auth.as_ref().is_some_and(|auth| auth.enabled);
    let demands_password = spec.auth == Some(true) && (is_enabled || observed.set.is_none());
    !demands_tls && !demands_password
}
