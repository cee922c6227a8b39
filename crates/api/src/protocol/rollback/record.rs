//! A rollback in place: the operator's request in the birth record, and the agents' progress beside it.
//!
//! ```text
//!   request ─── data prepared ───▶ Switching ── most voters stopped ──▶ Begun ── the new cluster serves ──▶ Done
//!      │                               │                                  │
//!      └───────────────────────────────┴──▶ Failed ◀── it is abandoned ───┘
//! ```
//!
//! 1. **Request.** The operator writes a [`Request`] to [`REQUEST`], and its ID to the StatefulSet's annotation [`HINT`],
//!    because agents watch only the StatefulSet. The seat must be a
//!    wanted voter, at best the lowest. Both stay until the progress is `Done` or `Failed`.
//! 2. **Stage.** That seat's agent opens `SNAPSHOT_PORT` and takes a snapshot at [`Request::path`], with the `GET` and `PUT` of a
//!    restore, while etcd serves. A rejected upload is reported to its sender only, and can be repeated. There is no progress yet.
//!    `etcdutl` then makes the new data directory from it, once; if that fails, the agent writes `Failed`.
//! 3. **Switch.** With a complete data directory the agent writes `Switching`. Each seat that sees it notes on its volume that
//!    etcd must not start, stops etcd, and adds its member to [`Progress::stopped`]. The record still names the old cluster.
//! 4. **Begin.** Once a majority of the voters has stopped, one compare-and-swap writes `Begun`, the claim for the new cluster,
//!    `begun`, `predecessors` and `snapshot`. The rest is a recovery: `formed` and `restoredFrom` are written with `Done`.
//!
//! Before `Begun`, removing or replacing the request cancels the rollback, and so does its expiry. Any agent then writes
//! `Failed` over `Switching`, as it does if the switch takes too long, and all members resume with their data. A request that
//! has a progress is never tried again. **Only agents write [`PROGRESS`], and it is never removed**: a stopped member resumes on it.
//!
//! Neither key is a field of [`BirthRecord`], so every release keeps them as they are.

use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::protocol::birth::BirthRecord;
use crate::values::id::HexId;

/// The birth record's key for the [`Request`], as JSON.
pub const REQUEST: &str = "rollback";
/// The birth record's key for the [`Progress`] of the last request that had any, as JSON.
pub const PROGRESS: &str = "rollbackProgress";
/// Annotation of the StatefulSet: the ID of the request. While it is there, agents poll the birth record.
pub const HINT: &str = "etcd.etcd.io/rollback-request";

/// The request to replace a cluster with one that starts from a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Request {
    /// Differs from that of every earlier request: 1 to 63 ASCII letters, digits and dashes.
    pub id: String,
    /// The cluster to replace. Agents ignore a request for another one.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
    /// The seat that stages the snapshot and bootstraps the new cluster.
    pub seat: u32,
    /// The target in words, for `restoredFrom.source`: for example `revision 88312`.
    pub source: String,
    /// The time, by the API server's clock, after which the rollback no longer begins.
    pub expires: Timestamp,
}

impl Request {
    /// The URL path at which the seat's agent takes the snapshot. Any other path gets 404.
    #[must_use]
    pub fn path(&self) -> String {
        path(&self.id)
    }

    /// The value of [`REQUEST`].
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }
}

/// The URL path for the request with the ID `id`.
#[must_use]
pub fn path(id: &str) -> String {
    format!("/rollback/{id}")
}

/// The state of a rollback.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// The data is prepared and the members are stopping. The old cluster can still resume.
    Switching,
    /// The old cluster has stopped for good, and the new one is starting.
    Begun,
    /// The new cluster has formed. The other seats may still be joining.
    Done,
    /// The rollback was refused or canceled, and the old cluster continues with its data.
    Failed,
}

/// What the agents have done about a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    /// The ID of the request.
    pub id: String,
    /// The cluster that is replaced.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
    /// The cluster that replaces it, from `Begun` on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<HexId>,
    /// The state.
    pub state: State,
    /// With `Failed`: the cause, and what to do.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// The voters when the switch began.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub voters: Vec<HexId>,
    /// A raft index up to which `voters` reflects every membership change.
    #[serde(default)]
    pub index: u64,
    /// The raft index up to which the old cluster's revisions are below the new cluster's first. A voter with a later entry
    /// fails the rollback.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index_limit: Option<u64>,
    /// The voters that have stopped, and have no membership change after `index` in their WAL.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stopped: Vec<HexId>,
}

impl BirthRecord {
    /// The request for a rollback. One that cannot be read is none.
    #[must_use]
    pub fn rollback_request(&self) -> Option<Request> {
        let request: Request = serde_json::from_str(self.unknown.get(REQUEST)?).ok()?;
        // The ID becomes part of a URL and the name of a directory.
        let plain = request
            .id
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        (plain && (1..=63).contains(&request.id.len())).then_some(request)
    }

    /// The progress of the last rollback that had any. Compare its ID with the request's.
    #[must_use]
    pub fn rollback_progress(&self) -> Option<Progress> {
        serde_json::from_str(self.unknown.get(PROGRESS)?).ok()
    }

    /// This record with `progress`.
    #[must_use]
    pub fn with_rollback_progress(mut self, progress: &Progress) -> Self {
        let json = serde_json::to_string(progress).unwrap_or_default();
        self.unknown.insert(PROGRESS.to_owned(), json);
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(key: &str, json: &str) -> BirthRecord {
        let mut data = BirthRecord::formed("", HexId(1)).to_data();
        data.insert(key.to_owned(), json.to_owned());
        BirthRecord::from_data(&data).unwrap()
    }

    #[test]
    fn a_request_counts_only_if_it_is_complete_and_its_id_is_a_plain_name() {
        let json = r#"{"id":"a-1","clusterID":"0000000000000001","seat":0,"source":"revision 7","expires":"2027-01-01T00:00:00Z"}"#;
        let request = record(REQUEST, json).rollback_request().unwrap();
        assert_eq!(
            (request.to_json().as_str(), request.path().as_str()),
            (json, "/rollback/a-1")
        );
        for (from, to) in [("a-1", "../a"), ("a-1", ""), ("expires", "until"), ("00Z", "00")] {
            assert_eq!(
                record(REQUEST, &json.replace(from, to)).rollback_request(),
                None,
                "{to}"
            );
        }
    }

    #[test]
    fn the_progress_is_kept_by_a_write_that_does_not_know_it() {
        let json = r#"{"id":"a-1","clusterID":"0000000000000001","state":"Failed"}"#;
        let written = record(PROGRESS, json).to_data();
        let progress = BirthRecord::from_data(&written).unwrap().rollback_progress().unwrap();
        assert_eq!((progress.state, progress.cluster_id), (State::Failed, HexId(1)));
    }
}
