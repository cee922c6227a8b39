//! The scenarios, in a folder for each area.

mod auth;
mod backup;
mod bench;
mod continuous;
mod membership;
mod migration;
mod platform;
mod recovery;
mod shared;
mod storage;
mod tls;
mod upgrade;

use crate::scenario::Scenario;

/// The main scenarios: what a user does, and what happens to every cluster.
pub(crate) const MAIN: &[&[Scenario]] = &[
    platform::self_check::SCENARIOS,
    membership::create::SCENARIOS,
    membership::scale::SCENARIOS,
    membership::scale_under_writes::SCENARIOS,
    membership::pod_restarts::SCENARIOS,
    platform::pod_settings::SCENARIOS,
    auth::login_token::SCENARIOS,
    membership::forced_scale_down::SCENARIOS,
    recovery::last_copy::SCENARIOS,
    membership::no_operator::SCENARIOS,
    membership::repeated_scaling::SCENARIOS,
    migration::authentication::SCENARIOS,
    tls::operator_ca::MAIN,
    platform::http_port::SCENARIOS,
    auth::users::MAIN,
    platform::invalid_input::SCENARIOS,
    platform::gitops::SCENARIOS,
    backup::injected_sidecars::SCENARIOS,
    backup::job_limits::SCENARIOS,
    recovery::missing_etcdutl::SCENARIOS,
    platform::value_formats::SCENARIOS,
    continuous::MAIN,
    platform::manual::SCENARIOS,
];

/// The hard ones: what breaks at the worst moment.
pub(crate) const HARD: &[&[Scenario]] = &[
    membership::joining::SCENARIOS,
    membership::leaving::SCENARIOS,
    membership::fallback_agent::SCENARIOS,
    storage::lost_volumes::SCENARIOS,
    storage::volume_resize::SCENARIOS,
    storage::pvc_retention::SCENARIOS,
    membership::isolated_leader::SCENARIOS,
    recovery::quorum_loss::SCENARIOS,
    bench::recovery_times::HARD,
    bench::client_load::HARD,
    recovery::healing::HARD,
    membership::stress::SCENARIOS,
    upgrade::pod_template::SCENARIOS,
    membership::dns::SCENARIOS,
    membership::pod_addresses::SCENARIOS,
    platform::spec_additions::SCENARIOS,
    membership::api_server_outage::SCENARIOS,
    membership::failed_api_reads::SCENARIOS,
    platform::pod_start_errors::SCENARIOS,
    platform::etcd_start_errors::SCENARIOS,
    platform::foreign_objects::SCENARIOS,
    platform::connection_flood::HARD,
    membership::under_kube_apiserver::SCENARIOS,
    auth::applications::api_servers::SCENARIOS,
    auth::applications::patroni::SCENARIOS,
    migration::adoption::SCENARIOS,
    platform::deleted_objects::SCENARIOS,
    platform::rbac::SCENARIOS,
    platform::owner_references::SCENARIOS,
    platform::assigned_user_ids::SCENARIOS,
    platform::dashboards::SCENARIOS,
    platform::helm::SCENARIOS,
    storage::copied_volumes::SCENARIOS,
    upgrade::etcd_versions::SCENARIOS,
    upgrade::minor_upgrades::SCENARIOS,
    tls::operator_ca::HARD,
    tls::intermediate_cas::HARD,
    tls::external_certificates::HARD,
    tls::clock_jumps::HARD,
    tls::rotation_and_expiry::HARD,
    auth::authentication::HARD,
    auth::users::HARD,
    tls::switching::HARD,
    platform::network_policy::HARD,
    platform::plugin::HARD,
    backup::stores::HARD,
    backup::samples::HARD,
    backup::cut_connection::HARD,
    backup::killed_jobs::HARD,
    backup::restore_variants::HARD,
    continuous::HARD,
    backup::restore_refusals::HARD,
    storage::quota_and_defragmentation::HARD,
    migration::join_and_retire::HARD,
    storage::inconsistent_data::HARD,
    backup::restore_source::SCENARIOS,
    storage::data_protection::SCENARIOS,
    storage::deleted_pvc::SCENARIOS,
    migration::old_cluster_safety::SCENARIOS,
    backup::overdue_schedule::SCENARIOS,
    backup::velero::SCENARIOS,
    backup::restore_from_other_tools::SCENARIOS,
    recovery::drill::SCENARIOS,
];

/// Those in no suite: they need more than this work tree, or only measure.
pub(crate) const APART: &[&[Scenario]] = &[
    upgrade::version_skew::SCENARIOS,
    upgrade::from_release::SCENARIOS,
    continuous::SKEW,
    bench::recovery_times::SCENARIOS,
    recovery::healing::APART,
    bench::backup_times::SCENARIOS,
    continuous::APART,
    bench::client_load::SCENARIOS,
];

/// All scenarios, in the order in which they are run.
pub(crate) fn all() -> impl Iterator<Item = &'static Scenario> {
    MAIN.iter().chain(HARD).chain(APART).copied().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_make_namespaces() {
        let mut names: Vec<_> = all().map(|scenario| scenario.name).collect();
        let count = names.len();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), count);
        assert!(names.iter().all(|name| {
            name.bytes()
                .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        }));
    }
}
