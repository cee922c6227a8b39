//! The server side of the socket. It tracks the launcher's state and receives leave requests from hooks.

use std::fs;
use std::io;
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::net::unix::OwnedWriteHalf;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;

use super::protocol::{
    self, Activity, Exit, FromAgent, HEARTBEAT_INTERVAL, LaunchId, Lines, Lock, PrepareOrder, Preparer, StartOrder,
    StopManner, ToAgent,
};
use crate::process::runtime::lock;

/// The launcher's last reported state. It is kept while the launcher is disconnected.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct LauncherState {
    pub(crate) connected: bool,
    /// Changes when the etcd container restarts.
    pub(crate) launch_id: Option<LaunchId>,
    /// The lock on the volume, as the launcher sees it.
    pub(crate) lock: Option<Lock>,
    pub(crate) phase: LauncherPhase,
    /// True if the running etcd has begun to serve.
    pub(crate) has_served: bool,
    /// The last plan whose etcd this agent has admitted.
    pub(crate) admitted: Option<u64>,
    /// True if the launcher fails the readiness probe at an agent's request.
    pub(crate) draining: bool,
    /// The last order to keep the pod ready, or not to, that this launcher has had from this agent.
    pub(crate) keeps_ready: Option<bool>,
    /// True if an earlier agent stopped etcd to leave the cluster, and etcd has not restarted since.
    pub(crate) ended: bool,
    /// The programs that etcd's image lacks.
    pub(crate) missing: Vec<String>,
    /// The memory available to the etcd container, in bytes.
    pub(crate) memory: Option<u64>,
    /// The state of the last preparation.
    pub(crate) preparer: Preparer,
    /// The last etcd exit that was reported to this agent.
    pub(crate) last_exit: Option<Exit>,
    /// The number of etcd exits that were reported to this agent.
    pub(crate) exits: u64,
}

impl LauncherState {
    /// Whether this agent has admitted the etcd that runs now.
    pub(crate) fn is_admitted(&self) -> bool {
        matches!(self.phase, LauncherPhase::Running { plan, .. } if self.admitted == Some(plan))
    }
}

/// What the launcher is doing, as far as the agent knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum LauncherPhase {
    /// No launcher has connected to this agent yet. etcd may be running.
    #[default]
    Unknown,
    /// etcd is not running and no plan is requested: the launcher lacks the lock, is backing off, or is exiting.
    Idle,
    /// The launcher holds the lock and waits for [`LauncherHandle::send_start`].
    AwaitingPlan,
    /// A plan was sent; its outcome is not known yet.
    Starting { plan: u64 },
    /// The launcher runs etcd.
    Running {
        /// etcd's process ID, in the launcher's container.
        pid: u32,
        /// The plan that etcd was started with.
        plan: u64,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the launcher is not connected")]
pub(crate) struct NotConnected;

/// The listening socket. Dropping it closes all connections.
#[derive(Debug)]
pub(crate) struct AgentSocket {
    pub(crate) launcher: LauncherHandle,
    /// Leave requests from preStop hooks.
    pub(crate) leaves: mpsc::UnboundedReceiver<LeaveRequest>,
    /// Requests from `muster-launcher defrag`.
    pub(crate) defrag_requests: mpsc::UnboundedReceiver<DefragRequest>,
    _accepting: JoinSet<()>,
}

/// A request to defragment the local member, as the channel for its result.
pub(crate) type DefragRequest = oneshot::Sender<anyhow::Result<()>>;

/// The sending ends of the [`AgentSocket`]'s channels.
#[derive(Clone)]
struct Inboxes {
    leave: mpsc::UnboundedSender<LeaveRequest>,
    defrag: mpsc::UnboundedSender<DefragRequest>,
}

/// Reads the launcher's state and sends it orders.
#[derive(Debug, Clone, Default)]
pub(crate) struct LauncherHandle {
    state: watch::Sender<LauncherState>,
    /// The channel to the launcher that connected last.
    link: Arc<Mutex<Option<mpsc::UnboundedSender<FromAgent>>>>,
}

/// Listens on `path`, and replaces a stale socket there. Needs a running tokio runtime.
pub(crate) fn listen(path: &Path) -> io::Result<AgentSocket> {
    remove_stale(path)?;
    let listener = UnixListener::bind(path)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o660))?;
    let launcher = LauncherHandle::default();
    let (leave, leaves) = mpsc::unbounded_channel();
    let (defrag, defrag_requests) = mpsc::unbounded_channel();
    Ok(AgentSocket {
        _accepting: JoinSet::from_iter([accept(listener, launcher.clone(), Inboxes { leave, defrag })]),
        launcher,
        leaves,
        defrag_requests,
    })
}

impl LauncherHandle {
    pub(crate) fn state(&self) -> LauncherState {
        self.state.borrow().clone()
    }

    /// Subscribes to changes of the launcher's state.
    pub(crate) fn watch(&self) -> watch::Receiver<LauncherState> {
        self.state.subscribe()
    }

    /// Orders the start of etcd. The phase is [`LauncherPhase::Starting`] at once, so that no plan is sent twice.
    pub(crate) fn send_start(&self, order: StartOrder) -> Result<(), NotConnected> {
        let plan = order.plan;
        self.order(FromAgent::Start(order), |state| {
            state.phase = LauncherPhase::Starting { plan }
        })
    }

    /// Orders a preparation, which counts as running at once.
    pub(crate) fn send_prepare(&self, order: PrepareOrder) -> Result<(), NotConnected> {
        self.order(FromAgent::Prepare(order), |state| state.preparer = Preparer::Running)
    }

    /// Starts or stops failing the readiness probe of the etcd container.
    pub(crate) fn send_drain(&self, drain: bool) -> Result<(), NotConnected> {
        self.order(FromAgent::Drain { drain }, |state| state.draining = drain)
    }

    /// Starts or stops keeping the pod ready while etcd does not serve.
    pub(crate) fn send_keep_ready(&self, keep: bool) -> Result<(), NotConnected> {
        self.order(FromAgent::KeepReady { keep }, |state| state.keeps_ready = Some(keep))
    }

    /// Stops the etcd of this plan. The launcher then requests a plan.
    pub(crate) fn send_restart(&self, plan: u64, manner: StopManner) -> Result<(), NotConnected> {
        self.send(FromAgent::Restart { plan, manner })
    }

    /// Stops etcd, and then the launcher.
    pub(crate) fn send_stop(&self) -> Result<(), NotConnected> {
        self.send(FromAgent::Stop)
    }

    /// Stops etcd because its member is leaving.
    pub(crate) fn send_end(&self) -> Result<(), NotConnected> {
        self.send(FromAgent::End)
    }

    /// Fails the readiness probe for some seconds, and then until etcd reports ready.
    pub(crate) fn send_withdraw(&self) -> Result<(), NotConnected> {
        self.send(FromAgent::Withdraw)
    }

    /// Lets the pod of this plan's etcd be ready.
    pub(crate) fn send_admit(&self, plan: u64) -> Result<(), NotConnected> {
        self.order(FromAgent::Admit { plan }, |state| state.admitted = Some(plan))
    }

    /// Announces the member's removal, after which the container must keep running.
    pub(crate) fn send_leaving(&self) -> Result<(), NotConnected> {
        self.send(FromAgent::Leaving)
    }

    fn send(&self, message: FromAgent) -> Result<(), NotConnected> {
        let link = lock(&self.link);
        link.as_ref()
            .and_then(|link| link.send(message).ok())
            .ok_or(NotConnected)
    }

    /// Sends an order and records its effect under one lock, because another thread receives the launcher's reply.
    fn order(&self, message: FromAgent, effect: impl FnOnce(&mut LauncherState)) -> Result<(), NotConnected> {
        let is_sent = self
            .state
            .send_if_modified(|state| self.send(message).map(|()| effect(state)).is_ok());
        is_sent.then_some(()).ok_or(NotConnected)
    }

    /// True if `link` belongs to the launcher that connected last.
    fn is_current(&self, link: &mpsc::UnboundedSender<FromAgent>) -> bool {
        let current = lock(&self.link);
        current.as_ref().is_some_and(|current| current.same_channel(link))
    }
}

fn remove_stale(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path) {
        Ok(found) if found.file_type().is_socket() => fs::remove_file(path),
        // Keep anything that is not a socket. `bind` then reports that the address is in use.
        Ok(_) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

async fn accept(listener: UnixListener, launcher: LauncherHandle, inboxes: Inboxes) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => {
                    connections.spawn(serve(stream, launcher.clone(), inboxes.clone()));
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection on the agent's socket");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn serve(stream: UnixStream, launcher: LauncherHandle, inboxes: Inboxes) {
    let (from, to) = stream.into_split();
    let mut lines = Lines::new(from);
    match lines.next().await {
        Some(hello @ ToAgent::Hello { .. }) => serve_launcher(hello, lines, to, &launcher).await,
        Some(ToAgent::Leave {}) => serve_leave(lines, to, &inboxes.leave).await,
        Some(ToAgent::Defragment {}) => serve_defrag(to, &inboxes.defrag).await,
        _ => {}
    }
}

async fn serve_launcher(hello: ToAgent, mut lines: Lines, mut to: OwnedWriteHalf, launcher: &LauncherHandle) {
    let (link, mut orders) = mpsc::unbounded_channel();
    *lock(&launcher.link) = Some(link.clone());
    launcher.state.send_modify(|state| apply_message(state, hello));
    loop {
        tokio::select! {
            message = lines.next() => {
                let Some(message) = message else { break };
                // A newer connection has replaced this one.
                if !launcher.is_current(&link) {
                    return;
                }
                if let ToAgent::Exited(exit) = &message {
                    // Use the channel, so that messages stay in order.
                    _ = link.send(FromAgent::Noted { plan: exit.plan });
                }
                launcher.state.send_modify(|state| apply_message(state, message));
            }
            Some(order) = orders.recv() => {
                if protocol::send(&mut to, &order).await.is_err() {
                    break;
                }
            }
        }
    }
    if launcher.is_current(&link) {
        *lock(&launcher.link) = None;
        launcher.state.send_modify(|state| state.connected = false);
    }
}

/// Updates the launcher's state from one of its messages.
fn apply_message(state: &mut LauncherState, message: ToAgent) {
    match message {
        ToAgent::Hello {
            launch_id,
            lock,
            state: activity,
            draining,
            ended,
            missing,
            memory,
            preparer,
        } => {
            state.preparer = preparer;
            state.missing = missing;
            state.memory = memory;
            state.draining = draining;
            state.keeps_ready = None;
            state.has_served = false;
            state.ended = ended;
            state.connected = true;
            state.launch_id = Some(launch_id);
            state.lock = Some(lock);
            state.phase = match activity {
                Activity::Idle => LauncherPhase::Idle,
                Activity::Running { pid, plan } => LauncherPhase::Running { pid, plan },
            };
        }
        ToAgent::AskPlan { lock } => {
            state.phase = if lock == Lock::Held {
                LauncherPhase::AwaitingPlan
            } else {
                LauncherPhase::Idle
            };
            state.lock = Some(lock);
        }
        ToAgent::Started { pid, plan } => {
            state.phase = LauncherPhase::Running { pid, plan };
            state.ended = false;
            state.has_served = false;
        }
        ToAgent::Exited(exit) => {
            state.phase = LauncherPhase::Idle;
            state.last_exit = Some(exit);
            state.exits += 1;
        }
        ToAgent::Prepared { preparer } => state.preparer = preparer,
        ToAgent::Serves {} => state.has_served = true,
        ToAgent::Leave {} | ToAgent::Defragment {} => {}
    }
}

/// A hook's leave request. If it is dropped without [`LeaveRequest::done`], the hook retries.
#[derive(Debug)]
pub(crate) struct LeaveRequest {
    replies: mpsc::UnboundedSender<FromAgent>,
}

impl LeaveRequest {
    /// Reports to the hook what the agent is waiting for.
    pub(crate) fn progress(&self, why: impl Into<String>) {
        _ = self.replies.send(FromAgent::LeaveProgress { why: why.into() });
    }

    /// Tells the hook how long the pod's grace period lasts from the hook's start.
    pub(crate) fn grace(&self, period: Duration) {
        _ = self.replies.send(FromAgent::LeaveGrace { period });
    }

    /// Releases the hook, once no remaining step needs a running etcd.
    pub(crate) fn done(self, left: bool, why: impl Into<String>) {
        _ = self.replies.send(FromAgent::LeaveDone { left, why: why.into() });
    }

    /// True if the hook has disconnected.
    pub(crate) fn is_gone(&self) -> bool {
        self.replies.is_closed()
    }

    /// Waits until the hook disconnects.
    #[cfg(test)]
    pub(crate) async fn gone(&self) {
        self.replies.closed().await;
    }
}

async fn serve_defrag(mut to: OwnedWriteHalf, requests: &mpsc::UnboundedSender<DefragRequest>) {
    let (request, result) = oneshot::channel();
    _ = requests.send(request);
    if let Ok(result) = result.await {
        let error = result.err().map(|error| format!("{error:#}"));
        _ = protocol::send(&mut to, &FromAgent::Defragmented { error }).await;
    }
}

async fn serve_leave(mut lines: Lines, mut to: OwnedWriteHalf, leave: &mpsc::UnboundedSender<LeaveRequest>) {
    let (sender, mut replies) = mpsc::unbounded_channel();
    if leave.send(LeaveRequest { replies: sender }).is_err() {
        return;
    }
    let mut last = FromAgent::LeaveProgress {
        why: "waiting for the agent's decision".to_owned(),
    };
    loop {
        if protocol::send(&mut to, &last).await.is_err() || matches!(last, FromAgent::LeaveDone { .. }) {
            return;
        }
        tokio::select! {
            reply = replies.recv() => match reply {
                Some(reply) => last = reply,
                None => return,
            },
            () = tokio::time::sleep(HEARTBEAT_INTERVAL) => {}
            // The hook has disconnected.
            None = lines.next::<ToAgent>() => return,
        }
    }
}

#[cfg(test)]
mod tests;
