//! The certificates of a cluster with TLS: the Secrets as they are to be, from those that are there. No client.
//!
//! ```text
//!   spec.tls ─▶ request   the content that each certificate is to have
//!   Secrets  ─▶ judge     the content of those that are there
//!                 └─▶ rotation ─▶ the next step ─▶ issue ─▶ Secrets
//! ```
//!
//! Each cluster has an authority of its own, or has its certificates from somebody else ([`sources`]). The authority's Secret
//! is mounted by no pod: the kubelet brings the others, and agents need no right to read any. The StatefulSet notes when the next step may be due ([`CertificateState`]), so that a cluster at rest
//! costs no request.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::names::Certificate;
use muster_api::tls::trust_digest;
use muster_api::workload::CERTIFICATES;

pub(crate) use self::external_secrets::{Issuance, Source, take};
pub(crate) use self::progress::{Rotation, RotationStep};
pub(crate) use self::request::{Request, domain_of_members};
pub(crate) use self::rotation::later;
use self::rotation::{Change, Inventory, Pods, Step, Validity};
use self::verify::{Maker, TrustedCa};

mod external;
mod external_secrets;
mod issue;
mod progress;
mod request;
mod rotation;
pub(crate) mod settings;
#[cfg(test)]
mod tests;
mod verify;

/// Steps without a pause in between: none needs more.
const MOST_STEPS: usize = 8;
/// The difference of clocks that is none.
pub(crate) const CLOCKS: Duration = Duration::from_secs(60);
/// The longest pause between two looks at a cluster's Secrets.
const LONGEST_PAUSE: Duration = Duration::from_secs(24 * 3600);

/// The text before the sentence in a note.
const PROBLEM: &str = " | ";

/// Keys of a Secret's data. The first two are those of the type `kubernetes.io/tls`.
pub(crate) mod key {
    pub(crate) const CERTIFICATE: &str = "tls.crt";
    pub(crate) const KEY: &str = "tls.key";
    /// The authorities that are trusted.
    pub(crate) const TRUSTED: &str = "ca.crt";
    /// The authority that is to sign next.
    pub(super) const NEXT_CERTIFICATE: &str = "next.crt";
    pub(super) const NEXT_KEY: &str = "next.key";
    /// The last wish for another authority that was granted.
    pub(super) const RENEWAL: &str = "renewal";
}

/// The data of a Secret.
pub(crate) type Data = BTreeMap<String, String>;

/// The data of a cluster's Secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Secrets {
    pub(crate) authority: Option<Data>,
    pub(crate) certificates: BTreeMap<Certificate, Data>,
}

/// The state of a cluster's certificates, as its StatefulSet notes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CertificateState {
    /// The digest of the request that they were made for.
    pub(crate) request: String,
    /// The digest of the authorities that pods are to trust.
    pub(crate) trust: String,
    /// The moment at which the Secrets are looked at again.
    pub(crate) look: Timestamp,
    pub(crate) end: Expiry,
    /// The certificates that pods need, and that nobody can sign whom the pods trust.
    pub(crate) stuck: Vec<Certificate>,
    /// The sentence about certificates that somebody else keeps, and that cannot be used.
    pub(crate) problem: Option<String>,
    /// The next step of a CA rotation that is under way.
    pub(crate) rotation: Option<Rotation>,
}

/// The end of the certificate that ends first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Expiry {
    pub(crate) at: Timestamp,
    /// The moment from which a person should know.
    pub(crate) warning: Timestamp,
}

impl Expiry {
    /// The end where there is no certificate yet: the same at each look.
    pub(crate) const NONE: Self = Self {
        at: Timestamp::UNIX_EPOCH,
        warning: Timestamp::UNIX_EPOCH,
    };

    /// The end of the one that ends first; `now` if there is none.
    fn first(lives: impl Iterator<Item = Validity>, now: Timestamp) -> Self {
        let ends = lives.map(|life| Self {
            at: life.ends,
            warning: life.warning(),
        });
        ends.min().unwrap_or(Self { at: now, warning: now })
    }
}

impl fmt::Display for CertificateState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            request, trust, look, ..
        } = self;
        let Expiry { at, warning } = self.end;
        write!(f, "{request} {trust} {look} {warning} {at}")?;
        self.rotation.iter().try_for_each(|rotation| write!(f, " {rotation}"))?;
        self.stuck
            .iter()
            .try_for_each(|stuck| write!(f, " {}", stuck.folder()))?;
        self.problem
            .iter()
            .try_for_each(|problem| write!(f, "{PROBLEM}{problem}"))
    }
}

impl FromStr for CertificateState {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (text, problem) = text
            .split_once(PROBLEM)
            .map_or((text, None), |(text, problem)| (text, Some(problem.to_owned())));
        let mut words = text.split(' ');
        let mut next = || words.next().ok_or(());
        let (request, trust) = (next()?.to_owned(), next()?.to_owned());
        let mut time = || next()?.parse::<Timestamp>().map_err(|_| ());
        let (look, warning, at) = (time()?, time()?, time()?);
        let named = |word: &str| Certificate::ALL.into_iter().find(|known| known.folder() == word);
        let mut words = words.peekable();
        let rotation = words.next_if(|word| word.contains('@')).map(str::parse).transpose()?;
        let stuck = words.map(|word| named(word).ok_or(())).collect::<Result<_, _>>()?;
        Ok(Self {
            request,
            trust,
            look,
            end: Expiry { at, warning },
            stuck,
            problem,
            rotation,
        })
    }
}

impl CertificateState {
    /// The digest in a note of pods that run without TLS, and whose certificates are not all there yet.
    pub(crate) const AWAITED: &str = "awaited";

    /// True if pods cannot have TLS yet.
    pub(crate) fn awaits_certificates(&self) -> bool {
        self.trust == Self::AWAITED
    }

    /// The same state, with the next look of an earlier note if that lies ahead and comes first: a note that says nothing
    /// new is not written.
    pub(crate) fn after(self, earlier: Option<Self>, now: Timestamp) -> Self {
        let same = |earlier: &Self| {
            let look = self.look;
            now < earlier.look
                && earlier.look <= self.look
                && Self {
                    look,
                    ..earlier.clone()
                } == self
        };
        earlier.filter(same).unwrap_or(self)
    }

    /// The next moment at which there is something to do or to say; none if both lie behind, as with a cluster that is
    /// paused.
    pub(crate) fn next(&self, now: Timestamp) -> Option<Timestamp> {
        let moments = [self.look, self.end.warning];
        moments.into_iter().filter(|moment| now < *moment).min()
    }

    /// The note on a StatefulSet, if there is one.
    pub(crate) fn on(set: &StatefulSet) -> Option<Self> {
        set.annotations().get(CERTIFICATES)?.parse().ok()
    }
}

/// The longest pause between two looks at a cluster's Secrets, with certificates of this life. Its members read them again
/// and again, and whoever changes one is not seen by any watch. A look that is noted for a later time was noted by a clock
/// that was ahead.
pub(crate) fn longest_pause(life: Duration) -> Duration {
    LONGEST_PAUSE.min(life)
}

/// The authorities that the pods were started with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PodTrust {
    /// There are no pods, but for some that end.
    Nothing,
    /// There are members, and none has ever used TLS.
    WithoutTls,
    /// All were started with those of this digest.
    With(String),
    /// They differ, or nobody knows.
    Unknown,
}

impl Pods {
    /// The pods, if those of this digest are the authorities to trust.
    fn of(running: &PodTrust, trust: &str) -> Self {
        match running {
            PodTrust::Nothing | PodTrust::WithoutTls => Self::None,
            PodTrust::With(known) if known == trust => Self::Trust,
            PodTrust::With(_) | PodTrust::Unknown => Self::Behind,
        }
    }
}

/// Secrets, and what follows from them.
#[derive(Debug)]
pub(crate) struct SecretsPlan {
    /// The Secrets as they are to be.
    pub(crate) secrets: Secrets,
    pub(crate) trust: String,
    pub(crate) look: Timestamp,
    pub(crate) end: Expiry,
    pub(crate) stuck: Vec<Certificate>,
    /// The problem of certificates that others keep, as a part of a sentence.
    pub(crate) problem: Option<String>,
    pub(crate) rotation: Option<Rotation>,
}

/// Makes every step that can be made now. `wish` is the user's last wish for another authority.
///
/// # Errors
/// A name in the request cannot be in a certificate.
pub(crate) fn advance(
    found: &Secrets,
    request: &Request,
    running: &PodTrust,
    wish: Option<&str>,
    now: Timestamp,
) -> Result<SecretsPlan, rcgen::Error> {
    let mut store = Store::read(found);
    let mut last = Step {
        change: Change::Keep,
        issue: Vec::new(),
        look: rotation::later(now, rotation::PAUSE),
        stuck: Vec::new(),
    };
    for _ in 0..MOST_STEPS {
        let seen = store.look(request, running, wish);
        let next = rotation::decide(&seen, request.life, now);
        let rests = next.change == Change::Keep && next.issue.is_empty();
        store.take(&next, request, wish, now)?;
        if rests {
            last = next;
            break;
        }
    }
    let seen = store.look(request, running, wish);
    let rotation = rotation::progress(&seen, request.life, now);
    let leaves = seen.leaves.values().map(|leaf| leaf.life);
    let end = Expiry::first(leaves.chain(seen.signer.map(|signer| signer.life)), now);
    let bundle = store.bundle();
    Ok(SecretsPlan {
        end,
        trust: trust_digest(bundle.as_bytes()),
        secrets: store.write(&bundle),
        look: last.look,
        stuck: last.stuck,
        rotation,
        problem: None,
    })
}

/// The Secrets' data while it is worked on.
struct Store {
    authority: Data,
    certificates: BTreeMap<Certificate, Data>,
    trusted: Vec<TrustedCa>,
}

impl Store {
    fn read(found: &Secrets) -> Self {
        let text = |data: &Data, key: &str| data.get(key).cloned().unwrap_or_default();
        let mut authority = found.authority.clone().unwrap_or_default();
        let told: String = found
            .certificates
            .values()
            .map(|data| text(data, key::TRUSTED))
            .collect();
        let told = verify::authorities(&told);
        let signer = verify::authorities(&text(&authority, key::CERTIFICATE));
        // Nobody was ever told to trust it: somebody has put it in the place of the cluster's own.
        let is_strange = |signer: &TrustedCa| !told.iter().any(|told| told.id == signer.id);
        if !told.is_empty() && signer.iter().any(is_strange) {
            authority.clear();
        }
        let listed = verify::authorities(&text(&authority, key::TRUSTED));
        let trusted = if listed.is_empty() { told } else { listed };
        let mut store = Self {
            authority,
            certificates: found.certificates.clone(),
            trusted,
        };
        for key in [key::CERTIFICATE, key::NEXT_CERTIFICATE] {
            let own = verify::authorities(store.text(key));
            own.into_iter().for_each(|trusted| store.trust(trusted));
        }
        store
    }

    fn trust(&mut self, authority: TrustedCa) {
        if !self.trusted.iter().any(|known| known.id == authority.id) {
            self.trusted.push(authority);
        }
    }

    fn text(&self, key: &str) -> &str {
        self.authority.get(key).map_or("", String::as_str)
    }

    fn look(&self, request: &Request, running: &PodTrust, wish: Option<&str>) -> Inventory {
        let own = |certificate, key| verify::authority(self.text(certificate), self.text(key), &request.authority);
        let signer = own(key::CERTIFICATE, key::KEY);
        let next = own(key::NEXT_CERTIFICATE, key::NEXT_KEY);
        let leaves = self.certificates.iter().filter_map(|(certificate, data)| {
            let subject = request.subject(*certificate);
            let leaf = verify::leaf(
                data.get(key::CERTIFICATE)?,
                data.get(key::KEY)?,
                &subject,
                &self.trusted,
                Maker::Operator,
            );
            Some((*certificate, leaf.ok()?))
        });
        let trust = trust_digest(self.bundle().as_bytes());
        Inventory {
            signer,
            next,
            trusted: self.trusted.iter().map(|trusted| trusted.id.clone()).collect(),
            leaves: leaves.collect(),
            pods: Pods::of(running, &trust),
            hold: request.hold,
            asked: wish.is_some_and(|wish| wish != self.text(key::RENEWAL)),
        }
    }

    fn take(&mut self, step: &Step, request: &Request, wish: Option<&str>, now: Timestamp) -> Result<(), rcgen::Error> {
        match step.change {
            Change::Keep => {}
            Change::Found => {
                let made = issue::authority(&request.authority, now)?;
                self.trusted = verify::authorities(&made.certificate);
                self.authority = [(key::CERTIFICATE, made.certificate), (key::KEY, made.key)]
                    .map(|(key, text)| (key.to_owned(), text))
                    .into();
                self.grant(wish);
            }
            Change::Prepare => {
                let made = issue::authority(&request.authority, now)?;
                verify::authorities(&made.certificate)
                    .into_iter()
                    .for_each(|trusted| self.trust(trusted));
                self.authority
                    .insert(key::NEXT_CERTIFICATE.to_owned(), made.certificate);
                self.authority.insert(key::NEXT_KEY.to_owned(), made.key);
                self.grant(wish);
            }
            Change::Promote => {
                for (next, present) in [(key::NEXT_CERTIFICATE, key::CERTIFICATE), (key::NEXT_KEY, key::KEY)] {
                    if let Some(text) = self.authority.remove(next) {
                        self.authority.insert(present.to_owned(), text);
                    }
                }
            }
            Change::Retire => self.trusted = verify::authorities(self.text(key::CERTIFICATE)),
        }
        for certificate in &step.issue {
            let subject = request.subject(*certificate);
            let made = issue::certificate(&subject, request.life, &request.authority, self.text(key::KEY), now)?;
            let data = self.certificates.entry(*certificate).or_default();
            data.insert(key::CERTIFICATE.to_owned(), made.certificate);
            data.insert(key::KEY.to_owned(), made.key);
        }
        Ok(())
    }

    fn grant(&mut self, wish: Option<&str>) {
        if let Some(wish) = wish {
            self.authority.insert(key::RENEWAL.to_owned(), wish.to_owned());
        }
    }

    /// The authorities that are trusted, as a text that is the same for the same ones.
    fn bundle(&self) -> String {
        external_secrets::bundle(&self.trusted)
    }

    fn write(mut self, bundle: &str) -> Secrets {
        // A Secret of the type needs its keys also while nobody has the authority's. And a key that was there when the
        // Secret was created is taken away by no later write, but for an empty text.
        for key in [key::CERTIFICATE, key::KEY, key::NEXT_CERTIFICATE, key::NEXT_KEY] {
            self.authority.entry(key.to_owned()).or_default();
        }
        for data in self.certificates.values_mut().chain([&mut self.authority]) {
            data.insert(key::TRUSTED.to_owned(), bundle.to_owned());
        }
        Secrets {
            authority: Some(self.authority),
            certificates: self.certificates,
        }
    }
}
