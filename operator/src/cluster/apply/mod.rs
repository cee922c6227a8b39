//! Writes a cluster's objects to the API server.
//!
//! An [`Applied`] comes only from a [`Prepared`] that was applied or needs no write. The status of a successful
//! reconciliation can be rendered only from an [`Applied`].

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use k8s_openapi::jiff::Timestamp;
use kube::{Api, Client, Resource, ResourceExt};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::gate::SizePermit;
use muster_api::protocol::birth::key;
use muster_api::protocol::workload::{POD_TEMPLATE, PODS_MISSED, SHRINK, SHRINK_GENERATION};
use serde::Serialize;
use serde_json::{Value, json};

use self::dependents::Marks;
use crate::cluster::build::prepared::{Prepared, RecordWrite, SetWrite};
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership::ClusterIdentity;
use crate::k8s::patch::{self, create, merge};
use crate::k8s::template_digest;
use crate::k8s::watch::Kind;

mod adopt;
mod certificates;
mod cleanup;
mod dependents;
pub(crate) mod evict;
pub(crate) mod extend;
mod external_certificates;
mod healing;
mod network_policy;
pub(crate) mod prerequisites;
mod pvcs;
mod restore;
mod rollback;
mod secret_owners;
#[cfg(test)]
mod tests;
mod token_key;
mod upgrade_backup;
mod users;

/// Proof that a cluster's objects are up to date, with the resulting StatefulSet.
#[derive(Debug)]
pub(crate) struct Applied {
    set: StatefulSet,
    written: bool,
}

impl Applied {
    /// Returns `None` if `prepared` needs a write.
    pub(crate) fn unchanged(prepared: Prepared) -> Option<Self> {
        match prepared {
            Prepared {
                dependents: None,
                record: RecordWrite::None,
                set: SetWrite::Keep(set),
                ..
            } => Some(Self {
                set: *set,
                written: false,
            }),
            _ => None,
        }
    }

    /// The StatefulSet as the API server has it.
    pub(crate) fn set(&self) -> &StatefulSet {
        &self.set
    }

    /// Whether applying changed the StatefulSet. An update of only the dependents' fingerprint does not count.
    pub(crate) fn written(&self) -> bool {
        self.written
    }
}

/// The namespace to write to, and the EtcdCluster that the objects belong to.
#[derive(Clone, Copy)]
pub(crate) struct Target<'a> {
    pub(crate) client: &'a Client,
    pub(crate) namespace: &'a str,
    pub(crate) cluster: ClusterIdentity<'a>,
    pub(crate) inherited: &'a InheritedMetadata,
}

impl<'a> Target<'a> {
    pub(crate) fn new(client: &'a Client, cluster: &'a EtcdCluster) -> Self {
        let metadata = &cluster.metadata;
        Self {
            client,
            inherited: &cluster.spec.inherited_metadata,
            namespace: metadata.namespace.as_deref().unwrap_or_default(),
            cluster: ClusterIdentity {
                name: metadata.name.as_deref().unwrap_or_default(),
                uid: metadata.uid.as_deref().unwrap_or_default(),
            },
        }
    }

    /// The API for the namespace's objects of one kind.
    fn api<K: Resource<DynamicType = (), Scope = NamespaceResourceScope>>(&self) -> Api<Lenient<K>> {
        Api::namespaced(self.client.clone(), self.namespace)
    }
}

/// The marks that the StatefulSet does not have yet.
fn missing(set: &StatefulSet, mut marks: Marks) -> Marks {
    marks.retain(|key, value| set.annotations().get(key).map_or("", String::as_str) != value);
    marks
}

/// Annotates the StatefulSet with the marks of the dependents that were just applied.
fn marked(mut set: Box<StatefulSet>, marks: Marks) -> Box<StatefulSet> {
    let marks = missing(&set, marks);
    set.annotations_mut().extend(marks);
    set
}

impl Target<'_> {
    /// Writes the dependents, the birth record, new PVCs and the StatefulSet, in the order in which pods need them.
    ///
    /// # Errors
    /// An existing object belongs to something else, or a request failed.
    pub(crate) async fn apply(&self, prepared: Prepared) -> Result<Applied, ReconcileError> {
        let marks = match &prepared.dependents {
            Some(objects) => self.apply_dependents(objects).await?,
            None => Marks::new(),
        };
        self.write_record(prepared.record).await?;
        self.create_pvcs(prepared.pvcs).await?;
        match prepared.set {
            SetWrite::Keep(set) => Ok(Applied {
                set: match Some(missing(&set, marks)).filter(|marks| !marks.is_empty()) {
                    Some(annotations) => {
                        let version = set.resource_version();
                        let patch = json!({ "metadata": { "resourceVersion": version, "annotations": annotations } });
                        self.annotate_set(&set, patch).await?
                    }
                    None => *set,
                },
                written: false,
            }),
            SetWrite::Apply(wanted) => {
                let read = wanted.resource_version();
                let set = self.apply_set(marked(wanted, marks), prepared.size).await?;
                let written = set.resource_version() != read;
                Ok(Applied { set, written })
            }
            SetWrite::PutBack { owners, mut wanted } => {
                wanted.metadata.resource_version = self.take_over(&wanted, owners).await?;
                Ok(Applied {
                    set: self.apply_set(marked(wanted, marks), prepared.size).await?,
                    written: true,
                })
            }
        }
    }

    /// Makes the operator the field manager of what others wrote into the StatefulSet's spec, so that the next apply
    /// removes those fields. Returns the new resource version.
    async fn take_over(
        &self,
        read: &StatefulSet,
        owners: Vec<ManagedFieldsEntry>,
    ) -> Result<Option<String>, ReconcileError> {
        let name = read.name_any();
        let patch = json!({
            "metadata": { "resourceVersion": read.resource_version(), "managedFields": owners },
            // No manager owns a partition that the API server has defaulted, so no apply removes it, and it forbids OnDelete.
            "spec": { "updateStrategy": { "type": "OnDelete", "rollingUpdate": null } },
        });
        let what = format!("take ownership of the fields of StatefulSet {name}");
        let written: StatefulSet = merge(&self.api(), &name, &patch, &what).await?;
        Ok(written.resource_version())
    }

    /// Applies the StatefulSet, records the digest of the resulting pod template, and withdraws an unwanted shrink. The
    /// shrink needs a separate patch: an apply removes only the operator's own fields, but seats leave no matter who
    /// announced the shrink.
    async fn apply_set(&self, mut wanted: Box<StatefulSet>, size: SizePermit) -> Result<StatefulSet, ReconcileError> {
        wanted.spec.get_or_insert_default().replicas = Some(size.replicas() as i32);
        let set = self.server_side_apply(&*wanted).await?;
        let mut patch = json!({});
        if let Some(note) = template_digest::to_record(&set) {
            // Needs no precondition: the digest describes what was applied, whatever has changed since.
            patch["metadata"]["annotations"][POD_TEMPLATE] = note.into();
        }
        if !wanted.annotations().contains_key(SHRINK) && set.annotations().contains_key(SHRINK) {
            patch["metadata"]["resourceVersion"] = set.resource_version().into();
            patch["metadata"]["annotations"][SHRINK] = Value::Null;
            patch["metadata"]["annotations"][SHRINK_GENERATION] = Value::Null;
        }
        if patch == json!({}) {
            return Ok(set);
        }
        self.annotate_set(&set, patch).await
    }

    /// Annotates the StatefulSet, so that its controller retries creating the missing pods.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn wake_controller(&self, set: &StatefulSet) -> Result<(), ReconcileError> {
        let annotations = json!({ PODS_MISSED: Timestamp::now().to_string() });
        let patch = json!({ "metadata": { "annotations": annotations } });
        self.annotate_set(set, patch).await.map(drop)
    }

    async fn annotate_set(&self, set: &StatefulSet, patch: Value) -> Result<StatefulSet, ReconcileError> {
        let name = set.name_any();
        merge(&self.api(), &name, &patch, &format!("annotate StatefulSet {name}")).await
    }

    async fn write_record(&self, write: RecordWrite) -> Result<(), ReconcileError> {
        match write {
            RecordWrite::None => Ok(()),
            RecordWrite::Create(record) => {
                let what = format!("create ConfigMap {}", record.name_any());
                create(&self.api(), record, &what).await
            }
            RecordWrite::Claim {
                read,
                inherited,
                wanted,
                notes,
            } => {
                let owners = wanted.owner_references();
                let mut patch = json!({
                    "metadata": { "resourceVersion": read, "ownerReferences": owners, "labels": wanted.labels() },
                    "data": { key::OWNER: self.cluster.uid },
                });
                self.inherited.replace(&inherited, &mut patch["metadata"]);
                for (key, value) in notes {
                    patch["data"][key] = value.into();
                }
                let what = format!("adopt ConfigMap {}", wanted.name_any());
                self.patch_record(&wanted.name_any(), patch, &what).await
            }
            RecordWrite::Note { read, name, notes } => {
                let patch = json!({
                    "metadata": { "resourceVersion": read },
                    "data": notes,
                });
                let what = format!("record the data's requirements in ConfigMap {name}");
                self.patch_record(&name, patch, &what).await
            }
        }
    }

    async fn patch_record(&self, name: &str, patch: Value, what: &str) -> Result<(), ReconcileError> {
        merge(&self.api::<ConfigMap>(), name, &patch, what).await.map(drop)
    }

    async fn server_side_apply<K>(&self, object: &K) -> Result<K, ReconcileError>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Kind + Serialize,
    {
        let what = format!("apply {} {}", K::kind(&()), object.name_any());
        patch::apply(&self.api(), object, &what).await
    }
}
