//! Makes one comparison: chooses the pairs of voters, and how far [`muster_compare`] goes with each.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use muster_api::protocol::status_report::DataHash;
use muster_compare::{Found, Hashes, Pause, Scope};
use muster_membership::comparison::{Comparison, Hashed, Likeness, Verdict};
use muster_membership::{Difference, Identity, MemberId, MemberList, Time};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use crate::etcd::Voter;
use crate::process::runtime::lock;
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::followers::report_of;
use crate::sidecar::maintenance::hash_check::same_compaction;

/// The timeout for each request to the local etcd.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait for the EndpointSlices before DNS is used.
const SLICES_TIMEOUT: Duration = Duration::from_millis(500);
/// The most bytes that may have been written since a resumption. A watch from there makes etcd load them all.
const LARGEST_BACKLOG: u64 = 32 << 20;
/// The interval at which the launcher needs a withdrawal repeated.
const WITHDRAWAL_INTERVAL: Duration = Duration::from_secs(1);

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
    /// The last revision in the database from which the local member has resumed, until its first verdict.
    pub(super) resumed_at: Option<i64>,
    /// Whether the local member has claimed its turn to set its data aside.
    pub(super) has_claimed: bool,
    pub(super) hashed: Arc<Mutex<Hashed>>,
    /// Notified when this comparison begins to hash members at any size.
    pub(super) hashing: Notify,
}

impl Comparer {
    /// Compares the local member with the other voters, and those that differ from it with each other. It returns as soon as there
    /// is a majority, so that a member that is down delays nothing.
    ///
    /// # Errors
    /// The local member does not respond.
    pub(super) async fn compare(&self, began: Time) -> anyhow::Result<Comparison> {
        tokio::select! {
            comparison = self.compare_voters(began) => comparison,
            never = self.withdraw_while_hashing() => never,
        }
    }

    /// A first comparison hashes only members that are a majority with other data, so the local one must not serve until its verdict.
    async fn withdraw_while_hashing(&self) -> ! {
        self.hashing.notified().await;
        while self.earlier.is_none() {
            _ = self.ctx.launcher.send_withdraw();
            sleep(WITHDRAWAL_INTERVAL).await;
        }
        std::future::pending().await
    }

    async fn compare_voters(&self, began: Time) -> anyhow::Result<Comparison> {
        let (voters, resumed_at) = tokio::try_join!(self.voters(), self.watchable_resumption())?;
        let mut comparison = Comparison {
            own: self.own,
            voters: voters.keys().copied().collect(),
            began,
            revision: 0,
            pairs: BTreeMap::new(),
        };
        let own = voters.get(&self.own.member);
        let own = own.ok_or_else(|| anyhow::anyhow!("the local member is no voter"))?;
        let hashes = Hashes::at(muster_compare::revision(own).await?);
        let scope = Scope {
            resumed_at,
            hashes: self.is_thorough.then_some(&hashes),
        };
        let others = voters.values().filter(|other| other.identity != self.own);
        let mut pending: FuturesUnordered<_> = others.map(|other| pair(own, other, scope)).collect();
        while let Some((other, found)) = pending.next().await {
            let Some(mut found) = found else { continue };
            if self.is_thorough {
                found = self.beyond_events(own, other, &hashes, found).await;
            }
            let Found { likeness, revision } = found;
            comparison
                .pairs
                .insert((self.own.member, other.identity.member), likeness);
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
            let one = &voters[&first];
            let Ok(hashes) = muster_compare::revision(one).await.map(Hashes::at) else {
                continue;
            };
            let scope = Scope {
                resumed_at: None,
                hashes: Some(&hashes),
            };
            let new = partners
                .iter()
                .filter(|other| !comparison.pairs.contains_key(&(first, **other)));
            let mut pending: FuturesUnordered<_> = new.map(|other| pair(one, &voters[other], scope)).collect();
            while let Some((other, found)) = pending.next().await {
                let Some(found) = found else { continue };
                let found = self.beyond_events(one, other, &hashes, found).await;
                comparison.pairs.insert((first, other.identity.member), found.likeness);
            }
        }
    }

    async fn voters(&self) -> anyhow::Result<BTreeMap<MemberId, Voter>> {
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
            let etcd = ctx.etcd.clone();
            (member.id, Voter { etcd, identity, url })
        });
        Ok(voters.collect())
    }

    /// The revision of the resumption, unless too much has been written since, or the member has the leader's data by now.
    async fn watchable_resumption(&self) -> anyhow::Result<Option<i64>> {
        let Some(revision) = self.resumed_at else {
            return Ok(None);
        };
        let status = self.ctx.etcd.status(&self.ctx.local_url(), READ_TIMEOUT).await?;
        if status.usage.used <= LARGEST_BACKLOG {
            return Ok(Some(revision));
        }
        let written = self.ctx.etcd_metrics(READ_TIMEOUT).await?.bytes_put();
        Ok(written
            .is_some_and(|bytes| bytes <= LARGEST_BACKLOG)
            .then_some(revision))
    }

    /// Looks further if two members have the same events, and gave no hashes. Pairs take this step one after the other.
    async fn beyond_events(&self, one: &Voter, other: &Voter, hashes: &Hashes, found: Found) -> Found {
        if found.likeness != Likeness::SameEvents {
            return found;
        }
        if let Some(revision) = self.differing_compaction(one, other).await {
            let likeness = Likeness::Differs;
            return Found { likeness, revision };
        }
        // Two other voters are compared only because both differ from the local one.
        let is_difference_certain = self.earlier.is_some() || one.identity != self.own;
        if !is_difference_certain {
            return found;
        }
        let (pair, began) = ((one.identity.member, other.identity.member), self.ctx.now());
        let standing = lock(&self.hashed).standing(pair, self.has_claimed, began);
        if let Some(likeness) = standing {
            return Found { likeness, ..found };
        }
        self.hashing.notify_one();
        let shown = hashes.compare(one, other, Pause::Any).await;
        tracing::info!("compared the hashes of {} and {}: {shown:?}", one.url, other.url);
        let likeness = lock(&self.hashed).note(pair, shown.ok(), began, self.ctx.now());
        Found { likeness, ..found }
    }

    /// The revision of the last compaction for which both have a hash, if those differ. Other versions of etcd may hash differently.
    async fn differing_compaction(&self, one: &Voter, other: &Voter) -> Option<i64> {
        if self.own_hashes.is_empty() {
            return None;
        }
        let (own, theirs) = tokio::join!(self.stored_hashes(one), self.stored_hashes(other));
        let ((version, own), (their_version, theirs)) = own.zip(theirs)?;
        let mut pairs = own
            .iter()
            .rev()
            .filter_map(|own| Some((own, same_compaction(own, &theirs)?)));
        let (own, theirs) = pairs.next()?;
        (own != theirs && version == their_version).then_some(own.revision)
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

async fn pair<'v>(one: &Voter, other: &'v Voter, scope: Scope<'_>) -> (&'v Voter, Option<Found>) {
    let found = muster_compare::compare(one, other, scope).await;
    let found = found.inspect_err(|error| tracing::debug!(%error, "cannot compare {} with {}", one.url, other.url));
    (other, found.ok())
}
