//! Snapshots, continuous backups, restores and rollbacks.

mod causes;
mod continuous;
mod cut_connection;
mod empty_start;
mod full_store;
mod injected_sidecars;
mod job_limits;
mod killed_jobs;
mod long_names;
mod overdue_schedule;
mod restore_from_other_tools;
mod restore_refusals;
mod restore_source;
mod restore_variants;
mod revision_scale;
mod rollback;
mod samples;
mod stores;
mod velero;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    injected_sidecars::SCENARIOS,
    job_limits::SCENARIOS,
    stores::SCENARIOS,
    samples::SCENARIOS,
    cut_connection::SCENARIOS,
    killed_jobs::SCENARIOS,
    restore_variants::SCENARIOS,
    restore_refusals::SCENARIOS,
    restore_source::SCENARIOS,
    overdue_schedule::SCENARIOS,
    empty_start::SCENARIOS,
    velero::SCENARIOS,
    restore_from_other_tools::SCENARIOS,
    continuous::SCENARIOS,
    rollback::SCENARIOS,
    revision_scale::SCENARIOS,
    causes::SCENARIOS,
    full_store::SCENARIOS,
    long_names::SCENARIOS,
];
