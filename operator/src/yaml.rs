//! Writes objects as manifests.

use serde::Serialize;

/// One object as YAML, without what a manifest does not say.
///
/// # Errors
/// It cannot be serialized.
pub fn yaml(object: &impl Serialize) -> anyhow::Result<String> {
    Ok(serde_saphyr::to_string(object)?)
}

/// Objects as one manifest.
#[must_use]
pub fn manifest(comment: &str, objects: Vec<String>) -> String {
    let header: String = comment.lines().map(|line| format!("# {line}\n")).collect();
    let bodies: Vec<String> = objects
        .iter()
        .map(|object| format!("{}\n", object.trim_end()))
        .collect();
    format!("{header}{}", bodies.join("---\n"))
}
