//! The view of a seat: its pod, its agent's report and its member's status.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use muster_api::crd::seat_messages::{self, CUT_OFF};
use muster_api::crd::status::{MemberStatus, Quorum, Role, SeatPhase, SeatStatus};
use muster_api::crd::zones::SharedZone;
use muster_api::{HexId, Names, Reason};
use serde::Serialize;

use crate::etcd::EndpointStatus;
use crate::objects::{ClusterObject, PodsBySeat, is_ready, state};

/// The reasons of a seat whose disk hangs or fails.
const DISK_FAULTS: [Reason; 2] = [Reason::DiskStalled, Reason::VolumeUnreadable];

/// A seat as Kubernetes, its agent and etcd report it.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SeatLine {
    pub(crate) name: String,
    /// State of the pod in one word.
    pub(crate) pod: String,
    pub(crate) node: Option<String>,
    pub(crate) zone: Option<String>,
    #[serde(rename = "memberID")]
    pub(crate) member_id: Option<HexId>,
    /// Leader, Voter or Learner; none if no member list has the seat.
    pub(crate) role: Option<&'static str>,
    pub(crate) version: Option<String>,
    pub(crate) agent_version: Option<String>,
    pub(crate) phase: String,
    pub(crate) reason: String,
    /// The agent's message.
    pub(crate) why: String,
    /// When the agent last changed its report. Set only if the pod is not ready, because the agent may have exited
    /// since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) told_at: Option<Timestamp>,
    /// The member's status. `None` if it did not respond. A leader that has been superseded counts as none.
    pub(crate) etcd: Option<EndpointStatus>,
    /// Why the member's status is missing.
    pub(crate) unanswered: Option<String>,
    /// How many Raft entries the member is behind the most advanced member.
    pub(crate) lag: Option<u64>,
    /// The member's fsync latency, if its agent reports a slow disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) slow_fsync_milliseconds: Option<i64>,
    /// The fault of the disk, if the agent of the present pod has reported one.
    #[serde(skip)]
    pub(crate) disk_fault: Option<Reason>,
    /// Whether its agent reports that the member's data is not that of a majority.
    #[serde(skip)]
    pub(crate) differs: bool,
    /// Whether the pod is ready, and its member has a quorum.
    #[serde(skip)]
    pub(crate) serves: bool,
    /// The PVC's name, unless the storage is ephemeral.
    #[serde(skip)]
    pvc: Option<String>,
}

impl SeatLine {
    pub(crate) fn disk_hangs(&self) -> bool {
        self.disk_fault == Some(Reason::DiskStalled)
    }

    /// The agent's reason and message, with what it does not know: where its disk is, and whether any seat serves.
    pub(crate) fn in_context(&self, reason: &str, why: &str, any_serves: bool) -> (String, String) {
        if DISK_FAULTS.iter().any(|fault| fault.name() == reason) {
            let volume = seat_messages::volume(self.pvc.as_deref(), self.node.as_deref());
            (reason.into(), format!("{volume}: {why}"))
        } else if reason == Reason::NoQuorum.name() && any_serves {
            (Reason::CannotServe.name().into(), CUT_OFF.into())
        } else {
            (reason.into(), why.into())
        }
    }

    /// False if the pod, the disk or the phase already explains why etcd does not respond.
    pub(crate) fn should_answer(&self) -> bool {
        let without_etcd = [
            SeatPhase::Waiting,
            SeatPhase::Leaving,
            SeatPhase::Left,
            SeatPhase::Refused,
            SeatPhase::Lost,
        ];
        self.pod != "Terminating"
            && self.disk_fault.is_none()
            && without_etcd.iter().all(|phase| phase.name() != self.phase)
    }
}

/// The data that is not in a cluster's own objects: zones by node, and member statuses by pod.
#[derive(Debug, Default)]
pub(crate) struct LiveReadings {
    pub(crate) zones: BTreeMap<String, String>,
    pub(crate) figures: BTreeMap<String, Result<EndpointStatus, String>>,
}

/// The seats of a cluster: the wanted ones, and any others that still exist.
pub(crate) fn seats(cluster: &ClusterObject, names: &Names, pods: &PodsBySeat, asked: &LiveReadings) -> Vec<SeatLine> {
    let status = cluster.status.clone().unwrap_or_default();
    let wanted = 0..cluster.spec.seats();
    let reported = status.seats.iter().filter_map(|seat| names.seat_of_pod(&seat.name));
    let listed = status
        .members
        .iter()
        .filter_map(|member| names.seat_of_peer_url(&member.peer_url));
    let numbers: BTreeSet<_> = wanted
        .chain(pods.keys().copied())
        .chain(reported)
        .chain(listed)
        .collect();
    let answers = asked.figures.values().flatten();
    let newest = answers.map(|figures| figures.raft_index).max().unwrap_or_default();
    let fault = |name: &str| {
        let reported = status.seats.iter().find(|seat| seat.name == name)?;
        disk_fault(pods.get(&names.seat_of_pod(name)?)?, reported)
    };
    // A member that is stuck remembers its last leader, and no election corrects that while most disks hang.
    let witnesses = asked
        .figures
        .iter()
        .filter(|(name, _)| fault(name) != Some(Reason::DiskStalled));
    let witnesses = witnesses
        .flat_map(|(_, answer)| answer)
        .filter(|it| it.leader != HexId(0));
    let leader = witnesses.max_by_key(|it| it.raft_term).map(|it| it.leader);
    let lines = numbers.into_iter().map(|number| {
        let name = names.pod(number);
        let reported = status.seats.iter().find(|seat| seat.name == name);
        let reported = reported.cloned().unwrap_or_default();
        let mut members = status.members.iter();
        let member = members.find(|member| names.seat_of_peer_url(&member.peer_url) == Some(number));
        let told_at = last_reported(cluster, &names.agent_manager(number));
        SeatLine {
            told_at: told_at.filter(|_| !pods.get(&number).is_some_and(is_ready)),
            pvc: cluster.spec.storage.ephemeral.is_none().then(|| names.claim(number)),
            ..line(name, pods.get(&number), reported, member, asked, newest, leader)
        }
    });
    let mut lines: Vec<SeatLine> = lines.collect();
    let any_serves = lines.iter().any(|line| line.serves);
    for line in &mut lines {
        (line.reason, line.why) = line.in_context(&line.reason, &line.why, any_serves);
    }
    lines
}

/// The zone that has too many of the `size` wanted seats, if any.
pub(crate) fn shared_zone(seats: &[SeatLine], size: u32) -> Option<SharedZone<'_>> {
    // The wanted seats have the lowest ordinals.
    let wanted = seats.iter().take(size as usize);
    let placed = wanted.filter_map(|seat| Some((seat.name.as_str(), seat.zone.as_deref()?)));
    SharedZone::find(size, &Vec::from_iter(placed.filter(|(_, zone)| !zone.is_empty())))
}

fn disk_fault(pod: &Pod, reported: &SeatStatus) -> Option<Reason> {
    let is_own = reported.pod_uid.is_none() || reported.pod_uid == pod.metadata.uid;
    DISK_FAULTS
        .into_iter()
        .find(|fault| is_own && fault.name() == reported.reason)
}

/// When an agent last changed its part of the status.
fn last_reported(cluster: &ClusterObject, manager: &str) -> Option<Timestamp> {
    let entries = cluster.metadata.managed_fields.iter().flatten();
    let own = entries.filter(|entry| entry.manager.as_deref() == Some(manager));
    own.filter_map(|entry| Some(entry.time.as_ref()?.0)).max()
}

fn line(
    name: String,
    pod: Option<&Pod>,
    reported: SeatStatus,
    member: Option<&MemberStatus>,
    asked: &LiveReadings,
    newest: u64,
    leader: Option<HexId>,
) -> SeatLine {
    let answer = asked.figures.get(&name);
    let etcd = answer.and_then(|answer| answer.as_ref().ok());
    let etcd = etcd.map(|figures| EndpointStatus {
        leader: leader.filter(|it| *it == figures.leader).unwrap_or(HexId(0)),
        ..figures.clone()
    });
    let etcd = etcd.as_ref();
    let reports_quorum = reported.quorum == Quorum::Ok;
    let node = pod.and_then(|pod| pod.spec.as_ref()?.node_name.clone());
    let role = match (etcd, member.map(|member| member.role)) {
        (Some(figures), _) if figures.learner => Some("Learner"),
        (Some(figures), _) if figures.leads() => Some("Leader"),
        (Some(_), _) | (None, Some(Role::Voter)) => Some("Voter"),
        (None, Some(Role::Learner)) => Some("Learner"),
        (None, _) => None,
    };
    let listed_id = member.map(|member| member.id);
    SeatLine {
        pod: state(pod).to_owned(),
        zone: node.as_ref().and_then(|node| asked.zones.get(node).cloned()),
        node,
        member_id: etcd
            .map(|figures| figures.member_id)
            .or(listed_id)
            .or(reported.member_id),
        role,
        disk_fault: pod.and_then(|pod| disk_fault(pod, &reported)),
        version: etcd.map(|figures| figures.version.clone()).or(reported.version),
        agent_version: reported.agent_version,
        phase: reported.phase.name().to_owned(),
        reason: reported.reason,
        why: reported.why,
        told_at: None,
        lag: etcd.map(|figures| newest.saturating_sub(figures.raft_applied_index)),
        slow_fsync_milliseconds: reported.slow_fsync_milliseconds,
        differs: reported.differs_at.is_some(),
        serves: pod.is_some_and(is_ready) && etcd.map_or(reports_quorum, |figures| figures.leader != HexId(0)),
        pvc: None,
        etcd: etcd.cloned(),
        unanswered: answer.and_then(|answer| answer.as_ref().err().cloned()),
        name,
    }
}

#[cfg(test)]
mod tests {
    use crate::view::detail::detail;
    use crate::view::golden::golden;
    use crate::view::tests::{Example, NOW, detail_of, healthy, hung};

    fn leaders(example: &Example) -> Vec<String> {
        let seats = detail_of(example).seats.into_iter();
        seats
            .filter(|seat| seat.role == Some("Leader"))
            .map(|seat| seat.name)
            .collect()
    }

    #[test]
    fn the_highest_term_that_has_a_leader_decides() {
        assert_eq!(leaders(&healthy().following(0, 0xa0, 3)), ["db-1"]);
        assert_eq!(leaders(&healthy().following(0, 0xa0, 5)), ["db-0"]);
        assert_eq!(leaders(&healthy().following(0, 0, 9)), ["db-1"]);
    }

    #[test]
    fn a_member_with_a_hung_disk_leads_only_while_a_healthy_one_follows_it() {
        let example = healthy()
            .reporting(0, "DiskStalled", "")
            .reporting(1, "DiskStalled", "");
        assert_eq!(leaders(&example), ["db-1"]);
        assert!(leaders(&example.following(2, 0, 4)).is_empty());
    }

    #[test]
    fn a_hung_disk_is_named_and_is_no_fault_of_the_next_pod() {
        let mut example = hung();
        golden("status-hung-disk", &detail(&detail_of(&example), false, NOW));
        example.cluster.status.as_mut().unwrap().seats[0].pod_uid = Some("earlier".into());
        assert!(!detail_of(&example).seats[0].disk_hangs());
    }

    #[test]
    fn a_recovery_is_suggested_only_while_no_member_serves() {
        let suggests = |example: &Example| detail(&detail_of(example), true, NOW).contains("recover");
        let example = healthy()
            .reporting(0, "NoQuorum", "kubectl muster recover db")
            .following(0, 0, 4);
        assert!(!suggests(&example));
        assert!(suggests(&example.following(1, 0, 4).following(2, 0, 4)));
    }
}
