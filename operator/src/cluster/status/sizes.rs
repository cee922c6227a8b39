//! The warnings about sizes in the spec that work, but not as their author expects.

use muster_api::values::flags::limits::QUOTA;
use muster_api::{Reason, quantity};

use crate::cluster::spec::ValidSpec;
use crate::k8s::conditions::{Finding, QUOTA_EXCEEDS_VOLUME, SUSPECT_QUANTITY};

/// Bytes that a volume needs besides the database: etcd keeps five WAL files of 64 MB, writes one and preallocates one.
const BESIDE_DATABASE: u64 = 512 << 20;
/// The most quantities that one message names.
const MOST_NAMED: usize = 5;

/// The `QuotaExceedsVolume` condition, if a database at its quota does not fit on a volume.
pub(super) fn quota(spec: &ValidSpec) -> Option<Finding> {
    let (field, size) = match &spec.pvc {
        Some(pvc) => ("spec.storage.size", &pvc.size),
        None => (
            "spec.storage.ephemeral.sizeLimit",
            spec.pods.ephemeral.as_ref()?.size_limit.as_ref()?,
        ),
    };
    // An emptyDir of size 0 has no limit, and a negative quota is a deliberate choice.
    let bytes = quantity(size).filter(|bytes| *bytes > 0.0)? as u64;
    let quota = QUOTA.of(&spec.pods.options);
    let needed = quota.checked_add(BESIDE_DATABASE).filter(|needed| bytes < *needed)?;
    let lower = match bytes.saturating_sub(BESIDE_DATABASE) {
        ..0x10_0000 => String::new(),
        room => format!(", or set spec.storage.quota to {}Mi or less", room >> 20),
    };
    let message = format!(
        "{field} is {size} ({bytes} bytes), too small for etcd's space quota of {quota} bytes and its WAL: the disk \
         would fill before the quota protects it. Raise it to at least {}Gi{lower}.",
        needed.div_ceil(1 << 30)
    );
    Some(Finding::new(
        QUOTA_EXCEEDS_VOLUME,
        true,
        Reason::QuotaExceedsVolume,
        message,
    ))
}

/// The `SuspectQuantity` condition, if the spec has such quantities.
pub(super) fn suspect(spec: &ValidSpec) -> Option<Finding> {
    let named = spec.suspect_quantities.iter().take(MOST_NAMED);
    let named: Vec<String> = named.map(|message| format!("{message}.")).collect();
    (!named.is_empty()).then(|| Finding::new(SUSPECT_QUANTITY, true, Reason::SuspectQuantity, named.join(" ")))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::desired::tests::desired;

    fn valid(spec: Value) -> ValidSpec {
        desired("db", &serde_json::from_value(spec).unwrap()).unwrap().spec
    }

    fn warned(storage: Value, bytes: i64) -> Option<String> {
        let options = [format!("--quota-backend-bytes={bytes}")];
        quota(&valid(json!({ "size": 3, "storage": storage, "etcdOptions": options }))).map(|found| found.message)
    }

    #[test]
    fn a_volume_has_to_hold_the_quota_and_the_wal() {
        let small = warned(json!({ "size": "1Gi" }), 0).unwrap();
        assert!(
            small.contains("at least 3Gi, or set spec.storage.quota to 512Mi"),
            "{small}"
        );
        assert!(warned(json!({}), 8 << 30).unwrap().contains("at least 9Gi"));
        assert!(warned(json!({ "ephemeral": { "sizeLimit": "2Gi" } }), 0).is_some());
        assert_eq!(warned(json!({ "size": "1Gi" }), 512 << 20), None);
        assert_eq!(warned(json!({ "size": "1Gi" }), -1), None);
        assert_eq!(warned(json!({ "ephemeral": {} }), 0), None);
    }

    #[test]
    fn no_sample_is_warned_about() {
        let samples = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/samples")).unwrap();
        let texts = samples.map(|sample| std::fs::read_to_string(sample.unwrap().path()).unwrap());
        let objects = texts.flat_map(|text| serde_saphyr::from_multiple::<Value>(&text).unwrap());
        let clusters: Vec<Value> = objects.filter(|object| object["kind"] == "EtcdCluster").collect();
        assert!(!clusters.is_empty());
        for cluster in clusters {
            let spec = valid(cluster["spec"].clone());
            assert_eq!((quota(&spec), suspect(&spec)), (None, None), "{cluster}");
        }
    }

    #[test]
    fn a_stored_request_with_which_pods_run_is_only_warned_about() {
        let spec = valid(json!({ "size": 3, "resources": { "requests": { "memory": "512m" } } }));
        let message = suspect(&spec).unwrap().message;
        assert!(message.starts_with("spec.resources.requests.memory") && message.ends_with("512Mi."));
    }
}
