//! `muster-launcher launch`: PID 1 of the etcd container. It runs etcd as the agent orders.
//!
//! ```text
//!                 Start                          etcd exits without a WAL
//!   waiting ────────────────▶ running ─────────────────────────────┐
//!      ▲  │ SIGTERM, Stop        │ has a WAL, SIGTERM, Stop        │
//!      │  ▼                      ▼                                 │
//!      │  exit with 0            exit with etcd's status           │
//!      └─────────────────────── short backoff ◀────────────────────┘
//! ```
//!
//! Until there is a WAL, the launcher requests a new plan after a failed start, because the kubelet's restart backoff
//! would slow down joining. After that, the container exits whenever etcd does, so that crashes show in its restart
//! count. The exception is an etcd that the agent stops, because its member leaves or restarts: a container
//! restart would only delay the pod's termination or the member's return.

use std::io;
use std::path::Path;
use std::time::Duration;

use muster_api::HexId;
use muster_api::protocol::names::READINESS_PORT;
use rustix::process::Pid;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until, timeout};

use super::closed_ports::ClosedPorts;
use super::config::LaunchConfig;
use super::link::{LinkEvent, keep_connected};
use super::locking::Locking;
use super::prepare::Preparations;
use super::readiness::{Readiness, until_serving_unannounced};
use super::stop::{GracefulStop, KillCause};
use super::tail::{Kept, Tail};
use super::{probes, programs, signals};
use crate::net::backoff::Backoff;
use crate::pod::environment;
use crate::process::child::{self, Ended};
use crate::socket::protocol::{Activity, Exit, FromAgent, LaunchId, Lock, StartOrder, StopManner, ToAgent};
use crate::volume::wal;

/// The initial and maximum backoff before another plan is requested.
const MIN_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(2);
/// If etcd ran for this long, its exit is not a failed start and resets the backoff.
const LONG_RUN: Duration = Duration::from_secs(10);
/// How long etcd may take to exit after a signal before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(30);
/// The shorter timeout for a leaving member. By then it has finished its requests, and its watchers
/// should reconnect to another member. The other members have every write that it acknowledged.
const LEAVE_TIMEOUT: Duration = Duration::from_millis(1_000);
/// How long the launcher waits for the agent to acknowledge etcd's exit before it exits itself.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long draining continues after the agent disconnects. etcd must be able to serve without an agent.
const UNDRAIN_AFTER: Duration = Duration::from_secs(10);
const KILL: i32 = rustix::process::Signal::KILL.as_raw();
/// Exit status of an etcd that could not be run, as a shell would report it.
const COMMAND_NOT_FOUND: u8 = 127;

/// Runs etcd as the agent orders. Returns the container's exit status.
pub(crate) async fn launch(config: LaunchConfig) -> io::Result<u8> {
    environment::log_dropped();
    let signals = signals::receive()?;
    let readiness = watch::Sender::default();
    tokio::spawn(probes::serve(readiness.clone(), READINESS_PORT));
    run(config, LaunchId(HexId(rand::random())), signals, readiness).await
}

/// The same as [`launch`], with the signals from a channel.
pub(crate) async fn run(
    config: LaunchConfig,
    launch_id: LaunchId,
    mut signals: mpsc::UnboundedReceiver<SignalKind>,
    readiness: watch::Sender<Readiness>,
) -> io::Result<u8> {
    let (sender, events) = mpsc::channel(16);
    let connecting = tokio::spawn(keep_connected(config.socket.clone(), sender));
    let mut launcher = Launch {
        config,
        launch_id,
        lock: Locking::new(),
        link: None,
        events,
        etcd: None,
        preparations: Preparations::default(),
        unreported: None,
        request_at: None,
        backoff: Backoff::new(MIN_BACKOFF, MAX_BACKOFF),
        leaving: false,
        is_stopping_on_order: false,
        is_stopped_on_order: false,
        undrain_at: None,
        readiness,
        shutdown: None,
        stop: None,
        killed: None,
    };
    launcher.tick(Instant::now()).await;
    let status = launcher.run(&mut signals, signal(SignalKind::child())?).await;
    connecting.abort();
    Ok(status)
}

struct Launch {
    config: LaunchConfig,
    launch_id: LaunchId,
    lock: Locking,
    link: Option<mpsc::UnboundedSender<ToAgent>>,
    events: mpsc::Receiver<LinkEvent>,
    etcd: Option<RunningEtcd>,
    preparations: Preparations,
    /// The last exit, until the agent acknowledges it.
    unreported: Option<Exit>,
    /// When to request the next plan. `None` while etcd runs, and after the request.
    request_at: Option<Instant>,
    backoff: Backoff,
    /// True if the agent is about to remove this etcd's member.
    leaving: bool,
    /// True from the agent's order to stop this etcd until its exit. The launcher then keeps running, whether the member leaves, or is
    /// a learner that starts again.
    is_stopping_on_order: bool,
    /// True from such an order until etcd starts again.
    is_stopped_on_order: bool,
    /// When draining stops, unless an agent reconnects first.
    undrain_at: Option<Instant>,
    readiness: watch::Sender<Readiness>,
    /// Set once a shutdown is requested. The launcher then exits after etcd.
    shutdown: Option<Shutdown>,
    stop: Option<GracefulStop>,
    killed: Option<KillCause>,
}

/// What requested the shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Shutdown {
    /// This signal, usually from the kubelet.
    Signal(i32),
    /// The agent. The launcher then exits with 0, whatever etcd's exit status.
    Agent,
}

/// The running etcd, or the `etcdutl` that precedes it.
struct RunningEtcd {
    pid: Pid,
    order: StartOrder,
    since: Instant,
    /// The deadline for creating a WAL, after which the process is stopped.
    wal_deadline: Option<Instant>,
    tail: Tail,
    /// The order's closed ports, until the drain ends.
    closed: Option<ClosedPorts>,
}

impl Launch {
    async fn run(&mut self, signals: &mut mpsc::UnboundedReceiver<SignalKind>, mut children: Signal) -> u8 {
        let mut readiness = self.readiness.subscribe();
        loop {
            let wal_deadline = self.etcd.as_ref().and_then(|etcd| etcd.wal_deadline);
            let stop = self.stop.as_ref().map(|stop| stop.due);
            let dues = [self.lock.due, self.request_at, stop, self.undrain_at, wal_deadline];
            let due = dues.into_iter().flatten().min();
            let status = tokio::select! {
                Some(event) = self.events.recv() => self.handle(event).await,
                Some(kind) = signals.recv() => self.signal(kind),
                _ = children.recv() => self.collect().await,
                Some(preparer) = self.preparations.finished() => {
                    self.send(ToAgent::Prepared { preparer });
                    self.collect().await
                }
                _ = until_serving_unannounced(&mut readiness) => {
                    self.readiness.send_modify(Readiness::note_announced);
                    self.send(ToAgent::Serves {});
                    None
                }
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {
                    self.tick(Instant::now()).await;
                    None
                }
            };
            if let Some(status) = status {
                return status;
            }
        }
    }

    /// Handles expired timers.
    async fn tick(&mut self, now: Instant) {
        let is_due = self.lock.due.is_some_and(|at| at <= now);
        if is_due && self.lock.attempt(&self.config.root).await && self.request_at.is_none() {
            self.request_plan();
        }
        if self.request_at.is_some_and(|at| at <= now) {
            self.request_at = None;
            self.request_plan();
        }
        if self.undrain_at.is_some_and(|at| at <= now) {
            self.undrain_at = None;
            self.set_draining(false);
        }
        self.stop_if_no_wal(now);
        if let (Some(etcd), Some(cause)) = (&self.etcd, self.stop.as_mut().and_then(|stop| stop.check(now))) {
            cause.log(self.is_stopping_on_order);
            child::kill(etcd.pid, KILL);
            (self.stop, self.killed) = (None, Some(cause));
        }
    }

    fn set_draining(&mut self, drain: bool) {
        self.readiness.send_modify(|readiness| readiness.draining = drain);
        if !drain && let Some(etcd) = &mut self.etcd {
            etcd.closed = None;
        }
    }

    /// Signals etcd to shut down, and schedules a kill in case it takes too long.
    fn stop_etcd(&mut self, signal: SignalKind, grace_period: Duration) {
        let Some(etcd) = &self.etcd else { return };
        self.readiness.send_modify(Readiness::note_stopping);
        let deadline = Instant::now() + grace_period;
        let begin = || GracefulStop::new(etcd.pid, &etcd.order.data_dir, deadline);
        self.stop.get_or_insert_with(begin).shorten_deadline(deadline);
        child::kill(etcd.pid, signal.as_raw_value());
    }

    /// Stops an etcd that has not created its WAL by the deadline. etcd first requests each member's version without a
    /// timeout, and hangs if a member's node has died in the meantime.
    fn stop_if_no_wal(&mut self, now: Instant) {
        let Some(etcd) = &mut self.etcd else { return };
        if etcd.wal_deadline.take_if(|at| *at <= now).is_some() && !wal::has_wal(&etcd.order.data_dir).unwrap_or(true) {
            tracing::warn!("etcd is blocked on another member and has no WAL yet; restarting it");
            self.stop_etcd(SignalKind::terminate(), STOP_TIMEOUT);
        }
    }

    /// Stops etcd without ending the container, so that its clients reconnect.
    fn restart(&mut self, plan: u64, manner: StopManner) {
        let Some(etcd) = self.etcd.as_ref().filter(|etcd| etcd.order.plan == plan) else {
            return;
        };
        self.readiness.send_modify(Readiness::note_restart);
        match manner {
            StopManner::AtOnce => child::kill(etcd.pid, KILL),
            StopManner::AfterRequests => self.stop_etcd(SignalKind::terminate(), STOP_TIMEOUT),
            StopManner::Unhurried => {
                self.stop = Some(GracefulStop::unhurried(etcd.pid, Instant::now() + STOP_TIMEOUT));
                self.stop_etcd(SignalKind::terminate(), STOP_TIMEOUT);
            }
        }
    }

    fn request_plan(&self) {
        if self.etcd.is_none() && self.shutdown.is_none() {
            self.send(ToAgent::AskPlan {
                lock: self.lock.state.clone(),
            });
        }
    }

    /// Sends a message to the agent, or drops it if disconnected. The launcher resends its state when it reconnects.
    fn send(&self, message: ToAgent) {
        if let Some(link) = &self.link {
            _ = link.send(message);
        }
    }

    async fn handle(&mut self, event: LinkEvent) -> Option<u8> {
        match event {
            LinkEvent::Connected(link) => {
                self.link = Some(link);
                self.readiness.send_modify(|now| now.note_agent(true));
                self.undrain_at = None;
                self.send_hello();
            }
            LinkEvent::Lost => {
                self.link = None;
                self.readiness.send_modify(|now| now.note_agent(false));
                let drained = self.readiness.borrow().draining;
                self.undrain_at = drained.then(|| Instant::now() + UNDRAIN_AFTER);
            }
            LinkEvent::Message(FromAgent::Start(order)) => {
                if self.etcd.is_some() || self.lock.state != Lock::Held || self.shutdown.is_some() {
                    tracing::warn!(order.plan, "ignoring an unrequested start plan");
                    return None;
                }
                self.request_at = None;
                return self.start(order).await;
            }
            LinkEvent::Message(FromAgent::Prepare(order)) => self.preparations.start(&self.config.etcd, order),
            LinkEvent::Message(FromAgent::Stop) => {
                self.shutdown = Some(Shutdown::Agent);
                if self.etcd.is_none() {
                    return Some(0);
                }
                self.stop_etcd(SignalKind::terminate(), STOP_TIMEOUT);
            }
            LinkEvent::Message(FromAgent::End) => {
                if self.etcd.is_some() {
                    (self.is_stopping_on_order, self.is_stopped_on_order) = (true, true);
                    self.stop_etcd(SignalKind::terminate(), LEAVE_TIMEOUT);
                }
            }
            LinkEvent::Message(FromAgent::Withdraw) => self.readiness.send_modify(Readiness::withdraw),
            LinkEvent::Message(FromAgent::Admit { plan }) => self.readiness.send_modify(|now| now.admit(plan)),
            LinkEvent::Message(FromAgent::Restart { plan, manner }) => self.restart(plan, manner),
            LinkEvent::Message(FromAgent::Drain { drain }) => self.set_draining(drain),
            LinkEvent::Message(FromAgent::KeepReady { keep }) => self.readiness.send_modify(|now| now.keep_ready(keep)),
            LinkEvent::Message(FromAgent::Leaving) => self.leaving = self.etcd.is_some(),
            LinkEvent::Message(FromAgent::Noted { plan }) => {
                self.unreported.take_if(|exit| exit.plan == plan);
            }
            LinkEvent::Message(
                FromAgent::LeaveProgress { .. }
                | FromAgent::LeaveGrace { .. }
                | FromAgent::LeaveDone { .. }
                | FromAgent::Defragmented { .. },
            ) => {}
        }
        None
    }

    fn send_hello(&self) {
        let state = match &self.etcd {
            Some(etcd) => Activity::Running {
                pid: etcd.pid.as_raw_pid() as u32,
                plan: etcd.order.plan,
            },
            None => Activity::Idle,
        };
        let lock = self.lock.state.clone();
        self.send(ToAgent::Hello {
            launch_id: self.launch_id,
            lock,
            state,
            draining: self.readiness.borrow().draining,
            ended: self.is_stopped_on_order && self.etcd.is_none(),
            missing: programs::missing(&self.config.etcd),
            memory: super::headroom::Memory::default().ceiling(),
            preparer: self.preparations.state(),
        });
        if let Some(exit) = &self.unreported {
            self.send(ToAgent::Exited(exit.clone()));
        }
        if self.request_at.is_none() {
            self.request_plan();
        }
    }

    fn signal(&mut self, kind: SignalKind) -> Option<u8> {
        let ends = [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::quit()];
        let ends = ends.contains(&kind);
        match &self.etcd {
            Some(_) if ends => {
                self.shutdown.get_or_insert(Shutdown::Signal(kind.as_raw_value()));
                // etcd has been seen to take 2 min to exit. Killing it is safe, because acknowledged writes are on
                // disk.
                self.stop_etcd(kind, STOP_TIMEOUT);
            }
            Some(etcd) => child::kill(etcd.pid, kind.as_raw_value()),
            None => return ends.then_some(0),
        }
        None
    }

    /// Starts `etcdutl` if the order needs a restore first, or else etcd. A failure to spawn is handled as an exit.
    async fn start(&mut self, order: StartOrder) -> Option<u8> {
        let (plan, data_dir) = (order.plan, order.data_dir.clone());
        match self.spawn(order) {
            Ok(()) => None,
            Err(error) => self.not_started(plan, &error, &data_dir).await,
        }
    }

    async fn not_started(&mut self, plan: u64, error: &io::Error, data_dir: &Path) -> Option<u8> {
        tracing::error!("{error}");
        let kept = Kept {
            first: None,
            last: [error.to_string()].into(),
        };
        self.handle_exit(plan, None, kept, data_dir).await
    }

    fn spawn(&mut self, order: StartOrder) -> io::Result<()> {
        let closed = self.readiness.borrow().draining.then(|| ClosedPorts::at(&order.closed));
        let mut child = programs::spawn(&self.config.etcd, &order)?;
        let pid = Pid::from_child(&child);
        let stderr = child.stderr.take().ok_or_else(|| io::Error::other("no stderr"))?;
        let tail = Tail::tee(stderr, io::stderr())?;
        let (plan, data_dir) = (order.plan, order.data_dir.clone());
        let unverified = order.unverified.then_some(plan);
        self.is_stopped_on_order = false;
        self.etcd = Some(RunningEtcd {
            pid,
            since: Instant::now(),
            wal_deadline: order.log_within.map(|time| Instant::now() + time),
            order,
            tail,
            closed,
        });
        self.readiness.send_modify(|readiness| {
            readiness.note_run(Some((pid, data_dir)));
            readiness.hold(unverified);
        });
        self.send(ToAgent::Started { pid: child.id(), plan });
        Ok(())
    }

    /// Reaps exited children. Returns an exit status if the launcher must exit.
    async fn collect(&mut self) -> Option<u8> {
        let outcome = self.preparations.reap(self.etcd.as_ref().map(|etcd| etcd.pid))?;
        let etcd = self.etcd.take()?;
        self.stop = None;
        let outcome = match (self.killed.take(), outcome) {
            // Report the status that etcd would have exited with by itself.
            (Some(KillCause::Done | KillCause::Idle), Ended::Signal(KILL)) => {
                Ended::Signal(SignalKind::terminate().as_raw_value())
            }
            _ => outcome,
        };
        self.readiness.send_modify(|readiness| readiness.note_run(None));
        if etcd.since.elapsed() >= LONG_RUN {
            self.backoff.reset();
        }
        let kept = etcd.tail.finish().await;
        let mut order = etcd.order;
        if let Some(restore) = order.restore.take() {
            let complete = outcome == Ended::Code(0) && self.shutdown.is_none() && !self.is_stopping_on_order;
            let installed = complete.then(|| programs::install_restored(&restore, &order.data_dir));
            // A partial copy may have filled the volume, and the agent writes there before the next attempt.
            _ = programs::remove(&restore.made);
            match installed {
                Some(Ok(())) => return self.start(order).await,
                Some(Err(error)) => return self.not_started(order.plan, &error, &order.data_dir).await,
                None => {}
            }
        }
        self.handle_exit(order.plan, Some(outcome), kept, &order.data_dir).await
    }

    async fn handle_exit(&mut self, plan: u64, outcome: Option<Ended>, kept: Kept, data_dir: &Path) -> Option<u8> {
        // A directory that cannot be read is not known to be empty. A WAL without a commit has no acknowledged writes, and
        // the next start does not use it.
        let has_wal = || wal::has_wal(data_dir).unwrap_or(true) && !wal::is_unborn(data_dir).unwrap_or(false);
        // A member that is restarted has served, and its volume may hang.
        let was_restarted = outcome.is_some() && self.readiness.borrow().restarting;
        let had_wal = was_restarted || has_wal();
        let exit = Exit {
            plan,
            code: outcome.and_then(Ended::code),
            signal: outcome.and_then(Ended::signal),
            first_line: kept.first,
            stderr: kept.last.into(),
            had_wal,
        };
        self.send(ToAgent::Exited(exit.clone()));
        let was_ordered = std::mem::take(&mut self.is_stopping_on_order) || was_restarted;
        let is_expected = was_ordered || (self.leaving && exit.code == Some(0));
        self.leaving = false;
        self.unreported = Some(exit);
        if (had_wal && !is_expected) || self.shutdown.is_some() {
            _ = timeout(REPORT_TIMEOUT, self.report()).await;
            return Some(match (self.shutdown, outcome) {
                (Some(Shutdown::Agent), _) => 0,
                // After a clean shutdown, etcd re-raises the signal. As PID 1 it would exit with 0 instead.
                (Some(Shutdown::Signal(sent)), Some(Ended::Signal(signal))) if sent == signal => 0,
                (_, outcome) => outcome.map_or(COMMAND_NOT_FOUND, Ended::status),
            });
        }
        let pause = if was_ordered {
            Duration::ZERO
        } else {
            self.backoff.pause()
        };
        self.request_at = Some(Instant::now() + pause);
        None
    }

    /// Waits until the agent has acknowledged the last exit.
    async fn report(&mut self) {
        while self.unreported.is_some() {
            match self.events.recv().await {
                Some(LinkEvent::Connected(link)) => {
                    self.link = Some(link);
                    self.send_hello();
                }
                Some(LinkEvent::Message(FromAgent::Noted { plan })) => {
                    self.unreported.take_if(|exit| exit.plan == plan);
                }
                Some(LinkEvent::Message(_)) => {}
                Some(LinkEvent::Lost) => self.link = None,
                None => return,
            }
        }
    }
}

#[cfg(test)]
mod tests;
