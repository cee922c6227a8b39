//! The interface between Muster's parts: the `EtcdCluster` API and those of its backups, the names of
//! the objects that belong to a cluster, the annotations on its StatefulSet, its
//! birth record, the agent's status report, and the table of reasons.
//!
//! There is no I/O here. Everything is a type, or a function of its arguments.

pub mod auth;
pub mod backup;
pub mod backup_result;
pub mod birth;
pub mod bounds;
pub mod catalog;
pub mod cluster;
pub mod declared_users;
pub mod defragmentation;
pub mod deprecated;
mod digest;
pub mod duration;
pub mod endpoints;
pub mod environment;
mod event_note;
pub mod flags;
pub mod gate;
pub mod healing;
pub mod id;
pub mod image;
pub mod limits;
pub mod migration;
pub mod names;
pub mod network;
pub mod options;
pub mod quantities;
mod quantity;
pub mod replacement;
pub mod restore_point;
pub mod revision;
pub mod rollback;
mod rules;
pub mod sha256;
pub mod snapshot_hash;
pub mod snapshot_source;
pub mod status;
pub mod status_report;
pub mod template;
pub mod tls;
pub mod transport;
pub mod users;
pub mod version;
pub mod window;
pub mod workload;
pub mod zones;

pub use cluster::{EtcdCluster, EtcdClusterSpec};
pub use digest::digest;
pub use event_note::event_note;
pub use id::HexId;
pub use muster_reasons::{self as reasons, Reason};
pub use names::Names;
pub use quantity::quantity;
pub use status::EtcdClusterStatus;
