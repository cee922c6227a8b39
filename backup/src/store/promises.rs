//! The promises of the continuous schedules in a store. Older releases take their files for another tool's.

use object_store::path::Path;
use object_store::{ObjectStore as _, ObjectStoreExt as _};

use super::{SnapshotStore, refusal};
use crate::catalog::Promise;
use crate::error::BackupError;

/// Nothing reads the content, but some stores reject an empty object.
const CONTENT: &[u8] = b"{}\n";

fn folder(cluster: &str) -> Path {
    Path::from(format!("{cluster}/windows"))
}

fn path(cluster: &str, promise: &Promise) -> Path {
    Path::from(format!("{}/{promise}", folder(cluster)))
}

impl SnapshotStore {
    pub(super) async fn promises(&self, cluster: &str) -> Result<Vec<Promise>, BackupError> {
        let listed = self.objects.list_with_delimiter(Some(&folder(cluster))).await;
        let mut files = listed.map_err(refusal("cannot list the schedules' windows"))?.objects;
        files.sort_by(|one, other| one.location.cmp(&other.location));
        Ok(files
            .iter()
            .filter_map(|it| Promise::parse(it.location.filename()?))
            .collect())
    }

    /// Records an archiver's `own` promise in place of its earlier ones, and those of the `others` that have recorded none.
    ///
    /// # Errors
    /// The store refuses. A refused deletion is only logged: it makes others keep more.
    pub(crate) async fn promise(&self, cluster: &str, own: &Promise, others: &[Promise]) -> Result<(), BackupError> {
        let stored = self.promises(cluster).await?;
        let unknown = others.iter().filter(|other| !stored.iter().any(|it| it.is_by(other)));
        for promise in unknown.chain(Some(own).filter(|own| !stored.contains(own))) {
            self.write_again(&path(cluster, promise), &CONTENT.into(), "cannot record the window")
                .await?;
        }
        for earlier in stored.iter().filter(|it| it.is_by(own) && *it != own) {
            if let Err(error) = self.objects.delete(&path(cluster, earlier)).await {
                tracing::warn!(%error, "cannot delete the earlier window {earlier}");
            }
        }
        Ok(())
    }
}
