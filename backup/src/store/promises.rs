//! The promises of the continuous schedules in a store.

use muster_api::Reason;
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
        let is_covered = stored.iter().any(|it| it.is_by(own) && it.window >= own.window);
        for promise in unknown.chain(Some(own).filter(|own| !stored.contains(own))) {
            let (path, content) = (path(cluster, promise), CONTENT.into());
            match self.write_again(&path, &content, "cannot record the window").await {
                // Pruning to a shorter window is what frees a full store. The longer one stands until then.
                Err(error) if error.reason == Reason::StoreFull && promise == own && is_covered => return Ok(()),
                written => written?,
            }
        }
        for earlier in stored.iter().filter(|it| it.is_by(own) && *it != own) {
            if let Err(error) = self.objects.delete(&path(cluster, earlier)).await {
                tracing::warn!(%error, "cannot delete the earlier window {earlier}");
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use muster_test_compatibility::{paths, read};

    use super::*;
    use crate::store::tests::open;

    /// A window that went unrecognized would let pruning delete what it promises.
    #[tokio::test]
    async fn a_released_window_is_that_of_its_schedule_and_cluster() {
        for windows in paths("stored/store/prod/db/windows") {
            let store = windows.ancestors().nth(3).unwrap();
            let cluster: serde_json::Value =
                serde_json::from_str(&read(&store.with_file_name("etcdcluster.json"))).unwrap();
            let expected = Promise::new(
                cluster["metadata"]["uid"].as_str(),
                Some("nightly"),
                Duration::from_secs(48 * 3600),
            );
            let store = open(&format!("file://{}", store.display()), None);
            assert_eq!(store.promises("prod/db").await.unwrap(), [expected]);
        }
    }
}
