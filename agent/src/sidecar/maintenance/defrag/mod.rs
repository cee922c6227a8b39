//! Defragmentation: databases that are mostly free give that back to the disk, one member at a time. The agent beside the
//! leader has it done.
//!
//! ```text
//!   leads ──▶ waits ──▶ a follower that is due ──▶ the next one … ─┬─▶ the leader, if that was a matter of moments
//!                                                                   └─▶ hands leadership on ──▶ the new leader's agent goes on
//! ```
//!
//! etcd forgets a write that a follower passes on in the moment of a hand-over, and its client hears of that after seven seconds.
//! A leader that is defragmented keeps its place, and has all writes wait.
//!
//! Two agents never do it at the same time, without a lock that could be left behind:
//!
//! - Before each turn, every member says that it follows this agent's, and reads from its own database. One that is being
//!   defragmented, by whomever, does neither.
//! - An agent whose member has begun to lead waits for longer than the one before may take from these answers to its request.
//!
//! Should an agent hang for so long between the two, two members are silent for a moment: they still take entries into their logs,
//! which is all that a write needs of them.

mod figures;
mod turn;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use muster_api::defragmentation::DefragmentationMode;
use muster_api::names::METRICS_PORT;
use muster_api::window::MaintenanceWindow;
use muster_membership::{Identity, MemberId, Workload};
use tokio::sync::watch;
use tokio::time::timeout;

use self::figures::figures;
use self::turn::{Occupation, Roommate, Turn, cramped, next, untimely, waits};
use super::task::Task;
use crate::etcd::{DatabaseOwner, Etcd, Failure, StatusAnswer};
use crate::kubernetes::WorkloadReader;
use crate::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// Pause after the member of this agent has begun to lead.
const FIRST_PAUSE: Duration = Duration::from_secs(30);
/// Time that a member gets for each answer; there are four one after the other.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
const _: () = assert!(4 * ANSWER_TIMEOUT.as_secs() < FIRST_PAUSE.as_secs() / 2);
/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(15);
/// Pause after a member was defragmented: it catches up.
const RECOVERY: Duration = Duration::from_secs(10);
/// Time for which all clients can wait without a failure; those of Kubernetes' API server have ten seconds and more.
const BRIEF: Duration = Duration::from_secs(3);
/// Pause after something went wrong.
const FAILURE_PAUSE: Duration = Duration::from_secs(3_600);

/// The cluster's occupation and its window, for the agent beside the leader; none for others, and where people defragment themselves.
type MaintenanceDuty = Option<(Occupation, Option<MaintenanceWindow>)>;

/// Defragments the members, one at a time.
#[derive(Debug)]
pub(super) struct Defrag {
    etcd: Etcd,
    workload: Arc<WorkloadReader>,
    message: watch::Receiver<String>,
    task: Task<MaintenanceDuty>,
}

impl Defrag {
    /// Starts the task.
    ///
    /// # Errors
    /// The etcd options cannot be parsed.
    pub(super) fn start(ctx: &Context) -> anyhow::Result<Self> {
        let options = ctx.config.options()?;
        let (said, message) = watch::channel(String::new());
        let worker = |duty| DefragWorker {
            etcd: ctx.etcd.clone(),
            url: ctx.local_url(),
            options,
            duty,
            said,
            turns: BTreeMap::new(),
            forgotten: BTreeMap::new(),
            last: None,
        };
        Ok(Self {
            etcd: ctx.etcd.clone(),
            workload: ctx.workload.clone(),
            message,
            task: Task::spawn(|duty| worker(duty).work()),
        })
    }

    /// Activates the task in the leader's agent, and passes on what the cluster is busy with.
    pub(super) fn update(&self, view: &MemberView<'_>) {
        self.task.set(self.duty(view));
    }

    /// Describes the running or pending defragmentation; empty if there is none.
    pub(super) fn message(&self) -> String {
        self.message.borrow().clone()
    }

    fn duty(&self, view: &MemberView<'_>) -> MaintenanceDuty {
        let list = view.observed.local_list.as_ref()?;
        let votes = |seat| list.of(seat).any(|(_, member)| member.started() && !member.learner);
        let complete = match view.observed.hint {
            Some(Workload::Wants(wanted)) => wanted.seats().all(votes) && list.members.len() == wanted.0 as usize,
            _ => false,
        };
        let goes_back = view.release.goes_back_to.is_some() || self.workload.downgrade().is_some();
        let occupation = Occupation {
            elsewhere: !self.etcd.elsewhere().is_empty(),
            resizes: !complete,
            rolls: self.workload.rolls(),
            downgrades: goes_back,
            corrupt: view.room.corrupt,
        };
        let settings = self.workload.defragmentation();
        (view.leads && settings.mode == DefragmentationMode::Automatic).then_some((occupation, settings.window))
    }
}

/// The task that looks after the databases.
struct DefragWorker {
    etcd: Etcd,
    /// The local etcd's client URL.
    url: String,
    /// The options of every etcd.
    options: Vec<String>,
    duty: watch::Receiver<MaintenanceDuty>,
    /// The sentence for reports.
    said: watch::Sender<String>,
    /// The last turn of each member, as far as this agent gave it. That of its own is the hand-over.
    turns: BTreeMap<MemberId, Instant>,
    /// The revision up to which each member had forgotten its history at its last turn.
    forgotten: BTreeMap<MemberId, i64>,
    /// The end of the last defragmentation by this agent, and the time that it took.
    last: Option<(Instant, Duration)>,
}

impl DefragWorker {
    async fn work(mut self) {
        while self.duty.wait_for(Option::is_some).await.is_ok() {
            let mut pause = FIRST_PAUSE;
            while timeout(pause, self.duty.wait_for(Option::is_none)).await.is_err() {
                pause = self.turn().await;
            }
            self.say(String::new());
        }
    }

    /// Says what is to be known for a while; only what is new gets into the log.
    fn say(&self, sentence: String) {
        let is_new = self
            .said
            .send_if_modified(|said| std::mem::replace(said, sentence.clone()) != sentence);
        if is_new && !sentence.is_empty() {
            tracing::info!("{sentence}");
        }
    }

    /// The same, and returns the time until the next look.
    fn rest(&self, sentence: String) -> Duration {
        self.say(sentence);
        PAUSE
    }

    /// Does what is due; returns the time until the next look.
    async fn turn(&mut self) -> Duration {
        let Some((occupation, window)) = self.duty.borrow().clone() else {
            return PAUSE;
        };
        let (me, mut members) = match self.look().await {
            Ok(found) => found,
            Err(error) => {
                tracing::debug!(%error, "the members are not known, nor the room in their databases");
                return PAUSE;
            }
        };
        self.find_forgetful(&mut members).await;
        // The followers have had their turn a moment ago, with the same data.
        let brief = self
            .last
            .is_some_and(|(end, took)| end.elapsed() < FAILURE_PAUSE && took <= BRIEF);
        let (due, successor) = match next(me.member, occupation, &members, brief) {
            Turn::Nobodys => return self.rest(String::new()),
            Turn::Waits(why) => return self.rest(why),
            Turn::Defragment(member) => (member, None),
            Turn::HandOn(successor) => (me.member, Some(successor)),
        };
        let Some(due) = members.iter().find(|member| member.id == due) else {
            return PAUSE;
        };
        if let Some(why) = window.and_then(|window| untimely(&window, due, Timestamp::now())) {
            return self.rest(waits(due, &why));
        }
        if let Err(why) = self.ensure_spared(due, &members).await {
            return self.rest(waits(due, &why));
        }
        let done = match successor {
            Some(successor) => self.etcd.move_leader(&self.url, me.cluster, successor).await,
            None => self.defragment(due).await,
        };
        match done {
            Ok(()) => {
                self.turns.insert(due.id, Instant::now());
                RECOVERY
            }
            Err(error) => {
                let hours = FAILURE_PAUSE.as_secs() / 3_600;
                self.say(waits(
                    due,
                    &format!("the attempt failed, and the next one is in {hours} h: {error}"),
                ));
                FAILURE_PAUSE
            }
        }
    }

    /// Asks every member for its Status; returns this agent's member, too.
    async fn look(&self) -> Result<(Identity, Vec<Roommate>), Failure> {
        let own = self.etcd.status(&self.url, ANSWER_TIMEOUT).await?.status.identity;
        let ask = async |listed: DatabaseOwner| {
            let status = self.etcd.status(&listed.url, ANSWER_TIMEOUT).await.ok();
            Roommate {
                status: status.map(|status| StatusAnswer {
                    room: status.room.with_options(&self.options),
                    ..status
                }),
                rested: self.turns.get(&listed.id).map(Instant::elapsed),
                forgot: false,
                id: listed.id,
                name: listed.name,
                url: listed.url,
            }
        };
        let members = self.etcd.listed_members(&self.url).await?;
        Ok((own, join_all(members.into_iter().map(ask)).await))
    }

    /// Finds the members that have more free space than they say.
    async fn find_forgetful(&self, members: &mut [Roommate]) {
        for member in members {
            if member.status.as_ref().is_some_and(|status| status.room.full) {
                let forgotten = forgotten_revision(&member.url).await;
                member.forgot = forgotten > self.forgotten.get(&member.id).copied();
            }
        }
    }

    /// Checks that the member that is due can be defragmented at this moment.
    ///
    /// # Errors
    /// The sentence says why not.
    async fn ensure_spared(&self, due: &Roommate, members: &[Roommate]) -> Result<(), String> {
        let room = due.status.as_ref().map(|status| status.room).unwrap_or_default();
        let volume = figures(&due.url, ANSWER_TIMEOUT).await;
        let volume = volume.map_err(|error| format!("the room on its volume is not known ({error:#})"))?;
        cramped(room, volume).map_or(Ok(()), Err)?;
        let read = async |member: &Roommate| {
            let read = self.etcd.reads(&member.url, ANSWER_TIMEOUT).await;
            read.map_err(|error| format!("{} does not read from its database ({error})", member.name))
        };
        join_all(members.iter().map(read)).await.into_iter().collect()
    }

    async fn defragment(&mut self, member: &Roommate) -> Result<(), Failure> {
        self.say(format!("the database of {} is being defragmented", member.name));
        if let Some(forgotten) = forgotten_revision(&member.url).await {
            self.forgotten.insert(member.id, forgotten);
        }
        let begun = Instant::now();
        self.etcd.defragment(&member.url).await?;
        self.last = Some((Instant::now(), begun.elapsed()));
        let after = self.etcd.status(&member.url, ANSWER_TIMEOUT).await.ok();
        let megabytes = |status: &StatusAnswer| status.room.size >> 20;
        let (before, after) = (member.status.as_ref().map(megabytes), after.as_ref().map(megabytes));
        tracing::info!(before, after, "{} is defragmented: MiB of its database", member.name);
        Ok(())
    }
}

/// The revision up to which the etcd with this client URL has forgotten its history; none if it never has, or does not say.
async fn forgotten_revision(url: &str) -> Option<i64> {
    let page = MetricsPage::read(url, METRICS_PORT, ANSWER_TIMEOUT).await.ok()?;
    page.last_compaction().revision
}
