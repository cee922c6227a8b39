//! etcd as the archiver's source: the choice of a member, and the streams of revisions, reads and checkpoints from it.

mod assembler;
mod checkpoints;
mod feed;
mod leases;
mod member;
mod rpc;

use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use muster_api::HexId;
use url::Url;

use super::clock::Clock;
use super::recorder::Read;
use crate::cli::ArchiveArguments;
use crate::etcd;

pub(super) use checkpoints::Checkpoints;
pub(super) use feed::{Input, feed};
pub(super) use member::{EtcdFailure, Member};

/// How long to wait for a better member after a usable one has responded.
const GRACE: Duration = Duration::from_millis(300);

/// Chooses a member that serves linearizable reads, and returns it with its first read. The certificates are reloaded
/// each time.
///
/// It prefers the `cluster` that was followed so far, then a member other than the one that `failed` last, then a
/// follower.
///
/// # Errors
/// There is no such member.
pub(super) async fn choose(
    arguments: &ArchiveArguments,
    clock: &Clock,
    cluster: Option<HexId>,
    failed: Option<&Url>,
) -> Result<(Member, Read), EtcdFailure> {
    let tls = &etcd::tls(&arguments.certificates).map_err(|error| EtcdFailure(error.to_string()))?;
    let ask = |url| async move {
        let member = Member::connect(url, tls.clone()).await?;
        let at = clock.now();
        let revision = member.revision().await?;
        Ok::<_, EtcdFailure>((member, Read { at, revision }))
    };
    let is_foreign = |member: &Member| cluster.is_some_and(|id| id != member.cluster);
    let mut asked: FuturesUnordered<_> = arguments.endpoints.iter().map(ask).collect();
    let (mut usable, mut failures, mut enough) = (vec![], vec![], None);
    loop {
        let answer = match enough {
            Some(deadline) => tokio::time::timeout_at(deadline, asked.next()).await.ok().flatten(),
            None => asked.next().await,
        };
        match answer {
            Some(Ok((member, read))) => {
                if !is_foreign(&member) {
                    enough.get_or_insert(tokio::time::Instant::now() + GRACE);
                }
                usable.push((member, read));
            }
            Some(Err(failure)) => failures.push(failure.0),
            None => break,
        }
    }
    failures.sort();
    let usable = usable.into_iter();
    let best = usable.min_by_key(|(member, _)| (is_foreign(member), Some(&member.url) == failed, member.leads));
    best.ok_or_else(|| EtcdFailure(format!("no member serves linearizable reads: {}", failures.join("; "))))
}
