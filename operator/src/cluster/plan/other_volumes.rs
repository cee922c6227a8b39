//! Volumes that cannot become what the spec asks for: smaller ones, or those of another class. No client.
//!
//! Each seat has to give up its data for that, which is for a person to order. `kubectl muster replace` does it, and has the
//! StatefulSet made anew before, since its claim templates cannot change.

use k8s_openapi::api::apps::v1::StatefulSet;

use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::stateful_set;
use crate::cluster::spec::PvcPlan;

/// The sentence about a StatefulSet that makes such volumes; none if it does not.
pub(crate) fn outdated(cluster: &DesiredCluster, set: &StatefulSet) -> Option<String> {
    let (there, wanted) = (
        stateful_set::pvc_template(set.spec.as_ref()?)?,
        cluster.spec.pvc.as_ref()?,
    );
    (!there.can_become(wanted)).then(|| {
        format!(
            "Volumes are made with {}, and spec.storage asks for {}. To change them, give one seat after the other an empty one: kubectl muster replace {} SEAT.",
            in_words(&there),
            in_words(wanted),
            cluster.spec.names
        )
    })
}

fn in_words(PvcPlan { size, class }: &PvcPlan) -> String {
    match class {
        Some(class) => format!("{size} of the class {class}"),
        None => format!("{size} of the default class"),
    }
}
