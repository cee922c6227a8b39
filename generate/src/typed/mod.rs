//! The CEL rules for quantities, durations and etcd flags, which must not lock objects that were stored without them.
//!
//! The API server evaluates every rule on every write, also of the status and the scale, and Kubernetes 1.29 neither
//! ratchets validation nor has `optionalOldSelf`. So each check becomes two rules at the root of the schema:
//!
//! - One is for creation, which it recognizes by the missing status: the API server drops the status of a new object,
//!   and the CRD's default gives one to every stored object.
//! - The other is a transition rule, which also accepts a value that the stored object already has.

use std::collections::BTreeSet;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{JSONSchemaProps, ValidationRule};
use muster_api::values::{duration, flags};

use self::place::Place;

mod place;
mod quantities;
#[cfg(test)]
mod tests;

/// A condition on the values at one place, which the CEL variable `v` holds in turn.
struct Check {
    place: Place,
    condition: String,
    /// Another place that the condition reads. A stored value is accepted only while that is unchanged, too.
    compared_with: Option<Place>,
    message: String,
    /// A CEL expression for a more exact message. Where it fails, the API server uses `message`.
    exact: Option<String>,
}

/// Adds the rules to the schema of a kind.
pub(super) fn add_rules(root: &mut JSONSchemaProps) {
    let Some(spec) = field(root, "spec") else { return };
    let mut rules = Vec::new();
    place::visit(spec, &Place::spec(), &mut |schema, place| {
        let checks = match place.to_string().as_str() {
            "spec.etcdOptions" => options(place),
            "spec.tls.certificateDuration" => vec![lasts(place, 3650, "90d or 2160h")],
            "spec.defragmentation.window.duration" => vec![lasts(place, 3, "90m or 4h")],
            _ => quantities::checks(schema, place),
        };
        rules.extend(checks.iter().flat_map(Check::rules));
    });
    root.x_kubernetes_validations.get_or_insert_default().extend(rules);
}

fn field<'a>(schema: &'a mut JSONSchemaProps, name: &str) -> Option<&'a mut JSONSchemaProps> {
    schema.properties.as_mut()?.get_mut(name)
}

impl Check {
    fn rules(&self) -> [ValidationRule; 2] {
        let Self { place, condition, .. } = self;
        let created = format!("has(self.status) || {}", place.all(condition));
        let mut stored = place.was_stored();
        if let Some(other) = &self.compared_with {
            stored = format!("{stored} && ({})", other.all(&other.was_stored()));
        }
        let changed = place.all(&format!("({condition}) || {stored}"));
        [created, changed].map(|rule| ValidationRule {
            rule,
            message: Some(self.message.clone()),
            message_expression: self.exact.clone(),
            field_path: Some(place.field_path()),
            ..ValidationRule::default()
        })
    }
}

/// The range of a duration. The field's own rule reports a malformed one.
fn lasts(place: &Place, most_days: u32, examples: &str) -> Check {
    let text = place.path("self");
    // CEL's durations have no days: they are counted as hours, and then 23 hours are added for each.
    let seconds = format!(
        "double(duration({text}.replace('d', 'h')).getSeconds()) + \
         ({text}.contains('d') ? double({text}.split('d')[0]) * 82800.0 : 0.0)"
    );
    Check {
        place: place.clone(),
        condition: format!(
            "!{text}.matches('{}') || [{seconds}].all(s, s >= 600.0 && s <= {}.0)",
            duration::pattern(),
            most_days * 86_400
        ),
        message: format!("{place} must be between 10m and {most_days}d, for example {examples}"),
        compared_with: None,
        exact: None,
    }
}

/// The values of etcd's flags. The operator checks which flags the version has.
fn options(place: &Place) -> Vec<Check> {
    const FLAG: &str = "v.split('=')[0]";
    let check = |(kind, names): (flags::Kind, Vec<&str>)| {
        // A flag takes the same with and without the prefix.
        let names = names
            .iter()
            .map(|name| format!("--{}", name.trim_start_matches("experimental-")));
        let names = Vec::from_iter(BTreeSet::from_iter(names));
        let (list, pattern, takes) = (names.join("','"), kind.pattern(), kind.description());
        let condition =
            format!("!({FLAG}.replace('experimental-', '') in ['{list}']) || v.matches('^[^=]+{pattern}$')");
        let message = |flag: &str| format!("{flag} takes {takes}, written as --flag=value in one entry");
        let named = format!("'{}'.replace('FLAG', {FLAG})", message("FLAG"));
        let (subject, advice) = match kind {
            flags::Kind::Bytes => {
                let size = "v.split('=')[1].replace('iB', 'i').replace('B', 'i')";
                let advice = format!(
                    "v.contains('=') && isQuantity({size}) && quantity({size}).isInteger() ? \
                     'FLAG takes a number of bytes without a unit: write FLAG=NUMBER'\
                     .replace('FLAG', {FLAG}).replace('NUMBER', string(quantity({size}).asInteger())) : {named}"
                );
                (names.join(" or "), Some(advice))
            }
            _ if names.len() <= 2 => (names.join(" or "), None),
            _ => (format!("a flag in {place}"), Some(named)),
        };
        Check {
            place: place.items(),
            exact: advice.map(|advice| format!("{}.map(v, !({condition}), {advice})[0]", place.path("self"))),
            condition,
            compared_with: None,
            message: message(&subject),
        }
    };
    flags::by_kind().into_iter().map(check).collect()
}
