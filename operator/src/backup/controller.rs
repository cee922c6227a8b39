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

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use futures::channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded};
use futures::future::{BoxFuture, join, ready};
use futures::{Future, FutureExt, Stream, StreamExt, TryStreamExt};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::Pod;
use kube::api::PartialObjectMeta;
use kube::runtime::controller::{Action, Error as ControllerError};
use kube::runtime::reflector::store::Writer;
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher::Event;
use kube::runtime::{Controller, WatchStreamExt, reflector, watcher};
use kube::{Client, Resource, ResourceExt};
use muster_api::crd::backup::EtcdBackup;
use muster_api::protocol::names::{ARCHIVER_LABEL, BACKUP_ENDED, BACKUP_OF, BACKUP_SCHEDULE, CLUSTER_LABEL};
use serde::de::DeserializeOwned;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::run::repair;
use super::watch::{BackupFeed, Generations, ObjectPlace, is_same_refusal, lane, place};
use super::{BackupKey, ScheduleKey, archiver, report, run, schedule};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::ownership::controller;
use crate::runtime::concurrency::ConcurrencyLimits;
use crate::runtime::context::Context;
use crate::runtime::retry::{Backoff, Next, Retries};

/// The number of concurrent updates of clusters that have lost a schedule.
const CONCURRENCY: usize = 4;
/// Timeout for one reconciliation.
const DEADLINE: Duration = Duration::from_secs(60);
/// Attempts to update a cluster that has lost a schedule. The schedule is no longer in a queue that would retry.
const ATTEMPTS: usize = 10;

/// Reconciles one object. The future is boxed, because thousands of reconciliations may wait for their turn.
type Reconcile<K> = for<'a> fn(&'a K, &'a Context) -> BoxFuture<'a, Result<Next, ReconcileError>>;

/// The state of one of the two controllers.
struct ControllerState<K: Resource<DynamicType = ()> + 'static> {
    context: Arc<Context>,
    reconcile: Reconcile<K>,
    known: Store<K>,
    limits: ConcurrencyLimits,
    retries: Arc<Retries>,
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
    watches.spawn(for_clusters.for_each_concurrent(CONCURRENCY, move |cluster| unblock(shared.clone(), cluster)));
    let stop = stop.shared();
    let running = feed.keys(&format!("!{BACKUP_ENDED}"), "/spec/clusterName");
    let repeated = feed.keys("", "/spec/template/clusterName").inspect_ok(move |event| {
        if let Some(cluster) = left_cluster(&queues.schedules, event) {
            let _ = to_clusters.unbounded_send(cluster);
        }
    });
    let backups = ControllerState::new(&context, backups, |key, context| run::reconcile(key, context).boxed());
    let schedules = ControllerState::new(&context, schedules, |key, context| {
        schedule::reconcile(key, context).boxed()
    });
    join(
        backups.run(running, backup_writer, for_backups, stop.clone()),
        schedules.run(repeated, schedule_writer, for_schedules, stop),
    )
    .await;
}

impl<K> ControllerState<K>
where
    K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static,
{
    fn new(context: &Arc<Context>, known: Store<K>, reconcile: Reconcile<K>) -> Self {
        Self {
            context: context.clone(),
            reconcile,
            known,
            limits: ConcurrencyLimits::of_backups(),
            retries: Arc::default(),
        }
    }

    /// Reconciles the objects of a watch, and those in `changes`, until `stop` completes.
    async fn run(
        self,
        events: impl Stream<Item = watcher::Result<Event<K>>> + Send + 'static,
        writer: Writer<K>,
        changes: UnboundedReceiver<ObjectRef<K>>,
        stop: impl Future<Output = ()> + Send + Sync + 'static,
    ) {
        let known = self.known.clone();
        let events = events.try_filter(move |event| ready(!is_same_refusal(&known, event)));
        // No concurrency limit here: reconciliations wait for `ConcurrencyLimits` themselves.
        Controller::for_stream(events.reflect(writer).applied_objects(), self.known.clone())
            .reconcile_on(changes)
            .reconcile_on(self.retries.clone().released(self.known.clone()))
            .graceful_shutdown_on(stop)
            .run(
                |key, state: Arc<Self>| async move { Ok(state.attempt(&key).await) },
                |_, never: &!, _| match *never {},
                Arc::new(self),
            )
            .for_each(|result| {
                match result {
                    Ok(_) | Err(ControllerError::ObjectNotFound(_)) => {}
                    Err(error) => tracing::warn!(%error, "backup work queue failed"),
                }
                ready(())
            })
            .await;
    }

    /// Reconciles an object unless its namespace is terminating, logs a failure, and returns when to reconcile it again.
    async fn attempt(&self, key: &K) -> Action {
        let _turn = self.limits.turn(|| lane(key)).await;
        if self.retries.is_terminating(key) {
            return Action::await_change();
        }
        let result = timeout(DEADLINE, (self.reconcile)(key, &self.context)).await;
        let result = result.unwrap_or(Err(ReconcileError::Deadline(DEADLINE)));
        let next = result.unwrap_or_else(Next::failed);
        let object = format!("{} {}", K::kind(&()), named(key));
        match next.error.as_ref().filter(|error| !error.is_conflict()) {
            None => {}
            Some(error) if error.is_namespace_terminating() => {
                tracing::info!(object, "the namespace is terminating; its backups are not reconciled")
            }
            Some(error) => tracing::warn!(object, %error, "backup reconciliation failed"),
        }
        self.retries.record(key, &next, false, &self.known)
    }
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::backup::tests::cluster;
    use crate::cluster::reconcile::tests::context;
    use crate::k8s::tests::{ApiServer, store};

    /// A running cluster with the EtcdBackups `a` and `b`, and their controller.
    fn backups(server: &ApiServer) -> ([BackupKey; 2], ControllerState<BackupKey>) {
        let context = context(server.client()).context;
        let mut objects = server.objects();
        objects.patch("etcdclusters/db", &json!({ "spec": { "size": 3 } }));
        objects.patch("statefulsets/db", &json!({ "spec": cluster(3, true).1.spec }));
        let spec = json!({ "clusterName": "db", "store": { "url": "s3://bucket" } });
        let keys = ["etcdbackups/a", "etcdbackups/b"].map(|key| {
            objects.patch(key, &json!({ "spec": spec }));
            serde_json::from_value(objects.get(key)).unwrap()
        });
        let state = ControllerState::new(&context, store(&keys), |key, it| run::reconcile(key, it).boxed());
        (keys, state)
    }

    #[tokio::test(start_paused = true)]
    async fn backups_in_a_terminating_namespace_are_left_alone() {
        let server = ApiServer::default();
        let (keys, state) = backups(&server);
        server.objects().terminating = true;
        state.attempt(&keys[0]).await;
        server.objects().requests = 0;
        assert_eq!(state.attempt(&keys[1]).await, Action::await_change());
        assert_eq!(server.objects().requests, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_backup_whose_job_stays_refused_waits_for_its_turn() {
        let server = ApiServer::default();
        let (keys, state) = backups(&server);
        server.objects().rejected.insert("jobs/a", "exceeded quota");
        assert_ne!(state.attempt(&keys[0]).await, Action::await_change());
        tokio::time::sleep(Duration::from_secs(20)).await;
        assert_eq!(state.attempt(&keys[0]).await, Action::await_change());
        let mut released = Box::pin(state.retries.clone().released(state.known.clone()));
        assert_eq!(released.next().await.unwrap().name, "a");
    }
}
