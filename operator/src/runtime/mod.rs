//! The process-level services that the controllers run on: leader election, concurrency limits, retries, shared state,
//! HTTP endpoints, metrics and logging.

pub(crate) mod concurrency;
pub(crate) mod context;
pub(crate) mod http;
pub(crate) mod lease;
pub mod logs;
pub(crate) mod metrics;
pub(crate) mod per_object;
pub(crate) mod retry;
