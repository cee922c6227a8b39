//! Reads what the kernel knows of etcd's work. Only its own container can see its threads.

use std::fs;
use std::time::Duration;

use muster_membership::busy::Process;
use rustix::process::Pid;

/// The time between the two looks. An idle etcd also runs now and then.
const INTERVAL: Duration = Duration::from_millis(30);
/// The indexes for [`field`].
const STATE: usize = 0;
const MAJOR_FAULTS: usize = 9;

/// The process counts as active if a thread runs, or waits for a CPU or for the disk, at each of two looks.
pub(super) async fn examine(pid: Pid) -> Process {
    let was_active = look(pid);
    tokio::time::sleep(INTERVAL).await;
    let stat = fs::read_to_string(format!("/proc/{}/stat", pid.as_raw_pid())).unwrap_or_default();
    Process {
        is_active: was_active && look(pid),
        page_reads: field(&stat, MAJOR_FAULTS)
            .and_then(|count| count.parse().ok())
            .unwrap_or(0),
    }
}

/// A field of a `stat` file, counted from the end of the name, which is in parentheses.
fn field(stat: &str, index: usize) -> Option<&str> {
    stat.rsplit_once(") ")?.1.split(' ').nth(index)
}

fn look(pid: Pid) -> bool {
    let threads = fs::read_dir(format!("/proc/{}/task", pid.as_raw_pid()))
        .into_iter()
        .flatten()
        .flatten();
    let mut stats = threads.filter_map(|thread| fs::read_to_string(thread.path().join("stat")).ok());
    stats.any(|stat| matches!(field(&stat, STATE), Some("R" | "D")))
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
        assert!(examine(pid).await.is_active);
        kill_process(pid, Signal::STOP).unwrap();
        waitpid(Some(pid), WaitOptions::UNTRACED).unwrap();
        assert!(!examine(pid).await.is_active);
    }
}
