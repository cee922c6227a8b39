//! The definitions of EtcdCluster, EtcdBackup and EtcdBackupSchedule.

use std::collections::BTreeMap;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceDefinition, JSON, JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};
use kube::CustomResourceExt;
use muster_api::EtcdCluster;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use serde_json::json;

use super::{manifest, typed, yaml};

/// The largest number below 2^63 that a bound, which is a floating-point number, can hold exactly.
const INT64_MAX: f64 = 9_223_372_036_854_774_784.0;

const COMMENT: &str = "\
Generated. The EtcdCluster, EtcdBackup and EtcdBackupSchedule CRDs. Deleting a CRD deletes all objects of its kind
in all namespaces. Snapshots in backup stores are not deleted.";

pub(super) fn text() -> anyhow::Result<String> {
    let definitions = definitions().iter().map(yaml).collect::<anyhow::Result<_>>()?;
    Ok(manifest(COMMENT, definitions))
}

/// All definitions.
pub(crate) fn definitions() -> [CustomResourceDefinition; 3] {
    [
        definition(),
        bounded(EtcdBackup::crd()),
        unobserved(bounded(EtcdBackupSchedule::crd())),
    ]
}

/// The definition of EtcdCluster.
fn definition() -> CustomResourceDefinition {
    unobserved(bounded(EtcdCluster::crd()))
}

/// A definition whose objects have `status.observedGeneration: -1` until the operator writes their status. kstatus takes
/// an object without a status for ready, so Flux would not wait for a new one. The rules of [`typed`] need the status too.
///
/// EtcdBackups get none: their spec never changes, and a missing status is the sign of a restored object.
fn unobserved(mut definition: CustomResourceDefinition) -> CustomResourceDefinition {
    for status in schemas(&mut definition).filter_map(|schema| schema.properties.as_mut()?.get_mut("status")) {
        status.default = Some(JSON(json!({ "observedGeneration": -1 })));
    }
    definition
}

/// A definition with bounds for all numbers, and with the rules of [`typed`].
///
/// The API server takes the format of a number for a comment: without bounds it stores numbers that neither our types
/// nor Kubernetes' own can hold.
fn bounded(mut definition: CustomResourceDefinition) -> CustomResourceDefinition {
    for schema in schemas(&mut definition) {
        bound(schema);
        shorten(schema);
        typed::add_rules(schema);
    }
    definition
}

fn schemas(definition: &mut CustomResourceDefinition) -> impl Iterator<Item = &mut JSONSchemaProps> {
    let versions = definition.spec.versions.iter_mut();
    versions.filter_map(|version| version.schema.as_mut()?.open_api_v3_schema.as_mut())
}

/// Fields whose type is Kubernetes' own: `kubectl explain pod.spec` describes what is in them.
pub(super) const OF_KUBERNETES: &[&str] = &[
    "affinity",
    "conditions",
    "containerSecurityContext",
    "containers",
    "dnsConfig",
    "hostAliases",
    "imagePullSecrets",
    "initContainers",
    "resources",
    "securityContext",
    "tolerations",
    "topologySpreadConstraints",
    "volumes",
];

/// Takes the descriptions out of Kubernetes' own types: they are nine tenths of the text, and in every Kubernetes already.
fn shorten(schema: &mut JSONSchemaProps) {
    for (name, field) in schema.properties.iter_mut().flatten() {
        if OF_KUBERNETES.contains(&name.as_str()) {
            inner(field).for_each(silence);
        } else {
            shorten(field);
        }
    }
    if let Some(JSONSchemaPropsOrArray::Schema(entry)) = &mut schema.items {
        shorten(entry);
    }
}

fn silence(schema: &mut JSONSchemaProps) {
    schema.description = None;
    inner(schema).for_each(silence);
}

/// The schemas directly below one.
fn inner(schema: &mut JSONSchemaProps) -> impl Iterator<Item = &mut JSONSchemaProps> {
    let fields = schema.properties.iter_mut().flatten().map(|(_, field)| field);
    let items = match &mut schema.items {
        Some(JSONSchemaPropsOrArray::Schema(entry)) => Some(&mut **entry),
        _ => None,
    };
    let values = match &mut schema.additional_properties {
        Some(JSONSchemaPropsOrBool::Schema(values)) => Some(&mut **values),
        _ => None,
    };
    fields.chain(items).chain(values)
}

/// The fields of an EtcdCluster's spec.
pub(super) fn spec_fields() -> Vec<String> {
    let versions = definition().spec.versions.into_iter();
    let schemas = versions.filter_map(|version| version.schema?.open_api_v3_schema);
    let specs = schemas.filter_map(|schema| schema.properties?.remove("spec")?.properties);
    specs.flat_map(BTreeMap::into_keys).collect()
}

fn bound(schema: &mut JSONSchemaProps) {
    let (minimum, maximum) = match schema.format.as_deref() {
        Some("int32") => (f64::from(i32::MIN), f64::from(i32::MAX)),
        Some("int64") => (-INT64_MAX, INT64_MAX),
        _ => (f64::NEG_INFINITY, f64::INFINITY),
    };
    if minimum.is_finite() {
        schema.minimum.get_or_insert(minimum);
        schema.maximum.get_or_insert(maximum);
    }
    inner(schema).for_each(bound);
}
