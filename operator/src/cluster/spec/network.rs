//! Validates the NetworkPolicy peers in `spec.network`.
//!
//! The API server validates only the generated NetworkPolicy, so its error would name a field that the user never
//! wrote.

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use muster_api::crd::network::Network;

use super::{Invalid, dns_name};

/// Rejects peers that the API server would reject in a NetworkPolicy.
///
/// # Errors
/// The first invalid field.
pub(super) fn check(network: &Network) -> Result<(), Invalid> {
    for (field, sources) in [
        ("clientsFrom", &network.clients_from),
        ("metricsFrom", &network.metrics_from),
    ] {
        for (index, source) in sources.iter().enumerate() {
            self::source(source)
                .map_err(|(place, problem)| Invalid::Source(format!("{field}[{index}]{place}"), problem))?;
        }
    }
    Ok(())
}

/// A field path relative to the peer, and the problem with that field.
type Fault = (String, String);

fn fault(place: impl Into<String>, problem: impl Into<String>) -> Fault {
    (place.into(), problem.into())
}

fn source(source: &NetworkPolicyPeer) -> Result<(), Fault> {
    let selectors = [
        (".podSelector", &source.pod_selector),
        (".namespaceSelector", &source.namespace_selector),
    ];
    let selects = selectors.iter().any(|(_, selector)| selector.is_some());
    match &source.ip_block {
        Some(_) if selects => {
            return Err(fault(
                "",
                "ipBlock cannot be combined with selectors: use separate entries",
            ));
        }
        Some(block) => return addresses(block),
        None if !selects => return Err(fault("", "set podSelector, namespaceSelector, or ipBlock")),
        None => {}
    }
    for (place, selector) in selectors {
        if let Some(selector) = selector {
            labels(selector).map_err(|problem| fault(place, problem))?;
        }
    }
    Ok(())
}

fn addresses(block: &IPBlock) -> Result<(), Fault> {
    let range = |place: String, text: &str| {
        let problem = format!("{text:?} is not a valid CIDR, such as 192.0.2.0/24 or 2001:db8::/64");
        text.parse::<IpNet>().map_err(|_| fault(place, problem))
    };
    let whole = range(".ipBlock.cidr".into(), &block.cidr)?;
    for (index, text) in block.except.iter().flatten().enumerate() {
        let place = format!(".ipBlock.except[{index}]");
        let part = range(place.clone(), text)?;
        if part == whole || !whole.contains(&part) {
            return Err(fault(place, format!("{text} is not a strict subset of {}", block.cidr)));
        }
    }
    Ok(())
}

fn labels(selector: &LabelSelector) -> Result<(), String> {
    for (key, value) in selector.match_labels.iter().flatten() {
        self::key(key)?;
        self::value(value)?;
    }
    selector.match_expressions.iter().flatten().try_for_each(expression)
}

fn expression(expression: &LabelSelectorRequirement) -> Result<(), String> {
    let LabelSelectorRequirement { key, operator, values } = expression;
    self::key(key)?;
    let values = values.as_deref().unwrap_or_default();
    match (operator.as_str(), values) {
        ("In" | "NotIn", []) => Err(format!("operator {operator} requires values")),
        ("Exists" | "DoesNotExist", [_, ..]) => Err(format!("operator {operator} takes no values")),
        ("In" | "NotIn" | "Exists" | "DoesNotExist", _) => values.iter().try_for_each(|value| self::value(value)),
        _ => Err(format!(
            "operator {operator:?} is not one of In, NotIn, Exists, DoesNotExist"
        )),
    }
}

/// Checks a label key: a name with an optional DNS prefix.
fn key(key: &str) -> Result<(), String> {
    let (domain, name) = key
        .split_once('/')
        .map_or((None, key), |(domain, name)| (Some(domain), name));
    if is_name(name) && domain.is_none_or(dns_name::is_subdomain) {
        return Ok(());
    }
    Err(format!(
        "{key:?} is not a valid label key: {NAME}, optionally prefixed with a lowercase domain and '/'"
    ))
}

fn value(value: &str) -> Result<(), String> {
    if value.is_empty() || is_name(value) {
        return Ok(());
    }
    Err(format!("{value:?} is not a valid label value: {NAME}"))
}

/// The rule of [`is_name`], for error messages.
const NAME: &str = "use at most 63 letters, digits, '-', '_' and '.', starting and ending with a letter or digit";

fn is_name(text: &str) -> bool {
    let ends = |c: Option<char>| c.is_some_and(|c| c.is_ascii_alphanumeric());
    text.len() <= 63
        && ends(text.chars().next())
        && ends(text.chars().next_back())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn problem(source: &Value) -> Option<String> {
        let network: Network =
            serde_json::from_value(json!({ "metricsFrom": [{ "podSelector": {} }, source] })).unwrap();
        check(&network).err().map(|invalid| invalid.to_string())
    }

    #[test]
    fn a_source_that_kubernetes_would_refuse_is_named_by_the_field_that_has_it() {
        let label = |selector: Value| json!({ "podSelector": selector });
        let expression = |operator: &str, values: &[&str]| {
            label(json!({ "matchExpressions": [{ "key": "app", "operator": operator, "values": values }] }))
        };
        let range = |cidr: &str, except: &[&str]| json!({ "ipBlock": { "cidr": cidr, "except": except } });
        for (source, expected) in [
            (json!({}), "[1]: set podSelector"),
            (
                json!({ "ipBlock": { "cidr": "::/0" }, "podSelector": {} }),
                "[1]: ipBlock cannot be combined",
            ),
            (
                range("10.0.0.0", &[]),
                "[1].ipBlock.cidr: \"10.0.0.0\" is not a valid CIDR",
            ),
            (range("10.0.0.0/33", &[]), "[1].ipBlock.cidr: "),
            (
                range("10.0.0.0/8", &["10.1.0.0/16", "10.0.0.0/8"]),
                "[1].ipBlock.except[1]: 10.0.0.0/8 is not a strict subset",
            ),
            (range("10.0.0.0/8", &["11.0.0.0/16"]), "[1].ipBlock.except[0]: "),
            (
                expression("in", &["a"]),
                "[1].podSelector: operator \"in\" is not one of",
            ),
            (expression("In", &[]), "[1].podSelector: operator In requires values"),
            (
                expression("Exists", &["a"]),
                "[1].podSelector: operator Exists takes no values",
            ),
            (
                expression("In", &["a b"]),
                "[1].podSelector: \"a b\" is not a valid label value",
            ),
            (
                label(json!({ "matchLabels": { "an app": "a" } })),
                "[1].podSelector: \"an app\" is not a valid label key",
            ),
            (
                label(json!({ "matchLabels": { "Example.com/app": "a" } })),
                "is not a valid label key: use at most 63 letters, digits, '-', '_' and '.', starting and ending with \
                 a letter or digit, optionally prefixed with a lowercase domain",
            ),
            (
                label(json!({ "matchLabels": { "example.com/": "a" } })),
                "is not a valid label key",
            ),
            (
                json!({ "namespaceSelector": { "matchLabels": { "a": "-" } } }),
                "[1].namespaceSelector: \"-\" is not a valid label value: use at most 63 letters, digits, '-', '_' \
                 and '.', starting and ending with a letter or digit",
            ),
        ] {
            let said = problem(&source).unwrap_or_else(|| panic!("{source} was let through"));
            assert!(
                said.starts_with("spec.network.metricsFrom[1]") && said.contains(expected),
                "{said}"
            );
        }
        for source in [
            range("10.0.0.1/8", &["10.1.0.0/16"]),
            range("2001:db8::/64", &[]),
            expression("NotIn", &["a", ""]),
            expression("DoesNotExist", &[]),
            json!({ "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": "apps" } }, "podSelector": {} }),
        ] {
            assert_eq!(problem(&source), None, "{source}");
        }
    }

    #[test]
    fn the_parts_of_a_prefix_have_no_limit_of_their_own() {
        assert_eq!(key(&format!("{}.example/app", "a".repeat(64))), Ok(()));
        assert!(key(&format!("{}/app", "a".repeat(254))).is_err());
    }
}
