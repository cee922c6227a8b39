//! Tells an etcd that lacks CPU from one that is stuck. Only its own container can see its threads.

use std::fs;
use std::time::Duration;

use rustix::process::Pid;

/// The time between the two looks. An idle etcd also runs now and then.
const INTERVAL: Duration = Duration::from_millis(30);

/// Whether a thread of the process is running or waiting for a CPU, at each of two looks.
pub(super) async fn is_runnable(pid: Pid) -> bool {
    let was_runnable = look(pid);
    tokio::time::sleep(INTERVAL).await;
    was_runnable && look(pid)
}

fn look(pid: Pid) -> bool {
    let threads = fs::read_dir(format!("/proc/{}/task", pid.as_raw_pid()))
        .into_iter()
        .flatten()
        .flatten();
    let mut stats = threads.filter_map(|thread| fs::read_to_string(thread.path().join("stat")).ok());
    // The state follows the name, which is in parentheses.
    stats.any(|stat| stat.rsplit_once(") ").is_some_and(|(_, rest)| rest.starts_with('R')))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use rustix::process::{Signal, WaitOptions, kill_process, waitpid};
    use tokio::io::AsyncReadExt;

    use super::*;

    #[tokio::test]
    async fn a_spinning_process_is_runnable_until_it_is_stopped() {
        let mut command = tokio::process::Command::new("sh");
        command
            .args(["-c", "echo; while :; do :; done"])
            .stdout(std::process::Stdio::piped());
        let mut child = command.kill_on_drop(true).spawn().unwrap();
        child.stdout.take().unwrap().read_u8().await.unwrap();
        let pid = Pid::from_raw(child.id().unwrap().cast_signed()).unwrap();
        assert!(is_runnable(pid).await);
        kill_process(pid, Signal::STOP).unwrap();
        waitpid(Some(pid), WaitOptions::UNTRACED).unwrap();
        assert!(!is_runnable(pid).await);
    }
}
