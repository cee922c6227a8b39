//! Publishes to the EtcdCluster's status. Each agent publishes its own seat. The leader's agent publishes the members,
//! and a fallback agent does so if that agent fails. Only changes are sent, and the agent does not depend on their
//! delivery.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use kube::api::{Patch, PatchParams};
use muster_api::crd::auth::AuthStatus;
use muster_api::crd::status::{MemberStatus, Role, SeatPhase, SeatStatus};
use muster_api::protocol::declared_users::UsersReport;
use muster_api::protocol::names::{
    AUTH_MANAGER, LEADER_MANAGER, REPLACEMENT_MANAGER, USERS_REPORT_MANAGER, agent_manager,
};
use muster_api::{HexId, Reason};
use muster_membership::{Answer, MemberList, Published, timing};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::{Kubernetes, replacement};
use crate::net::backoff::Backoff;

/// A hanging write must be retried soon, because the operator waits for the status.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// A fallback agent's write has a shorter timeout, because it blocks the main loop.
const FALLBACK_WRITE_TIMEOUT: Duration = Duration::from_millis(2_500);
/// The initial and maximum backoff after a failed write. Jitter can double them.
const MIN_BACKOFF: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(6);
/// The delay before the members are written a second time. A former leader's agent may have overwritten them before it
/// noticed the leader change. By then it has noticed, because an etcd status is valid only for [`timing::FRESHNESS`].
const REPEAT_AFTER: Duration = Duration::from_secs(15);
const _: () = assert!(
    REPEAT_AFTER.as_millis()
        >= timing::FRESHNESS.as_millis() + timing::READ_TIMEOUT.as_millis() + WRITE_TIMEOUT.as_millis()
);

/// The minimum interval between status updates of a seat in transition. A joining pod passes through 10 states in 2 s,
/// and each write makes the API server and the operator process the entire EtcdCluster.
const TRANSITION_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum interval for a seat that knows no voters yet, and so reports nothing on the quorum. Most joins take
/// less.
const JOIN_INTERVAL: Duration = Duration::from_secs(3);

/// The members, as the leader's agent or a fallback agent publishes them.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct LeaderView {
    pub(crate) cluster_id: HexId,
    /// The name of the leader's pod.
    pub(crate) leader: String,
    pub(crate) members: Vec<MemberStatus>,
    /// The operator's confirmation request, if any, that `members` satisfies: the agent saw the request, then made a
    /// linearizable read, and then read the member list.
    pub(crate) confirmed: Option<String>,
}

impl LeaderView {
    /// The members of `list`; `leader` is the name of the leader's pod.
    pub(crate) fn new(list: &MemberList, leader: String) -> Self {
        let members = list.members.iter();
        Self {
            cluster_id: HexId(list.cluster.0),
            leader,
            members: members
                .map(|(id, m)| MemberStatus {
                    id: HexId(id.0),
                    name: m.name.clone(),
                    peer_url: m.peer_urls.first().cloned().unwrap_or_default(),
                    role: if m.learner { Role::Learner } else { Role::Voter },
                    started: m.started(),
                })
                .collect(),
            confirmed: None,
        }
    }

    /// The status fields. All agents write them as the same field manager, because server-side apply would merge the
    /// lists of two managers. The CRD of format version 1 lacks `membersConfirmed`, but that version's operator never
    /// requests it.
    pub(crate) fn fields(&self) -> Value {
        let mut fields = json!({
            "clusterID": self.cluster_id, "leader": self.leader, "members": self.members,
        });
        if let Some(question) = &self.confirmed {
            fields["membersConfirmed"] = question.clone().into();
        }
        fields
    }
}

impl Kubernetes {
    /// Publishes the members once, as a fallback agent. Replaces only the members in `read`, because anything that the
    /// leader's agent has written since is newer.
    ///
    /// Seat entries are in the same object, and the decision to publish changes this seat's entry. So after a conflict,
    /// this rereads the status with `again` and retries.
    ///
    /// # Errors
    /// Another agent published the members first, or the request failed.
    pub(crate) async fn publish_members<R: Future<Output = Result<Option<Published>, kube::Error>>>(
        &self,
        cluster: &str,
        view: &LeaderView,
        mut read: Published,
        again: impl Fn() -> R,
    ) -> anyhow::Result<()> {
        let params = PatchParams::apply(LEADER_MANAGER).force();
        let write = async {
            loop {
                let mut patch = patch(view.fields());
                patch["metadata"] = json!({ "resourceVersion": read.version });
                match self.clusters.patch_status(cluster, &params, &Patch::Apply(patch)).await {
                    Err(kube::Error::Api(status)) if status.is_conflict() => {}
                    written => return Ok(written.map(drop)?),
                }
                let now = again().await?.context("the EtcdCluster no longer exists")?;
                let same = (&now.leader, &now.list) == (&read.leader, &read.list);
                ensure!(same, "another agent published the member list first");
                read = now;
            }
        };
        tokio::time::timeout(FALLBACK_WRITE_TIMEOUT, write).await?
    }
}

/// The server-side apply patch for these status fields.
fn patch(status: Value) -> Value {
    json!({ "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "status": status })
}

/// The channels to the tasks that publish each part of the status when it changes.
#[derive(Debug, Clone)]
pub(crate) struct Publisher {
    pub(crate) seat: watch::Sender<Option<SeatStatus>>,
    /// The members, while the local etcd is the leader.
    pub(crate) leader: watch::Sender<Option<LeaderView>>,
    /// The state of etcd authentication, while this agent manages it. It has its own field manager, because a new
    /// leader's agent publishes the members before it has checked authentication.
    pub(crate) auth: watch::Sender<Option<AuthStatus>>,
    /// The response to a member replacement order, while this agent handles one.
    pub(crate) answer: watch::Sender<Option<Answer>>,
    /// The state of the declared users. With its own manager, the last report stays until the next leader's agent has one.
    pub(crate) users: watch::Sender<Option<UsersReport>>,
}

impl Publisher {
    /// Starts publishing to the EtcdCluster that `cluster` names.
    pub(crate) fn start(api: &Kubernetes, cluster: watch::Receiver<Option<String>>) -> Self {
        let target = Target {
            api: api.clone(),
            cluster,
        };
        let seat = |seat: &SeatStatus| json!({ "seats": [seat] });
        let auth = |auth: &AuthStatus| json!({ "auth": auth });
        let users = |users: &UsersReport| json!({ "auth": { "users": users } });
        Self {
            seat: target.spawn(&agent_manager(&api.config.pod), Schedule { again: None, pause }, seat),
            answer: target.spawn(REPLACEMENT_MANAGER, Schedule::TWICE, replacement::fields),
            auth: target.spawn(AUTH_MANAGER, Schedule::TWICE, auth),
            users: target.spawn(USERS_REPORT_MANAGER, Schedule::TWICE, users),
            leader: target.spawn(LEADER_MANAGER, Schedule::TWICE, LeaderView::fields),
        }
    }
}

/// The EtcdCluster that is published to, once its name is known.
#[derive(Clone)]
struct Target {
    api: Kubernetes,
    cluster: watch::Receiver<Option<String>>,
}

impl Target {
    /// Starts the task of one field manager, and returns its input.
    fn spawn<T>(&self, manager: &str, schedule: Schedule<T>, body: fn(&T) -> Value) -> watch::Sender<Option<T>>
    where
        T: Clone + PartialEq + Send + Sync + 'static,
    {
        let (sender, values) = watch::channel(None);
        tokio::spawn(publish(self.clone(), values, manager.to_owned(), schedule, body));
        sender
    }
}

/// The minimum interval between the seat's previous status update and this one.
fn pause(seat: &SeatStatus) -> Duration {
    let is_stable = seat.reason == Reason::Serving.name()
        || matches!(seat.phase, SeatPhase::Left | SeatPhase::Refused | SeatPhase::Lost);
    if is_stable || seat.outage.is_some() {
        Duration::ZERO
    } else if seat.voters == 0 {
        JOIN_INTERVAL
    } else {
        TRANSITION_INTERVAL
    }
}

/// When values are sent.
struct Schedule<T> {
    /// The delay after which an unchanged value is sent a second time.
    again: Option<Duration>,
    /// The minimum interval between the previous write and this value. A value that is superseded sooner is never sent.
    pause: fn(&T) -> Duration,
}

impl<T> Schedule<T> {
    /// Sends a value immediately, and repeats it once.
    const TWICE: Self = Self {
        again: Some(REPEAT_AFTER),
        pause: |_| Duration::ZERO,
    };
}

/// Sends each new value.
async fn publish<T: Clone + PartialEq>(
    Target { api, mut cluster }: Target,
    mut values: watch::Receiver<Option<T>>,
    manager: String,
    schedule: Schedule<T>,
    body: fn(&T) -> Value,
) {
    let mut sent: Option<(String, T)> = None;
    let mut backoff = Backoff::with_jitter(MIN_BACKOFF, MAX_BACKOFF);
    let mut once_more: Option<Instant> = None;
    let mut written: Option<Instant> = None;
    loop {
        let name = cluster.borrow_and_update().clone();
        let value = values.borrow_and_update().clone();
        let next = name.zip(value);
        let mut retry = false;
        let due = once_more.is_some_and(|at| at <= Instant::now());
        let held = next.as_ref().filter(|_| next != sent).and_then(|(_, value)| {
            let free = written? + (schedule.pause)(value);
            (free > Instant::now()).then_some(free)
        });
        match &next {
            Some(_) if held.is_some() => {}
            Some((name, value)) if due || next != sent => {
                let params = PatchParams::apply(&manager).force();
                let patch = Patch::Apply(patch(body(value)));
                let write = api.clusters.patch_status(name, &params, &patch);
                match tokio::time::timeout(WRITE_TIMEOUT, write).await {
                    Ok(Ok(_)) => {
                        written = Some(Instant::now());
                        once_more = schedule
                            .again
                            .filter(|_| next != sent)
                            .map(|later| Instant::now() + later);
                        sent.clone_from(&next);
                        backoff.reset();
                    }
                    Ok(Err(error)) => {
                        tracing::debug!(%error, "failed to publish the status; retrying");
                        retry = true;
                    }
                    Err(_) => {
                        tracing::debug!("the API server did not respond; publishing the status again");
                        retry = true;
                    }
                }
            }
            // Another agent may overwrite the last value, so the next one must be sent even if it is the same.
            None => (sent, once_more) = (None, None),
            Some(_) => {}
        }
        let wake = held.or(once_more);
        let change = async {
            tokio::select! {
                changed = values.changed() => changed,
                changed = cluster.changed() => changed,
                () = sleep_until(wake.unwrap_or_else(Instant::now)), if wake.is_some() => Ok(()),
            }
        };
        if retry {
            _ = tokio::time::timeout(backoff.pause(), change).await;
        } else if change.await.is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use hyper::Response;
    use kube::client::Body;
    use tower_test::mock::SendResponse;

    use super::*;
    use crate::kubernetes::mock_api::{MockApi, config, pair};

    fn view(leader: &str) -> Option<LeaderView> {
        Some(LeaderView {
            cluster_id: HexId(1),
            leader: leader.into(),
            members: vec![],
            confirmed: None,
        })
    }

    fn publisher() -> (Publisher, MockApi) {
        let (client, server) = pair();
        let (keep, cluster) = watch::channel(Some("c".to_owned()));
        // Keep the channel open, as the agent does.
        std::mem::forget(keep);
        (Publisher::start(&Kubernetes::new(client, &config()), cluster), server)
    }

    /// Accepts the next write, if any. Returns the leader that it names and its arrival time.
    async fn written(server: &mut MockApi) -> Option<(String, Instant)> {
        let (request, send) = tokio::time::timeout(REPEAT_AFTER * 10, server.next_request())
            .await
            .ok()??;
        let body = request.into_body().collect_bytes().await.unwrap();
        let patch: serde_json::Value = serde_json::from_slice(&body).unwrap();
        accept(send);
        Some((patch["status"]["leader"].as_str()?.to_owned(), Instant::now()))
    }

    /// Responds with an EtcdCluster that has a value from a later release.
    fn accept(send: SendResponse<Response<Body>>) {
        let answer = serde_json::json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "metadata": {"name": "c"},
            "spec": {"size": 1, "storage": {"whenDeleted": "Snapshot"}},
        });
        send.send_response(Response::new(Body::from(answer.to_string().into_bytes())));
    }

    #[test]
    fn members_are_confirmed_only_on_request() {
        let mut view = view("c-0").unwrap();
        assert_eq!(view.fields().get("membersConfirmed"), None);
        view.confirmed = Some("set/4".into());
        assert_eq!(view.fields()["membersConfirmed"], "set/4");
    }

    #[tokio::test(start_paused = true)]
    async fn the_members_are_written_once_more_and_then_not_again() {
        let (publisher, mut server) = publisher();
        publisher.leader.send_replace(view("c-0"));
        let (_, first) = written(&mut server).await.unwrap();
        let (leader, second) = written(&mut server).await.unwrap();
        assert_eq!((leader.as_str(), second - first), ("c-0", REPEAT_AFTER));
        assert_eq!(written(&mut server).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_resets_the_repeat_and_a_former_leader_stops_writing() {
        let (publisher, mut server) = publisher();
        publisher.leader.send_replace(view("c-0"));
        let (_, first) = written(&mut server).await.unwrap();
        tokio::time::sleep(REPEAT_AFTER / 2).await;
        publisher.leader.send_replace(view("other"));
        let (leader, _) = written(&mut server).await.unwrap();
        assert_eq!(leader, "other");
        let (leader, last) = written(&mut server).await.unwrap();
        assert_eq!(
            (leader.as_str(), last - first),
            ("other", REPEAT_AFTER / 2 + REPEAT_AFTER)
        );
        publisher.leader.send_replace(view("c-0"));
        written(&mut server).await.unwrap();
        publisher.leader.send_replace(None);
        assert_eq!(written(&mut server).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn transient_states_are_throttled_and_stable_states_are_not() {
        assert_eq!(writes_during_join(3).await, ["0 a", "1000 c", "1600 Serving"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_quick_join_publishes_only_its_first_and_last_state() {
        assert_eq!(writes_during_join(0).await, ["0 a", "1600 Serving"]);
    }

    /// The time in ms and the reason of each write, for a seat that knows `voters` voters and changes every 400 ms.
    async fn writes_during_join(voters: u32) -> Vec<String> {
        let (publisher, mut server) = publisher();
        let seat = |phase: &str, reason: &str| {
            let seat = serde_json::json!({ "name": "c-0", "phase": phase, "reason": reason, "voters": voters });
            serde_json::from_value::<SeatStatus>(seat).unwrap()
        };
        let start = Instant::now();
        let told = tokio::spawn(async move {
            let mut told = vec![];
            while let Ok(Some((request, send))) =
                tokio::time::timeout(TRANSITION_INTERVAL * 9, server.next_request()).await
            {
                let body = request.into_body().collect_bytes().await.unwrap();
                let patch: serde_json::Value = serde_json::from_slice(&body).unwrap();
                let reason = patch["status"]["seats"][0]["reason"].as_str().unwrap().to_owned();
                told.push(format!("{} {reason}", start.elapsed().as_millis()));
                accept(send);
            }
            told
        });
        for (phase, reason) in [("Waiting", "a"), ("Joining", "b"), ("Joining", "c"), ("Learner", "d")] {
            publisher.seat.send_replace(Some(seat(phase, reason)));
            tokio::time::sleep(Duration::from_millis(400)).await;
        }
        publisher.seat.send_replace(Some(seat("Voter", Reason::Serving.name())));
        told.await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_fallback_agent_overwrites_only_the_members_that_it_read() {
        let (client, mut server) = pair();
        let api = Kubernetes::new(client, &config());
        let published = |version: &str, leader: &str| Published {
            version: version.into(),
            leader: Some(leader.into()),
            list: None,
        };
        let write = tokio::spawn(async move {
            let reads = std::sync::Mutex::new(vec![published("9", "c-2"), published("8", "c-0")]);
            let again = || std::future::ready(Ok(reads.lock().unwrap().pop()));
            api.publish_members("c", &view("c-1").unwrap(), published("7", "c-0"), again)
                .await
        });
        // First a seat changes its own entry. Then the leader's agent changes the members.
        for version in ["7", "8"] {
            let (request, send) = server.next_request().await.unwrap();
            let path = request.uri().to_string();
            assert!(path.contains("/etcdclusters/c/status?"), "{path}");
            assert!(path.contains(&format!("fieldManager={LEADER_MANAGER}")), "{path}");
            let body = request.into_body().collect_bytes().await.unwrap();
            let patch: serde_json::Value = serde_json::from_slice(&body).unwrap();
            assert_eq!(patch["metadata"]["resourceVersion"], version);
            assert_eq!(patch["status"]["leader"], "c-1");
            refuse(send);
        }
        assert!(write.await.unwrap().is_err());
        let later = tokio::time::timeout(REPEAT_AFTER * 10, server.next_request()).await;
        assert!(later.is_ok_and(|next| next.is_none()));
    }

    /// Responds with 409 Conflict.
    fn refuse(send: SendResponse<Response<Body>>) {
        let conflict = serde_json::json!({
            "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "reason": "Conflict",
            "message": "the object has been modified", "code": 409,
        });
        let answer = Response::builder()
            .status(409)
            .body(Body::from(conflict.to_string().into_bytes()));
        send.send_response(answer.unwrap());
    }
}
