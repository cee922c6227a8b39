//! Benchmarks. docs/reference/performance.md and tests/BENCHMARKS.md describe them.

mod backup_times;
mod client_load;
mod continuous_backup;
mod day;
mod history;
mod recovery_times;
mod revision_check;
mod rollback_times;
mod sick_clients;
mod soak;
mod undelete;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    recovery_times::SCENARIOS,
    client_load::SCENARIOS,
    backup_times::SCENARIOS,
    rollback_times::SCENARIOS,
    continuous_backup::SCENARIOS,
    history::SCENARIOS,
    revision_check::SCENARIOS,
    undelete::SCENARIOS,
    sick_clients::SCENARIOS,
    day::SCENARIOS,
    soak::SCENARIOS,
];
