//! Scales a cluster through 1→3→5→3→1 under writes, without faults and without an operator.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::rc::Rc;

use anyhow::{Result, bail};
use muster_api::protocol::birth::BirthRecord;

use crate::bench::with_kit;
use crate::cluster::sampler::Sampler;
use crate::cluster::writer::{check_writes, start_writer};
use crate::cluster::{Cluster, judge};
use crate::run::keep_evidence;
use crate::stage::apart;
use crate::wait::{secs, until};

/// Runs the test with the default etcd.
pub(crate) fn run() -> Result<ExitCode> {
    with_kit("default", async |kit| {
        let folder = Path::new(apart::ROOT).join("scaling");
        let cluster = Cluster::new(kit, 1, folder, 1, &BirthRecord::unclaimed("", true)).await?;
        let mut problems = scale(&cluster).await.unwrap_or_else(|error| vec![format!("{error:#}")]);
        problems.extend(cluster.failures());
        problems.extend(judge::panics(&cluster, None));
        let logs = keep_evidence(&cluster, "scaling", &problems)?;
        cluster.close().await?;
        println!(
            "The logs of the agents and of etcd are in {}.",
            logs.canonicalize()?.display()
        );
        if !problems.is_empty() {
            bail!("{}", problems.join("; "));
        }
        println!("1 passed, 0 failed");
        Ok(())
    })
}

/// Returns the invariants that were broken on the way.
async fn scale(cluster: &Rc<Cluster>) -> Result<Vec<String>> {
    let scale_to = async |size: u32| {
        cluster.scale(size)?;
        let what = format!("a healthy cluster of {size}");
        let settled = until(&what, secs(120), async || judge::look(cluster, size).await).await?;
        println!("✓ {what}");
        anyhow::Ok(settled.cluster_id)
    };
    let sampler = Sampler::start(cluster);
    let id = scale_to(1).await?;
    let writer = start_writer(cluster);
    for size in [3, 5, 3, 1] {
        scale_to(size).await?;
    }
    let writes = check_writes(writer, cluster).await?;
    println!("✓ all {} acknowledged writes were read back", writes.acknowledged.len());
    Ok(judge::check_history(
        cluster,
        &sampler.seen.borrow(),
        &BTreeSet::from([id]),
    ))
}
