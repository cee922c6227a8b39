//! Extends the life of existing certificates while the spec cannot be applied. Pure.
//!
//! It takes nothing from the spec: a certificate keeps its names and its CA, and no CA rotation advances.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;

use super::external_secrets::text;
use super::request::{Subject, authority_name};
use super::rotation::{Leaf, PAUSE, Validity};
use super::users::{Signer, Wanted};
use super::verify::{self, Maker, TrustedCa};
use super::{
    CertificateState, Data, Expiry, LONGEST_PAUSE, MAX_CLOCK_SKEW, Secrets, anchors, issue, key, later, leaf_in,
};

#[cfg(test)]
mod tests;

/// The value of [`CertificateState::request`] after such a check. It fits no spec, so a corrected one is checked at once.
const NO_REQUEST: &str = "extended";

/// The CAs that the pods trust, and the one of them that the operator signs with.
pub(crate) struct PresentCas {
    anchors: Vec<TrustedCa>,
    signer: Option<Signer>,
}

/// A certificate after the check.
#[derive(Debug)]
pub(crate) struct Extension {
    /// The certificate and key to store; `None` keeps those that the Secret has.
    pub(crate) pair: Option<(String, String)>,
    life: Validity,
}

impl PresentCas {
    pub(crate) fn read(own: &Secrets, cluster: &str, now: Timestamp) -> Self {
        let anchors = anchors::stored(&own.certificates);
        let signer = Signer::read(own, &authority_name(cluster), &anchors, now);
        Self { anchors, signer }
    }

    /// Signs the certificate in `present` again if it is due, or else replaces it with an equal one among the external `offers`
    /// that lasts longer. `user` is the declared user that the Secret is for. `None` if the pods would not accept that certificate.
    ///
    /// # Errors
    /// Key generation failed.
    pub(crate) fn extend(
        &self,
        present: &Data,
        user: Option<&str>,
        offers: &[Data],
        now: Timestamp,
    ) -> Result<Option<Extension>, rcgen::Error> {
        let Some(subject) = verify::subject(text(present, key::CERTIFICATE)) else {
            return Ok(None);
        };
        // Whoever can write a user's Secret must not get another's certificate renewed.
        if user.is_some_and(|user| !is_of_user(&subject, user)) {
            return Ok(None);
        }
        if let Some(signer) = &self.signer
            && let Some(own) = self.verify(present, &subject, Maker::Operator)
            && own.signers.contains(&signer.id)
        {
            return sign_again(signer, &subject, own.life, now).map(Some);
        }
        let external = self.verify(present, &subject, Maker::Other(now));
        Ok(external.map(|external| self.take_offer(&external, &subject, offers, now)))
    }

    fn take_offer(&self, present: &Leaf, subject: &Subject, offers: &[Data], now: Timestamp) -> Extension {
        let mut best = Extension {
            pair: None,
            life: present.life,
        };
        for data in offers {
            if let Some(offer) = self.verify(data, subject, Maker::Other(now))
                && !offer.signers.is_disjoint(&present.signers)
                && !offer.life.is_early(now)
                && offer.life.ends > best.life.ends
            {
                best.pair = Some((text(data, key::CERTIFICATE).into(), text(data, key::KEY).into()));
                best.life = offer.life;
            }
        }
        best
    }

    fn verify(&self, data: &Data, subject: &Subject, maker: Maker) -> Option<Leaf> {
        leaf_in(data, subject, &self.anchors, maker).ok()
    }

    /// The state after the cluster's `own` certificates and those of its `users` were checked.
    pub(crate) fn state(
        &self,
        before: CertificateState,
        own: &[Extension],
        users: &[Extension],
        now: Timestamp,
    ) -> CertificateState {
        let renewals = own.iter().chain(users).map(|extension| extension.life.renewal());
        let next_check = renewals.fold(later(now, LONGEST_PAUSE), Timestamp::min);
        let lives = own.iter().map(|extension| extension.life);
        let lives = lives.chain(self.signer.as_ref().map(|signer| signer.life));
        CertificateState {
            request: NO_REQUEST.to_owned(),
            next_check: next_check.max(later(now, PAUSE)),
            end: if own.is_empty() {
                before.end
            } else {
                Expiry::first(lives, now)
            },
            ..before
        }
    }
}

impl CertificateState {
    /// The time at which the certificates are to be extended next, which is `now` if they are due. `None` if the pods have none yet.
    pub(crate) fn next_extension(&self, now: Timestamp) -> Option<Timestamp> {
        if self.awaits_certificates() {
            return None;
        }
        let is_scheduled = self.request == NO_REQUEST && self.next_check <= later(now, LONGEST_PAUSE + MAX_CLOCK_SKEW);
        Some(if is_scheduled { self.next_check.max(now) } else { now })
    }
}

fn is_of_user(subject: &Subject, user: &str) -> bool {
    let wanted = Wanted {
        common_name: None,
        life: Duration::ZERO,
    };
    subject.names() == wanted.subject().names() && subject.common_name.as_ref().is_none_or(|name| name == user)
}

fn sign_again(signer: &Signer, subject: &Subject, life: Validity, now: Timestamp) -> Result<Extension, rcgen::Error> {
    if !life.is_early(now) && now < life.renewal() {
        return Ok(Extension { pair: None, life });
    }
    let period = life.ends.duration_since(life.begins).unsigned_abs();
    let made = issue::certificate(subject, period, &signer.name, &signer.key, now)?;
    Ok(Extension {
        pair: Some((made.certificate, made.key)),
        life: Validity {
            begins: now,
            ends: later(now, period),
        },
    })
}
