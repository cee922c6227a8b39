//! Validates the quantities of a spec.

use muster_api::crd::bad_quantities::{self, FEWEST_BYTES};
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::quantity;
use muster_api::values::flags::limits::QUOTA;

use super::Invalid;

/// `spec.etcdOptions`, with the flag for `spec.storage.quota`.
///
/// # Errors
/// Both set the quota, or it is not a usable size.
pub(super) fn etcd_options(spec: &EtcdClusterSpec) -> Result<Vec<String>, Invalid> {
    let mut options = spec.etcd_options.clone();
    let Some(quota) = &spec.storage.quota else {
        return Ok(options);
    };
    if options.iter().any(|option| option.starts_with(QUOTA.flag)) {
        return Err(Invalid::TwoQuotas);
    }
    let usable = f64::from(FEWEST_BYTES)..i64::MAX as f64;
    let bytes = quantity(quota).filter(|bytes| usable.contains(bytes)).ok_or_else(|| {
        Invalid::Quantity(format!(
            "spec.storage.quota {quota:?} is not a size from 1M to 7Ei: write, for example, 4Gi"
        ))
    })?;
    options.push(format!("{}={}", QUOTA.flag, bytes as u64));
    Ok(options)
}

/// The messages about quantities that work, but probably not as meant.
///
/// # Errors
/// No pod can run with a quantity.
pub(super) fn check(cluster: &EtcdCluster, spec: &EtcdClusterSpec) -> Result<Vec<String>, Invalid> {
    let mut found = bad_quantities::check("spec", &serde_json::to_value(spec).unwrap_or_default());
    // The Job of a restore is not needed once the cluster exists.
    let exists = cluster.status.iter().any(|status| status.cluster_id.is_some());
    found.retain(|bad| !(exists && bad.message.starts_with("spec.bootstrap.")));
    match found.iter().find(|bad| bad.fatal) {
        Some(bad) => Err(Invalid::Quantity(bad.message.clone())),
        None => Ok(found.into_iter().map(|bad| bad.message).collect()),
    }
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;
    use muster_api::crd::status::EtcdClusterStatus;
    use serde_json::{Value, json};

    use crate::cluster::spec::validate;

    use super::*;

    fn cluster(spec: Value) -> EtcdCluster {
        EtcdCluster::new("db", serde_json::from_value(spec).unwrap())
    }

    #[test]
    fn a_stored_quantity_with_which_no_pod_runs_is_named() {
        let cluster = cluster(json!({ "size": 3, "agent": { "resources": { "limits": { "memory": 512 } } } }));
        assert_eq!(
            validate(&cluster, &cluster.spec).unwrap_err().to_string(),
            r#"the field spec.agent.resources.limits.memory "512" is a number of bytes: write, for example, 512Mi"#
        );
    }

    #[test]
    fn the_quota_becomes_etcds_flag_unless_it_is_unusable_or_set_twice() {
        let options = |quota: &str, options: &[&str]| {
            let cluster = cluster(json!({ "size": 3, "storage": { "quota": quota }, "etcdOptions": options }));
            let valid = validate(&cluster, &cluster.spec);
            valid.map_or_else(|invalid| invalid.to_string(), |spec| spec.pods.options.join(" "))
        };
        assert_eq!(
            options("1.5Gi", &["--pre-vote"]),
            "--pre-vote --quota-backend-bytes=1610612736"
        );
        assert!(options("4Gi", &["--quota-backend-bytes=1"]).contains("not both"));
        for quota in ["4", "512m", "0", "-1Gi", "4GB", "9Ei"] {
            assert!(options(quota, &[]).contains("spec.storage.quota"), "{quota}");
        }
    }

    #[test]
    fn the_job_of_a_finished_restore_stalls_nothing() {
        let restore = json!({ "backupName": "b", "job": { "resources": { "limits": { "memory": "1GB" } } } });
        let mut cluster = cluster(json!({ "size": 3, "bootstrap": { "restore": restore } }));
        assert!(check(&cluster, &cluster.spec).is_err());
        cluster.status = Some(EtcdClusterStatus {
            cluster_id: Some(HexId(7)),
            ..EtcdClusterStatus::default()
        });
        assert_eq!(check(&cluster, &cluster.spec), Ok(Vec::new()));
    }
}
