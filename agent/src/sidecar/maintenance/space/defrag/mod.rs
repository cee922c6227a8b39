//! Defragments databases that are mostly free space, one member at a time. The leader's agent does this.
//!
//! ```text
//!   leads ──▶ waits ──▶ a follower that is due ──▶ the next one … ─┬─▶ the leader, if the followers took only moments
//!                                                                   └─▶ leadership transfer ──▶ the new leader's agent continues
//! ```
//!
//! During a leadership transfer etcd drops a write that a follower forwards, and the client learns of that after 7 s. A
//! leader that is defragmented stays the leader, and blocks all writes meanwhile.
//!
//! Two agents never defragment at once, and there is no lock that could be left behind:
//!
//! - Before each step, every member must report this agent's member as its leader and serve a read from its own
//!   database. A member that is being defragmented, by any client, does neither.
//! - The agent of a new leader waits longer than the previous agent can take from those checks to its request.
//!
//! If an agent hangs that long between the checks and the request, two members are briefly unresponsive. They still
//! append to their WALs, which is all that a write needs from them.

mod figures;
mod turn;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use muster_api::crd::defragmentation::DefragmentationMode;
use muster_api::crd::window::MaintenanceWindow;
use muster_api::protocol::names::METRICS_PORT;
use muster_membership::{Identity, MemberId, Workload};
use tokio::sync::watch;
use tokio::time::timeout;

use self::figures::figures;
use self::turn::{Activity, Candidate, DefragStep, cramped, next, untimely, waits};
use crate::etcd::{Etcd, Failure, ListedMember, StatusAnswer};
use crate::kubernetes::WorkloadReader;
use crate::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::followers::Followers;
use crate::sidecar::maintenance::task::Task;
use crate::sidecar::member::MemberView;

/// The delay after the local member has become the leader.
const FIRST_PAUSE: Duration = Duration::from_secs(30);
/// The timeout for each request to a member. The checks make four in sequence.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
const _: () = assert!(4 * ANSWER_TIMEOUT.as_secs() < FIRST_PAUSE.as_secs() / 2);
/// The interval between checks.
const PAUSE: Duration = Duration::from_secs(15);
/// The time that a defragmented member gets to catch up.
const RECOVERY: Duration = Duration::from_secs(10);
/// How long all clients can wait without failing. The clients of the Kubernetes API server allow 10 s or more.
const BRIEF: Duration = Duration::from_secs(3);
/// The backoff after a failure.
const FAILURE_PAUSE: Duration = Duration::from_secs(3_600);

/// What the cluster is busy with, and the maintenance window. `None` unless this is the leader's agent and
/// defragmentation is automatic.
type DefragInput = Option<(Activity, Option<MaintenanceWindow>)>;

/// Defragments the members, one at a time.
#[derive(Debug)]
pub(super) struct Defrag {
    etcd: Etcd,
    workload: Arc<WorkloadReader>,
    message: watch::Receiver<String>,
    task: Task<DefragInput>,
}

impl Defrag {
    /// Starts the task.
    ///
    /// # Errors
    /// The etcd options cannot be parsed.
    pub(super) fn start(ctx: &Context) -> anyhow::Result<Self> {
        let options = ctx.config.options()?;
        let (sender, message) = watch::channel(String::new());
        let worker = |input| DefragWorker {
            etcd: ctx.etcd.clone(),
            url: ctx.local_url(),
            followers: Followers::new(ctx),
            options,
            input,
            message: sender,
            turns: BTreeMap::new(),
            compacted_at: BTreeMap::new(),
            last: None,
        };
        Ok(Self {
            etcd: ctx.etcd.clone(),
            workload: ctx.workload.clone(),
            message,
            task: Task::spawn(|input| worker(input).work()),
        })
    }

    /// Activates the task in the leader's agent, and passes on what the cluster is busy with.
    pub(super) fn update(&self, view: &MemberView<'_>) {
        self.task.set(self.input(view));
    }

    /// Describes the running or pending defragmentation; empty if there is none.
    pub(super) fn message(&self) -> String {
        self.message.borrow().clone()
    }

    /// Whether the agents defragment at all.
    pub(super) fn is_automatic(&self) -> bool {
        self.workload.defragmentation().mode == DefragmentationMode::Automatic
    }

    fn input(&self, view: &MemberView<'_>) -> DefragInput {
        let list = view.observed.local_list.as_ref()?;
        let votes = |seat| list.of(seat).any(|(_, member)| member.started() && !member.learner);
        let complete = match view.observed.hint {
            Some(Workload::Wants(wanted)) => wanted.seats().all(votes) && list.members.len() == wanted.0 as usize,
            _ => false,
        };
        let goes_back = view.release.downgrade_target.is_some() || self.workload.downgrade().is_some();
        let activity = Activity {
            elsewhere: !self.etcd.elsewhere().is_empty(),
            resizes: !complete,
            rolls: self.workload.rolls(),
            downgrades: goes_back,
            corrupt: view.usage.corrupt,
        };
        let settings = self.workload.defragmentation();
        (view.leads && settings.mode == DefragmentationMode::Automatic).then_some((activity, settings.window))
    }
}

/// The background task.
struct DefragWorker {
    etcd: Etcd,
    /// The local etcd's client URL.
    url: String,
    followers: Followers,
    /// The options of every etcd.
    options: Vec<String>,
    input: watch::Receiver<DefragInput>,
    /// The message for `/status`.
    message: watch::Sender<String>,
    /// When this agent last defragmented each member. For the local member, a leadership transfer counts too.
    turns: BTreeMap<MemberId, Instant>,
    /// Each member's compaction revision at its last defragmentation.
    compacted_at: BTreeMap<MemberId, i64>,
    /// The end of the last defragmentation by this agent, and the time that it took.
    last: Option<(Instant, Duration)>,
}

impl DefragWorker {
    async fn work(mut self) {
        while self.input.wait_for(Option::is_some).await.is_ok() {
            let mut pause = FIRST_PAUSE;
            while timeout(pause, self.input.wait_for(Option::is_none)).await.is_err() {
                pause = self.turn().await;
            }
            self.say(String::new());
        }
    }

    /// Sets the message, and logs it if it is new.
    fn say(&self, sentence: String) {
        let is_new = self
            .message
            .send_if_modified(|message| std::mem::replace(message, sentence.clone()) != sentence);
        if is_new && !sentence.is_empty() {
            tracing::info!("{sentence}");
        }
    }

    /// Sets the message, and returns the time until the next check.
    fn rest(&self, sentence: String) -> Duration {
        self.say(sentence);
        PAUSE
    }

    /// Does what is due, and returns the time until the next check.
    async fn turn(&mut self) -> Duration {
        let Some((activity, window)) = self.input.borrow().clone() else {
            return PAUSE;
        };
        let (me, mut members) = match self.look().await {
            Ok(found) => found,
            Err(error) => {
                tracing::debug!(%error, "cannot read the members and their database sizes");
                return PAUSE;
            }
        };
        self.mark_compacted(&mut members).await;
        // The followers have had their turn a moment ago, with the same data.
        let brief = self
            .last
            .is_some_and(|(end, took)| end.elapsed() < FAILURE_PAUSE && took <= BRIEF);
        let (due, transfers) = match next(me.member, activity, &members, brief) {
            DefragStep::Idle => return self.rest(String::new()),
            DefragStep::Wait(why) => return self.rest(why),
            DefragStep::Defragment(member) => (member, false),
            DefragStep::TransferLeadership => (me.member, true),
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
        let done = match transfers {
            true => self.followers.transfer_leadership().await,
            false => self.defragment(due).await,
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
                    &format!("the last attempt failed, retrying in {hours} h: {error}"),
                ));
                FAILURE_PAUSE
            }
        }
    }

    /// Requests every member's Status. Also returns the local member's identity.
    async fn look(&self) -> Result<(Identity, Vec<Candidate>), Failure> {
        let own = self.etcd.status(&self.url, ANSWER_TIMEOUT).await?.status.identity;
        let ask = async |listed: ListedMember| {
            let status = self.etcd.status(&listed.url, ANSWER_TIMEOUT).await.ok();
            Candidate {
                status: status.map(|status| StatusAnswer {
                    usage: status.usage.with_options(&self.options),
                    ..status
                }),
                rested: self.turns.get(&listed.id).map(Instant::elapsed),
                compacted: false,
                id: listed.id,
                name: listed.name,
                url: listed.url,
            }
        };
        let members = self.etcd.listed_members(&self.url).await?;
        Ok((own, join_all(members.into_iter().map(ask)).await))
    }

    /// Marks the members that have more free space than they report.
    async fn mark_compacted(&self, members: &mut [Candidate]) {
        for member in members {
            if member.status.as_ref().is_some_and(|status| status.usage.full) {
                let compacted_at = compaction_revision(&member.url).await;
                member.compacted = compacted_at > self.compacted_at.get(&member.id).copied();
            }
        }
    }

    /// Checks that the member can be defragmented now.
    ///
    /// # Errors
    /// The message says why not.
    async fn ensure_spared(&self, due: &Candidate, members: &[Candidate]) -> Result<(), String> {
        let usage = due.status.as_ref().map(|status| status.usage).unwrap_or_default();
        let volume = figures(&due.url, ANSWER_TIMEOUT).await;
        let volume = volume.map_err(|error| format!("the free space on its volume is unknown ({error:#})"))?;
        cramped(usage, volume).map_or(Ok(()), Err)?;
        let read = async |member: &Candidate| {
            let read = self.etcd.reads(&member.url, ANSWER_TIMEOUT).await;
            read.map_err(|error| format!("{} cannot serve reads ({error})", member.name))
        };
        join_all(members.iter().map(read)).await.into_iter().collect()
    }

    async fn defragment(&mut self, member: &Candidate) -> Result<(), Failure> {
        self.say(format!("defragmenting the database of {}", member.name));
        if let Some(compacted_at) = compaction_revision(&member.url).await {
            self.compacted_at.insert(member.id, compacted_at);
        }
        let begun = Instant::now();
        self.etcd.defragment(&member.url).await?;
        self.last = Some((Instant::now(), begun.elapsed()));
        let after = self.etcd.status(&member.url, ANSWER_TIMEOUT).await.ok();
        let megabytes = |status: &StatusAnswer| status.usage.size >> 20;
        let (before, after) = (member.status.as_ref().map(megabytes), after.as_ref().map(megabytes));
        tracing::info!(before, after, "defragmented {} (database sizes in MiB)", member.name);
        Ok(())
    }
}

/// The compaction revision of the etcd at this client URL; `None` if it has never compacted, is still
/// compacting, or does not report it.
async fn compaction_revision(url: &str) -> Option<i64> {
    let page = MetricsPage::read(url, METRICS_PORT, ANSWER_TIMEOUT).await.ok()?;
    let compaction = page.last_compaction();
    compaction.revision.filter(|_| !compaction.running)
}
