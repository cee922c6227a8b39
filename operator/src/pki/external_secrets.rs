//! Verifies the Secrets that cert-manager or the user provides, and derives the cluster's own Secrets from them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use kube::api::{DynamicObject, ObjectMeta};
use muster_api::crd::tls::{TrustScope, trust_digest};
use muster_api::protocol::names::{Certificate, OPERATOR_MANAGER};
use serde_json::Value;

use super::anchors::{self, Exposure};
use super::external::{ExternalInventory, ExternalStep, MOST_TRUSTED, Offer, Trust, decide};
use super::rotation::{PAUSE, Pods};
use super::verify::{self, Lineage, Maker, TrustedCa, VerifyError};
use super::{Data, Expiry, MAX_CLOCK_SKEW, MOST_STEPS, PodTrust, Request, Secrets, SecretsPlan, key, later, leaf_in};

/// The time within which a healthy issuer signs a certificate.
const SOON: Duration = Duration::from_secs(30);
/// The poll interval while a certificate is being issued.
const BRIEF: Duration = Duration::from_secs(3);
/// The data key that records when the operator last changed a Secret.
const CHANGED: &str = "changed";
/// The data key that records that the root was left out of the bundle. From then on, only the spec brings it back.
const NARROWED: &str = "narrowed";

/// An external Secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Source {
    pub(crate) name: String,
    /// `None` if the Secret does not exist.
    pub(crate) data: Option<Data>,
    pub(crate) issuance: Issuance,
}

/// The issuance state of an external certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Issuance {
    /// No issuance is known to be pending.
    Done,
    /// Issuance has just started, and should finish within seconds.
    Begun,
    /// Issuance is overdue, with cert-manager's message.
    Waits(String),
}

impl Issuance {
    /// Derives the state from the conditions of a cert-manager Certificate.
    pub(crate) fn of(certificate: &DynamicObject, now: Timestamp) -> Self {
        let conditions = certificate.data.pointer("/status/conditions");
        let conditions = conditions.and_then(Value::as_array).into_iter().flatten();
        let condition = |kind: &str| conditions.clone().find(|condition| condition["type"] == *kind);
        let metadata = &certificate.metadata;
        let current = |ready: &&Value| ready["observedGeneration"].as_i64() == metadata.generation;
        let (since, said) = match condition("Ready").filter(current) {
            Some(ready) if ready["status"] == "True" => return Self::Done,
            Some(ready) => {
                let since = condition("Issuing").unwrap_or(ready)["lastTransitionTime"].as_str();
                let since = since.and_then(|time| time.parse().ok());
                (
                    since,
                    ready["message"].as_str().unwrap_or("the Certificate is not ready"),
                )
            }
            None => (asked(metadata), "the Certificate has not been processed yet"),
        };
        // A time in the future comes from a wrong clock.
        let recent = |since: Timestamp| since <= later(now, MAX_CLOCK_SKEW) && now < later(since, SOON);
        if since.is_some_and(recent) {
            Self::Begun
        } else {
            Self::Waits(said.to_owned())
        }
    }
}

/// When the operator last changed the Certificate, according to its `managedFields`.
fn asked(metadata: &ObjectMeta) -> Option<Timestamp> {
    let owners = metadata.managed_fields.iter().flatten();
    let own = owners.filter(|owner| owner.manager.as_deref() == Some(OPERATOR_MANAGER));
    own.filter_map(|owner| Some(owner.time.as_ref()?.0)).max()
}

/// A verified external certificate with its key and the CAs from its Secret.
struct ExternalCertificate {
    offer: Offer,
    authorities: Vec<TrustedCa>,
    lineage: Lineage,
    certificate: String,
    key: String,
}

/// Computes the Secrets of a cluster with external certificates, adopting every certificate and CA that is safe now.
pub(crate) fn take(
    found: &Secrets,
    sources: &BTreeMap<Certificate, Source>,
    request: &Request,
    running: &PodTrust,
    now: Timestamp,
) -> SecretsPlan {
    let mut own = OwnSecrets::read(found, sources, now);
    let mut brought = Offers::judge(sources, &own.trusted, request, now);
    own.choose_anchors(&mut brought, request, running, now);
    if joined(own.trusted.iter().chain(&brought.authorities)).len() > MOST_TRUSTED {
        brought.problems.push(format!(
            "the Secrets contain more than the maximum of {MOST_TRUSTED} trusted CAs"
        ));
        brought.certificates.clear();
        brought.listed.clear();
        brought.complete = false;
    }
    let mut inventory = own.beside(&brought, request, running, now);
    let mut step = decide(&inventory, request.life, now);
    for _ in 0..MOST_STEPS {
        if step.trust == Trust::Keep && step.take.is_empty() {
            break;
        }
        own.make(&step, &brought, now);
        inventory = own.beside(&brought, request, running, now);
        step = decide(&inventory, request.life, now);
    }
    // A pending issuance is not reported as a problem as long as pods can start.
    let startable = Certificate::MOUNTED
        .iter()
        .all(|needed| own.certificates.contains_key(needed));
    if brought.begun && startable {
        brought.problems.clear();
    }
    let pause = match (brought.begun, brought.problems.is_empty()) {
        (true, _) => BRIEF,
        (false, false) => PAUSE,
        (false, true) => Duration::MAX,
    };
    let rotation = super::external::progress(&inventory, request.life, now);
    let for_clients = own.for_clients(found, &brought, brought.complete && rotation.is_none());
    let bundle = bundle(&own.trusted);
    SecretsPlan {
        issuers: anchors::issuers(&own.lineages(&brought, now)),
        anchors: own.trusted.iter().map(|ca| ca.id.clone()).collect(),
        trust: trust_digest(bundle.as_bytes()),
        end: own.end(&inventory, now),
        exposure: own.exposure(&brought, request, now),
        secrets: own.write(found, &bundle, &for_clients, now),
        next_check: step.next_check.min(later(now, pause)),
        stuck: step.stuck,
        rotation,
        problem: (!brought.problems.is_empty()).then(|| brought.problems.join("; ")),
    }
}

/// The result of verifying the external Secrets.
struct Offers {
    certificates: BTreeMap<Certificate, ExternalCertificate>,
    /// The CAs from the Secrets of all usable certificates.
    listed: Vec<TrustedCa>,
    /// The CAs that pods are to trust for those certificates.
    authorities: Vec<TrustedCa>,
    /// Whether `authorities` lacks the root of a certificate, but has a root that signs none.
    has_other_root: bool,
    /// Whether every external Secret has a usable certificate.
    complete: bool,
    /// Whether any certificate is being issued.
    begun: bool,
    problems: Vec<String>,
}

impl Offers {
    /// Verifies the external Secrets against their own CAs and the CAs that are already trusted.
    fn judge(
        sources: &BTreeMap<Certificate, Source>,
        trusted: &[TrustedCa],
        request: &Request,
        now: Timestamp,
    ) -> Self {
        let named = sources.values().filter_map(|source| source.data.as_ref());
        let named: Vec<TrustedCa> = named
            .flat_map(|data| {
                let chain = verify::intermediates(text(data, key::CERTIFICATE));
                [chain, verify::authorities(text(data, key::TRUSTED))].concat()
            })
            .collect();
        let known = joined(trusted.iter().chain(&named));
        let (mut certificates, mut problems) = (BTreeMap::new(), Vec::new());
        for (certificate, source) in sources {
            match verify_source(source, *certificate, &known, request, now) {
                Ok(brought) => drop(certificates.insert(*certificate, brought)),
                Err(problem) => problems.push(problem),
            }
        }
        let listed = joined(certificates.values().flat_map(|brought| &brought.authorities));
        Self {
            authorities: listed.clone(),
            listed,
            has_other_root: false,
            complete: problems.is_empty(),
            begun: sources.values().any(|source| source.issuance == Issuance::Begun),
            certificates,
            problems,
        }
    }

    fn lineages(&self) -> Vec<Lineage> {
        let certificates = self.certificates.values();
        certificates.map(|brought| brought.lineage.clone()).collect()
    }

    /// Replaces the CAs above the signers of `lineages` with the signers of the offers. Returns whether there were any.
    fn narrow(&mut self, lineages: &[Lineage]) -> bool {
        let above: BTreeSet<_> = lineages.iter().flat_map(|lineage| lineage.above.clone()).collect();
        let signers: BTreeSet<_> = lineages.iter().flat_map(|it| &it.signers).map(|ca| &ca.id).collect();
        let mut narrowed = false;
        for brought in self.certificates.values_mut() {
            if let Some(anchors) = anchors::narrowed(&brought.authorities, &brought.lineage, &above) {
                self.has_other_root |= anchors.iter().any(|ca| ca.is_root() && !signers.contains(&ca.id));
                brought.offer.authorities = anchors.iter().map(|ca| ca.id.clone()).collect();
                brought.authorities = anchors;
                narrowed = true;
            }
        }
        self.authorities = joined(self.certificates.values().flat_map(|brought| &brought.authorities));
        narrowed
    }
}

/// A working copy of the cluster's own Secrets.
struct OwnSecrets {
    authority: Option<Data>,
    certificates: BTreeMap<Certificate, Data>,
    /// The client Secret, if it has no external source. Its CA bundle is kept up to date for the clients that still use
    /// it.
    clients: Option<Data>,
    trusted: Vec<TrustedCa>,
    /// When the Secrets last changed.
    changed: Timestamp,
    /// The value of [`NARROWED`].
    narrowed: bool,
}

impl OwnSecrets {
    /// Reads the cluster's own Secrets. A client Secret without an external source does not affect any decision.
    fn read(found: &Secrets, sources: &BTreeMap<Certificate, Source>, now: Timestamp) -> Self {
        let mut certificates = found.certificates.clone();
        let clients = certificates.remove(&Certificate::Client);
        let (made, clients) = if sources.contains_key(&Certificate::Client) {
            (clients, None)
        } else {
            (None, clients)
        };
        certificates.extend(made.map(|data| (Certificate::Client, data)));
        let changed = certificates
            .values()
            .filter_map(|data| text(data, CHANGED).parse().ok())
            .filter(|changed| *changed <= later(now, MAX_CLOCK_SKEW));
        Self {
            authority: found.authority.clone(),
            trusted: anchors::stored(&certificates),
            narrowed: certificates.values().any(|data| !text(data, NARROWED).is_empty()),
            changed: changed.max().unwrap_or(Timestamp::UNIX_EPOCH),
            certificates,
            clients,
        }
    }

    /// The chains of the certificates in use, with the CAs that are trusted or in the external Secrets.
    fn lineages(&self, brought: &Offers, now: Timestamp) -> Vec<Lineage> {
        let known = joined(self.trusted.iter().chain(&brought.listed));
        let shown = self.certificates.values().map(|data| text(data, key::CERTIFICATE));
        shown.filter_map(|shown| verify::lineage(shown, &known, now)).collect()
    }

    /// Narrows the CAs of the offers to their issuers, unless the spec asks for the root or clients may depend on it.
    fn choose_anchors(&mut self, brought: &mut Offers, request: &Request, running: &PodTrust, now: Timestamp) {
        let (own, offered) = (self.lineages(brought, now), brought.lineages());
        let keeps_root = match request.trust {
            Some(scope) => scope == TrustScope::Root,
            None if self.narrowed => false,
            None => {
                // If all Secrets are lost, only the pods show what was trusted.
                let listed = PodTrust::With(trust_digest(bundle(&brought.listed).as_bytes()));
                let lost = self.trusted.is_empty() && *running == listed;
                request.joins || lost || anchors::rely_on_root(&self.trusted, &own, &offered)
            }
        };
        if keeps_root {
            self.narrowed = false;
        } else if brought.narrow(&[own, offered].concat()) && !self.narrowed {
            // The clients' grace period starts now, even if the pods already trust the signer.
            (self.narrowed, self.changed) = (true, now);
        }
    }

    /// What the cluster trusts beyond its issuers, unless the spec asks for that.
    fn exposure(&self, brought: &Offers, request: &Request, now: Timestamp) -> Option<Exposure> {
        if request.trust == Some(TrustScope::Root) {
            None
        } else if anchors::reach_above(&self.trusted, &self.lineages(brought, now)) {
            Some(Exposure::Root)
        } else {
            brought.has_other_root.then_some(Exposure::OtherRoot)
        }
    }

    /// The bundle of the client Secret, which includes the roots. It loses no CA until the offers are `settled`,
    /// because etcd may still serve a certificate below an earlier root.
    fn for_clients(&self, found: &Secrets, brought: &Offers, settled: bool) -> String {
        let before = found.certificates.get(&Certificate::Client).filter(|_| !settled);
        let before = verify::authorities(before.map_or("", |data| text(data, key::TRUSTED)));
        bundle(&joined(before.iter().chain(&brought.listed).chain(&self.trusted)))
    }

    /// The earliest expiry of the certificates, including those that fail verification, or of their signers.
    fn end(&self, inventory: &ExternalInventory, now: Timestamp) -> Expiry {
        let shown = self.certificates.values().map(|data| text(data, key::CERTIFICATE));
        let verified = inventory.present.values().map(|leaf| leaf.life);
        Expiry::first(shown.filter_map(verify::life).chain(verified), now)
    }

    /// Combines these Secrets and the offers into the input of [`decide`].
    fn beside(&self, brought: &Offers, request: &Request, running: &PodTrust, now: Timestamp) -> ExternalInventory {
        let present = self.certificates.iter().filter_map(|(certificate, data)| {
            let leaf = leaf_in(data, &request.subject(*certificate), &self.trusted, Maker::Other(now));
            Some((*certificate, leaf.ok()?))
        });
        let offers = brought.certificates.iter().map(|(certificate, brought)| {
            let own = self.certificates.get(certificate);
            let taken = own.is_some_and(|data| {
                text(data, key::CERTIFICATE) == brought.certificate && text(data, key::KEY) == brought.key
            });
            let offer = brought.offer.clone();
            (*certificate, Offer { taken, ..offer })
        });
        ExternalInventory {
            trusted: self.trusted.iter().map(|trusted| trusted.id.clone()).collect(),
            present: present.collect(),
            offers: offers.collect(),
            complete: brought.complete,
            pods: Pods::of(running, &trust_digest(bundle(&self.trusted).as_bytes())),
            changed: self.changed,
            hold: request.hold,
        }
    }

    fn make(&mut self, step: &ExternalStep, brought: &Offers, now: Timestamp) {
        self.changed = now;
        match step.trust {
            Trust::Keep => {}
            Trust::Widen => self.trusted = joined(self.trusted.iter().chain(&brought.authorities)),
            Trust::Narrow => self.trusted.clone_from(&brought.authorities),
        }
        for certificate in &step.take {
            let brought = &brought.certificates[certificate];
            let data = self.certificates.entry(*certificate).or_default();
            data.insert(key::CERTIFICATE.to_owned(), brought.certificate.clone());
            data.insert(key::KEY.to_owned(), brought.key.clone());
        }
    }

    fn write(mut self, found: &Secrets, bundle: &str, for_clients: &str, now: Timestamp) -> Secrets {
        let clients = self.clients.take();
        self.certificates
            .extend(clients.map(|data| (Certificate::Client, data)));
        for (certificate, data) in &mut self.certificates {
            let is_client = *certificate == Certificate::Client;
            anchors::store(data, bundle, if is_client { for_clients } else { bundle });
            anchors::set_optional(data, NARROWED, if self.narrowed { "true" } else { "" });
            if found.certificates.get(certificate) != Some(data) {
                data.insert(CHANGED.to_owned(), now.to_string());
            }
        }
        Secrets {
            authority: self.authority.as_ref().map(|data| retired(data, &self.trusted, bundle)),
            certificates: self.certificates,
        }
    }
}

/// The value of a data key; empty if the key is missing.
pub(super) fn text<'a>(data: &'a Data, key: &str) -> &'a str {
    data.get(key).map_or("", String::as_str)
}

/// Verifies an external Secret. The error is a clause that says why its certificate cannot be used.
fn verify_source(
    source: &Source,
    certificate: Certificate,
    known: &[TrustedCa],
    request: &Request,
    now: Timestamp,
) -> Result<ExternalCertificate, String> {
    let said = match &source.issuance {
        Issuance::Waits(said) => format!(" (cert-manager: {})", said.trim_end_matches('.')),
        Issuance::Done | Issuance::Begun => String::new(),
    };
    let problem = |problem: &str| format!("Secret {} {problem}{said}", source.name);
    let data = source.data.as_ref().ok_or_else(|| problem("does not exist"))?;
    let authorities = verify::authorities(text(data, key::TRUSTED));
    let (shown, key) = (text(data, key::CERTIFICATE), text(data, key::KEY));
    let verify_as = |which| leaf_in(data, &request.subject(which), known, Maker::Other(now));
    let leaf = verify_as(certificate).map_err(|flaw| {
        let other = Certificate::MOUNTED.into_iter().find(|other| verify_as(*other).is_ok());
        let hint = other.map(|it| {
            format!(
                ", but would fit as the {} certificate: check whether two are swapped",
                it.folder()
            )
        });
        problem(&format!(
            "{flaw}; it is used as the {} certificate{}",
            certificate.folder(),
            hint.unwrap_or_default()
        ))
    })?;
    if authorities.is_empty() {
        return Err(problem("has no CA certificate in ca.crt"));
    }
    if !authorities.iter().any(|authority| leaf.signers.contains(&authority.id)) {
        return Err(problem(&VerifyError::Signer.to_string()));
    }
    if leaf.life.ends <= now {
        return Err(problem(&format!(
            "has a certificate that expired at {}",
            leaf.life.ends
        )));
    }
    Ok(ExternalCertificate {
        offer: Offer {
            leaf,
            authorities: authorities.iter().map(|trusted| trusted.id.clone()).collect(),
            taken: false,
        },
        lineage: verify::lineage(shown, &authorities, now).unwrap_or_default(),
        authorities,
        certificate: shown.to_owned(),
        key: key.to_owned(),
    })
}

/// Updates the Secret of the CA that the operator used before the switch to external certificates. While that CA is
/// trusted, its Secret keeps the full bundle in case the user switches back. After that the Secret is emptied, so that
/// the CA cannot sign again.
fn retired(data: &Data, trusted: &[TrustedCa], bundle: &str) -> Data {
    let signer = verify::authorities(text(data, key::CERTIFICATE));
    let is_trusted = |signer: &TrustedCa| trusted.iter().any(|trusted| trusted.id == signer.id);
    if signer.iter().any(is_trusted) {
        let mut data = data.clone();
        data.insert(key::TRUSTED.to_owned(), bundle.to_owned());
        return data;
    }
    data.keys().map(|key| (key.clone(), String::new())).collect()
}

/// Deduplicates CAs.
fn joined<'a>(authorities: impl IntoIterator<Item = &'a TrustedCa>) -> Vec<TrustedCa> {
    let by_id: BTreeMap<_, _> = authorities.into_iter().map(|trusted| (&trusted.id, trusted)).collect();
    by_id.into_values().cloned().collect()
}

/// Concatenates CAs into a PEM bundle, in a canonical order.
pub(super) fn bundle(trusted: &[TrustedCa]) -> String {
    let mut trusted: Vec<&TrustedCa> = trusted.iter().collect();
    trusted.sort_by(|a, b| a.id.cmp(&b.id));
    trusted.iter().map(|trusted| trusted.text.as_str()).collect()
}
