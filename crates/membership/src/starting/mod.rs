//! Decisions while etcd is not running.

pub(crate) mod adoption;
pub(crate) mod bootstrap;
pub(crate) mod bootstrap_claim;
pub(crate) mod failed_starts;
mod join;
pub(crate) mod join_order;
pub(crate) mod migration;
mod origin;
pub(crate) mod resume;
