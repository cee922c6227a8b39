//! The agent next to etcd: `muster-agent serve`.
//!
//! [`supervise`] keeps [`run`] running, whose loop observes, decides, publishes and acts. [`install`] copies the launcher to
//! where etcd's container can run it. A module imports only from modules to its right:
//!
//! ```text
//!   run > agent > act > report > maintenance > observe > member > context, metrics, clock
//! ```

mod act;
mod agent;
mod clock;
mod context;
pub(crate) mod install;
mod leadership;
mod maintenance;
mod member;
mod metrics;
mod observe;
mod report;
pub(crate) mod run;
pub(crate) mod supervise;
