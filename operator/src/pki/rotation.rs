//! Decides the next step of certificate renewal and CA rotation for the operator's own CA. Pure, and handles no keys.
//!
//! ```text
//!             Prepare                 Promote                          Retire
//!   steady ─────────────▶ trusting ───────────────────────▶ issuing ───────────────────────────▶ steady
//!           create a CA,            the new CA signs, once           trust only the new CA, once
//!           trust both              all pods trust both and          clients have had time to load
//!                                   the grace period has passed      their new certificates
//! ```
//!
//! etcd reloads its own certificate at each handshake, but loads the trusted CAs only at startup. So both CAs stay
//! trusted while any pod or client may know only one of them, and any two members can always connect. Each step is
//! derived from the Secrets and the pods, not from a counter, so an interrupted step is repeated.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::tls::RotationHold;
use muster_api::protocol::names::Certificate;

use super::MAX_CLOCK_SKEW;
use super::progress::{Rotation, RotationStep};

#[cfg(test)]
mod tests;

/// The longest grace period that clients get to load a new certificate or CA bundle.
const LONGEST_GRACE: Duration = Duration::from_secs(24 * 3600);
/// The interval at which pods that are being replaced are checked, unless a watch triggers a check earlier.
pub(super) const PAUSE: Duration = Duration::from_secs(30);

/// The digest of a CA certificate.
pub(crate) type CaId = String;

/// A certificate's validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Validity {
    pub(crate) begins: Timestamp,
    pub(crate) ends: Timestamp,
}

impl Validity {
    /// Whether the period starts in the future. Either the issuing clock was ahead or this clock is behind. The two
    /// cases look the same, so this is no reason to treat a CA as lost.
    pub(super) fn is_early(self, now: Timestamp) -> bool {
        later(now, MAX_CLOCK_SKEW) < self.begins
    }

    /// The renewal time, after two thirds of the period. The last third is a reserve for failures.
    pub(crate) fn renewal(self) -> Timestamp {
        self.after_sixths(4)
    }

    /// The time from which the status warns that the certificate was not renewed: after five sixths of the period.
    pub(crate) fn warning(self) -> Timestamp {
        self.after_sixths(5)
    }

    fn after_sixths(self, sixths: u64) -> Timestamp {
        let seconds = self.ends.as_second().saturating_sub(self.begins.as_second());
        let sixth = u64::try_from(seconds).unwrap_or(0) / 6;
        later(self.begins, Duration::from_secs(sixth * sixths))
    }
}

/// A CA whose private key is available.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Authority {
    pub(crate) id: CaId,
    pub(crate) life: Validity,
}

/// A leaf certificate that matches its key, has the required names and chains to a trusted CA. It may have expired.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Leaf {
    /// The CAs that the certificate chains to. There are several if one of them has signed another.
    pub(crate) signers: BTreeSet<CaId>,
    pub(crate) life: Validity,
    /// Whether it has exactly the names that the operator would issue, and no intermediate certificates.
    pub(crate) exact: bool,
}

/// How the CAs that the running pods trust compare with the desired CA bundle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pods {
    /// There are no pods, or none that use TLS.
    None,
    /// Every pod was started with the desired bundle.
    Trust,
    /// Some pods were started with another bundle, or with an unknown one.
    Behind,
}

/// The input of [`decide`]: the existing CAs, certificates and pods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Inventory {
    /// The CA that signs certificates, and that members trust.
    pub(crate) signer: Option<Authority>,
    /// The CA that will sign next.
    pub(crate) next: Option<Authority>,
    /// All CAs in the desired bundle.
    pub(crate) trusted: BTreeSet<CaId>,
    /// The certificates that passed verification.
    pub(crate) leaves: BTreeMap<Certificate, Leaf>,
    pub(crate) pods: Pods,
    /// Whether the user has requested a CA rotation that has not started yet.
    pub(crate) asked: bool,
    /// The step before which `spec.tls.holdRotation` holds a rotation.
    pub(crate) hold: Option<RotationHold>,
}

/// A change to the CAs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    Keep,
    /// Create a CA that signs at once, and trust no other.
    Found,
    /// Create the next CA, which is trusted but does not sign yet.
    Prepare,
    /// Make the next CA the signer.
    Promote,
    /// Trust only the signer.
    Retire,
}

/// The result of [`decide`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Step {
    pub(crate) change: Change,
    /// The certificates to issue after the change.
    pub(crate) issue: Vec<Certificate>,
    /// The time of the next check.
    pub(crate) next_check: Timestamp,
    /// The certificates that pods need, but that no CA which the pods trust can sign.
    pub(crate) stuck: Vec<Certificate>,
}

/// The grace period that clients get for each change, for certificates with this validity period.
pub(crate) fn grace(life: Duration) -> Duration {
    (life / 3).min(LONGEST_GRACE)
}

/// When a grace period that has begun at `start` ends. It takes at most half of the time until the first `expiry` of the certificates
/// that it keeps in use, so that the pods get the new ones in time.
pub(super) fn end_of_grace(start: Timestamp, grace: Duration, expiry: Option<Timestamp>) -> Timestamp {
    let left = |expiry: Timestamp| Duration::try_from(expiry.duration_since(start)).unwrap_or_default();
    later(start, expiry.map_or(grace, |expiry| grace.min(left(expiry) / 2)))
}

impl Step {
    /// A step after which the Secrets are checked again at once.
    fn new(change: Change, issue: Vec<Certificate>, now: Timestamp) -> Self {
        Self {
            change,
            issue,
            next_check: now,
            stuck: Vec::new(),
        }
    }
}

/// Decides the next step. `life` is the validity period of new certificates.
pub(crate) fn decide(seen: &Inventory, life: Duration, now: Timestamp) -> Step {
    let grace = grace(life);
    let step = |change, issue| Step::new(change, issue, now);
    let all = Certificate::ALL.to_vec();
    let signer = seen.signer.as_ref().filter(|signer| now < signer.life.ends);
    let holds = seen.hold == Some(RotationHold::BeforeSigning) && seen.useless(now).is_empty();
    if signer.is_none() && seen.pods == Pods::None && !holds {
        return step(Change::Found, all);
    }
    if let Some(next) = &seen.next {
        let signing = seen.signing(next, grace, now);
        let known = signing.due();
        // If a certificate is missing or expired and the old CA cannot reissue it, waiting does not help clients.
        let helpless = signer.is_none() && !seen.useless(now).is_empty();
        let ended = next.life.ends <= now;
        let is_time = now >= known || helpless || (seen.pods == Pods::None && !signing.held);
        if !ended && seen.pods != Pods::Behind && is_time {
            return step(Change::Promote, all);
        }
        // If the next CA is dated in the future, it is unknown how long it has been trusted, so start over. The pods
        // can be replaced again as long as their certificates are valid.
        if ended || (next.life.is_early(now) && !helpless) {
            return step(Change::Prepare, Vec::new());
        }
        let due = seen.due(signer, now);
        let next_check = match seen.pods {
            Pods::Behind => later(now, PAUSE),
            // The wait may outlast the certificates, so they still have to be renewed.
            _ if signer.is_some() => seen.renewals().fold(known, Timestamp::min),
            _ => known,
        };
        let (issue, stuck) = match signer {
            Some(_) => (due, Vec::new()),
            None => (Vec::new(), seen.useless(now).into_iter().filter(is_mounted).collect()),
        };
        return Step {
            next_check,
            stuck,
            ..step(Change::Keep, issue)
        };
    }
    let Some(signer) = signer else {
        return step(Change::Prepare, Vec::new());
    };
    let alone = seen.trusted.iter().all(|id| *id == signer.id);
    let due = seen.due(Some(signer), now);
    if !due.is_empty() {
        // Reissue all during a rotation. With staggered renewals, one certificate might always be too new for the old
        // CA to be retired.
        return step(Change::Keep, if alone { due } else { all });
    }
    if alone && (seen.asked || now >= signer.life.renewal()) {
        return step(Change::Prepare, Vec::new());
    }
    let mut next_check = seen.renewals().fold(signer.life.renewal(), Timestamp::min);
    if !alone {
        let replaced = seen.retiring(signer, grace, now).due();
        if now >= replaced {
            return step(Change::Retire, Vec::new());
        }
        next_check = next_check.min(replaced);
    }
    Step {
        next_check,
        ..step(Change::Keep, Vec::new())
    }
}

/// The next step that can disconnect clients, if a rotation is in progress.
pub(super) fn progress(seen: &Inventory, life: Duration, now: Timestamp) -> Option<Rotation> {
    if let Some(next) = &seen.next {
        return Some(seen.signing(next, grace(life), now));
    }
    let is_alone = |signer: &&Authority| seen.trusted.iter().all(|id| *id == signer.id);
    let signer = seen.signer.as_ref().filter(|signer| !is_alone(signer))?;
    Some(seen.retiring(signer, grace(life), now))
}

impl Inventory {
    /// The step at which `next` starts to sign. A hold lasts until the expiry warning of the old CA or, if that CA can
    /// no longer sign, until the first expiry warning of a certificate.
    fn signing(&self, next: &Authority, grace: Duration, now: Timestamp) -> Rotation {
        let lives: Vec<_> = match self.signer.as_ref().filter(|signer| now < signer.life.ends) {
            Some(signer) => vec![signer.life],
            None => self.leaves.values().map(|leaf| leaf.life).collect(),
        };
        let due = end_of_grace(next.life.begins, grace, lives.iter().map(|life| life.ends).min());
        let limit = lives.iter().map(|life| life.warning()).min();
        let limit = limit.filter(|_| self.hold == Some(RotationHold::BeforeSigning));
        Rotation::new(RotationStep::Sign, due, limit)
    }

    /// The step after which only `signer` is trusted. A hold lasts until `signer` itself is due for rotation.
    fn retiring(&self, signer: &Authority, grace: Duration, now: Timestamp) -> Rotation {
        let newest = self.leaves.values().map(|leaf| leaf.life.begins).max();
        let limit = self.hold.map(|_| signer.life.renewal());
        Rotation::new(RotationStep::Retire, later(newest.unwrap_or(now), grace), limit)
    }

    /// The renewal times of the certificates.
    fn renewals(&self) -> impl Iterator<Item = Timestamp> {
        self.leaves.values().map(|leaf| leaf.life.renewal())
    }
    /// The certificates to issue: those that are missing, not valid yet, in the last third of their validity period,
    /// have other names, or were signed by an earlier CA.
    fn due(&self, signer: Option<&Authority>, now: Timestamp) -> Vec<Certificate> {
        let current = |life: Validity| !life.is_early(now) && now < life.renewal();
        let good = |leaf: &Leaf| {
            leaf.exact && current(leaf.life) && signer.is_none_or(|signer| leaf.signers.contains(&signer.id))
        };
        let due = |certificate: &Certificate| !self.leaves.get(certificate).is_some_and(good);
        Certificate::ALL.into_iter().filter(due).collect()
    }

    /// The certificates that are missing or expired.
    fn useless(&self, now: Timestamp) -> Vec<Certificate> {
        let good = |leaf: &Leaf| now < leaf.life.ends;
        let useless = |certificate: &Certificate| !self.leaves.get(certificate).is_some_and(good);
        Certificate::ALL.into_iter().filter(useless).collect()
    }
}

/// Whether pods mount this certificate, and so cannot start without it.
pub(super) fn is_mounted(certificate: &Certificate) -> bool {
    Certificate::MOUNTED.contains(certificate)
}

/// Adds `duration` to `time`, saturating.
pub(crate) fn later(time: Timestamp, duration: Duration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}
