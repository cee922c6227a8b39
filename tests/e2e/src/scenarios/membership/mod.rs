//! Creating and scaling clusters: members join and leave, also under faults.

mod api_server_outage;
mod api_traffic;
mod blocked_snapshot;
mod busy_member;
mod create;
mod deleted_together;
mod dns;
mod failed_api_reads;
mod fallback_agent;
mod forced_scale_down;
mod isolated_leader;
mod joining;
mod leaving;
mod no_operator;
mod pod_addresses;
mod pod_restarts;
mod repeated_scaling;
mod scale;
mod scale_under_writes;
mod sick_member;
mod stress;
mod under_kube_apiserver;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    create::SCENARIOS,
    scale::SCENARIOS,
    scale_under_writes::SCENARIOS,
    pod_restarts::SCENARIOS,
    deleted_together::SCENARIOS,
    forced_scale_down::SCENARIOS,
    no_operator::SCENARIOS,
    repeated_scaling::SCENARIOS,
    joining::SCENARIOS,
    leaving::SCENARIOS,
    fallback_agent::SCENARIOS,
    isolated_leader::SCENARIOS,
    sick_member::SCENARIOS,
    busy_member::SCENARIOS,
    blocked_snapshot::SCENARIOS,
    api_traffic::SCENARIOS,
    stress::SCENARIOS,
    dns::SCENARIOS,
    pod_addresses::SCENARIOS,
    api_server_outage::SCENARIOS,
    failed_api_reads::SCENARIOS,
    under_kube_apiserver::SCENARIOS,
];
