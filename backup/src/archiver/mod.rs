//! `archive`: follows a watch, and writes its revisions as segments. docs/design/continuous-backup.md has the rules.
//!
//! ```text
//!   source ▶ follow (recorder) ▶ queue ▶ upload ▶ store      bases ▶ store      upkeep ▶ store      server
//! ```
//!
//! The tasks share only [`Progress`] and the store's [`Index`], and each has its own connections, so that the
//! watch and the uploads wait for no other. None gives up after an
//! error: it reports the cause and tries again, with certificates and store settings that it reads again.

mod bases;
mod clock;
mod follow;
mod lookup;
mod pace;
mod progress;
mod recorder;
mod server;
mod source;
mod start;
mod upkeep;
mod upload;

use std::rc::Rc;
use std::time::{Duration, Instant};

use backon::{BackoffBuilder as _, ExponentialBuilder};
use muster_api::Reason;
use muster_api::crd::backup::continuous::scale_warning;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::{LocalSet, spawn_local};
use tokio_util::sync::CancellationToken;

use crate::catalog::Promise;
use crate::cli::ArchiveArguments;
use crate::error::BackupError;
use crate::store::{Index, SnapshotStore};
use clock::Clock;
use progress::{Part, Progress};

/// Timeout for the last uploads after SIGTERM. The kubelet waits 30 s by default.
const FLUSH: Duration = Duration::from_secs(20);

/// The state that the tasks share.
struct Context {
    arguments: ArchiveArguments,
    patience: Duration,
    shutdown: CancellationToken,
    clock: Clock,
    progress: watch::Sender<Progress>,
    index: Mutex<Index>,
}

impl Context {
    /// Opens the store with its current settings.
    fn store(&self) -> Result<SnapshotStore, BackupError> {
        SnapshotStore::open(&self.arguments.store, self.patience)
    }

    /// Records the windows of this schedule and of the other known schedules in the store. Returns this schedule's.
    async fn promise(&self, store: &SnapshotStore) -> Result<Promise, BackupError> {
        let (arguments, instance) = (&self.arguments, self.arguments.instance.as_deref());
        let own = Promise::new(instance, arguments.schedule.as_deref(), arguments.window);
        let others = arguments.other_windows.iter();
        let others: Vec<_> = others
            .map(|(name, window)| Promise::new(instance, Some(name), *window))
            .collect();
        store.promise(&arguments.cluster, &own, &others).await.map(|()| own)
    }

    /// Records why a part fails, or with `None` that it works. A repeated failure is logged once a minute.
    fn report(&self, part: Part, trouble: Option<String>) {
        self.progress.send_modify(|it| it.report(part, trouble, Instant::now()));
    }

    fn report_store_error(&self, part: Part, error: &BackupError) {
        self.progress.send_modify(|it| it.store_errors += 1);
        self.report(part, Some(error.to_string()));
    }

    /// Repeats a request to the store until it succeeds, and reports each outcome for `part`.
    async fn retry<T>(
        &self,
        part: Part,
        longest: Duration,
        mut attempt: impl AsyncFnMut() -> Result<T, BackupError>,
    ) -> T {
        let mut pauses = pauses(longest);
        loop {
            match attempt().await {
                Ok(result) => {
                    self.report(part, None);
                    return result;
                }
                Err(error) => self.report_store_error(part, &error),
            }
            tokio::time::sleep(pauses.next().unwrap_or(longest)).await;
        }
    }

    async fn wait_for(&self, is_met: impl FnMut(&Progress) -> bool) {
        _ = self.progress.subscribe().wait_for(is_met).await;
    }
}

/// An endless exponential backoff.
fn pauses(longest: Duration) -> impl Iterator<Item = Duration> {
    let pauses = ExponentialBuilder::new().with_min_delay(Duration::from_millis(100));
    pauses.with_max_delay(longest).without_max_times().build()
}

/// Runs the archiver until shutdown.
///
/// # Errors
/// The listen address cannot be bound, or the last revisions could not be written.
pub(crate) async fn run(
    arguments: ArchiveArguments,
    patience: Duration,
    shutdown: CancellationToken,
) -> Result<(), BackupError> {
    let listener = match arguments.listen {
        Some(address) => Some(server::listen(address).await?),
        None => None,
    };
    let (cluster, store) = (&arguments.cluster, &arguments.store.url);
    tracing::info!(schedule = arguments.schedule, "archiving {cluster} to {store}");
    if let Some(warning) = scale_warning(arguments.interval, arguments.window) {
        tracing::warn!("{warning}");
    }
    let ctx = Rc::new(Context {
        progress: watch::Sender::new(Progress::new(arguments.interval, Instant::now())),
        clock: Clock::default(),
        index: Mutex::new(Index::new(cluster)),
        arguments,
        patience,
        shutdown,
    });
    let work = async {
        if let Some(listener) = listener {
            spawn_local(server::serve(Rc::clone(&ctx), listener));
        }
        match ctx.shutdown.run_until_cancelled(start::read(&ctx)).await {
            Some(start) => archive(&ctx, start).await,
            None => Ok(()),
        }
    };
    LocalSet::new().run_until(work).await
}

async fn archive(ctx: &Rc<Context>, start: start::Start) -> Result<(), BackupError> {
    let (queue, queued) = mpsc::unbounded_channel();
    let uploads = spawn_local(upload::run(Rc::clone(ctx), queued));
    let (head, newest) = (start.head, start.newest);
    let bases = spawn_local(maintain(Rc::clone(ctx), start));
    follow::run(ctx, head, newest, queue).await;
    // A base in progress sees the shutdown too, and aborts its upload.
    _ = tokio::time::timeout(FLUSH, futures::future::join(uploads, bases)).await;
    let progress = ctx.progress.borrow();
    if progress.queued == 0 && !progress.is_failing(Part::Store) {
        tracing::info!("stopping; the archive reaches revision {}", progress.revision());
        return Ok(());
    }
    let message = format!(
        "stopping with segments that are not stored ({}). The next archiver fetches them again if etcd still has their revisions",
        progress.causes()
    );
    Err(BackupError::new(Reason::BackupInterrupted, message))
}

/// Runs the tasks that need to know the whole store. The watch does not wait for its listing, which grows with the window.
async fn maintain(ctx: Rc<Context>, start: start::Start) {
    let listed = ctx.shutdown.run_until_cancelled(start::list(&ctx, start.resumed));
    if listed.await.is_some() {
        spawn_local(upkeep::run(Rc::clone(&ctx)));
        bases::run(ctx, start.pace, start.auth_revision, start.base_version).await;
    }
}
