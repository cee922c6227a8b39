//! Chooses the trust anchors for external certificates that an intermediate CA has signed.
//!
//! ```text
//!   root ─┬─▶ intermediate a ─▶ the certificates of cluster a      tls.crt: leaf, intermediate
//!         └─▶ intermediate b ─▶ the certificates of cluster b      ca.crt:  root
//! ```
//!
//! etcd takes the common name of any verified chain as the user, so a cluster that trusts the root is open to the
//! clients of every other. Go and rustls accept an intermediate as an anchor, so pods and Jobs get only that. OpenSSL
//! needs a self-signed anchor, so the client Secret has the root too.

use std::collections::{BTreeMap, BTreeSet};

use muster_api::protocol::names::Certificate;

use super::rotation::CaId;
use super::verify::{self, Lineage, TrustedCa};
use super::{Data, key};

#[cfg(test)]
mod tests;

/// Why a cluster accepts certificates that may be meant for others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exposure {
    /// It trusts a CA above the one that signs its certificates.
    Root,
    /// It does not trust its own root, but `ca.crt` lists another.
    OtherRoot,
    /// It trusts the same CAs as another cluster, or a CA in the chain of that cluster's certificates.
    Shared,
}

impl Exposure {
    pub(super) const ALL: [Self; 3] = [Self::Root, Self::OtherRoot, Self::Shared];

    /// The word in the StatefulSet's annotation.
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Root => "trusts-root",
            Self::OtherRoot => "trusts-other-root",
            Self::Shared => "shares-ca",
        }
    }
}

/// The CAs that pods are meant to trust, according to the cluster's own Secrets. Every Secret counts, because the
/// others may have been deleted or overwritten.
pub(super) fn stored(certificates: &BTreeMap<Certificate, Data>) -> Vec<TrustedCa> {
    let bundles = certificates.values().filter_map(|data| {
        let anchors = data.get(key::ANCHORS).filter(|text| !text.is_empty());
        anchors.or(data.get(key::TRUSTED)).map(String::as_str)
    });
    verify::authorities(&bundles.collect::<String>())
}

/// Writes `listed` to a Secret's `ca.crt`, and the pods' `anchors` beside it if they differ.
pub(super) fn store(data: &mut Data, anchors: &str, listed: &str) {
    data.insert(key::TRUSTED.to_owned(), listed.to_owned());
    set_optional(data, key::ANCHORS, if listed == anchors { "" } else { anchors });
}

/// Sets a data key that most Secrets never need. An unused key stays, empty: server-side apply does not remove a key
/// that was set when the Secret was created.
pub(super) fn set_optional(data: &mut Data, key: &str, value: &str) {
    if !value.is_empty() || data.contains_key(key) {
        data.insert(key.to_owned(), value.to_owned());
    }
}

/// The CAs in the chains of these certificates. A cluster that trusts one of them accepts the certificates.
pub(super) fn issuers(certificates: &[Lineage]) -> Vec<CaId> {
    let signers = certificates.iter().flat_map(|it| &it.signers).map(|ca| &ca.id);
    let all: BTreeSet<_> = signers.chain(certificates.iter().flat_map(|it| &it.above)).collect();
    all.into_iter().cloned().collect()
}

/// Whether `trusted` has a CA above the signer of one of these certificates.
pub(super) fn reach_above(trusted: &[TrustedCa], certificates: &[Lineage]) -> bool {
    let is_above = |ca: &TrustedCa| certificates.iter().any(|lineage| lineage.above.contains(&ca.id));
    trusted.iter().any(is_above)
}

/// Whether the cluster already relies on a root: for the certificates in use, or for the offers of a rotation that has
/// begun. Clients with other issuers may then depend on that root.
pub(super) fn rely_on_root(trusted: &[TrustedCa], own: &[Lineage], offered: &[Lineage]) -> bool {
    let signs = |lineage: &Lineage, ca: &TrustedCa| lineage.signers.iter().any(|signer| signer.id == ca.id);
    let idle = trusted.iter().filter(|ca| !own.iter().any(|own| signs(own, ca)));
    // A chain whose upper part has expired reaches nothing, but its signer is not trusted either.
    let indirect = |own: &Lineage| !own.signers.is_empty() && !trusted.iter().any(|ca| signs(own, ca));
    reach_above(trusted, own) || own.iter().any(indirect) || reach_above(&idle.cloned().collect::<Vec<_>>(), offered)
}

/// The anchors for one external Secret: `listed`, its `ca.crt`, with the signer in place of the CAs in `above`.
/// `None` if it lists none of those.
pub(super) fn narrowed(listed: &[TrustedCa], lineage: &Lineage, above: &BTreeSet<CaId>) -> Option<Vec<TrustedCa>> {
    let signs = |ca: &TrustedCa| lineage.signers.iter().any(|signer| signer.id == ca.id);
    let stays = |ca: &&TrustedCa| signs(ca) || !above.contains(&ca.id);
    let kept: Vec<&TrustedCa> = listed.iter().filter(stays).collect();
    (kept.len() < listed.len()).then(|| lineage.signers.iter().chain(kept).cloned().collect())
}
