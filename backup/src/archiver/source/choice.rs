//! Chooses the member to watch. Every watch begins with a comparison of the members, because the events of one with other data, applied
//! to the majority's base, give data that no member ever had.

use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use muster_api::HexId;
use tokio::time::{Instant, sleep, timeout_at};
use url::Url;

use super::member::{EtcdFailure, Member};
use crate::archiver::clock::Clock;
use crate::archiver::recorder::Read;
use crate::cli::ArchiveArguments;
use crate::etcd::{self, Verdict};

/// How long the first attempt waits for further members after a usable one has responded.
const GRACE: Duration = Duration::from_millis(300);
/// How long to wait for a majority that can be compared. etcd keeps the revisions meanwhile.
const FOR_MAJORITY: Duration = Duration::from_secs(10);
/// The delay between comparisons that have asked all members.
const PAUSE: Duration = Duration::from_secs(2);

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
        candidates.sort_by_key(|member| (Some(&member.url) == failed, member.leads()));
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
    let member = kept.remove(0);
    let at = clock.now();
    let revision = member.revision().await?;
    Ok((member, Read { at, revision }))
}

/// The members that serve: at least one, and only those of `cluster` if it has any. Without a `grace`, it waits for all.
async fn serving(
    arguments: &ArchiveArguments,
    cluster: Option<HexId>,
    grace: Option<Duration>,
) -> Result<Vec<Member>, EtcdFailure> {
    let connector = &etcd::connector(&arguments.certificates).map_err(|error| EtcdFailure(error.to_string()))?;
    let ask = |url| async move {
        let member = Member::connect(url, connector).await?;
        member.revision().await?;
        Ok::<_, EtcdFailure>(member)
    };
    let is_followed = |candidate: &Member| cluster.is_none_or(|id| id == candidate.cluster);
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
