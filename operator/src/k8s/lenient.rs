//! Lenient decoding of objects that others can write: a field that does not fit its Rust type is dropped.
//!
//! Decoding a list or a watch fails at the first object that cannot be decoded. A single timestamp in the last hours of
//! the year 9999, which the API server accepts, would otherwise hide every other object of that kind from the operator.

use std::borrow::Cow;
use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use kube::runtime::watcher::Event;
use serde::de::{DeserializeOwned, Deserializer, Error as _};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use serde_path_to_error::{Path, Segment};

/// An object that is deserialized without the fields that cannot be decoded.
#[derive(Debug, Clone, Serialize)]
#[serde(transparent)]
pub(crate) struct Lenient<K>(pub(crate) K);

impl<K> Lenient<K> {
    pub(crate) fn into_inner(self) -> K {
        self.0
    }
}

/// Unwraps the object in a watch event.
pub(crate) fn event<K>(event: Event<Lenient<K>>) -> Event<K> {
    mapped(event, Lenient::into_inner)
}

/// Converts the object in a watch event.
pub(crate) fn mapped<A, B>(event: Event<A>, change: impl Fn(A) -> B) -> Event<B> {
    match event {
        Event::Init => Event::Init,
        Event::InitApply(object) => Event::InitApply(change(object)),
        Event::InitDone => Event::InitDone,
        Event::Apply(object) => Event::Apply(change(object)),
        Event::Delete(object) => Event::Delete(change(object)),
    }
}

impl<'de, K: DeserializeOwned> Deserialize<'de> for Lenient<K> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Box::<RawValue>::deserialize(deserializer)?;
        match read(text.get()) {
            Ok(object) => Ok(Self(object)),
            Err(error) => Err(D::Error::custom(error)),
        }
    }
}

fn read<K: DeserializeOwned>(text: &str) -> Result<K, Box<dyn std::error::Error>> {
    // Fast path: nearly every object decodes as it is.
    if let Ok(object) = serde_json::from_str(text) {
        return Ok(object);
    }
    let mut stored: Value = match serde_json::from_str(text) {
        Ok(stored) => stored,
        // Only `managedFields` can be nested deeper than the parser's recursion limit.
        Err(_) => serde_json::from_str(&without_managed_fields(text)?)?,
    };
    // There can be any number of `managedFields` timestamps, so remove them all in one pass.
    remove_times(&mut stored);
    loop {
        let error = match serde_path_to_error::deserialize(&stored) {
            Ok(object) => return Ok(object),
            Err(error) => error,
        };
        if !remove(&mut stored, error.path()) {
            return Err(error.into());
        }
    }
}

/// Removes `metadata.managedFields` from the JSON text without decoding that field.
fn without_managed_fields(text: &str) -> serde_json::Result<String> {
    type Fields = BTreeMap<String, Box<RawValue>>;
    let mut parts: Fields = serde_json::from_str(text)?;
    if let Some(metadata) = parts.get_mut("metadata") {
        let mut fields: Fields = serde_json::from_str(metadata.get())?;
        fields.remove("managedFields");
        *metadata = serde_json::value::to_raw_value(&fields)?;
    }
    serde_json::to_string(&parts)
}

fn remove_times(stored: &mut Value) {
    let owners = stored.pointer_mut("/metadata/managedFields");
    for owner in owners.and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(owner) = owner.as_object_mut() {
            owner.remove("time");
        }
    }
}

/// Removes the second-level field that contains `path`, such as `spec.template` for `spec.template.metadata`. An object
/// has few such fields however large it is, which bounds the retries. Returns false if there is nothing to remove.
fn remove(stored: &mut Value, path: &Path) -> bool {
    let mut keys = path.iter().map_while(|segment| match segment {
        Segment::Map { key } => Some(key),
        _ => None,
    });
    let (Some(part), field) = (keys.next(), keys.next()) else {
        return false;
    };
    let Some(parts) = stored.as_object_mut() else {
        return false;
    };
    let fields = parts.get_mut(part).and_then(Value::as_object_mut);
    match (fields, field) {
        (Some(fields), Some(field)) => fields.remove(field).is_some(),
        _ => parts.remove(part).is_some(),
    }
}

impl<K: Resource> Resource for Lenient<K> {
    type DynamicType = K::DynamicType;
    type Scope = K::Scope;

    fn kind(of: &Self::DynamicType) -> Cow<'_, str> {
        K::kind(of)
    }

    fn group(of: &Self::DynamicType) -> Cow<'_, str> {
        K::group(of)
    }

    fn version(of: &Self::DynamicType) -> Cow<'_, str> {
        K::version(of)
    }

    fn plural(of: &Self::DynamicType) -> Cow<'_, str> {
        K::plural(of)
    }

    fn metadata_api() -> bool {
        K::metadata_api()
    }

    fn meta(&self) -> &ObjectMeta {
        self.0.meta()
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.0.meta_mut()
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::apps::v1::StatefulSet;
    use k8s_openapi::api::core::v1::{ConfigMap, Pod};
    use kube::api::{DynamicObject, ObjectList, PartialObjectMeta, WatchEvent};
    use serde_json::json;

    use super::*;

    /// A timestamp that the API server accepts but `Timestamp` cannot represent.
    const LAST: &str = "9999-12-31T23:59:59Z";

    fn metadata() -> Value {
        let owner = json!({ "manager": "m", "operation": "Update", "time": LAST, "fieldsV1": { "f:spec": {} } });
        json!({ "name": "db", "namespace": "ns", "uid": "u", "labels": { "a": "b" }, "managedFields": [owner] })
    }

    fn read<K: DeserializeOwned>(stored: Value) -> K {
        assert!(
            serde_json::from_value::<K>(stored.clone()).is_err(),
            "it can be read as it is"
        );
        serde_json::from_value::<Lenient<K>>(stored).unwrap().0
    }

    #[test]
    fn a_time_that_no_type_holds_costs_nothing_but_itself() {
        let stored = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "metadata": metadata(), "spec": { "size": 3 },
        });
        let cluster: DynamicObject = read(stored);
        assert_eq!(cluster.data["spec"]["size"], 3);
        let owners = cluster.metadata.managed_fields.unwrap();
        assert_eq!(
            (owners[0].manager.as_deref(), owners[0].time.as_ref()),
            (Some("m"), None)
        );

        let record: ConfigMap = read(json!({ "metadata": metadata(), "data": { "phase": "formed" } }));
        assert_eq!(record.data.unwrap()["phase"], "formed");
        let pvc: PartialObjectMeta<ConfigMap> = read(json!({ "metadata": metadata() }));
        assert_eq!(pvc.metadata.uid.as_deref(), Some("u"));
    }

    #[test]
    fn a_field_that_cannot_be_read_is_left_out_and_the_rest_is_there() {
        let template = json!({ "metadata": { "creationTimestamp": LAST }, "spec": { "containers": [] } });
        let set: StatefulSet = read(json!({
            "metadata": metadata(), "spec": { "replicas": 3, "template": template, "selector": {}, "serviceName": "s" },
            "status": { "replicas": 3 },
        }));
        let spec = set.spec.unwrap();
        assert_eq!((spec.replicas, spec.template.spec), (Some(3), None));
        assert_eq!(set.status.unwrap().replicas, 3);
        let conditions = json!([{ "type": "Ready", "status": "True", "lastTransitionTime": LAST }]);
        let pod: Pod = read(json!({ "metadata": metadata(), "status": { "conditions": conditions, "podIP": "::1" } }));
        assert_eq!(pod.status.unwrap().pod_ip.as_deref(), Some("::1"));
    }

    #[test]
    fn owners_of_fields_that_are_nested_without_end_are_left_out() {
        let fields = format!("{}{{}}{}", r#"{"f:x":"#.repeat(5_000), "}".repeat(5_000));
        let metadata = format!(r#"{{"name":"db","managedFields":[{{"manager":"m","fieldsV1":{fields}}}]}}"#);
        let list = format!(r#"{{"metadata":{{}},"items":[{{"metadata":{metadata},"spec":{{"size":3}}}}]}}"#);
        let list: ObjectList<Lenient<DynamicObject>> = serde_json::from_str(&list).unwrap();
        assert_eq!(list.items[0].0.data["spec"]["size"], 3);
        let event = format!(r#"{{"type":"ADDED","object":{{"metadata":{metadata},"spec":{{"size":3}}}}}}"#);
        let event: WatchEvent<Lenient<DynamicObject>> = serde_json::from_str(&event).unwrap();
        assert!(matches!(event, WatchEvent::Added(object) if object.0.metadata.name.as_deref() == Some("db")));
    }

    #[test]
    fn only_the_metadata_is_asked_for_where_nothing_else_is_read() {
        assert!(Lenient::<PartialObjectMeta<Pod>>::metadata_api());
        assert!(!Lenient::<Pod>::metadata_api());
    }

    #[test]
    fn one_object_does_not_end_a_list() {
        let list = json!({
            "apiVersion": "v1", "kind": "PodList", "metadata": {},
            "items": [{ "metadata": { "name": "a" } }, { "metadata": metadata() }],
        });
        let list: ObjectList<Lenient<Pod>> = serde_json::from_value(list).unwrap();
        assert_eq!(list.items.len(), 2);
        assert!(serde_json::from_value::<Lenient<Pod>>(json!("?")).is_err());
    }
}
