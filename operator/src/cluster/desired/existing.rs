//! The constraints that a cluster's existing data puts on its spec.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Resource, ResourceExt};
use muster_api::HexId;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::crd::tls::Tls;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::workload::{LOAD_BALANCER, PREDECESSORS};
use muster_api::values::flags::{self, Target};
use muster_api::values::version::Version;

use super::downgrade::VersionPlan;
use super::migration::MigrationState;
use super::tls::MemberTransport;
use super::version::DataVersion;
use crate::cluster::observe::birth_record::may_be_formed;
use crate::cluster::observe::members::reported_version;
use crate::cluster::observe::{ObservedCluster, PodView, PvcView};
use crate::cluster::precedence::{Effect, Operation, UnderWay};
use crate::cluster::spec::{Invalid, ValidSpec, validate};
use crate::k8s::ownership::{self, ClusterIdentity};

/// What is known about the data that a cluster has. The default is a new cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ExistingData {
    pub(crate) version: DataVersion,
    /// The transport by which its members are reached.
    pub(crate) reached: MemberTransport,
    pub(super) migration: MigrationState,
    /// The IDs of the etcd clusters that this one has replaced in a recovery.
    pub(super) predecessors: Vec<HexId>,
    pub(super) under_way: UnderWay,
    /// The peer Service in the members' URLs, unless it is the default.
    pub(super) peer_service: Option<String>,
    /// The addresses at which a load balancer sends clients to the members.
    pub(super) load_balancer: Vec<String>,
}

/// A spec that is safe to apply to the existing data now.
#[derive(Debug, Clone)]
pub(crate) struct ResolvedSpec {
    /// While a version change has to wait, this has the present version, image and etcd options.
    pub(crate) spec: ValidSpec,
    pub(crate) versions: VersionPlan,
}

impl ExistingData {
    /// Reads the state of the data from the objects that belong to the cluster.
    pub(crate) fn of(observed: &ObservedCluster, published: &EtcdClusterStatus) -> Self {
        let (name, uid) = (observed.cluster.name_any(), observed.cluster.uid().unwrap_or_default());
        let cluster = ClusterIdentity { name: &name, uid: &uid };
        let ours = |set: &&StatefulSet| ownership::check("StatefulSet", &set.metadata, cluster).is_ok();
        let set = observed.set.as_ref().filter(ours);
        // If the record is being deleted, so are the PVCs.
        let stays = |record: &&ConfigMap| ownership::check("ConfigMap", &record.metadata, cluster).is_ok();
        let record = observed.record.as_ref().filter(stays);
        let formed = may_be_formed(record, published.cluster_id);
        let migration = MigrationState::of(observed, published, record, formed);
        Self {
            version: DataVersion::of(observed, published, set, record),
            reached: MemberTransport::of(
                set,
                observed.revision.as_ref(),
                if formed { record } else { None },
                &published.members,
                formed,
                holds_data(observed, published, cluster),
            ),
            under_way: UnderWay::of(observed, published).with(Operation::Migration, migration.in_progress),
            migration,
            predecessors: predecessors(set, record),
            load_balancer: listed(set, LOAD_BALANCER).map(str::to_owned).collect(),
            peer_service: observed.names().other_peer_service(),
        }
    }

    /// Validates the spec of `cluster` against the data. A version or TLS setting that the spec omits stays as it is.
    ///
    /// `awaited_backup` completes "begins when …" if a minor upgrade has to wait for a backup.
    ///
    /// # Errors
    /// The spec is invalid, or can never be applied to this data.
    pub(crate) fn resolve(&self, cluster: &EtcdCluster, awaited_backup: Option<&str>) -> Result<ResolvedSpec, Invalid> {
        if cluster.controller_owner_ref(&()).is_none() || cluster.namespace().is_none() {
            return Err(Invalid::Unstored);
        }
        let mut wanted = cluster.spec.clone();
        if wanted.version.is_none() {
            let version = self.version.default_for(wanted.image.as_deref());
            wanted.version = version.map(|version| version.to_string());
        }
        let transport = wanted.tls.as_ref().map(Tls::transport);
        if transport.is_none_or(|transport| self.reached.comes_before(transport)) {
            wanted.tls = self.reached.default_tls()?;
        }
        let mut spec = self.validate(cluster, &wanted)?;
        let target = Target {
            version: spec.version,
            upstream: wanted.image.is_none() && wanted.repository.is_none(),
        };
        flags::check(target, &spec.pods.options, self.version.options_for(spec.version))?;
        self.version.check_readable()?;
        self.reached.check(spec.transport)?;

        let may_downgrade = self.under_way.hold(Operation::Downgrade).is_none();
        let mut versions = self.version.plan(spec.version, may_downgrade);
        if let Err(refusal) = self.version.check(&spec, self.migration.is_pending(), awaited_backup) {
            let present = self.version.to_complete(spec.version, &refusal).ok_or(refusal)?;
            wanted.version = Some(present.version.to_string());
            (wanted.image, wanted.repository) = (Some(present.image), None);
            (wanted.etcd_options, wanted.storage.quota) = (present.options, None);
            versions.next = Some(present.next);
            spec = self.validate(cluster, &wanted)?;
        }
        self.migration.check(&spec, self.version.present_options())?;
        let hold = self.under_way.hold(Operation::Hibernation);
        if spec.size == 0 && hold.is_some_and(|hold| hold.effect == Effect::Refused) {
            return Err(Invalid::HibernationDuringMigration);
        }
        Ok(ResolvedSpec { spec, versions })
    }

    /// Validates a spec, and adds the settings that come from the existing objects.
    fn validate(&self, cluster: &EtcdCluster, wanted: &EtcdClusterSpec) -> Result<ValidSpec, Invalid> {
        let mut spec = validate(cluster, wanted)?;
        spec.names = spec.names.with_peer_service(self.peer_service.as_deref());
        spec.cover(&self.load_balancer);
        Ok(spec)
    }

    /// Whether the cluster has external members, or is about to join some.
    pub(crate) fn is_migrating(&self) -> bool {
        self.migration.in_progress
    }

    /// Whether the change to this version begins a minor upgrade that a backup has to precede.
    pub(crate) fn needs_backup(&self, wanted: Version) -> bool {
        self.version.is_minor_upgrade(wanted) && self.under_way.hold(Operation::UpgradeBackup).is_none()
    }
}

/// The lowest version that a member runs or, without members, the version of the data.
pub(crate) fn running_version(observed: &ObservedCluster, published: &EtcdClusterStatus) -> Option<Version> {
    let versions = observed.pods.iter().filter_map(|pod| reported_version(pod, published));
    versions
        .min()
        .or_else(|| ExistingData::of(observed, published).version.data)
}

/// The predecessors in the birth record or, without one, in the StatefulSet's annotation.
fn predecessors(set: Option<&StatefulSet>, record: Option<&ConfigMap>) -> Vec<HexId> {
    match record.and_then(|record| record.data.as_ref()) {
        Some(data) => BirthRecord::from_data(data).map_or_else(|_| Vec::new(), |record| record.predecessors),
        None => listed(set, PREDECESSORS).flat_map(str::parse).collect(),
    }
}

/// The entries of a StatefulSet's annotation, which are separated by commas.
fn listed<'a>(set: Option<&'a StatefulSet>, annotation: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let noted = set.and_then(|set| set.annotations().get(annotation));
    noted.into_iter().flat_map(|list| list.split_terminator(','))
}

/// Whether there are signs of etcd data in PVCs or in orphaned pods. PVCs that go with an earlier EtcdCluster do not
/// count.
fn holds_data(observed: &ObservedCluster, published: &EtcdClusterStatus, cluster: ClusterIdentity<'_>) -> bool {
    let keeps = observed.cluster.spec.storage.ephemeral.is_none();
    let used = |pvc: &PvcView| (pvc.used_by.is_some() || (pvc.labelled && pvc.bound)) && !pvc.will_be_deleted(cluster);
    let orphaned = |pod: &PodView| pod.orphaned && !pod.terminating;
    published.cluster_id.is_some() || (keeps && observed.pvcs.iter().any(used)) || observed.pods.iter().any(orphaned)
}
