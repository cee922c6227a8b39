//! Tests of the migration state, from the birth record or, without one, from the published members.

use muster_api::crd::backup::restore::Bootstrap;
use muster_api::crd::migration::Migration;
use muster_api::crd::status::{MemberStatus, Role};

use super::*;

fn joining(url: &str) -> Case {
    let join = Migration {
        endpoints: vec![url.to_owned()],
        retire: true,
    };
    running("3.5.21").spec(|spec| {
        spec.bootstrap = Some(Bootstrap {
            join: Some(join),
            ..Bootstrap::default()
        });
    })
}

impl Case {
    fn joined(mut self, url: &str) -> Self {
        let data = self.observed.record.as_mut().unwrap().data.as_mut().unwrap();
        data.insert(key::JOINS.into(), url.into());
        self
    }

    fn without_record(mut self, member: &str) -> Self {
        self.observed.record = None;
        self.published.members = vec![MemberStatus {
            id: HexId(1),
            name: String::new(),
            peer_url: member.to_owned(),
            role: Role::Voter,
            started: true,
        }];
        self
    }
}

#[test]
fn the_members_of_a_cluster_that_was_joined_by_mistake_are_safe_from_another_spec() {
    let refused = |case: Case| matches!(case.validated(None), Err(Invalid::Joined(_)));
    assert!(!refused(joining("http://a:2379").joined("http://a:2379")));
    assert!(refused(joining("http://b:2379").joined("http://a:2379")));
    assert!(refused(running("3.5.21").joined("http://a:2379")));
    assert!(!refused(joining("http://b:2379")), "it has founded itself");
}

#[test]
fn without_a_record_the_members_tell_whether_the_move_is_over() {
    let moves = |member| {
        joining("http://a:2379")
            .without_record(member)
            .existing()
            .migration
            .in_progress
    };
    assert!(moves("http://a:2380"));
    assert!(!moves("http://db-0.db-peer.ns.svc:2380"));
}

#[test]
fn the_version_can_be_corrected_until_the_first_seat_has_joined() {
    let mut case = joining("http://a:2379").joined("http://a:2379");
    assert!(case.validated(Some("3.7.3")).is_err(), "a member has joined");
    let unclaimed = BirthRecord {
        joins: vec!["http://a:2379".to_owned()],
        ..BirthRecord::unclaimed("u", true)
    };
    case.observed.record = Some(record(&case.observed.cluster, &unclaimed));
    case.published = EtcdClusterStatus::default();
    assert_eq!(case.validated(Some("3.7.3")), Ok(v("3.7.3")));
}

#[test]
fn the_quota_may_rise_during_a_migration_but_not_fall() {
    let allows = |case: Case, bytes: u64| {
        let case = case.spec(|spec| {
            spec.etcd_options = vec![format!("--quota-backend-bytes={bytes}")];
        });
        case.validated(None) != Err(Invalid::QuotaLowered)
    };
    let migrating = || joining("http://a:2379").joined("http://a:2379");
    assert!(allows(migrating(), 8 << 30) && allows(running("3.5.21"), 1 << 30));
    assert!(!allows(migrating(), 1 << 30));
}
