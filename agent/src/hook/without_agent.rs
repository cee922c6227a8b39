//! The preStop hook's fallback for when the agent does not respond.
//!
//! The hook cannot know whether its seat is wanted. Only the agent container has a service account token, and an
//! unauthenticated response from another agent proves nothing, because any pod may have its IP address by now. So the
//! hook never removes a member. It transfers leadership and keeps etcd serving for a while. If the agent restarts, it
//! decides as usual. Otherwise the leader's agent removes an unwanted member, with all the usual safety checks.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use muster_api::protocol::names::METRICS_PORT;
use tokio::time::{Instant, sleep};

use super::etcdctl::Etcdctl;
use crate::net::http_get::http_get;

/// The timeout of a health check of the local etcd.
const CHECK_TIMEOUT: Duration = Duration::from_secs(1);
/// The interval between health checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The number of consecutive checks without a response after which etcd is considered stopped.
const FAILURE_THRESHOLD: u32 = 3;
/// The interval between attempts to transfer leadership.
const TRANSFER_INTERVAL: Duration = Duration::from_secs(5);

/// Transfers leadership, and returns when the local etcd has stopped serving.
pub(crate) async fn keep_serving(etcdctl: Etcdctl) {
    let etcd = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let (mut silent, mut due) = (0, Some(Instant::now()));
    while silent < FAILURE_THRESHOLD {
        match http_get(etcd, "/livez", CHECK_TIMEOUT).await {
            Ok(_) => silent = 0,
            Err(_) => silent += 1,
        }
        // Transfer only once, or two terminating pods would pass leadership back and forth.
        if silent == 0 && due.is_some_and(|at| at <= Instant::now()) {
            let done = etcdctl.transfer_leadership().await;
            due = (!done).then(|| Instant::now() + TRANSFER_INTERVAL);
        }
        sleep(CHECK_INTERVAL).await;
    }
}
