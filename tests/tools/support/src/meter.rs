//! The cost of processes: their memory, as the kernel shares it out among those that use it, and their CPU time.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, Result};

/// Clock ticks in a second, as the kernel reports CPU time to programs.
const TICKS: f64 = 100.0;

/// The cost of some processes together.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Cost {
    /// Memory in MiB: a page counts for each process by its share, so that the sum is what there is.
    pub pss_mib: f64,
    /// The part of it in MiB that is in no file, and that the kernel cannot take back.
    pub anonymous_mib: f64,
    /// CPU in thousandths of a core.
    pub millicores: f64,
}

/// A process that is measured.
#[derive(Debug)]
pub struct Meter {
    folder: PathBuf,
    ticks: u64,
    since: Instant,
}

impl Meter {
    /// Begins to measure the process with this folder below `/proc`.
    ///
    /// # Errors
    /// It has ended.
    pub fn begin(folder: impl Into<PathBuf>) -> Result<Self> {
        let folder = folder.into();
        Ok(Self {
            ticks: ticks(&folder)?,
            folder,
            since: Instant::now(),
        })
    }

    /// The memory now, and the CPU since the beginning.
    ///
    /// # Errors
    /// The process has ended.
    pub fn cost(&self) -> Result<Cost> {
        let rollup = read(&self.folder, "smaps_rollup")?;
        let seconds = (ticks(&self.folder)? - self.ticks) as f64 / TICKS;
        Ok(Cost {
            pss_mib: mib(&rollup, "Pss:")?,
            anonymous_mib: mib(&rollup, "Pss_Anon:")?,
            millicores: seconds / self.since.elapsed().as_secs_f64() * 1000.0,
        })
    }

    /// Bytes of the program's file.
    ///
    /// # Errors
    /// The process has ended.
    pub fn program_bytes(&self) -> Result<u64> {
        Ok(fs::metadata(self.folder.join("exe"))
            .context("the process has ended")?
            .len())
    }

    /// The cost of these processes together.
    ///
    /// # Errors
    /// One of them has ended.
    pub fn sum<'a>(meters: impl IntoIterator<Item = &'a Self>) -> Result<Cost> {
        meters.into_iter().try_fold(Cost::default(), |sum, meter| {
            let one = meter.cost()?;
            Ok(Cost {
                pss_mib: sum.pss_mib + one.pss_mib,
                anonymous_mib: sum.anonymous_mib + one.anonymous_mib,
                millicores: sum.millicores + one.millicores,
            })
        })
    }
}

fn read(folder: &Path, file: &str) -> Result<String> {
    let path = folder.join(file);
    fs::read_to_string(&path).with_context(|| format!("{}: the process has ended", path.display()))
}

fn mib(rollup: &str, key: &str) -> Result<f64> {
    let line = rollup.lines().find_map(|line| line.strip_prefix(key));
    let kib = line.and_then(|rest| rest.split_whitespace().next());
    let kib: f64 = kib.with_context(|| format!("no {key} in smaps_rollup"))?.parse()?;
    Ok(kib / 1024.0)
}

/// User and system time of all its threads, also of those that have ended.
fn ticks(folder: &Path) -> Result<u64> {
    let stat = read(folder, "stat")?;
    // The name, in parentheses, may contain spaces.
    let rest = stat.rsplit_once(')').context("stat without a name")?.1;
    let fields: Vec<_> = rest.split_whitespace().collect();
    let field = |index: usize| -> Result<u64> { Ok(fields.get(index).context("a short stat")?.parse()?) };
    Ok(field(11)? + field(12)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_and_time_that_a_process_takes_are_seen() {
        let meter = Meter::begin("/proc/self").unwrap();
        let before = meter.cost().unwrap();
        let taken = vec![7_u8; 64 << 20];
        while meter.cost().unwrap().millicores == 0.0 {}
        let after = meter.cost().unwrap();
        assert!(
            after.anonymous_mib - before.anonymous_mib > 60.0,
            "{before:?} {after:?}"
        );
        assert!(after.pss_mib >= after.anonymous_mib, "{after:?}");
        assert_eq!(taken.last(), Some(&7));
    }
}
