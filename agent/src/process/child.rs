//! Signals and reaps child processes, for a parent that may be PID 1 of its container.

use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait, waitpid};

/// How a child exited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ended {
    Code(i32),
    Signal(i32),
}

impl Ended {
    pub(crate) fn code(self) -> Option<i32> {
        if let Self::Code(code) = self { Some(code) } else { None }
    }

    pub(crate) fn signal(self) -> Option<i32> {
        if let Self::Signal(signal) = self {
            Some(signal)
        } else {
            None
        }
    }

    /// The status that a shell would report.
    pub(crate) fn status(self) -> u8 {
        match self {
            Self::Code(code) => u8::try_from(code).unwrap_or(1),
            Self::Signal(signal) => u8::try_from(128 + signal).unwrap_or(255),
        }
    }
}

/// Reaps exited children without blocking. Returns the status of `child` if it has exited.
///
/// PID 1 inherits the container's orphans and must reap them too. Any other process reaps only `child`, because other
/// code may be waiting for the other children.
pub(crate) fn reap(child: Option<Pid>) -> Option<Ended> {
    collect(child, std::process::id() == 1)
}

/// Reaps only `child`. Use this while another thread waits for a different child.
pub(crate) fn reap_only(child: Option<Pid>) -> Option<Ended> {
    collect(child, false)
}

fn collect(child: Option<Pid>, everyone: bool) -> Option<Ended> {
    let whom = if everyone { None } else { Some(child?) };
    loop {
        // `waitpid(None)` would miss orphans in other process groups, such as those of a `kubectl exec`.
        let exited = match whom {
            Some(_) => waitpid(whom, WaitOptions::NOHANG),
            None => wait(WaitOptions::NOHANG),
        };
        match exited {
            Ok(Some((pid, status))) if Some(pid) == child => {
                return match (status.exit_status(), status.terminating_signal()) {
                    (Some(code), _) => Some(Ended::Code(code)),
                    (_, Some(signal)) => Some(Ended::Signal(signal)),
                    // Stopped or continued. `waitpid` does not report these states with the options above.
                    _ => continue,
                };
            }
            Ok(Some(_)) | Err(rustix::io::Errno::INTR) => {}
            Ok(None) => return None,
            // The child is gone, and its exit status is unknown.
            Err(_) => return child.map(|_| Ended::Code(1)),
        }
    }
}

/// Sends a signal. Does nothing if the child has exited or the signal is unknown.
pub(crate) fn kill(child: Pid, signal: i32) {
    if let Some(signal) = Signal::from_named_raw(signal) {
        _ = kill_process(child, signal);
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt as _;
    use std::process::Command;

    use rustix::process::{WaitId, WaitIdOptions, waitid};

    use super::*;

    const NAME: &str = "process::child::tests::an_orphan_of_another_process_group_is_reaped";
    const ALONE: &str = "MUSTER_TEST_ALONE";

    /// It would reap the children of other tests, so it runs again in a process of its own.
    #[test]
    fn an_orphan_of_another_process_group_is_reaped() {
        if std::env::var_os(ALONE).is_none() {
            let mut again = Command::new(std::env::current_exe().unwrap());
            let output = again.args(["--exact", NAME]).env(ALONE, "1").output().unwrap();
            let said = String::from_utf8_lossy(&output.stdout);
            assert!(said.contains("1 passed"), "{said}");
            return;
        }
        let mut orphan = Command::new("true").process_group(0).spawn().unwrap();
        let exit = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(Pid::from_child(&orphan)), exit).unwrap();
        assert_eq!(collect(None, true), None);
        orphan.wait().expect_err("it is still a zombie");
    }
}
