//! The client certificates of declared users. They follow the cluster's own certificates through a CA rotation:
//!
//! ```text
//!   the cluster          trusts both CAs     signs with the new CA     trusts only the new CA
//!   a user's ca.crt      both                both                      the new one
//!   a user's tls.crt     of the old CA       of the new CA             of the new CA
//! ```
//!
//! Each has the SAN [`USER_MARK`], with which neither etcd's peer port nor an agent accepts it.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::tls::trust_digest;
use muster_api::digest;
use muster_api::protocol::names::Certificate;
use muster_http::credentials::USER_MARK;

use super::external_secrets::{bundle, text};
use super::request::Subject;
use super::rotation::{CaId, Leaf, Validity};
use super::verify::{self, Maker, TrustedCa, VerifyError};
use super::{Data, Request, Secrets, anchors, issue, key, later, leaf_in};

#[cfg(test)]
mod tests;

/// The certificate that a user is to have.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Wanted<'a> {
    /// `None` for a user with a password.
    pub(crate) common_name: Option<&'a str>,
    pub(crate) life: Duration,
}

impl Wanted<'_> {
    pub(crate) fn subject(&self) -> Subject {
        Subject {
            common_name: self.common_name.map(str::to_owned),
            member: true,
            hosts: Vec::new(),
            addresses: vec![USER_MARK.into()],
            needed: vec![USER_MARK.to_string()],
        }
    }
}

/// What to do with a user's certificate.
#[derive(Default)]
pub(crate) struct Renewal {
    /// The certificate and key to store; `None` keeps those that the Secret has.
    pub(crate) pair: Option<(String, String)>,
    /// When the certificate is due for renewal, which may be in the past. `None` if it is unusable, or only a step of
    /// the CA rotation can renew it.
    pub(crate) due: Option<Timestamp>,
    /// Why the user has no usable certificate, or is about to lose it. A clause for a message.
    pub(crate) problem: Option<String>,
}

/// The cluster's CAs, as far as users depend on them.
pub(crate) struct UserTrust {
    /// The CAs that the pods trust.
    anchors: Vec<TrustedCa>,
    /// The `ca.crt` of clients.
    pub(crate) bundle: String,
    /// The CAs that have signed the agents' certificate, and the start of its validity period.
    current: Option<(BTreeSet<CaId>, Timestamp)>,
    signer: Option<Signer>,
}

/// The operator's CA.
pub(super) struct Signer {
    pub(super) id: CaId,
    pub(super) name: String,
    pub(super) key: String,
    pub(super) life: Validity,
}

impl Signer {
    /// The CA in the cluster's Secret, if it has this name, has not expired, and is one of the `anchors`.
    pub(super) fn read(own: &Secrets, name: &str, anchors: &[TrustedCa], now: Timestamp) -> Option<Self> {
        let data = own.authority.as_ref()?;
        let key = text(data, key::KEY);
        let found = verify::authority(text(data, key::CERTIFICATE), key, name)?;
        (now < found.life.ends && anchors.iter().any(|anchor| anchor.id == found.id)).then(|| Self {
            id: found.id,
            name: name.to_owned(),
            key: key.to_owned(),
            life: found.life,
        })
    }
}

impl UserTrust {
    /// Reads the cluster's Secrets. `None` unless they hold the CAs with the digest `trust`, as at their last check.
    pub(crate) fn read(own: &Secrets, request: &Request, trust: &str, now: Timestamp) -> Option<Self> {
        let anchors = anchors::stored(&own.certificates);
        let of_pods = bundle(&anchors);
        if anchors.is_empty() || trust_digest(of_pods.as_bytes()) != trust {
            return None;
        }
        let signer = Signer::read(own, &request.authority, &anchors, now);
        let agent = own.certificates.get(&Certificate::Agent);
        let agent = agent.and_then(|data| leaf(data, &request.subject(Certificate::Agent), &anchors, now).ok());
        let client = own.certificates.get(&Certificate::Client);
        let of_clients = client.map(|data| bundle(&verify::authorities(text(data, key::TRUSTED))));
        Some(Self {
            bundle: of_clients.filter(|text| !text.is_empty()).unwrap_or(of_pods),
            current: agent.map(|agent| (agent.signers, agent.life.begins)),
            anchors,
            signer,
        })
    }

    /// A digest that changes with each step of a CA rotation, but not with a renewal.
    pub(crate) fn digest(&self) -> String {
        let anchors: BTreeSet<_> = self.anchors.iter().map(|anchor| &anchor.id).collect();
        let current = self.current.as_ref().map(|(signers, _)| signers);
        let signer = self.signer.as_ref().map(|signer| &signer.id);
        digest(format!("{anchors:?} {current:?} {signer:?} {}", self.bundle).as_bytes())
    }

    pub(crate) fn can_sign(&self) -> bool {
        self.signer.is_some()
    }

    /// Issues a certificate with the operator's CA, unless the one in `present` is up to date.
    ///
    /// # Errors
    /// Key generation failed.
    pub(crate) fn renew(&self, present: &Data, wanted: Wanted<'_>, now: Timestamp) -> Result<Renewal, rcgen::Error> {
        let subject = wanted.subject();
        let Some(signer) = &self.signer else {
            let problem = "the cluster's CA cannot sign until its rotation reaches the signing step (see the \
                           CARotation condition)";
            let usable = self.usable(present, &subject, now).is_some();
            return Ok(Renewal {
                problem: (!usable).then(|| problem.to_owned()),
                ..Renewal::default()
            });
        };
        let found = leaf_in(present, &subject, &self.anchors, Maker::Operator).ok();
        let is_current = |found: &Leaf| {
            let life = found.life;
            let is_due = life.is_early(now) || life.renewal() <= now || later(life.begins, wanted.life) != life.ends;
            found.exact && found.signers.contains(&signer.id) && !is_due
        };
        if let Some(found) = found.filter(is_current) {
            return Ok(Renewal {
                due: Some(found.life.renewal()),
                ..Renewal::default()
            });
        }
        let made = issue::certificate(&subject, wanted.life, &signer.name, &signer.key, now)?;
        Ok(Renewal {
            pair: Some((made.certificate, made.key)),
            due: Some(later(now, wanted.life / 3 * 2)),
            problem: None,
        })
    }

    /// Takes the certificate that cert-manager has issued, if there is one. One from a new CA waits until the agents'
    /// certificate is from that CA too, which proves that all pods trust it, unless the user cannot wait.
    pub(crate) fn adopt(&self, present: &Data, issued: Option<&Data>, wanted: Wanted<'_>, now: Timestamp) -> Renewal {
        let subject = wanted.subject();
        let lasts = |found: &Leaf| later(now, wanted.life / 6) < found.life.ends;
        let kept = self.usable(present, &subject, now).filter(lasts);
        let offer = issued
            .ok_or_else(|| "cert-manager has not issued the certificate yet".to_owned())
            .and_then(|data| match leaf(data, &subject, &self.anchors, now) {
                Ok(offer) if now < offer.life.ends => Ok((data, offer)),
                Ok(_) => Err("cert-manager has not renewed the expired certificate".to_owned()),
                Err(VerifyError::Signer) => Err("the certificate is from a CA that the cluster does not trust".into()),
                Err(flaw) => Err(format!("cert-manager's Secret {flaw}")),
            });
        match offer {
            Ok((data, offer)) if kept.is_none() || self.is_from_current_ca(&offer) => Renewal {
                pair: Some((text(data, key::CERTIFICATE).into(), text(data, key::KEY).into())),
                due: Some(offer.life.renewal()),
                problem: (!lasts(&offer))
                    .then(|| format!("the certificate expires at {} and is not renewed", offer.life.ends)),
            },
            other => Renewal {
                pair: None,
                due: kept.as_ref().map(|kept| kept.life.renewal()),
                problem: other.err().filter(|_| kept.is_none()),
            },
        }
    }

    /// Whether an issued certificate is from before the issuer changed its CA. cert-manager does not reissue it by
    /// itself, and the cluster is about to stop trusting it.
    pub(crate) fn is_left_behind(&self, issued: &Data, wanted: Wanted<'_>, now: Timestamp) -> bool {
        let both = verify::life(text(issued, key::CERTIFICATE)).zip(self.current.as_ref());
        let is_older = both.is_some_and(|(life, (_, since))| life.begins < *since);
        is_older
            && match leaf(issued, &wanted.subject(), &self.anchors, now) {
                Ok(offer) => !self.is_from_current_ca(&offer),
                Err(flaw) => flaw == VerifyError::Signer,
            }
    }

    fn is_from_current_ca(&self, leaf: &Leaf) -> bool {
        let mut current = self.current.iter();
        current.any(|(signers, _)| !signers.is_disjoint(&leaf.signers))
    }

    fn usable(&self, data: &Data, subject: &Subject, now: Timestamp) -> Option<Leaf> {
        let found = leaf(data, subject, &self.anchors, now).ok();
        found.filter(|found| now < found.life.ends)
    }
}

fn leaf(data: &Data, subject: &Subject, anchors: &[TrustedCa], now: Timestamp) -> Result<Leaf, VerifyError> {
    leaf_in(data, subject, anchors, Maker::Other(now))
}
