//! Takes the base snapshots that segments are applied to. A base is needed when the newest segments have none, when
//! etcd's minor version changes, and when users or roles change, which a watch does not show. The watch continues
//! meanwhile, so the segments span the snapshot.

use std::rc::Rc;
use std::time::{Duration, Instant};

use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::version::Version;
use tokio::time::{sleep, timeout_at};
use url::Url;

use super::pace::Pace;
use super::progress::{Base, Part, Position, Progress, Watching};
use super::{Context, upload};
use crate::cli::{ArchiveArguments, Keep, ResultArguments, SaveArguments, TERMINATION_LOG};
use crate::commands::save;
use crate::error::BackupError;
use crate::etcd::{self, SourceChoice};
use crate::interrupt::unless;
use crate::store::SnapshotStore;

/// The delay after a failure, and between checks of the rate limit.
const PAUSE: Duration = Duration::from_secs(2);

struct Bases {
    ctx: Rc<Context>,
    pace: Pace,
    /// The auth revision of the last base; none if authentication was disabled.
    saved_auth: Option<u64>,
    /// The etcd version of the last base. An earlier minor version cannot start from it.
    saved_version: Option<String>,
    /// The auth revision at the last check, if there was one.
    seen_auth: Option<SeenAuth>,
}

#[derive(Clone, Copy)]
struct SeenAuth {
    revision: Option<u64>,
    at: Instant,
}

/// Runs until shutdown.
pub(super) async fn run(ctx: Rc<Context>, pace: Pace, saved_auth: Option<u64>, saved_version: Option<String>) {
    let shutdown = ctx.shutdown.clone();
    let mut bases = Bases {
        ctx,
        pace,
        saved_auth,
        saved_version,
        seen_auth: None,
    };
    while let Some((watching, auth)) = shutdown.run_until_cancelled(bases.due()).await {
        bases.take(&watching, auth).await;
    }
}

/// The current watch, if a base of its member is useful now: the store accepts segments, so it will probably accept a
/// snapshot.
fn usable(progress: &Progress) -> Option<&Watching> {
    let is_storing = |watching: &&Watching| progress.stored.is_some_and(|it| it.timeline == watching.timeline);
    let has_room = upload::has_room(progress) && !progress.is_failing(Part::Store);
    progress.watching.as_ref().filter(is_storing).filter(|_| has_room)
}

fn is_missing(progress: &Progress) -> bool {
    matches!(progress.base, Base::Missing(_))
}

impl Bases {
    /// Whether the newest segments have no base, or their base is from another minor version than the watched member
    /// runs.
    fn lacks_base(&self, progress: &Progress) -> bool {
        let minor = |text: &str| text.parse().ok().map(|it: Version| it.minor_version());
        let running = progress.watching.as_ref().and_then(|it| minor(it.member.version()));
        let saved = self.saved_version.as_deref().and_then(minor);
        is_missing(progress) || running.zip(saved).is_some_and(|(running, saved)| running != saved)
    }

    /// Waits until a base is needed and possible. Returns the auth revision from before it, so that no later change is missed.
    async fn due(&mut self) -> (Watching, Option<u64>) {
        let ctx = &*self.ctx;
        loop {
            if let Some(seen) = self.seen_auth.filter(|seen| seen.revision == self.saved_auth) {
                let next_check = seen.at + ctx.arguments.check_interval;
                _ = timeout_at(next_check.into(), ctx.wait_for(|it| self.lacks_base(it))).await;
            }
            ctx.wait_for(|it| usable(it).is_some()).await;
            let Some(watching) = usable(&ctx.progress.borrow()).cloned() else {
                continue;
            };
            let has_changed = self.seen_auth.is_some_and(|seen| seen.revision != self.saved_auth);
            let is_needed = has_changed || self.lacks_base(&ctx.progress.borrow());
            let wait = self.pace.wait(watching.member.cluster, Instant::now());
            if is_needed && !wait.is_zero() {
                if !ctx.progress.borrow().is_failing(Part::Base) {
                    let cause = format!(
                        "many base snapshots were needed lately; the next waits {} s",
                        wait.as_secs()
                    );
                    ctx.report(Part::Base, Some(cause));
                }
                sleep(wait.min(PAUSE)).await;
                continue;
            }
            let was_disabled = self.seen_auth.is_some_and(|seen| seen.revision.is_none());
            match watching.member.auth_revision(was_disabled).await {
                Ok(revision) => {
                    let at = Instant::now();
                    self.seen_auth = Some(SeenAuth { revision, at });
                    if self.lacks_base(&ctx.progress.borrow()) || revision != self.saved_auth {
                        if wait.is_zero() {
                            return (watching, revision);
                        }
                    } else {
                        ctx.report(Part::Base, None);
                    }
                }
                Err(failure) => {
                    ctx.report(
                        Part::Base,
                        Some(format!("cannot check for changes of users: {failure}")),
                    );
                    sleep(PAUSE).await;
                }
            }
        }
    }

    async fn take(&mut self, watching: &Watching, auth: Option<u64>) {
        let ctx = &*self.ctx;
        if !is_missing(&ctx.progress.borrow()) {
            tracing::info!(
                "users, roles, authentication or the etcd version have changed, which needs a new base snapshot"
            );
        }
        ctx.progress.send_modify(|it| it.is_taking_base = true);
        let saved = async {
            let attempt = async |store: &SnapshotStore| snapshot(ctx, store, watching, auth).await;
            save::with_or_without_checksums(&ctx.store()?, attempt).await
        };
        let saved = saved.await;
        ctx.progress.send_modify(|it| it.is_taking_base = false);
        self.pace.note(watching.member.cluster, Instant::now());
        match saved {
            Ok(base) => {
                (self.saved_auth, self.saved_version) = (auth, Some(base.etcd_version));
                let (timeline, revision) = (watching.timeline, base.revision);
                ctx.report(Part::Base, None);
                ctx.progress
                    .send_modify(|it| it.add_base(Position { timeline, revision }, Instant::now()));
            }
            Err(_) if ctx.shutdown.is_cancelled() => {}
            Err(error) => {
                let is_etcd =
                    [Reason::NoMemberAnswers, Reason::MembersDiffer, Reason::SnapshotFailed].contains(&error.reason);
                ctx.progress.send_modify(|it| it.store_errors += u64::from(!is_etcd));
                ctx.report(Part::Base, Some(format!("cannot take a base snapshot: {error}")));
                ctx.shutdown.run_until_cancelled(sleep(PAUSE)).await;
            }
        }
    }
}

/// Saves a snapshot of the watched member. Unlike `save`, it compares no hashes, as hashing blocks writes.
async fn snapshot(
    ctx: &Context,
    store: &SnapshotStore,
    watching: &Watching,
    auth: Option<u64>,
) -> Result<SavedSnapshot, BackupError> {
    let own = &ctx.arguments;
    let arguments = SaveArguments {
        store: own.store.clone(),
        cluster: own.cluster.clone(),
        endpoints: vec![watching.member.url.clone()],
        certificates: own.certificates.clone(),
        recipients: own.recipients.clone(),
        verify: None,
        schedule: Some(watching.timeline.base_schedule()),
        instance: own.instance.clone(),
        pin: own.pin.clone(),
        doubtful: false,
        keep: Keep::default(),
        result: ResultArguments {
            file: TERMINATION_LOG.into(),
        },
    };
    let choice = unless(&ctx.shutdown, choose_watched(own, &watching.member.url)).await?;
    // A member's history can change only through a restart, which closes the watch.
    let since = ctx.progress.borrow().watching.as_ref().map(|it| it.since);
    if !choice.is_current || choice.source.status.cluster != watching.member.cluster || since != Some(watching.since) {
        let message = format!("{} has restarted or lost its quorum", watching.member.url);
        return Err(BackupError::new(Reason::NoMemberAnswers, message));
    }
    save::take(store, choice, auth, &arguments, ctx.patience, &ctx.shutdown).await
}

/// The watched member as the source, unless its data differs from the majority's. The operator then takes it out of the endpoints.
async fn choose_watched(arguments: &ArchiveArguments, watched: &Url) -> Result<SourceChoice, BackupError> {
    let all = etcd::find(&arguments.endpoints, &arguments.certificates).await?;
    let source = etcd::find(std::slice::from_ref(watched), &arguments.certificates).await?;
    for member in &source {
        etcd::check_member(&member.url, &all, arguments.endpoints.len()).await?;
    }
    etcd::choose(source).await
}
