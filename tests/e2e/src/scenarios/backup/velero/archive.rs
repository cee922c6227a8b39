//! The copy of a namespace and its volumes that a tool such as Velero keeps.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::namespace;

/// The kinds in the order in which Velero restores them. It leaves out Jobs that have finished, and their pods.
const KINDS: &str = "persistentvolumeclaims,serviceaccounts,secrets,configmaps,pods,services,controllerrevisions,cronjobs,\
    endpointslices,etcdbackups,etcdbackupschedules,etcdclusters,networkpolicies,poddisruptionbudgets,rolebindings,roles,statefulsets";

/// The objects of a namespace, and the PVs of its PVCs with the folders that hold their copies.
#[derive(Clone)]
pub(super) struct Archive {
    objects: Vec<Value>,
    volumes: Vec<(Value, PathBuf)>,
}

impl Archive {
    /// Saves the scenario's namespace while its pods run.
    pub(super) async fn of(cx: &Ctx) -> Result<Self> {
        cx.step("the namespace is saved");
        let listed = cx.kubectl.get(KINDS).await?.context("no objects")?;
        let objects = listed["items"].as_array().into_iter().flatten();
        let objects: Vec<_> = objects.filter(|object| is_saved(object)).cloned().collect();
        let mut volumes = Vec::new();
        for claim in objects
            .iter()
            .filter(|object| object["kind"] == "PersistentVolumeClaim")
        {
            let name = claim["metadata"]["name"].as_str().unwrap_or_default();
            let volume = cx.kubectl.volume_of(name).await?;
            let path = volume["spec"]["local"]["path"].as_str().context("no local volume")?;
            let saved = copy(cx, path.into()).await?;
            volumes.push((volume, saved));
        }
        Ok(Self { objects, volumes })
    }

    /// The same archive, in which the object with this kind and name has the entries of `patch` in its top-level fields.
    pub(super) fn patched(&self, (kind, name): (&str, &str), patch: &Value) -> Self {
        let mut archive = self.clone();
        let objects = archive.objects.iter_mut();
        for object in objects.filter(|object| object["kind"] == kind && object["metadata"]["name"] == name) {
            for (field, entries) in patch.as_object().into_iter().flatten() {
                for (key, value) in entries.as_object().into_iter().flatten() {
                    object[field][key] = value.clone();
                }
            }
        }
        archive
    }

    /// Creates the namespace of `cx` with all objects and volumes.
    pub(super) async fn restore(&self, cx: &Ctx) -> Result<()> {
        cx.step(format!("the namespace is restored as {}", cx.namespace));
        namespace::create(cx).await?;
        for (volume, saved) in &self.volumes {
            let mut spec = volume["spec"].clone();
            spec["local"]["path"] = json!(copy(cx, saved.clone()).await?);
            spec["persistentVolumeReclaimPolicy"] = json!("Retain");
            spec["claimRef"] = json!({ "namespace": cx.namespace, "name": spec["claimRef"]["name"] });
            let name = format!(
                "{}-{}",
                cx.namespace,
                spec["claimRef"]["name"].as_str().unwrap_or_default()
            );
            let volume =
                json!({ "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": name }, "spec": spec });
            cx.kubectl.apply(&volume).await?;
        }
        for object in &self.objects {
            // An object that a controller has made meanwhile is left as it is.
            match cx.kubectl.create(&restored(object, &cx.namespace)).await {
                Err(error) if !format!("{error:#}").contains("already exists") => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }
}

fn is_saved(object: &Value) -> bool {
    object["kind"] != "Pod" || object["status"]["phase"] == "Running"
}

/// Copies a folder to one beside it, which is removed at the end.
async fn copy(cx: &Ctx, from: PathBuf) -> Result<PathBuf> {
    let to = PathBuf::from(format!("{}-{:x}", from.display(), rand::random::<u32>()));
    let copied = Command::new("cp").arg("-a").args([&from, &to]).status().await?;
    ensure!(copied.success(), "cp: {copied}");
    let left = to.clone();
    cx.at_end("a copy of a volume", async move {
        Ok(tokio::fs::remove_dir_all(left).await?)
    });
    Ok(to)
}

/// The object without what the API server, controllers and the scheduler have added.
fn restored(saved: &Value, namespace: &str) -> Value {
    let (mut object, metadata) = (saved.clone(), &saved["metadata"]);
    object["metadata"] = json!({
        "name": metadata["name"], "labels": metadata["labels"], "annotations": metadata["annotations"],
        "finalizers": metadata["finalizers"],
    });
    object["status"] = Value::Null;
    match saved["kind"].as_str().unwrap_or_default() {
        "Pod" => object["spec"]["nodeName"] = Value::Null,
        "PersistentVolumeClaim" => {
            object["metadata"]["annotations"] = Value::Null;
            object["spec"]["volumeName"] =
                json!(format!("{namespace}-{}", metadata["name"].as_str().unwrap_or_default()));
        }
        "Service" if saved["spec"]["clusterIP"] != "None" => {
            object["spec"]["clusterIP"] = Value::Null;
            object["spec"]["clusterIPs"] = Value::Null;
        }
        "RoleBinding" => {
            for subject in object["subjects"].as_array_mut().into_iter().flatten() {
                subject["namespace"] = json!(namespace);
            }
        }
        _ => {}
    }
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    object
}
