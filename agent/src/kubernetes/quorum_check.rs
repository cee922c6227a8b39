//! The question whether the other voters serve, which an agent that cannot reach them asks through the API server.
//!
//! Question and answer are one annotation of the birth record, the only object that agents may write and read without an
//! operator. The answer repeats the question's random number, which shows without a common clock that it is newer.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use kube::api::{Patch, PatchParams};
use muster_api::HexId;
use muster_api::protocol::names::QUORUM_CHECK_PREFIX as PREFIX;
use muster_membership::{ClusterId, Identity, MemberId, Seat};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::Kubernetes;

/// The value of the annotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QuorumCheck {
    cluster: HexId,
    member: HexId,
    nonce: HexId,
    /// Whether the leader's agent has read the question, and then seen a quorum serve without the member.
    pub(crate) confirmed: bool,
}

impl QuorumCheck {
    /// A new question.
    pub(crate) fn of(asker: Identity) -> Self {
        Self {
            cluster: HexId(asker.cluster.0),
            member: HexId(asker.member.0),
            nonce: HexId(rand::random()),
            confirmed: false,
        }
    }

    pub(crate) fn asker(self) -> Identity {
        Identity {
            member: MemberId(self.member.0),
            cluster: ClusterId(self.cluster.0),
        }
    }

    /// The answer to this question. There is no negative one.
    pub(crate) fn answer(self) -> Self {
        Self {
            confirmed: true,
            ..self
        }
    }
}

/// The checks of all seats.
pub(super) fn checks_in(record: &ConfigMap) -> BTreeMap<Seat, QuorumCheck> {
    let parse = |(name, value): (&String, &String)| {
        Some((
            Seat(name.strip_prefix(PREFIX)?.parse().ok()?),
            serde_json::from_str(value).ok()?,
        ))
    };
    record.annotations().iter().filter_map(parse).collect()
}

impl Kubernetes {
    /// Reads the checks of all seats.
    ///
    /// # Errors
    /// The request failed, or there is no birth record.
    pub(crate) async fn quorum_checks(&self) -> Result<BTreeMap<Seat, QuorumCheck>, kube::Error> {
        let record = self.config_maps.get(&self.config.names().birth_record()).await?;
        Ok(checks_in(&record))
    }

    /// Writes or removes a seat's check. The record's data is not touched.
    ///
    /// # Errors
    /// The request failed, or there is no birth record.
    pub(crate) async fn set_quorum_check(&self, seat: Seat, check: Option<QuorumCheck>) -> Result<(), kube::Error> {
        let (name, value) = (format!("{PREFIX}{}", seat.0), check.map(|it| json!(it).to_string()));
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { name: value } } }));
        let record = self.config.names().birth_record();
        self.config_maps
            .patch(&record, &PatchParams::default(), &patch)
            .await
            .map(drop)
    }
}

#[cfg(test)]
mod tests {
    use muster_test_compatibility::{paths, read};

    use super::*;

    #[test]
    fn the_checks_of_a_release_are_read_and_written_back_whole() {
        for path in paths("stored/outage-configmap.json") {
            let record: ConfigMap = serde_json::from_str(&read(&path)).unwrap();
            let checks = checks_in(&record).into_iter();
            let written = BTreeMap::from_iter(
                checks.map(|(seat, check)| (format!("{PREFIX}{}", seat.0), json!(check).to_string())),
            );
            assert!(!written.is_empty());
            assert_eq!(&written, record.annotations());
        }
    }
}
