//! Faults that destroy data on a volume: a power loss, and damaged database pages.

use std::fs;

use anyhow::{Context as _, Result, ensure};

use crate::cluster::Cluster;

/// The offset of the page size in a bbolt file.
const PAGE_SIZE_AT: usize = 24;
/// The number of meta pages with which a bbolt file begins.
const META_PAGES: usize = 2;

/// Cuts the power of one seat.
pub(crate) async fn lose_power(cluster: &Cluster, seat: u32) -> Result<()> {
    cluster.lose_pod(seat, |_| ()).await?;
    reboot(cluster, &[seat])
}

/// Cuts the power of all seats at once.
pub(crate) async fn lose_all_power(cluster: &Cluster) -> Result<()> {
    let seats: Vec<_> = cluster.pods().iter().map(|pod| pod.spec.seat).collect();
    cluster.lose_all_pods().await?;
    reboot(cluster, &seats)
}

/// Discards the unsynced data of these seats, and starts those that are still wanted.
fn reboot(cluster: &Cluster, seats: &[u32]) -> Result<()> {
    for &seat in seats {
        cluster.volumes.borrow_mut().disk(seat)?.lose_power()?;
        cluster.gate.note(&format!("seat {seat}: unsynced data is gone"));
    }
    let mut wanted = seats.iter().filter(|seat| **seat < cluster.objects.replicas());
    wanted.try_for_each(|seat| cluster.start_pod(*seat))
}

/// Replaces the seat's pod, and meanwhile zeroes all of its database but the meta pages.
pub(crate) async fn zero_pages(cluster: &Cluster, seat: u32) -> Result<()> {
    let pod = cluster.pod(seat)?;
    let etcd = pod.etcd_process().context("no etcd runs")?;
    cluster.lose_pod(seat, |_| ()).await?;
    etcd.kill().await?;
    let path = pod.spec.volume.join("data/member/snap/db");
    let mut database = fs::read(&path)?;
    let size = database.get(PAGE_SIZE_AT..).and_then(<[u8]>::first_chunk);
    let size = u32::from_ne_bytes(*size.context("the database has no meta page")?) as usize;
    let pages = database.get_mut(META_PAGES * size..);
    pages.context("the database has no data pages")?.fill(0);
    fs::write(&path, database)?;
    cluster.start_pod(seat)
}

/// Checks that the seat has archived its data as corrupt, once.
pub(crate) fn archived_as_corrupt(cluster: &Cluster, seat: u32) -> Result<()> {
    let archive = fs::read_dir(cluster.pod(seat)?.spec.volume.join("archive")).context("nothing is archived")?;
    let names: Vec<_> = archive.flatten().map(|entry| entry.file_name()).collect();
    let corrupt = names.iter().filter(|name| name.to_string_lossy().ends_with("-corrupt"));
    ensure!(corrupt.count() == 1, "the archive has {names:?}");
    Ok(())
}
