//! The operator: it turns an `EtcdCluster` into a StatefulSet and a few
//! objects around it, and sizes it. It talks to the API server and to nobody
//! else; membership is the agents' business.
//!
//! ```text
//!   dereference ─▶ validate ─▶ plan ─▶ build ─▶ apply ─▶ status
//!      reads        pure      pure    pure    writes   writes
//! ```
//!
//! Backups have a queue and a pipeline of their own (`backup`).
//!
//! A cluster of which the watches say that nothing is to be done does not get that far (`watched`, `rest`).

mod backup;
pub mod cli;
mod cluster;
pub mod generate;
mod k8s;
mod pki;
pub mod run;
mod runtime;

pub use runtime::logs;
