//! Follows etcd with one watch after another, and queues the recorder's segments. The open segment is closed whenever a
//! watch stops.

use std::time::{Duration, Instant};

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::HexId;
use muster_api::protocol::archiver::MARKER_INTERVAL;
use tokio::sync::mpsc::{self, Receiver, UnboundedSender};
use tokio::time::{sleep, sleep_until};
use url::Url;

use super::progress::{Base, Part, Position, Watching};
use super::recorder::{Break, Head, Read, Recorder, Settings};
use super::source::{self, Checkpoints, Input, Member};
use super::upload::{self, Queued};
use super::{Context, pauses};
use crate::formats::segment::TimelineId;

const LONGEST_PAUSE: Duration = Duration::from_secs(2);
/// A watch that has lasted this long is replaced without a backoff.
const STEADY: Duration = Duration::from_secs(5);
/// After SIGTERM, how long to wait for the revisions that were committed before it.
const LAST_CALL: Duration = Duration::from_secs(3);

/// Why a watch ended.
enum End {
    Broke(Break),
    /// The buffer is full.
    Full,
    /// The process is shutting down.
    Shutdown,
}

struct Follower<'a> {
    ctx: &'a Context,
    queue: UnboundedSender<Queued>,
    /// The newest timeline.
    newest: Option<TimelineId>,
    /// The gap or fork that the next watch starts after.
    broken: Option<Break>,
    /// The member of the last watch that failed.
    failed: Option<Url>,
}

/// Runs until shutdown, and returns once the last segment is queued.
pub(super) async fn run(ctx: &Context, head: Option<Head>, newest: Option<TimelineId>, queue: UnboundedSender<Queued>) {
    let mut follower = Follower {
        ctx,
        queue,
        newest,
        broken: None,
        failed: None,
    };
    let mut recorder = head.map(|head| follower.recorder(head));
    let (mut checkpoints, mut backoff) = (Checkpoints::default(), pauses(LONGEST_PAUSE));
    while let Some((member, mut first)) = ctx.shutdown.run_until_cancelled(follower.connect()).await {
        let before = follower.newest;
        let continued = follower.continue_in(recorder.take(), member.cluster, first);
        if follower.newest != before {
            checkpoints = Checkpoints::default();
            // The old timeline may have held the clock in the future.
            first.at.stamp = first.at.stamp.min(ctx.clock.now().stamp);
        }
        let recorder = recorder.insert(continued);
        let end = follower.watch(recorder, &mut checkpoints, &member, first).await;
        ctx.progress.send_modify(|it| it.watching = None);
        // A failure has already been reported, and the recorder reset.
        _ = follower.close(recorder).await;
        match end {
            End::Shutdown => return,
            End::Full => {
                let cause = "the store is too slow or down and the buffer is full, so the watch is paused";
                ctx.report(Part::Watch, Some(cause.to_owned()));
            }
            End::Broke(Break::Member(cause)) => {
                ctx.report(Part::Watch, Some(cause));
                follower.failed = Some(member.url);
            }
            End::Broke(broken) => follower.broken = Some(broken),
        }
        if first.at.instant.elapsed() < STEADY {
            sleep(backoff.next().unwrap_or(LONGEST_PAUSE)).await;
        } else {
            backoff = pauses(LONGEST_PAUSE);
        }
    }
}

impl Follower<'_> {
    async fn connect(&self) -> (Member, Read) {
        let (ctx, mut pauses) = (self.ctx, pauses(LONGEST_PAUSE / 2));
        if upload::is_full(&ctx.progress.borrow()) {
            ctx.wait_for(upload::has_room).await;
        }
        loop {
            let cluster = self.newest.map(|timeline| timeline.cluster_id);
            match source::choose(&ctx.arguments, &ctx.clock, cluster, self.failed.as_ref()).await {
                Ok(chosen) => return chosen,
                Err(failure) => ctx.report(Part::Watch, Some(failure.0)),
            }
            sleep(pauses.next().unwrap_or(LONGEST_PAUSE)).await;
        }
    }

    fn recorder(&self, head: Head) -> Recorder {
        let arguments = &self.ctx.arguments;
        let settings = Settings {
            interval: arguments.interval,
            marker_interval: arguments
                .marker_interval
                .unwrap_or(MARKER_INTERVAL.max(arguments.interval)),
            recipients: arguments.recipients.clone(),
        };
        Recorder::new(head, settings, Instant::now())
    }

    /// The recorder for a watch of this cluster: the existing one, or a new one that starts at the current revision and
    /// needs a base.
    fn continue_in(&mut self, recorder: Option<Recorder>, cluster: HexId, first: Read) -> Recorder {
        let (revision, broken) = (first.revision, self.broken.take());
        let timeline = match recorder {
            None => self.new_timeline(cluster, "the store has none to continue"),
            Some(recorder) => match (recorder.head().continues_in(cluster, revision).err(), broken) {
                (Some(Break::Fork(why)), _) | (_, Some(Break::Fork(why))) => self.new_timeline(cluster, &why),
                (Some(Break::Gap(why)), _) | (_, Some(Break::Gap(why))) => {
                    let head = recorder.head();
                    tracing::warn!(
                        "the archive has a gap from revision {} to {revision}: {why}",
                        head.revision
                    );
                    head.timeline
                }
                _ => return recorder,
            },
        };
        let needed = Base::Missing(Position { timeline, revision });
        self.ctx.progress.send_modify(|it| it.base = needed);
        self.recorder(Head {
            timeline,
            revision,
            digest: None,
        })
    }

    fn new_timeline(&mut self, cluster: HexId, why: &str) -> TimelineId {
        self.ctx.clock.restart(Timestamp::UNIX_EPOCH);
        // A restart resumes the timeline that started last, whatever the clock has done.
        let earliest = self
            .newest
            .and_then(|newest| newest.started.checked_add(SignedDuration::from_millis(1)).ok());
        let started = self.ctx.clock.now().stamp.max(earliest.unwrap_or_default());
        let timeline = TimelineId::new(started, cluster, self.ctx.arguments.instance.as_deref());
        tracing::info!("starting timeline {timeline}: {why}");
        *self.newest.insert(timeline)
    }

    async fn watch(&self, recorder: &mut Recorder, checkpoints: &mut Checkpoints, member: &Member, first: Read) -> End {
        let (ctx, start) = (self.ctx, recorder.head().revision);
        tracing::info!("watching {} from revision {start}", member.url);
        if let Err(broken) = recorder.begin(first) {
            return End::Broke(broken);
        }
        let (sender, inputs) = mpsc::channel(1);
        let watching = Watching {
            timeline: recorder.head().timeline,
            member: member.clone(),
            since: first.at.instant,
        };
        tokio::select! {
            never = source::feed(member, start, checkpoints, &ctx.arguments, &ctx.clock, sender) => never,
            Err(end) = self.record(recorder, inputs, &watching) => end,
        }
    }

    /// Records the inputs of one watch.
    async fn record(
        &self,
        recorder: &mut Recorder,
        mut inputs: Receiver<Input>,
        watching: &Watching,
    ) -> Result<!, End> {
        let ctx = self.ctx;
        let (mut shutdown_at, mut bases) = (None::<Instant>, ctx.progress.borrow().bases);
        loop {
            let (due, last_call) = (recorder.due(), shutdown_at.map(|at| at + LAST_CALL));
            tokio::select! {
                biased;
                () = ctx.shutdown.cancelled(), if shutdown_at.is_none() => shutdown_at = Some(Instant::now()),
                () = until(last_call) => return Err(End::Shutdown),
                () = until(due) => self.close(recorder).await?,
                Some(input) = inputs.recv() => self.take(recorder, input, watching).await?,
            }
            if shutdown_at.is_some_and(|shutdown| recorder.proof().is_some_and(|proof| proof.at.instant >= shutdown)) {
                return Err(End::Shutdown);
            }
            // A base can be restored once the segments reach past it.
            let now = ctx.progress.borrow().bases;
            if std::mem::replace(&mut bases, now) != now {
                recorder.hasten_marker(Instant::now());
            }
        }
    }

    async fn take(&self, recorder: &mut Recorder, input: Input, watching: &Watching) -> Result<(), End> {
        match input {
            Input::Revisions(arrivals) => {
                for arrival in arrivals {
                    recorder.arrive(arrival).map_err(End::Broke)?;
                    if recorder.is_full() {
                        self.close(recorder).await?;
                    }
                }
            }
            Input::Read(read) => {
                recorder.read(read).map_err(End::Broke)?;
                self.publish(recorder, watching);
            }
            Input::Checkpoint(checkpoint) => recorder.checkpoint(checkpoint),
            Input::End(broken) => return Err(End::Broke(broken)),
        }
        Ok(())
    }

    fn publish(&self, recorder: &Recorder, watching: &Watching) {
        if !recorder.is_verified() {
            return;
        }
        self.ctx.report(Part::Watch, None);
        self.ctx.progress.send_modify(|it| {
            it.open = recorder.bytes();
            it.watching.get_or_insert_with(|| watching.clone());
            if let Some(Read { at, revision }) = recorder.proof() {
                let timeline = watching.timeline;
                it.confirm(Position { timeline, revision }, at.instant);
            }
        });
    }

    /// Closes the open segment and queues it. If encoding fails, the recorder is reset so that it fetches those
    /// revisions again.
    async fn close(&self, recorder: &mut Recorder) -> Result<(), End> {
        let before = recorder.head();
        let Some(closed) = recorder.close(Instant::now()) else {
            return Ok(());
        };
        let encoded = closed.segment.encode(&before.timeline, &self.ctx.arguments.recipients);
        let segment = encoded.await.map_err(|error| {
            *recorder = self.recorder(before);
            self.ctx.report(Part::Store, Some(error.to_string()));
            End::Broke(Break::Member("the watch restarts at the last segment".to_owned()))
        })?;
        let complete_at = closed.complete_at;
        let queued = Queued { segment, complete_at };
        self.ctx
            .progress
            .send_modify(|it| (it.queued, it.open) = (it.queued + queued.bytes(), 0));
        _ = self.queue.send(queued);
        if upload::is_full(&self.ctx.progress.borrow()) {
            Err(End::Full)
        } else {
            Ok(())
        }
    }
}

async fn until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => sleep_until(deadline.into()).await,
        None => std::future::pending().await,
    }
}
