//! Expands the PVCs to the size in the spec. The StatefulSet is not changed, since `volumeClaimTemplates` is immutable.
//!
//! ```text
//!   new seat       the operator creates its PVC with the new size (`build::pvc`)
//!   existing PVC   raise the request ─▶ Kubernetes expands the volume ─▶ record the size in an annotation
//! ```
//!
//! PVCs are expanded one at a time, and only while all members are ready, so that a failing storage driver affects only
//! one member. The PVCs of unready pods do not wait, since a full disk may be the cause. Only PVCs that the cluster has
//! used are expanded.

use muster_api::crd::status::EtcdClusterStatus;
use muster_api::{Reason, quantity};

use super::size::SizePlan;
use super::{pvcs, size_input};
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::volumes::may_be_small;
use crate::cluster::observe::{ObservedCluster, PvcView, VolumeView, ready_seats};

/// The state of the expansion, and its next step.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ExpansionPlan {
    /// Whether the metadata of some PVCs does not show yet that they are large enough.
    pub(crate) is_open: bool,
    /// The PVC to expand now.
    pub(crate) ask: Option<SizeRequest>,
    /// `None` unless a volume is known to be too small.
    pub(crate) small: Option<SmallVolumes>,
}

/// A larger storage request for a PVC.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SizeRequest {
    pub(crate) pvc: String,
    /// The resource version that the request is based on.
    pub(crate) resource_version: Option<String>,
    pub(crate) size: String,
}

/// What the status reports about volumes that are too small.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SmallVolumes {
    pub(crate) reason: Reason,
    pub(crate) message: String,
    /// The capacity of the smallest volume.
    pub(crate) size: String,
}

impl SmallVolumes {
    /// The report after the API server has rejected `request` with the error message `words`.
    pub(crate) fn refused(&self, request: &SizeRequest, words: &str) -> Self {
        let advice = if words.contains("must support resize") {
            "If the driver supports expansion, set allowVolumeExpansion: true in the StorageClass. Otherwise,"
        } else {
            "The operator will retry. To cancel,"
        };
        let (pvc, size, words) = (&request.pvc, &self.size, words.trim_end_matches('.'));
        Self {
            reason: Reason::VolumeGrowthRefused,
            message: format!(
                "Kubernetes refused to expand PVC {pvc} to {}: {words}. {advice} set spec.storage.size back to {size}.",
                request.size
            ),
            size: size.clone(),
        }
    }
}

/// Plans the expansion for the seats within the replicas or, during hibernation, for the seats that have members.
pub(crate) fn plan(
    cluster: &DesiredCluster,
    observed: &ObservedCluster,
    published: &EtcdClusterStatus,
    size: &SizePlan,
) -> ExpansionPlan {
    let Some(pvc) = &cluster.spec.pvc else {
        return ExpansionPlan::default();
    };
    let Some(bytes) = quantity(&pvc.size) else {
        return ExpansionPlan::default();
    };
    let members = size_input::member_seats(&cluster.spec.names, &published.members);
    let wanted = |seat| seat < size.replicas || (size.replicas == 0 && members.contains(&seat));
    let used = |pvc: &PvcView| pvc.used_by.is_some() && pvc.used_by == published.cluster_id;
    let unsure = observed.pvcs.iter().filter(|pvc| {
        let ours = pvcs::is_known(pvc, cluster) && used(pvc) && wanted(pvc.seat);
        ours && may_be_small(pvc, observed.set.as_ref(), bytes)
    });
    let unsure: Vec<&PvcView> = unsure.collect();
    let small = unsure.iter().filter_map(|pvc| Some((*pvc, pvc.volume.as_deref()?)));
    let mut small: Vec<_> = small.filter(|(_, volume)| volume.has < bytes).collect();
    // The leader's PVC comes last.
    small.sort_by_key(|(pvc, _)| {
        let leads = published.leader == Some(cluster.spec.names.pod(pvc.seat));
        (leads, std::cmp::Reverse(pvc.seat))
    });
    let expansion = Expansion {
        cluster,
        observed,
        size,
        wanted: &pvc.size,
        bytes,
        small,
    };
    let next = expansion.next().filter(|_| !cluster.spec.paused);
    ExpansionPlan {
        is_open: !unsure.is_empty(),
        small: expansion.small_volumes(next),
        ask: next.map(|pvc| SizeRequest {
            pvc: pvc.name.clone(),
            resource_version: pvc.resource_version.clone(),
            size: expansion.wanted.to_owned(),
        }),
    }
}

struct Expansion<'a> {
    cluster: &'a DesiredCluster,
    observed: &'a ObservedCluster,
    size: &'a SizePlan,
    /// The size in the spec.
    wanted: &'a str,
    bytes: f64,
    /// The PVCs whose volumes are too small, in the order of expansion.
    small: Vec<(&'a PvcView, &'a VolumeView)>,
}

impl<'a> Expansion<'a> {
    /// The PVC to expand now.
    fn next(&self) -> Option<&'a PvcView> {
        // A request for any other size comes from an earlier spec.
        let asked = |volume: &VolumeView| volume.asked == self.bytes;
        let mut waiting = self
            .small
            .iter()
            .filter(|(_, volume)| !asked(volume))
            .map(|(pvc, _)| *pvc);
        let ready = ready_seats(&self.observed.pods);
        let unready = waiting.clone().find(|pvc| !ready.contains(&pvc.seat));
        let calm = self.small.iter().all(|(_, volume)| !asked(volume))
            && (0..self.size.size).all(|seat| ready.contains(&seat));
        unready.or_else(|| waiting.next().filter(|_| calm))
    }

    /// The report for the status, if some volumes are too small.
    fn small_volumes(&self, next: Option<&PvcView>) -> Option<SmallVolumes> {
        let smallest = self.small.iter().min_by(|a, b| a.1.has.total_cmp(&b.1.has))?;
        let growing = || self.small.iter().filter(|(_, volume)| volume.asked == self.bytes);
        let failed = growing().find_map(|(pvc, volume)| Some((pvc, volume.failure.as_deref()?)));
        let (wanted, count) = (self.wanted, self.small.len());
        let (reason, message) = match (failed, next, growing().next()) {
            _ if self.cluster.spec.paused => {
                let message = format!("Volume expansion to {wanted} is on hold because spec.paused is true.");
                (Reason::VolumesGrowing, message)
            }
            (Some((pvc, words)), ..) => {
                let (name, words) = (&pvc.name, words.trim_end_matches('.'));
                let message = format!("Expansion of PVC {name} to {wanted} failed: {words}. Kubernetes will retry.");
                (Reason::VolumeGrowthFailed, message)
            }
            (None, None, None) => {
                let message = format!(
                    "{count} of the volumes will be expanded to {wanted}, one at a time, once all members are ready."
                );
                (Reason::VolumesGrowing, message)
            }
            (None, next, growing) => {
                let now = next.or(growing.map(|(pvc, _)| *pvc))?;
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

    /// The status message about the PVC that is being expanded.
    fn progress(&self, pvc: &PvcView, volume: Option<&VolumeView>) -> String {
        let (name, wanted, pod) = (&pvc.name, self.wanted, self.cluster.spec.names.pod(pvc.seat));
        let follow = match self.small.len() {
            0 | 1 => String::new(),
            count => format!(" {} more will follow, one at a time.", count - 1),
        };
        if volume.is_some_and(|volume| volume.file_system_is_small) {
            return format!(
                "Expanding PVC {name} to {wanted}: waiting for the file system resize. If that takes more than a few \
                 minutes, the driver needs a pod restart: `kubectl delete pod {pod}`.{follow}"
            );
        }
        format!(
            "Expanding PVC {name} to {wanted}. If this takes long, check `kubectl describe persistentvolumeclaim \
             {name}`.{follow}"
        )
    }
}

#[cfg(test)]
mod tests;
