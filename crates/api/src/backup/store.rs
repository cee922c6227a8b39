//! The place where snapshots are kept, as backups, schedules and restores name it.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules;

/// A store of snapshots: a bucket of an object store, or a volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::one_store())]
#[serde(rename_all = "camelCase")]
pub struct BackupStore {
    /// URL of a bucket, with a prefix if you like: s3://BUCKET/PREFIX for S3 and what
    /// is compatible with it, gs://BUCKET/PREFIX for Google Cloud Storage, or
    /// az://CONTAINER/PREFIX for Azure Blob Storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024), regex(pattern = rules::STORE_URL))]
    pub url: Option<String>,
    /// Name of a PersistentVolumeClaim of this namespace, in place of a URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub claim_name: Option<String>,
    /// Name of a Secret of this namespace with the store's credentials. Each key is
    /// called as the store's own tools call the environment variable, for example
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_ACCOUNT_KEY, or
    /// GOOGLE_SERVICE_ACCOUNT_KEY. The key ca.crt may hold a further certificate
    /// authority of the store, and age-identity the secret keys to decrypt with.
    /// Default: none, for workload identity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
    /// Settings that are not secret, called in the same way, for example AWS_REGION
    /// and AWS_ENDPOINT. Those in the Secret count first.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32))]
    #[x_kube(validation = rules::setting_names())]
    pub settings: BTreeMap<String, String>,
}

/// Snapshots of a schedule that stay in the store; the others are deleted after the next one is complete. A snapshot stays
/// if one of the fields keeps it. Without any field nothing is deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupRetention {
    /// Number of the newest snapshots to keep.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub last: Option<i32>,
    /// Number of hours of which to keep the newest snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub hourly: Option<i32>,
    /// Number of days of which to keep the newest snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub daily: Option<i32>,
    /// Number of weeks of which to keep the newest snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub weekly: Option<i32>,
    /// Number of months of which to keep the newest snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub monthly: Option<i32>,
}

impl BackupStore {
    /// The store as people call it.
    #[must_use]
    pub fn name(&self) -> String {
        match (&self.url, &self.claim_name) {
            (Some(url), _) => url.clone(),
            (None, claim) => format!("volume claim {}", claim.as_deref().unwrap_or_default()),
        }
    }
}
