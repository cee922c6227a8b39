//! The checks of quantities, for every field of a schema that has one.
//!
//! The API server estimates the cost of parsing a quantity as if it filled a whole request, so a CRD can afford about
//! 300 such calls. In lists, only the start and the end of a value are checked. The operator checks the rest.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{JSONSchemaProps, ValidationRule};
use muster_api::crd::bad_quantities::FEWEST_BYTES;

use super::Check;
use super::place::Place;

const ENDS_IN_DIGIT: &str = "['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d))";
const BYTES: &str = "must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, \
                     and GB and gi are not units";
const CPUS: &str = "must be a number of CPUs such as 2, \"0.5\" or 500m, where m is thousandths of a CPU";

/// The checks for the field at `place`, if it holds quantities.
pub(super) fn checks(schema: &mut JSONSchemaProps, place: &Place) -> Vec<Check> {
    let name = place.to_string();
    if [
        "spec.storage.size",
        "spec.storage.quota",
        "spec.storage.ephemeral.sizeLimit",
    ]
    .contains(&name.as_str())
    {
        explain_numbers(schema, place);
        vec![bytes(place.clone(), name.ends_with("Limit"))]
    } else if name.ends_with(".emptyDir.sizeLimit") {
        vec![bytes(place.clone(), true)]
    } else if name.ends_with(".volumeClaimTemplate.spec.resources") {
        vec![bytes(place.field("requests").keys(&["storage"]), false)]
    } else if name.ends_with(".resources") && schema.properties.iter().any(|fields| fields.contains_key("limits")) {
        resources(place)
    } else {
        Vec::new()
    }
}

/// Lets an integer pass the schema of a string, so that a rule refuses it with an example instead of a type error.
fn explain_numbers(schema: &mut JSONSchemaProps, place: &Place) {
    schema.type_ = None;
    schema.x_kubernetes_int_or_string = Some(true);
    let rules = schema.x_kubernetes_validations.get_or_insert_default();
    rules.push(ValidationRule {
        rule: "type(self) == string".to_owned(),
        message: Some(format!("{place} must be a string with a unit, for example 8Gi")),
        ..ValidationRule::default()
    });
}

fn resources(place: &Place) -> Vec<Check> {
    let mut checks = Vec::new();
    for part in ["requests", "limits"].map(|part| place.field(part)) {
        checks.push(cpus(part.keys(&["cpu"])));
        checks.push(bytes(part.keys(&["memory", "ephemeral-storage"]), true));
    }
    if !place.is_in_list() {
        checks.extend(["cpu", "memory"].map(|key| within_limit(place, key)));
    }
    checks
}

fn bytes(place: Place, may_be_zero: bool) -> Check {
    let zero = if may_be_zero { " || double(v) == 0.0" } else { "" };
    let number = format!("double(v) >= {FEWEST_BYTES}.0{zero}");
    // Kubernetes itself writes 1.2Gi as 1288490188800m.
    let unit = format!(
        "{} || v.endsWith('m') && size(v) > 10",
        ends_in("'Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'")
    );
    quantity(place, &number, &unit, BYTES)
}

fn cpus(place: Place) -> Check {
    quantity(place, "double(v) >= 0.0", &ends_in("'m','u','n'"), CPUS)
}

fn ends_in(units: &str) -> String {
    format!("[{units}].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))")
}

/// A check with one condition for values without a unit, and one for those with.
fn quantity(place: Place, number: &str, unit: &str, must: &str) -> Check {
    let parses = if place.is_in_list() {
        String::new()
    } else {
        format!(" && isQuantity({})", place.path("self"))
    };
    Check {
        condition: format!("type(v) == int || {ENDS_IN_DIGIT} ? ({number}) : !v.startsWith('-') && ({unit}){parses}"),
        message: format!("{place} {must}"),
        compared_with: None,
        exact: None,
        place,
    }
}

/// The request is at most the limit. The check of each value reports one that does not parse.
fn within_limit(resources: &Place, key: &'static str) -> Check {
    let [request, limit] = ["requests", "limits"].map(|part| resources.field(part).keys(&[key]));
    let number = |place: &Place, malformed: &str| {
        let value = place.path("self");
        format!(
            "(type({value}) == int ? double({value}) : isQuantity({value}) ? \
             quantity({value}).asApproximateFloat() : {malformed})"
        )
    };
    let holds = format!(
        "!({}) || {} <= {} * 1.000000000001",
        limit.is_set("self"),
        number(&request, "0.0"),
        number(&limit, "1e30")
    );
    Check {
        condition: holds,
        message: format!("{request} must not exceed limits.{key}: lower the request, or raise the limit"),
        compared_with: Some(limit),
        exact: None,
        place: request,
    }
}
