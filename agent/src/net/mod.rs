//! HTTP requests to etcd and to other agents, and the backoff and the counters of all requests.

pub(crate) mod address;
pub(crate) mod backoff;
pub(crate) mod http_get;
pub(crate) mod linearizable_read;
pub(crate) mod peer_links;
pub(crate) mod pod_metrics;
pub(crate) mod request_counts;
pub(crate) mod secure_get;
