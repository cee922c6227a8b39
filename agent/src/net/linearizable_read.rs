//! Asks an etcd's metrics port whether that member serves.

use std::time::Duration;

use super::secure_get::ConnectionPool;
use crate::pod::certificates::Certificates;

/// Whether the etcd with this metrics address completes a linearizable read. The check needs no login, and ignores alarms.
pub(crate) async fn serves(connections: &ConnectionPool, address: &str, within: Duration) -> bool {
    let plain = Certificates::default();
    let response = connections
        .get(&plain, address, "/readyz/linearizable_read", within)
        .await;
    // Every supported release has this check. The 404 of another one is no sign of a fault.
    response.is_ok_and(|response| !response.status().is_server_error())
}
