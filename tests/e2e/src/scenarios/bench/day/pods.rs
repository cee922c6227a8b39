//! Follows the pods through an operation: the restarts that nobody asked for, and the agents' memory.

use std::collections::BTreeMap;

use anyhow::Result;

use crate::cluster::Cluster;
use crate::procs;

#[derive(Debug, Default)]
pub(super) struct PodWatch {
    /// The container restarts of every pod so far, by UID.
    restarts: BTreeMap<String, i32>,
    /// The restarts that earlier operations have reported.
    reported: usize,
    peak_kibibytes: u64,
}

impl PodWatch {
    /// Must be called often enough to see each pod shortly before it is deleted.
    pub(super) async fn sample(&mut self, cluster: &Cluster<'_>) -> Result<()> {
        for pod in cluster.pods().await?.into_values() {
            self.restarts
                .insert(pod.uid, pod.restarts.iter().map(|(_, count)| count).sum());
        }
        for agent in procs::find(|process| process.is_agent_worker_in(&cluster.cx.namespace))? {
            self.peak_kibibytes = self.peak_kibibytes.max(agent.peak_kibibytes().unwrap_or(0));
        }
        Ok(())
    }

    /// The restarts of containers and of sick members since the last call, and the highest resident memory of an agent, in MiB.
    pub(super) async fn report(&mut self, cluster: &Cluster<'_>) -> Result<(usize, u64)> {
        self.sample(cluster).await?;
        let events = cluster
            .cx
            .kubectl
            .run_line("get events --field-selector reason=SickMemberRestarted -o name")
            .await?;
        let total = events.lines().count() + usize::try_from(self.restarts.values().sum::<i32>())?;
        let new = total.saturating_sub(self.reported);
        self.reported = total;
        Ok((new, std::mem::take(&mut self.peak_kibibytes).div_ceil(1_024)))
    }
}
