//! The operator. It turns an `EtcdCluster` into a StatefulSet and the objects around it, and runs backups as Jobs.
//!
//! It connects to the API server only, never to etcd: the agents manage membership. ARCHITECTURE.md describes the modules
//! and the order in which they may import each other.

mod backup;
pub mod cli;
mod cluster;
pub mod generate;
mod k8s;
mod pki;
pub mod run;
mod runtime;

pub use runtime::logs;
