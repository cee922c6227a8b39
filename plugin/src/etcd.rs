//! Queries the members by running etcdctl in their pods.

use std::time::Duration;

use anyhow::{Context as _, Result};
use futures::future::join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use muster_api::HexId;
use serde::{Deserialize, Deserializer, Serialize};

use crate::kubernetes::ApiAccess;
use crate::pod::etcdctl;

/// Timeout for a member's response. A member that misses it is shown as unknown.
const ANSWER: Duration = Duration::from_secs(6);
/// etcdctl's own timeout. It is shorter than [`ANSWER`], so that etcdctl can report the cause.
const TIMEOUT: &str = "--command-timeout=4s";

/// A member's response to `etcdctl endpoint status`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct EndpointStatus {
    #[serde(rename = "memberID")]
    pub(crate) member_id: HexId,
    /// The leader that this member knows, or 0.
    pub(crate) leader: HexId,
    pub(crate) learner: bool,
    pub(crate) version: String,
    /// Size of the database file, in bytes.
    pub(crate) database_bytes: u64,
    /// Bytes in use. A defragmentation frees the rest.
    pub(crate) database_bytes_in_use: u64,
    /// The database quota in bytes, which etcd reports since 3.6.
    pub(crate) database_quota_bytes: Option<u64>,
    /// The member's Raft index.
    pub(crate) raft_index: u64,
    /// The index of the last entry that the member has applied.
    pub(crate) raft_applied_index: u64,
    pub(crate) raft_term: u64,
    /// Errors that etcd reports, such as alarms.
    pub(crate) errors: Vec<String>,
}

impl EndpointStatus {
    /// Whether the member is the leader.
    pub(crate) fn leads(&self) -> bool {
        self.leader == self.member_id
    }
}

#[derive(Debug, Deserialize)]
struct EndpointAnswer {
    #[serde(rename = "Status")]
    status: PrintedStatus,
}

/// etcdctl omits fields with zero values.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct PrintedStatus {
    header: AnswerHeader,
    version: String,
    leader: u64,
    is_learner: bool,
    db_size: u64,
    db_size_in_use: u64,
    db_size_quota: Option<u64>,
    raft_index: u64,
    raft_applied_index: u64,
    raft_term: u64,
    errors: Vec<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct AnswerHeader {
    member_id: u64,
}

fn figures_of(answer: &[u8]) -> Result<EndpointStatus> {
    let answers: Vec<EndpointAnswer> = serde_json::from_slice(answer).context("cannot parse the output of etcdctl")?;
    let status = answers.into_iter().next().context("etcdctl returned no status")?.status;
    Ok(EndpointStatus {
        member_id: HexId(status.header.member_id),
        leader: HexId(status.leader),
        learner: status.is_learner,
        version: status.version,
        database_bytes: status.db_size,
        database_bytes_in_use: status.db_size_in_use,
        database_quota_bytes: status.db_size_quota.filter(|quota| *quota > 0),
        raft_index: status.raft_index,
        raft_applied_index: status.raft_applied_index,
        raft_term: status.raft_term,
        errors: status.errors,
    })
}

/// Reads the status of the member in a pod.
///
/// # Errors
/// The member does not respond in time, or its response cannot be parsed.
pub(crate) async fn figures(kubernetes: &ApiAccess, pod: &str) -> Result<EndpointStatus> {
    let question = ["endpoint", "status", "--write-out=json", TIMEOUT];
    figures_of(&etcdctl(kubernetes, pod, &question, ANSWER).await?)
}

/// Reads the status of the members in several pods concurrently. Each member has its own result.
pub(crate) async fn all_figures(kubernetes: &ApiAccess, pods: &[&Pod]) -> Vec<(String, Result<EndpointStatus>)> {
    let ask = async |pod: &&Pod| (pod.name_any(), figures(kubernetes, &pod.name_any()).await);
    join_all(pods.iter().map(ask)).await
}

/// An entry of etcd's member list. It is read from etcdctl's output, and written with the plugin's names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ListedMember {
    #[serde(rename(deserialize = "ID"), deserialize_with = "numeric_id")]
    pub(crate) id: HexId,
    /// The name of the member's pod. Empty until the member has started.
    #[serde(default)]
    pub(crate) name: String,
    #[serde(default, rename(deserialize = "isLearner"))]
    pub(crate) learner: bool,
    #[serde(default, rename = "peerURLs")]
    pub(crate) peer_urls: Vec<String>,
    #[serde(default, rename = "clientURLs")]
    pub(crate) client_urls: Vec<String>,
}

fn numeric_id<'de, D: Deserializer<'de>>(input: D) -> Result<HexId, D::Error> {
    u64::deserialize(input).map(HexId)
}

#[derive(Debug, Deserialize)]
struct MemberListAnswer {
    members: Vec<ListedMember>,
}

fn members_of(answer: &[u8]) -> Result<Vec<ListedMember>> {
    let answer: MemberListAnswer = serde_json::from_slice(answer).context("cannot parse the output of etcdctl")?;
    let mut members = answer.members;
    members.sort_by(|a, b| (&a.name, a.id).cmp(&(&b.name, b.id)));
    Ok(members)
}

/// Reads the member list through a pod. The read is linearizable, so it needs a quorum.
///
/// # Errors
/// The member does not respond in time, or has no quorum.
pub(crate) async fn members(kubernetes: &ApiAccess, pod: &str) -> Result<Vec<ListedMember>> {
    let question = ["member", "list", "--write-out=json", TIMEOUT];
    members_of(&etcdctl(kubernetes, pod, &question, ANSWER).await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn etcdctl_output_that_omits_zero_values_is_parsed() {
        let answer = br#"[{"Endpoint":"https://localhost:2379","Status":{"header":{"cluster_id":1,"member_id":17,
            "revision":3,"raft_term":2},"version":"3.6.16","dbSize":20480,"leader":17,"raftIndex":9,"raftTerm":2,
            "raftAppliedIndex":9,"dbSizeInUse":16384,"storageVersion":"3.6.0","dbSizeQuota":2147483648}}]"#;
        let figures = figures_of(answer).unwrap();
        assert!(figures.leads() && !figures.learner);
        assert_eq!(
            (figures.database_bytes, figures.database_quota_bytes),
            (20_480, Some(2 << 30))
        );
        assert_eq!((figures.raft_index, figures.errors.len()), (9, 0));
        assert!(figures_of(b"[]").is_err());
    }

    #[test]
    fn members_are_sorted_by_name() {
        let answer = br#"{"header":{},"members":[{"ID":2,"name":"db-1","peerURLs":["http://b:2380"]},
            {"ID":1,"name":"db-0","isLearner":true}]}"#;
        let members = members_of(answer).unwrap();
        let shown: Vec<_> = members
            .iter()
            .map(|member| (member.name.as_str(), member.learner))
            .collect();
        assert_eq!(shown, [("db-0", true), ("db-1", false)]);
    }
}
