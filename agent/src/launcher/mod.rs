//! The launcher, process 1 of etcd's container: `muster-launcher launch`.
//!
//! - The launcher decides nothing: it runs etcd as the agent orders, and reports its end. It adds only the tuning
//!   `defaults` that depend on etcd's container.
//! - etcd outlives the agent: a lost connection changes nothing for etcd.
//! - The holder of the volume's lock is the only one that runs etcd on it.
//!
//! It uses the socket's protocol and the volume's lock, and nothing of the API server, of etcd's
//! clients or of the agent: each pod has a copy of its executable, which is to be small.

pub(crate) mod config;
mod defaults;
mod etcdctl;
mod headroom;
pub(crate) mod launch;
mod link;
mod liveness;
mod prepare;
mod probes;
pub(crate) mod program;
mod programs;
pub(crate) mod readiness;
mod requests;
mod stop;
mod tail;
