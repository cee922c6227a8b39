//! Makes one comparison: by [alternating reads](muster_api::values::agreement), and by hashes where that is harmless.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use muster_api::protocol::status_report::DataHash;
use muster_api::values::agreement::{Agreement, AlternatingReads, TIME_TO_COMPARE};
use muster_membership::comparison::{Comparison, Likeness, Verdict};
use muster_membership::{Difference, Identity, MemberId, MemberList, Time};
use tokio::sync::OnceCell;
use tokio::time::timeout;

use crate::etcd::Failure;
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::followers::report_of;
use crate::sidecar::maintenance::hash_check::{QUICK_TO_HASH, same_compaction};

/// The timeout for each request to etcd.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait for the EndpointSlices before DNS is used.
const SLICES_TIMEOUT: Duration = Duration::from_millis(500);

/// The input of one comparison.
pub(super) struct Comparer {
    pub(super) ctx: Arc<Context>,
    pub(super) own: Identity,
    /// The local member list, which has the members' seats.
    pub(super) list: Option<MemberList>,
    /// The hashes of the local member's last compactions.
    pub(super) own_hashes: Vec<DataHash>,
    pub(super) earlier: Option<Difference>,
    /// Whether to compare hashes too, and to dial the pods' addresses, because DNS may still have those of their predecessors.
    pub(super) is_thorough: bool,
}

/// A voter, and its client URL.
struct Voter {
    identity: Identity,
    url: String,
}

/// A voter that is compared with several others.
struct Anchor<'a> {
    voter: &'a Voter,
    /// A revision that it had reached before those comparisons.
    revision: i64,
    /// Its version and its hash at that revision, once they are needed.
    hash: OnceCell<Option<(String, DataHash)>>,
}

/// The result for one pair, with the revision that it is about.
type Found = (Likeness, i64);

impl Comparer {
    /// Compares the local member with the other voters, and those that differ from it with each other. It returns as soon as there
    /// is a majority, so that a member that is down delays nothing.
    ///
    /// # Errors
    /// The local member does not respond.
    pub(super) async fn compare(&self, began: Time) -> Result<Comparison, Failure> {
        let voters = self.voters().await?;
        let mut comparison = Comparison {
            own: self.own,
            voters: voters.keys().copied().collect(),
            began,
            revision: 0,
            pairs: BTreeMap::new(),
        };
        let own = voters.get(&self.own.member);
        let own = own.ok_or_else(|| Failure::Unknown("the local member is no voter".into()))?;
        let anchor = self.anchor(own).await?;
        let others = voters.values().filter(|other| other.identity != self.own);
        let mut pending: FuturesUnordered<_> = others
            .map(|other| self.pair(&anchor, other, self.is_thorough))
            .collect();
        while let Some((other, found)) = pending.next().await {
            let Some((likeness, revision)) = found else { continue };
            comparison.pairs.insert((self.own.member, other), likeness);
            if likeness.differs() {
                comparison.revision = comparison.revision.max(revision);
                self.find_majority(&voters, &mut comparison).await;
            }
            match comparison.judge(self.earlier.as_ref()) {
                Verdict::Agrees => break,
                Verdict::Differs(found) if found.proven_at.is_some() => break,
                Verdict::Differs(_) | Verdict::Open => {}
            }
        }
        Ok(comparison)
    }

    async fn find_majority(&self, voters: &BTreeMap<MemberId, Voter>, comparison: &mut Comparison) {
        let mut tried = BTreeSet::new();
        while let Some((first, partners)) = comparison.next_among_differing(&tried) {
            tried.insert(first);
            let Ok(anchor) = self.anchor(&voters[&first]).await else {
                continue;
            };
            let new = partners
                .iter()
                .filter(|other| !comparison.pairs.contains_key(&(first, **other)));
            let mut pending: FuturesUnordered<_> = new.map(|other| self.pair(&anchor, &voters[other], true)).collect();
            while let Some((other, found)) = pending.next().await {
                comparison
                    .pairs
                    .extend(found.map(|(likeness, _)| ((first, other), likeness)));
            }
        }
    }

    async fn voters(&self) -> Result<BTreeMap<MemberId, Voter>, Failure> {
        let ctx = &self.ctx;
        let mut listed = ctx.etcd.listed_members(&ctx.local_url()).await?;
        listed.retain(|member| !member.learner);
        let mut pods = BTreeMap::new();
        if self.is_thorough
            && listed.len() > 1
            && let Ok(Ok(slices)) = timeout(SLICES_TIMEOUT, ctx.api.read_slices()).await
        {
            pods = slices.peers;
        }
        let pod_of = |id| pods.get(&self.list.as_ref()?.members.get(&id)?.seat?);
        let voters = listed.into_iter().map(|member| {
            let url = if member.id == self.own.member {
                ctx.local_url()
            } else {
                pod_of(member.id).map_or(member.url, |pod| ctx.client_url(pod))
            };
            let identity = Identity {
                member: member.id,
                ..self.own
            };
            (member.id, Voter { identity, url })
        });
        Ok(voters.collect())
    }

    async fn anchor<'a>(&self, voter: &'a Voter) -> Result<Anchor<'a>, Failure> {
        Ok(Anchor {
            voter,
            revision: self.ctx.etcd.revision(&voter.url, voter.identity, READ_TIMEOUT).await?,
            hash: OnceCell::new(),
        })
    }

    async fn pair(&self, anchor: &Anchor<'_>, other: &Voter, with_hashes: bool) -> (MemberId, Option<Found>) {
        let reads = self.read_in_turn(anchor.voter, other).await;
        let by_hash = if with_hashes && reads.agreement() == Some(Agreement::Agrees) {
            self.hashes(anchor, other).await
        } else {
            Ok(None)
        };
        (other.identity.member, conclude(&reads, by_hash))
    }

    /// Reads until there are enough reads, one fails, or the time is up. After a finding, only a proof is enough.
    async fn read_in_turn(&self, one: &Voter, other: &Voter) -> AlternatingReads {
        let mut reads = AlternatingReads::default();
        let needs_proof = self.earlier.is_some();
        let alternate = reads.alternate([one, other], needs_proof, |voter| self.read_revision(voter));
        _ = timeout(TIME_TO_COMPARE, alternate).await;
        reads
    }

    async fn read_revision(&self, Voter { identity, url }: &Voter) -> Option<i64> {
        let read = self.ctx.etcd.revision(url, *identity, READ_TIMEOUT).await;
        read.inspect_err(|error| tracing::debug!(%error, url, "cannot read a member's revision"))
            .ok()
    }

    /// Compares the present hashes of small databases, and otherwise those of the last compaction. Other versions of etcd may hash
    /// differently.
    ///
    /// # Errors
    /// The hashes differ, and a member does not say whether it has keys.
    async fn hashes(&self, anchor: &Anchor<'_>, other: &Voter) -> Result<Option<Found>, Failure> {
        let own = anchor
            .hash
            .get_or_init(|| self.present_hash(anchor.voter, anchor.revision));
        if let Some((version, own)) = own.await
            && let Some((their_version, theirs)) = self.present_hash(other, anchor.revision).await
            && (version, own.since) == (&their_version, theirs.since)
        {
            let likeness = if *own == theirs || self.are_empty([anchor.voter, other], anchor.revision).await? {
                Likeness::SameHash
            } else {
                Likeness::OtherHash
            };
            return Ok(Some((likeness, anchor.revision)));
        }
        Ok(self.hashes_of_compaction(anchor, other).await)
    }

    async fn hashes_of_compaction(&self, anchor: &Anchor<'_>, other: &Voter) -> Option<Found> {
        if self.own_hashes.is_empty() {
            return None;
        }
        let (own, theirs) = tokio::join!(self.stored_hashes(anchor.voter), self.stored_hashes(other));
        let ((version, own), (their_version, theirs)) = own.zip(theirs)?;
        if version != their_version {
            return None;
        }
        let mut pairs = own
            .iter()
            .rev()
            .filter_map(|own| Some((own, same_compaction(own, &theirs)?)));
        let (own, theirs) = pairs.next()?;
        if own != theirs {
            return Some((Likeness::OtherHash, own.revision));
        }
        // A hash from before the finding says nothing about it.
        let is_recent = self
            .earlier
            .as_ref()
            .is_some_and(|earlier| own.revision >= earlier.revision);
        is_recent.then_some((Likeness::SameHash, own.revision))
    }

    /// Whether neither member had a key. The hash of an empty store includes what a running compaction has yet to delete
    /// (`WriteKeyValue` in etcd's `mvcc/hash.go`), so it can differ between sound members.
    async fn are_empty(&self, voters: [&Voter; 2], revision: i64) -> Result<bool, Failure> {
        for voter in voters {
            if self.ctx.etcd.has_keys(&voter.url, revision, READ_TIMEOUT).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The member's version and hash, unless computing that would make its clients wait.
    async fn present_hash(&self, voter: &Voter, revision: i64) -> Option<(String, DataHash)> {
        let status = self.ctx.etcd.status(&voter.url, READ_TIMEOUT).await.ok()?;
        if status.usage.used > QUICK_TO_HASH {
            return None;
        }
        let hash = self.ctx.etcd.data_hash(&voter.url, revision, READ_TIMEOUT).await.ok()?;
        Some((status.release.version, hash))
    }

    async fn stored_hashes(&self, voter: &Voter) -> Option<(String, Vec<DataHash>)> {
        if voter.identity == self.own {
            let status = self.ctx.etcd.status(&voter.url, READ_TIMEOUT).await.ok()?;
            return Some((status.release.version, self.own_hashes.clone()));
        }
        let report = report_of(&self.ctx.config, &voter.url, voter.identity).await.ok()?;
        Some((report.version, report.data_hashes))
    }
}

/// The result for a pair. `None` if it was not compared, which includes hashes that differ for an unknown cause.
fn conclude(reads: &AlternatingReads, by_hash: Result<Option<Found>, Failure>) -> Option<Found> {
    let by_revision = match reads.agreement()? {
        Agreement::Differs => Likeness::OtherRevision,
        Agreement::Agrees if reads.is_proven() => Likeness::SameRevision,
        Agreement::Agrees => Likeness::Unproven,
    };
    by_hash.ok()?.or(Some((by_revision, reads.highest_revision())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn equal_revisions_are_no_agreement_if_a_difference_of_the_hashes_is_unexplained() {
        let mut reads = AlternatingReads::default();
        reads.alternate([(), ()], true, |()| async { Some(7) }).await;
        assert_eq!(conclude(&reads, Ok(None)), Some((Likeness::SameRevision, 7)));
        let other = Some((Likeness::OtherHash, 5));
        assert_eq!(conclude(&reads, Ok(other)), other);
        assert_eq!(conclude(&reads, Err(Failure::Unknown("timed out".into()))), None);
    }
}
