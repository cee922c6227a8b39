//! The rotation of a cluster's certificate authority, step by step. No client, no clock, no keys.
//!
//! ```text
//!            another is made             it signs                   it alone is trusted
//!   steady ──────────────────▶ trusting ──────────▶ issuing ────────────────────────────▶ steady
//!            both are trusted   when every pod was    when clients have had time
//!                               started with both     for their new certificates
//! ```
//!
//! etcd reads its own certificate at each handshake, and the authorities that it trusts once, when it starts. So both
//! are trusted for as long as some pod or client may know only one of them, and every two members can always talk.
//! Each step follows from what is there, not from a counter: one that was interrupted is made again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::names::Certificate;
use muster_api::tls::RotationHold;

use super::CLOCKS;
use super::progress::{Rotation, RotationStep};

#[cfg(test)]
mod tests;

/// The longest time that clients get for another certificate, or another authority to trust.
const LONGEST_GRACE: Duration = Duration::from_secs(24 * 3600);
/// The pause before pods that are being replaced are looked at again, if no watch tells of them.
pub(super) const PAUSE: Duration = Duration::from_secs(30);

/// An authority's certificate, by its digest.
pub(crate) type CaId = String;

/// The time in which a certificate is valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Validity {
    pub(crate) begins: Timestamp,
    pub(crate) ends: Timestamp,
}

impl Validity {
    /// True if it was made by a clock that was ahead, or if this one is behind: nobody can tell, so it is no reason to take
    /// an authority for lost.
    fn is_early(self, now: Timestamp) -> bool {
        later(now, CLOCKS) < self.begins
    }

    /// The moment from which it is renewed: a third of its life is left for whatever may be in the way.
    pub(crate) fn renewal(self) -> Timestamp {
        self.after_sixths(4)
    }

    /// The moment from which a person should know that it was not renewed.
    pub(crate) fn warning(self) -> Timestamp {
        self.after_sixths(5)
    }

    fn after_sixths(self, sixths: u64) -> Timestamp {
        let seconds = self.ends.as_second().saturating_sub(self.begins.as_second());
        let sixth = u64::try_from(seconds).unwrap_or(0) / 6;
        later(self.begins, Duration::from_secs(sixth * sixths))
    }
}

/// An authority whose key is at hand.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Authority {
    pub(crate) id: CaId,
    pub(crate) life: Validity,
}

/// A certificate that says what it has to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Leaf {
    /// The authorities by which it is accepted. There are several if one of them has signed another.
    pub(crate) signers: BTreeSet<CaId>,
    pub(crate) life: Validity,
    /// True if it says all that the operator would write, and nothing else.
    pub(crate) exact: bool,
}

/// The pods, and the authorities that they trust.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pods {
    /// There are none.
    None,
    /// Each was started with all authorities that are to be trusted.
    Trust,
    /// Some were started before the last of them was there.
    Behind,
}

/// The authorities and certificates that there are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Inventory {
    /// The authority that signs, and that members trust.
    pub(crate) signer: Option<Authority>,
    /// The authority that is to sign next.
    pub(crate) next: Option<Authority>,
    /// All that are to be trusted.
    pub(crate) trusted: BTreeSet<CaId>,
    /// The certificates that are of use.
    pub(crate) leaves: BTreeMap<Certificate, Leaf>,
    pub(crate) pods: Pods,
    /// True if a person asks for another authority.
    pub(crate) asked: bool,
    /// The step before which a rotation waits.
    pub(crate) hold: Option<RotationHold>,
}

/// The change of the authorities.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    Keep,
    /// Make the first one: it signs at once, and nothing else is trusted.
    Found,
    /// Make another one, which is to be trusted and does not sign yet.
    Prepare,
    /// The next one signs from now on.
    Promote,
    /// Trust only the one that signs.
    Retire,
}

/// The next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Step {
    pub(crate) change: Change,
    /// The certificates to sign after the change.
    pub(crate) issue: Vec<Certificate>,
    /// The moment at which there may be something to do again.
    pub(crate) look: Timestamp,
    /// The certificates that pods need, and that nobody can sign whom the pods trust.
    pub(crate) stuck: Vec<Certificate>,
}

/// The time that clients get for a change, with certificates of this life.
pub(crate) fn grace(life: Duration) -> Duration {
    (life / 3).min(LONGEST_GRACE)
}

/// Decides the next step. `life` is that of new certificates.
pub(crate) fn decide(seen: &Inventory, life: Duration, now: Timestamp) -> Step {
    let grace = grace(life);
    let step = |change, issue: Vec<Certificate>| Step {
        change,
        issue,
        look: now,
        stuck: Vec::new(),
    };
    let all = Certificate::ALL.to_vec();
    let signer = seen.signer.as_ref().filter(|signer| now < signer.life.ends);
    let holds = seen.hold == Some(RotationHold::BeforeSigning) && seen.useless(now).is_empty();
    if signer.is_none() && seen.pods == Pods::None && !holds {
        return step(Change::Found, all);
    }
    if let Some(next) = &seen.next {
        let signing = seen.signing(next, grace, now);
        let known = signing.due();
        // Without a certificate that works, and anybody else to sign one, there is nothing that clients could go on with.
        let helpless = signer.is_none() && !seen.useless(now).is_empty();
        let ended = next.life.ends <= now;
        let is_time = now >= known || helpless || seen.pods == Pods::None && !signing.held;
        if !ended && seen.pods != Pods::Behind && is_time {
            return step(Change::Promote, all);
        }
        // Nobody can tell since when it has been trusted. Pods can be replaced once more as long as they have certificates.
        if ended || (next.life.is_early(now) && !helpless) {
            return step(Change::Prepare, Vec::new());
        }
        let due = seen.due(signer, now);
        let look = match seen.pods {
            Pods::Behind => later(now, PAUSE),
            // A hold may last longer than the certificates.
            _ if signing.held && signer.is_some() => seen.renewals().fold(known, Timestamp::min),
            _ => known,
        };
        let (issue, stuck) = match signer {
            Some(_) => (due, Vec::new()),
            None => (Vec::new(), seen.useless(now).into_iter().filter(is_mounted).collect()),
        };
        return Step {
            look,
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
        // Renewed one by one, some certificate might always be too new for the earlier authority to go.
        return step(Change::Keep, if alone { due } else { all });
    }
    if alone && (seen.asked || now >= signer.life.renewal()) {
        return step(Change::Prepare, Vec::new());
    }
    let mut look = seen.renewals().fold(signer.life.renewal(), Timestamp::min);
    if !alone {
        let replaced = seen.retiring(signer, grace, now).due();
        if now >= replaced {
            return step(Change::Retire, Vec::new());
        }
        look = look.min(replaced);
    }
    Step {
        look,
        ..step(Change::Keep, Vec::new())
    }
}

/// The next step that can cut off clients, if a rotation is under way.
pub(super) fn progress(seen: &Inventory, life: Duration, now: Timestamp) -> Option<Rotation> {
    if let Some(next) = &seen.next {
        return Some(seen.signing(next, grace(life), now));
    }
    let is_alone = |signer: &&Authority| seen.trusted.iter().all(|id| *id == signer.id);
    let signer = seen.signer.as_ref().filter(|signer| !is_alone(signer))?;
    Some(seen.retiring(signer, grace(life), now))
}

impl Inventory {
    /// The step at which `next` signs. A hold ends before the old CA expires, or the first certificate that it cannot renew.
    fn signing(&self, next: &Authority, grace: Duration, now: Timestamp) -> Rotation {
        let limit = match self.signer.as_ref().filter(|signer| now < signer.life.ends) {
            Some(signer) => Some(signer.life.warning()),
            None => self.leaves.values().map(|leaf| leaf.life.warning()).min(),
        };
        let limit = limit.filter(|_| self.hold == Some(RotationHold::BeforeSigning));
        Rotation::new(RotationStep::Sign, later(next.life.begins, grace), limit)
    }

    /// The step at which only `signer` is trusted. A hold ends when that is due for rotation itself.
    fn retiring(&self, signer: &Authority, grace: Duration, now: Timestamp) -> Rotation {
        let newest = self.leaves.values().map(|leaf| leaf.life.begins).max();
        let limit = self.hold.map(|_| signer.life.renewal());
        Rotation::new(RotationStep::Retire, later(newest.unwrap_or(now), grace), limit)
    }

    /// The times at which certificates are renewed.
    fn renewals(&self) -> impl Iterator<Item = Timestamp> {
        self.leaves.values().map(|leaf| leaf.life.renewal())
    }
    /// The certificates that are to be signed: missing, in the last third of their life, with other names, or of an earlier
    /// authority.
    fn due(&self, signer: Option<&Authority>, now: Timestamp) -> Vec<Certificate> {
        let current = |life: Validity| !life.is_early(now) && now < life.renewal();
        let good = |leaf: &Leaf| {
            leaf.exact && current(leaf.life) && signer.is_none_or(|signer| leaf.signers.contains(&signer.id))
        };
        let due = |certificate: &Certificate| !self.leaves.get(certificate).is_some_and(good);
        Certificate::ALL.into_iter().filter(due).collect()
    }

    /// The certificates that are missing or have ended.
    fn useless(&self, now: Timestamp) -> Vec<Certificate> {
        let good = |leaf: &Leaf| now < leaf.life.ends;
        let useless = |certificate: &Certificate| !self.leaves.get(certificate).is_some_and(good);
        Certificate::ALL.into_iter().filter(useless).collect()
    }
}

/// True of a certificate without which no pod starts.
pub(super) fn is_mounted(certificate: &Certificate) -> bool {
    Certificate::MOUNTED.contains(certificate)
}

/// The moment that is `duration` later.
pub(crate) fn later(time: Timestamp, duration: Duration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}
