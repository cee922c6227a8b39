//! The check for a quorum in one zone. An operator for some namespaces cannot read nodes, but the user may be able to.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Node;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::api::ListParams;
use kube::{Api, ResourceExt as _};
use muster_api::Reason;
use muster_api::crd::conditions::SHARED_ZONE;
use muster_api::crd::template::Spread;
use muster_api::crd::zones::{ENOUGH, LABEL, SharedZone};

use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::objects::ClusterObject;
use crate::view::detail::ClusterDetail;
use crate::view::seat::shared_zone;

/// The condition that the operator would report if it could read nodes.
pub(super) async fn unreported(kubernetes: &ApiAccess, look: &ClusterLook) -> Option<Condition> {
    let shared = shared(&look.cluster, &look.detail)?;
    let known = look.detail.seats.iter().filter_map(|seat| seat.zone.clone());
    let known = known.filter(|zone| !zone.is_empty()).collect();
    condition(&shared, count(kubernetes, known).await)
}

fn shared<'a>(cluster: &ClusterObject, detail: &'a ClusterDetail) -> Option<SharedZone<'a>> {
    let spread = cluster
        .spec
        .pod_template
        .as_ref()
        .and_then(|pods| pods.spread.as_deref());
    let reported = detail.conditions.iter().any(|condition| condition.type_ == SHARED_ZONE);
    if reported || spread.is_some_and(|spread| spread != Spread::Zones.name()) {
        return None;
    }
    shared_zone(&detail.seats, u32::try_from(cluster.spec.size).ok()?)
}

fn condition(shared: &SharedZone<'_>, zones: usize) -> Option<Condition> {
    Some(Condition {
        type_: SHARED_ZONE.into(),
        status: "True".into(),
        reason: Reason::MembersShareZone.name().into(),
        message: shared.message(zones)?,
        last_transition_time: Time(Timestamp::now()),
        observed_generation: None,
    })
}

/// Counts the zones up to [`ENOUGH`], with one node of each. Without permission to list nodes, only `known` count.
async fn count(kubernetes: &ApiAccess, mut known: BTreeSet<String>) -> usize {
    let api: Api<Node> = Api::all(kubernetes.client.clone());
    while known.len() < ENOUGH {
        let names: Vec<_> = known.iter().map(String::as_str).collect();
        let selector = format!("{LABEL},{LABEL} notin ({})", names.join(","));
        let elsewhere = ListParams::default().labels(&selector).limit(1);
        let found = ask("list nodes", api.list_metadata(&elsewhere)).await.ok();
        let zone = found.and_then(|found| found.items.first()?.labels().get(LABEL).cloned());
        if !zone.is_some_and(|zone| !zone.is_empty() && known.insert(zone)) {
            break;
        }
    }
    known.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::doctor::checks::Severity;
    use crate::commands::doctor::checks::tests::examined;
    use crate::objects::PodTemplatePart;
    use crate::view::tests::{detail_of, healthy};

    fn in_zones(zones: [&str; 3]) -> ClusterDetail {
        let mut detail = detail_of(&healthy());
        for (seat, zone) in detail.seats.iter_mut().zip(zones) {
            seat.zone = Some(zone.into());
        }
        detail
    }

    #[test]
    fn the_doctor_says_which_member_to_move_and_how() {
        let (example, detail) = (healthy(), in_zones(["a", "a", "b"]));
        let warning = condition(&shared(&example.cluster, &detail).unwrap(), 3);
        let found = examined(&example, |shown| {
            *shown = detail;
            shown.conditions.extend(warning);
        });
        assert_eq!((found.len(), found[0].severity), (1, Severity::Warning));
        let advice = found[0].advice.as_ref().unwrap();
        assert!(advice.contains("kubectl muster replace db db-1"), "{advice}");
    }

    #[test]
    fn a_zone_that_the_operator_reports_or_the_spec_accepts_is_not_added() {
        let (mut cluster, mut detail) = (healthy().cluster, in_zones(["a", "a", "b"]));
        let warning = condition(&shared(&cluster, &detail).unwrap(), 3);
        detail.conditions.extend(warning);
        assert_eq!(shared(&cluster, &detail), None);
        let spread = Some("Nodes".into());
        cluster.spec.pod_template = Some(PodTemplatePart { spread });
        assert_eq!(shared(&cluster, &in_zones(["a", "a", "b"])), None);
    }
}
