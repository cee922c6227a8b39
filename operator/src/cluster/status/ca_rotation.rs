//! The condition of a CA rotation: what clients must do, and by when.

use muster_api::Reason;
use muster_api::protocol::names::Certificate;

use crate::cluster::desired::DesiredCluster;
use crate::k8s::conditions::{CA_ROTATION, Finding};
use crate::pki::{Rotation, RotationStep};

/// The `CARotation` condition, while a step that can lock out clients is still ahead.
pub(super) fn finding(cluster: &DesiredCluster) -> Option<Finding> {
    let Rotation { next, at, held } = cluster.certificates.as_ref()?.rotation?;
    let secret = cluster.spec.names.certificate(Certificate::Client);
    let (reason, step, task, hold) = match next {
        RotationStep::Sign => (
            Reason::NewCAPending,
            "etcd starts serving a certificate from the new CA",
            format!(
                "load the new ca.crt, which contains both CAs (Secret {secret}, if Muster issues their certificate)"
            ),
            "BeforeSigning",
        ),
        RotationStep::Retire => (
            Reason::OldCARetiring,
            "etcd stops accepting certificates from the old CA",
            format!("load a certificate from the new CA (Secret {secret}, if Muster issues it)"),
            "BeforeRetiring",
        ),
    };
    let task = format!(
        "Before that, clients must {task}; restart those that read certificates only at startup, such as \
         kube-apiserver."
    );
    let (reason, message) = match (held, at) {
        (false, Some(at)) => (
            reason,
            format!(
                "The CA is being rotated. At {at:.0} at the earliest, {step}. {task} For more time, set spec.tls.holdRotation: {hold}."
            ),
        ),
        (_, at) => {
            let limit = at
                .map(|at| format!(", or at {at:.0} at the latest"))
                .unwrap_or_default();
            (
                Reason::CARotationHeld,
                format!("The CA rotation is on hold. When spec.tls.holdRotation allows it{limit}, {step}. {task}"),
            )
        }
    };
    Some(Finding::new(CA_ROTATION, true, reason, message))
}
