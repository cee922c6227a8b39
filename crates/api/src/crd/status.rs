//! The status of an `EtcdCluster`. Three kinds of writers share it, each with its own fields and field manager: the
//! operator, the leader's agent (membership), and every agent (its own seat).
#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::auth::AuthStatus;
use crate::crd::endpoints::Endpoints;
use crate::crd::users::UserStatus;
use crate::protocol::orders::replacement::{Answer, Order};
use crate::protocol::rollback::order::RollbackStatus;
use crate::protocol::snapshot_source::SnapshotSource;
pub use crate::protocol::status_report::{Quorum, SeatPhase};
use crate::values::id::HexId;
use crate::values::version::Version;

/// The oldest agent that Muster supports. Older ones keep serving and can be updated, but get no orders.
pub const MINIMUM_AGENT: Version = Version::new(0, 6, 0);

/// The observed state of an etcd cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct EtcdClusterStatus {
    /// The most recent metadata.generation that the operator has reconciled, or -1
    /// until it first does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// One-word summary of the cluster's state: Ready, Creating, Growing, Joining,
    /// Leaving, Shrinking, ShrinkWaiting, Updating, Degraded, QuorumLost, Rescuing,
    /// Hibernating, Hibernated, Waking, Paused, Lost, Waiting, Blocked, Refused or
    /// Invalid. See the conditions for details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    /// Machine-readable cause of the current problem, for example Unschedulable or
    /// ImagePullBackOff. Absent if there is no problem. The Degraded, Stalled or
    /// Healing condition has the full message. All reasons are listed in
    /// docs/reference/conditions-and-reasons.md.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Conditions of the cluster: Ready, Available, Reconciling, Degraded and
    /// QuorumLost. These are added when they apply: Stalled, Paused, BackedUp, Archiving,
    /// AddressUncovered, AgentsOutdated, CARotation, CertificatesExpiring, ClockSkew, DatabaseNearlyFull,
    /// Healing, ImageIncomplete, NotRestored, PlainText, EvenSize, SeatsSilent, SharedNode,
    /// SharedTrust, SharedZone, SlowDisk, QuotaExceedsVolume, SuspectQuantity,
    /// VersionAdvisory, VersionMismatch, VolumeTerminating, VolumesOutdated and
    /// VolumesTooSmall.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
    /// Number of existing pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Number of ready pods, excluding terminating pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready_replicas: Option<i32>,
    /// Label selector of the cluster's pods, for the scale subresource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// Where clients connect. After a change of the spec, all members serve these URLs
    /// once the cluster is Ready again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoints: Option<Endpoints>,
    /// etcd version that the members are running. During a rolling update, this is the
    /// lowest version. While there are no pods, it is the version of the data. Absent
    /// until a member has started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// etcd version that the cluster is moving to. Absent if it equals version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target_version: Option<String>,
    /// Retention policy in effect for the PVCs: Retain, or Delete if they are deleted
    /// with the EtcdCluster. After you change spec.storage.whenDeleted, this shows the
    /// previous policy until the operator has applied the change. Absent with ephemeral
    /// storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when_deleted: Option<String>,
    /// Size of the smallest volume, if it is less than spec.storage.size; otherwise
    /// absent. You can set spec.storage.size back to this value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    pub volume_size: Option<String>,

    /// True once bootstrap is complete and you can remove spec.bootstrap: the cluster
    /// has formed and, in a migration, the external members have left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bootstrapped: bool,

    /// The data that the cluster started from at its last restore, rollback or recovery.
    /// Absent if the cluster started empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_from: Option<SnapshotSource>,
    /// etcd cluster ID, in hexadecimal. Reported by the leader's agent.
    #[serde(default, rename = "clusterID", skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<HexId>,
    /// Name of the pod that runs the etcd leader. Reported by the leader's agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<String>,
    /// The etcd member list. Reported by the leader's agent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["id".into()]))]
    pub members: Vec<MemberStatus>,
    /// Token of the operator's request for a fresh member list. It confirms that
    /// members was read from etcd after that request. Reported by the same agent as
    /// members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members_confirmed: Option<String>,
    /// Answer to the latest order to replace a member. Reported by the leader's agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replacement: Option<Answer>,
    /// Progress or result of the latest rollback.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback: Option<RollbackStatus>,
    /// State of etcd authentication at the last check. Reported by the leader's agent
    /// if spec.auth is set, or if etcd denies the agents access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<AuthStatus>,
    /// State of each user in spec.users, and of removed users that etcd may still have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<UserStatus>,
    /// The cluster's last successful EtcdBackup. The BackedUp condition reports whether
    /// a later backup failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_backup: Option<LastBackup>,
    /// State of each seat (pod ordinal), reported by the seat's own agent. The
    /// SeatsSilent condition lists the seats whose agents cannot report.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub seats: Vec<SeatStatus>,
}

impl EtcdClusterStatus {
    /// The answer to this very order. The status may still hold the answer to an earlier one.
    #[must_use]
    pub fn answer_to(&self, order: &Order) -> Option<&Answer> {
        let text = order.to_string();
        self.replacement.as_ref().filter(|answer| answer.order == text)
    }

    /// Whether a pod's agent is at least [`MINIMUM_AGENT`]. One that has never reported, as after a hibernation, is
    /// the same as that of any pod from its template. `revision` gives the template of a pod.
    #[must_use]
    pub fn has_supported_agent<R: PartialEq>(&self, pod: &str, revision: impl Fn(&str) -> Option<R>) -> bool {
        let is_alike = |seat: &SeatStatus| revision(pod).is_some_and(|own| Some(own) == revision(&seat.name));
        match self.seats.iter().find(|seat| seat.name == pod) {
            Some(own) => own.has_supported_agent(),
            None => self
                .seats
                .iter()
                .any(|seat| seat.has_supported_agent() && is_alike(seat)),
        }
    }

    /// The pods whose data was found to differ from that of most members.
    #[must_use]
    pub fn differing_seats(&self) -> Vec<String> {
        let differing = self.seats.iter().filter(|seat| seat.differs_at.is_some());
        differing.map(|seat| seat.name.clone()).collect()
    }
}

/// The last successful backup of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LastBackup {
    /// Name of the EtcdBackup.
    pub name: String,
    /// When the snapshot was taken, in RFC 3339 format.
    pub taken_at: String,
    /// etcd revision of the snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// ID of the etcd cluster that the snapshot was taken from, in hexadecimal.
    #[serde(default, rename = "clusterID", skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<HexId>,
}

/// An entry in the etcd member list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MemberStatus {
    /// Member ID, in hexadecimal.
    pub id: HexId,
    /// Member name, which is also the name of its pod. Empty until the member has
    /// started.
    #[serde(default)]
    pub name: String,
    /// URL at which the other members reach this member.
    #[serde(rename = "peerURL")]
    pub peer_url: String,
    /// Role of the member: a Voter counts toward quorum, and a Learner does not. Other
    /// Muster releases may report other values.
    #[schemars(with = "String")]
    pub role: Role,
    /// True if the member has started at least once.
    pub started: bool,
}

/// Role of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Role {
    /// The member votes and counts for the quorum.
    Voter,
    /// The member receives the log and does not vote.
    Learner,
    /// The member has a role that a later release knows.
    #[serde(other)]
    Unknown,
}

// Running clusters keep their agents, and an agent's server-side apply fails as a whole for one field that the schema lacks.
/// State of a seat (pod ordinal), as reported by its agent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("x-kubernetes-preserve-unknown-fields" = true))]
#[serde(rename_all = "camelCase")]
pub struct SeatStatus {
    /// Name of the seat's pod.
    pub name: String,
    /// UID of the pod whose agent wrote this entry. Absent if the agent does not report
    /// it.
    #[serde(default, rename = "podUID", skip_serializing_if = "Option::is_none")]
    pub pod_uid: Option<String>,
    /// Phase of the seat: Waiting, Founding, Joining, Learner, Voter, Leaving, Left,
    /// Refused or Lost. Other Muster releases may report other values.
    #[schemars(with = "String")]
    pub phase: SeatPhase,
    /// Machine-readable reason for the phase. All reasons are listed in
    /// docs/reference/conditions-and-reasons.md. An agent from another Muster release
    /// may report an unlisted reason, or none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// Human-readable message that explains the phase.
    #[serde(default)]
    pub why: String,
    /// ID of the seat's member, in hexadecimal. Absent while the seat has no member.
    #[serde(default, rename = "memberID", skip_serializing_if = "Option::is_none")]
    pub member_id: Option<HexId>,
    /// Quorum as seen by the seat's member: Ok if the member serves linearizable reads,
    /// Lost if it is running but does not serve them, and otherwise Unknown.
    #[serde(default)]
    #[schemars(with = "String")]
    pub quorum: Quorum,
    /// Number of voting members in the member list that the agent last read, or 0 if it
    /// has not read one.
    #[serde(default)]
    pub voters: i32,
    /// etcd version that the seat's member reports. Absent until etcd has responded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Oldest etcd minor version whose log entries the member would replay if it
    /// restarted now: 3.5, or 3.6 for any later version. etcd 3.7.0 to 3.7.3 cannot read
    /// entries written by 3.5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_version: Option<String>,
    /// Oldest etcd minor version that can start with the seat's data. It matches
    /// version, except during a downgrade. Absent until etcd has served requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_version: Option<String>,
    /// Version of the agent in the seat's pod. Absent if the agent does not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent_version: Option<String>,
    /// Clock skew between the pod's node and the API server, in seconds: positive if
    /// the node is ahead, negative if it is behind. Absent if the clocks are within a
    /// minute of each other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_ahead_seconds: Option<i64>,
    /// Active etcd alarms that the seat's member reports: NOSPACE if a database has
    /// reached its space quota, CORRUPT if the members' data is inconsistent. etcd
    /// rejects writes during either alarm.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub alarms: Vec<String>,
    /// True if the member's database has less than 20% of its space quota left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub database_is_nearly_full: bool,
    /// What fills the database, or that its history is compacted early, with the next
    /// step. Only the leader's seat has it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub database_message: String,
    /// Revision at which the member's data was found to differ from that of the
    /// majority. Absent if the data is consistent, or if that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub differs_at: Option<i64>,
    /// Approximate mean duration of the member's WAL fsyncs, in milliseconds. Present only
    /// while its disk is slow, and updated only after a large change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slow_fsync_milliseconds: Option<i64>,
    /// IDs of the voters to which the member has no connection. Only the leader's seat
    /// has it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable_members: Vec<HexId>,
    /// Identifier of the current outage, set while the seat's member has no leader. A
    /// request to recover from this seat's data must include it. See
    /// docs/troubleshooting/disaster-recovery.md.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<String>,
    /// Number of external members in a migration that respond to this seat and have a
    /// leader. Absent if there are no external members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub old_members_live: Option<i32>,
    /// Programs that Muster needs and the pod's etcd image lacks: etcdutl, etcdctl or
    /// both. Absent if none is missing, or if the agent does not report this.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_programs: Vec<String>,
}

impl SeatStatus {
    /// Whether the member reports this etcd alarm.
    #[must_use]
    pub fn has_alarm(&self, alarm: &str) -> bool {
        self.alarms.iter().any(|raised| raised == alarm)
    }

    /// Whether the agent is older than `release`. Those of format version 1 report no version.
    #[must_use]
    pub fn agent_predates(&self, release: Version) -> bool {
        let reported = self.agent_version.as_ref();
        reported.is_none_or(|text| text.parse::<Version>().is_ok_and(|own| own < release))
    }

    /// Whether the agent is at least [`MINIMUM_AGENT`].
    #[must_use]
    pub fn has_supported_agent(&self) -> bool {
        !self.agent_predates(MINIMUM_AGENT)
    }

    /// Whether the agent reports that the pod's etcd image lacks `program`.
    #[must_use]
    pub fn lacks(&self, program: &str) -> bool {
        self.missing_programs.iter().any(|missing| missing == program)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_values_and_fields_do_not_affect_the_rest_of_the_status() {
        let member = serde_json::json!({
            "id": "00000000000000aa", "peerURL": "http://db-0", "role": "Voter", "started": true,
        });
        let seat = serde_json::json!({
            "name": "db-0", "phase": "Voter", "quorum": "Ok", "memberID": "00000000000000aa", "reason": "Serving",
        });
        let status = serde_json::json!({ "leader": "db-1", "phase": "Ready", "members": [member], "seats": [seat] });
        let read = |status: &serde_json::Value| serde_json::from_value::<EtcdClusterStatus>(status.clone()).unwrap();
        type Change = fn(&mut EtcdClusterStatus);
        let later: [(&str, serde_json::Value, Change); 9] = [
            ("/phase", "Resting".into(), |status| {
                status.phase = Some("Resting".into())
            }),
            ("/backup", serde_json::json!({}), |_| ()),
            ("/members/0/role", "Witness".into(), |status| {
                status.members[0].role = Role::Unknown
            }),
            ("/members/0/weight", 2.into(), |_| ()),
            ("/seats/0/phase", "Restoring".into(), |status| {
                status.seats[0].phase = SeatPhase::Unknown
            }),
            ("/seats/0/quorum", "Shaky".into(), |status| {
                status.seats[0].quorum = Quorum::Unknown
            }),
            // An unknown reason is kept, so that users can read it.
            ("/seats/0/reason", "Restoring".into(), |status| {
                status.seats[0].reason = "Restoring".into()
            }),
            ("/seats/0/reason", "".into(), |status| {
                status.seats[0].reason = String::new()
            }),
            ("/seats/0/progress", 7.into(), |_| ()),
        ];
        for (path, value, change) in later {
            let mut stored = status.clone();
            let (parent, key) = path.rsplit_once('/').unwrap();
            stored.pointer_mut(parent).unwrap()[key] = value;
            let mut expected = read(&status);
            change(&mut expected);
            assert_eq!(read(&stored), expected, "{path}");
        }
    }
}
