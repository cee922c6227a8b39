//! The scenarios, one file for each theme.

mod additions;
mod addresses;
mod api_down;
mod authentication;
mod backup_cut;
mod backup_killed;
mod backup_times;
mod backups;
mod bad_input;
mod claims;
mod client_load;
mod clients;
mod continuous;
mod control_plane;
mod copies;
mod create;
mod cycles;
mod dashboards;
mod deputy;
mod disaster;
mod dns;
mod etcd_image;
mod failures;
mod gitops;
mod growth;
mod helm;
mod hostile;
mod http_port;
mod injected;
mod job_limits;
mod joining;
mod last_copy;
mod leaving;
mod lifecycle;
mod login_token;
mod maintenance;
mod manual;
mod migration_auth;
mod mistakes;
mod moving;
mod network;
mod no_operator;
mod nodes;
mod owners;
mod partition;
mod platform;
mod plugin;
mod pod_settings;
mod reasons;
mod recovery;
mod recovery_times;
mod rescue;
mod restore_refused;
mod restored;
mod restores;
mod rights;
mod samples;
mod scale;
mod self_check;
mod skew;
mod storms;
mod strangers;
mod takeover;
mod template;
mod tls;
mod tls_apart;
mod tls_brought;
mod tls_clock;
mod tls_rotation;
mod tls_switch;
mod typed;
mod upgrade_from;
mod upgrades;
mod users;
mod versions;
mod volumes;
mod writes;
mod wrong_data;

use crate::scenario::Scenario;

/// The main scenarios: what a user does, and what happens to every cluster.
pub(crate) const MAIN: &[&[Scenario]] = &[
    self_check::SCENARIOS,
    create::SCENARIOS,
    scale::SCENARIOS,
    writes::SCENARIOS,
    lifecycle::SCENARIOS,
    pod_settings::SCENARIOS,
    login_token::SCENARIOS,
    rescue::SCENARIOS,
    last_copy::SCENARIOS,
    no_operator::SCENARIOS,
    cycles::SCENARIOS,
    migration_auth::SCENARIOS,
    tls::MAIN,
    http_port::SCENARIOS,
    users::MAIN,
    bad_input::SCENARIOS,
    gitops::SCENARIOS,
    injected::SCENARIOS,
    job_limits::SCENARIOS,
    etcd_image::SCENARIOS,
    typed::SCENARIOS,
    continuous::MAIN,
    manual::SCENARIOS,
];

/// The hard ones: what breaks at the worst moment.
pub(crate) const HARD: &[&[Scenario]] = &[
    joining::SCENARIOS,
    leaving::SCENARIOS,
    deputy::SCENARIOS,
    volumes::SCENARIOS,
    growth::SCENARIOS,
    claims::SCENARIOS,
    partition::SCENARIOS,
    recovery::SCENARIOS,
    recovery_times::HARD,
    client_load::HARD,
    nodes::HARD,
    storms::SCENARIOS,
    template::SCENARIOS,
    dns::SCENARIOS,
    addresses::SCENARIOS,
    additions::SCENARIOS,
    api_down::SCENARIOS,
    reasons::SCENARIOS,
    mistakes::SCENARIOS,
    failures::SCENARIOS,
    hostile::SCENARIOS,
    strangers::HARD,
    control_plane::SCENARIOS,
    clients::api_servers::SCENARIOS,
    clients::patroni::SCENARIOS,
    takeover::SCENARIOS,
    restored::SCENARIOS,
    rights::SCENARIOS,
    owners::SCENARIOS,
    platform::SCENARIOS,
    dashboards::SCENARIOS,
    helm::SCENARIOS,
    copies::SCENARIOS,
    versions::SCENARIOS,
    upgrades::SCENARIOS,
    tls::HARD,
    tls_apart::HARD,
    tls_brought::HARD,
    tls_clock::HARD,
    tls_rotation::HARD,
    authentication::HARD,
    users::HARD,
    tls_switch::HARD,
    network::HARD,
    plugin::HARD,
    backups::HARD,
    samples::HARD,
    backup_cut::HARD,
    backup_killed::HARD,
    restores::HARD,
    continuous::HARD,
    restore_refused::HARD,
    maintenance::HARD,
    moving::HARD,
    wrong_data::HARD,
    disaster::restoring::SCENARIOS,
    disaster::harmless::SCENARIOS,
    disaster::gate::SCENARIOS,
    disaster::migration::SCENARIOS,
    disaster::backup_health::SCENARIOS,
    disaster::velero::SCENARIOS,
    disaster::other_tools::SCENARIOS,
    disaster::drill::SCENARIOS,
];

/// Those in no suite: they need more than this work tree, or only measure.
pub(crate) const APART: &[&[Scenario]] = &[
    skew::SCENARIOS,
    upgrade_from::SCENARIOS,
    continuous::SKEW,
    recovery_times::SCENARIOS,
    nodes::APART,
    backup_times::SCENARIOS,
    continuous::APART,
    client_load::SCENARIOS,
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
