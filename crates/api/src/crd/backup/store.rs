//! The snapshot store, as backups, schedules and restores specify it.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules;

/// The key of a store's Secret that holds the age private keys.
pub const AGE_IDENTITY: &str = "age-identity";

/// Where snapshots are stored: an object storage bucket or a PVC.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::one_store())]
#[serde(rename_all = "camelCase")]
pub struct BackupStore {
    /// URL of a bucket, with an optional prefix: s3://BUCKET/PREFIX for S3 and
    /// S3-compatible storage, gs://BUCKET/PREFIX for Google Cloud Storage, or
    /// az://CONTAINER/PREFIX for Azure Blob Storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024), regex(pattern = rules::STORE_URL))]
    pub url: Option<String>,
    /// Name of a PVC in the same namespace, used instead of url.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub claim_name: Option<String>,
    /// Name of a Secret in the same namespace with the store's credentials, each named
    /// after the provider's environment variable, such as AWS_ACCESS_KEY_ID. The optional
    /// key ca.crt holds an additional CA certificate for the store. A restore's temporary
    /// copy has the private keys in age-identity. Default: none, for workload identity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
    /// Non-secret settings, named after the provider's environment variables, for
    /// example AWS_REGION, AWS_ENDPOINT and HTTPS_PROXY. Values in the Secret take
    /// precedence. See docs/guides/backup-stores.md.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32))]
    #[x_kube(validation = rules::setting_names())]
    pub settings: BTreeMap<String, String>,
}

/// Which of a schedule's snapshots to keep. A snapshot is kept if any of the fields
/// selects it, and the others are deleted after the next successful backup. If no
/// field is set, nothing is deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupRetention {
    /// Number of most recent snapshots to keep.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub last: Option<i32>,
    /// Number of hourly snapshots to keep: the latest one from each hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub hourly: Option<i32>,
    /// Number of daily snapshots to keep: the latest one from each day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub daily: Option<i32>,
    /// Number of weekly snapshots to keep: the latest one from each week.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub weekly: Option<i32>,
    /// Number of monthly snapshots to keep: the latest one from each month.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub monthly: Option<i32>,
}

impl BackupStore {
    /// A human-readable name of the store.
    #[must_use]
    pub fn name(&self) -> String {
        match (&self.url, &self.claim_name) {
            (Some(url), _) => url.clone(),
            (None, claim) => format!("volume claim {}", claim.as_deref().unwrap_or_default()),
        }
    }
}
