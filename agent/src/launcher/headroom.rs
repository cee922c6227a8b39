//! Whether there is enough memory and disk space for `etcdutl` to run beside an etcd that serves.
//!
//! The kernel must never have to choose between them: with `memory.oom.group`, which the kubelet sets on cgroup v2, it kills
//! the whole container. Page cache does not count, because the kernel reclaims it. That is most of what `etcdutl` touches.

use std::fs;
use std::path::{Path, PathBuf};

use super::defaults::{CGROUP, memory_limit};
use crate::volume::archive;

const MIB: u64 = 1 << 20;
/// The free space reserved for etcd's next WAL segment and for database growth, in bytes.
const DISK_MARGIN: u64 = 96 * MIB;
/// The minimum and maximum memory reserved for etcd. Within these bounds, the margin is 1/8 of the limit.
const MEMORY_MARGIN: (u64, u64) = (32 * MIB, 256 * MIB);
/// The lines of `memory.stat` that the kernel cannot reclaim. `rss` is cgroup v1's name for `anon`.
const UNRECLAIMABLE: [&str; 8] = [
    "anon",
    "rss",
    "shmem",
    "unevictable",
    "kernel_stack",
    "pagetables",
    "sock",
    "slab_unreclaimable",
];

/// The memory that `etcdutl` needs for a snapshot of `size` bytes. bbolt rebuilds its free list with a map of all pages.
pub(super) fn etcdutl_memory(size: u64) -> u64 {
    16 * MIB + size / 64
}

/// Where the kernel reports memory.
#[derive(Debug, Clone)]
pub(super) struct Memory {
    pub(super) cgroup: PathBuf,
    pub(super) meminfo: PathBuf,
}

impl Default for Memory {
    fn default() -> Self {
        Self {
            cgroup: CGROUP.into(),
            meminfo: "/proc/meminfo".into(),
        }
    }
}

impl Memory {
    /// The container's limit, or the node's memory if that is less, in bytes.
    pub(super) fn ceiling(&self) -> Option<u64> {
        let node = sum(&self.meminfo, &["MemTotal:"]).map(|kib| kib << 10);
        memory_limit(&self.cgroup).into_iter().chain(node).min()
    }

    /// Checks that the container and the node can allocate `more` bytes and keep a margin.
    ///
    /// # Errors
    /// There is too little memory. The message suggests a fix.
    pub(super) fn check(&self, more: u64) -> Result<(), String> {
        let (least, most) = MEMORY_MARGIN;
        if let Some(limit) = memory_limit(&self.cgroup) {
            let stat = ["memory.stat", "memory/memory.stat"]
                .iter()
                .find_map(|file| sum(&self.cgroup.join(file), &UNRECLAIMABLE));
            let used = stat.ok_or("the etcd container has a memory limit, but its memory.stat cannot be read")?;
            let needed = used + more + (limit / 8).clamp(least, most);
            if needed > limit {
                return Err(format!(
                    "etcd and etcdutl need at least {} MiB of memory, but the limit is {} MiB: raise the etcd container's memory limit",
                    needed.div_ceil(MIB),
                    limit / MIB
                ));
            }
        }
        match sum(&self.meminfo, &["MemAvailable:"]).map(|kib| kib << 10) {
            Some(available) if available < more + most => Err(format!(
                "the node has {} MiB of memory available, but etcdutl needs {} MiB: move other pods off the node",
                available / MIB,
                (more + most) / MIB
            )),
            _ => Ok(()),
        }
    }
}

/// Checks that the volume of `file` can store `more` bytes and keep a margin.
///
/// # Errors
/// There is too little free space. The message suggests a fix.
pub(super) fn check_disk(file: &Path, more: u64) -> Result<(), String> {
    let free = archive::free(file).map_err(|error| error.to_string())?;
    match more.saturating_add(DISK_MARGIN) {
        needed if needed > free => Err(format!(
            "the volume has {} MiB free, but etcd and etcdutl need {} MiB: raise spec.storage.size",
            free / MIB,
            needed.div_ceil(MIB)
        )),
        _ => Ok(()),
    }
}

/// The sum of the numbers that follow these names in a file; none if it has none of them.
fn sum(file: &Path, names: &[&str]) -> Option<u64> {
    let number = |line: &str| {
        let mut words = line.split_whitespace();
        words.next().filter(|name| names.contains(name))?;
        words.next()?.parse::<u64>().ok()
    };
    fs::read_to_string(file)
        .ok()?
        .lines()
        .filter_map(number)
        .reduce(u64::saturating_add)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(files: &[(&str, &str)], more: u64) -> Result<(), String> {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("memory")).unwrap();
        for (file, text) in files {
            fs::write(root.path().join(file), text).unwrap();
        }
        Memory {
            cgroup: root.path().into(),
            meminfo: root.path().join("meminfo"),
        }
        .check(more * MIB)
    }

    #[test]
    fn only_memory_that_cannot_be_reclaimed_counts_against_the_limit() {
        let v2 = [
            ("memory.max", "1073741824"),
            ("memory.stat", "anon 402653184\nfile 671088640\nshmem 134217728"),
        ];
        let v1 = [
            ("memory/memory.limit_in_bytes", "1073741824"),
            (
                "memory/memory.stat",
                "cache 536870912\nrss 536870912\ntotal_rss 536870912",
            ),
        ];
        for files in [v2, v1] {
            assert_eq!(check(&files, 384), Ok(()));
            assert!(check(&files, 385).unwrap_err().contains("at least 1025 MiB"));
            assert!(check(&files[..1], 0).unwrap_err().contains("cannot be read"));
        }
    }

    #[test]
    fn without_a_limit_the_node_must_have_the_memory() {
        let files = [
            ("memory.max", "max"),
            ("meminfo", "MemFree: 1 kB\nMemAvailable:   524288 kB"),
        ];
        assert_eq!(check(&files, 256), Ok(()));
        assert!(check(&files, 257).unwrap_err().contains("the node has 512 MiB"));
    }
}
