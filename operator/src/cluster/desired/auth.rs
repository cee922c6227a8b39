//! What the agents are asked to do about etcd's authentication.

use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::transport::Transport;
use muster_api::protocol::workload::AuthWish;

use super::tls::MemberTransport;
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
