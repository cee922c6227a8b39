//! Diagnoses the obstacles that appear only in Events.
//!
//! An Event describes the past, so it counts only while the symptom persists and no later Event reports progress.
//! Kubernetes retries with a growing backoff, and drops Events of an object that has many. An old Event may therefore
//! be the only one, and its age alone means nothing.

use k8s_openapi::api::apps::v1::DeploymentStatus;
use k8s_openapi::api::core::v1::Event;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;

use super::{Obstacle, message, pod};

/// The age from which a failure Event counts. A first attempt may fail only because the caches of Kubernetes do not
/// have a new object yet.
const LASTING: SignedDuration = SignedDuration::from_secs(3);
/// The tolerance for clock skew, and for the 1 s resolution of a condition's timestamp.
const SLACK: SignedDuration = SignedDuration::from_secs(5);
/// The text before the cause in a StatefulSet's `FailedCreate` Event.
const FAILED: &str = " failed error: ";
/// The prefix of an Event that aggregates several with different messages.
const COMBINED: &str = "(combined from similar events): ";
/// Reasons of failures before a pod's first container starts, each with its introduction.
const SETTING_UP: &[(Reason, &str)] = &[
    (Reason::FailedMount, "a volume cannot be mounted"),
    (Reason::FailedAttachVolume, "a volume cannot be attached to the node"),
    (Reason::FailedCreatePodSandBox, "the pod sandbox cannot be created"),
];
/// Reasons that supersede earlier setup failures.
const PROGRESS: &[&str] = &["SuccessfulAttachVolume", "Pulling", "Pulled", "Created", "Started"];
/// Reasons that prove that a container's image was pulled.
const BEGUN: &[&str] = &["Pulled", "Created", "Started"];
/// Reasons why a PVC is unbound. `FailedBinding` is a Normal Event: the PVC has no storage class, and there is no
/// default.
const NO_VOLUME: &[&str] = &[Reason::ProvisioningFailed.name(), "FailedBinding"];
/// Reasons of volume expansion Events from the controller, the CSI resizer and the kubelet.
const GROWING: &[&str] = &[
    "Resizing",
    "VolumeResizeFailed",
    "VolumeResizeSuccessful",
    "FileSystemResizeRequired",
    "FileSystemResizeFailed",
    "FileSystemResizeSuccessful",
];
/// The prefix of the Event that reports only a wait for volumes. Other Events have the cause.
const AWAITED: &str = "Unable to attach or mount volumes";

/// Finds in a StatefulSet's Events why it cannot create `pod`. `since` is the last time that the cluster was ready, and
/// earlier failures are ignored.
pub(crate) fn not_created(events: &[Event], pod: &str, since: Option<Timestamp>, now: Timestamp) -> Option<Obstacle> {
    let about = format!("Pod {pod} in StatefulSet ");
    let about = |event: &&Event| event.message.as_ref().is_some_and(|words| words.contains(&about));
    let newest = |reason: &str| {
        let of = events.iter().filter(|event| event.reason.as_deref() == Some(reason));
        of.filter(about).max_by_key(|event| last(event))
    };
    let failed = newest(Reason::FailedCreate.name()).filter(|event| lasts(event, now))?;
    let created = newest("SuccessfulCreate").and_then(last);
    let at = last(failed)?;
    let of_now = since.is_none_or(|since| at >= since - SLACK) && created.is_none_or(|created| at >= created);
    let words = words(failed);
    let cause = words.split_once(FAILED).map_or(words, |(_, cause)| cause);
    of_now.then(|| no_pod(cause))
}

/// Finds in a Job's Events why it cannot create a pod, unless it has created one since.
pub(crate) fn no_pod_of_job(events: &[Event]) -> Option<Obstacle> {
    let newest = |reason: &str| {
        let of = events.iter().filter(|event| event.reason.as_deref() == Some(reason));
        of.max_by_key(|event| last(event))
    };
    let created = newest("SuccessfulCreate").and_then(last);
    let failed = newest(Reason::FailedCreate.name()).filter(|failed| created.is_none() || last(failed) > created)?;
    let words = words(failed);
    Some(no_pod(words.strip_prefix("Error creating: ").unwrap_or(words)))
}

/// Finds why a Deployment has no pod. Its status repeats the Event of its ReplicaSet.
pub(crate) fn no_pod_of_deployment(status: &DeploymentStatus) -> Option<Obstacle> {
    let mut conditions = status.conditions.iter().flatten();
    let failed = conditions.find(|it| it.type_ == "ReplicaFailure" && it.status == "True")?;
    failed.message.as_deref().map(no_pod)
}

fn no_pod(cause: &str) -> Obstacle {
    Obstacle::quoting(Reason::FailedCreate, "Kubernetes cannot create the pod", cause)
}

/// Finds in a pod's Events why its volumes or its sandbox cannot be set up.
pub(crate) fn not_set_up(events: &[Event], now: Timestamp) -> Option<Obstacle> {
    let mut vague = None;
    for event in newest_first(events) {
        let word = event.reason.as_deref().unwrap_or_default();
        if PROGRESS.contains(&word) {
            break;
        }
        let trouble = SETTING_UP.iter().find(|(reason, _)| reason.name() == word);
        let Some((reason, what)) = trouble.filter(|_| lasts(event, now)) else {
            continue;
        };
        let told = Obstacle::quoting(*reason, what, words(event));
        if !words(event).starts_with(AWAITED) {
            return Some(told);
        }
        vague = vague.or(Some(told));
    }
    vague
}

/// Finds in a PVC's Events why it is not bound to a volume.
pub(crate) fn not_provisioned(events: &[Event], pvc: &str, now: Timestamp) -> Option<Obstacle> {
    let of = |event: &&Event| event.reason.as_deref().is_some_and(|word| NO_VOLUME.contains(&word));
    let failed = newest_first(events)
        .into_iter()
        .find(of)
        .filter(|event| lasts(event, now))?;
    let what = format!("PVC {pvc} cannot be provisioned");
    Some(Obstacle::quoting(Reason::ProvisioningFailed, &what, words(failed)))
}

/// Finds in a PVC's Events why its volume expansion failed.
pub(crate) fn not_grown(events: &[Event]) -> Option<String> {
    let word = |event: &&Event| event.reason.as_deref().is_some_and(|word| GROWING.contains(&word));
    let newest = newest_first(events).into_iter().find(word)?;
    let failed = newest.reason.as_deref().is_some_and(|word| word.ends_with("Failed"));
    failed.then(|| words(newest).to_owned())
}

/// The output of a pod's readiness probe, if it last failed at `since` or later.
pub(crate) fn probe_output(events: &[Event], since: Option<Timestamp>) -> Option<String> {
    let output = |event: &Event| {
        words(event)
            .strip_prefix("Readiness probe failed: ")
            .map(message::clause)
    };
    let is_recent = |event: &&Event| since.is_none_or(|since| last(event) >= Some(since - SLACK));
    newest_first(events).into_iter().filter(is_recent).find_map(output)
}

/// Finds a failed image pull in a pod's Events, with the message that the pod's status yields a little later. Only
/// progress of the same container supersedes the failure.
pub(crate) fn not_pulled(events: &[Event]) -> Option<Obstacle> {
    newest_first(events).into_iter().find_map(|event| {
        let rest = words(event).strip_prefix("Failed to pull image ")?;
        let (_, cause) = rest.split_once("\": ")?;
        let path = event.involved_object.field_path.as_deref()?;
        let (_, container) = path.trim_end_matches('}').split_once('{')?;
        let later = |other: &Event| {
            let same = other.involved_object.field_path.as_deref() == Some(path);
            same && last(other) > last(event) && other.reason.as_deref().is_some_and(|word| BEGUN.contains(&word))
        };
        let what = pod::not_pulled(container);
        (!events.iter().any(later)).then(|| Obstacle::quoting(Reason::ImagePullBackOff, &what, cause))
    })
}

fn newest_first(events: &[Event]) -> Vec<&Event> {
    let mut sorted: Vec<&Event> = events.iter().collect();
    sorted.sort_by_key(|event| std::cmp::Reverse(last(event)));
    sorted
}

fn words(event: &Event) -> &str {
    let message = event.message.as_deref().unwrap_or_default();
    message.strip_prefix(COMBINED).unwrap_or(message)
}

fn lasts(event: &Event, now: Timestamp) -> bool {
    first(event).is_none_or(|first| now.duration_since(first) >= LASTING)
}

/// The time of the Event's first occurrence. The old and the new Events API use different fields.
fn first(event: &Event) -> Option<Timestamp> {
    let micro = event.event_time.as_ref().map(|time| time.0);
    micro.or(event.first_timestamp.as_ref().map(|time| time.0))
}

/// The time of the Event's last occurrence.
fn last(event: &Event) -> Option<Timestamp> {
    let observed = event
        .series
        .as_ref()
        .and_then(|series| series.last_observed_time.as_ref());
    let times = [
        observed.map(|time| time.0),
        event.last_timestamp.as_ref().map(|time| time.0),
        first(event),
    ];
    times.into_iter().flatten().max()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn at(time: &str) -> Timestamp {
        format!("2026-11-27T{time}Z").parse().unwrap()
    }

    fn event(reason: &str, first: &str, last: &str, message: &str) -> Event {
        serde_json::from_value(json!({
            "metadata": { "name": "e", "namespace": "ns" }, "involvedObject": { "kind": "Pod", "name": "q-0" },
            "type": "Warning", "reason": reason, "message": message, "count": 9, "eventTime": null,
            "firstTimestamp": format!("2026-11-27T{first}Z"), "lastTimestamp": format!("2026-11-27T{last}Z"),
        }))
        .unwrap()
    }

    fn told(obstacle: Option<Obstacle>) -> Option<(&'static str, String)> {
        obstacle.map(|obstacle| (obstacle.reason.name(), obstacle.clause))
    }

    const QUOTA: &str = "create Pod q-0 in StatefulSet q failed error: pods \"q-0\" is forbidden: failed quota: limits: \
                         must specify limits.cpu for: agent";

    #[test]
    fn a_pod_that_is_not_created_says_what_refuses_it() {
        let events = [
            event(
                "SuccessfulCreate",
                "11:59:00",
                "11:59:00",
                "create Claim data-q-0 Pod q-0 in StatefulSet q success",
            ),
            event("FailedCreate", "11:59:00", "11:59:09", QUOTA),
        ];
        let quota = "Kubernetes cannot create the pod: pods \"q-0\" is forbidden: failed quota: limits: must specify \
                     limits.cpu for: agent";
        let told_of = |pod: &str| told(not_created(&events, pod, None, at("12:00:00")));
        assert_eq!(told_of("q-0"), Some(("FailedCreate", quota.to_owned())));
        assert_eq!(told_of("q-1"), None);
        let pod_security = "create Pod q-0 in StatefulSet q failed error: pods \"q-0\" is forbidden: violates \
                            PodSecurity \"restricted:latest\": forbidden AppArmor profile";
        let events = [event("FailedCreate", "11:59:00", "11:59:09", pod_security)];
        let (reason, clause) = told(not_created(&events, "q-0", None, at("12:00:00"))).unwrap();
        assert_eq!(reason, "FailedCreate");
        assert!(clause.contains("violates PodSecurity"), "{clause}");
    }

    #[test]
    fn a_volume_that_does_not_grow_says_why_until_it_does() {
        let failed = event("VolumeResizeFailed", "11:59:00", "11:59:09", "no space in the pool");
        let begun = event("Resizing", "11:59:00", "11:59:08", "resizing the volume");
        assert_eq!(
            not_grown(&[begun.clone(), failed.clone()]).as_deref(),
            Some("no space in the pool")
        );
        let done = event("VolumeResizeSuccessful", "11:59:10", "11:59:10", "");
        assert_eq!(not_grown(&[failed, done]), None);
        assert_eq!(not_grown(&[begun]), None);
    }

    #[test]
    fn a_job_without_pod_says_what_refuses_it() {
        let words = "Error creating: pods \"b-x1\" is forbidden: exceeded quota: q";
        let told = told(no_pod_of_job(&[event("FailedCreate", "11:59:00", "11:59:09", words)]));
        let clause = "Kubernetes cannot create the pod: pods \"b-x1\" is forbidden: exceeded quota: q";
        assert_eq!(told, Some(("FailedCreate", clause.to_owned())));
        let created = event("SuccessfulCreate", "11:59:20", "11:59:20", "Created pod: b-x2");
        let refused = |at| event("FailedCreate", "11:59:00", at, words);
        assert_eq!(no_pod_of_job(&[refused("11:59:09"), created.clone()]), None);
        assert!(
            no_pod_of_job(&[refused("11:59:40"), created]).is_some(),
            "the next attempt"
        );
    }

    #[test]
    fn a_claim_that_is_not_created_keeps_its_pod_from_being_created() {
        let words = "create Claim data-q-0 for Pod q-0 in StatefulSet q failed error: persistentvolumeclaims \
                     \"data-q-0\" is forbidden: exceeded quota: q";
        let events = [event("FailedCreate", "11:59:00", "11:59:09", words)];
        let (_, clause) = told(not_created(&events, "q-0", None, at("12:00:00"))).unwrap();
        assert!(
            clause.ends_with("\"data-q-0\" is forbidden: exceeded quota: q"),
            "{clause}"
        );
    }

    #[test]
    fn a_refusal_counts_neither_before_it_lasts_nor_after_the_pod_was_there() {
        let refused = || event("FailedCreate", "11:59:58", "11:59:59", QUOTA);
        assert_eq!(not_created(&[refused()], "q-0", None, at("12:00:00")), None);
        assert!(not_created(&[refused()], "q-0", None, at("12:00:01")).is_some());
        let made = event(
            "SuccessfulCreate",
            "12:00:20",
            "12:00:20",
            "create Pod q-0 in StatefulSet q successful",
        );
        assert_eq!(not_created(&[refused(), made], "q-0", None, at("12:01:00")), None);
        let whole = |since: &str| not_created(&[refused()], "q-0", Some(at(since)), at("12:01:00")).is_some();
        assert!(whole("12:00:03"), "the pod went, and was not created again");
        assert!(!whole("12:00:30"));
    }

    #[test]
    fn a_volume_is_told_with_its_cause_and_not_with_the_wait_for_it() {
        let cause = "MountVolume.SetUp failed for volume \"pvc-1\" : rpc error: code = Internal desc = no such disk";
        let wait = "Unable to attach or mount volumes: unmounted volumes=[data]: timed out waiting for the condition";
        let events = [
            event(
                "Scheduled",
                "11:58:00",
                "11:58:00",
                "Successfully assigned ns/q-0 to node-1",
            ),
            event("FailedMount", "11:58:10", "11:59:50", cause),
            event("FailedMount", "11:59:52", "11:59:52", wait),
        ];
        let (reason, clause) = told(not_set_up(&events, at("12:00:00"))).unwrap();
        assert_eq!(reason, "FailedMount");
        assert!(
            clause.starts_with("a volume cannot be mounted: MountVolume.SetUp failed"),
            "{clause}"
        );
        let (reason, clause) = told(not_set_up(&events[2..], at("12:00:00"))).unwrap();
        assert_eq!((reason, clause.contains("timed out")), ("FailedMount", true));
    }

    #[test]
    fn a_volume_that_another_node_holds_is_told_until_it_is_attached() {
        let held = event(
            "FailedAttachVolume",
            "11:58:10",
            "11:58:10",
            "Multi-Attach error for volume \"pvc-1\" Volume is already used by pod(s) q-0",
        );
        assert_eq!(
            told(not_set_up(std::slice::from_ref(&held), at("12:00:00"))).unwrap().0,
            "FailedAttachVolume"
        );
        let attached = event(
            "SuccessfulAttachVolume",
            "11:59:50",
            "11:59:50",
            "AttachVolume.Attach succeeded",
        );
        assert_eq!(not_set_up(&[attached, held], at("12:00:00")), None);
    }

    #[test]
    fn a_sandbox_that_cannot_be_created_is_told_without_its_id() {
        let words =
            |id: &str| format!("Failed to create pod sandbox: failed to setup network for sandbox \"{id}\": no");
        let told_of = |id: &str| {
            not_set_up(
                &[event("FailedCreatePodSandBox", "11:58:10", "11:59:50", &words(id))],
                at("12:00:00"),
            )
        };
        assert_eq!(told_of(&"a1".repeat(32)), told_of(&"b2".repeat(32)));
        assert_eq!(told_of("x").unwrap().reason.name(), "FailedCreatePodSandBox");
    }

    #[test]
    fn a_claim_without_volume_says_why() {
        let words = "storageclass.storage.k8s.io \"nosuch\" not found";
        let events = [
            event(
                "ExternalProvisioning",
                "11:59:50",
                "11:59:55",
                "Waiting for a volume to be created",
            ),
            event("ProvisioningFailed", "11:58:10", "11:59:50", words),
        ];
        let clause = format!("PVC data-q-0 cannot be provisioned: {words}");
        assert_eq!(
            told(not_provisioned(&events, "data-q-0", at("12:00:00"))),
            Some(("ProvisioningFailed", clause))
        );
        assert_eq!(not_provisioned(&events[..1], "data-q-0", at("12:00:00")), None);
    }

    #[test]
    fn events_of_both_kinds_of_writers_have_times_and_several_in_one_keep_their_words() {
        let newer: Event = serde_json::from_value(json!({
            "metadata": { "name": "e", "namespace": "ns" }, "involvedObject": {}, "reason": "FailedMount",
            "message": format!("{COMBINED}MountVolume.SetUp failed"), "firstTimestamp": null, "lastTimestamp": null,
            "eventTime": "2026-11-27T11:00:00.000000Z",
            "series": { "count": 2, "lastObservedTime": "2026-11-27T11:30:00.000000Z" },
        }))
        .unwrap();
        assert_eq!(
            (first(&newer), last(&newer)),
            (Some(at("11:00:00")), Some(at("11:30:00")))
        );
        let told = not_set_up(&[newer], at("12:00:00")).unwrap();
        assert_eq!(told.clause, "a volume cannot be mounted: MountVolume.SetUp failed");
    }

    #[test]
    fn an_image_is_told_by_events_before_the_pod_tells_it_and_in_the_same_words() {
        let of = |container: &str, reason: &str, at: &str, message: &str| {
            let mut event = event(reason, at, at, message);
            event.involved_object.field_path = Some(container.to_owned());
            event
        };
        let (etcd, agent) = ("spec.containers{etcd}", "spec.initContainers{agent}");
        // All in one second, as on a real node.
        let mut events = vec![
            of(agent, "Started", "11:59:50", "Container started"),
            of(etcd, "Pulling", "11:59:50", "Pulling image \"no/such:1\""),
            of(etcd, "Failed", "11:59:50", "Error: ErrImagePull"),
            of(
                etcd,
                "Failed",
                "11:59:50",
                "Failed to pull image \"no/such:1\": connection refused",
            ),
        ];
        let clause = "the image of container etcd cannot be pulled: connection refused".to_owned();
        assert_eq!(told(not_pulled(&events)), Some(("ImagePullBackOff", clause)));
        events.push(of(agent, "Started", "11:59:55", "Container started"));
        assert!(not_pulled(&events).is_some(), "another container has begun");
        events.push(of(etcd, "Pulled", "11:59:55", "Successfully pulled image"));
        assert_eq!(not_pulled(&events), None);
    }
}
