//! The operator as a program: its Lease, retries, HTTP endpoints, metrics and logs.

pub(crate) mod concurrency;
pub(crate) mod context;
pub(crate) mod http;
pub(crate) mod lease;
pub mod logs;
pub(crate) mod metrics;
pub(crate) mod per_object;
pub(crate) mod retry;
