//! The file of an export: comments with the steps of a rebuild and any Helm values, and a list for `kubectl create`. Pure.
//!
//! The list is JSON, which as YAML has no doubtful scalars.

use std::fmt::Write as _;

use anyhow::Result;
use muster_api::crd::backup::store::AGE_IDENTITY;
use serde_json::{Value, json};

use super::objects::Dependencies;
use crate::text::paragraph;

/// The start of the line with the Helm values.
const VALUES: &str = "# values: ";

/// Everything that a rebuild needs besides the backups.
#[derive(Debug, Default)]
pub(super) struct Export {
    /// In the order of their creation.
    pub(super) objects: Vec<Value>,
    /// A sentence for each thing that it cannot have.
    pub(super) lacking: Vec<String>,
    /// The data that a rebuild restores, as a phrase.
    pub(super) source: Option<String>,
    /// The Secret to which the age identity must be added.
    pub(super) identity_secret: Option<String>,
    pub(super) install: Option<Install>,
}

/// The Helm release of a rebuild.
#[derive(Debug)]
pub(super) struct Install {
    pub(super) release: String,
    /// The chart's name and version.
    pub(super) chart: String,
    pub(super) values: Value,
}

/// The line by which an export of this cluster is recognized.
pub(super) fn first_line(namespace: &str, name: &str) -> String {
    format!("# kubectl muster export of {namespace}/{name}")
}

impl Export {
    pub(super) fn of(found: Dependencies) -> Self {
        Self {
            objects: found.objects,
            lacking: found.lacking,
            ..Self::default()
        }
    }

    /// The commands of a rebuild from `file`, which is quoted for a shell, and what the export lacks.
    pub(super) fn steps(&self, namespace: &str, file: &str) -> String {
        let source = self.source.as_ref().map(|source| format!(" with {source}"));
        let mut text = paragraph("", &format!("To rebuild the cluster{}:", source.unwrap_or_default()));
        // One variable, so that no command of a drill can reach the original's namespace.
        let _ = writeln!(
            text,
            "  NAMESPACE={namespace}    # for a drill, see docs/guides/rebuild.md#run-a-drill"
        );
        let namespace = r#""${NAMESPACE:?}""#;
        if !self.objects.is_empty() {
            let _ = writeln!(text, "  kubectl create -n {namespace} -f {file}");
        }
        if let Some(secret) = &self.identity_secret {
            let _ = writeln!(
                text,
                "  kubectl create secret generic {secret} --from-file={AGE_IDENTITY}=identity.txt --dry-run=client -o yaml | \
                 kubectl apply -n {namespace} --server-side -f -\nOnce the cluster is Ready:\n  kubectl delete secret {secret} -n {namespace}"
            );
        }
        let mut lacking = self.lacking.clone();
        if let Some(Install { release, chart, .. }) = &self.install {
            let _ = writeln!(
                text,
                "  sed -n 's/^{VALUES}//p' {file} | helm install {release} CHART -n {namespace} --values - --wait"
            );
            lacking.push(format!("The CHART, which is {chart}."));
        }
        if !lacking.is_empty() {
            text.push_str("\nNot in the export:\n");
        }
        text.extend(lacking.iter().map(|sentence| paragraph("- ", sentence)));
        text
    }

    /// The content of the file.
    ///
    /// # Errors
    /// An object cannot be serialized.
    pub(super) fn document(&self, first_line: &str, steps: &str) -> Result<String> {
        let mut text = format!("{first_line}\n#\n");
        for line in steps.lines() {
            let _ = writeln!(text, "{}", format!("# {line}").trim_end());
        }
        if let Some(install) = &self.install {
            let _ = writeln!(text, "#\n{VALUES}{}", install.values);
        }
        let list = json!({ "apiVersion": "v1", "kind": "List", "items": self.objects });
        let _ = writeln!(text, "{}", serde_json::to_string_pretty(&list)?);
        Ok(escaped(&text))
    }
}

/// Escapes the characters that JSON allows in a string, but that YAML refuses or takes for a line break.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        if matches!(
            letter,
            '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
        ) {
            let _ = write!(safe, "\\u{:04x}", u32::from(letter));
        } else {
            safe.push(letter);
        }
    }
    safe
}
