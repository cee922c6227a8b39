//! A cluster's certificates: computes the desired TLS Secrets from the existing ones. Makes no API requests.
//!
//! ```text
//!   spec.tls ─▶ settings ─▶ request    the required content of each certificate
//!   Secrets  ─▶ verify                 the actual content
//!                 ├─▶ rotation ─▶ issue ────────────▶ Secrets    the operator's own CA: `advance`
//!                 └─▶ external ─▶ external_secrets ─▶ Secrets    cert-manager or the user: `take`
//! ```
//!
//! Each cluster has its own CA, or uses external certificates. No pod mounts the CA's Secret. The kubelet mounts the
//! pods' certificates, so agents need no RBAC permission to read Secrets. An annotation on the StatefulSet records when
//! the next step may be due ([`CertificateState`]), so a cluster in a steady state costs no requests.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::crd::tls::trust_digest;
use muster_api::protocol::names::Certificate;
use muster_api::protocol::workload::CERTIFICATES;

pub(crate) use self::anchors::Exposure;
pub(crate) use self::external_secrets::{Issuance, Source, take};
pub(crate) use self::progress::{Rotation, RotationStep};
pub(crate) use self::request::{Request, Subject, domain_of_members};
pub(crate) use self::rotation::later;
use self::rotation::{Change, Inventory, Leaf, Pods, Step, Validity};
use self::verify::{Maker, TrustedCa, VerifyError};

mod anchors;
pub(crate) mod extend;
mod external;
mod external_secrets;
mod issue;
mod progress;
mod request;
mod rotation;
pub(crate) mod settings;
pub(crate) mod short_names;
#[cfg(test)]
mod tests;
pub(crate) mod users;
mod verify;

/// Part of the digest of a cluster's settings. Raising it makes an upgraded operator check every cluster's Secrets at
/// once, which by itself replaces no pod.
pub(crate) const REVISION: u32 = 1;
/// The maximum number of steps in one reconciliation. No situation needs more.
const MOST_STEPS: usize = 8;
/// The tolerated clock skew.
pub(crate) const MAX_CLOCK_SKEW: Duration = Duration::from_secs(60);
/// The longest interval between two checks of a cluster's Secrets.
const LONGEST_PAUSE: Duration = Duration::from_secs(24 * 3600);

/// The separator before the problem message in the annotation.
const PROBLEM: &str = " | ";
/// The prefix of an issuer's ID in the annotation.
const ISSUER: &str = "by:";
/// A word that stored annotations may have. It is skipped.
const NAMED_SERVER: &str = "named-server";

/// The data keys of the Secrets. The type `kubernetes.io/tls` requires the first two.
pub(crate) mod key {
    pub(crate) const CERTIFICATE: &str = "tls.crt";
    pub(crate) const KEY: &str = "tls.key";
    /// The bundle of trusted CAs.
    pub(crate) const TRUSTED: &str = "ca.crt";
    /// In the client Secret: the bundle of the pods, if the clients' own has more CAs.
    pub(super) const ANCHORS: &str = "members-ca.crt";
    /// The certificate of the CA that will sign next.
    pub(super) const NEXT_CERTIFICATE: &str = "next.crt";
    pub(super) const NEXT_KEY: &str = "next.key";
    /// The last value of the annotation `etcd.etcd.io/renew-ca` that the operator acted on.
    pub(super) const RENEWAL: &str = "renewal";
}

/// The data of a Secret.
pub(crate) type Data = BTreeMap<String, String>;

/// The data of a cluster's CA Secret and certificate Secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Secrets {
    pub(crate) authority: Option<Data>,
    pub(crate) certificates: BTreeMap<Certificate, Data>,
}

/// The state of a cluster's certificates, stored in the StatefulSet's annotation [`CERTIFICATES`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CertificateState {
    /// The digest of the settings that the certificates were checked against.
    pub(crate) request: String,
    /// The digest of the CAs that pods must trust.
    pub(crate) trust: String,
    /// The time of the next check of the Secrets.
    pub(crate) next_check: Timestamp,
    pub(crate) end: Expiry,
    /// The certificates that pods need, but that no CA which the pods trust can sign.
    pub(crate) stuck: Vec<Certificate>,
    /// A message that explains why external certificates cannot be used.
    pub(crate) problem: Option<String>,
    /// The next step of a CA rotation, if one is in progress.
    pub(crate) rotation: Option<Rotation>,
    pub(crate) exposure: Option<Exposure>,
    /// The IDs of the external CAs that sign the certificates, and of the known CAs above those.
    pub(crate) issuers: Vec<String>,
}

/// The expiry of the certificate that expires first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Expiry {
    pub(crate) at: Timestamp,
    /// The time from which the status warns of the expiry.
    pub(crate) warning: Timestamp,
}

impl Expiry {
    /// The placeholder while there are no certificates. It is constant, so the annotation does not change at each
    /// check.
    pub(crate) const NONE: Self = Self {
        at: Timestamp::UNIX_EPOCH,
        warning: Timestamp::UNIX_EPOCH,
    };

    /// The earliest expiry; `now` if there are no certificates.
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
            request,
            trust,
            next_check,
            ..
        } = self;
        let Expiry { at, warning } = self.end;
        write!(f, "{request} {trust} {next_check} {warning} {at}")?;
        self.rotation.iter().try_for_each(|rotation| write!(f, " {rotation}"))?;
        self.exposure
            .iter()
            .try_for_each(|exposure| write!(f, " {}", exposure.word()))?;
        self.issuers.iter().try_for_each(|id| write!(f, " {ISSUER}{id}"))?;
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
        let (next_check, warning, at) = (time()?, time()?, time()?);
        let named = |word: &str| Certificate::ALL.into_iter().find(|known| known.folder() == word);
        let mut words = words.peekable();
        let rotation = words.next_if(|word| word.contains('@')).map(str::parse).transpose()?;
        let exposure = Exposure::ALL
            .into_iter()
            .find(|exposure| words.next_if_eq(&exposure.word()).is_some());
        let issuers = std::iter::from_fn(|| words.next_if(|word| word.starts_with(ISSUER)));
        let issuers = issuers.map(|word| word[ISSUER.len()..].to_owned()).collect();
        words.next_if_eq(&NAMED_SERVER);
        let stuck = words.map(|word| named(word).ok_or(())).collect::<Result<_, _>>()?;
        Ok(Self {
            request,
            trust,
            next_check,
            end: Expiry { at, warning },
            stuck,
            problem,
            rotation,
            exposure,
            issuers,
        })
    }
}

impl CertificateState {
    /// The value of `trust` while the pods run without TLS and some of their certificates are still missing.
    pub(crate) const AWAITED: &str = "awaited";

    /// Whether the pods cannot switch to TLS yet because certificates are missing.
    pub(crate) fn awaits_certificates(&self) -> bool {
        self.trust == Self::AWAITED
    }

    /// Returns `earlier` if it differs only in its next check, and that check is still ahead and due no later. This
    /// avoids rewriting the annotation when nothing has changed.
    pub(crate) fn after(self, earlier: Option<Self>, now: Timestamp) -> Self {
        let same = |earlier: &Self| {
            let next_check = self.next_check;
            now < earlier.next_check
                && earlier.next_check <= self.next_check
                && Self {
                    next_check,
                    ..earlier.clone()
                } == self
        };
        earlier.filter(same).unwrap_or(self)
    }

    /// The time of the next check or of the expiry warning, whichever is next. `None` if both are in the past, as can
    /// happen for a paused cluster.
    pub(crate) fn next(&self, now: Timestamp) -> Option<Timestamp> {
        let moments = [self.next_check, self.end.warning];
        moments.into_iter().filter(|moment| now < *moment).min()
    }

    /// Parses the StatefulSet's annotation; `None` if it is missing or malformed.
    pub(crate) fn on(set: &StatefulSet) -> Option<Self> {
        set.annotations().get(CERTIFICATES)?.parse().ok()
    }
}

/// The longest interval between two checks of a cluster's Secrets, for certificates with this validity period. Members
/// keep reloading the Secrets, and no watch reports changes to them. A check that is recorded for a later time was
/// scheduled by a clock that was ahead.
pub(crate) fn max_check_interval(life: Duration) -> Duration {
    LONGEST_PAUSE.min(life)
}

/// The CAs that the running pods were started with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PodTrust {
    /// There are no pods, except terminating ones.
    Nothing,
    /// There are members, but none has ever used TLS.
    WithoutTls,
    /// The pods mount the external Secrets themselves, as those of the etcd chart do. Copies of these change nothing for them.
    Sources,
    /// All pods were started with the CA bundle that has this digest.
    With(String),
    /// The pods have different CA bundles, or their bundles are unknown.
    Unknown,
}

impl Pods {
    /// Compares the running pods with `trust`, the digest of the desired CA bundle.
    fn of(running: &PodTrust, trust: &str) -> Self {
        match running {
            PodTrust::Nothing | PodTrust::WithoutTls | PodTrust::Sources => Self::None,
            PodTrust::With(known) if known == trust => Self::Trust,
            PodTrust::With(_) | PodTrust::Unknown => Self::Behind,
        }
    }
}

/// The desired Secrets, with the values for [`CertificateState`] that follow from them.
#[derive(Debug)]
pub(crate) struct SecretsPlan {
    pub(crate) secrets: Secrets,
    pub(crate) trust: String,
    pub(crate) next_check: Timestamp,
    pub(crate) end: Expiry,
    pub(crate) stuck: Vec<Certificate>,
    /// Why external certificates cannot be used, as a clause for a message.
    pub(crate) problem: Option<String>,
    pub(crate) rotation: Option<Rotation>,
    pub(crate) exposure: Option<Exposure>,
    /// The IDs of the external CAs that sign the certificates, and of the known CAs above those.
    pub(crate) issuers: Vec<String>,
    /// The IDs of the external CAs that the pods trust.
    pub(crate) anchors: Vec<String>,
}

/// Computes the Secrets of a cluster whose CA the operator manages, taking every step that is due. `wish` is the value
/// of the annotation `etcd.etcd.io/renew-ca`, which requests a CA rotation.
///
/// # Errors
/// A name in the request is not valid in a certificate, or key generation failed.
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
        next_check: rotation::later(now, rotation::PAUSE),
        stuck: Vec::new(),
    };
    for _ in 0..MOST_STEPS {
        let seen = store.inventory(request, running, wish);
        let next = rotation::decide(&seen, request.life, now);
        let rests = next.change == Change::Keep && next.issue.is_empty();
        store.take(&next, request, wish, now)?;
        if rests {
            last = next;
            break;
        }
    }
    let seen = store.inventory(request, running, wish);
    let rotation = rotation::progress(&seen, request.life, now);
    let leaves = seen.leaves.values().map(|leaf| leaf.life);
    let end = Expiry::first(leaves.chain(seen.signer.map(|signer| signer.life)), now);
    let bundle = store.bundle();
    Ok(SecretsPlan {
        end,
        trust: trust_digest(bundle.as_bytes()),
        secrets: store.write(&bundle),
        next_check: last.next_check,
        stuck: last.stuck,
        rotation,
        problem: None,
        exposure: None,
        issuers: Vec::new(),
        anchors: Vec::new(),
    })
}

/// Verifies the certificate and the key in a Secret's data.
fn leaf_in(data: &Data, subject: &Subject, trusted: &[TrustedCa], maker: Maker) -> Result<Leaf, VerifyError> {
    let text = |key| external_secrets::text(data, key);
    verify::leaf(text(key::CERTIFICATE), text(key::KEY), subject, trusted, maker)
}

/// A working copy of the Secrets' data.
struct Store {
    authority: Data,
    certificates: BTreeMap<Certificate, Data>,
    trusted: Vec<TrustedCa>,
}

impl Store {
    fn read(found: &Secrets) -> Self {
        let text = |data: &Data, key: &str| data.get(key).cloned().unwrap_or_default();
        let mut authority = found.authority.clone().unwrap_or_default();
        let told = anchors::stored(&found.certificates);
        let signer = verify::authorities(&text(&authority, key::CERTIFICATE));
        // A CA that is in no certificate Secret's bundle was put in place of the cluster's own CA: discard it.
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

    fn inventory(&self, request: &Request, running: &PodTrust, wish: Option<&str>) -> Inventory {
        let own = |certificate, key| verify::authority(self.text(certificate), self.text(key), &request.authority);
        let signer = own(key::CERTIFICATE, key::KEY);
        let next = own(key::NEXT_CERTIFICATE, key::NEXT_KEY);
        let leaves = self.certificates.iter().filter_map(|(certificate, data)| {
            let leaf = leaf_in(data, &request.subject(*certificate), &self.trusted, Maker::Operator);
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

    /// The PEM bundle of the trusted CAs, in a canonical order.
    fn bundle(&self) -> String {
        external_secrets::bundle(&self.trusted)
    }

    fn write(mut self, bundle: &str) -> Secrets {
        // A `kubernetes.io/tls` Secret requires `tls.crt` and `tls.key` even while the CA's key is lost. Also,
        // server-side apply does not remove a key that was set when the Secret was created, so an unused key is set to
        // "".
        for key in [key::CERTIFICATE, key::KEY, key::NEXT_CERTIFICATE, key::NEXT_KEY] {
            self.authority.entry(key.to_owned()).or_default();
        }
        let is_alone = self.trusted.len() == 1;
        for data in self.certificates.values_mut().chain([&mut self.authority]) {
            // After a switch from external certificates, clients keep their roots until the rotation ends.
            let has_roots = !is_alone && !external_secrets::text(data, key::ANCHORS).is_empty();
            let kept = external_secrets::text(data, key::TRUSTED);
            let wider = has_roots.then(|| external_secrets::bundle(&verify::authorities(&format!("{bundle}{kept}"))));
            anchors::store(data, bundle, wider.as_deref().unwrap_or(bundle));
        }
        Secrets {
            authority: Some(self.authority),
            certificates: self.certificates,
        }
    }
}
