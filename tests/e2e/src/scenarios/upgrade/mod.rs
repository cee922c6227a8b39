//! Rollouts: of another etcd version, pod template or Muster release.

mod chart_release;
mod etcd_versions;
mod from_release;
mod minor_upgrades;
mod pod_template;
mod restart_cost;
mod stored_formats;
mod version_skew;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    pod_template::SCENARIOS,
    chart_release::SCENARIOS,
    etcd_versions::SCENARIOS,
    minor_upgrades::SCENARIOS,
    version_skew::SCENARIOS,
    restart_cost::SCENARIOS,
    from_release::SCENARIOS,
    stored_formats::SCENARIOS,
];
