//! The stop hook of a pod whose agent is not there.
//!
//! The hook's process cannot know whether its seat is wanted: only the agent's container has a token
//! for the API server, and what other agents answer without one is no proof (any pod may have their
//! address by now). So it removes nobody. It hands leadership on and lets etcd serve for a while: an
//! agent that comes back decides as always, and if the seat is not wanted, the agent beside the
//! leader removes its member meanwhile, with everything that such a step needs.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use muster_api::protocol::names::METRICS_PORT;
use tokio::time::{Instant, sleep};

use super::etcdctl::Etcdctl;
use crate::net::http_get::http_get;

/// Time that the local etcd gets to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// Interval between two looks at it.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Looks without an answer after which it is taken not to serve.
const SILENT: u32 = 3;
/// Interval between two attempts to hand leadership on.
const HAND_OVER_INTERVAL: Duration = Duration::from_secs(5);

/// Hands leadership on, and returns when the local etcd has stopped serving.
pub(crate) async fn serve_on(etcdctl: Etcdctl) {
    let etcd = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let (mut silent, mut due) = (0, Some(Instant::now()));
    while silent < SILENT {
        match http_get(etcd, "/livez", ANSWER_TIMEOUT).await {
            Ok(_) => silent = 0,
            Err(_) => silent += 1,
        }
        // Once: two pods that end would hand it to each other and back.
        if silent == 0 && due.is_some_and(|at| at <= Instant::now()) {
            let done = etcdctl.hand_over().await;
            due = (!done).then(|| Instant::now() + HAND_OVER_INTERVAL);
        }
        sleep(LOOK_INTERVAL).await;
    }
}
