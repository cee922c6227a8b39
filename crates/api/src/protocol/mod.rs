//! The protocols between Muster's programs: object names, annotations, the birth record, and the agents' and Jobs' reports.
//!
//! During an upgrade, programs of different releases read what the others write. Keep every format compatible.

pub mod archiver;
pub mod backup_result;
pub mod birth;
pub mod declared_users;
pub mod environment;
pub mod image;
pub mod names;
pub mod orders;
pub mod restore_point;
pub mod rollback;
pub mod snapshot_source;
pub mod status_report;
pub mod transport;
pub mod workload;
