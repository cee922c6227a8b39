//! Finds the quantities in a spec that cannot work, or are probably typos.
//!
//! The CRDs refuse most of them. This also covers objects that were stored under an older CRD, and what a CEL rule
//! cannot afford to check.

use serde::Serialize;
use serde_json::Value;

use crate::values::quantity::{meant_bytes, quantity, split};

/// Below this number of bytes, a size without a unit, or in `m`, is taken for a mistake.
pub const FEWEST_BYTES: u32 = 1_000_000;

/// A quantity with a mistake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadQuantity {
    /// Whether no pod can run with it.
    pub fatal: bool,
    /// The field, its value, the mistake and an example.
    pub message: String,
}

/// What a quantity measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Measure {
    Cpu,
    /// A container does not start with a few bytes of this.
    MemoryLimit,
    Bytes,
    Other,
}

/// The bad quantities in `value`, which is the JSON of the field at `path`.
#[must_use]
pub fn check(path: &str, value: &Value) -> Vec<BadQuantity> {
    let mut found = Vec::new();
    visit(path, value, &mut found);
    found
}

/// The message about the first quantity in `value` with which no pod can run.
#[must_use]
pub fn fatal(path: &str, value: &impl Serialize) -> Option<String> {
    let mut found = check(path, &serde_json::to_value(value).ok()?).into_iter();
    found.find_map(|bad| bad.fatal.then_some(bad.message))
}

fn visit(path: &str, value: &Value, found: &mut Vec<BadQuantity>) {
    if let Some(items) = value.as_array() {
        for (index, item) in items.iter().enumerate() {
            visit(&format!("{path}[{index}]"), item, found);
        }
    }
    for (name, field) in value.as_object().into_iter().flatten() {
        if !field.is_object() && !field.is_array() {
            continue;
        }
        let path = format!("{path}.{name}");
        let mut one = |name: &str, measure| found.extend(judge(&format!("{path}.{name}"), &field[name], measure));
        match name.as_str() {
            "resources" => resources(&path, field, found),
            "storage" => {
                one("size", Measure::Bytes);
                one("quota", Measure::Bytes);
            }
            "emptyDir" | "ephemeral" => one("sizeLimit", Measure::Bytes),
            "resourceFieldRef" => one("divisor", Measure::Other),
            _ => {}
        }
        visit(&path, field, found);
    }
}

fn resources(path: &str, resources: &Value, found: &mut Vec<BadQuantity>) {
    let before = found.len();
    for part in ["requests", "limits"] {
        for (name, value) in resources[part].as_object().into_iter().flatten() {
            let measure = match name.as_str() {
                "cpu" => Measure::Cpu,
                "memory" if part == "limits" => Measure::MemoryLimit,
                "memory" | "storage" | "ephemeral-storage" => Measure::Bytes,
                _ => Measure::Other,
            };
            found.extend(judge(&format!("{path}.{part}.{name}"), value, measure));
        }
    }
    // A wrong unit explains a request above its limit better than the comparison does.
    if found[before..].iter().any(|bad| bad.fatal) {
        return;
    }
    for (name, request) in resources["requests"].as_object().into_iter().flatten() {
        let limit = &resources["limits"][name];
        let number = |value: &Value| quantity(value.as_str()?);
        // The margin absorbs the rounding of two spellings of one number.
        let exceeds = |(request, limit): (f64, f64)| request > limit * (1.0 + 1e-12);
        // Kubernetes does not compare the storage request and limit of a PVC.
        if name != "storage" && number(request).zip(number(limit)).is_some_and(exceeds) {
            found.push(BadQuantity {
                fatal: true,
                message: format!(
                    "{path}.requests.{name} {request} exceeds the limit {limit}: lower the request, or raise the limit"
                ),
            });
        }
    }
}

fn judge(path: &str, value: &Value, measure: Measure) -> Option<BadQuantity> {
    let text = value.as_str()?;
    let (digits, unit) = split(text);
    let plain = unit.is_empty() || unit.ends_with(|sign: char| sign.is_ascii_digit());
    let fraction = ["m", "u", "n"].contains(&unit);
    let bytes = matches!(measure, Measure::Bytes | Measure::MemoryLimit);
    let tiny = |number: f64| bytes && number > 0.0 && number < f64::from(FEWEST_BYTES);
    let (fatal, mistake) = match quantity(text) {
        None => (true, "is not a quantity"),
        Some(number) if number < 0.0 => (true, "is negative"),
        Some(_) if digits.is_empty() => (false, "has no number, and counts as zero"),
        Some(_) if text != text.trim() => (false, "has white space around it"),
        Some(number) if tiny(number) && plain => (measure == Measure::MemoryLimit, "is a number of bytes"),
        Some(number) if tiny(number) && fraction => (measure == Measure::MemoryLimit, "is in fractions of a byte"),
        Some(_) if measure == Measure::Cpu && !plain && !fraction => (false, "is thousands of CPUs or more"),
        Some(_) => return None,
    };
    let example = match (measure, digits.parse::<u32>()) {
        (Measure::Cpu, Ok(number @ 10..)) => format!("{number}m"),
        (Measure::Cpu, _) => "500m or 2".to_owned(),
        (Measure::Other, _) => "1 or 2Mi".to_owned(),
        (_, Ok(number @ 1..64)) if unit.is_empty() => format!("{number}Gi"),
        (_, Ok(number @ 64..)) if unit.is_empty() => format!("{number}Mi"),
        _ => meant_bytes(text).unwrap_or_else(|| "512Mi or 8Gi".to_owned()),
    };
    let message = format!("{path} {value} {mistake}: write, for example, {example}");
    Some(BadQuantity { fatal, message })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn found(spec: &Value) -> Vec<(bool, String)> {
        let found = check("spec", spec).into_iter();
        found.map(|bad| (bad.fatal, bad.message)).collect()
    }

    #[test]
    fn a_mistake_is_named_with_what_to_write() {
        for (part, name, text, fatal, mistake, example) in [
            ("limits", "memory", "1GB", true, "is not a quantity", "1Gi"),
            ("limits", "memory", "8 gi", true, "is not a quantity", "8Gi"),
            ("limits", "memory", "512m", true, "is in fractions of a byte", "512Mi"),
            (
                "requests",
                "memory",
                "512m",
                false,
                "is in fractions of a byte",
                "512Mi",
            ),
            ("limits", "memory", "512", true, "is a number of bytes", "512Mi"),
            ("requests", "memory", "-1Gi", true, "is negative", "512Mi or 8Gi"),
            ("limits", "cpu", "500M", false, "is thousands of CPUs or more", "500m"),
            ("limits", "cpu", "2 cores", true, "is not a quantity", "500m or 2"),
            ("limits", "hugepages-2Mi", "2MB", true, "is not a quantity", "1 or 2Mi"),
        ] {
            let spec = json!({ "containers": [{}, { "resources": { part: { name: text } } }] });
            let message =
                format!("spec.containers[1].resources.{part}.{name} {text:?} {mistake}: write, for example, {example}");
            assert_eq!(found(&spec), [(fatal, message)]);
        }
        let message = r#"spec.storage.size "8" is a number of bytes: write, for example, 8Gi"#;
        assert_eq!(found(&json!({ "storage": { "size": "8" } })), [(false, message.into())]);
    }

    #[test]
    fn a_request_may_equal_its_limit_but_not_exceed_it() {
        let with =
            |request: &str| json!({ "resources": { "requests": { "cpu": request }, "limits": { "cpu": "0.7" } } });
        assert_eq!(found(&with("700m")), []);
        assert!(matches!(&found(&with("701m"))[..], [(true, message)] if message.contains("exceeds the limit")));
    }

    #[test]
    fn unusual_quantities_that_work_and_labels_are_left_alone() {
        for text in ["0", "0.5Gi", "129e6", "1073741824", "1288490188800m", "1G"] {
            assert_eq!(found(&json!({ "resources": { "limits": { "memory": text } } })), []);
        }
        assert_eq!(found(&json!({ "labels": { "resources": "1GB", "storage": "8" } })), []);
    }
}
