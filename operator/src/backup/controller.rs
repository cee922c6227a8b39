//! Runs the work queues of EtcdBackups and EtcdBackupSchedules, and maps changes to the object to reconcile.
//!
//! ```text
//!   a backup's Job          ─▶ its EtcdBackup; if there is none yet, its schedule, which creates one
//!   a pod of such a Job     ─▶ its EtcdBackup
//!   an archiver's pod       ─▶ its schedule
//!   a finished Job          ─▶ also its schedule
//!   a StatefulSet's spec    ─▶ the schedules of that cluster, and the backups that wait for it
//!   a CronJob's spec        ─▶ its schedule
//! ```

use std::sync::Arc;
use std::time::Duration;

use futures::channel::mpsc::{UnboundedSender, unbounded};
use futures::future::{join, ready};
use futures::{Future, FutureExt, StreamExt, TryStreamExt};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::Pod;
use kube::api::PartialObjectMeta;
use kube::runtime::controller::{Action, Config, Error as ControllerError};
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher::Event;
use kube::runtime::{Controller, WatchStreamExt, reflector};
use kube::{Client, Resource, ResourceExt};
use muster_api::crd::backup::EtcdBackup;
use muster_api::protocol::names::{ARCHIVER_LABEL, BACKUP_ENDED, BACKUP_OF, BACKUP_SCHEDULE, CLUSTER_LABEL};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::run::repair;
use super::watch::{BackupFeed, Generations, ObjectPlace, place};
use super::{BackupKey, ScheduleKey, archiver, report, run, schedule};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::ownership::controller;
use crate::runtime::context::Context;
use crate::runtime::per_object::PerObject;
use crate::runtime::retry::Backoff;

/// The number of concurrent reconciliations in each queue. It is low because EtcdClusters have priority.
const CONCURRENCY: u16 = 4;
/// Timeout for one reconciliation.
const DEADLINE: Duration = Duration::from_secs(60);
/// Attempts to update a cluster that has lost a schedule. The schedule is no longer in a queue that would retry.
const ATTEMPTS: usize = 10;

/// The state that both queues share.
struct ControllerState {
    context: Arc<Context>,
    /// The backoffs of objects whose last reconciliation failed, by kind, namespace and name.
    failures: PerObject<Backoff>,
}

/// Runs both controllers until `stop` completes. `watching` is the client for watches.
pub(crate) async fn run(
    context: Arc<Context>,
    watching: Client,
    namespace: Option<&str>,
    stop: impl Future<Output = ()> + Send + Sync + 'static,
) {
    let feed = BackupFeed {
        client: watching,
        namespace: namespace.map(str::to_owned),
        watches: Arc::default(),
    };
    let (backups, backup_writer) = reflector::store();
    let (schedules, schedule_writer) = reflector::store();
    let (to_backups, for_backups) = unbounded();
    let (to_schedules, for_schedules) = unbounded();
    let queues = Queues {
        backups: backups.clone(),
        schedules: schedules.clone(),
        to_backups,
        to_schedules,
    };
    let mut watches = JoinSet::new();
    queues.watch(&feed, &mut watches);
    watches.spawn(repair::watch(feed.objects::<EtcdBackup>(), context.client.clone()));
    let (to_clusters, for_clusters) = unbounded();
    let shared = context.clone();
    watches.spawn(
        for_clusters.for_each_concurrent(usize::from(CONCURRENCY), move |cluster| {
            unblock(shared.clone(), cluster)
        }),
    );
    let state = Arc::new(ControllerState {
        context,
        failures: PerObject::default(),
    });
    let stop = stop.shared();
    let config = || Config::default().concurrency(CONCURRENCY);
    let running = feed.keys(&format!("!{BACKUP_ENDED}"), "/spec/clusterName");
    let running = Controller::for_stream(running.reflect(backup_writer).applied_objects(), backups)
        .with_config(config())
        .reconcile_on(for_backups)
        .graceful_shutdown_on(stop.clone())
        .run(reconcile_backup, retry, state.clone())
        .for_each(|result| {
            note(&state, result.map(drop));
            ready(())
        });
    let repeated = feed.keys("", "/spec/template/clusterName").inspect_ok(move |event| {
        if let Some(cluster) = left_cluster(&queues.schedules, event) {
            let _ = to_clusters.unbounded_send(cluster);
        }
    });
    let repeated = Controller::for_stream(repeated.reflect(schedule_writer).applied_objects(), schedules)
        .with_config(config())
        .reconcile_on(for_schedules)
        .graceful_shutdown_on(stop)
        .run(reconcile_schedule, retry, state.clone())
        .for_each(|result| {
            note(&state, result.map(drop));
            ready(())
        });
    join(running, repeated).await;
}

/// The cluster that loses a schedule through this event: the schedule was deleted, or now names another cluster.
fn left_cluster(known: &Store<ScheduleKey>, event: &Event<ScheduleKey>) -> Option<ObjectPlace> {
    let (Event::InitApply(schedule) | Event::Apply(schedule) | Event::Delete(schedule)) = event else {
        return None;
    };
    let before = known.get(&ObjectRef::from_obj(schedule))?;
    let cluster = before.labels().get(CLUSTER_LABEL)?;
    let stays = !matches!(event, Event::Delete(_)) && schedule.labels().get(CLUSTER_LABEL) == Some(cluster);
    (!stays).then(|| (place(schedule).0, cluster.clone()))
}

/// Clears what a cluster's conditions say about a schedule that it has lost: that it is blocked, or is archiving.
async fn unblock(context: Arc<Context>, (namespace, cluster): ObjectPlace) {
    let mut backoff = Backoff::default();
    for _ in 0..ATTEMPTS {
        let updated = async {
            report::blocked(&context, &namespace, &cluster, false).await?;
            archiver::mirror::update(&context, &namespace, &cluster, false).await
        };
        let Err(error) = updated.await else {
            return;
        };
        if !error.is_conflict() {
            tracing::warn!(namespace, cluster, %error, "cannot update the conditions BackedUp and Archiving");
        }
        let pause = backoff.after_failure(&error, rand::random());
        tokio::time::sleep(pause).await;
    }
}

async fn reconcile_backup(key: Arc<BackupKey>, state: Arc<ControllerState>) -> Result<Action, ReconcileError> {
    finished(
        &*key,
        &state,
        timeout(DEADLINE, run::reconcile(&key, &state.context)).await,
    )
}

async fn reconcile_schedule(key: Arc<ScheduleKey>, state: Arc<ControllerState>) -> Result<Action, ReconcileError> {
    finished(
        &*key,
        &state,
        timeout(DEADLINE, schedule::reconcile(&key, &state.context)).await,
    )
}

/// Turns a timeout into an error, logs a failure, and resets the backoff after a success.
fn finished<K: Resource<DynamicType = ()>>(
    key: &K,
    state: &ControllerState,
    result: Result<Result<Action, ReconcileError>, tokio::time::error::Elapsed>,
) -> Result<Action, ReconcileError> {
    let result = result.unwrap_or(Err(ReconcileError::Deadline(DEADLINE)));
    match &result {
        Ok(_) => state.failures.reset(&called(key)),
        Err(error) if error.is_conflict() => {}
        Err(error) => tracing::warn!(object = called(key), %error, "backup reconciliation failed"),
    }
    result
}

fn retry<K: Resource<DynamicType = ()>>(key: Arc<K>, error: &ReconcileError, state: Arc<ControllerState>) -> Action {
    let pause = state
        .failures
        .update(&called(&*key), |backoff| backoff.after_failure(error, rand::random()));
    Action::requeue(pause)
}

/// The key for logs and backoffs. It includes the kind, because a backup may have its schedule's name.
fn called<K: Resource<DynamicType = ()>>(key: &K) -> String {
    format!("{} {}", K::kind(&()), named(key))
}

/// Handles errors of the queue itself. [`finished`] has already logged those of the reconciler.
fn note<E: std::error::Error + 'static>(
    state: &ControllerState,
    result: Result<(), ControllerError<ReconcileError, E>>,
) {
    match result {
        Err(ControllerError::ObjectNotFound(gone)) => {
            let namespace = gone.namespace.as_deref().unwrap_or_default();
            let name = format!("{} {namespace}/{}", gone.dyntype.kind, gone.name);
            state.failures.reset(&name);
        }
        Ok(()) | Err(ControllerError::ReconcilerFailed(..)) => {}
        Err(error) => tracing::warn!(%error, "backup work queue failed"),
    }
}

/// The caches and senders of both queues.
#[derive(Clone)]
struct Queues {
    backups: Store<BackupKey>,
    schedules: Store<ScheduleKey>,
    to_backups: UnboundedSender<ObjectRef<BackupKey>>,
    to_schedules: UnboundedSender<ObjectRef<ScheduleKey>>,
}

impl Queues {
    /// Spawns the watches of everything that backups and schedules depend on.
    fn watch(&self, feed: &BackupFeed, tasks: &mut JoinSet<()>) {
        let jobs = feed.metadata::<Job>(&format!("{BACKUP_OF},!{BACKUP_ENDED}"));
        let queues = self.clone();
        tasks.spawn(jobs.for_each(move |event| {
            queues.job(event);
            ready(())
        }));
        let queues = self.clone();
        tasks.spawn(feed.pods().for_each(move |event| {
            queues.pod(event);
            ready(())
        }));
        let (queues, mut sets) = (self.clone(), Generations::default());
        tasks.spawn(feed.metadata::<StatefulSet>(CLUSTER_LABEL).for_each(move |event| {
            sets.take(event).iter().for_each(|cluster| queues.cluster(cluster));
            ready(())
        }));
        let (queues, mut cron_jobs) = (self.clone(), Generations::default());
        tasks.spawn(feed.metadata::<CronJob>(BACKUP_SCHEDULE).for_each(move |event| {
            cron_jobs
                .take(event)
                .into_iter()
                .for_each(|place| queues.schedule(place));
            ready(())
        }));
    }

    fn job(&self, event: Event<PartialObjectMeta<Job>>) {
        // A Job also leaves the watch when it is labelled as finished.
        let has_ended = matches!(event, Event::Delete(_));
        let (Event::InitApply(job) | Event::Apply(job) | Event::Delete(job)) = event else {
            return;
        };
        let (namespace, name) = place(&job);
        let has_backup = self.backup(&namespace, &name);
        if let Some(schedule) = job.labels().get(BACKUP_SCHEDULE).filter(|_| has_ended || !has_backup) {
            self.schedule((namespace, schedule.clone()));
        }
    }

    fn pod(&self, event: Event<PartialObjectMeta<Pod>>) {
        let (Event::InitApply(pod) | Event::Apply(pod) | Event::Delete(pod)) = event else {
            return;
        };
        let (namespace, labels) = (place(&pod).0, pod.labels());
        if let Some(schedule) = labels
            .get(BACKUP_SCHEDULE)
            .filter(|_| labels.contains_key(ARCHIVER_LABEL))
        {
            self.schedule((namespace, schedule.clone()));
        } else if let Some(job) = controller(&pod.metadata) {
            self.backup(&namespace, &job.name);
        }
    }

    /// Queues an unfinished backup with this name. Returns whether there is one.
    fn backup(&self, namespace: &str, name: &str) -> bool {
        let backup = ObjectRef::new(name).within(namespace);
        let is_known = self.backups.get(&backup).is_some();
        if is_known {
            // Sending fails only during shutdown.
            let _ = self.to_backups.unbounded_send(backup);
        }
        is_known
    }

    /// Queues the backups and schedules of a cluster.
    fn cluster(&self, cluster: &ObjectPlace) {
        wake(&self.backups, &self.to_backups, cluster);
        wake(&self.schedules, &self.to_schedules, cluster);
    }

    fn schedule(&self, (namespace, name): ObjectPlace) {
        let schedule = ObjectRef::new(&name).within(&namespace);
        if self.schedules.get(&schedule).is_some() {
            let _ = self.to_schedules.unbounded_send(schedule);
        }
    }
}

/// Queues the objects in `known` that belong to a cluster.
fn wake<K>(known: &Store<K>, queue: &UnboundedSender<ObjectRef<K>>, (namespace, cluster): &ObjectPlace)
where
    K: Resource<DynamicType = ()> + Clone + 'static,
{
    let of_cluster = |key: &K| {
        let label = key.labels().get(CLUSTER_LABEL);
        label == Some(cluster) && key.namespace().as_ref() == Some(namespace)
    };
    for key in known.state().iter().filter(|key| of_cluster(key)) {
        let _ = queue.unbounded_send(ObjectRef::from_obj(&**key));
    }
}
