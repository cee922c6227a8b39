//! The reference of the API, `docs/reference/api.md`: a table for each object of the definitions, with the words of
//! `kubectl explain`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{JSONSchemaProps, JSONSchemaPropsOrArray};

use super::crd;

const HEADER: &str = "\
<!-- Generated: make generate -->
# API reference

Muster defines three kinds in `apiVersion: etcd.etcd.io/v1alpha1`. `kubectl explain etcdcluster.spec` shows the same
descriptions. Fields that use a Kubernetes type, such as `affinity`, are not expanded here: see, for example,
`kubectl explain pod.spec.affinity`. [Conditions and reasons](conditions-and-reasons.md) lists the values of `reason`.
";

/// The page.
pub(super) fn text() -> String {
    let mut page = HEADER.to_owned();
    let mut tables = BTreeMap::new();
    for definition in crd::definitions() {
        // Writing to a String does not fail.
        let _ = write!(page, "\n# {}\n", definition.spec.names.kind);
        let versions = definition.spec.versions.into_iter();
        for schema in versions.filter_map(|version| version.schema?.open_api_v3_schema) {
            for part in ["spec", "status"] {
                if let Some(schema) = schema.properties.as_ref().and_then(|fields| fields.get(part)) {
                    object(&mut page, &mut tables, &definition.spec.names.kind, part, schema);
                }
            }
        }
    }
    page
}

/// Writes the table of an object, and those of the objects in it. `tables` has a link to each table so far, so that none is repeated.
fn object(page: &mut String, tables: &mut BTreeMap<String, String>, owner: &str, path: &str, schema: &JSONSchemaProps) {
    let Some(fields) = &schema.properties else { return };
    let _ = write!(page, "\n## {path}\n\n");
    if let Some(description) = &schema.description {
        let _ = write!(page, "{}\n\n", one_line(description));
    }
    let mut table = "| Field | Type | Description |\n|---|---|---|\n".to_owned();
    let required = schema.required.as_deref().unwrap_or_default();
    for (name, field) in fields {
        let must = if required.contains(name) { ", required" } else { "" };
        let description = one_line(field.description.as_deref().unwrap_or_default());
        let _ = writeln!(table, "| `{name}` | {}{must} | {description} |", kind(field));
    }
    // The objects in it must be the same too.
    let whole = serde_json::json!([fields, required]).to_string();
    if let Some(link) = tables.get(&whole) {
        let _ = writeln!(page, "It has the fields of {link}.");
        return;
    }
    // Every kind has the headings `spec` and `status`.
    let heading = if path.contains('.') { path } else { owner };
    let anchor = heading.to_lowercase().replace(['.', '[', ']'], "");
    tables.insert(whole, format!("[an {owner}'s `{path}`](#{anchor})"));
    page.push_str(&table);
    for (name, field) in fields
        .iter()
        .filter(|(name, _)| !crd::OF_KUBERNETES.contains(&name.as_str()))
    {
        match items(field) {
            Some(entry) => object(page, tables, owner, &format!("{path}.{name}[]"), entry),
            None => object(page, tables, owner, &format!("{path}.{name}"), field),
        }
    }
}

fn items(schema: &JSONSchemaProps) -> Option<&JSONSchemaProps> {
    match schema.items.as_ref()? {
        JSONSchemaPropsOrArray::Schema(entry) => Some(entry),
        JSONSchemaPropsOrArray::Schemas(_) => None,
    }
}

fn kind(schema: &JSONSchemaProps) -> String {
    if let Some(entry) = items(schema) {
        return format!("list of {}", kind(entry));
    }
    let words = schema.enum_.iter().flatten().filter_map(|word| word.0.as_str());
    let words: Vec<String> = words.map(|word| format!("`{word}`")).collect();
    match schema.type_.as_deref() {
        _ if !words.is_empty() => words.join(", "),
        Some("object") if schema.additional_properties.is_some() => "map of strings".into(),
        Some(name) => name.into(),
        None if schema.max_length.is_some() => "string".into(),
        None => "value".into(),
    }
}

/// A cell of a table has no line breaks and no bars.
fn one_line(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ").replace('|', "\\|")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_object_of_our_own_has_a_table_and_kubernetes_have_none() {
        let page = text();
        for title in [
            "spec",
            "spec.storage",
            "spec.podTemplate.spec",
            "spec.service.spec",
            "status.seats[]",
        ] {
            assert!(page.contains(&format!("\n## {title}\n")), "{title}");
        }
        for kubernetes in [
            "spec.resources",
            "spec.podTemplate.spec.affinity",
            "status.conditions[]",
        ] {
            assert!(!page.contains(&format!("\n## {kubernetes}")), "{kubernetes}");
        }
        assert!(page.contains("| `size` | integer, required | Desired number of members"));
        assert!(page.contains("`Retain`, `Delete`"));
        assert_eq!(page.matches("| `claimName` |").count(), 1);
    }
}
