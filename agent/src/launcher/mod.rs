//! The launcher, PID 1 of the etcd container: `muster-launcher launch`.
//!
//! - The launcher makes no decisions. It runs etcd as the agent orders, and reports its exit. It adds only the tuning
//!   `defaults` that depend on the etcd container.
//! - etcd keeps running if the connection to the agent is lost.
//! - Only the holder of the volume lock runs etcd on that volume.
//!
//! Each pod has a copy of the executable, so it must stay small. It uses the socket protocol and the volume lock, but
//! not the Kubernetes client, the etcd client or the sidecar's code.

mod closed_ports;
pub(crate) mod config;
mod defaults;
mod defrag;
mod etcdctl;
mod headroom;
pub(crate) mod launch;
mod link;
mod liveness;
mod locking;
mod prepare;
mod probes;
pub(crate) mod program;
mod programs;
pub(crate) mod readiness;
mod requests;
mod signals;
mod stop;
mod tail;
mod threads;
