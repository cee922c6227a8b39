//! What the benchmarks share.

use std::path::Path;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use muster_api::protocol::birth::BirthRecord;
use muster_test_support::free_space::sizes_and_terms;
use rustix::process::Signal;
use tokio::time::sleep;

use crate::cluster::{Cluster, etcd, judge};
use crate::fake_kubernetes::pod::bring_programs;
use crate::run::{Kit, certificates, enter, etcdctl};
use crate::stage::apart;
use crate::stage::processes::Process;
use crate::wait::{secs, until};

pub(crate) const SIZE: u32 = 3;
/// The seat that leads at first.
pub(crate) const LEADER: u32 = 2;

/// Runs `work` in namespaces of its own, with this etcd version.
pub(crate) fn with_kit(version: &str, work: impl AsyncFnOnce(&Rc<Kit>) -> Result<()>) -> Result<ExitCode> {
    if let Some(code) = enter(&[version])? {
        return Ok(code);
    }
    let own = std::env::current_exe()?;
    let programs = bring_programs(own.parent().context("a program in a folder")?, &etcdctl(version)?)?;
    let kit = Rc::new(Kit::pack(version, true, certificates(false)?, programs)?);
    apart::make_mount_points()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    tokio::task::LocalSet::new().block_on(&runtime, work(&kit))?;
    Ok(ExitCode::SUCCESS)
}

/// Starts three members. [`LEADER`] leads, and has the youngest pod, which a planned transfer would prefer.
pub(crate) async fn start(kit: &Rc<Kit>, slot: u8) -> Result<Rc<Cluster>> {
    let folder = Path::new(apart::ROOT).join(format!("bench-{slot}"));
    let cluster = Cluster::new(kit, slot, folder, 1, &BirthRecord::unclaimed("", true)).await?;
    for wanted in 1..=SIZE {
        cluster.scale(wanted)?;
        let what = format!("{wanted} members");
        until(&what, secs(120), async || judge::look(&cluster, wanted).await).await?;
    }
    cluster.make_leader(LEADER).await?;
    Ok(cluster)
}

pub(crate) async fn term(cluster: &Cluster) -> Result<u64> {
    let address = etcd::at(cluster.pod(0)?.address);
    Ok(sizes_and_terms(&[address]).await?[0].1)
}

/// Lets a process run for only a tenth of the time, as under a CPU limit, until `work` has finished.
pub(crate) async fn throttle<T>(process: Process, work: impl Future<Output = T>) -> T {
    let throttle = async {
        loop {
            process.signal(Signal::STOP);
            sleep(Duration::from_millis(90)).await;
            process.signal(Signal::CONT);
            sleep(Duration::from_millis(10)).await;
        }
    };
    let result = tokio::select! {
        result = work => result,
        never = throttle => never,
    };
    process.signal(Signal::CONT);
    result
}
