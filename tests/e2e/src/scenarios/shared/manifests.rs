//! The manifests in `deploy/`, adapted to a scenario's namespace and etcd version.

use std::path::Path;

use anyhow::{Context as _, Result};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::ctx::Ctx;

/// Applies a manifest of `deploy/` with the scenario's version of etcd.
pub(crate) async fn apply<'a>(cx: &'a Ctx, file: &str) -> Result<Cluster<'a>> {
    let mut name = None;
    for object in read(cx, &cx.world.bed.root().join("deploy").join(file)).await? {
        if object["kind"] == "StatefulSet" {
            name = object["metadata"]["name"].as_str().map(str::to_owned);
        }
        cx.kubectl.apply(&object).await?;
    }
    Ok(cx.cluster(&name.context("there is no StatefulSet in the manifest")?))
}

/// Reads the objects of a manifest, for the scenario's namespace and its version of etcd.
pub(crate) async fn read(cx: &Ctx, manifest: &Path) -> Result<Vec<Value>> {
    let manifest = manifest.display().to_string();
    let line = ["create", "--dry-run=client", "-o", "json", "-f", &manifest];
    let mut objects = objects(&cx.kubectl.run(&line).await?)?;
    for object in &mut objects {
        prepare(object, &cx.version);
    }
    Ok(objects)
}

/// kubectl prints one object after the other.
pub(crate) fn objects(text: &str) -> Result<Vec<Value>> {
    let objects: Result<Vec<Value>, _> = serde_json::Deserializer::from_str(text).into_iter().collect();
    let objects = objects.context("the manifest")?;
    Ok(objects
        .into_iter()
        .flat_map(|object| match object["items"].as_array() {
            Some(items) => items.clone(),
            None => vec![object],
        })
        .collect())
}

/// Adapts an object to the scenario's namespace and etcd version.
fn prepare(object: &mut Value, version: &str) {
    if let Some(metadata) = object["metadata"].as_object_mut() {
        metadata.remove("namespace");
    }
    // Indexing would add `subjects: null` to every object, which Kubernetes 1.29 rejects.
    let subjects = object.get_mut("subjects").and_then(Value::as_array_mut);
    for subject in subjects.into_iter().flatten() {
        if let Some(subject) = subject.as_object_mut() {
            subject.remove("namespace");
        }
    }
    replace_tag(object, "/etcd", version);
}

/// Gives the images of this name another tag, wherever a manifest has them.
pub(crate) fn replace_tag(value: &mut Value, image: &str, tag: &str) {
    match value {
        Value::String(text) => {
            if let Some((repository, _)) = text
                .clone()
                .rsplit_once(':')
                .filter(|(repository, _)| repository.ends_with(image))
            {
                *text = format!("{repository}:{tag}");
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| replace_tag(item, image, tag)),
        Value::Object(fields) => fields.values_mut().for_each(|field| replace_tag(field, image, tag)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_etcd_images_get_another_tag() {
        let mut object =
            serde_json::json!({ "a": ["gcr.io/etcd-development/etcd:v3.6.16", "muster/agent:0.1.0", "/var/lib/etcd"] });
        replace_tag(&mut object, "/etcd", "v3.5.21");
        assert_eq!(object["a"][0], "gcr.io/etcd-development/etcd:v3.5.21");
        assert_eq!(object["a"][1], "muster/agent:0.1.0");
        assert_eq!(object["a"][2], "/var/lib/etcd");
    }
}
