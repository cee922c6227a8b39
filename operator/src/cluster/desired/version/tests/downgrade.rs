//! Tests of downgrades to the previous minor version.

use super::*;

impl Case {
    /// Sets the version and the storage version that each seat reports.
    pub(super) fn say(mut self, says: [(&str, &str); 3]) -> Self {
        for (seat, (version, storage)) in self.published.seats.iter_mut().zip(says) {
            let text = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
            (seat.version, seat.storage_version, seat.phase) = (text(version), text(storage), SeatPhase::Voter);
        }
        self.published.members = voters(3);
        self
    }

    /// Gives these seats' pods the previous revision.
    pub(super) fn outdated(mut self, seats: &[usize]) -> Self {
        for seat in seats {
            self.observed.pods[*seat].revision = Some("r0".into());
        }
        self
    }

    fn plan(&self, version: &str) -> VersionPlan {
        let mut cluster = self.observed.cluster.clone();
        cluster.spec.version = Some(version.to_owned());
        self.existing().resolve(&cluster, None).unwrap().versions
    }

    fn asks_for(&self, version: &str) -> Option<String> {
        self.plan(version).asked.map(|version| version.to_string())
    }
}

#[test]
fn a_cluster_goes_back_by_one_minor_version_once_its_data_is_readable() {
    let (back, old) = ("3.6.16", Some("3.6".to_owned()));
    let case = running("3.7.3").say([("3.7.3", "3.7"); 3]);
    assert_eq!(case.validated(Some(back)), Ok(v("3.7.3")));
    let next = case.next_version(back).unwrap();
    assert!(
        next.contains("to 3.6.16 starts when etcd has downgraded the data"),
        "{next}"
    );
    assert_eq!(case.asks_for(back), old);
    assert_eq!(case.asks_for("3.7.3"), None);
    // A downgrade cannot skip a minor version.
    assert!(matches!(case.validated(Some("3.5.35")), Err(Invalid::Version(_))));

    let mut case = case.say([("3.7.3", "3.6"), ("3.7.3", "3.6"), ("3.7.3", "3.7")]);
    assert_eq!(case.validated(Some(back)), Ok(v("3.7.3")));
    case = case.say([("3.7.3", "3.6"); 3]);
    assert_eq!(case.validated(Some(back)), Ok(v(back)));
    // A seat that is waiting to join delays the downgrade.
    case.published.seats[2].phase = SeatPhase::Waiting;
    assert_eq!(case.asks_for(back), None);
    // Unless the rollout has begun.
    let mut case = running(back).say([("3.7.3", "3.6"); 3]);
    case.published.seats[2].phase = SeatPhase::Waiting;
    assert_eq!(case.asks_for(back), old);
}

#[test]
fn on_the_way_back_nobody_joins_or_is_replaced_too_early() {
    let back = "3.6.16";
    let ready = running(back).say([("3.7.3", "3.6"); 3]).outdated(&[0, 1, 2]);
    let way = ready.plan(back);
    assert!(way.holds_growth && !way.unreadable, "{way:?}");
    // The downgrade was cancelled in etcd, which upgrades its storage again.
    let way = ready.say([("3.7.3", "3.7"); 3]).plan(back);
    assert!(way.holds_growth && way.unreadable, "{way:?}");
    // A member of the earlier version prevents that.
    let first = running(back).outdated(&[0, 1]);
    let way = first
        .say([("3.7.3", "3.7"), ("3.7.3", "3.7"), ("3.6.16", "3.6")])
        .plan(back);
    assert!(!way.holds_growth && !way.unreadable, "{way:?}");
}

/// Each replaced pod would have to rejoin, which etcd refuses during a downgrade.
#[test]
fn members_that_lose_their_data_with_their_pods_go_back_only_from_an_upgrade_that_has_begun() {
    let ephemeral = |mut case: Case| {
        case.observed.cluster.spec.storage = serde_json::from_value(json!({ "ephemeral": {} })).unwrap();
        case
    };
    let case = ephemeral(running("3.7.3").say([("3.7.3", "3.6"); 3]));
    assert!(matches!(case.validated(Some("3.6.16")), Err(Invalid::Version(_))));
    let begun = running("3.7.3").say([("3.6.16", "3.6"), ("3.6.16", "3.6"), ("3.7.3", "3.7")]);
    let begun = ephemeral(begun.outdated(&[0, 1]));
    assert_eq!(begun.validated(Some("3.6.16")), Ok(v("3.6.16")));
}

#[test]
fn an_upgrade_that_hangs_can_be_taken_back() {
    // The pod that was replaced first does not start, and has never reported a version.
    let case = running("3.7.3").say([("3.6.16", "3.6"), ("3.6.16", "3.6"), ("", "")]);
    let stale = case.validated(Some("3.6.16"));
    assert_eq!(
        stale,
        Ok(v("3.7.3")),
        "the pods are new, and what is said is of those before"
    );
    let mut case = case.outdated(&[0, 1]);
    case.observed.pods[2].ready = false;
    assert_eq!(case.validated(Some("3.6.16")), Ok(v("3.6.16")));
    assert_eq!(case.asks_for("3.6.16"), None);
    // No member runs, but each volume records its storage version.
    let mut case = case.say([("", "3.6"); 3]);
    for pod in &mut case.observed.pods {
        pod.ready = false;
    }
    assert_eq!(case.validated(Some("3.6.16")), Ok(v("3.6.16")));
    let mut case = case.say([("", "3.6"), ("", "3.6"), ("", "")]);
    case.observed.pods.clear();
    assert_eq!(case.validated(Some("3.6.16")), Ok(v("3.7.3")));
}
