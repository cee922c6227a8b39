//! Classifies failed etcd requests for the request counter.

use muster_etcd::{Failure, UNHEALTHY};

/// Substrings of etcd's error messages (`rpctypes`), each with its `result` label.
const LABELS: [(&str, &str); 7] = [
    ("no leader", "no_leader"),
    ("leader changed", "no_leader"),
    ("timed out", "timeout"),
    ("database space exceeded", "no_space"),
    ("corrupt cluster", "corrupt"),
    (UNHEALTHY, "unhealthy"),
    ("learner", "learner"),
];

/// The value of the `result` label for this failure.
pub(super) fn kind(failure: &Failure) -> &'static str {
    if failure.is_auth_error() {
        return "permission_denied";
    }
    match (LABELS.iter().find(|(phrase, _)| failure.says(phrase)), failure) {
        (Some((_, kind)), _) => kind,
        (None, Failure::Refused(_)) => "refused",
        // Usually a failed connection.
        (None, Failure::Unknown(_)) => "unavailable",
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use crate::etcd::Etcd;
    use crate::etcd::mock_etcd::{Answer, MockEtcd};

    /// Sends a request to `url`, and returns the label that its failure is counted under.
    async fn counted(url: &str) -> String {
        let etcd = Etcd::default();
        let answer = etcd.listed_members(url).await;
        assert!(answer.is_err(), "{answer:?}");
        let (kinds, mut text) = (etcd.counts.family(), String::new());
        let mut registry = prometheus_client::registry::Registry::default();
        registry.register("requests", "", kinds);
        prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
        let counted = text
            .lines()
            .find_map(|line| line.strip_prefix("requests_total{result=\""));
        counted.and_then(|kind| kind.strip_suffix("\"} 1")).unwrap().to_owned()
    }

    #[tokio::test]
    async fn failures_are_counted_by_error_message() {
        for (phrase, kind) in [
            ("etcdserver: no leader", "no_leader"),
            (
                "etcdserver: request timed out, possibly due to connection lost",
                "timeout",
            ),
            ("etcdserver: mvcc: database space exceeded", "no_space"),
            ("etcdserver: unhealthy cluster", "unhealthy"),
            ("etcdserver: rpc not supported for learner", "learner"),
            ("etcdserver: permission denied", "permission_denied"),
            ("etcdserver: member not found", "refused"),
            ("etcdserver: server stopped", "unavailable"),
        ] {
            let etcd = MockEtcd::start(move |_| Answer::Refusal(phrase)).await;
            assert_eq!(counted(&etcd.url()).await, kind, "{phrase}");
        }
    }

    #[tokio::test]
    async fn a_timeout_is_distinguished_from_a_refused_connection() {
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = silent.local_addr().unwrap().port();
        assert_eq!(counted(&format!("http://127.0.0.1:{port}")).await, "timeout");
        drop(silent);
        assert_eq!(counted(&format!("http://127.0.0.1:{port}")).await, "unavailable");
    }
}
