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

mod answers;
mod apply;
mod backup;
mod build;
mod certificates;
pub mod cli;
mod conditions;
mod context;
mod controller;
mod dereference;
mod error;
mod events;
pub mod generate;
mod legacy;
mod managed_fields;
mod obstacle;
mod ownership;
mod plan;
mod platform;
mod readable;
mod reconcile;
mod rest;
pub mod run;
mod service;
mod sources;
mod status;
mod stored;
mod template_digest;
mod validate;
mod versions;
mod watched;
mod written;

pub use service::logs;
