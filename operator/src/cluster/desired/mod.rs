//! The state that a cluster is to have after this reconciliation. Pure.
//!
//! ```text
//!   EtcdCluster + ExistingData ─▶ ResolvedSpec ─▶ apply::prerequisites ─▶ Prerequisites ─▶ DesiredCluster
//! ```
//!
//! It differs from the spec where a change needs several steps: a version change, a switch to or from TLS, or enabling
//! authentication.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_api::HexId;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::transport::Transport;
use muster_api::protocol::workload::AuthWish;
use muster_api::values::version::{DEFAULT_REPOSITORY, Version};
use serde::Serialize;

use self::auth::{PodLogin, PresentPods};
use self::downgrade::VersionPlan;
pub(crate) use self::existing::{ExistingData, ResolvedSpec};
use self::tls::{SwitchInput, TransportPlan};
use self::users::UserState;
use crate::cluster::observe::{ObservedCluster, format_v1};
use crate::cluster::precedence::{Operation, UnderWay};
use crate::cluster::spec::{Invalid, PodOptions, ValidSpec, validate};
use crate::k8s::platform::Users;
use crate::k8s::template_digest::digest;
use crate::pki::CertificateState;

mod auth;
pub(crate) mod certificates;
mod downgrade;
pub(crate) mod existing;
mod migration;
#[cfg(test)]
pub(crate) mod tests;
mod tls;
pub(crate) mod users;
pub(crate) mod version;

/// Everything that a cluster's objects are built from. It is complete when it is created, and is never changed.
#[derive(Debug, Clone)]
pub(crate) struct DesiredCluster {
    pub(crate) spec: ValidSpec,
    /// The agent image of new pods.
    pub(crate) agent_image: String,
    /// The operator's repository for etcd, unless the spec names an image or a repository.
    etcd_repository: Option<String>,
    /// Who chooses the UID of new pods. It is not part of the pod fingerprint, so running pods keep theirs.
    pub(crate) users: Users,
    /// Whether the pods are selected by the labels of format version 1.
    pub(crate) legacy_selector: bool,
    /// Whether the old members of a migration have yet to leave.
    pub(crate) migrating: bool,
    /// The IDs of the etcd clusters that this one has replaced in a recovery.
    pub(crate) predecessors: Vec<HexId>,
    /// The progress of a version change.
    pub(crate) versions: VersionPlan,
    /// The version to write to the birth record, if that has another one.
    pub(crate) version_to_record: Option<Version>,
    pub(crate) upgrade_backup: UpgradeBackup,
    /// The progress of a switch to or from TLS.
    pub(crate) switch: TransportPlan,
    /// `None` if neither the spec nor the pods use TLS.
    pub(crate) certificates: Option<CertificateState>,
    /// The digest of the CAs that new pods trust; `None` if they use no TLS.
    pub(crate) trust: Option<String>,
    /// Whether a client without a certificate or a password may have access.
    pub(crate) is_open: bool,
    /// Whether the key that signs login tokens exists, or has existed.
    pub(crate) signs_tokens: bool,
    /// How new pods log in.
    pub(crate) login: PodLogin,
    /// What the agents are asked to do about authentication.
    pub(crate) auth_wish: AuthWish,
    /// Why there is no password for etcd's root user.
    pub(crate) root_problem: Option<String>,
    /// The message about a client certificate that is missing and is not issued again now.
    pub(crate) client_problem: Option<String>,
    pub(crate) user_state: Arc<UserState>,
}

/// The results of the writes that come before the plan.
#[derive(Debug, Clone, Default)]
pub(crate) struct Prerequisites {
    pub(crate) upgrade_backup: UpgradeBackup,
    pub(crate) certificates: Option<CertificateState>,
    pub(crate) signs_tokens: bool,
    /// Why there is no password for etcd's root user.
    pub(crate) root_problem: Option<String>,
    /// The message about a client certificate that is missing and is not issued again now.
    pub(crate) client_problem: Option<String>,
    pub(crate) user_state: Arc<UserState>,
}

/// The backup before a minor upgrade.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum UpgradeBackup {
    /// No minor upgrade begins, or the user has waived the backup.
    #[default]
    NotNeeded,
    /// It was requested at this time, which the StatefulSet records until its template changes.
    Requested(String),
    /// The upgrade begins without one, and with this warning.
    Skipped(String),
}

/// The operator's own settings for new pods.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PodDefaults<'a> {
    pub(crate) agent_image: &'a str,
    pub(crate) etcd_repository: &'a str,
    pub(crate) users: Users,
}

/// The input of the pod fingerprint. Renaming or reordering a field would replace every pod.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PodPlan<'a> {
    #[serde(flatten)]
    options: &'a PodOptions,
    #[serde(skip_serializing_if = "Option::is_none")]
    trust: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    tls_optional: bool,
    #[serde(flatten)]
    login: &'a PodLogin,
}

impl DesiredCluster {
    /// Combines the spec, the observed objects and the results of the prerequisites.
    pub(crate) fn new(
        observed: &ObservedCluster,
        published: &EtcdClusterStatus,
        existing: &ExistingData,
        ResolvedSpec { spec, versions }: ResolvedSpec,
        prerequisites: Prerequisites,
        defaults: PodDefaults<'_>,
    ) -> Self {
        let certificates = prerequisites.certificates;
        let present = PresentPods::of(observed, existing.reached);
        let input = SwitchInput {
            has_password: present.as_ref().is_some_and(PresentPods::have_password),
            spec: &spec,
            reached: existing.reached,
            certificates: certificates.as_ref(),
        };
        let mut switch = tls::plan(&input, observed, published);
        let auth = auth::plan(&spec, existing.reached, switch.pods, present.as_ref(), published);
        switch.waits = switch.waits.or(auth.waits);
        let trust = certificates.as_ref().map(|state| state.trust.clone());
        let trust = trust.or_else(|| certificates::trusted_by_template(observed));
        let is_upstream = observed.cluster.spec.image.is_none() && observed.cluster.spec.repository.is_none();
        Self {
            agent_image: defaults.agent_image.to_owned(),
            etcd_repository: is_upstream.then(|| defaults.etcd_repository.to_owned()),
            users: defaults.users,
            legacy_selector: observed.legacy_selector,
            migrating: existing.migration.in_progress,
            predecessors: existing.predecessors.clone(),
            versions,
            version_to_record: existing.version.to_record(spec.version),
            upgrade_backup: prerequisites.upgrade_backup,
            certificates: certificates.filter(|_| spec.tls.is_some() || switch.pods.has_tls()),
            trust: trust.filter(|_| switch.pods.has_tls()),
            is_open: auth::is_open(&spec, &switch, observed, published),
            signs_tokens: prerequisites.signs_tokens,
            login: auth.login,
            auth_wish: auth.wish,
            root_problem: prerequisites.root_problem,
            client_problem: prerequisites.client_problem,
            user_state: prerequisites.user_state,
            switch,
            spec,
        }
    }

    /// A new cluster without an EtcdCluster object, as in the manifests that work without the operator.
    ///
    /// # Errors
    /// The spec is invalid.
    pub(crate) fn standalone(name: &str, spec: &EtcdClusterSpec, agent_image: &str) -> Result<Self, Invalid> {
        let spec = validate(&EtcdCluster::new(name, spec.clone()), spec)?;
        Ok(Self {
            agent_image: agent_image.to_owned(),
            etcd_repository: None,
            users: Users::default(),
            legacy_selector: false,
            migrating: false,
            predecessors: Vec::new(),
            versions: VersionPlan::default(),
            version_to_record: None,
            upgrade_backup: UpgradeBackup::NotNeeded,
            switch: TransportPlan {
                pods: spec.transport,
                ..TransportPlan::default()
            },
            certificates: None,
            // Nothing rotates the CA, so the pods need no digest of it.
            trust: spec.transport.has_tls().then(String::new),
            is_open: spec.transport != Transport::Tls,
            signs_tokens: false,
            login: PodLogin::default(),
            auth_wish: AuthWish::Nothing,
            root_problem: None,
            client_problem: None,
            user_state: Arc::default(),
            spec,
        })
    }

    /// The operations that are under way, with those that only the desired state shows.
    pub(crate) fn under_way(&self, observed: &ObservedCluster, published: &EtcdClusterStatus) -> UnderWay {
        UnderWay::of(observed, published)
            .with(Operation::Migration, self.migrating)
            .with(Operation::Downgrade, self.versions.holds_growth)
    }

    /// The advice for a seat that needs a new member while a downgrade admits none.
    pub(crate) fn revert_downgrade(&self, published: &EtcdClusterStatus) -> Option<String> {
        let versions = published
            .seats
            .iter()
            .filter_map(|seat| seat.version.as_ref()?.parse::<Version>().ok());
        let version = versions.max().filter(|_| self.versions.holds_growth)?;
        Some(format!(
            "The downgrade admits no new member yet, so revert it until all members vote: kubectl patch etcdcluster.etcd.etcd.io {}{} \
             --type merge -p '{{\"spec\":{{\"version\":\"{version}\"}}}}'",
            self.spec.names,
            self.spec.namespace_flag()
        ))
    }

    /// The image that new pods pull. Everything else, including the pod fingerprint, has upstream's name for a mirrored image,
    /// so a change of the operator's repository replaces no pod.
    pub(crate) fn etcd_image(&self) -> String {
        let image = &self.spec.pods.image;
        match (&self.etcd_repository, image.rsplit_once(':')) {
            (Some(mirror), Some((DEFAULT_REPOSITORY, tag))) => format!("{mirror}:{tag}"),
            _ => image.clone(),
        }
    }

    /// Whether new pods accept plain text besides TLS.
    pub(crate) fn tls_is_optional(&self) -> bool {
        self.switch.pods == Transport::Both
    }

    /// Whether pods lack a certificate that no CA which they trust can sign.
    pub(crate) fn lacks_certificates(&self) -> bool {
        self.certificates.as_ref().is_some_and(|state| !state.stuck.is_empty())
    }

    /// The labels that select the pods.
    pub(crate) fn selector(&self) -> BTreeMap<String, String> {
        format_v1::selector(&self.spec.names, self.legacy_selector)
    }

    /// The labels of the pods: the user's and Muster's.
    pub(crate) fn pod_labels(&self) -> BTreeMap<String, String> {
        let mut labels = self.spec.pods.metadata.labels.clone();
        labels.extend(self.spec.names.pod_labels());
        labels.extend(self.selector());
        labels
    }

    /// A digest that changes exactly when the pods have to be replaced. An upgrade of the operator does not change it.
    pub(crate) fn pod_fingerprint(&self) -> String {
        digest(&self.pod_plan())
    }

    /// Whether a pod template with this fingerprint needs no replacement.
    pub(crate) fn has_pod_plan(&self, fingerprint: &str) -> bool {
        let of_v1 = || format_v1::fingerprint(&serde_json::to_string(&self.pod_plan()).unwrap_or_default());
        fingerprint == self.pod_fingerprint() || (self.legacy_selector && fingerprint == of_v1())
    }

    fn pod_plan(&self) -> PodPlan<'_> {
        PodPlan {
            options: &self.spec.pods,
            trust: self.trust.as_deref(),
            tls_optional: self.tls_is_optional(),
            login: &self.login,
        }
    }
}
