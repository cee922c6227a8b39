//! Chooses the member to watch. Every watch begins with a comparison of the members, because the events of one with other data, applied
//! to the majority's base, give data that no member ever had.

use std::time::Duration;

use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use muster_api::HexId;
use tokio::time::{Instant, sleep, timeout_at};
use url::Url;

use super::member::{EtcdFailure, Member};
use crate::archiver::clock::Clock;
use crate::archiver::recorder::Read;
use crate::cli::ArchiveArguments;
use crate::etcd::{self, Comparable, Verdict};
use crate::formats::segment::Checkpoint;

/// How long the first attempt waits for further members after a usable one has responded.
const GRACE: Duration = Duration::from_millis(300);
/// How long to wait for a majority that can be compared. etcd keeps the revisions meanwhile.
const FOR_MAJORITY: Duration = Duration::from_secs(10);
/// The delay between comparisons that have asked all members.
const PAUSE: Duration = Duration::from_secs(2);
/// The size of the largest database that is hashed, in bytes. That blocks writes for about 60 ms.
const LARGEST_HASHED: u64 = 32 << 20;

/// A member that serves linearizable reads.
struct Candidate {
    member: Member,
    /// The result of its first read.
    revision: i64,
    hash: Option<Checkpoint>,
}

impl Comparable for Candidate {
    fn url(&self) -> &str {
        self.member.url.as_str()
    }

    async fn read_revision(&self) -> Option<i64> {
        self.member.revision().await.ok()
    }

    fn cluster(&self) -> HexId {
        self.member.cluster
    }

    fn has_other_hash_than(&self, other: &Self) -> bool {
        // As for the agents, members of different versions are compared by revisions alone.
        if self.member.version != other.member.version {
            return false;
        }
        // A hash covers the revisions after the last compaction.
        let both = self.hash.zip(other.hash);
        both.is_some_and(|(mine, theirs)| mine.compact_revision == theirs.compact_revision && mine.hash != theirs.hash)
    }
}

/// Chooses a member that agrees with a majority, and returns it with its first read. If no majority can be compared in time, any
/// member will do, provided that none differs. The certificates are reloaded each time.
///
/// It prefers the `cluster` that was followed so far, then a member other than the one that `failed` last, then a
/// follower.
///
/// # Errors
/// No member serves linearizable reads, or members differ and no majority agrees.
pub(crate) async fn choose(
    arguments: &ArchiveArguments,
    clock: &Clock,
    cluster: Option<HexId>,
    failed: Option<&Url>,
) -> Result<(Member, Read), EtcdFailure> {
    let (deadline, mut grace) = (Instant::now() + FOR_MAJORITY, Some(GRACE));
    let mut kept = loop {
        let mut candidates = serving(arguments, cluster, grace).await?;
        candidates.sort_by_key(|Candidate { member, .. }| (Some(&member.url) == failed, member.leads));
        hash_if_small(&mut candidates).await;
        let is_last = grace.is_none() && Instant::now() >= deadline;
        match etcd::judge(candidates, arguments.endpoints.len()).await {
            Verdict::Majority(kept) => break kept,
            Verdict::Unknown(kept) if is_last => {
                tracing::warn!("too few members respond to compare them with a majority; archiving one of them");
                break kept;
            }
            Verdict::Split(error) if is_last => return Err(EtcdFailure(error.to_string())),
            _ if grace.is_some() => grace = None,
            _ => sleep(PAUSE).await,
        }
    };
    let member = kept.remove(0).member;
    let at = clock.now();
    let revision = member.revision().await?;
    Ok((member, Read { at, revision }))
}

/// The members that serve: at least one, and only those of `cluster` if it has any. Without a `grace`, it waits for all.
async fn serving(
    arguments: &ArchiveArguments,
    cluster: Option<HexId>,
    grace: Option<Duration>,
) -> Result<Vec<Candidate>, EtcdFailure> {
    let tls = &etcd::tls(&arguments.certificates).map_err(|error| EtcdFailure(error.to_string()))?;
    let ask = |url| async move {
        let member = Member::connect(url, tls.clone()).await?;
        Ok::<_, EtcdFailure>(Candidate {
            revision: member.revision().await?,
            member,
            hash: None,
        })
    };
    let is_followed = |candidate: &Candidate| cluster.is_none_or(|id| id == candidate.member.cluster);
    let mut asked: FuturesUnordered<_> = arguments.endpoints.iter().map(ask).collect();
    let (mut usable, mut failures, mut enough) = (vec![], vec![], None);
    loop {
        let answer = match enough {
            Some(deadline) => timeout_at(deadline, asked.next()).await.ok().flatten(),
            None => asked.next().await,
        };
        match answer {
            Some(Ok(candidate)) => {
                if enough.is_none() && is_followed(&candidate) {
                    enough = grace.map(|grace| Instant::now() + grace);
                }
                usable.push(candidate);
            }
            Some(Err(failure)) => failures.push(failure.0),
            None => break,
        }
    }
    if usable.is_empty() {
        failures.sort();
        let failures = failures.join("; ");
        return Err(EtcdFailure(format!("no member serves linearizable reads: {failures}")));
    }
    if usable.iter().any(is_followed) {
        usable.retain(is_followed);
    }
    Ok(usable)
}

/// Hashes each member at a revision that all have, which finds copies that differ at equal revisions. Those that share a hash move to the front.
async fn hash_if_small(candidates: &mut [Candidate]) {
    let is_small = |candidate: &Candidate| candidate.member.size <= LARGEST_HASHED;
    if candidates.len() < 2 || !candidates.iter().all(is_small) {
        return;
    }
    let revisions = candidates.iter().map(|candidate| candidate.revision);
    let revision = revisions.min().unwrap_or_default();
    let hash = async |candidate: &mut Candidate| candidate.hash = candidate.member.hash(revision).await.ok();
    join_all(candidates.iter_mut().map(hash)).await;
    // A member that has just compacted, or gave no hash, differs from none. One whose hash is confirmed is the better choice.
    let hashes: Vec<_> = candidates.iter().filter_map(|candidate| candidate.hash).collect();
    let is_shared = |own: Checkpoint| hashes.iter().filter(|other| **other == own).count() > 1;
    candidates.sort_by_key(|candidate| !candidate.hash.is_some_and(is_shared));
}
