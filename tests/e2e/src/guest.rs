//! Running from a pod in somebody else's cluster: `make e2e CONTEXT=NAME`.
//!
//! `hack/guest/e2e.sh` creates and deletes the namespaces. The pod has permissions only in those, no work tree and no faults.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

/// The label of what a guest creates, as in `hack/context.sh`.
const LABEL: &str = "muster.test/guest";

/// What the host cluster requires of the scenarios' objects.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct Guest {
    /// The StorageClass of all volumes, if not the default one.
    #[arg(long, requires = "guest")]
    storage_class: Option<String>,
    /// The Secret in each namespace with which the nodes pull Muster's images.
    #[arg(long, requires = "guest")]
    pull_secret: Option<String>,
}

impl Guest {
    /// Adds the label and the host's settings to a scenario's object.
    pub(crate) fn adapt(&self, object: &mut Value) {
        object["metadata"]["labels"][LABEL] = json!("e2e");
        let is_cluster = object["kind"] == "EtcdCluster";
        if is_cluster && let Some(name) = &self.pull_secret {
            object["spec"]["imagePullSecrets"] = json!([{ "name": name }]);
        }
        let Some(class) = &self.storage_class else { return };
        if is_cluster {
            object["spec"]["storage"]["storageClassName"] = json!(class);
        } else if object["kind"] == "PersistentVolumeClaim" {
            object["spec"]["storageClassName"] = json!(class);
        }
    }
}

/// Copies a folder of evidence into the pod's log, from which `hack/guest/e2e.sh` writes the files again.
pub(crate) fn print_evidence(folder: &Path) -> Result<()> {
    let scenario = folder.file_name().context("a folder without a name")?.display();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        for line in fs::read_to_string(entry.path())?.lines() {
            println!("evidence\t{scenario}/{}\t{line}", entry.file_name().display());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clusters_and_pvcs_get_the_settings_of_the_host_and_every_object_gets_the_label() {
        let guest = Guest {
            storage_class: Some("fast".into()),
            pull_secret: Some("registry".into()),
        };
        let spec = |guest: &Guest, kind: &str| {
            let mut object = json!({ "kind": kind });
            guest.adapt(&mut object);
            assert_eq!(object["metadata"]["labels"][LABEL], "e2e");
            object["spec"].take()
        };
        let volume = json!({ "storageClassName": "fast" });
        assert_eq!(
            spec(&guest, "EtcdCluster"),
            json!({ "storage": volume, "imagePullSecrets": [{ "name": "registry" }] })
        );
        assert_eq!(spec(&guest, "PersistentVolumeClaim"), volume);
        assert_eq!(spec(&guest, "EtcdBackup"), Value::Null);
        assert_eq!(spec(&Guest::default(), "EtcdCluster"), Value::Null);
    }
}
