//! Runs `etcdutl` while etcd is serving, and kills it before memory or disk space runs out.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, ExitStatus};
use std::time::Duration;
use std::{fs, io, thread};

use rustix::process::{Pid, Signal, kill_process_group, setpriority_pgrp};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::headroom::{self, Memory};
use super::programs;
use super::tail::Tail;
use crate::process::child::{self, Ended};
use crate::socket::protocol::{PrepareOrder, Preparer};

/// The interval between two checks of the headroom. `etcdutl` takes far less than the margins in this time.
const CHECK_INTERVAL: Duration = Duration::from_millis(5);
/// The nice value of `etcdutl`, so that etcd gets the container's CPU first.
const NICE: i32 = 10;

/// The launcher's preparations, one at a time.
#[derive(Debug, Default)]
pub(super) struct Preparations {
    running: JoinSet<Preparer>,
    last: Option<Preparer>,
    memory: Memory,
}

impl Preparations {
    pub(super) fn state(&self) -> Preparer {
        self.last.clone().unwrap_or(Preparer::Idle)
    }

    /// Starts a preparation with the image's `etcdutl`, unless one is running.
    pub(super) fn start(&mut self, etcd: &Path, order: PrepareOrder) {
        if self.running.is_empty() {
            self.last = Some(Preparer::Running);
            self.running.spawn(prepare(etcd.to_owned(), order, self.memory.clone()));
        }
    }

    /// Waits for the outcome, or returns `None` immediately if nothing is running. Cancel-safe.
    pub(super) async fn finished(&mut self) -> Option<Preparer> {
        self.last = Some(self.running.join_next().await?.unwrap_or(Preparer::Idle));
        self.last.clone()
    }

    /// As [`child::reap`], but leaves the exit status of `etcdutl` to the thread that waits for it.
    pub(super) fn reap(&self, etcd: Option<Pid>) -> Option<Ended> {
        if self.running.is_empty() {
            child::reap(etcd)
        } else {
            child::reap_only(etcd)
        }
    }
}

async fn prepare(etcd: PathBuf, order: PrepareOrder, memory: Memory) -> Preparer {
    let snapshot = order.snapshot.clone();
    let (sender, outcome) = oneshot::channel();
    // The launcher must answer probes meanwhile, and must be able to exit while the thread waits for the disk.
    let thread = thread::Builder::new().name("prepare".to_owned()).spawn(move || {
        let mut tail = None;
        let made = make(&etcd, &order, &memory, &mut tail);
        if made.is_err() {
            _ = programs::remove(&order.restore.made);
        }
        _ = sender.send((made, tail));
    });
    let (why, tail) = match (thread, outcome.await) {
        (_, Ok((Ok(()), _))) => return Preparer::Idle,
        (_, Ok((Err(error), tail))) => (error.to_string(), tail),
        (Err(error), _) => (format!("cannot start a thread: {error}"), None),
        (Ok(_), Err(_)) => ("the launcher's thread has panicked".to_owned(), None),
    };
    tracing::warn!("could not prepare the data for a rollback: {why}");
    let stderr = match tail {
        Some(tail) => tail.finish().await.last.into(),
        None => Vec::new(),
    };
    Preparer::Failed { snapshot, why, stderr }
}

/// Restores the data directory. `tail` receives the stderr of `etcdutl` if it fails by itself.
fn make(etcd: &Path, order: &PrepareOrder, memory: &Memory, tail: &mut Option<Tail>) -> io::Result<()> {
    let mut command = programs::etcdutl(etcd, &order.restore)?;
    check(
        order,
        memory,
        headroom::etcdutl_memory(order.snapshot.metadata()?.len()),
    )?;
    // The container's settings for Go are meant for etcd.
    command
        .env("GOGC", "25")
        .env("GOMAXPROCS", "1")
        .env_remove("GOMEMLIMIT");
    let mut etcdutl = Etcdutl(programs::run(command.process_group(0))?);
    etcdutl.yield_to_etcd(&memory.cgroup);
    let output = etcdutl
        .0
        .stderr
        .take()
        .map(|stderr| Tail::tee(stderr, io::stderr()))
        .transpose()?;
    let status = etcdutl.wait(|| check(order, memory, 0))?;
    if !status.success() {
        *tail = output;
        return Err(io::Error::other(format!("etcdutl failed ({status})")));
    }
    programs::install_restored(&order.restore, &order.data_dir)
}

/// Checks that the order is not canceled, the rest of the copy fits on the volume, and `more` bytes of memory are free.
fn check(order: &PrepareOrder, memory: &Memory, more: u64) -> io::Result<()> {
    let size = |file: &Path| file.metadata().map(|file| file.len());
    let whole = size(&order.snapshot).map_err(|_| io::Error::other("the snapshot was deleted"))?;
    let copied = size(&order.restore.made.join("member/snap/db")).unwrap_or(0);
    let disk = headroom::check_disk(&order.snapshot, whole.saturating_sub(copied));
    disk.and_then(|()| memory.check(more)).map_err(io::Error::other)
}

/// The leader of a process group, which is killed if it is dropped while it runs.
struct Etcdutl(Child);

impl Etcdutl {
    /// Lowers its priority for CPU and memory, as far as the kernel allows.
    fn yield_to_etcd(&self, cgroup: &Path) {
        _ = setpriority_pgrp(Some(Pid::from_child(&self.0)), NICE);
        // With `memory.oom.group`, an OOM kill takes down the entire container, so a higher score would endanger etcd.
        if !fs::read_to_string(cgroup.join("memory.oom.group")).is_ok_and(|text| text.trim() == "1") {
            _ = fs::write(format!("/proc/{}/oom_score_adj", self.0.id()), "1000");
        }
    }

    fn wait(mut self, may_continue: impl Fn() -> io::Result<()>) -> io::Result<ExitStatus> {
        loop {
            if let Some(status) = self.0.try_wait()? {
                return Ok(status);
            }
            may_continue()?;
            thread::sleep(CHECK_INTERVAL);
        }
    }
}

impl Drop for Etcdutl {
    fn drop(&mut self) {
        if let Ok(None) = self.0.try_wait() {
            _ = kill_process_group(Pid::from_child(&self.0), Signal::KILL);
            _ = self.0.wait();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::socket::protocol::RestoreOrder;

    /// Prepares with a script as `etcdutl`, in a container of 1 GiB of which `used` MiB are taken. The script runs in the
    /// folder that has the snapshot, of `size` bytes, and the cgroup's files. Returns the failure, and what is left.
    async fn prepare_with(script: &str, used: u64, size: u64) -> (String, Vec<&'static str>) {
        let dir = tempfile::tempdir().unwrap();
        let at = |name: &str| dir.path().join(name);
        // A child writes the file: a descriptor of this process could leak into another test's fork, and keep it busy.
        let write = r#"printf '#!/bin/sh\ncd "$1"; touch ran; mkdir made\n%s\n' "$1" >"$0"; chmod +x "$0""#;
        assert!(
            Command::new("sh")
                .args(["-c", write])
                .arg(at("etcdutl"))
                .arg(script)
                .status()
                .unwrap()
                .success()
        );
        fs::File::create(at("snapshot")).unwrap().set_len(size).unwrap();
        fs::write(at("memory.max"), (1 << 30).to_string()).unwrap();
        fs::write(at("memory.stat"), format!("anon {}", used << 20)).unwrap();
        let mut preparations = Preparations {
            memory: Memory {
                cgroup: dir.path().into(),
                meminfo: at("meminfo"),
            },
            ..Preparations::default()
        };
        let order = PrepareOrder {
            restore: RestoreOrder {
                args: vec![dir.path().display().to_string()],
                made: at("made"),
            },
            snapshot: at("snapshot"),
            data_dir: at("data"),
        };
        preparations.start(&at("etcd"), order);
        assert_eq!(preparations.state(), Preparer::Running);
        let failure = match preparations.finished().await.unwrap() {
            Preparer::Failed { why, stderr, .. } => format!("{why} {stderr:?}"),
            _ => String::new(),
        };
        (
            failure,
            ["ran", "made", "data"]
                .into_iter()
                .filter(|name| at(name).exists())
                .collect(),
        )
    }

    #[tokio::test]
    async fn only_a_complete_directory_gets_its_name() {
        assert_eq!(prepare_with("", 100, 1).await, (String::new(), vec!["ran", "data"]));
        let (why, left) = prepare_with("echo 'Error: invalid database' >&2; exit 1", 100, 1).await;
        assert!(why.contains("invalid database") && left == ["ran"], "{why} {left:?}");
    }

    #[tokio::test]
    async fn etcdutl_does_not_start_without_memory_or_disk_space() {
        for (used, size, advice) in [(890, 1, "memory limit"), (100, 1 << 43, "spec.storage.size")] {
            let (why, left) = prepare_with("", used, size).await;
            assert!(why.contains(advice) && left.is_empty(), "{why} {left:?}");
        }
    }

    #[tokio::test]
    async fn etcdutl_is_killed_when_memory_or_disk_space_gets_short_or_the_snapshot_is_deleted() {
        for (change, cause) in [
            ("echo anon 1000000000 >next; mv next memory.stat", "memory limit"),
            ("truncate -s 8T snapshot", "spec.storage.size"),
            ("rm snapshot", "snapshot"),
        ] {
            let (why, left) = prepare_with(&format!("{change}; sleep 20"), 100, 1).await;
            assert!(why.contains(cause) && left == ["ran"], "{why} {left:?}");
        }
    }
}
