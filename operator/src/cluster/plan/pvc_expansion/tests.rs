//! Tests of the order in which PVCs are expanded, and of the status messages.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::values::id::HexId;

use super::*;
use crate::cluster::build;
use crate::cluster::desired::tests::desired;
use crate::cluster::observe::PodView;

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;

fn at(second: i64) -> Option<Time> {
    Some(Time(Timestamp::from_second(second).unwrap()))
}

/// Three ready members whose StatefulSet creates PVCs of 1 GiB, and whose spec asks for `size`.
struct Case {
    cluster: DesiredCluster,
    observed: ObservedCluster,
    published: EtcdClusterStatus,
    size: SizePlan,
}

impl Case {
    fn new(size: &str) -> Self {
        let valid = |size: &str| {
            let mut spec = EtcdClusterSpec::of_size(3);
            spec.storage.size = Some(size.into());
            desired("db", &spec).unwrap()
        };
        let before = valid("1Gi");
        let mut set = build::stateful_set(&before, &SizePlan::steady(3), build::template(&before, "agent:1"));
        set.metadata.creation_timestamp = at(10);
        let pvc = |seat| PvcView {
            name: format!("data-db-{seat}"),
            seat,
            resource_version: Some("5".into()),
            created: at(11),
            labelled: true,
            bound: true,
            used_by: Some(HexId(7)),
            volume: Some(Box::new(volume(1.0, 1.0))),
            ..PvcView::default()
        };
        let pod = |seat| PodView {
            name: format!("db-{seat}"),
            seat,
            ready: true,
            ..PodView::default()
        };
        Self {
            cluster: valid(size),
            observed: ObservedCluster {
                set: Some(set),
                pods: (0..3).map(pod).collect(),
                pvcs: (0..3).map(pvc).collect(),
                ..ObservedCluster::alone(EtcdCluster::new("db", EtcdClusterSpec::of_size(3)))
            },
            published: EtcdClusterStatus {
                cluster_id: Some(HexId(7)),
                leader: Some("db-2".into()),
                ..EtcdClusterStatus::default()
            },
            size: SizePlan::steady(3),
        }
    }

    fn plan(&self) -> ExpansionPlan {
        plan(&self.cluster, &self.observed, &self.published, &self.size)
    }

    /// The PVC to expand, and the reason in the status.
    fn asks(&self) -> (Option<String>, Option<Reason>) {
        let plan = self.plan();
        (plan.ask.map(|ask| ask.pvc), plan.small.map(|small| small.reason))
    }

    fn volume(&mut self, seat: usize) -> &mut VolumeView {
        self.observed.pvcs[seat].volume.as_mut().unwrap()
    }
}

/// A volume with this capacity and this request, in GiB.
fn volume(has: f64, asked: f64) -> VolumeView {
    VolumeView {
        asked: asked * GIB,
        has: has * GIB,
        size: format!("{has}Gi"),
        ..VolumeView::default()
    }
}

#[test]
fn volumes_of_the_right_size_are_not_even_looked_at() {
    assert_eq!(Case::new("1Gi").plan(), ExpansionPlan::default());
    let mut case = Case::new("2Gi");
    for pvc in &mut case.observed.pvcs {
        pvc.noted_size = Some(2.0 * GIB);
    }
    assert_eq!(case.plan(), ExpansionPlan::default());
    // The template of a recreated StatefulSet says nothing about older PVCs.
    let mut case = Case::new("1Gi");
    case.observed.pvcs[1].created = at(9);
    assert!(case.plan().is_open);
}

#[test]
fn volumes_grow_one_after_the_other_and_the_leaders_last() {
    let mut case = Case::new("2Gi");
    for seat in [1, 0, 2] {
        let asked = (Some(format!("data-db-{seat}")), Some(Reason::VolumesGrowing));
        assert_eq!(case.asks(), asked);
        *case.volume(seat) = volume(1.0, 2.0);
        assert_eq!(case.asks(), (None, Some(Reason::VolumesGrowing)));
        *case.volume(seat) = volume(2.0, 2.0);
    }
    assert_eq!(case.asks(), (None, None));
    assert!(case.plan().is_open, "the sizes are to be noted");
}

#[test]
fn the_volume_of_a_member_that_is_down_grows_first_and_no_other() {
    let mut case = Case::new("2Gi");
    case.observed.pods[2].ready = false;
    *case.volume(0) = volume(1.0, 2.0);
    assert_eq!(case.asks().0.as_deref(), Some("data-db-2"));
    *case.volume(2) = volume(2.0, 2.0);
    *case.volume(0) = volume(2.0, 2.0);
    assert_eq!(case.asks(), (None, Some(Reason::VolumesGrowing)));
    assert!(
        case.plan()
            .small
            .unwrap()
            .message
            .contains("once all members are ready")
    );
}

#[test]
fn a_claim_that_the_cluster_has_not_used_is_never_asked_for_more() {
    for change in [
        (|pvc| pvc.used_by = None) as fn(&mut PvcView),
        |pvc| pvc.used_by = Some(HexId(8)),
        |pvc| pvc.labelled = false,
        |pvc| pvc.bound = false,
        |pvc| pvc.deleted = true,
        |pvc| pvc.seat = 3,
    ] {
        let mut case = Case::new("2Gi");
        case.observed.pvcs.iter_mut().for_each(change);
        assert_eq!(case.plan(), ExpansionPlan::default());
    }
}

#[test]
fn a_growth_that_fails_is_told_in_the_words_of_who_tried_and_stops_the_others() {
    let mut case = Case::new("2Gi");
    *case.volume(1) = VolumeView {
        failure: Some("no space in the pool.".into()),
        ..volume(1.0, 2.0)
    };
    assert_eq!(case.asks(), (None, Some(Reason::VolumeGrowthFailed)));
    let small = case.plan().small.unwrap();
    assert!(
        small.message.ends_with("no space in the pool. Kubernetes will retry."),
        "{}",
        small.message
    );
    // A smaller request may succeed.
    case.cluster.spec.pvc.as_mut().unwrap().size = "1.5Gi".into();
    assert_eq!(case.asks().0.as_deref(), Some("data-db-1"));
}

#[test]
fn a_file_system_that_waits_names_the_pod_to_restart() {
    let mut case = Case::new("2Gi");
    *case.volume(1) = VolumeView {
        file_system_is_small: true,
        ..volume(1.0, 2.0)
    };
    let message = case.plan().small.unwrap().message;
    assert!(message.contains("`kubectl delete pod db-1`"), "{message}");
}

#[test]
fn a_refusal_says_how_to_go_on_and_how_to_go_back() {
    let plan = Case::new("2Gi").plan();
    let (small, ask) = (plan.small.unwrap(), plan.ask.unwrap());
    let class = small.refused(&ask, "the storageclass that provisions the pvc must support resize");
    assert_eq!(class.reason, Reason::VolumeGrowthRefused);
    for words in ["data-db-1", "allowVolumeExpansion: true", "back to 1Gi."] {
        assert!(class.message.contains(words), "{}", class.message);
    }
    let quota = small.refused(&ask, "exceeded quota: storage");
    assert!(!quota.message.contains("allowVolumeExpansion"), "{}", quota.message);
}

#[test]
fn the_volumes_of_a_hibernating_cluster_grow_too_and_those_of_a_paused_one_do_not() {
    let mut case = Case::new("2Gi");
    case.cluster.spec.paused = true;
    assert_eq!(case.asks(), (None, Some(Reason::VolumesGrowing)));
    case.cluster.spec.paused = false;
    case.size = SizePlan::steady(0);
    case.observed.pods.clear();
    let member = |seat: u32| {
        let url = format!("http://db-{seat}.db-peer.ns.svc.cluster.local:2380");
        serde_json::json!({ "id": HexId(1), "name": format!("db-{seat}"), "peerURL": url, "role": "Voter", "started": true })
    };
    case.published.members = serde_json::from_value(serde_json::json!([member(0), member(1)])).unwrap();
    assert_eq!(case.asks().0.as_deref(), Some("data-db-1"));
}

#[test]
fn volumes_that_cannot_grow_into_the_wanted_ones_are_left_to_a_person() {
    for (size, class, outdated) in [
        ("2Gi", None, false),
        ("1024Mi", None, false),
        ("512Mi", None, true),
        ("1Gi", Some("fast"), true),
    ] {
        let mut case = Case::new(size);
        case.cluster.spec.pvc.as_mut().unwrap().class = class.map(str::to_owned);
        let told = crate::cluster::plan::other_volumes::outdated(&case.cluster, case.observed.set.as_ref().unwrap());
        assert_eq!(told.is_some(), outdated, "{size} {class:?}");
    }
}
