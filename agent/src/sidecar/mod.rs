//! The agent next to etcd: `muster-agent serve`.
//!
//! [`supervise`] keeps [`run`] running, whose loop observes, decides, publishes and acts. [`install`] copies the launcher to
//! where etcd's container can run it. ARCHITECTURE.md has the order in which the modules may import each other.

mod act;
mod agent;
mod clock;
mod context;
mod flags;
pub(crate) mod install;
mod leadership;
mod maintenance;
mod member;
mod metrics;
mod observe;
mod report;
mod rollback;
pub(crate) mod run;
mod sickness;
pub(crate) mod supervise;
