//! The agent beside etcd: `muster-agent serve`.
//!
//! ```text
//!   supervise ── keeps running ── run
//!                                  │
//!          ┌────────── observe ▶ decide ▶ act ──────────┐
//!          └──────────── report, Events ◀───────────────┘
//! ```
//!
//! [`run`] is the loop and [`agent`] the state between two turns of it; [`http`] is the port where others read
//! [`report`] and [`metrics`]. [`install`] puts the executable where etcd's container can run it.

pub(crate) mod act;
pub(crate) mod agent;
mod authentication;
mod certificate_ends;
pub(crate) mod clock;
mod comparison;
mod confirm;
mod defragmentation;
mod departures;
mod downgrade;
mod drain;
mod first_start;
mod http;
pub(crate) mod install;
mod learner_places;
mod log_renewal;
mod membership_changes;
pub(crate) mod metrics;
pub(crate) mod observe;
pub(crate) mod report;
mod room;
pub(crate) mod run;
mod snapshot_intake;
pub(crate) mod state;
pub(crate) mod supervise;
mod transfer;
mod volume_usage;
mod waits;
mod way_in;
