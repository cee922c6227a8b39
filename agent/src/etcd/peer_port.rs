//! Sends a raft message to etcd's peer port, as another member would (`pipelineHandler` in etcd's `rafthttp/http.go`).

use anyhow::{Context as _, Result, ensure};
use http_body_util::Full;
use hyper::body::Bytes;
use muster_http::StatusCode;
use muster_http::client::Connection;
use muster_membership::leader_change::{MessageKind, RaftMessage, Responder};
use prost::Message as _;

use crate::net::secure_get::connect;
use crate::pod::certificates::Certificates;

/// The fields of `raftpb.Message` that an agent sets. All others, including the index, are 0 or empty.
#[derive(prost::Message)]
struct Encoded {
    #[prost(int32, tag = "1")]
    kind: i32,
    #[prost(uint64, tag = "2")]
    to: u64,
    #[prost(uint64, tag = "3")]
    from: u64,
    #[prost(uint64, tag = "4")]
    term: u64,
}

fn encode(message: &RaftMessage) -> Vec<u8> {
    let kind = match message.kind {
        MessageKind::StepDown => 4,
        MessageKind::Transfer => 13,
        MessageKind::Campaign => 14,
    };
    Encoded {
        kind,
        to: message.to.0,
        from: message.from.0,
        term: message.term,
    }
    .encode_to_vec()
}

/// How to connect to a peer port, at whichever address its pod has.
pub(crate) struct PeerAccess {
    pub(crate) port: u16,
    /// Empty for plain text, which peers still use during a switch to or from TLS.
    pub(crate) certificates: Certificates,
}

impl PeerAccess {
    /// Takes the port and the scheme from a peer URL.
    ///
    /// # Errors
    /// The URL is malformed, or has no port.
    pub(crate) fn of(certificates: &Certificates, peer_url: &str) -> Result<Self> {
        let url: hyper::Uri = peer_url.parse()?;
        Ok(Self {
            port: url.port_u16().with_context(|| format!("{peer_url} has no port"))?,
            certificates: match url.scheme_str() {
                Some("https") => certificates.clone(),
                _ => Certificates::default(),
            },
        })
    }
}

/// A connection to a member's peer port. The caller sets the timeouts.
#[derive(Debug)]
pub(crate) struct PeerPort {
    host: String,
    connection: Connection<Full<Bytes>>,
}

impl PeerPort {
    /// Connects to the member that responded at `client_url`. The host of its peer URL may still resolve to an earlier pod.
    ///
    /// # Errors
    /// The connection fails.
    pub(crate) async fn open(certificates: &Certificates, client_url: &str, member: &Responder) -> Result<Self> {
        let listed = member.list.members.get(&member.raft.status.identity.member);
        let peer_url = listed.and_then(|it| it.peer_urls.first()).context("no peer URL")?;
        let peer = PeerAccess::of(certificates, peer_url)?;
        let client: hyper::Uri = client_url.parse()?;
        let host = format!("{}:{}", client.host().context("the client URL has no host")?, peer.port);
        let stream = connect(&peer.certificates, &host).await.with_context(|| host.clone())?;
        Ok(Self {
            connection: Connection::open(stream).await?,
            host,
        })
    }

    /// Returns once raft has accepted the message.
    ///
    /// # Errors
    /// etcd rejects it, or the connection breaks.
    pub(crate) async fn send(mut self, message: &RaftMessage) -> Result<()> {
        let request = hyper::Request::post("/raft")
            .header("host", &self.host)
            .header("x-etcd-cluster-id", format!("{:x}", message.cluster.0))
            // etcd only checks that neither side is too old for the other.
            .header("x-server-version", "3.5.0")
            .header("x-min-cluster-version", "3.0.0")
            .body(encode(message).into())?;
        let status = self.connection.request(request, 4096).await?.status();
        ensure!(status == StatusCode::NO_CONTENT, "{} responded {status}", self.host);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::{ClusterId, MemberId};

    use super::*;

    #[test]
    fn a_message_has_only_a_type_two_members_and_a_term() {
        let bytes = |kind| {
            encode(&RaftMessage {
                kind,
                cluster: ClusterId(9),
                to: MemberId(1),
                from: MemberId(300),
                term: 7,
            })
        };
        assert_eq!(bytes(MessageKind::StepDown), b"\x08\x04\x10\x01\x18\xac\x02\x20\x07");
        assert_eq!(bytes(MessageKind::Transfer), b"\x08\x0d\x10\x01\x18\xac\x02\x20\x07");
        assert_eq!(bytes(MessageKind::Campaign), b"\x08\x0e\x10\x01\x18\xac\x02\x20\x07");
    }
}
