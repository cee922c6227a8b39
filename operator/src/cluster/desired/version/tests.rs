//! Tests of the data's version, with a StatefulSet and after its deletion.

use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::Resource;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec, Retention};
use muster_api::crd::status::{Quorum, SeatPhase, SeatStatus};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::workload::VERSION;
use muster_api::values::id::HexId;
use muster_api::values::version::DEFAULT;
use serde_json::json;

use super::*;
use crate::cluster::build::birth_record;
use crate::cluster::desired::existing::{ExistingData, running_version};
use crate::cluster::desired::tests::of_new;
use crate::cluster::plan::rollout::tests::voters;

mod downgrade;
mod migration;
mod options;
mod tags;

/// A cluster of three ready pods of `version`, whose agents report that version.
struct Case {
    observed: ObservedCluster,
    published: EtcdClusterStatus,
}

fn v(text: &str) -> Version {
    text.parse().unwrap()
}

fn record(cluster: &EtcdCluster, record: &BirthRecord) -> ConfigMap {
    let mut cluster = cluster.clone();
    cluster.spec.bootstrap = None;
    let valid = of_new(&cluster).unwrap();
    birth_record::build(&valid, record)
}

/// The entry of a seat whose member votes and runs this version.
fn voter(seat: u32, version: &str) -> SeatStatus {
    SeatStatus {
        name: format!("db-{seat}"),
        phase: SeatPhase::Voter,
        quorum: Quorum::Ok,
        voters: 3,
        version: Some(version.into()),
        log_version: Some("3.6".into()),
        ..SeatStatus::default()
    }
}

fn running(version: &str) -> Case {
    let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
    cluster.metadata.uid = Some("u".into());
    cluster.metadata.namespace = Some("ns".into());
    let image = format!("gcr.io/etcd-development/etcd:v{version}");
    let set = json!({
        "metadata": {
            "name": "db",
            "generation": 3,
            "annotations": { VERSION: version },
            "ownerReferences": [cluster.controller_owner_ref(&()).unwrap()],
        },
        "spec": {
            "replicas": 3,
            "selector": {},
            "template": { "spec": {
                "initContainers": [{ "name": "agent", "env": [
                    { "name": "MUSTER_ETCD_IMAGE", "value": image },
                    { "name": "MUSTER_ETCD_OPTIONS", "value": "[]" },
                ] }],
                "containers": [{ "name": "etcd", "image": image }],
            } },
        },
        "status": { "replicas": 3, "observedGeneration": 3, "updateRevision": "r1" },
    });
    let pods = (0..3).map(|seat| PodView {
        name: format!("db-{seat}"),
        seat,
        uid: "p".into(),
        ready: true,
        revision: Some("r1".into()),
        ..PodView::default()
    });
    let seats = (0..3).map(|seat| voter(seat, version));
    let formed = BirthRecord {
        version: Some(version.into()),
        ..BirthRecord::formed("u", HexId(7))
    };
    Case {
        published: EtcdClusterStatus {
            cluster_id: Some(HexId(7)),
            version: Some(version.into()),
            seats: seats.collect(),
            ..EtcdClusterStatus::default()
        },
        observed: ObservedCluster {
            obstacles: Default::default(),
            set: Some(serde_json::from_value(set).unwrap()),
            record: Some(record(&cluster, &formed)),
            pods: pods.collect(),
            pvcs: Vec::new(),
            revision: None,
            cluster,
            legacy_selector: false,
        },
    }
}

impl Case {
    /// The EtcdCluster was deleted and recreated, and only the birth record is left.
    fn made_again(mut self) -> Self {
        self.published = EtcdClusterStatus::default();
        self.observed.set = None;
        self.observed.pods.clear();
        self
    }

    fn reports(mut self, seat: usize, version: Option<&str>) -> Self {
        self.published.seats[seat].version = version.map(str::to_owned);
        self
    }

    fn records(mut self, version: Option<&str>) -> Self {
        let data = self.observed.record.as_mut().unwrap().data.as_mut().unwrap();
        data.remove(key::VERSION);
        data.extend(version.map(|version| (key::VERSION.to_owned(), version.to_owned())));
        self
    }

    fn spec(mut self, change: impl FnOnce(&mut EtcdClusterSpec)) -> Self {
        change(&mut self.observed.cluster.spec);
        self
    }

    fn existing(&self) -> ExistingData {
        ExistingData::of(&self.observed, &self.published)
    }

    fn validated(&self, version: Option<&str>) -> Result<Version, Invalid> {
        let mut cluster = self.observed.cluster.clone();
        cluster.spec.version = version.map(str::to_owned);
        self.existing().resolve(&cluster, None).map(|valid| valid.spec.version)
    }

    fn next_version(&self, version: &str) -> Option<String> {
        let mut cluster = self.observed.cluster.clone();
        cluster.spec.version = Some(version.to_owned());
        self.existing().resolve(&cluster, None).unwrap().versions.next
    }

    fn noted(&self) -> Option<Version> {
        self.existing().version.to_record(v(DEFAULT))
    }
}

#[test]
fn a_cluster_made_again_without_a_version_keeps_the_one_that_wrote_its_data() {
    assert_eq!(running("3.5.21").made_again().validated(None), Ok(v("3.5.21")));
    let mut orphaned = running("3.5.21");
    orphaned.observed.set = None;
    assert_eq!(orphaned.validated(None), Ok(v("3.5.21")));
}

#[test]
fn the_version_of_the_members_is_the_lowest_that_one_of_them_runs() {
    let of = |case: Case| running_version(&case.observed, &case.published);
    assert_eq!(of(running("3.5.21").reports(2, Some("3.5.35"))), Some(v("3.5.21")));
    let mut last = running("3.5.35").reports(2, None);
    last.observed.pods[2].ready = false;
    assert_eq!(of(last), Some(v("3.5.35")));
    assert_eq!(
        of(running("3.5.21").made_again()),
        Some(v("3.5.21")),
        "that of the data"
    );
    let mut new = running("3.5.21").made_again();
    new.observed.record = None;
    assert_eq!(of(new), None);
}

#[test]
fn a_cluster_made_again_takes_no_step_that_a_running_one_may_not_take() {
    for (written, wanted) in [("3.5.21", "3.6.16"), ("3.6.16", "3.5.35")] {
        let runs = running(written).validated(Some(wanted));
        assert!(runs.is_err() || runs == Ok(v(written)), "{written} to {wanted}");
        let refused = running(written).made_again().validated(Some(wanted)).unwrap_err();
        let sentence = refused.to_string();
        for part in ["spec.version", written, wanted] {
            assert!(sentence.contains(part), "{sentence}");
        }
    }
    assert_eq!(
        running("3.5.35").made_again().validated(Some("3.6.16")),
        Ok(v("3.6.16"))
    );
}

#[test]
fn a_new_cluster_has_the_default_of_this_release_and_may_have_any_version() {
    let mut new = running("3.5.21").made_again();
    for unfounded in [None, Some(BirthRecord::unclaimed("u", true))] {
        new.observed.record = unfounded.map(|unfounded| record(&new.observed.cluster, &unfounded));
        assert_eq!(new.validated(None), Ok(v(DEFAULT)));
        assert_eq!(new.validated(Some("3.5.21")), Ok(v("3.5.21")));
        assert_eq!(new.existing().version.to_record(v("3.5.21")), Some(v("3.5.21")));
    }
}

#[test]
fn the_version_of_a_cluster_that_a_person_gave_up_binds_nobody() {
    let given_up = BirthRecord {
        version: Some("3.6.16".into()),
        abandoned: Some(HexId(7)),
        ..BirthRecord::formed("u", HexId(7))
    };
    let mut case = running("3.6.16").made_again();
    case.observed.record = Some(record(&case.observed.cluster, &given_up));
    assert_eq!(case.validated(Some("3.5.21")), Ok(v("3.5.21")));
    assert_eq!(case.existing().version.to_record(v("3.5.21")), Some(v("3.5.21")));
}

#[test]
fn the_record_of_an_earlier_cluster_that_is_still_going_binds_nobody() {
    let mut case = running("3.6.16").made_again();
    let mut before = case.observed.cluster.clone();
    before.metadata.uid = Some("0".into());
    before.spec.storage.when_deleted = Some(Retention::Delete);
    let formed = BirthRecord {
        version: Some("3.6.16".into()),
        ..BirthRecord::formed("0", HexId(7))
    };
    case.observed.record = Some(record(&before, &formed));
    assert_eq!(case.validated(Some("3.5.21")), Ok(v("3.5.21")));
}

#[test]
fn a_new_release_changes_the_version_of_no_cluster_that_runs() {
    assert_eq!(running("3.5.35").validated(None), Ok(v("3.5.35")));
}

#[test]
fn a_version_that_only_some_pods_run_has_not_taken_the_data_over() {
    let case = running("3.5.30").reports(0, Some("3.5.21"));
    let case = case.records(Some("3.5.21"));
    assert_eq!(case.noted(), None);
    // The next upgrade waits for the present one, which continues.
    assert_eq!(case.validated(Some("3.6.16")), Ok(v("3.5.30")));
    let next = case.next_version("3.6.16").unwrap();
    assert!(next.contains("to 3.6.16 starts when all members run 3.5.30"), "{next}");
    assert_eq!(case.validated(Some("3.5.30")), Ok(v("3.5.30")));
    let mut mixed = running("3.6.16").reports(0, Some("3.5.35")).outdated(&[0]);
    mixed.published.members = voters(3);
    assert_eq!(
        mixed.validated(Some("3.5.35")),
        Ok(v("3.5.35")),
        "a member keeps the data as it was"
    );
    let done = running("3.5.30").records(Some("3.5.21"));
    assert_eq!(done.noted(), Some(v("3.5.30")));
    assert_eq!(done.validated(Some("3.6.16")), Ok(v("3.6.16")));
}

#[test]
fn etcd_3_7_waits_until_no_log_has_entries_of_3_5() {
    let to = Some("3.7.3");
    assert_eq!(running("3.6.16").validated(to), Ok(v("3.7.3")));
    for log_version in [Some("3.5"), None] {
        let mut case = running("3.6.16");
        case.published.seats[1].log_version = log_version.map(str::to_owned);
        assert_eq!(case.validated(to), Ok(v("3.6.16")));
        let next = case.next_version("3.7.3").unwrap();
        assert!(next.contains("the agents of db-1"), "{next}");
        assert_eq!(case.validated(Some("3.6.20")), Ok(v("3.6.20")));
    }
    // A pod that is not scheduled, or refuses its volume, has no log.
    let mut case = running("3.6.16");
    case.published.seats[2].log_version = None;
    case.published.members = voters(2);
    assert_eq!(case.validated(to), Ok(v("3.7.3")));
    // No agent is running that could report the logs.
    assert!(matches!(
        running("3.6.16").made_again().validated(to),
        Err(Invalid::OldLogs(..))
    ));
    assert_eq!(running("3.7.1").made_again().validated(to), Ok(v("3.7.3")));
}

#[test]
fn a_minor_upgrade_that_waits_for_its_backup_holds_up_nothing_else() {
    let case = running("3.6.16");
    let waiting = |version: &str| {
        let mut cluster = case.observed.cluster.clone();
        cluster.spec.version = Some(version.into());
        case.existing()
            .resolve(&cluster, Some("a backup is complete"))
            .map(|valid| (valid.spec.version, valid.versions.next))
    };
    let told = "The change to 3.7.3 starts when a backup is complete.";
    assert_eq!(waiting("3.7.3"), Ok((v("3.6.16"), Some(told.into()))));
    assert_eq!(waiting("3.6.20"), Ok((v("3.6.20"), None)));
    let is_upgrade = |case: &Case, version| case.existing().version.is_minor_upgrade(v(version));
    assert!(is_upgrade(&case, "3.7.3") && !is_upgrade(&case, "3.6.20") && !is_upgrade(&case, "3.5.35"));
    assert!(!is_upgrade(&running("3.7.3"), "3.7.3"), "the pods have begun to change");
}

#[test]
fn nothing_is_noted_while_a_pod_is_not_ready_but_for_the_first_time() {
    let mut case = running("3.5.30").records(Some("3.5.21"));
    case.observed.pods[1].ready = false;
    assert_eq!(case.noted(), None);
    assert_eq!(case.records(None).noted(), Some(v("3.5.30")));
}

#[test]
fn without_reports_the_template_of_a_pod_says_what_it_runs() {
    let silent = |case: Case| case.reports(0, None).reports(1, None).reports(2, None);
    let mut case = silent(running("3.5.30")).records(Some("3.5.21"));
    assert_eq!(case.noted(), Some(v("3.5.30")));
    case.observed.pods[2].revision = Some("r0".into());
    assert_eq!(case.noted(), None);
}

#[test]
fn an_image_of_another_version_is_told_and_can_be_corrected() {
    let run = |case: Case, version| {
        let case = case.spec(|spec| spec.image = Some("mirror/etcd:new".into()));
        (0..3).fold(case, |case, seat| case.reports(seat, Some(version)))
    };
    let mut case = run(running("3.5.21"), "3.6.16");
    let sentence = mismatch(&case.observed, &case.published).unwrap();
    for part in ["spec.version", "3.5.21", "3.6.16", "db-0, db-1, db-2"] {
        assert!(sentence.contains(part), "{sentence}");
    }
    assert_eq!(case.noted(), Some(v("3.6.16")));
    // When the image changes, `spec.version` has to be correct.
    assert!(case.validated(Some("3.5.21")).is_err());
    assert_eq!(case.validated(Some("3.6.16")), Ok(v("3.6.16")));
    // The image stays the same.
    let set = case.observed.set.as_mut().unwrap().spec.as_mut().unwrap();
    set.template.spec.as_mut().unwrap().containers[0].image = Some("mirror/etcd:new".into());
    assert_eq!(case.validated(Some("3.5.21")), Ok(v("3.5.21")));
    assert_eq!(
        mismatch(&running("3.5.21").observed, &running("3.5.21").published),
        None
    );
}

#[test]
fn an_image_with_a_version_in_its_tag_is_held_to_the_rules_for_upgrades() {
    let with = |image: &str| running("3.5.30").spec(|spec| spec.image = Some(image.into()));
    let refused = with("mirror/etcd:v3.6.16").validated(None).unwrap_err().to_string();
    assert!(refused.contains("set spec.version to 3.6.16"), "{refused}");
    assert_eq!(with("mirror/etcd:v3.6.16").validated(Some("3.6.16")), Ok(v("3.6.16")));
    assert_eq!(with("mirror/etcd:v3.5.30").validated(None), Ok(v("3.5.30")));
    // A tag that is no etcd version is ignored, and a mismatch of an image that is already in use is only reported.
    assert_eq!(with("mirror/etcd:2026.1.15").validated(None), Ok(v("3.5.30")));
    let mut runs = with("mirror/etcd:v3.6.16");
    let set = runs.observed.set.as_mut().unwrap().spec.as_mut().unwrap();
    set.template.spec.as_mut().unwrap().containers[0].image = Some("mirror/etcd:v3.6.16".into());
    assert_eq!(runs.validated(None), Ok(v("3.5.30")));
}

#[test]
fn a_pod_that_waits_for_its_replacement_is_no_mismatch() {
    let mut case = running("3.5.30").reports(0, Some("3.5.21"));
    case.observed.pods[0].revision = Some("r0".into());
    assert_eq!(mismatch(&case.observed, &case.published), None);
    case.observed.pods[0].revision = Some("r1".into());
    assert!(mismatch(&case.observed, &case.published).is_some());
}

#[test]
fn a_record_of_an_earlier_release_is_helped_out_by_the_status() {
    let mut case = running("3.5.21").records(None);
    case.observed.set = None;
    case.observed.pods.clear();
    assert_eq!(case.validated(None), Ok(v("3.5.21")));
    assert_eq!(case.noted(), Some(v("3.5.21")));
    case.published.seats.clear();
    assert!(case.validated(Some("3.6.16")).is_err());
}

#[test]
fn a_version_in_the_record_that_cannot_be_read_is_refused_where_it_counts() {
    let refused = running("3.5.21").made_again().records(Some("old")).validated(None);
    let sentence = refused.unwrap_err().to_string();
    assert!(
        sentence.contains("db-birth") && sentence.contains(r#""old""#),
        "{sentence}"
    );
    let case = running("3.5.21").records(Some("old"));
    assert_eq!(case.validated(None), Ok(v("3.5.21")));
    assert_eq!(case.noted(), Some(v("3.5.21")));
}

#[test]
fn the_stateful_set_of_somebody_else_says_nothing() {
    let mut case = running("3.6.16").records(Some("3.5.21"));
    case.observed.set.as_mut().unwrap().metadata.owner_references = Some(vec![OwnerReference::default()]);
    assert_eq!(case.validated(None), Ok(v("3.5.21")));
}

#[test]
fn a_stateful_set_that_is_taken_over_has_the_version_of_its_images_tag() {
    let mut plain = running("3.5.21").records(None);
    plain.published = EtcdClusterStatus::default();
    let set = plain.observed.set.as_mut().unwrap();
    set.metadata.owner_references = None;
    set.metadata.annotations = None;
    set.metadata.labels = Some([("etcd.etcd.io/cluster".to_owned(), "db".to_owned())].into());
    assert_eq!(plain.validated(None), Ok(v("3.5.21")));
    assert_eq!(plain.noted(), Some(v("3.5.21")));
    assert!(plain.validated(Some("3.6.16")).is_err());

    let set = plain.observed.set.as_mut().unwrap().spec.as_mut().unwrap();
    set.template.spec.as_mut().unwrap().containers[0].image = Some("mirror:5000/etcd".into());
    let sentence = plain.validated(None).unwrap_err().to_string();
    assert!(
        sentence.contains("kubectl annotate statefulset db etcd.etcd.io/version="),
        "{sentence}"
    );
    let annotations = [(VERSION.to_owned(), "3.5.21".to_owned())];
    plain.observed.set.as_mut().unwrap().metadata.annotations = Some(annotations.into());
    assert_eq!(plain.validated(None), Ok(v("3.5.21")));
}
