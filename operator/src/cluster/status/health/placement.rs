//! The warnings about members that share a node or a zone. The operator cannot tell whether another node would fit,
//! because it knows at most the zones of nodes.

use std::collections::BTreeMap;

use muster_api::crd::template::Spread;
use muster_api::crd::zones::SharedZone;

use super::HealthInput;
use crate::cluster::plan::size::listed;

impl HealthInput<'_> {
    /// The message that lists the nodes with several members, what losing each would cost, and what to do.
    pub(super) fn shared_nodes(&self) -> Option<String> {
        let size = self.plan.size;
        let mut nodes: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for pod in self.pods.iter().filter(|pod| pod.seat < size && !pod.terminating) {
            if let Some(node) = &pod.node {
                nodes.entry(node).or_default().push(&pod.name);
            }
        }
        let shared: Vec<String> = nodes
            .iter()
            .filter(|(_, pods)| pods.len() > 1)
            .map(|(node, pods)| {
                let cost = if size as usize - pods.len() > size as usize / 2 {
                    format!("a node failure would take down {} of {size} members", pods.len())
                } else {
                    "a node failure would cause quorum loss".to_owned()
                };
                format!("{} run on node {node}: {cost}.", listed(pods))
            })
            .collect();
        (!shared.is_empty()).then(|| {
            format!(
                "{} If other nodes are available, delete one of these pods while all members are ready, so that \
                 Kubernetes reschedules it. A pod with a local volume cannot move: use kubectl muster replace instead.",
                shared.join(" ")
            )
        })
    }

    /// The message about a zone that holds a quorum, unless the spec does not ask for different zones.
    pub(super) fn shared_zone(&self) -> Option<String> {
        if self
            .cluster
            .spec
            .pods
            .spread
            .is_some_and(|spread| spread != Spread::Zones)
        {
            return None;
        }
        let size = self.plan.size;
        let wanted = self.pods.iter().filter(|pod| pod.seat < size && !pod.terminating);
        let located = wanted.filter_map(|pod| Some((pod.name.as_str(), pod.zone.as_ref()?)));
        let zones = located.clone().next()?.1.among;
        let placed: Vec<_> = located.map(|(pod, zone)| (pod, &*zone.name)).collect();
        SharedZone::find(size, &placed)?.message(zones)
    }
}
