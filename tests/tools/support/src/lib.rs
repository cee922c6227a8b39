//! Helpers of all tests against real programs: a local etcd and API server, certificates, clients that inspect and write to
//! etcd, waiting, and the cost of processes.

pub mod api_server;
pub mod authority;
pub mod etcd;
pub mod free_space;
pub mod http;
pub mod local_etcd;
pub mod meter;
pub mod process;
pub mod wait;
pub mod writer;
pub mod written;
