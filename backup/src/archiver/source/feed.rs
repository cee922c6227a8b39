//! Feeds the recorder from one connection: revisions with their leases, linearizable reads, and checkpoints. The three
//! run concurrently.

use std::time::Duration;

use futures::FutureExt as _;
use prost::Message as _;
use tokio::sync::mpsc::Sender;
use tokio::time::sleep;

use super::assembler::{Assembler, Oversized, Whole};
use super::checkpoints::Checkpoints;
use super::leases::Leases;
use super::member::{EtcdFailure, Member};
use super::rpc::WatchResponse;
use crate::archiver::clock::Clock;
use crate::archiver::recorder::{Arrival, Break, Read};
use crate::cli::ArchiveArguments;
use crate::formats::segment::Checkpoint;

/// The interval between linearizable reads. They reveal a stuck member within seconds, however long the segment
/// interval is.
const READ_PAUSE: Duration = Duration::from_secs(1);
/// The most bytes of pending responses that are batched, so that their leases are looked up together.
const BATCH: usize = 256 << 10;

/// An input of the recorder.
pub(crate) enum Input {
    Revisions(Vec<Arrival>),
    Read(Read),
    Checkpoint(Checkpoint),
    /// The last input. The watch is closed.
    End(Break),
}

/// Watches from revision `start` on until something breaks, or until it is dropped.
pub(crate) async fn feed(
    member: &Member,
    start: i64,
    checkpoints: &mut Checkpoints,
    arguments: &ArchiveArguments,
    clock: &Clock,
    inputs: Sender<Input>,
) -> ! {
    let Err(end) = tokio::select! {
        end = revisions(member, start, clock, &inputs) => end,
        end = reads(member, clock, &inputs) => end,
        never = hashes(member, checkpoints, arguments, &inputs) => never,
    };
    _ = inputs.send(Input::End(end)).await;
    std::future::pending().await
}

async fn revisions(member: &Member, start: i64, clock: &Clock, inputs: &Sender<Input>) -> Result<!, Break> {
    let mut watch = member.watch(start).await?;
    let (mut assembler, mut leases) = (Assembler::new(start), Leases::new());
    loop {
        let (mut whole, mut bytes) = (vec![], 0);
        let mut next = watch.message().await;
        // Revisions that were complete before a failure are still delivered.
        let end = loop {
            let response = match next {
                Ok(Some(response)) => member.checked(response),
                Ok(None) => Err(member.failure("the watch was closed")),
                Err(status) => Err(member.refusal(status)),
            };
            let taken = response.map_err(Break::from).and_then(|response| {
                bytes += response.encoded_len();
                take(member, response, &mut assembler, &mut whole)
            });
            if taken.is_err() || bytes >= BATCH {
                break taken;
            }
            match watch.message().now_or_never() {
                Some(waiting) => next = waiting,
                None => break taken,
            }
        };
        let at = clock.now();
        leases.learn(member, whole.iter().flat_map(|it| &it.events)).await?;
        let arrival = |Whole { number, events }| Arrival {
            leases: leases.of(&events),
            number,
            at,
            events,
        };
        let arrivals = whole.into_iter().map(arrival).collect();
        _ = inputs.send(Input::Revisions(arrivals)).await;
        end?;
    }
}

fn take(
    member: &Member,
    response: WatchResponse,
    assembler: &mut Assembler,
    whole: &mut Vec<Whole>,
) -> Result<(), Break> {
    if response.compact_revision > 0 {
        let revision = response.compact_revision;
        return Err(Break::Gap(format!("etcd has compacted its history up to {revision}")));
    }
    if response.canceled {
        let reason = response.cancel_reason;
        return Err(member.failure(format_args!("the watch was canceled: {reason}")).into());
    }
    assembler
        .push(response, whole)
        .map_err(|Oversized(revision)| Break::Gap(format!("revision {revision} changes too many keys for a segment")))
}

async fn reads(member: &Member, clock: &Clock, inputs: &Sender<Input>) -> Result<!, Break> {
    loop {
        sleep(READ_PAUSE).await;
        let at = clock.now();
        let revision = member.revision().await?;
        _ = inputs.send(Input::Read(Read { at, revision })).await;
    }
}

async fn hashes(
    member: &Member,
    checkpoints: &mut Checkpoints,
    arguments: &ArchiveArguments,
    inputs: &Sender<Input>,
) -> ! {
    loop {
        match checkpoints.next(member, arguments).await {
            Ok(Some(checkpoint)) => {
                tracing::debug!("checkpoint at revision {}", checkpoint.revision);
                _ = inputs.send(Input::Checkpoint(checkpoint)).await;
            }
            Ok(None) => {}
            Err(failure) => tracing::info!("skipping a checkpoint: {failure}"),
        }
        sleep(arguments.check_interval).await;
    }
}

impl From<EtcdFailure> for Break {
    fn from(failure: EtcdFailure) -> Self {
        Self::Member(failure.0)
    }
}
