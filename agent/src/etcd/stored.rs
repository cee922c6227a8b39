//! Reads a member's stored member list through its peer port.
//!
//! etcd serves clients only after it has published its attributes through a leader. It serves peers earlier, because
//! joining members request this list (etcd `embed/etcd.go`, `etcdhttp/peer.go`). After a start without a quorum, no
//! other list is available.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_api::protocol::names::Names;
use muster_api::protocol::transport::Transport;
use muster_membership::{ClusterId, Member, MemberId, MemberList};
use serde::Deserialize;

use super::member;
use crate::net::http_get::http_get;
use crate::net::pod_metrics::MetricsPage;
use crate::net::secure_get::ConnectionPool;
use crate::pod::certificates::Certificates;

/// A member in etcd's JSON response, which omits empty fields.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    id: u64,
    #[serde(rename = "peerURLs")]
    peer_urls: Vec<String>,
    #[serde(default)]
    is_learner: bool,
    #[serde(default)]
    name: String,
}

/// Reads the member list from `host`, which includes the standard peer port.
///
/// # Errors
/// etcd does not respond, or the response is not a member list.
pub(crate) async fn stored_list(
    certificates: &Certificates,
    host: &str,
    names: &Names,
    within: Duration,
) -> anyhow::Result<MemberList> {
    let answer = match certificates.transport() {
        // With both transports, the standard peer port serves plain text.
        Transport::Plain | Transport::Both => http_get(host, "/members", within).await?,
        Transport::Tls => {
            let connections = ConnectionPool::default();
            connections.get(certificates, host, "/members", within).await?
        }
    };
    anyhow::ensure!(answer.status() == 200, "{host}: {}", answer.status());
    let cluster = answer
        .headers()
        .get("x-etcd-cluster-id")
        .and_then(|id| u64::from_str_radix(id.to_str().ok()?, 16).ok())
        .ok_or_else(|| anyhow::anyhow!("{host}: the member list has no cluster ID"))?;
    Ok(MemberList {
        cluster: ClusterId(cluster),
        members: read(answer.body(), names)?,
    })
}

/// Whether the etcd at this metrics address (with port) is running and has no leader. etcd reports this before it
/// serves clients (etcd `etcdhttp/health.go`), but not while it replays its WAL.
///
/// With a leader, `/health` also waits for a read, so it cannot tell that a busy etcd has one again. If etcd `had_none`, the longer
/// page of metrics is read instead.
///
/// # Errors
/// etcd does not respond.
pub(crate) async fn has_no_leader(host: &str, had_none: bool, within: Duration) -> anyhow::Result<bool> {
    if had_none {
        let metrics = MetricsPage::at(host, within).await?;
        return Ok(!metrics.progress().has_leader);
    }
    let answer = http_get(host, "/health", within).await?;
    Ok(String::from_utf8_lossy(answer.body()).contains("RAFT NO LEADER"))
}

fn read(body: &[u8], names: &Names) -> serde_json::Result<BTreeMap<MemberId, Member>> {
    let entries: Vec<Entry> = serde_json::from_slice(body)?;
    let entries = entries.into_iter();
    Ok(entries
        .map(|e| member(e.id, e.name, e.peer_urls, e.is_learner, names))
        .collect())
}

#[cfg(test)]
mod tests {
    use muster_membership::Seat;

    use super::*;

    /// A shortened response from etcd 3.5.21.
    const ANSWER: &str = r#"[
        {"id":7254306912345678901,"peerURLs":["http://c-0.c-peer.n.svc.cluster.local:2380"],"name":"c-0",
         "clientURLs":["http://c-0.c-peer.n.svc.cluster.local:2379"]},
        {"id":13528462389012345678,"peerURLs":["http://c-1.c-peer.n.svc.cluster.local:2380"],"isLearner":true}]"#;

    #[tokio::test]
    async fn a_busy_etcd_that_has_a_leader_again_is_not_taken_for_leaderless() {
        for (gauge, expected) in [(0, true), (1, false)] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let host = listener.local_addr().unwrap().to_string();
            let etcd = tokio::spawn(muster_http::serve_in_time(listener, move |path| {
                let needs_read = path == "/health" && gauge == 1;
                async move {
                    if needs_read {
                        std::future::pending::<()>().await;
                    }
                    muster_http::Answer::text(muster_http::StatusCode::OK, format!("etcd_server_has_leader {gauge}\n"))
                }
            }));
            let no_leader = has_no_leader(&host, true, Duration::from_secs(5)).await;
            assert_eq!(no_leader.unwrap(), expected);
            etcd.abort();
        }
    }

    #[test]
    fn members_and_learners_are_read_with_ids_beyond_53_bits() {
        let members = read(ANSWER.as_bytes(), &Names::new("c")).unwrap();
        let (first, second) = (
            &members[&MemberId(7_254_306_912_345_678_901)],
            &members[&MemberId(13_528_462_389_012_345_678)],
        );
        assert_eq!(
            (first.seat, first.learner, first.started()),
            (Some(Seat(0)), false, true)
        );
        assert_eq!(
            (second.seat, second.learner, second.started()),
            (Some(Seat(1)), true, false)
        );
    }
}
