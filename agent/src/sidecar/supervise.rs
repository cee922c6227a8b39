//! A minimal supervisor that keeps the agent running.
//!
//! A restarting native sidecar makes its pod unready, and an agent crash must never make etcd unready. So `muster-agent
//! serve` runs this supervisor as PID 1 of the container, with the agent as its child. A crash is then a short gap that
//! Kubernetes does not see. The kubelet still detects an agent that hangs or fails to restart, because the liveness
//! probe goes to the agent itself.
//!
//! The supervisor has no async runtime and no threads. It sleeps until a signal arrives.

use std::ffi::OsString;
use std::io::ErrorKind::{Interrupted, TimedOut, WouldBlock};
use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rustix::process::Pid;
use signal_hook::consts::{SIGCHLD, SIGINT, SIGTERM};
use signal_hook::{flag, low_level::pipe};

use crate::net::backoff::Backoff;
use crate::process::child::{self, Ended};

/// The initial and maximum backoff before the worker is restarted.
const INITIAL_BACKOFF: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(30);
/// The worker uptime after which the backoff is reset.
const STABLE_UPTIME: Duration = Duration::from_secs(60);

/// Runs this executable with `args`, and restarts it whenever it exits, until SIGTERM or SIGINT.
///
/// Returns once the worker has exited after such a signal.
pub(crate) fn supervise(args: &[OsString]) -> io::Result<()> {
    let signals = Signals::catch()?;
    let mut backoff = Backoff::new(INITIAL_BACKOFF, MAX_BACKOFF);
    loop {
        let born = Instant::now();
        let problem = match spawn(args) {
            Ok(pid) => {
                let ended = wait_for_worker(pid, &signals)?;
                if signals.end() {
                    return Ok(());
                }
                if born.elapsed() >= STABLE_UPTIME {
                    backoff.reset();
                }
                format!("the agent exited with status {}; restarting", ended.status())
            }
            Err(error) => format!("cannot run the agent: {error}; retrying"),
        };
        let pause = backoff.pause();
        tracing::error!("{problem} in {pause:?}");
        let until = Instant::now() + pause;
        while !signals.end() {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                break;
            }
            signals.wait(Some(left))?;
            child::reap(None);
        }
        if signals.end() {
            return Ok(());
        }
    }
}

fn spawn(args: &[OsString]) -> io::Result<Pid> {
    let name = std::env::args_os().next().unwrap_or_else(|| "muster-agent".into());
    let child = Command::new("/proc/self/exe").arg0(name).args(args).spawn()?;
    Ok(Pid::from_child(&child))
}

/// Waits for the worker to exit, and forwards a shutdown request to it as SIGTERM.
fn wait_for_worker(worker: Pid, signals: &Signals) -> io::Result<Ended> {
    let mut is_signaled = false;
    loop {
        if signals.end() && !is_signaled {
            child::kill(worker, SIGTERM);
            is_signaled = true;
        }
        if let Some(ended) = child::reap(Some(worker)) {
            return Ok(ended);
        }
        signals.wait(None)?;
    }
}

/// The received signals. Each writes a byte to a self-pipe, so that a wait cannot miss one.
struct Signals {
    bytes: UnixStream,
    end: Arc<AtomicBool>,
}

impl Signals {
    fn catch() -> io::Result<Self> {
        let (bytes, to) = UnixStream::pair()?;
        let end = Arc::new(AtomicBool::new(false));
        for signal in [SIGTERM, SIGINT] {
            // Registered before the pipe, so that the flag is set by the time the byte is read.
            flag::register(signal, end.clone())?;
        }
        for signal in [SIGTERM, SIGINT, SIGCHLD] {
            pipe::register(signal, to.try_clone()?)?;
        }
        Ok(Self { bytes, end })
    }

    /// Whether shutdown was requested.
    fn end(&self) -> bool {
        self.end.load(Ordering::SeqCst)
    }

    /// Waits for a signal, with an optional timeout.
    fn wait(&self, time: Option<Duration>) -> io::Result<()> {
        self.bytes.set_read_timeout(time)?;
        // The number of signals does not matter, because the caller rechecks everything after each wait.
        match (&self.bytes).read(&mut [0; 64]).map(drop) {
            Err(error) if !matches!(error.kind(), WouldBlock | TimedOut | Interrupted) => Err(error),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    //! A supervisor handles the signals of its whole process, so each runs in a separate process: this test executable,
    //! invoked with one of the two ignored tests below.

    use std::fs;
    use std::path::{Path, PathBuf};
    use std::process::{Child, ExitStatus, Stdio};

    use super::*;

    const DIR: &str = "MUSTER_TEST_DIR";
    /// The worker's behavior in each run, one character per run. The last character repeats.
    const LIVES: &str = "MUSTER_TEST_LIVES";

    #[test]
    #[ignore = "runs in a process of its own, for other tests"]
    fn as_a_supervisor() {
        if std::env::var_os(DIR).is_some() {
            let args = ["--ignored", "--exact", "sidecar::supervise::tests::as_a_worker"].map(OsString::from);
            let result = supervise(&args);
            std::process::exit(if result.is_ok() { 0 } else { 9 });
        }
    }

    #[test]
    #[ignore = "runs in a process of its own, for other tests"]
    fn as_a_worker() {
        let Some(dir) = std::env::var_os(DIR).map(PathBuf::from) else {
            return;
        };
        let lives = std::env::var(LIVES).unwrap();
        let signals = Signals::catch().unwrap();
        let life = fs::read_dir(&dir).unwrap().count();
        fs::write(dir.join(life.to_string()), std::process::id().to_string()).unwrap();
        match lives.chars().nth(life).or(lives.chars().last()) {
            Some('0') => std::process::exit(0),
            Some('1') => std::process::exit(1),
            _ => {}
        }
        while !signals.end() {
            signals.wait(None).unwrap();
        }
        fs::write(dir.join("told"), "").unwrap();
        std::process::exit(5);
    }

    struct Supervisor {
        dir: tempfile::TempDir,
        process: Child,
    }

    impl Supervisor {
        fn run(lives: &str) -> Self {
            let dir = tempfile::tempdir().unwrap();
            let process = Command::new(std::env::current_exe().unwrap())
                .args(["--ignored", "--exact", "sidecar::supervise::tests::as_a_supervisor"])
                .env(DIR, dir.path())
                .env(LIVES, lives)
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .unwrap();
            Self { dir, process }
        }

        /// Waits for the given run of the worker to start, and returns its PID.
        fn life(&self, number: usize) -> Pid {
            let path = self.dir.path().join(number.to_string());
            let pid = poll("the worker does not come", || {
                fs::read_to_string(&path).ok()?.parse().ok()
            });
            Pid::from_raw(pid).unwrap()
        }

        fn signal(&self, signal: i32) {
            child::kill(Pid::from_child(&self.process), signal);
        }

        fn end(&mut self) -> ExitStatus {
            poll("the supervisor does not end", || self.process.try_wait().unwrap())
        }
    }

    impl Drop for Supervisor {
        fn drop(&mut self) {
            // SIGKILL would orphan the worker.
            if let Ok(None) = self.process.try_wait() {
                self.signal(SIGTERM);
                let until = Instant::now() + Duration::from_secs(5);
                while Instant::now() < until && matches!(self.process.try_wait(), Ok(None)) {
                    std::thread::sleep(Duration::from_millis(5));
                }
            }
            _ = self.process.kill();
            _ = self.process.wait();
        }
    }

    fn poll<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
        let until = Instant::now() + Duration::from_secs(20);
        loop {
            match look() {
                Some(found) => return found,
                None if Instant::now() > until => panic!("{what}"),
                None => std::thread::sleep(Duration::from_millis(5)),
            }
        }
    }

    #[test]
    fn the_same_supervisor_restarts_the_worker_after_any_exit() {
        let mut supervisor = Supervisor::run("01w");
        supervisor.life(0);
        let began = Instant::now();
        let second = supervisor.life(1);
        let third = supervisor.life(2);
        assert_ne!(second, third);
        // The second backoff is twice the first.
        assert!(began.elapsed() > INITIAL_BACKOFF * 5 / 2, "{:?}", began.elapsed());
        child::kill(third, signal_hook::consts::SIGKILL);
        supervisor.life(3);
        assert!(supervisor.process.try_wait().unwrap().is_none());
    }

    #[test]
    fn shutdown_is_forwarded_and_completes_when_the_worker_exits() {
        for signal in [SIGTERM, SIGINT] {
            let mut supervisor = Supervisor::run("w");
            let worker = supervisor.life(0);
            supervisor.signal(signal);
            // The worker's exit code does not matter after a requested shutdown.
            assert_eq!(supervisor.end().code(), Some(0));
            assert!(supervisor.dir.path().join("told").exists());
            assert!(!Path::new("/proc").join(worker.as_raw_pid().to_string()).exists());
            assert!(!supervisor.dir.path().join("1").exists());
        }
    }

    #[test]
    fn shutdown_does_not_wait_for_the_backoff() {
        let mut supervisor = Supervisor::run("1");
        supervisor.life(3);
        let asked = Instant::now();
        supervisor.signal(SIGTERM);
        assert_eq!(supervisor.end().code(), Some(0));
        // The current backoff is 1.6 s.
        assert!(asked.elapsed() < Duration::from_secs(1), "{:?}", asked.elapsed());
    }
}
