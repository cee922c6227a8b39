//! Reports a storage change that expansion cannot make: a smaller size, or another StorageClass.
//!
//! Each seat has to discard its data for such a change, so the user must request it with `kubectl muster replace`. That
//! command first has the StatefulSet recreated, since `volumeClaimTemplates` is immutable.

use k8s_openapi::api::apps::v1::StatefulSet;

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::stateful_set;
use crate::cluster::spec::PvcPlan;

/// The status message, if PVCs from the StatefulSet's template cannot be expanded to match the spec.
pub(crate) fn outdated(cluster: &DesiredCluster, set: &StatefulSet) -> Option<String> {
    let there = stateful_set::pvc_template(set.spec.as_ref()?)?;
    let wanted = cluster.spec.pvc.as_ref()?;
    (!there.can_become(wanted)).then(|| {
        format!(
            "Volumes were created with {}, but spec.storage requests {}. To change them, replace the members one at a \
             time: kubectl muster replace {} SEAT.",
            in_words(&there),
            in_words(wanted),
            cluster.spec.names
        )
    })
}

fn in_words(PvcPlan { size, class }: &PvcPlan) -> String {
    match class {
        Some(class) => format!("{size} of storage class {class}"),
        None => format!("{size} of the default storage class"),
    }
}
