//! Detects that a stopping etcd has finished its requests, and only waits for watches and lease keep-alives.
//!
//! etcd would wait 7 s for those streams, which their clients never close. A fixed shorter time would not do: etcd stops its
//! listeners one after the other, so one can keep taking requests while a watch holds up another.

use std::time::Duration;

use muster_api::protocol::names::{CLIENT_PORT, METRICS_PORT};
use tokio::time::sleep;

use crate::net::address::until_closed;
use crate::net::pod_metrics::MetricsPage;

/// The time without a request after which all clients have moved, and the last response has been sent.
const QUIET: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_secs(2);
/// The interval at which the client port is tried until it is closed.
const PORT_INTERVAL: Duration = Duration::from_millis(50);

/// Returns once etcd is a follower that has closed its gRPC port, and has had no request for [`QUIET`]. Without its metrics, it
/// never returns.
pub(super) async fn finished() {
    // A watch through the JSON gateway can hold up `httpPort`. gRPC clients have then not been told to move, and a gap between
    // their requests proves nothing.
    sleep(PORT_INTERVAL).await;
    until_closed(&format!("127.0.0.1:{CLIENT_PORT}"), PORT_INTERVAL).await;
    let etcd = format!("127.0.0.1:{METRICS_PORT}");
    let mut before = None;
    loop {
        let page = MetricsPage::at(&etcd, TIMEOUT).await.ok();
        let counts = page.as_ref().and_then(Counts::of_follower);
        if counts
            .zip(before)
            .is_some_and(|(now, before)| now.is_idle_since(before))
        {
            return;
        }
        before = counts;
        sleep(QUIET).await;
    }
}

/// The gRPC calls so far, without bidirectional streams. The JSON gateway's requests are among them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Counts {
    started: u64,
    handled: u64,
}

impl Counts {
    /// `None` for a leader, which transfers leadership only at the end of its shutdown.
    fn of_follower(page: &MetricsPage) -> Option<Self> {
        let calls = |name| Some((page.sum(name, "")? - page.sum(name, r#""bidi_stream""#).unwrap_or(0.0)) as u64);
        let counts = Self {
            started: calls("grpc_server_started_total")?,
            handled: calls("grpc_server_handled_total")?,
        };
        (page.sum("etcd_server_is_leader", "")? < 1.0).then_some(counts)
    }

    fn is_idle_since(self, before: Self) -> bool {
        self == before && self.started == self.handled
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(leads: u8, started: &str, failed: u8) -> Option<Counts> {
        let text = format!(
            "etcd_server_is_leader {leads}\n\
             grpc_server_started_total{{grpc_type=\"unary\"}} {started}\n\
             grpc_server_started_total{{grpc_type=\"bidi_stream\"}} 3\n\
             grpc_server_handled_total{{grpc_code=\"OK\",grpc_type=\"unary\"}} 1e+06\n\
             grpc_server_handled_total{{grpc_code=\"Canceled\",grpc_type=\"unary\"}} {failed}\n"
        );
        Counts::of_follower(&text.as_str().into())
    }

    #[test]
    fn only_a_follower_without_open_or_recent_requests_is_idle() {
        let (open, done) = (
            counts(0, "1.000001e+06", 0).unwrap(),
            counts(0, "1.000001e+06", 1).unwrap(),
        );
        assert!(done.is_idle_since(done));
        assert!(!open.is_idle_since(open) && !done.is_idle_since(open));
        assert_eq!(counts(1, "1e+06", 0), None);
        assert_eq!(Counts::of_follower(&"etcd_server_is_leader 0\n".into()), None);
    }
}
