//! Reads the other seats: the Status of their etcd, and the report of their agent.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use futures::future::join_all;
use hyper::Response;
use hyper::body::Bytes;
use muster_api::crd::status::SeatPhase;
use muster_api::protocol::names::{AGENT_PORT, CLIENT_PORT, REPORT_PORT};
use muster_api::protocol::status_report::StatusReport;
use muster_api::protocol::transport::Transport;
use muster_api::values::version::MinorVersion;
use muster_membership::{ClusterId, MemberId, Peer, Reading, Reason, Seat, Time};
use tokio::sync::Notify;

use super::Observer;
use super::PEER_TIMEOUT;
use super::read::{merge_reading, timed};
use super::reports::for_core;
use super::unread::Cause;
use crate::etcd::{Failure, MemberStatus};
use crate::kubernetes::PeerAddress;
use crate::net::secure_get::ConnectionPool;
use crate::pod::certificates::Certificates;
use crate::pod::config::Config;
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::voters::settled_since;

/// How much longer to wait for etcd once its agent has reported that it is starting as a learner.
const STARTING_TIMEOUT: Duration = Duration::from_millis(10);

/// Another seat, including what the core does not need to know.
#[derive(Debug, Default)]
pub(super) struct OtherSeat {
    pub(super) peer: Peer,
    /// The size of its database in bytes; 0 if etcd did not respond.
    database: u64,
    /// Its agent's report, if that responded.
    report: Option<StatusReport>,
    /// The address and the error of each request that failed.
    failures: Vec<(String, String)>,
}

impl Observer {
    /// Queries the etcd and the agent of every other seat concurrently.
    pub(super) async fn poll_peers(
        &self,
        at: Time,
        addresses: &BTreeMap<Seat, PeerAddress>,
        needed: bool,
    ) -> Option<BTreeMap<Seat, OtherSeat>> {
        if !needed {
            return None;
        }
        let asked = addresses
            .iter()
            .map(|(seat, address)| async move { (*seat, self.poll_peer(at, *seat, address).await) });
        Some(join_all(asked).await.into_iter().collect())
    }

    async fn poll_peer(&self, at: Time, seat: Seat, address: &PeerAddress) -> OtherSeat {
        let url = self.ctx.client_url(address);
        let (status, report) = self.poll_etcd_and_agent(&url, seat, address).await;
        let failures = self.failures(seat, address, status.as_ref().err(), &report);
        let mut peer = Peer {
            terminating: address.terminating,
            ..Peer::default()
        };
        if let Ok(report) = &report {
            let etcd = status.as_ref().ok().map(|(_, answer)| answer);
            self.ctx.birth.saw_revisions(revisions(report, etcd));
        }
        let mut database = 0;
        match status {
            Ok((sent, answer)) => {
                database = answer.usage.size;
                peer.etcd = Reading::saw(self.ctx.time(sent), answer.status);
            }
            Err(failure) => peer.etcd.fail(at, failure.unread()),
        }
        let agent = report.as_ref().map(for_core).map_err(Cause::unread);
        merge_reading(&mut peer.agent, at, Some(agent));
        OtherSeat {
            peer,
            database,
            report: report.ok(),
            failures,
        }
    }

    /// Describes the requests to a seat that failed. One whose agent reports no member is not expected to run etcd.
    fn failures(
        &self,
        seat: Seat,
        address: &PeerAddress,
        etcd: Option<&Failure>,
        report: &anyhow::Result<StatusReport>,
    ) -> Vec<(String, String)> {
        let at = |port: u16| format!("{} at {}:{port}", self.ctx.names.pod(seat.0), address.host);
        let etcd = etcd.filter(|_| !report.as_ref().is_ok_and(|report| report.member_id.is_none()));
        let port = report_port(&self.ctx.config);
        let agent = report.as_ref().err().map(|error| {
            if error.is::<tokio::time::error::Elapsed>() {
                (at(port), "timed out".to_owned())
            } else {
                (at(port), format!("{error:#}"))
            }
        });
        etcd.map(|error| (at(CLIENT_PORT), error.to_string()))
            .into_iter()
            .chain(agent)
            .collect()
    }

    /// Queries a seat's etcd and agent concurrently. Does not wait for a starting learner, which would delay every poll
    /// of every other seat.
    async fn poll_etcd_and_agent(
        &self,
        url: &str,
        seat: Seat,
        address: &PeerAddress,
    ) -> (Result<(Instant, MemberStatus), Failure>, anyhow::Result<StatusReport>) {
        let starts = Notify::new();
        let enough = async {
            starts.notified().await;
            tokio::time::sleep(STARTING_TIMEOUT).await;
        };
        let report = async {
            let report = fetch_report(&self.report_connections, &self.ctx.config, seat, address, PEER_TIMEOUT).await?;
            if starts_as_learner(&report) {
                starts.notify_one();
            }
            Ok(report)
        };
        let responses = tokio::join!(
            timed("a peer's etcd", self.ctx.requests.status(url, PEER_TIMEOUT, enough)),
            timed("a peer's agent", report)
        );
        match responses {
            // Such an etcd may still respond, and name a leader, but it cannot vote. Its agent cannot act either.
            (_, Ok(report)) if report.reason == Reason::DiskStalled.name() => {
                const WHY: &str = "its disk hangs";
                (Err(Failure::Unknown(WHY.into())), Err(anyhow::anyhow!(WHY)))
            }
            responses => responses,
        }
    }
}

/// Another seat's own problem with its certificates. One that it only repeats does not count, or two seats would keep it alive.
fn certificate_problem(report: &StatusReport) -> Option<String> {
    let StatusReport { pod, why, .. } = report;
    let repeated = || format!("this member has no leader, and cannot connect to {pod}, where {why}");
    report.certificate_is_unusable.then(repeated)
}

/// The revisions that another seat reports. Its member's is optional in the report, so etcd's own
/// counts too. Addresses are reused, so etcd must belong to the cluster that the agent reports.
fn revisions(report: &StatusReport, etcd: Option<&MemberStatus>) -> impl Iterator<Item = u64> + use<> {
    let cluster = report.cluster_id.map(|id| ClusterId(id.0));
    let etcd = etcd.filter(|etcd| Some(etcd.status.identity.cluster) == cluster);
    let shown = [
        report.highest_revision,
        report.adoptable_revision,
        etcd.map(|etcd| etcd.usage.revision),
    ];
    shown.into_iter().flatten()
}

/// Records what the other seats report besides their state.
pub(super) fn note_others(member: &mut LocalMember, at: Time, others: &BTreeMap<Seat, OtherSeat>) {
    member
        .connections
        .record(at, others.values().flat_map(|other| &other.failures));
    member.observed.database = others.values().map(|other| other.database).max().unwrap_or(0);
    // A seat's certificates may explain why its etcd did not respond.
    let mut silent = others.values().filter(|other| other.peer.etcd.seen.is_none());
    member.peer_certificate_problem = silent.find_map(|other| certificate_problem(other.report.as_ref()?));
    let mut reports = others.values().filter_map(|other| other.report.as_ref());
    let members = reports.clone().filter(|report| report.member_id.is_some());
    // A member whose agent does not report its WAL's version does not count.
    let mut logs = members
        .clone()
        .filter_map(|report| report.log_version.as_ref())
        .peekable();
    member.peer_wals_upgraded = logs.peek().is_some() && logs.all(|version| version != "3.5");
    member.oldest_version = members.filter_map(|report| MinorVersion::of(&report.version)).min();
    let has_member = |(seat, other): (&Seat, &OtherSeat)| Some((*seat, other.report.as_ref()?.member_id.is_some()));
    member.peer_has_member = others.iter().filter_map(has_member).collect();
    // A newly promoted member's agent has not watched the voters for long, so it relies on an agent that has.
    let Some(list) = &member.observed.local_list else {
        return;
    };
    let shown = (list.cluster, member.voters.voters().clone());
    let since = settled_since(at);
    if reports.any(|report| settled(report).as_ref() == Some(&shown))
        && member.observed.voters_since.is_some_and(|known| known > since)
    {
        member.observed.voters_since = Some(since);
    }
}

/// Whether the seat's etcd is starting as a learner. A voter always gets the full timeout, because its failure to
/// respond may permit an action.
fn starts_as_learner(report: &StatusReport) -> bool {
    report.phase == SeatPhase::Joining && report.join_attempts > 0
}

/// The port that an error of [`read_report`] is about. If both ports fail, it returns the error of the plain one.
pub(crate) fn report_port(config: &Config) -> u16 {
    match config.certificates.transport() {
        Transport::Tls => REPORT_PORT,
        Transport::Plain | Transport::Both => AGENT_PORT,
    }
}

/// Reads the report of the agent at `host`, without checking which agent that is.
///
/// # Errors
/// There is no response within `within`, or it is not a report.
pub(crate) async fn read_report(
    connections: &ConnectionPool,
    config: &Config,
    host: &str,
    within: Duration,
) -> anyhow::Result<StatusReport> {
    let answer = ask_agent(connections, config, host, "/status", within).await?;
    anyhow::ensure!(answer.status() == 200, "{host}: {}", answer.status());
    Ok(serde_json::from_slice(answer.body())?)
}

/// Requests a path from the agent at `host`, over TLS if the cluster uses it.
pub(super) async fn ask_agent(
    connections: &ConnectionPool,
    config: &Config,
    host: &str,
    path: &str,
    within: Duration,
) -> anyhow::Result<Response<Bytes>> {
    let (plain, secure) = (format!("{host}:{AGENT_PORT}"), format!("{host}:{REPORT_PORT}"));
    let over_tls = connections.get(&config.certificates, &secure, path, within);
    // Reuse this connection too, because a draining pod would mistake each new one for a client.
    let none = Certificates::default();
    let in_plain_text = connections.get(&none, &plain, path, within);
    match config.certificates.transport() {
        Transport::Plain => in_plain_text.await,
        Transport::Tls => over_tls.await,
        // Try both concurrently, so that an unresponsive port cannot use up the other's time.
        Transport::Both => {
            let (secure, plain) = tokio::join!(over_tls, in_plain_text);
            secure.or(plain)
        }
    }
}

/// Reads the report of the agent of `seat`, whose pod the EndpointSlices have at `address`.
///
/// # Errors
/// Those of [`read_report`], or the report is from another pod.
async fn fetch_report(
    connections: &ConnectionPool,
    config: &Config,
    seat: Seat,
    address: &PeerAddress,
    within: Duration,
) -> anyhow::Result<StatusReport> {
    let host = &address.host;
    let report = read_report(connections, config, host, within).await?;
    if !is_from(&report, config, seat, address) {
        let StatusReport {
            pod, pod_uid, cluster, ..
        } = &report;
        tracing::debug!(
            host,
            ?seat,
            pod,
            pod_uid,
            cluster,
            "ignoring a report from an unexpected pod"
        );
        anyhow::bail!("{host} is the address of another pod");
    }
    Ok(report)
}

/// The cluster and its voters, if the report shows that none of them is new.
fn settled(report: &StatusReport) -> Option<(ClusterId, BTreeSet<MemberId>)> {
    let voters: BTreeSet<_> = report.settled_voters.iter().map(|id| MemberId(id.0)).collect();
    let cluster = ClusterId(report.cluster_id?.0);
    (!voters.is_empty()).then_some((cluster, voters))
}

/// Whether the report is from this cluster's pod for `seat`. Another pod may have reused the address.
fn is_from(report: &StatusReport, config: &Config, seat: Seat, address: &PeerAddress) -> bool {
    // An agent of format version 1 does not name its namespace.
    let namespace = report.namespace.as_ref().is_none_or(|name| *name == config.namespace);
    let pod = address.uid.as_ref().is_some_and(|uid| *uid == report.pod_uid);
    namespace && pod && report.cluster == config.cluster && report.seat == seat.0
}

#[cfg(test)]
mod tests {
    use muster_api::crd::status::Quorum;
    use serde::Serialize;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::kubernetes::mock_api::config;

    fn report() -> StatusReport {
        StatusReport {
            certificate_is_unusable: false,
            cluster: "c".into(),
            namespace: Some("ns".into()),
            seat: 1,
            pod: "c-1".into(),
            pod_uid: "u".into(),
            volume: "v".into(),
            has_data: false,
            member_id: None,
            cluster_id: None,
            phase: SeatPhase::Waiting,
            reason: String::new(),
            why: String::new(),
            since: String::new(),
            quorum: Quorum::Unknown,
            voters: 0,
            leader: None,
            wanted_seats: None,
            terminating: false,
            version: String::new(),
            log_version: None,
            snapshot_bytes: 0,
            join_attempts: 0,
            cut_off: false,
            learner_places: 1,
            beyond_3_5: false,
            derives_token_key: true,
            own_token_key: false,
            locked_out: false,
            downgrades: false,
            uptime_seconds: None,
            settled_voters: Vec::new(),
            defragmentation: String::new(),
            defragmentation_order: None,
            defragmentation_result: None,
            busy: false,
            unverified: false,
            outvoted: false,
            offers_own_data: false,
            data_hashes: Vec::new(),
            disk: None,
            room: None,
            restarted_seconds_ago: None,
            repair: None,
            awaits_turn: false,
            revision: 0,
            adoptable_revision: None,
            highest_revision: None,
        }
    }

    /// Whether `report` is accepted from an agent at the EndpointSlice address of seat 1.
    async fn counted(listener: &TcpListener, uid: Option<&str>, report: &impl Serialize) -> bool {
        let body = serde_json::to_string(report).unwrap();
        let address = PeerAddress {
            host: listener.local_addr().unwrap().ip().to_string(),
            uid: uid.map(str::to_owned),
            terminating: false,
        };
        let serve = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = [0; 1_024];
            _ = stream.read(&mut request).await.unwrap();
            let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", body.len());
            stream.write_all((head + &body).as_bytes()).await.unwrap();
        };
        let settings = config();
        let connections = ConnectionPool::default();
        let fetch = fetch_report(&connections, &settings, Seat(1), &address, Duration::from_secs(30));
        let (answer, ()) = tokio::join!(fetch, serve);
        answer.is_ok()
    }

    #[tokio::test]
    async fn only_the_report_of_the_expected_pod_is_accepted() {
        // A loopback address that no other test uses.
        let listener = TcpListener::bind(("127.0.82.1", AGENT_PORT)).await.unwrap();
        assert!(counted(&listener, Some("u"), &report()).await);
        let earlier = StatusReport {
            namespace: None,
            ..report()
        };
        assert!(counted(&listener, Some("u"), &earlier).await);
        let mut later = serde_json::to_value(report()).unwrap();
        (later["phase"], later["backup"]) = ("Restoring".into(), serde_json::json!({ "running": true }));
        later.as_object_mut().unwrap().remove("since");
        assert!(counted(&listener, Some("u"), &later).await);
        // The EndpointSlices have another pod there, or do not say which.
        assert!(!counted(&listener, Some("w"), &report()).await);
        assert!(!counted(&listener, None, &report()).await);
        let others = [
            StatusReport {
                cluster: "d".into(),
                ..report()
            },
            StatusReport {
                namespace: Some("other".into()),
                ..report()
            },
            StatusReport { seat: 2, ..report() },
        ];
        for other in others {
            assert!(!counted(&listener, Some("u"), &other).await, "{other:?}");
        }
    }

    #[test]
    fn a_voter_that_starts_again_is_waited_for() {
        for (phase, join_attempts, starts) in [
            (SeatPhase::Joining, 1, true),
            (SeatPhase::Joining, 0, false),
            (SeatPhase::Learner, 1, false),
        ] {
            assert_eq!(
                starts_as_learner(&StatusReport {
                    phase,
                    join_attempts,
                    ..report()
                }),
                starts,
                "{phase:?}"
            );
        }
    }
}
