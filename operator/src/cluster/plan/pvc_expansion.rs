//! The growth of volumes to the size in the spec, without a change of the StatefulSet, whose claim templates cannot change.
//! No client.
//!
//! ```text
//!   a seat to come          its claim is made with the new size (`build::volume_claim`)
//!   a claim that is there   asked for more ─▶ Kubernetes grows the volume ─▶ the size is noted on the claim
//! ```
//!
//! One volume at a time, and only while all members are ready: a driver that cannot do it costs one member. The volumes of
//! pods that are not ready do not wait, since a full disk may be the cause. Claims are asked for more only if the cluster
//! has used them.

use muster_api::status::EtcdClusterStatus;
use muster_api::{Reason, quantity};

use super::size::SizePlan;
use super::{pvcs, size_input};
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::volumes::may_be_small;
use crate::cluster::observe::{ClaimView, ObservedCluster, VolumeView};

/// The volumes that are smaller than the spec says.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct GrowthPlan {
    /// True if some claims have yet to show that their volumes are large enough.
    pub(crate) is_open: bool,
    /// The claim to ask for more now.
    pub(crate) ask: Option<SizeRequest>,
    pub(crate) small: Option<SmallVolumes>,
}

/// A larger size for a claim.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SizeRequest {
    pub(crate) claim: String,
    /// The resource version that it was decided on.
    pub(crate) resource_version: Option<String>,
    pub(crate) size: String,
}

/// The state of volumes that are too small, for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SmallVolumes {
    pub(crate) reason: Reason,
    pub(crate) message: String,
    /// The size of the smallest.
    pub(crate) size: String,
}

impl SmallVolumes {
    /// The same volumes, whose growth Kubernetes has refused with these words.
    pub(crate) fn refused(&self, request: &SizeRequest, words: &str) -> Self {
        let advice = match words.contains("must support resize") {
            true => "If its driver can grow volumes, set allowVolumeExpansion: true in the storage class. If not,",
            false => "It is tried again. If it is not to be,",
        };
        let (claim, size, words) = (&request.claim, &self.size, words.trim_end_matches('.'));
        Self {
            reason: Reason::VolumeGrowthRefused,
            message: format!(
                "Kubernetes refuses to grow {claim} to {}: {words}. {advice} set spec.storage.size back to {size}.",
                request.size
            ),
            size: size.clone(),
        }
    }
}

/// Plans the growth of the volumes whose seats are wanted; of a hibernating cluster those of its members.
pub(crate) fn plan(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    size: &SizePlan,
) -> GrowthPlan {
    let Some(claim) = &cluster.spec.claim else {
        return GrowthPlan::default();
    };
    let Some(bytes) = quantity(&claim.size) else {
        return GrowthPlan::default();
    };
    let members = size_input::member_seats(&cluster.spec.names, &published.members);
    let wanted = |seat| seat < size.replicas || (size.replicas == 0 && members.contains(&seat));
    let used = |claim: &ClaimView| claim.used_by.is_some() && claim.used_by == published.cluster_id;
    let unsure = observed.claims.iter().filter(|claim| {
        let ours = pvcs::is_known(claim, cluster) && used(claim) && wanted(claim.seat);
        ours && may_be_small(claim, observed.set.as_ref(), bytes)
    });
    let unsure: Vec<&ClaimView> = unsure.collect();
    let small = unsure
        .iter()
        .filter_map(|claim| Some((*claim, claim.volume.as_deref()?)));
    let mut small: Vec<_> = small.filter(|(_, volume)| volume.has < bytes).collect();
    // The leader's comes last.
    small.sort_by_key(|(claim, _)| {
        let leads = published.leader == Some(cluster.spec.names.pod(claim.seat));
        (leads, std::cmp::Reverse(claim.seat))
    });
    let growth = Growth {
        cluster,
        observed,
        size,
        wanted: &claim.size,
        bytes,
        small,
    };
    let next = growth.next().filter(|_| !cluster.spec.paused);
    GrowthPlan {
        is_open: !unsure.is_empty(),
        small: growth.told(next),
        ask: next.map(|claim| SizeRequest {
            claim: claim.name.clone(),
            resource_version: claim.resource_version.clone(),
            size: growth.wanted.to_owned(),
        }),
    }
}

struct Growth<'a> {
    cluster: &'a DesiredCluster,
    observed: &'a ObservedCluster,
    size: &'a SizePlan,
    /// The size in the spec.
    wanted: &'a str,
    bytes: f64,
    /// The claims whose volumes are too small, in the order in which they grow.
    small: Vec<(&'a ClaimView, &'a VolumeView)>,
}

impl<'a> Growth<'a> {
    /// The claim to ask for more now.
    fn next(&self) -> Option<&'a ClaimView> {
        // Another size than the wanted one is of an earlier spec.
        let asked = |volume: &VolumeView| volume.asked == self.bytes;
        let mut waiting = self
            .small
            .iter()
            .filter(|(_, volume)| !asked(volume))
            .map(|(claim, _)| *claim);
        let unready = waiting.clone().find(|claim| !self.is_ready(claim.seat));
        let calm =
            self.small.iter().all(|(_, volume)| !asked(volume)) && (0..self.size.size).all(|seat| self.is_ready(seat));
        unready.or_else(|| waiting.next().filter(|_| calm))
    }

    fn is_ready(&self, seat: u32) -> bool {
        let mut pods = self.observed.pods.iter();
        pods.any(|pod| pod.seat == seat && pod.ready && !pod.terminating)
    }

    /// The state of the volumes, if some are too small.
    fn told(&self, next: Option<&ClaimView>) -> Option<SmallVolumes> {
        let smallest = self.small.iter().min_by(|a, b| a.1.has.total_cmp(&b.1.has))?;
        let growing = || self.small.iter().filter(|(_, volume)| volume.asked == self.bytes);
        let failed = growing().find_map(|(claim, volume)| Some((claim, volume.failure.as_deref()?)));
        let (wanted, count) = (self.wanted, self.small.len());
        let (reason, message) = match (failed, next, growing().next()) {
            _ if self.cluster.spec.paused => {
                let message = format!("Volumes are to grow to {wanted}. This waits, as spec.paused is true.");
                (Reason::VolumesGrowing, message)
            }
            (Some((claim, words)), ..) => {
                let (name, words) = (&claim.name, words.trim_end_matches('.'));
                let message = format!("{name} does not grow to {wanted}, and is tried again by Kubernetes: {words}.");
                (Reason::VolumeGrowthFailed, message)
            }
            (None, None, None) => {
                let message = format!(
                    "{count} of the volumes are to grow to {wanted}, one at a time. This waits until all members are ready."
                );
                (Reason::VolumesGrowing, message)
            }
            (None, next, growing) => {
                let now = next.or(growing.map(|(claim, _)| *claim))?;
                (
                    Reason::VolumesGrowing,
                    self.progress(now, growing.map(|(_, volume)| *volume)),
                )
            }
        };
        Some(SmallVolumes {
            reason,
            message,
            size: smallest.1.size.clone(),
        })
    }

    /// The sentence about the volume that grows now.
    fn progress(&self, claim: &ClaimView, volume: Option<&VolumeView>) -> String {
        let (name, wanted, pod) = (&claim.name, self.wanted, self.cluster.spec.names.pod(claim.seat));
        let follow = match self.small.len() {
            0 | 1 => String::new(),
            count => format!(" {} more follow, one at a time.", count - 1),
        };
        if volume.is_some_and(|volume| volume.file_system_is_small) {
            return format!(
                "{name} grows to {wanted}: its file system follows within minutes. If it does not, the driver does that only when a pod starts: `kubectl delete pod {pod}`.{follow}"
            );
        }
        format!(
            "{name} grows to {wanted}. If that takes long, `kubectl describe persistentvolumeclaim {name}` shows why.{follow}"
        )
    }
}

#[cfg(test)]
mod tests;
