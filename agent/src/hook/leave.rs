//! `muster-launcher leave`: the preStop hook of the etcd container.
//!
//! The hook notifies the agent and waits. The agent decides whether the member leaves the cluster; on most terminations
//! it stays. The agent of a terminating pod is not always restarted. If it does not respond, the hook runs a fallback
//! and keeps etcd serving long enough for other agents to remove an unwanted member. The hook always exits by its
//! deadline, because etcd gets SIGTERM only afterwards.

use std::path::{Path, PathBuf};
use std::time::Duration;

use muster_membership::timing;
use tokio::net::UnixStream;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use crate::socket::protocol::{self, FromAgent, HEARTBEAT_INTERVAL, Lines, SOCKET, ToAgent};

/// How long the leader's agent, or else a fallback agent, takes to remove a member that fails to leave by itself.
const REMOVAL_BY_PEERS: Duration = timing::TIME_TO_LEAVE
    .saturating_add(timing::TIME_TO_DEPUTISE)
    .saturating_add(timing::FRESHNESS);

/// The end of the grace period that is left for etcd's shutdown.
const SHUTDOWN_TIME: Duration = Duration::from_secs(10);

/// The agent's socket and the hook's timeouts.
#[derive(Debug, Clone)]
pub(crate) struct LeaveConfig {
    pub(crate) socket: PathBuf,
    /// The limit on the hook's total run time, unless the agent reports a longer grace period.
    pub(crate) deadline: Duration,
    /// How long to retry connecting to the agent before the fallback starts.
    pub(crate) agent_wait: Duration,
    /// How long a connected agent may send nothing before it is considered hung.
    pub(crate) heartbeat_timeout: Duration,
    /// How long the fallback keeps etcd serving. The agent can still reconnect in this time.
    pub(crate) fallback_timeout: Duration,
}

impl Default for LeaveConfig {
    fn default() -> Self {
        Self {
            socket: SOCKET.into(),
            deadline: Duration::from_secs(110),
            agent_wait: Duration::from_secs(5),
            heartbeat_timeout: HEARTBEAT_INTERVAL * 3,
            fallback_timeout: REMOVAL_BY_PEERS,
        }
    }
}

/// The hook's outcome. The hook exits with 0 in every case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LeaveOutcome {
    /// The agent released the hook.
    Done {
        /// True if the member left the cluster.
        left: bool,
        /// The agent's explanation.
        why: String,
    },
    /// The agent did not respond, so the hook ran the fallback.
    WithoutAgent,
    /// The deadline passed.
    Deadline,
}

/// Sends the agent a leave request and waits for the outcome. Passes each new progress message to the callback.
///
/// If the agent does not respond, `without_agent` runs. The hook then returns when that fallback finishes, a restarted
/// agent releases the hook, or a timeout expires.
pub(crate) async fn leave(
    config: LeaveConfig,
    mut print_progress: impl FnMut(&str),
    without_agent: impl AsyncFnOnce(),
) -> LeaveOutcome {
    let started = Instant::now();
    let limit = watch::Sender::new(config.deadline);
    let work = async {
        let mut answer = request_leave(&config, config.agent_wait, &limit, &mut print_progress).await;
        if answer.is_none() {
            print_progress("the agent is not responding; transferring leadership and keeping etcd running briefly");
            answer = tokio::select! {
                () = without_agent() => None,
                answer = request_leave(&config, config.fallback_timeout, &limit, &mut print_progress) => answer,
            };
        }
        answer.unwrap_or(LeaveOutcome::WithoutAgent)
    };
    let mut work = std::pin::pin!(work);
    loop {
        let known = *limit.borrow();
        match timeout_at(started + known, &mut work).await {
            Ok(outcome) => return outcome,
            Err(_) if *limit.borrow() == known => return LeaveOutcome::Deadline,
            Err(_) => {}
        }
    }
}

/// Repeats the request until the agent releases the hook. `None` if the agent does not respond within `wait`, or stops
/// responding later.
async fn request_leave(
    config: &LeaveConfig,
    wait: Duration,
    limit: &watch::Sender<Duration>,
    print_progress: &mut impl FnMut(&str),
) -> Option<LeaveOutcome> {
    let mut give_up = Instant::now() + wait;
    let mut said = String::new();
    loop {
        if let Ok(Ok(mut lines)) = timeout_at(give_up, connect(&config.socket)).await {
            // Keep the write half open: the agent treats EOF as the hook's exit.
            while let Ok(Some(message)) = timeout(config.heartbeat_timeout, lines.0.next()).await {
                give_up = give_up.max(Instant::now() + config.agent_wait);
                match message {
                    FromAgent::LeaveProgress { why } if why != said => {
                        print_progress(&why);
                        said = why;
                    }
                    FromAgent::LeaveGrace { period } => {
                        limit.send_modify(|limit| *limit = period.saturating_sub(SHUTDOWN_TIME).max(*limit));
                    }
                    FromAgent::LeaveDone { left, why } => return Some(LeaveOutcome::Done { left, why }),
                    _ => {}
                }
            }
        }
        let pause = Instant::now() + Duration::from_millis(200);
        if pause >= give_up {
            return None;
        }
        sleep_until(pause).await;
    }
}

async fn connect(socket: &Path) -> std::io::Result<(Lines, tokio::net::unix::OwnedWriteHalf)> {
    let (from, mut to) = UnixStream::connect(socket).await?.into_split();
    protocol::send(&mut to, &ToAgent::Leave {}).await?;
    Ok((Lines::new(from), to))
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};

    use super::*;
    use crate::socket::server::listen;

    fn config(socket: PathBuf) -> LeaveConfig {
        LeaveConfig {
            socket,
            deadline: Duration::from_secs(20),
            agent_wait: Duration::from_millis(500),
            heartbeat_timeout: Duration::from_secs(10),
            fallback_timeout: Duration::from_secs(60),
        }
    }

    fn socket() -> (tempfile::TempDir, PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("agent.sock");
        (dir, path)
    }

    async fn unneeded() {
        panic!("the agent is there");
    }

    #[tokio::test]
    async fn each_progress_message_is_printed_once() {
        let (_dir, path) = socket();
        let mut server = listen(&path).unwrap();
        let agent = async {
            let request = server.leaves.recv().await.unwrap();
            for why in ["one", "one", "two"] {
                request.progress(why);
            }
            request.done(true, "member 1 has left");
        };
        let said = RefCell::new(Vec::new());
        let hook = leave(config(path), |why| said.borrow_mut().push(why.to_owned()), unneeded);
        let ((), end) = tokio::join!(agent, hook);
        assert_eq!(
            end,
            LeaveOutcome::Done {
                left: true,
                why: "member 1 has left".to_owned()
            }
        );
        assert_eq!(said.into_inner(), ["waiting for the agent's decision", "one", "two"]);
    }

    #[tokio::test]
    async fn the_request_is_repeated_after_an_agent_restart() {
        let (_dir, path) = socket();
        let mut server = listen(&path).unwrap();
        let agent = async {
            let first = server.leaves.recv().await.unwrap();
            drop(server);
            drop(first);
            let mut server = listen(&path).unwrap();
            let second = server.leaves.recv().await.unwrap();
            second.done(false, "a restart");
            std::future::pending::<()>().await;
            drop(server);
        };
        let hook = leave(config(path.clone()), |_| {}, unneeded);
        let end = tokio::select! {
            end = hook => end,
            () = agent => unreachable!(),
        };
        assert_eq!(
            end,
            LeaveOutcome::Done {
                left: false,
                why: "a restart".to_owned()
            }
        );
    }

    #[tokio::test(start_paused = true)]
    async fn the_fallback_runs_without_an_agent() {
        let (_dir, path) = socket();
        let began = Instant::now();
        let done = Cell::new(false);
        let end = leave(config(path), |_| {}, || async { done.set(true) }).await;
        assert_eq!(end, LeaveOutcome::WithoutAgent);
        assert!(done.get());
        assert!(began.elapsed() <= Duration::from_secs(1), "{:?}", began.elapsed());
    }

    #[tokio::test(start_paused = true)]
    async fn etcd_keeps_serving_for_a_while_without_an_agent() {
        let (_dir, path) = socket();
        let began = Instant::now();
        let config = LeaveConfig {
            fallback_timeout: Duration::from_secs(15),
            ..config(path)
        };
        let end = leave(config, |_| {}, std::future::pending).await;
        assert_eq!(end, LeaveOutcome::WithoutAgent);
        assert!((15..17).contains(&began.elapsed().as_secs()), "{:?}", began.elapsed());
    }

    #[tokio::test]
    async fn an_agent_that_comes_back_late_decides() {
        let (_dir, path) = socket();
        let alone = std::sync::Arc::new(tokio::sync::Notify::new());
        let (told, late) = (alone.clone(), path.clone());
        let agent = async move {
            alone.notified().await;
            let mut server = listen(&late).unwrap();
            server.leaves.recv().await.unwrap().done(true, "it has left");
            std::future::pending::<()>().await;
            drop(server);
        };
        let without = || async move {
            told.notify_one();
            std::future::pending().await
        };
        let end = tokio::select! {
            end = leave(config(path), |_| {}, without) => end,
            () = agent => unreachable!(),
        };
        let why = "it has left".to_owned();
        assert_eq!(end, LeaveOutcome::Done { left: true, why });
    }

    #[tokio::test(start_paused = true)]
    async fn a_hung_agent_times_out_before_the_deadline() {
        let (_dir, path) = socket();
        let _hung = std::os::unix::net::UnixListener::bind(&path).unwrap();
        let began = Instant::now();
        let end = leave(config(path), |_| {}, || async {}).await;
        assert_eq!(end, LeaveOutcome::WithoutAgent);
        assert!(began.elapsed() < Duration::from_secs(12), "{:?}", began.elapsed());
    }

    #[tokio::test]
    async fn a_longer_grace_period_extends_the_deadline() {
        let (_dir, path) = socket();
        let mut server = listen(&path).unwrap();
        let config = LeaveConfig {
            heartbeat_timeout: Duration::from_secs(3_600),
            ..config(path)
        };
        let began = Instant::now();
        // Time is skipped only once the hook has read the agent's messages.
        let skip_time = |why: &str| {
            if why == "told" {
                tokio::time::pause();
            }
        };
        let agent = async {
            let request = server.leaves.recv().await.unwrap();
            request.grace(Duration::from_secs(300));
            request.grace(Duration::from_secs(25));
            request.progress("told");
            request
        };
        let (end, _request) = tokio::join!(leave(config, skip_time, unneeded), agent);
        assert_eq!((end, began.elapsed().as_secs()), (LeaveOutcome::Deadline, 290));
    }

    #[tokio::test(start_paused = true)]
    async fn the_deadline_applies_despite_heartbeats() {
        let (_dir, path) = socket();
        let mut server = listen(&path).unwrap();
        let began = Instant::now();
        let hook = leave(config(path), |_| {}, unneeded);
        let agent = async {
            let request = server.leaves.recv().await.unwrap();
            request.gone().await;
        };
        let (end, ()) = tokio::join!(hook, agent);
        assert_eq!(end, LeaveOutcome::Deadline);
        assert_eq!(began.elapsed().as_secs(), 20);
    }

    #[tokio::test(start_paused = true)]
    async fn the_deadline_cancels_the_fallback() {
        let (_dir, path) = socket();
        let began = Instant::now();
        let end = leave(config(path), |_| {}, std::future::pending).await;
        assert_eq!(end, LeaveOutcome::Deadline);
        assert_eq!(began.elapsed().as_secs(), 20);
    }
}
