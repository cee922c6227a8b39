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

// The former flat paths, until all crates use the grouped ones.
pub use flat::*;
#[allow(missing_docs)]
mod flat {
    pub use crate::crd::{
        bad_quantities as quantities, cluster, defragmentation, deprecated, endpoints, healing, migration, network,
        sizes as bounds, status, template, tls, users, window, zones,
    };
    pub use crate::protocol::orders::replacement;
    pub use crate::protocol::{
        backup_result, birth, declared_users, environment, image, names, restore_point, snapshot_source, status_report,
        transport, workload,
    };
    pub use crate::values::flags::{self, allowed as options, limits};
    pub use crate::values::{duration, id, revision, version};
    pub mod auth {
        pub use crate::crd::auth::*;
        pub use crate::protocol::workload::AuthWish;
    }
    pub mod backup {
        pub use crate::crd::backup::*;
        pub use crate::values::restore_target::{self as target, RestoreTarget};
    }
    pub mod rollback {
        pub use crate::catalog::sources;
        pub use crate::protocol::orders::rollback::*;
    }
}
// End of the former flat paths.
