//! Kubernetes helpers that the cluster and backup controllers share.
//!
//! - Reading: `watch`, `watch_health`, `read`, `response_limits`, `lenient`, `decode`, `platform`.
//! - Writing: `patch`, `managed_fields`, `ownership`, `events`, `rbac`.
//! - Building objects: `fields`, `container`, `template`, `template_digest`.
//! - Reporting: `conditions`, `diagnose`, `error`.

pub(crate) mod conditions;
pub(crate) mod container;
pub(crate) mod decode;
pub(crate) mod diagnose;
pub(crate) mod error;
pub(crate) mod events;
pub(crate) mod fields;
pub(crate) mod lenient;
pub(crate) mod managed_fields;
pub(crate) mod ownership;
pub(crate) mod patch;
pub(crate) mod platform;
pub(crate) mod rbac;
pub(crate) mod read;
pub(crate) mod response_limits;
pub(crate) mod template;
pub(crate) mod template_digest;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod watch;
pub(crate) mod watch_health;
