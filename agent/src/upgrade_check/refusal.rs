//! What the check answers if a change must not be made.

use muster_api::Names;
use muster_api::protocol::names::Certificate;
use muster_api::reasons::cure::Cure;

use self::Kind::{Impossible, Risky};
use super::facts::Lockout;

/// Why the change must not be made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Refusal {
    pub(super) kind: Kind,
    /// A clause.
    pub(super) cause: String,
    /// Steps that make the same change safely.
    pub(super) cure: Option<Cure>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// The change may become possible within moments.
    Unhealthy,
    /// It costs the quorum or data, which an administrator may accept.
    Risky,
    /// It cannot work.
    Impossible,
}

impl Kind {
    pub(super) fn because(self, cause: impl Into<String>) -> Refusal {
        Refusal {
            kind: self,
            cause: cause.into(),
            cure: None,
        }
    }
}

impl Refusal {
    pub(super) fn with(self, cure: Option<Cure>) -> Self {
        Self { cure, ..self }
    }
}

impl Lockout {
    pub(super) fn refusal(self, names: &Names) -> Refusal {
        match self {
            Self::LosesSecret => Impossible
                .because(format!(
                    "the data on the PVCs needs the root password in Secret {names}, and the new pods would not have it (if \
                     that password is not in use, delete the Secret). Set auth.rbac.create=true, and copy the password into \
                     auth.rbac.rootPassword or a Secret of your own"
                ))
                .with(Some(Cure::KeepPassword(names.to_string()))),
            Self::NoPassword => Risky.because(
                "the Secret in auth.rbac.existingSecret has no text under the root password's key. Put the password \
                 there before the upgrade that names it. If the password is a new one, add the present one under the same \
                 key followed by -previous",
            ),
            Self::TooLong => Impossible.because(
                "the root password in auth.rbac.existingSecret has more than 72 bytes, which etcd cannot hash, so it would not \
                 take effect. Put a shorter one into the Secret, and upgrade again",
            ),
            Self::Rejected => Risky.because(
                "etcd rejects the root password of the new pods. To keep the clients' password, use the former values \
                 (--reset-then-reuse-values). To change it, the pods need the present one: add that to the Secret in auth.rbac.existingSecret, under the password's key followed by -previous (by default \
                 etcd-root-password-previous), or set auth.rbac.previousRootPassword beside rootPassword. If you have \
                 just edited the Secret of the running pods, wait 2 min instead",
            ),
            Self::LostCa => Impossible
                .because(format!(
                    "an earlier release has left certificates, but the Secret {names}-root-ca with their CA does not exist, so their \
                     renewal would lock all clients out. To keep the clients' certificates valid, first delete the Certificate \
                     {names}-root-ca, whose new key would overwrite the Secret, and then restore that from a backup. If they are from \
                     another issuer, name that in tls.issuerRef instead"
                ))
                .with(Some(Cure::NewCa(Certificate::ALL.map(|certificate| names.issued(certificate)).into()))),
        }
    }
}
