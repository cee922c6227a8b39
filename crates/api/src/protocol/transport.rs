//! How members, agents and clients connect to a member: in plaintext, over TLS, or both.
//!
//! A running cluster is switched in steps, so that any two members can always connect:
//!
//! ```text
//!   Plain ◀──▶ Both ◀──▶ Tls
//! ```
//!
//! A member is reached at its peer URL in the member list. That URL is updated while the member runs, and the pods
//! before and after a step must both listen on it. So adjacent steps have a listener in common.

use std::fmt;
use std::str::FromStr;

use serde::Serialize;

use crate::protocol::names::{Names, PEER_PORT, TRANSIT_PORT};

/// The protocols that a cluster's pods serve.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub enum Transport {
    /// In plain text.
    #[default]
    Plain,
    /// Both, so that clients and members can be moved from one to the other.
    Both,
    /// Over TLS.
    Tls,
}

/// A scheme and port on which a member listens for its peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerListener {
    /// The usual port, in plain text.
    Plain,
    /// A separate port for TLS, because the usual one may still serve plaintext.
    Transit,
    /// The usual port, over TLS.
    Tls,
}

/// A text that names no [`PeerListener`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a known peer listener")]
pub struct UnknownListener(String);

impl Transport {
    /// The peer listeners of pods with this transport.
    #[must_use]
    pub fn listeners(self) -> &'static [PeerListener] {
        match self {
            Self::Plain => &[PeerListener::Plain],
            Self::Both => &[PeerListener::Plain, PeerListener::Transit],
            Self::Tls => &[PeerListener::Tls, PeerListener::Transit],
        }
    }

    /// The listener in the peer URLs while no switch is in progress.
    #[must_use]
    pub fn at_rest(self) -> PeerListener {
        match self {
            Self::Plain => PeerListener::Plain,
            Self::Both => PeerListener::Transit,
            Self::Tls => PeerListener::Tls,
        }
    }

    /// The listener that the peer URLs must use before the pods are replaced by those of `next`; `None` if that needs
    /// an intermediate step.
    #[must_use]
    pub fn on_the_way_to(self, next: Self) -> Option<PeerListener> {
        if self == next {
            return Some(self.at_rest());
        }
        let mut shared = self.listeners().iter().copied();
        shared.find(|listener| next.listeners().contains(listener))
    }

    /// The schemes on which such pods serve clients. They advertise the first.
    #[must_use]
    pub fn client_schemes(self) -> &'static [&'static str] {
        match self {
            Self::Plain => &["http"],
            Self::Both => &["http", "https"],
            Self::Tls => &["https"],
        }
    }

    /// True if pods of this kind have certificates.
    #[must_use]
    pub fn has_tls(self) -> bool {
        self != Self::Plain
    }
}

impl PeerListener {
    const ALL: [Self; 3] = [Self::Plain, Self::Transit, Self::Tls];

    /// The scheme of its URLs.
    #[must_use]
    pub fn scheme(self) -> &'static str {
        match self {
            Self::Plain => "http",
            Self::Transit | Self::Tls => "https",
        }
    }

    /// Its port.
    #[must_use]
    pub fn port(self) -> u16 {
        match self {
            Self::Plain | Self::Tls => PEER_PORT,
            Self::Transit => TRANSIT_PORT,
        }
    }

    /// The listener that a member's URL leads to.
    #[must_use]
    pub fn of_url(url: &str) -> Option<Self> {
        let (scheme, rest) = url.split_once("://")?;
        let port: u16 = rest.rsplit_once(':')?.1.parse().ok()?;
        let leads = |listener: &Self| listener.scheme() == scheme && listener.port() == port;
        Self::ALL.into_iter().find(leads)
    }
}

impl Names {
    /// The peer URL of a seat.
    pub fn peer_url(&self, listener: PeerListener, seat: u32, namespace: &str, domain: &str) -> String {
        let host = self.peer_host(seat, namespace, domain);
        format!("{}://{host}:{}", listener.scheme(), listener.port())
    }
}

impl fmt::Display for PeerListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.scheme(), self.port())
    }
}

impl FromStr for PeerListener {
    type Err = UnknownListener;

    fn from_str(text: &str) -> Result<Self, UnknownListener> {
        let named = |listener: &Self| listener.to_string() == text;
        let known = Self::ALL.into_iter().find(named);
        known.ok_or_else(|| UnknownListener(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Transport; 3] = [Transport::Plain, Transport::Both, Transport::Tls];

    #[test]
    fn members_are_reached_by_the_pods_before_and_after_each_step() {
        for (from, to) in ALL.into_iter().flat_map(|from| ALL.map(|to| (from, to))) {
            let way = from.on_the_way_to(to);
            let jump = from != to && from != Transport::Both && to != Transport::Both;
            assert_eq!(way.is_none(), jump, "{from:?} to {to:?}");
            if let Some(way) = way {
                assert!(from.listeners().contains(&way) && to.listeners().contains(&way));
            }
        }
    }

    #[test]
    fn no_two_listeners_of_a_pod_share_a_port() {
        for transport in ALL {
            let mut ports: Vec<_> = transport.listeners().iter().map(|listener| listener.port()).collect();
            ports.dedup();
            assert_eq!(ports.len(), transport.listeners().len(), "{transport:?}");
        }
    }

    #[test]
    fn a_listener_is_parsed_from_its_url_and_from_its_text() {
        for listener in PeerListener::ALL {
            let url = format!("{}://db-0.db-peer:{}", listener.scheme(), listener.port());
            assert_eq!(PeerListener::of_url(&url), Some(listener));
            assert_eq!(listener.to_string().parse(), Ok(listener));
        }
        for other in [
            "",
            "http://db-0",
            "http://db-0:2379",
            "https://db-0:x",
            "ftp://db-0:2380",
        ] {
            assert_eq!(PeerListener::of_url(other), None, "{other}");
        }
        assert!("tls".parse::<PeerListener>().is_err());
    }
}
