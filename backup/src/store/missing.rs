//! Distinguishes a missing object from other read errors.

use muster_api::Reason;
use object_store::path::Path;
use object_store::{Error, ObjectStore as _};

use super::refusal::offline;
use super::{SnapshotStore, refusal};
use crate::error::BackupError;

/// The error codes for a missing bucket, as opposed to a missing object.
const NO_BUCKET: [&str; 2] = ["NoSuchBucket", "ContainerNotFound"];
/// The most clusters that an error names.
const MOST_NAMED: usize = 10;
const DELETE_MARKERS: &str = "In a versioned bucket, which includes one with Object Lock, a delete marker may hide a snapshot: see \"Undelete a snapshot\" in docs/guides/backup-stores.md";

impl SnapshotStore {
    /// The answer to a request for `path`; none if there is no such object.
    ///
    /// # Errors
    /// The store refuses, and does not show that the object is missing.
    pub(super) async fn found<T>(
        &self,
        path: &Path,
        answer: object_store::Result<T>,
    ) -> Result<Option<T>, BackupError> {
        match answer {
            Ok(found) => Ok(Some(found)),
            Err(error @ Error::NotFound { .. }) if !NO_BUCKET.iter().any(|it| error.to_string().contains(it)) => {
                Ok(None)
            }
            // Ceph answers 403 for a missing key if only a prefix may be listed.
            Err(error @ Error::PermissionDenied { .. })
                if offline(&error).is_none() && self.is_unlisted(path).await? =>
            {
                Ok(None)
            }
            Err(error) => Err(refusal("cannot read from the store")(error)),
        }
    }

    async fn is_unlisted(&self, path: &Path) -> Result<bool, BackupError> {
        let folder: Path = path.parts().take(path.parts().count().saturating_sub(1)).collect();
        let listed = self.objects.list_with_delimiter(Some(&folder)).await;
        let listed = listed.map_err(refusal("cannot read from the store or list it"))?;
        Ok(listed.objects.iter().all(|object| object.location != *path))
    }

    /// A sentence for an error about a cluster without a folder, which names some that have one. It is empty if the cluster
    /// has a folder, or if no other can be listed.
    pub(crate) async fn other_clusters(&self, cluster: &str) -> String {
        let folders = async |of: Option<&Path>| {
            let listed = self.objects.list_with_delimiter(of).await;
            listed.map(|it| it.common_prefixes).unwrap_or_default()
        };
        let mut namespaces = folders(None).await;
        namespaces.sort_by_key(|namespace| !Path::from(cluster).prefix_matches(namespace));
        let mut others = vec![];
        for namespace in namespaces.iter().take(MOST_NAMED) {
            others.extend(folders(Some(namespace)).await.iter().map(Path::to_string));
        }
        if others.is_empty() || others.iter().any(|other| other == cluster) {
            return String::new();
        }
        others.truncate(MOST_NAMED);
        format!(". The name may be wrong: the store has {}", others.join(", "))
    }

    /// The error for a missing snapshot. For a bucket it mentions delete markers, which a listing does not show.
    pub(crate) fn missing(&self, what: impl std::fmt::Display) -> BackupError {
        match self.folder {
            Some(_) => BackupError::new(Reason::BackupMissing, what.to_string()),
            None => BackupError::new(Reason::BackupMissing, format!("{what}. {DELETE_MARKERS}")),
        }
    }
}
