//! Builds the Events of an EtcdCluster, one for each change. The callers publish them.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::runtime::events::{Event, EventType};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::reasons::Reason;

use crate::cluster::plan::size::{SizePlan, SizeStep};
use crate::k8s::conditions::{
    AGENTS_OUTDATED, ARCHIVING, AVAILABLE, BACKED_UP, CA_ROTATION, CERTIFICATES_EXPIRING, PAUSED, PLAIN_TEXT, READY,
    RECONCILING, SEATS_SILENT, STALLED, VOLUMES_TOO_SMALL, previous,
};
use crate::k8s::events::{event, named_event};

/// The type of the Event that a condition causes when it becomes true, if it causes one.
fn event_type(condition: &str) -> Option<EventType> {
    match condition {
        AVAILABLE | RECONCILING | CERTIFICATES_EXPIRING | PLAIN_TEXT | SEATS_SILENT | BACKED_UP | ARCHIVING => None,
        READY | PAUSED | AGENTS_OUTDATED | VOLUMES_TOO_SMALL => Some(EventType::Normal),
        _ => Some(EventType::Warning),
    }
}

/// The Events for conditions that have become true or changed their reason, and for the end of a CA rotation. A new
/// message of `Stalled` also counts as a change.
pub(crate) fn of_conditions(cluster: &EtcdCluster, conditions: &[Condition]) -> Vec<Event> {
    let begun = |condition: &Condition| {
        let before = previous(cluster, &condition.type_);
        let same = |before: &Condition| {
            before.status == "True"
                && before.reason == condition.reason
                && (condition.type_ != STALLED || before.message == condition.message)
        };
        condition.status == "True" && !before.is_some_and(same)
    };
    let mut events: Vec<Event> = Vec::new();
    for condition in conditions.iter().filter(|condition| begun(condition)) {
        // Several conditions may become true for the same reason.
        let has_event = events.iter().any(|event| event.reason == condition.reason);
        if !has_event && let Some(type_) = event_type(&condition.type_) {
            events.push(named_event(type_, &condition.reason, &condition.message));
        }
    }
    let rotates = conditions.iter().any(|condition| condition.type_ == CA_ROTATION);
    if previous(cluster, CA_ROTATION).is_some() && !rotates {
        let note = "The CA rotation is complete. Members trust only the new CA once their pods are replaced.";
        events.push(event(EventType::Normal, Reason::CARotated, note));
    }
    events
}

/// The Events for the size that was just written to the StatefulSet. A step that only waits has none.
pub(crate) fn of_size(plan: &SizePlan) -> Vec<Event> {
    let adopted = plan.adopt.map(|size| {
        let note = format!("The StatefulSet was scaled directly: the cluster's size is now {size}.");
        event(EventType::Normal, Reason::SizeAdopted, &note)
    });
    let type_ = if plan.step == SizeStep::Rescue {
        EventType::Warning
    } else {
        EventType::Normal
    };
    let waits = matches!(
        plan.step,
        SizeStep::Keep | SizeStep::AwaitMembers | SizeStep::AwaitReady
    );
    let step = (!waits).then(|| event(type_, plan.step.reason(), &plan.why));
    adopted.into_iter().chain(step).collect()
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
    use k8s_openapi::jiff::Timestamp;
    use muster_api::crd::cluster::EtcdClusterSpec;
    use muster_api::crd::status::EtcdClusterStatus;

    use super::*;
    use crate::k8s::conditions::{DEGRADED, Finding, QUORUM_LOST};

    fn condition(kind: &'static str, holds: bool, reason: Reason, message: &str) -> Condition {
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
        Finding::new(kind, holds, reason, message).condition(&cluster, &Time(Timestamp::UNIX_EPOCH))
    }

    fn reasons(before: &[Condition], after: &[Condition]) -> Vec<String> {
        let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
        cluster.status = Some(EtcdClusterStatus {
            conditions: before.to_vec(),
            ..EtcdClusterStatus::default()
        });
        of_conditions(&cluster, after)
            .into_iter()
            .map(|event| event.reason)
            .collect()
    }

    #[test]
    fn a_condition_is_told_when_it_begins_and_not_again() {
        let before = condition(QUORUM_LOST, false, Reason::QuorumPresent, "");
        let lost = condition(QUORUM_LOST, true, Reason::QuorumLost, "one");
        let still = condition(QUORUM_LOST, true, Reason::QuorumLost, "two");
        assert_eq!(reasons(&[before], std::slice::from_ref(&lost)), ["QuorumLost"]);
        assert_eq!(reasons(&[], std::slice::from_ref(&lost)), ["QuorumLost"]);
        assert!(reasons(&[lost], &[still]).is_empty());
    }

    #[test]
    fn another_mistake_in_the_spec_is_told_again() {
        let first = condition(STALLED, true, Reason::InvalidSpec, "size 12");
        let second = condition(STALLED, true, Reason::InvalidSpec, "size 13");
        assert_eq!(reasons(&[first], &[second]), ["InvalidSpec"]);
    }

    #[test]
    fn one_reason_of_several_conditions_is_told_once() {
        let lost = [DEGRADED, QUORUM_LOST, STALLED].map(|kind| condition(kind, true, Reason::ClusterLost, "gone"));
        assert_eq!(reasons(&[], &lost), ["ClusterLost"]);
        assert!(reasons(&lost, &lost).is_empty());
    }

    #[test]
    fn a_condition_that_ends_is_not_told() {
        let before = condition(DEGRADED, true, Reason::MembersNotReady, "");
        let after = condition(DEGRADED, false, Reason::AsExpected, "");
        assert!(reasons(&[before], &[after]).is_empty());
    }

    #[test]
    fn waiting_is_not_an_event() {
        let plan = SizePlan {
            step: SizeStep::AwaitMembers,
            adopt: None,
            size: 1,
            replicas: 3,
            shrink: None,
            why: String::new(),
        };
        assert!(of_size(&plan).is_empty());
        let adopted = of_size(&SizePlan {
            step: SizeStep::Keep,
            adopt: Some(5),
            ..plan
        });
        assert_eq!(adopted.len(), 1);
    }
}
