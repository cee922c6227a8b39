//! The disk space of a restore whose history is much larger than its result.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::time::Duration;

use super::Report;
use super::store::{DAY, Puts, Store};
use crate::real_etcd::members::start_etcd;

/// The bytes on disk of all files that a process has open, with or without a name.
fn open_bytes(process: u32) -> u64 {
    let files = std::fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten();
    let files = files.filter_map(|file| std::fs::metadata(file.ok()?.path()).ok());
    let files = files.filter(|it| it.is_file()).map(|it| (it.ino(), it.blocks() * 512));
    files.collect::<BTreeMap<_, _>>().values().sum()
}

#[tokio::test]
#[ignore = "a benchmark: make bench-month"]
async fn five_gigabytes_of_overwrites_on_a_hundred_megabytes_of_keys() {
    let puts = Puts {
        count: 2_550_000,
        keys: 50_000,
        bytes: 2000,
        random: 32,
    };
    let store = Store::with_puts(&start_etcd(1).await, puts, DAY, false).await;
    let ((mut process, file), mut peak) = (store.fetch(), 0);
    let id = process.id().unwrap();
    while process.try_wait().unwrap().is_none() {
        peak = peak.max(open_bytes(id));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let output = process.wait_with_output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    puts.assert_restored(&file).await;
    let mut report = Report::default();
    Report::note("restored snapshot, MB", file.metadata().unwrap().len() as f64 / 1e6);
    report.at_most(
        "peak of all open files, with the snapshot, MB",
        peak as f64 / 1e6,
        1000.0,
    );
    report.conclude();
}
