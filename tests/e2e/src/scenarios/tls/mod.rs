//! Certificates and CAs, and the switch between plain text and TLS.

mod clock_jumps;
mod external_certificates;
mod intermediate_cas;
mod invalid_spec;
mod load_balancer;
mod operator_ca;
mod rotation_and_expiry;
mod switching;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    operator_ca::SCENARIOS,
    invalid_spec::SCENARIOS,
    load_balancer::SCENARIOS,
    intermediate_cas::SCENARIOS,
    external_certificates::SCENARIOS,
    clock_jumps::SCENARIOS,
    rotation_and_expiry::SCENARIOS,
    switching::SCENARIOS,
];
