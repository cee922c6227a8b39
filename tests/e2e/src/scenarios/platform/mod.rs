//! Muster on Kubernetes: installation, validation, RBAC, networking, monitoring, the plugin and the manual.

mod application;
mod argocd;
mod assigned_user_ids;
mod busy_node;
pub(super) mod chart_certificates;
mod chart_lasting_ca;
mod chart_leftovers;
mod chart_own_certificates;
mod connection_flood;
mod corrections;
mod dashboards;
mod deleted_keys;
mod deleted_objects;
mod diagnostics;
mod etcd_chart;
mod etcd_start_errors;
mod failing_snapshots;
mod foreign_objects;
mod gitops;
mod helm;
mod http_port;
mod inherited_metadata;
mod invalid_input;
mod manual;
mod network_policy;
mod owner_references;
mod plugin;
mod pod_settings;
mod pod_start_errors;
mod production;
mod rbac;
mod rebuild;
mod self_check;
pub(super) mod shell;
mod spec_additions;
mod value_formats;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    self_check::SCENARIOS,
    pod_settings::SCENARIOS,
    http_port::SCENARIOS,
    invalid_input::SCENARIOS,
    gitops::SCENARIOS,
    argocd::SCENARIOS,
    value_formats::SCENARIOS,
    manual::SCENARIOS,
    production::SCENARIOS,
    deleted_keys::SCENARIOS,
    spec_additions::SCENARIOS,
    inherited_metadata::SCENARIOS,
    pod_start_errors::SCENARIOS,
    etcd_start_errors::SCENARIOS,
    corrections::SCENARIOS,
    busy_node::SCENARIOS,
    failing_snapshots::SCENARIOS,
    foreign_objects::SCENARIOS,
    connection_flood::SCENARIOS,
    deleted_objects::SCENARIOS,
    rbac::SCENARIOS,
    owner_references::SCENARIOS,
    assigned_user_ids::SCENARIOS,
    dashboards::SCENARIOS,
    diagnostics::SCENARIOS,
    helm::SCENARIOS,
    etcd_chart::first_install::SCENARIOS,
    etcd_chart::edited_password::SCENARIOS,
    etcd_chart::password_tls::SCENARIOS,
    etcd_chart::policy::SCENARIOS,
    etcd_chart::restores::SCENARIOS,
    rebuild::SCENARIOS,
    etcd_chart::SCENARIOS,
    chart_certificates::SCENARIOS,
    chart_lasting_ca::SCENARIOS,
    chart_leftovers::SCENARIOS,
    chart_own_certificates::SCENARIOS,
    network_policy::SCENARIOS,
    plugin::SCENARIOS,
];
