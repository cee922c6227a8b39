//! The view of a seat: its pod, its agent's report and its member's status.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use muster_api::crd::status::{MemberStatus, Role, SeatPhase, SeatStatus};
use muster_api::{HexId, Names};
use serde::Serialize;

use crate::etcd::Figures;
use crate::objects::{ClusterObject, PodsBySeat, is_ready, state};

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
    /// The member's status. `None` if it did not respond.
    pub(crate) etcd: Option<Figures>,
    /// Why the member's status is missing.
    pub(crate) unanswered: Option<String>,
    /// How many Raft entries the member is behind the most advanced member.
    pub(crate) lag: Option<u64>,
    /// The member's fsync latency, if its agent reports a slow disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) slow_fsync_milliseconds: Option<i64>,
}

impl SeatLine {
    /// False if the pod or the phase already explains why etcd does not respond.
    pub(crate) fn should_answer(&self) -> bool {
        let without_etcd = [
            SeatPhase::Waiting,
            SeatPhase::Leaving,
            SeatPhase::Left,
            SeatPhase::Refused,
            SeatPhase::Lost,
        ];
        self.pod != "Terminating" && without_etcd.iter().all(|phase| phase.name() != self.phase)
    }
}

/// The data that is not in a cluster's own objects: zones by node, and member statuses by pod.
#[derive(Debug, Default)]
pub(crate) struct Asked {
    pub(crate) zones: BTreeMap<String, String>,
    pub(crate) figures: BTreeMap<String, Result<Figures, String>>,
}

/// The seats of a cluster: the wanted ones, and any others that still exist.
pub(crate) fn seats(cluster: &ClusterObject, names: &Names, pods: &PodsBySeat, asked: &Asked) -> Vec<SeatLine> {
    let status = cluster.status.clone().unwrap_or_default();
    let wanted = 0..u32::try_from(cluster.spec.size).unwrap_or_default();
    let told = status.seats.iter().filter_map(|seat| names.seat_of_pod(&seat.name));
    let listed = status
        .members
        .iter()
        .filter_map(|member| names.seat_of_peer_url(&member.peer_url));
    let numbers: BTreeSet<_> = wanted.chain(pods.keys().copied()).chain(told).chain(listed).collect();
    let answers = asked.figures.values().flatten();
    let newest = answers.map(|figures| figures.raft_index).max().unwrap_or_default();
    let lines = numbers.into_iter().map(|number| {
        let name = names.pod(number);
        let told = status.seats.iter().find(|seat| seat.name == name);
        let mut members = status.members.iter();
        let member = members.find(|member| names.seat_of_peer_url(&member.peer_url) == Some(number));
        let told_at = last_told(cluster, &names.agent_manager(number));
        SeatLine {
            told_at: told_at.filter(|_| !pods.get(&number).is_some_and(is_ready)),
            ..line(name, pods.get(&number), told, member, asked, newest)
        }
    });
    lines.collect()
}

/// When an agent last changed its part of the status.
fn last_told(cluster: &ClusterObject, manager: &str) -> Option<Timestamp> {
    let entries = cluster.metadata.managed_fields.iter().flatten();
    let own = entries.filter(|entry| entry.manager.as_deref() == Some(manager));
    own.filter_map(|entry| Some(entry.time.as_ref()?.0)).max()
}

fn line(
    name: String,
    pod: Option<&Pod>,
    told: Option<&SeatStatus>,
    member: Option<&MemberStatus>,
    asked: &Asked,
    newest: u64,
) -> SeatLine {
    let answer = asked.figures.get(&name);
    let etcd = answer.and_then(|answer| answer.as_ref().ok());
    let node = pod.and_then(|pod| pod.spec.as_ref()?.node_name.clone());
    let role = match (etcd, member.map(|member| member.role)) {
        (Some(figures), _) if figures.learner => Some("Learner"),
        (Some(figures), _) if figures.leads() => Some("Leader"),
        (Some(_), _) | (None, Some(Role::Voter)) => Some("Voter"),
        (None, Some(Role::Learner)) => Some("Learner"),
        (None, _) => None,
    };
    SeatLine {
        pod: state(pod).to_owned(),
        zone: node.as_ref().and_then(|node| asked.zones.get(node).cloned()),
        node,
        member_id: etcd
            .map(|figures| figures.member_id)
            .or_else(|| member.map(|member| member.id))
            .or_else(|| told?.member_id),
        role,
        version: etcd
            .map(|figures| figures.version.clone())
            .or_else(|| told?.version.clone()),
        agent_version: told.and_then(|told| told.agent_version.clone()),
        phase: told.map(|told| told.phase).unwrap_or_default().name().to_owned(),
        reason: told.map(|told| told.reason.clone()).unwrap_or_default(),
        why: told.map(|told| told.why.clone()).unwrap_or_default(),
        told_at: None,
        lag: etcd.map(|figures| newest.saturating_sub(figures.raft_applied_index)),
        slow_fsync_milliseconds: told.and_then(|told| told.slow_fsync_milliseconds),
        etcd: etcd.cloned(),
        unanswered: answer.and_then(|answer| answer.as_ref().err().cloned()),
        name,
    }
}
