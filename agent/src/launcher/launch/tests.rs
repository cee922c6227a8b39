//! Tests of the launcher with a shell as etcd: starts, exits, signals, the volume lock and agent restarts.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::task::JoinHandle;

use super::*;
use crate::launcher::config::ETCD_BINARY;
use crate::socket::server::{AgentSocket, LauncherPhase, LauncherState, listen};
use crate::volume::VolumeLock;

mod from_snapshot;
mod leaving;
mod sick;
mod without_log;

/// A pod's directories and its launcher, with `sh` as etcd.
///
/// Long-running scripts exit when the test deletes their data directory. Otherwise they would keep the test's output
/// open and block its reader.
struct Pod {
    dir: tempfile::TempDir,
    signals: mpsc::UnboundedSender<SignalKind>,
    launcher: JoinHandle<io::Result<u8>>,
    readiness: watch::Receiver<Readiness>,
}

/// Shell commands that create a WAL in the data directory.
const MAKE_WAL: &str = "mkdir -p $0/member/wal && printf x > $0/member/wal/0-0.wal";

impl Pod {
    fn new() -> Self {
        Self::with_etcd("sh")
    }

    fn with_etcd(etcd: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        Self::launch(dir, etcd)
    }

    fn launch(dir: tempfile::TempDir, etcd: &str) -> Self {
        let config = LaunchConfig {
            socket: dir.path().join("agent.sock"),
            root: dir.path().to_owned(),
            etcd: etcd.into(),
        };
        let (signals, received) = mpsc::unbounded_channel();
        let (sender, readiness) = watch::channel(Readiness::default());
        let launcher = tokio::spawn(run(config, LaunchId(HexId(1)), received, sender));
        Self {
            dir,
            signals,
            launcher,
            readiness,
        }
    }

    fn agent(&self) -> AgentSocket {
        listen(&self.dir.path().join("agent.sock")).unwrap()
    }

    fn data(&self) -> PathBuf {
        self.dir.path().join("data")
    }

    /// Runs a script, with the data directory in `$0`.
    async fn start(&self, agent: &AgentSocket, plan: u64, script: &str) {
        self.start_within(agent, plan, script, None).await;
    }

    /// Like [`Pod::start`], with a timeout for creating the WAL.
    async fn start_within(&self, agent: &AgentSocket, plan: u64, script: &str, log_within: Option<Duration>) {
        wait(agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
        let data = self.data();
        let args = vec!["-c".to_owned(), script.to_owned(), data.to_str().unwrap().to_owned()];
        let order = StartOrder {
            log_within,
            ..StartOrder::plain(plan, args, data)
        };
        agent.launcher.send_start(order).unwrap();
    }

    /// Starts a script that runs `on_term` on SIGTERM. Returns once the trap is set.
    async fn start_with_trap(&self, agent: &AgentSocket, on_term: &str) -> LauncherPhase {
        let script = format!("trap '{on_term}' TERM; {MAKE_WAL}; while [ -d $0 ]; do sleep 0.02; done");
        self.start(agent, 1, &script).await;
        let running = wait(agent, |state| matches!(state.phase, LauncherPhase::Running { .. })).await;
        self.wait_for_wal().await;
        running.phase
    }

    /// Starts a script that creates a WAL and runs until the test supplies an exit status.
    async fn start_until_exit(&self, agent: &AgentSocket, plan: u64) {
        _ = std::fs::remove_dir_all(self.data());
        let script = format!("{MAKE_WAL}; while [ -d $0 ] && [ ! -e $0/go ]; do sleep 0.02; done; exit $(cat $0/go)");
        self.start(agent, plan, &script).await;
        wait(
            agent,
            |state| matches!(state.phase, LauncherPhase::Running { plan: p, .. } if p == plan),
        )
        .await;
        self.wait_for_wal().await;
    }

    /// Waits until the script has created its WAL.
    async fn wait_for_wal(&self) {
        while !wal::has_wal(&self.data()).unwrap() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Makes the waiting script exit with `status`.
    fn exit_with(&self, status: &str) {
        let new = self.data().with_file_name("go");
        std::fs::write(&new, status).unwrap();
        std::fs::rename(new, self.data().join("go")).unwrap();
    }

    async fn status(self) -> u8 {
        within("the launcher does not end", self.launcher)
            .await
            .unwrap()
            .unwrap()
    }
}

async fn wait(agent: &AgentSocket, wanted: impl FnMut(&LauncherState) -> bool) -> LauncherState {
    let mut watch = agent.launcher.watch();
    within("the state does not come", watch.wait_for(wanted))
        .await
        .unwrap()
        .clone()
}

async fn within<F: Future>(what: &str, future: F) -> F::Output {
    timeout(Duration::from_secs(20), future).await.expect(what)
}

#[tokio::test]
async fn with_a_wal_the_container_exits_with_etcds_status() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start(&agent, 5, &format!("{MAKE_WAL}; echo panic >&2; exit 7"))
        .await;
    assert_eq!(pod.status().await, 7);
    // The launcher reported the exit before it exited itself.
    let exit = agent.launcher.state().last_exit.unwrap();
    assert_eq!((exit.plan, exit.code, exit.had_wal), (5, Some(7), true));
    assert_eq!(exit.stderr, ["panic"]);
}

#[tokio::test]
async fn death_by_signal_is_reported_as_in_a_shell() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start(&agent, 1, &format!("{MAKE_WAL}; kill -9 $$")).await;
    assert_eq!(pod.status().await, 128 + 9);
    let exit = agent.launcher.state().last_exit.unwrap();
    assert_eq!((exit.code, exit.signal), (None, Some(9)));
}

#[tokio::test]
async fn an_etcd_that_cannot_be_run_is_reported_with_the_reason() {
    let pod = Pod::with_etcd("./no-such-etcd");
    let agent = pod.agent();
    pod.start(&agent, 1, "").await;
    let exit = wait(&agent, |state| state.exits == 1).await.last_exit.unwrap();
    assert_eq!((exit.code, exit.signal), (None, None));
    assert!(
        exit.stderr[0].contains("cannot run ./no-such-etcd: No such file"),
        "{exit:?}"
    );
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
}

#[tokio::test]
async fn signals_are_forwarded_and_etcds_exit_status_is_returned() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "exit 3").await;
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_eq!(pod.status().await, 3);
}

/// etcd stops cleanly, and then sends itself the signal that it caught.
#[tokio::test]
async fn a_clean_shutdown_exits_with_zero() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "trap - TERM; kill -TERM $$").await;
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_eq!(pod.status().await, 0);
    assert_eq!(agent.launcher.state().last_exit.unwrap().signal, Some(15));
}

#[tokio::test]
async fn a_kill_during_shutdown_is_a_failure() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "kill -KILL $$").await;
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_eq!(pod.status().await, 128 + 9);
}

#[tokio::test]
async fn etcd_without_a_wal_is_not_restarted_after_sigterm() {
    let pod = Pod::new();
    let agent = pod.agent();
    let ready = pod.data().with_file_name("ready");
    let script = "trap 'exit 3' TERM; : > $0/../ready; while [ -d $0 ]; do sleep 0.02; done";
    std::fs::create_dir(pod.data()).unwrap();
    pod.start(&agent, 1, script).await;
    while !ready.exists() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_eq!(pod.status().await, 3);
}

#[tokio::test]
async fn an_idle_launcher_exits_on_sigterm() {
    for with_agent in [false, true] {
        let pod = Pod::new();
        let agent = with_agent.then(|| pod.agent());
        if let Some(agent) = &agent {
            wait(agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
        }
        pod.signals.send(SignalKind::terminate()).unwrap();
        assert_eq!(pod.status().await, 0);
    }
}

#[tokio::test]
async fn an_idle_launcher_ignores_sighup() {
    let pod = Pod::new();
    pod.signals.send(SignalKind::hangup()).unwrap();
    let agent = pod.agent();
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
}

#[tokio::test]
async fn a_stop_order_exits_with_zero() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "exit 3").await;
    agent.launcher.send_stop().unwrap();
    assert_eq!(pod.status().await, 0);
    assert_eq!(agent.launcher.state().last_exit.unwrap().code, Some(3));
}

#[tokio::test]
async fn the_container_keeps_running_after_the_member_leaves() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_until_exit(&agent, 1).await;
    agent.launcher.send_leaving().unwrap();
    pod.exit_with("0");
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
    assert_eq!(agent.launcher.state().last_exit.unwrap().code, Some(0));

    // `Leaving` applied only to the first run.
    pod.start_until_exit(&agent, 2).await;
    pod.exit_with("0");
    assert_eq!(pod.status().await, 0);
}

#[tokio::test]
async fn the_container_exits_if_etcd_fails_while_leaving() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_until_exit(&agent, 1).await;
    agent.launcher.send_leaving().unwrap();
    pod.exit_with("7");
    assert_eq!(pod.status().await, 7);
}

#[tokio::test]
async fn an_etcd_that_ignores_the_order_is_killed() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "").await;
    tokio::time::pause();
    let ordered = Instant::now();
    agent.launcher.send_stop().unwrap();
    // The paused clock advances to the next timer.
    assert_eq!(pod.launcher.await.unwrap().unwrap(), 0);
    assert!(ordered.elapsed() >= STOP_TIMEOUT);
}

#[tokio::test]
async fn an_etcd_that_ignores_sigterm_is_killed() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "").await;
    tokio::time::pause();
    let asked = Instant::now();
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_eq!(pod.launcher.await.unwrap().unwrap(), 137);
    assert!(asked.elapsed() >= STOP_TIMEOUT);
}

#[tokio::test]
async fn an_idle_launcher_exits_on_a_stop_order() {
    let pod = Pod::new();
    let agent = pod.agent();
    wait(&agent, |state| state.connected).await;
    agent.launcher.send_stop().unwrap();
    assert_eq!(pod.status().await, 0);
}

#[tokio::test]
async fn nothing_runs_until_the_volume_lock_is_released() {
    let dir = tempfile::tempdir().unwrap();
    let other = VolumeLock::try_acquire(dir.path()).unwrap().unwrap();
    let pod = Pod::launch(dir, "sh");
    let agent = pod.agent();
    let state = wait(&agent, |state| state.connected).await;
    assert_eq!((state.lock, state.phase), (Some(Lock::Taken), LauncherPhase::Idle));
    let started = pod.data().with_file_name("started");
    let args = vec!["-c".to_owned(), format!(": > {}", started.display())];
    let order = StartOrder::plain(1, args, pod.data());
    agent.launcher.send_start(order).unwrap();
    drop(other);
    wait(&agent, |state| state.lock == Some(Lock::Held)).await;
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
    assert!(!started.exists());
    assert_eq!(agent.launcher.state().exits, 0);
}

#[tokio::test]
async fn a_lock_failure_is_reported_with_its_cause() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("lock")).unwrap();
    let pod = Pod::launch(dir, "sh");
    let agent = pod.agent();
    let state = wait(&agent, |state| state.connected).await;
    let Some(Lock::Failed { why }) = state.lock else {
        panic!("{state:?}")
    };
    assert!(why.contains("lock") && why.contains("directory"), "{why}");
    std::fs::remove_dir(pod.dir.path().join("lock")).unwrap();
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
}

#[tokio::test]
async fn etcd_survives_an_agent_restart() {
    let pod = Pod::new();
    let agent = pod.agent();
    let running = pod.start_with_trap(&agent, "exit 3").await;
    drop(agent);
    let agent = pod.agent();
    let state = wait(&agent, |state| state.connected).await;
    assert_eq!(state.phase, running);
    assert_eq!(state.launch_id, Some(LaunchId(HexId(1))));
    agent.launcher.send_stop().unwrap();
    assert_eq!(pod.status().await, 0);
}

#[tokio::test]
async fn an_unacknowledged_exit_is_reported_to_the_next_agent() {
    let pod = Pod::new();
    let agent = pod.agent();
    std::fs::create_dir(pod.data()).unwrap();
    let script = "while [ -d $0 ] && [ ! -e $0/go ]; do sleep 0.02; done; echo unheard >&2; exit 4";
    pod.start(&agent, 1, script).await;
    let state = wait(&agent, |state| matches!(state.phase, LauncherPhase::Running { .. })).await;
    let LauncherPhase::Running { pid, .. } = state.phase else {
        unreachable!()
    };
    drop(agent);
    std::fs::write(pod.data().join("go"), "").unwrap();
    // Wait until the launcher has reaped etcd.
    while Path::new("/proc").join(pid.to_string()).exists() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let agent = pod.agent();
    let state = wait(&agent, |state| state.exits == 1).await;
    assert_eq!(state.last_exit.unwrap().stderr, ["unheard"]);
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
}

#[tokio::test]
async fn a_missing_agent_does_not_keep_a_dead_etcds_container_alive() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "exit 3").await;
    drop(agent);
    pod.signals.send(SignalKind::terminate()).unwrap();
    let ended = Instant::now();
    assert_eq!(pod.status().await, 3);
    assert!(ended.elapsed() < REPORT_TIMEOUT * 5, "{:?}", ended.elapsed());
}

const SOCKET_FOR_PROCESS: &str = "MUSTER_TEST_DIR";

/// Not a test: the launcher process that the next test spawns.
#[test]
#[ignore = "runs in a process of its own, for another test"]
fn as_a_process() {
    let Some(dir) = std::env::var_os(SOCKET_FOR_PROCESS) else {
        return;
    };
    let dir = Path::new(&dir);
    let config = LaunchConfig {
        socket: dir.join("agent.sock"),
        root: dir.to_owned(),
        etcd: "sh".into(),
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    let status = runtime.block_on(launch(config)).unwrap();
    std::process::exit(status.into());
}

#[tokio::test]
async fn a_real_process_forwards_signals_and_filters_the_environment() {
    let dir = tempfile::tempdir().unwrap();
    let agent = listen(&dir.path().join("agent.sock")).unwrap();
    let launcher = tokio::process::Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", "launcher::launch::tests::as_a_process"])
        .env(SOCKET_FOR_PROCESS, dir.path())
        .envs([
            ("ETCD_NAME", "somebody"),
            ("https_proxy", "injected"),
            ("HTTP_PROXY", "meant"),
        ])
        .env("MUSTER_KEEP_ENV", "HTTP_PROXY")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
    let seen = dir.path().join("seen");
    let script = format!(
        "trap 'exit 3' TERM; env > $0/../env; mv $0/../env {}; while [ -d $0 ]; do sleep 0.02; done",
        seen.display()
    );
    let data = dir.path().join("data");
    std::fs::create_dir(&data).unwrap();
    let args = vec!["-c".to_owned(), script, data.to_str().unwrap().to_owned()];
    let order = StartOrder {
        learner_places: 8,
        ..StartOrder::plain(1, args, data)
    };
    agent.launcher.send_start(order).unwrap();
    while !seen.exists() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let environment = std::fs::read_to_string(seen).unwrap();
    assert!(environment.contains(SOCKET_FOR_PROCESS), "{environment}");
    assert!(!environment.contains("ETCD_NAME"), "{environment}");
    assert!(!environment.contains("https_proxy="), "{environment}");
    assert!(environment.contains("HTTP_PROXY=meant"), "{environment}");
    assert!(environment.contains("ETCD_MAX_LEARNERS=8"), "{environment}");

    let pid = Pid::from_raw(i32::try_from(launcher.id().unwrap()).unwrap()).unwrap();
    child::kill(pid, SignalKind::terminate().as_raw_value());
    let mut launcher = launcher;
    let status = within("the process does not end", launcher.wait()).await.unwrap();
    assert_eq!(status.code(), Some(3));
}

#[test]
fn the_environment_names_another_etcd() {
    // The name is an interface: the tests with real etcd processes use it.
    assert_eq!(OsString::from(ETCD_BINARY), "MUSTER_ETCD_BINARY");
    assert_eq!(LaunchConfig::from_env().root, Path::new("/var/lib/etcd"));
}
