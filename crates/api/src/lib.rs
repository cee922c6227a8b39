//! What Muster's programs share. Each module imports only from the rows below its own:
//!
//! | Module | Content |
//! |---|---|
//! | [`catalog`], [`gate`] | Decisions that all programs must make alike: which data to restore, and when a deletion is safe |
//! | [`crd`] | The custom resources, their validation rules and their condition types |
//! | [`protocol`] | What one program writes and another reads: names, annotations, the birth record, reports |
//! | [`values`] | IDs, versions, times, quantities and etcd's flags, with their text forms |
//!
//! There is no I/O here. Everything is a type, or a function of its arguments.

pub mod catalog;
pub mod crd;
pub mod gate;
pub mod protocol;
pub mod values;

pub use crd::cluster::{EtcdCluster, EtcdClusterSpec};
pub use crd::status::EtcdClusterStatus;
pub use muster_reasons::{self as reasons, Reason};
pub use protocol::names::Names;
pub use values::digest::digest;
pub use values::event_note::event_note;
pub use values::id::HexId;
pub use values::quantity::quantity;
