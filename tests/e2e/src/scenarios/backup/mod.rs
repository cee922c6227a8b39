//! Snapshots, continuous backups, restores and rollbacks.

pub(crate) mod continuous;
pub(crate) mod cut_connection;
pub(crate) mod injected_sidecars;
pub(crate) mod job_limits;
pub(crate) mod killed_jobs;
pub(crate) mod overdue_schedule;
pub(crate) mod restore_from_other_tools;
pub(crate) mod restore_refusals;
pub(crate) mod restore_source;
pub(crate) mod restore_variants;
pub(crate) mod rollback;
pub(crate) mod samples;
pub(crate) mod stores;
pub(crate) mod velero;
