//! Tests of which pod is evicted next, and when.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::gate::{Facts, Holders, Permits, PodFacts};
use muster_api::protocol::birth::{BirthRecord, Claim, Formed, Founding};
use muster_api::protocol::names::Names;
use muster_api::protocol::transport::PeerListener;
use muster_api::values::id::HexId;

use super::*;

fn pods(revisions: &[&str]) -> Vec<PodView> {
    let pod = |(seat, revision): (usize, &&str)| PodView {
        name: format!("db-{seat}"),
        seat: seat as u32,
        uid: format!("uid-{seat}"),
        ready: true,
        terminating: false,
        revision: Some(revision.to_string()),
        ..PodView::default()
    };
    revisions.iter().enumerate().map(pod).collect()
}

/// Makes a pod unready since long ago.
fn down(pod: &mut PodView) {
    (pod.ready, pod.unready_since) = (false, Some(Timestamp::UNIX_EPOCH));
}

/// The members of `n` seats, all of them voters.
pub(crate) fn voters(n: u64) -> Vec<MemberStatus> {
    let voter = |id| MemberStatus {
        id: HexId(id),
        name: format!("db-{id}"),
        peer_url: Names::new("db").peer_url(PeerListener::Plain, id as u32, "ns", "cluster.local"),
        role: Role::Voter,
        started: true,
    };
    (0..n).map(voter).collect()
}

/// The copies of a cluster with ephemeral storage, whose ready pods have a leader.
fn ephemeral(pods: &[PodView], members: &[MemberStatus], holders: Holders) -> Copies {
    let facts = |pod: &PodView| PodFacts {
        uid: pod.uid.clone(),
        scheduled: true,
        ready: pod.ready,
        terminating: pod.terminating,
        has_leader: pod.ready,
        sound: None,
    };
    Copies::new(&Facts {
        names: &Names::new("db"),
        status: &EtcdClusterStatus {
            members: members.to_vec(),
            ..EtcdClusterStatus::default()
        },
        ephemeral: true,
        replicas: pods.len() as u32,
        holders,
        superseded: false,
        pods: pods.iter().map(|pod| (pod.seat, facts(pod))).collect(),
        pvcs: Default::default(),
    })
}

/// The permits to end a pod that has no data.
pub(crate) fn permits(pod: &PodView) -> Permits {
    let copies = ephemeral(std::slice::from_ref(pod), &[], Holders::None);
    copies.permit(Act::EndPod(pod.seat)).unwrap()
}

fn rollout<'a>(pods: &'a [PodView], members: &'a [MemberStatus]) -> RolloutInput<'a> {
    RolloutInput {
        generation: Some(1),
        revision: Some("new"),
        pods,
        failing: BTreeSet::new(),
        hung: BTreeSet::new(),
        lost: BTreeSet::new(),
        memberless: BTreeSet::new(),
        await_image: BTreeSet::new(),
        serves: true,
        now: Timestamp::UNIX_EPOCH + TIME_TO_COME_BACK,
        wanted: 3,
        members,
        leader: Some("db-2"),
        old_members: 0,
        copies: ephemeral(pods, members, Holders::None),
        namespace: None,
        without_certificates: false,
        unreadable: false,
        yields: false,
        old_members_live: 0,
    }
}

fn next(rollout: &RolloutInput<'_>) -> Option<u32> {
    rollout.next().map(|(pod, _)| pod.seat)
}

#[test]
fn pods_of_the_wanted_template_are_left_alone() {
    assert_eq!(next(&rollout(&pods(&["new", "new", "new"]), &voters(3))), None);
}

#[test]
fn the_leader_is_replaced_last() {
    let members = voters(3);
    assert_eq!(next(&rollout(&pods(&["old", "old", "old"]), &members)), Some(1));
    assert_eq!(next(&rollout(&pods(&["old", "new", "old"]), &members)), Some(0));
    assert_eq!(next(&rollout(&pods(&["new", "new", "old"]), &members)), Some(2));
}

#[test]
fn nothing_is_replaced_while_another_pod_is_down() {
    let members = voters(3);
    for change in [
        |pod: &mut PodView| pod.ready = false,
        |pod: &mut PodView| pod.terminating = true,
    ] {
        let mut pods = pods(&["old", "old", "new"]);
        change(&mut pods[2]);
        assert_eq!(next(&rollout(&pods, &members)), None);
    }
    assert_eq!(next(&rollout(&pods(&["old", "old"]), &members)), None);
}

#[test]
fn nothing_is_replaced_while_the_disk_of_a_ready_pod_hangs() {
    let pods = pods(&["old", "old", "new"]);
    let members = voters(3);
    let mut rollout = rollout(&pods, &members);
    assert_eq!(next(&rollout), Some(1));
    rollout.hung.insert(2);
    assert_eq!(next(&rollout), None);
}

#[test]
fn a_member_that_works_keeps_its_pod_while_a_new_one_could_not_read_its_data() {
    let (mut pods, members) = (pods(&["old", "old", "old"]), voters(3));
    for replaced in [None, Some(0)] {
        if replaced.is_some() {
            down(&mut pods[0]);
        }
        let unreadable = RolloutInput {
            unreadable: true,
            ..rollout(&pods, &members)
        };
        assert_eq!(next(&unreadable), replaced);
    }
}

#[test]
fn nothing_is_replaced_while_membership_is_not_what_is_wanted() {
    let pods = pods(&["old", "old", "old"]);
    let mut learner = voters(3);
    learner[2].role = Role::Learner;
    let mut unstarted = voters(3);
    unstarted[2].started = false;
    for members in [voters(2), voters(4), learner, unstarted, Vec::new()] {
        assert_eq!(next(&rollout(&pods, &members)), None, "{members:?}");
    }
}

#[test]
fn a_promotion_that_rejected_agents_cannot_publish_does_not_hold_their_restart() {
    let (mut pods, mut members) = (pods(&["old"; 3]), voters(3));
    (pods[2].stale_token, members[0].role) = (true, Role::Learner);
    assert_eq!(next(&rollout(&pods, &members)), Some(1));
    assert_eq!(next(&rollout(&pods, &voters(4))), None);
    pods[0].ready = false;
    assert_eq!(next(&rollout(&pods, &members)), None);
}

#[test]
fn a_pod_that_serves_is_not_given_up_for_one_that_could_not_start() {
    let (mut pods, members) = (pods(&["old", "old", "old"]), voters(3));
    let next_without = |pods: &[PodView]| {
        next(&RolloutInput {
            without_certificates: true,
            ..rollout(pods, &members)
        })
    };
    assert_eq!(next_without(&pods), None);
    down(&mut pods[0]);
    assert_eq!(next_without(&pods), None);
}

#[test]
fn a_broken_pod_of_the_old_template_is_replaced_first() {
    let mut pods = pods(&["old", "old", "new"]);
    down(&mut pods[0]);
    assert_eq!(next(&rollout(&pods, &voters(3))), Some(0));
}

#[test]
fn a_pod_that_was_ready_a_moment_ago_has_its_time_unless_something_keeps_it_from_running() {
    let (mut pods, members) = (pods(&["old", "old", "old"]), voters(3));
    down(&mut pods[0]);
    let mut soon = rollout(&pods, &members);
    soon.now -= SignedDuration::from_secs(1);
    assert_eq!(next(&soon), None);
    soon.failing = [0].into();
    assert_eq!(next(&soon), Some(0));
}

#[test]
fn no_pod_is_given_up_for_a_template_whose_own_pods_do_not_run() {
    let (mut pods, members) = (pods(&["old", "old", "new"]), voters(3));
    down(&mut pods[1]);
    down(&mut pods[2]);
    for serves in [true, false] {
        let bad = RolloutInput {
            serves,
            failing: [2].into(),
            ..rollout(&pods, &members)
        };
        assert_eq!(next(&bad), None);
    }
    // The same if the new pod could not be created.
    let refused = RolloutInput {
        serves: false,
        failing: [2].into(),
        ..rollout(&pods[..2], &members)
    };
    assert_eq!(next(&refused), None);
    // But the new template may fix an old pod that fails too.
    let both = RolloutInput {
        failing: [1, 2].into(),
        ..refused
    };
    assert_eq!(next(&both), Some(1));
}

#[test]
fn a_seat_without_a_member_gets_the_corrected_template_at_once() {
    let (mut pods, members) = (pods(&["new", "old", "old"]), voters(1));
    for pod in &mut pods[1..] {
        (pod.ready, pod.unready_since) = (false, Some(Timestamp::UNIX_EPOCH));
    }
    let soon = RolloutInput {
        now: Timestamp::UNIX_EPOCH,
        ..rollout(&pods, &members)
    };
    assert_eq!(next(&soon), None);
    let memberless = RolloutInput {
        memberless: [1, 2].into(),
        ..soon
    };
    assert_eq!(next(&memberless), Some(2));
}

/// Kubernetes may mark several healthy pods as unready. But without a quorum, no replacement can become ready until the
/// others are replaced too.
#[test]
fn while_the_cluster_serves_each_pod_has_to_come_back_before_the_next_one_goes() {
    let members = voters(3);
    for change in [
        |pod: &mut PodView| pod.ready = false,
        |pod: &mut PodView| pod.terminating = true,
    ] {
        let mut pods = pods(&["old", "old", "new"]);
        down(&mut pods[1]);
        change(&mut pods[2]);
        let next_if = |pods: &[PodView], serves| {
            next(&RolloutInput {
                serves,
                ..rollout(pods, &members)
            })
        };
        assert_eq!((next_if(&pods, true), next_if(&pods, false)), (None, Some(1)));
        // Or its pod has yet to be created.
        assert_eq!((next_if(&pods[..2], true), next_if(&pods[..2], false)), (None, Some(1)));
    }
}

#[test]
fn a_pod_that_is_not_wanted_and_does_not_end_holds_nothing_up() {
    let mut pods = pods(&["old", "new", "new", "new"]);
    (pods[3].ready, pods[3].terminating) = (false, true);
    assert_eq!(next(&rollout(&pods, &voters(3))), Some(0));
}

#[test]
fn a_broken_pod_keeps_its_ephemeral_data_unless_a_quorum_of_others_serves() {
    let (mut pods, members) = (pods(&["old", "old", "new"]), voters(3));
    let next_with = |pods: &[PodView], holders| {
        next(&RolloutInput {
            copies: ephemeral(pods, &members, holders),
            ..rollout(pods, &members)
        })
    };
    down(&mut pods[0]);
    assert_eq!(next_with(&pods, Holders::Any), Some(0));
    down(&mut pods[1]);
    assert_eq!(next_with(&pods, Holders::Any), None);
    assert_eq!(next_with(&pods, Holders::None), Some(1));
    assert_eq!(next_with(&pods, Holders::Founder(1)), Some(0));
}

/// Invalid etcd options with ephemeral storage: the seat that is replaced first never serves.
#[test]
fn a_broken_pod_whose_etcd_never_started_gets_the_corrected_template() {
    let mut pods = pods(&["new", "old"]);
    down(&mut pods[1]);
    let next_with = |members: &[MemberStatus]| {
        next(&RolloutInput {
            wanted: 2,
            copies: ephemeral(&pods, members, Holders::Any),
            ..rollout(&pods, members)
        })
    };
    let mut joins = voters(2);
    (joins[1].role, joins[1].started, joins[1].name) = (Role::Learner, false, String::new());
    assert_eq!(next_with(&joins), Some(1));
    assert_eq!(next_with(&voters(1)), Some(1));
    assert_eq!(next_with(&voters(2)), None);
    joins[1].name = "db-1".into();
    assert_eq!(next_with(&joins), None, "it may vote by now");
    assert_eq!(next_with(&[]), None, "nothing is known");
}

/// The seats that can have data, by the phase of the birth record and the founder's reason.
fn holders(phase: Founding, reason: &str) -> Holders {
    let record = BirthRecord {
        phase,
        ..BirthRecord::unclaimed("", true)
    };
    let record = ConfigMap {
        data: Some(record.to_data()),
        ..ConfigMap::default()
    };
    let seat = serde_json::json!({ "name": "db-0", "phase": "Waiting", "reason": reason });
    let published = EtcdClusterStatus {
        seats: vec![serde_json::from_value(seat).unwrap()],
        ..EtcdClusterStatus::default()
    };
    copies::holders(&Names::new("db"), Some(&record), &published)
}

#[test]
fn a_cluster_that_was_only_claimed_has_data_in_its_founder_at_most() {
    let claim = Claim {
        token: "t".into(),
        seat: 0,
        volume: Some("v".into()),
        cluster_id: HexId(7),
    };
    let claimed = || Founding::Claimed(claim.clone());
    let formed = Founding::Formed(Formed {
        cluster_id: HexId(7),
        claim: Some(claim.clone()),
    });
    let fails = "EtcdDoesNotStart";
    assert_eq!(holders(Founding::Unclaimed, ""), Holders::None);
    assert_eq!(holders(claimed(), "EtcdStarting"), Holders::Founder(0));
    assert_eq!(holders(claimed(), fails), Holders::None);
    assert_eq!(holders(formed, fails), Holders::Any);
}

#[test]
fn nothing_is_replaced_before_the_wanted_revision_is_known() {
    let pods = pods(&["old", "old", "old"]);
    let members = voters(3);
    assert_eq!(
        next(&RolloutInput {
            revision: None,
            ..rollout(&pods, &members)
        }),
        None
    );
}

#[test]
fn pods_that_are_not_wanted_are_not_replaced() {
    let pods = pods(&["new", "new", "new", "old"]);
    assert_eq!(next(&rollout(&pods, &voters(3))), None);
}

fn size_plan(step: SizeStep) -> SizePlan {
    SizePlan {
        step,
        adopt: None,
        size: 3,
        replicas: 3,
        shrink: None,
        why: String::new(),
    }
}

#[test]
fn nothing_is_evicted_while_the_size_changes() {
    let (mut pods, members) = (pods(&["old", "old", "old"]), voters(3));
    let evicted = |pods: &[PodView], step| {
        let plan = plan(&rollout(pods, &members), &size_plan(step));
        plan.evict.map(|(pod, _)| pod.seat)
    };
    assert_eq!(evicted(&pods, SizeStep::Keep), Some(1));
    assert_eq!(evicted(&pods, SizeStep::Grow), None);
    assert_eq!(evicted(&pods, SizeStep::AwaitMembers), None);
    // The scale-down waits for this pod.
    down(&mut pods[2]);
    assert_eq!(evicted(&pods, SizeStep::AwaitReady), Some(2));
}

#[test]
fn no_pod_is_outdated_before_kubernetes_has_seen_a_change_of_the_spec() {
    let (pods, members) = (pods(&["old", "old", "new"]), voters(3));
    let plan = plan(&rollout(&pods, &members), &size_plan(SizeStep::Keep));
    let mut applied = StatefulSet::default();
    applied.metadata.generation = Some(1);
    assert_eq!(plan.outdated(&applied), 2);
    applied.metadata.generation = Some(2);
    assert_eq!(plan.outdated(&applied), 0);
}

#[test]
fn pods_that_were_read_before_the_template_was_written_say_nothing() {
    let set = |generation: i64, seen: i64| -> StatefulSet {
        let set = serde_json::json!({
            "metadata": { "generation": generation },
            "status": { "replicas": 3, "observedGeneration": seen },
        });
        serde_json::from_value(set).unwrap()
    };
    let read = |generation| RolloutPlan {
        generation,
        ..RolloutPlan::default()
    };
    assert!(!read(Some(2)).is_unseen(&set(2, 2)));
    assert!(read(Some(2)).is_unseen(&set(3, 2)));
    assert!(
        read(Some(2)).is_unseen(&set(3, 3)),
        "Kubernetes was quicker than the answer"
    );
    assert!(!read(None).is_unseen(&set(1, 1)), "a new one");
}

#[test]
fn a_pod_with_ephemeral_data_is_evicted_only_if_the_others_are_a_quorum() {
    for (size, data, evicts) in [
        (1, Holders::Any, false),
        (2, Holders::Any, false),
        (3, Holders::Any, true),
        (1, Holders::None, true),
    ] {
        let (pods, members) = (pods(&["old"; 3][..size]), voters(size as u64));
        let input = RolloutInput {
            wanted: size as u32,
            copies: ephemeral(&pods, &members, data),
            ..rollout(&pods, &members)
        };
        let plan = plan(&input, &size_plan(SizeStep::Keep));
        assert_eq!((plan.evict.is_some(), plan.hold.is_none()), (evicts, evicts), "{size}");
    }
}

#[test]
fn during_a_migration_no_pod_is_evicted_while_an_old_member_is_down() {
    let (pods, members) = (pods(&["old"; 3]), voters(6));
    let with_live = |old_members_live| {
        next(&RolloutInput {
            old_members: 3,
            old_members_live,
            ..rollout(&pods, &members)
        })
    };
    assert_eq!([with_live(3), with_live(2)], [Some(1), None]);
}

#[test]
fn a_survivor_without_etcdutl_gets_the_new_image_at_once_unless_its_data_would_be_lost() {
    let (mut pods, members) = (pods(&["old"; 3]), voters(3));
    pods.iter_mut().for_each(down);
    let without_quorum = |await_image: &[u32], data| {
        next(&RolloutInput {
            serves: false,
            now: Timestamp::UNIX_EPOCH,
            await_image: await_image.iter().copied().collect(),
            copies: ephemeral(&pods, &members, data),
            ..rollout(&pods, &members)
        })
    };
    assert_eq!(without_quorum(&[], Holders::None), None);
    assert_eq!(without_quorum(&[0], Holders::None), Some(0));
    assert_eq!(without_quorum(&[0], Holders::Any), None);
}
