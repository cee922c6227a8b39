//! The invariants of every scenario, checked up to ten times a second: one cluster ID, one member for each seat, no more pods
//! reported as ready than exist, and no cluster reported as ready against etcd's own view.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::Result;
use futures::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use kube::Api;
use kube::api::{DynamicObject, ListParams};
use muster_api::Names;
use muster_test_support::etcd::share_certificates;
use serde_json::Value;

use crate::cluster::{CLUSTER_LABEL, service_host};
use crate::etcd::{Clients, Member, View, seat_name};
use crate::wait::pause;
use crate::world::etcd_cluster_resource;

/// The time from one sample to the next, of one scenario alone.
const INTERVAL: Duration = Duration::from_millis(100);
/// The time after which an uncorrected count of ready pods is wrong, rather than late. The speed of a correction depends on the
/// machine: see `longestLag` in the evidence.
pub(crate) const STUCK: Duration = Duration::from_secs(15);
/// The operator's name among the owners of fields.
const OPERATOR: &str = "muster-operator";

/// The samples so far, and the scenario's exceptions.
#[derive(Default)]
pub(crate) struct Watch {
    samples: Cell<u64>,
    stale_status: Cell<bool>,
    paused: Cell<bool>,
    rest: Cell<Duration>,
    clusters: RefCell<BTreeMap<String, BTreeMap<u64, String>>>,
    recovered: RefCell<BTreeSet<String>>,
    over: RefCell<BTreeMap<String, Excess>>,
    /// The conditions that are true against etcd's own view, with their clusters and the time since when.
    untrue: RefCell<BTreeMap<(String, &'static str), Instant>>,
    longest: Cell<Duration>,
    violations: RefCell<BTreeSet<String>>,
}

/// A count of ready pods that is higher than that of all pods.
struct Excess {
    /// The pods that there were. One that goes later is news to the writer again.
    pods: usize,
    since: Instant,
    /// The time of the last write of the count, to the second.
    written: Option<Timestamp>,
    /// The number of writes since.
    writes: u32,
}

/// The answers of one member.
struct Answers {
    cluster: String,
    /// Without members if it is a learner. A voter lists them without a quorum, too.
    view: View,
    has_leader: bool,
}

/// The objects in Kubernetes at one moment.
struct Objects {
    pods: Vec<Pod>,
    sets: Vec<StatefulSet>,
    clusters: Vec<DynamicObject>,
}

impl Watch {
    /// The number of samples.
    pub(crate) fn samples(&self) -> u64 {
        self.samples.get()
    }

    /// The longest time for which a status was better than the actual state.
    pub(crate) fn longest_lag(&self) -> Duration {
        self.longest.get()
    }

    /// The violations of invariants so far.
    pub(crate) fn violations(&self) -> Vec<String> {
        self.violations.borrow().iter().cloned().collect()
    }

    /// The cluster IDs seen for a cluster.
    pub(crate) fn cluster_ids(&self, cluster: &str) -> Vec<u64> {
        self.clusters
            .borrow()
            .get(cluster)
            .map(|ids| ids.keys().copied().collect())
            .unwrap_or_default()
    }

    /// Suspends or resumes the checks of statuses, for times when no controller may be updating them.
    pub(crate) fn status_may_be_stale(&self, stale: bool) {
        self.stale_status.set(stale);
        self.over.borrow_mut().clear();
        self.untrue.borrow_mut().clear();
    }

    /// Stops, or starts again, to take samples: they cost the CPU that a benchmark measures.
    pub(crate) fn pause(&self, paused: bool) {
        self.paused.set(paused);
    }

    /// Sets the least time between two samples.
    pub(crate) fn slow_down(&self, rest: Duration) {
        self.rest.set(rest);
    }

    /// Notes that an administrator has discarded the cluster, so another one may take its name.
    pub(crate) fn given_up(&self, cluster: &str) {
        self.clusters.borrow_mut().remove(cluster);
    }

    /// Notes that a cluster is being recovered from one seat's data. Members of the old cluster may serve until they learn of it.
    pub(crate) fn recovered(&self, cluster: &str) {
        self.recovered.borrow_mut().insert(cluster.to_owned());
    }

    /// Notes that an administrator has the cluster rolled back: the IDs from now on are the present one and its successor's.
    pub(crate) fn replaced(&self, cluster: &str) {
        self.given_up(cluster);
        self.recovered(cluster);
    }

    fn violation(&self, what: String) {
        println!("  !! {} {what}", Timestamp::now());
        self.violations.borrow_mut().insert(what);
    }

    /// Notes a count of ready pods, and the time of its last write if its writer reads the pods before each write. The first
    /// write after a pod has gone may be based on an earlier read. A second write that is still too high cannot be.
    fn ready(&self, of: String, ready: i64, pods: usize, written: Option<Timestamp>) {
        let mut over = self.over.borrow_mut();
        if ready <= pods as i64 {
            over.remove(&of);
            return;
        }
        let begins = || Excess {
            pods,
            since: Instant::now(),
            // Times are cut to the second: a write in this one may have come before.
            written: written.max(Some(Timestamp::now())),
            writes: 0,
        };
        let excess = over.entry(of.clone()).or_insert_with(begins);
        if pods < excess.pods {
            *excess = begins();
        }
        if written > excess.written {
            excess.written = written;
            excess.writes += 1;
        }
        let (lag, writes) = (excess.since.elapsed(), excess.writes);
        self.longest.set(self.longest.get().max(lag));
        if writes > 1 || lag > STUCK {
            let lag = lag.as_secs_f64();
            self.violation(format!(
                "{of} says {ready} ready, but {pods} pods exist, after {lag:.1} s and {writes} writes"
            ));
        }
    }

    /// Notes a cluster that reports `Ready` or `Available` against etcd's own view.
    fn claim(&self, cluster: &str, condition: &'static str, untrue: Option<String>) {
        let mut all = self.untrue.borrow_mut();
        let key = (cluster.to_owned(), condition);
        let Some(why) = untrue else {
            all.remove(&key);
            return;
        };
        let lag = all.entry(key).or_insert_with(Instant::now).elapsed();
        self.longest.set(self.longest.get().max(lag));
        if lag > STUCK {
            self.violation(format!(
                "{cluster} says that it is {condition} for {:.1} s, but {why}",
                lag.as_secs_f64()
            ));
        }
    }

    /// Notes one member's view.
    fn view(&self, cluster: &str, pod: &str, view: &View) {
        self.serves(cluster, pod, view.cluster_id);
        let mut seats = BTreeSet::new();
        for member in &view.members {
            if !seats.insert(seat_name(&member.peer_url)) {
                self.violation(format!("{pod} lists two members for one seat: {:?}", view.members));
            }
        }
    }

    /// Notes which cluster a member serves.
    fn serves(&self, cluster: &str, pod: &str, id: u64) {
        let mut clusters = self.clusters.borrow_mut();
        let ids = clusters.entry(cluster.to_owned()).or_default();
        ids.entry(id).or_insert_with(|| pod.to_owned());
        if ids.len() > 1 + usize::from(self.recovered.borrow().contains(cluster)) {
            let all: Vec<_> = ids.iter().map(|(id, pod)| format!("{id:016x} by {pod}")).collect();
            drop(clusters);
            self.violation(format!("{cluster} serves more than one cluster ID: {}", all.join(", ")));
        }
    }
}

/// Takes samples for ever, the more rarely the more scenarios run `at_a_time`.
pub(crate) async fn run(client: kube::Client, namespace: String, watch: Rc<Watch>, at_a_time: usize) {
    let interval = INTERVAL * u32::try_from(at_a_time).unwrap_or(1);
    let etcd = Clients::with_patience(Duration::from_millis(600));
    loop {
        let start = Instant::now();
        let mut listing = Duration::ZERO;
        // While the API server is away there is nothing to compare.
        if !watch.paused.get()
            && let Ok(objects) = objects(&client, &namespace).await
        {
            listing = start.elapsed();
            check_ready(&watch, &objects);
            let views = check_etcd(&watch, &etcd, &client, &namespace, &objects.pods).await;
            check_claims(&watch, &objects.clusters, &views);
            watch.samples.set(watch.samples.get() + 1);
        }
        let rest = pause(interval, listing).saturating_sub(start.elapsed());
        tokio::time::sleep(rest.max(watch.rest.get()).max(Duration::from_millis(20))).await;
    }
}

async fn objects(client: &kube::Client, namespace: &str) -> Result<Objects> {
    let any = ListParams::default().match_any();
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), namespace);
    let clusters: Api<DynamicObject> = Api::namespaced_with(client.clone(), namespace, &etcd_cluster_resource());
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    // The pods are read last, so that a new one does not seem missing.
    Ok(Objects {
        sets: sets.list(&any).await?.items,
        clusters: clusters.list(&any).await.map(|list| list.items).unwrap_or_default(),
        pods: pods.list(&any).await?.items,
    })
}

fn cluster_of(pod: &Pod) -> Option<&str> {
    let labels = pod.metadata.labels.as_ref()?;
    labels.get(CLUSTER_LABEL).map(String::as_str)
}

/// False for a foreign StatefulSet that a scenario creates.
fn selects_a_cluster(set: &StatefulSet) -> bool {
    let selector = set.spec.as_ref().and_then(|spec| spec.selector.match_labels.as_ref());
    selector.is_some_and(|labels| labels.contains_key(CLUSTER_LABEL))
}

fn check_ready(watch: &Watch, objects: &Objects) {
    // Kubernetes' own controllers are behind then, too.
    if watch.stale_status.get() {
        return;
    }
    let count = |name: &str| objects.pods.iter().filter(|pod| cluster_of(pod) == Some(name)).count();
    for set in objects.sets.iter().filter(|set| selects_a_cluster(set)) {
        let name = set.metadata.name.as_deref().unwrap_or_default();
        let ready = set
            .status
            .as_ref()
            .and_then(|status| status.ready_replicas)
            .unwrap_or(0);
        // Its controller reads a cache, which may be stale.
        watch.ready(format!("StatefulSet {name}"), ready.into(), count(name), None);
    }
    for cluster in &objects.clusters {
        let name = cluster.metadata.name.as_deref().unwrap_or_default();
        let ready = cluster.data["status"]["readyReplicas"].as_i64().unwrap_or(0);
        let written = written_by_operator(cluster);
        watch.ready(format!("EtcdCluster {name}"), ready, count(name), written);
    }
}

/// Compares the conditions Ready and Available with the members' views. One member that agrees is enough, because another may be
/// cut off.
fn check_claims(watch: &Watch, clusters: &[DynamicObject], answers: &[Answers]) {
    if watch.stale_status.get() {
        return;
    }
    for cluster in clusters {
        let name = cluster.metadata.name.as_deref().unwrap_or_default();
        let answers: Vec<_> = answers.iter().filter(|answer| answer.cluster == name).collect();
        let lists = answers.iter().filter(|answer| !answer.view.members.is_empty());
        let voters: Vec<_> = lists.map(|answer| voting_seats(&answer.view, name)).collect();
        watch.claim(name, "Ready", contradiction(cluster, &voters));
        let leaderless = !answers.is_empty() && answers.iter().all(|answer| !answer.has_leader);
        let no_quorum = leaderless && is_true(cluster, "Available");
        let why = || format!("none of the {} members that answer has a leader", answers.len());
        watch.claim(name, "Available", no_quorum.then(why));
    }
}

/// The number of a cluster's own seats that vote. Members of a cluster that moves in are no seats.
fn voting_seats(view: &View, cluster: &str) -> usize {
    let names = Names::new(cluster);
    let votes = |member: &&Member| !member.learner && names.seat_of_pod(&member.name).is_some();
    view.members.iter().filter(votes).count()
}

/// True if the status has a condition as true.
fn is_true(cluster: &DynamicObject, condition: &str) -> bool {
    let conditions = cluster.data["status"]["conditions"].as_array();
    let mut conditions = conditions.into_iter().flatten();
    conditions.any(|it| it["type"] == condition && it["status"] == "True")
}

/// Why a cluster that reports `Ready` is not, given the numbers of voters that its responding members list.
fn contradiction(cluster: &DynamicObject, voters: &[usize]) -> Option<String> {
    let conditions = cluster.data["status"]["conditions"].as_array()?;
    let ready = conditions.iter().find(|condition| condition["type"] == "Ready")?;
    let current = ready["observedGeneration"].as_i64() == cluster.metadata.generation;
    let size = usize::try_from(cluster.data["spec"]["size"].as_u64()?).ok()?;
    let untrue = is_true(cluster, "Ready") && current && size > 0 && !voters.is_empty() && !voters.contains(&size);
    untrue.then(|| format!("{size} members are wanted, and those that answer list {voters:?} voters"))
}

/// The time of the operator's last write of the status, to the second.
fn written_by_operator(cluster: &DynamicObject) -> Option<Timestamp> {
    let owners = cluster.metadata.managed_fields.iter().flatten();
    let writes = owners
        .filter(|owner| owner.manager.as_deref() == Some(OPERATOR) && owner.subresource.as_deref() == Some("status"));
    writes.filter_map(|owner| owner.time.as_ref()).map(|time| time.0).max()
}

/// Returns the members' views, by cluster.
async fn check_etcd(
    watch: &Watch,
    etcd: &Clients,
    client: &kube::Client,
    namespace: &str,
    pods: &[Pod],
) -> Vec<Answers> {
    let answers = join_all(pods.iter().filter_map(|pod| {
        let cluster = cluster_of(pod)?;
        let ip = pod.status.as_ref()?.pod_ip.clone()?;
        Some(async move {
            let address = format!("{ip}:2379");
            share_certificates(&address, &format!("{}:2379", service_host(cluster, namespace)));
            let (status, view) = tokio::join!(etcd.status(&address), etcd.view(&address));
            let has_leader = !status.as_ref().is_ok_and(|status| status.leader == 0);
            // A learner refuses to list members, and still has a cluster ID.
            let view = view.or(status.map(|status| View {
                cluster_id: status.cluster_id,
                answered_by: status.member_id,
                members: Vec::new(),
            }));
            (cluster, pod, view.ok(), has_leader)
        })
    }))
    .await;
    let known = |cluster: &str, id: u64| {
        watch
            .clusters
            .borrow()
            .get(cluster)
            .is_some_and(|ids| ids.contains_key(&id))
    };
    let mut views = vec![];
    for (cluster, pod, view, has_leader) in answers {
        let Some(view) = view else { continue };
        // While the slowest member answered, this cluster may have been given up, or the address may have gone to another one.
        if !known(cluster, view.cluster_id) && !still_there(client, namespace, pod).await {
            continue;
        }
        watch.view(cluster, pod.metadata.name.as_deref().unwrap_or_default(), &view);
        views.push(Answers {
            cluster: cluster.to_owned(),
            view,
            has_leader,
        });
    }
    views
}

/// True if the pod still exists, with the same address.
async fn still_there(client: &kube::Client, namespace: &str, pod: &Pod) -> bool {
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let Ok(Some(now)) = pods.get_opt(pod.metadata.name.as_deref().unwrap_or_default()).await else {
        return false;
    };
    let ip = |pod: &Pod| pod.status.as_ref().and_then(|status| status.pod_ip.clone());
    now.metadata.uid == pod.metadata.uid && ip(&now) == ip(pod)
}

/// Violations as a report shows them.
pub(crate) fn as_json(watch: &Watch) -> Value {
    let clusters = watch.clusters.borrow();
    let ids = clusters.iter().map(|(name, ids)| {
        let ids: BTreeMap<_, _> = ids
            .iter()
            .map(|(id, pod)| (format!("{id:016x}"), pod.clone()))
            .collect();
        (name.clone(), serde_json::json!(ids))
    });
    serde_json::json!({
        "samples": watch.samples(),
        "clusterIDs": ids.collect::<serde_json::Map<_, _>>(),
        "longestLag": watch.longest.get().as_secs_f64(),
        "violations": watch.violations(),
    })
}

#[cfg(test)]
mod tests {
    use k8s_openapi::jiff::SignedDuration;

    use super::*;

    /// The violations after these counts of a cluster: ready, pods, and seconds from now to the last write.
    fn after(counts: &[(i64, usize, i64)]) -> usize {
        let (watch, start) = (Watch::default(), Timestamp::now());
        for &(ready, pods, written) in counts {
            let written = start + SignedDuration::from_secs(written);
            watch.ready("db".to_owned(), ready, pods, Some(written));
        }
        watch.violations().len()
    }

    #[test]
    fn a_cluster_is_ready_if_one_member_lists_the_wanted_voters() {
        let cluster = |status: &str, observed: i64| -> DynamicObject {
            let ready = serde_json::json!({ "type": "Ready", "status": status, "observedGeneration": observed });
            let object = serde_json::json!({
                "metadata": { "name": "db", "generation": 2 },
                "spec": { "size": 3 }, "status": { "conditions": [ready] },
            });
            serde_json::from_value(object).unwrap()
        };
        assert!(contradiction(&cluster("True", 2), &[2, 2]).is_some());
        for (status, observed, voters) in [
            ("True", 2, &[2, 3][..]),
            ("True", 2, &[]),
            ("True", 1, &[2]),
            ("False", 2, &[2]),
        ] {
            assert_eq!(
                contradiction(&cluster(status, observed), voters),
                None,
                "{status} {voters:?}"
            );
        }
    }

    #[test]
    fn members_that_list_each_other_and_have_no_leader_are_not_available() {
        let status = serde_json::json!({ "conditions": [{ "type": "Available", "status": "True" }] });
        let clusters =
            [serde_json::from_value(serde_json::json!({ "metadata": { "name": "db" }, "status": status })).unwrap()];
        for has_leader in [true, false] {
            let member = Member {
                id: 1,
                name: "db-0".into(),
                peer_url: String::new(),
                learner: false,
            };
            let view = View {
                cluster_id: 7,
                answered_by: 1,
                members: vec![member],
            };
            let (watch, cluster) = (Watch::default(), "db".to_owned());
            check_claims(
                &watch,
                &clusters,
                &[Answers {
                    cluster,
                    view,
                    has_leader,
                }],
            );
            assert_eq!(watch.untrue.borrow().is_empty(), has_leader);
        }
    }

    #[test]
    fn a_count_that_is_too_high_may_be_late_and_not_written_anew() {
        assert_eq!(after(&[(3, 3, -9), (3, 2, -9), (3, 2, -9), (2, 2, 2)]), 0, "late");
        assert_eq!(
            after(&[(3, 2, -9), (3, 2, 2), (3, 2, 2), (2, 2, 4)]),
            0,
            "looked before"
        );
        assert_eq!(
            after(&[(3, 2, -9), (3, 2, 2), (3, 1, 4), (3, 1, 6)]),
            0,
            "another one went"
        );
        assert_eq!(after(&[(3, 2, -9), (3, 2, 2), (3, 2, 4)]), 1);
    }
}
