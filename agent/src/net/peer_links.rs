//! Reads from the pod's TCP sockets which other pods the local etcd has reached.
//!
//! etcd dials the registered peer URL of every other member, and keeps two streams open (`startPeer` in `rafthttp/peer.go`). Its own
//! gauge of active peers also counts the streams that others have opened. A lookup by the agent would not show what etcd has resolved.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use muster_api::protocol::names::{PEER_PORT, TRANSIT_PORT};

/// The path at which an agent serves [`PeerLinks::reached`] to the others.
pub(crate) const LINKS_PATH: &str = "/links";
const STREAMS: usize = 2;

/// The outgoing connections to peer ports.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct PeerLinks {
    /// The addresses to which etcd has its streams.
    pub(crate) reached: BTreeSet<IpAddr>,
    /// The addresses that have not responded to an attempt to connect yet.
    pub(crate) dialed: BTreeSet<IpAddr>,
}

impl PeerLinks {
    /// `None` if the kernel does not show the sockets. It walks all of the node's, so this is not for steady state.
    pub(crate) fn read() -> Option<Self> {
        let ipv4 = std::fs::read_to_string("/proc/net/tcp").ok()?;
        let ipv6 = std::fs::read_to_string("/proc/net/tcp6").unwrap_or_default();
        Some(Self::parse(&(ipv4 + &ipv6)))
    }

    fn parse(table: &str) -> Self {
        let (mut links, mut established) = (Self::default(), BTreeMap::<IpAddr, usize>::new());
        for (address, state) in table.lines().filter_map(to_peer_port) {
            match state {
                "01" => *established.entry(address).or_default() += 1,
                "02" => _ = links.dialed.insert(address),
                _ => {}
            }
        }
        established.retain(|_, count| *count >= STREAMS);
        links.reached.extend(established.keys());
        links
    }
}

/// A row's remote address and state. Addresses are 32-bit words in the host's byte order.
fn to_peer_port(row: &str) -> Option<(IpAddr, &str)> {
    let mut columns = row.split_whitespace().skip(2);
    let (address, port) = columns.next()?.split_once(':')?;
    u16::from_str_radix(port, 16)
        .ok()
        .filter(|port| [PEER_PORT, TRANSIT_PORT].contains(port))?;
    let word = |at: usize| Some(u32::from_str_radix(address.get(at..at + 8)?, 16).ok()?.to_ne_bytes());
    let address = match address.len() {
        8 => IpAddr::from(word(0)?),
        _ => IpAddr::from(<[u8; 16]>::try_from([word(0)?, word(8)?, word(16)?, word(24)?].concat()).ok()?),
    };
    Some((address.to_canonical(), columns.next()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_is_reached_with_two_outgoing_connections() {
        let table = "sl local_address rem_address st
            0: 0500000A:9001 0600000A:094C 01
            1: 0500000A:9002 0600000A:094C 01
            2: 0500000A:094C 0700000A:9003 01
            3: 0500000A:094C 0700000A:9004 01
            4: 0500000A:9005 0700000A:094C 01
            5: 0500000A:9006 0700000A:094C 06
            6: 0500000A:9007 0800000A:094C 02
            0: 000000FD000000000000000005000000:9008 000000FD000000000000000009000000:0951 01
            1: 000000FD000000000000000005000000:9009 000000FD000000000000000009000000:0951 01";
        let set = |addresses: &[&str]| addresses.iter().map(|it| it.parse().unwrap()).collect();
        let (reached, dialed) = (set(&["10.0.0.6", "fd00::9"]), set(&["10.0.0.8"]));
        assert_eq!(PeerLinks::parse(table), PeerLinks { reached, dialed });
    }
}
