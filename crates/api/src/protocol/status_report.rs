//! The answer of an agent to `GET /status`.

use std::fmt;

use k8s_openapi::jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::id::HexId;

/// The path at which an agent serves its part of an EtcdCluster's status. The plugin reads it where there is no EtcdCluster.
pub const CLUSTER_PATH: &str = "/cluster";

/// An agent's view of its own seat.
///
/// Other agents base decisions on the sender's identity, `has_data`, `member_id`, `snapshot_bytes`, `join_attempts`,
/// `cut_off`, `learner_places`, `beyond_3_5`, `downgrades`, `uptime_seconds`, `settled_voters`,
/// `disk`, `room`, `restarted_seconds_ago`, `terminating`, `awaits_turn`, `busy`, `unverified`, `outvoted`,
/// the defragmentation's order and result, `cluster_id`, `phase`, `quorum`,
/// and the reasons `DiskStalled` and `Resuming`, and they compare `data_hashes`.
/// The other fields are informational, so a report from another release is valid without them. A new key must be optional,
/// because an update replaces the agents one at a time, also those of format 1.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StatusReport {
    /// The cluster's name.
    pub cluster: String,
    /// The cluster's namespace.
    #[serde(default)]
    pub namespace: Option<String>,
    /// The seat's number.
    pub seat: u32,
    /// The pod's name.
    pub pod: String,
    /// The pod's UID.
    #[serde(rename = "podUID")]
    pub pod_uid: String,
    /// The UUID of the seat's volume.
    pub volume: String,
    /// True if the volume holds a WAL, or has claimed the bootstrap.
    pub has_data: bool,
    /// The ID of the seat's member.
    #[serde(rename = "memberID")]
    pub member_id: Option<HexId>,
    /// The ID of the cluster that the seat belongs to.
    #[serde(rename = "clusterID")]
    pub cluster_id: Option<HexId>,
    /// Phase of the seat.
    #[serde(default)]
    pub phase: SeatPhase,
    /// Machine-readable reason for the phase: a [`Reason`](crate::Reason) of seats.
    #[serde(default)]
    pub reason: String,
    /// Human-readable message that explains the phase.
    #[serde(default)]
    pub why: String,
    /// Time at which the phase began, in the format of RFC 3339.
    #[serde(default)]
    pub since: String,
    /// The quorum as the seat sees it.
    #[serde(default)]
    pub quorum: Quorum,
    /// Number of voters in the member list that the seat read last; 0 if it has
    /// read none.
    #[serde(default)]
    pub voters: u32,
    /// ID of the member that leads the cluster.
    pub leader: Option<HexId>,
    /// Number of seats that the StatefulSet wants, as read last.
    pub wanted_seats: Option<u32>,
    /// True if the pod is being deleted, or if its member has the turn to stop for a planned restart or to set its data aside.
    #[serde(default)]
    pub terminating: bool,
    /// True if the terminating member keeps serving until its turn to stop.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_turn: bool,
    /// etcd's version.
    #[serde(default)]
    pub version: String,
    /// Oldest minor version of etcd whose entries the member would read from its log if it started now: 3.5, or 3.6 for any
    /// later one.
    #[serde(default)]
    pub log_version: Option<String>,
    /// Bytes of snapshot and WAL files on the volume. 0 once etcd reports the member as a voter.
    #[serde(default)]
    pub snapshot_bytes: u64,
    /// Number of learners that were added for the seat since it was last a voter. Each gets twice the timeout of the
    /// previous one.
    #[serde(default)]
    pub join_attempts: u32,
    /// Revision of the seat's data; 0 if it is unknown.
    #[serde(default)]
    pub revision: u64,
    /// Revision of the data on a volume that is to be adopted; none for any other volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adoptable_revision: Option<u64>,
    /// True if that is the seat's own data, whose etcd finds no quorum.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offers_own_data: bool,
    /// The highest revision that the agent knows of, in archived data too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub highest_revision: Option<u64>,
    /// True if the API server has not answered the agent lately.
    #[serde(default)]
    pub cut_off: bool,
    /// Number of learners that the seat's etcd allows; 0 if that is not known yet.
    #[serde(default = "one")]
    pub learner_places: u32,
    /// True if the cluster's version keeps members of etcd 3.5 out.
    #[serde(default, rename = "beyondEtcd35")]
    pub beyond_3_5: bool,
    /// True if a certificate of this pod does not verify. A seat that only repeats another's fault has the same reason.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub certificate_is_unusable: bool,
    /// Always true. Without it, a founder of 0.6.0 would not give its cluster a token key of its own.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub derives_token_key: bool,
    /// True if the cluster of the volume's data signs login tokens with a key of its own.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own_token_key: bool,
    /// True if etcd rejects every root password that the agent knows. The upgrade check of 0.6.0 also needs the key if it is false.
    #[serde(default)]
    pub locked_out: bool,
    /// True if a downgrade of etcd is requested.
    #[serde(default)]
    pub downgrades: bool,
    /// Seconds since the agent started, which stand for the pod's age.
    #[serde(default)]
    pub uptime_seconds: Option<u64>,
    /// The voters in the local member list, if no agent can be about to evict one of them as a learner; otherwise
    /// empty.
    #[serde(default)]
    pub settled_voters: Vec<HexId>,
    /// A message about the defragmentation that is running or waiting; empty if there is none.
    #[serde(default)]
    pub defragmentation: String,
    /// The follower that this agent, as the leader's, wants to defragment itself now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defragmentation_order: Option<DefragmentationOrder>,
    /// The state of the last such order that this agent has taken.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defragmentation_result: Option<DefragmentationResult>,
    /// True if etcd does not serve, but makes progress.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub busy: bool,
    /// True if the member has resumed from its volume, and is being compared with the others for the first time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// True if a majority of the voters agrees on other data than the member's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub outvoted: bool,
    /// The latest hashes of the member's data, oldest first.
    #[serde(default)]
    pub data_hashes: Vec<DataHash>,
    /// The speed of the member's disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk: Option<DiskReport>,
    /// The member's room for its Raft log; absent with a small database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub room: Option<RoomReport>,
    /// Seconds since the agent last restarted etcd because it could not serve.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarted_seconds_ago: Option<u64>,
    /// The last repair of the member, for as long as the data from before it is on the volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repair: Option<RepairReport>,
}

/// The data that a member has set aside because it was corrupt, or differed from the majority's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepairReport {
    /// The directory on the volume, such as `archive/1-differs`.
    pub directory: String,
    /// When the data was set aside, unless the directory's `why.txt` is lost.
    pub at: Option<Timestamp>,
}

/// The order for a defragmentation before which a member lets its clients go.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefragmentationOrder {
    /// A random number, so that each order is carried out once.
    pub id: HexId,
    /// The member.
    pub member: HexId,
}

/// What has become of a [`DefragmentationOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefragmentationResult {
    /// The order's number.
    pub id: HexId,
    /// False while the agent works on it.
    pub finished: bool,
    /// Why it failed, if it did.
    pub error: Option<String>,
}

/// Whether a member's volume and memory can take the Raft log of more writes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RoomReport {
    /// Why no more room may be made in the database, with the cure.
    pub shortage: Option<String>,
    /// True if the log would not fit once it has as many entries of the recent size as etcd keeps.
    pub log_is_too_long: bool,
    /// The memory limit of etcd's cgroup, or the node's memory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory_bytes: Option<u64>,
    /// True if etcd exited during a defragmentation, and nothing has changed since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub defragmentation_was_fatal: bool,
}

/// What an agent has measured of its member's WAL fsyncs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DiskReport {
    /// True if leadership transfers should avoid the member.
    pub slow: bool,
    /// The highest mean fsync duration among the last samples, in microseconds. Absent if there are too few samples, if one
    /// of them is slow, or if the member must not take over from a slow leader.
    pub fast_fsync_micros: Option<u64>,
    /// The member's applied raft index at the last sample; 0 if there is no recent one.
    pub measured_at_index: u64,
    /// Seconds since the agent last tried to transfer leadership because its disk was slow.
    pub transferred_seconds_ago: Option<u64>,
    /// Why the member remains the leader although its disk is slow; empty otherwise.
    pub message: String,
}

/// Phase of a seat.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SeatPhase {
    /// The seat cannot act yet.
    Waiting,
    /// The seat starts the cluster as its first member.
    Founding,
    /// The seat is being added to the cluster.
    Joining,
    /// The seat's member receives the log and does not vote yet.
    Learner,
    /// The seat's member votes.
    Voter,
    /// The seat's member is being removed from the cluster.
    Leaving,
    /// The seat's member is removed from the cluster.
    Left,
    /// The seat's volume holds data that must not start here.
    Refused,
    /// No volume of the wanted seats holds the cluster's data.
    Lost,
    /// The seat is in a phase that a later release knows, or says none.
    #[default]
    #[serde(other)]
    Unknown,
}

impl SeatPhase {
    /// The phase's name, as the status has it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Waiting => "Waiting",
            Self::Founding => "Founding",
            Self::Joining => "Joining",
            Self::Learner => "Learner",
            Self::Voter => "Voter",
            Self::Leaving => "Leaving",
            Self::Left => "Left",
            Self::Refused => "Refused",
            Self::Lost => "Lost",
            Self::Unknown => "Unknown",
        }
    }
}

impl fmt::Display for SeatPhase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The quorum as a seat sees it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Quorum {
    /// The seat's member answers linearizable reads.
    Ok,
    /// The seat's member runs and answers no linearizable read.
    Lost,
    /// The seat cannot say, or says something that a later release knows.
    #[default]
    #[serde(other)]
    Unknown,
}

/// The hash of a member's keyspace that etcd computes during a compaction. It is the same on every member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataHash {
    /// The revision of the compaction.
    pub revision: i64,
    /// The revision of the previous compaction; -1 if there was none.
    pub since: i64,
    /// The hash.
    pub hash: u32,
}

/// The default of `learner_places`, which a report of format 1 lacks.
fn one() -> u32 {
    1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phase_is_displayed_as_it_is_serialized() {
        for phase in [
            SeatPhase::Waiting,
            SeatPhase::Founding,
            SeatPhase::Joining,
            SeatPhase::Learner,
            SeatPhase::Voter,
            SeatPhase::Leaving,
            SeatPhase::Left,
            SeatPhase::Refused,
            SeatPhase::Lost,
            SeatPhase::Unknown,
        ] {
            assert_eq!(serde_json::to_value(phase).unwrap(), phase.to_string());
        }
    }

    fn report() -> StatusReport {
        StatusReport {
            cluster: "db".into(),
            namespace: Some("ns".into()),
            seat: 1,
            pod: "db-1".into(),
            pod_uid: "u".into(),
            volume: "v".into(),
            has_data: true,
            member_id: Some(HexId(1)),
            cluster_id: None,
            phase: SeatPhase::Learner,
            reason: "CatchingUp".into(),
            why: "It catches up.".into(),
            since: "2026-01-01T00:00:00Z".into(),
            quorum: Quorum::Ok,
            voters: 2,
            leader: None,
            wanted_seats: Some(3),
            terminating: false,
            version: "3.6.16".into(),
            log_version: Some("3.6".into()),
            snapshot_bytes: 0,
            join_attempts: 2,
            cut_off: false,
            learner_places: 8,
            beyond_3_5: true,
            certificate_is_unusable: false,
            own_token_key: false,
            derives_token_key: false,
            locked_out: false,
            downgrades: false,
            uptime_seconds: Some(60),
            settled_voters: vec![HexId(1)],
            defragmentation: String::new(),
            defragmentation_order: None,
            defragmentation_result: None,
            busy: false,
            unverified: false,
            outvoted: false,
            offers_own_data: false,
            data_hashes: vec![DataHash {
                revision: 9,
                since: -1,
                hash: 7,
            }],
            disk: Some(DiskReport {
                slow: false,
                fast_fsync_micros: Some(900),
                measured_at_index: 12,
                transferred_seconds_ago: Some(5),
                message: String::new(),
            }),
            restarted_seconds_ago: None,
            repair: None,
            awaits_turn: true,
            room: Some(RoomReport::default()),
            revision: 12,
            adoptable_revision: None,
            highest_revision: None,
        }
    }

    #[test]
    fn the_keys_of_a_report_are_part_of_the_interface() {
        let report = report();
        let expected = serde_json::json!({
            "cluster": "db", "namespace": "ns", "seat": 1, "pod": "db-1", "podUID": "u", "volume": "v", "hasData": true,
            "memberID": "0000000000000001", "clusterID": null, "phase": "Learner", "reason": "CatchingUp", "why": "It catches up.",
            "since": "2026-01-01T00:00:00Z", "quorum": "Ok", "voters": 2, "leader": null,
            "wantedSeats": 3, "terminating": false, "awaitsTurn": true, "version": "3.6.16", "logVersion": "3.6",
            "snapshotBytes": 0, "revision": 12, "joinAttempts": 2, "cutOff": false, "learnerPlaces": 8, "beyondEtcd35": true, "lockedOut": false, "downgrades": false, "settledVoters": ["0000000000000001"],
            "uptimeSeconds": 60, "defragmentation": "", "dataHashes": [{"revision": 9, "since": -1, "hash": 7}],
            "room": {"shortage": null, "logIsTooLong": false},
            "disk": {"slow": false, "fastFsyncMicros": 900, "measuredAtIndex": 12, "transferredSecondsAgo": 5, "message": ""},
        });
        assert_eq!(serde_json::to_value(&report).unwrap(), expected);
        let parsed: StatusReport = serde_json::from_value(expected.clone()).unwrap();
        assert_eq!(parsed, report);
        // A report of format 1 does not name its namespace.
        let mut earlier = expected;
        earlier.as_object_mut().unwrap().remove("namespace");
        let namespace = serde_json::from_value::<StatusReport>(earlier).unwrap().namespace;
        assert_eq!(namespace, None);
    }

    /// A report with only the required fields: the sender's identity, and whether the volume holds data.
    fn least() -> serde_json::Value {
        serde_json::json!({
            "cluster": "db", "seat": 1, "pod": "db-1", "podUID": "u", "volume": "v", "hasData": true,
        })
    }

    #[test]
    fn a_report_of_another_release_is_read() {
        let ours: StatusReport = serde_json::from_value(least()).unwrap();
        assert_eq!((ours.phase, ours.quorum), (SeatPhase::Unknown, Quorum::Unknown));
        let later = [
            ("phase", serde_json::json!("Restoring")),
            ("reason", serde_json::json!("Restoring")),
            ("quorum", serde_json::json!("Shaky")),
            ("version", serde_json::json!("4.0.0-rc.1")),
            ("wantedSeats", serde_json::json!(12)),
            ("certificates", serde_json::json!([{ "until": "2030" }])),
            ("disk", serde_json::json!({ "queueDepth": 3 })),
            ("backup", serde_json::json!({ "running": true })),
        ];
        for (key, value) in later {
            let mut report = least();
            report[key] = value;
            let read: StatusReport = serde_json::from_value(report).unwrap();
            assert_eq!(
                (read.has_data, read.seat, read.pod_uid.as_str()),
                (true, 1, "u"),
                "{key}"
            );
        }
    }

    #[test]
    fn a_report_without_identity_or_has_data_is_rejected() {
        for key in ["cluster", "seat", "podUID", "hasData"] {
            let mut report = least();
            report.as_object_mut().unwrap().remove(key);
            assert!(serde_json::from_value::<StatusReport>(report).is_err(), "{key}");
        }
    }

    #[test]
    fn a_damaged_report_round_trips_or_is_rejected() {
        muster_test_corpus::feed("report", |text| {
            if let Ok(report) = serde_json::from_slice::<StatusReport>(text) {
                let again = serde_json::to_vec(&report).unwrap();
                proptest::prop_assert_eq!(serde_json::from_slice::<StatusReport>(&again).unwrap(), report);
            }
            Ok(())
        });
    }
}
