//! Reads EndpointSlices to find the pods of other seats, and the pods that Services send clients to.

use std::collections::BTreeMap;
use std::net::IpAddr;

use k8s_openapi::api::discovery::v1::{Endpoint as SliceEndpoint, EndpointSlice};
use kube::ResourceExt;
use kube::api::ListParams;
use muster_membership::{Endpoint, Seat};

use super::Kubernetes;
use crate::pod::config::Config;

/// The label with the Service that a slice belongs to.
const SERVICE: &str = "kubernetes.io/service-name";

/// The address of a seat's pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PeerAddress {
    /// The IP address or host name, formatted for a URL.
    pub(crate) host: String,
    /// The pod's UID, if the EndpointSlices name it.
    pub(crate) uid: Option<String>,
    pub(crate) terminating: bool,
}

/// The content of the EndpointSlices.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Slices {
    /// The entry of this agent's own pod.
    pub(crate) own: Endpoint,
    /// True if Services may send new clients to this agent's own pod.
    pub(crate) own_serves: bool,
    /// The distance from this seat to the highest seat that may get new clients; 0 if no higher seat may.
    pub(crate) higher_serving: u32,
    /// True if this agent's own pod is terminating.
    pub(crate) own_terminating: bool,
    /// The pods of the other seats.
    pub(crate) peers: BTreeMap<Seat, PeerAddress>,
    /// The seat of each address that DNS should give for a peer URL, in either IP family.
    pub(crate) seats: BTreeMap<IpAddr, Seat>,
}

impl Kubernetes {
    /// Lists the EndpointSlices of the peer and client Services.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn read_slices(&self) -> Result<Slices, kube::Error> {
        let scope = ListParams::default().labels(&self.slice_selector());
        let list = self.slices.list(&scope).await?;
        Ok(read(&self.config, &list.items))
    }

    pub(super) fn slice_selector(&self) -> String {
        let names = self.config.names();
        format!("{SERVICE} in ({},{})", names.peer_service(), names.client_service())
    }
}

/// Evaluates slices of both IP families, because a Service's families need not include the pod's primary one.
fn read(config: &Config, slices: &[EndpointSlice]) -> Slices {
    let names = config.names();
    let own = config.addresses();
    // The slices of the two Services are updated separately, and either may lag by 1 s.
    let serving = slices
        .iter()
        .flat_map(routed)
        .filter_map(|endpoint| endpoint.target_ref.as_ref());
    let highest = serving
        .clone()
        .filter_map(|pod| names.seat_of_pod(pod.name.as_deref()?))
        .max();
    let mut found = Slices {
        own: Endpoint::Unpublished,
        own_serves: serving.clone().any(|pod| pod.uid.as_ref() == Some(&config.pod_uid)),
        higher_serving: highest
            .zip(names.seat_of_pod(&config.pod))
            .map_or(0, |(highest, own)| highest.saturating_sub(own)),
        own_terminating: false,
        peers: BTreeMap::new(),
        seats: BTreeMap::new(),
    };
    let mut ranks = BTreeMap::new();
    let of_peers = |slice: &&EndpointSlice| {
        slice
            .labels()
            .get(SERVICE)
            .is_none_or(|name| name != names.client_service())
    };
    for endpoint in slices.iter().filter(of_peers).flat_map(|slice| &slice.endpoints) {
        let Some(seat) = endpoint.hostname.as_deref().and_then(|host| names.seat_of_pod(host)) else {
            continue;
        };
        let uid = endpoint.target_ref.as_ref().and_then(|target| target.uid.as_deref());
        let Some(address) = endpoint.addresses.first() else {
            continue;
        };
        found.seats.extend(address.parse::<IpAddr>().map(|ip| (ip, Seat(seat))));
        if endpoint.hostname.as_deref() == Some(config.pod.as_str()) {
            if uid == Some(config.pod_uid.as_str()) && address.parse().is_ok_and(|ip| own.contains(&ip)) {
                found.own = Endpoint::Published;
                found.own_terminating |= is_terminating(endpoint);
            }
            continue;
        }
        let rank = rank(address, &own);
        if ranks.get(&seat).is_some_and(|known| *known < rank) {
            continue;
        }
        ranks.insert(seat, rank);
        found.peers.insert(Seat(seat), peer(endpoint, address));
    }
    found
}

/// The endpoints that may get new clients. kube-proxy uses the terminating ones only if no other serves (`CategorizeEndpoints` in
/// `pkg/proxy/topology.go`). `ready` is of no use: the peer Service sets `publishNotReadyAddresses`.
fn routed(slice: &EndpointSlice) -> impl Iterator<Item = &SliceEndpoint> + Clone {
    let serves = |endpoint: &&SliceEndpoint| endpoint.conditions.as_ref().and_then(|c| c.serving).unwrap_or(true);
    let serving = slice.endpoints.iter().filter(serves);
    let all_terminate = serving.clone().all(is_terminating);
    serving.filter(move |endpoint| all_terminate || !is_terminating(endpoint))
}

fn is_terminating(endpoint: &SliceEndpoint) -> bool {
    endpoint
        .conditions
        .as_ref()
        .and_then(|c| c.terminating)
        .unwrap_or(false)
}

/// Ranks an address of a dual-stack peer, lowest first. This pod's primary IP family is best, and a family that this
/// pod lacks is worst.
fn rank(address: &str, own: &[IpAddr]) -> usize {
    let ip: Option<IpAddr> = address.parse().ok();
    let same = |other: &IpAddr| ip.is_some_and(|ip| ip.is_ipv6() == other.is_ipv6());
    own.iter().position(same).unwrap_or(own.len())
}

fn peer(endpoint: &SliceEndpoint, address: &str) -> PeerAddress {
    PeerAddress {
        host: if address.contains(':') {
            format!("[{address}]")
        } else {
            address.to_owned()
        },
        uid: endpoint.target_ref.as_ref().and_then(|target| target.uid.clone()),
        terminating: is_terminating(endpoint),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::kubernetes::mock_api;

    /// The pod `c-0` with the UID `p`.
    fn config(pod_ip: &str, pod_ips: &str) -> Config {
        Config {
            pod_ip: pod_ip.parse().unwrap(),
            pod_ips: pod_ips.into(),
            ..mock_api::config()
        }
    }

    /// A slice of one family with these pods: name, UID, address.
    fn slice(family: &str, pods: &[(&str, &str, &str)]) -> EndpointSlice {
        let endpoint = |(name, uid, address): &(&str, &str, &str)| json!({ "addresses": [address], "hostname": name, "targetRef": { "kind": "Pod", "name": name, "uid": uid } });
        let endpoints: Vec<_> = pods.iter().map(endpoint).collect();
        serde_json::from_value(json!({ "addressType": family, "metadata": {}, "endpoints": endpoints })).unwrap()
    }

    #[test]
    fn termination_of_the_own_pod_is_matched_by_uid() {
        let config = config("10.0.0.5", "10.0.0.5");
        let is_terminating = |uid, terminating| {
            let mut slice = slice("IPv4", &[("c-0", uid, "10.0.0.5")]);
            let conditions = json!({ "terminating": terminating });
            slice.endpoints[0].conditions = serde_json::from_value(conditions).unwrap();
            read(&config, &[slice]).own_terminating
        };
        assert!(is_terminating("p", true));
        assert!(!is_terminating("p", false) && !is_terminating("earlier", true));
    }

    #[test]
    fn a_pod_is_published_with_an_address_of_either_family() {
        let v4 = |address| slice("IPv4", &[("c-0", "p", address)]);
        let v6 = |address| slice("IPv6", &[("c-0", "p", address)]);
        let dual = config("10.0.0.5", "10.0.0.5,fd00::5");
        let reversed = config("fd00::5", "fd00::5,10.0.0.5");
        let single = config("10.0.0.5", "10.0.0.5");
        let earlier = config("10.0.0.5", "");
        for (config, slices, published) in [
            (&dual, vec![v4("10.0.0.5")], true),
            (&dual, vec![v6("fd00::5")], true),
            (&dual, vec![v6("fd00:0:0::5")], true),
            (&dual, vec![v4("10.0.0.5"), v6("fd00::5")], true),
            (&reversed, vec![v4("10.0.0.5")], true),
            (&single, vec![v4("10.0.0.5")], true),
            (&earlier, vec![v4("10.0.0.5")], true),
            // An address of an earlier pod.
            (&dual, vec![v6("fd00::6")], false),
            (&dual, vec![v4("10.0.0.6"), v6("fd00::6")], false),
            // The pod has no address in this IP family.
            (&single, vec![v6("fd00::5")], false),
            (&dual, vec![], false),
        ] {
            let own = read(config, &slices).own;
            assert_eq!(own == Endpoint::Published, published, "{config:?} {slices:?}");
        }
        let other = slice("IPv6", &[("c-0", "another UID", "fd00::5")]);
        assert_eq!(read(&dual, &[other]).own, Endpoint::Unpublished);
    }

    #[test]
    fn services_send_no_new_clients_to_an_unready_or_terminating_pod() {
        let serves = |conditions: serde_json::Value| {
            let mut slice = slice("IPv4", &[("c-0", "p", "10.0.0.5"), ("c-1", "u", "10.0.0.6")]);
            slice.endpoints[0].conditions = serde_json::from_value(conditions).unwrap();
            read(&config("10.0.0.5", ""), &[slice]).own_serves
        };
        assert!(serves(json!(null)));
        assert!(serves(json!({ "ready": true, "serving": true, "terminating": false })));
        assert!(!serves(
            json!({ "ready": true, "serving": false, "terminating": false })
        ));
        assert!(!serves(json!({ "ready": true, "serving": true, "terminating": true })));
        assert!(!read(&config("10.0.0.5", ""), &[]).own_serves);
    }

    #[test]
    fn services_fall_back_on_terminating_pods_that_serve() {
        let mut slice = slice("IPv4", &[("c-0", "p", "10.0.0.5"), ("c-1", "u", "10.0.0.6")]);
        for endpoint in &mut slice.endpoints {
            endpoint.conditions = serde_json::from_value(json!({ "serving": true, "terminating": true })).unwrap();
        }
        assert!(read(&config("10.0.0.5", ""), &[slice]).own_serves);
    }

    #[test]
    fn a_peer_with_two_addresses_is_reached_in_this_pods_first_family_whatever_the_order_of_slices() {
        let both = || {
            [
                slice("IPv4", &[("c-1", "u", "10.0.0.6")]),
                slice("IPv6", &[("c-1", "u", "fd00::6")]),
            ]
        };
        let reversed = || {
            let [v4, v6] = both();
            [v6, v4]
        };
        for (config, host) in [
            (config("10.0.0.5", "10.0.0.5,fd00::5"), "10.0.0.6"),
            (config("fd00::5", "fd00::5,10.0.0.5"), "[fd00::6]"),
            (config("10.0.0.5", ""), "10.0.0.6"),
        ] {
            for slices in [both(), reversed()] {
                assert_eq!(read(&config, &slices).peers[&Seat(1)].host, host, "{config:?}");
            }
            // A peer that is published in only one IP family is reached in that family.
            let only = &both()[1..];
            assert_eq!(read(&config, only).peers[&Seat(1)].host, "[fd00::6]");
        }
    }

    #[test]
    fn the_client_service_shows_serving_pods_but_no_peers() {
        let config = config("10.0.0.5", "");
        let mut peers = slice("IPv4", &[("c-0", "p", "10.0.0.5"), ("c-1", "u", "10.0.0.6")]);
        let mut clients = peers.clone();
        clients.labels_mut().insert(SERVICE.into(), "c".into());
        for endpoint in &mut peers.endpoints {
            endpoint.conditions = serde_json::from_value(json!({ "serving": false })).unwrap();
        }
        let late = read(&config, &[peers.clone(), clients.clone()]);
        assert_eq!((late.own_serves, late.higher_serving), (true, 1));
        let drained = read(&config, &[peers]);
        assert_eq!((drained.own_serves, drained.higher_serving), (false, 0));
        let unnamed = read(&config, &[clients]);
        assert_eq!((unnamed.own, unnamed.peers.len()), (Endpoint::Unpublished, 0));
    }
}
