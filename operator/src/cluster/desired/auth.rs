//! What the agents are asked to do about etcd's authentication.

use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::transport::{PeerListener, Transport};
use muster_api::protocol::workload::AuthWish;

use super::tls::{MemberTransport, TransportPlan};
use crate::cluster::observe::ObservedCluster;
use crate::cluster::spec::ValidSpec;

/// The request that the StatefulSet carries. `pods` is the transport of the pods that are created now.
pub(super) fn request(
    spec: &ValidSpec,
    reached: MemberTransport,
    pods: Transport,
    published: &EtcdClusterStatus,
) -> AuthWish {
    // Before the pods lose their certificates, the operator must learn whether authentication is off.
    let loses_tls = !spec.transport.has_tls() && matches!(reached, MemberTransport::ByPods(from) if from.has_tls());
    match spec.auth {
        // etcd identifies agents by their certificates, so agents without one would be locked out.
        Some(true) if pods != Transport::Tls => AuthWish::Nothing,
        Some(true) => AuthWish::On,
        Some(false) => AuthWish::Off,
        None if published.auth.is_some() || loses_tls => AuthWish::Tell,
        None => AuthWish::Nothing,
    }
}

/// Whether a client without a certificate or a password may have access.
pub(super) fn is_open(
    spec: &ValidSpec,
    switch: &TransportPlan,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
) -> bool {
    // The members keep this listener until the last pod that accepts plain text is gone.
    let is_switching = switch.listener == Some(PeerListener::Transit.to_string());
    let demands_tls = switch.pods == Transport::Tls && !is_switching;
    let is_enabled = published.auth.as_ref().is_some_and(|auth| auth.enabled);
    let demands_password = spec.auth == Some(true) && (is_enabled || observed.set.is_none());
    !demands_tls && !demands_password
}
