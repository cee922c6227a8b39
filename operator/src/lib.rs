//! The operator. It turns an `EtcdCluster` into a StatefulSet and the objects around it, and runs backups as Jobs.
//!
//! It connects to the API server only, never to etcd: the agents manage membership. ARCHITECTURE.md describes the modules
//! and the order in which they may import each other.

mod backup;
pub mod certificates;
pub mod cli;
mod cluster;
mod k8s;
mod pki;
pub mod run;
mod runtime;
pub mod samples;
#[cfg(test)]
mod tests;
pub mod yaml;

pub use runtime::logs;
