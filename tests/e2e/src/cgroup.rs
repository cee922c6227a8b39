//! Limits the container of a process through its cgroup, v1 or v2. The limits end with the container.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::procs::Process;

/// The cgroup of a container.
pub(crate) struct Cgroup {
    path: String,
    is_v1: bool,
}

impl Cgroup {
    pub(crate) fn of(process: &Process) -> Result<Self> {
        let groups = fs::read_to_string(process.folder().join("cgroup"))?;
        let mut paths = groups.lines().filter_map(|line| line.rsplit(':').next());
        let path = paths
            .find(|path| path.contains("/pod"))
            .context("the process is in no pod's cgroup")?;
        Ok(Self {
            path: path.to_owned(),
            is_v1: Path::new("/sys/fs/cgroup/cpu").exists(),
        })
    }

    /// Sets the CPU limit, or lifts it.
    pub(crate) fn limit_cpu(&self, millicores: Option<u32>) -> Result<()> {
        let (file, unlimited) = if self.is_v1 {
            ("cpu.cfs_quota_us", "-1")
        } else {
            ("cpu.max", "max")
        };
        self.write(
            file,
            &millicores.map_or(unlimited.to_owned(), |millicores| (100 * millicores).to_string()),
        )
    }

    /// The number of periods of 100 ms in which the container has reached its CPU limit.
    pub(crate) fn throttled_periods(&self) -> Result<u64> {
        let stat = fs::read_to_string(self.file("cpu.stat"))?;
        let count = stat.lines().find_map(|line| line.strip_prefix("nr_throttled "));
        Ok(count.context("no nr_throttled")?.parse()?)
    }

    /// Limits the reads from the device that holds `file`, and drops the container's pages from the page cache.
    pub(crate) fn start_cold(&self, file: &Path, reads_per_second: u32) -> Result<()> {
        let device = fs::metadata(file)?.dev();
        let device = format!("{}:{}", rustix::fs::major(device), rustix::fs::minor(device));
        if self.is_v1 {
            self.write(
                "blkio.throttle.read_iops_device",
                &format!("{device} {reads_per_second}"),
            )?;
            return self.write("memory.force_empty", "0");
        }
        // The kernel reclaims what it can, and then reports that this was less than requested.
        _ = self.write("memory.reclaim", "100G");
        self.write("io.max", &format!("{device} riops={reads_per_second}"))
    }

    fn write(&self, name: &str, value: &str) -> Result<()> {
        fs::write(self.file(name), value).with_context(|| format!("writing {value} to {name}"))
    }

    fn file(&self, name: &str) -> PathBuf {
        let controller = if self.is_v1 {
            name.split('.').next().unwrap_or_default()
        } else {
            ""
        };
        format!("/sys/fs/cgroup/{controller}{}/{name}", self.path).into()
    }
}
