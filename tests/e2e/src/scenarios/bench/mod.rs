//! Benchmarks. docs/reference/performance.md has their methods and results.

pub(crate) mod backup_times;
pub(crate) mod client_load;
pub(crate) mod continuous_backup;
pub(crate) mod recovery_times;
pub(crate) mod rollback_times;
