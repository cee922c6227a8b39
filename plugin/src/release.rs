//! Presents a cluster of the etcd chart as an EtcdCluster, so that commands treat both alike.
//!
//! The spec follows from the StatefulSet. The status is what the agents would publish, and each is asked for its part.

mod without_agent;

use std::time::Duration;

use anyhow::Result;
use futures::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt as _;
use muster_api::crd::compaction::EarlyCompaction;
use muster_api::crd::status::{Quorum, SeatStatus};
use muster_api::protocol::names::AGENT_PORT;
use muster_api::protocol::status_report::CLUSTER_PATH;
use muster_api::{EtcdClusterStatus, Names, Reason};
use serde_json::json;

use crate::forward;
use crate::kubernetes::ApiAccess;
use crate::objects::{ChartCluster, ClusterObject, SpecPart, StoragePart, cluster, is_ready, pods};

/// The timeout and the maximum size of an agent's response.
const TIMEOUT: Duration = Duration::from_secs(6);
const LONGEST: usize = 64 * 1024;

/// Reads an EtcdCluster, or else the chart's cluster of that name.
///
/// # Errors
/// Neither exists, or the API server refuses.
pub(crate) async fn any_cluster(kubernetes: &ApiAccess, name: &str) -> Result<ClusterObject> {
    match cluster(kubernetes, name).await {
        Ok(found) => Ok(found),
        Err(error) => of_release(kubernetes, &error.downcast::<ChartCluster>()?.0).await,
    }
}

/// Reads a chart's cluster in any namespace, for a list. If its pods cannot be read, it has no status.
pub(crate) async fn listed_release(kubernetes: &ApiAccess, set: &StatefulSet) -> ClusterObject {
    let mut there = kubernetes.clone();
    there.namespace = set.namespace().unwrap_or_default();
    of_release(&there, set).await.unwrap_or_else(|_| ClusterObject {
        status: None,
        ..assemble(set, 0, Vec::new())
    })
}

async fn of_release(kubernetes: &ApiAccess, set: &StatefulSet) -> Result<ClusterObject> {
    let pods = pods(kubernetes, &Names::new(set.name_any())).await?;
    let parts = pods.values().map(async |pod| {
        let name = pod.name_any();
        let body = forward::get(kubernetes, &name, AGENT_PORT, CLUSTER_PATH, LONGEST, TIMEOUT).await;
        match body.and_then(|body| Ok(serde_json::from_slice(&body)?)) {
            Ok(part) => part,
            Err(error) => unanswered(name, without_agent::explain(kubernetes, pod, &error).await),
        }
    });
    let ready = pods.values().filter(|pod| is_ready(pod)).count();
    Ok(assemble(set, ready.try_into()?, join_all(parts).await))
}

fn unanswered(name: String, why: String) -> EtcdClusterStatus {
    EtcdClusterStatus {
        seats: vec![SeatStatus {
            name,
            why,
            ..SeatStatus::default()
        }],
        ..EtcdClusterStatus::default()
    }
}

fn assemble(set: &StatefulSet, ready: i32, parts: Vec<EtcdClusterStatus>) -> ClusterObject {
    let spec = spec(set);
    // With two leaders, one list is stale. Without a list, the gate counts every seat as a voter.
    let mut status = match parts.iter().filter(|part| part.leader.is_some()).collect::<Vec<_>>()[..] {
        [leader] => leader.clone(),
        _ => EtcdClusterStatus::default(),
    };
    status.seats = parts
        .into_iter()
        .flat_map(|part| part.seats)
        .map(with_findings)
        .collect();
    let sees = |quorum| status.seats.iter().any(|seat| seat.quorum == quorum);
    let phase = match ready {
        _ if spec.size == 0 => Reason::Hibernated.name(),
        0 if sees(Quorum::Lost) && !sees(Quorum::Ok) => Reason::QuorumLost.name(),
        _ if ready == spec.size && status.seats.iter().all(is_well) => "Ready",
        _ => "Degraded",
    };
    (status.phase, status.ready_replicas) = (Some(phase.to_owned()), Some(ready));
    ClusterObject {
        types: None,
        metadata: set.metadata.clone(),
        spec,
        status: Some(status),
    }
}

/// Whether a seat reports nothing that makes a cluster with ready pods `Degraded`.
pub(crate) fn is_well(seat: &SeatStatus) -> bool {
    let faults = [
        Reason::AuthenticationUnsettled,
        Reason::BirthRecordDamaged,
        Reason::CertificateUnusable,
        Reason::VolumeFull,
    ];
    seat.quorum == Quorum::Ok
        && seat.alarms.is_empty()
        && seat.differs_at.is_none()
        && faults.iter().all(|fault| seat.reason != fault.name())
}

/// Adds to a seat's message what the operator would put into conditions.
fn with_findings(mut seat: SeatStatus) -> SeatStatus {
    let alarms = seat
        .alarms
        .iter()
        .map(|alarm| format!("etcd has raised its {alarm} alarm."));
    let is_unexplained = seat.differs_at.is_some() && seat.reason != Reason::MembersDiffer.name();
    let differs = is_unexplained.then(|| "This member's data differs from the majority's.".to_owned());
    let findings: Vec<_> = alarms
        .chain(differs)
        .chain([seat.database_message.clone()])
        .filter(|it| !it.is_empty())
        .collect();
    if !findings.is_empty() {
        // The message of a seat that merely serves is hidden.
        seat.reason = seat.reason.replace(Reason::Serving.name(), "");
        seat.why = format!("{}. {}", seat.why, findings.join(" "));
    }
    seat
}

fn spec(set: &StatefulSet) -> SpecPart {
    let spec = set.spec.clone().unwrap_or_default();
    let containers = spec
        .template
        .spec
        .and_then(|pod| pod.init_containers)
        .unwrap_or_default();
    let mut variables = containers.into_iter().flat_map(|it| it.env.unwrap_or_default());
    let options = variables
        .find(|it| it.name == "MUSTER_ETCD_OPTIONS")
        .and_then(|it| it.value);
    let is_ephemeral = spec.volume_claim_templates.unwrap_or_default().is_empty();
    SpecPart {
        is_release: true,
        early_compaction: Some(EarlyCompaction::of(set)),
        size: spec.replicas.unwrap_or(1),
        etcd_options: options
            .and_then(|text| serde_json::from_str(&text).ok())
            .unwrap_or_default(),
        storage: StoragePart {
            ephemeral: is_ephemeral.then(|| json!({})),
            ..StoragePart::default()
        },
        ..SpecPart::default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn status(ready: i32, parts: Value) -> EtcdClusterStatus {
        let set = serde_json::from_value(json!({ "spec": { "replicas": 2 } })).unwrap();
        assemble(&set, ready, serde_json::from_value(parts).unwrap())
            .status
            .unwrap()
    }

    fn part(quorum: &str, leader: Option<&str>, alarms: &[&str]) -> Value {
        json!({ "leader": leader, "seats": [{ "name": "db-0", "phase": "Voter", "quorum": quorum, "alarms": alarms }] })
    }

    #[test]
    fn ready_pods_do_not_hide_an_alarm_or_an_agent_that_is_locked_out() {
        let phase = |ready, quorum, alarms| status(ready, json!([part(quorum, None, alarms)])).phase.unwrap();
        assert_eq!(phase(2, "Ok", &[]), "Ready");
        assert_eq!(phase(2, "Ok", &["NOSPACE"]), "Degraded");
        assert_eq!(phase(2, "Unknown", &[]), "Degraded");
        assert_eq!(phase(0, "Lost", &[]), "QuorumLost");
    }

    #[test]
    fn two_leaders_count_as_none() {
        let leader = |other| status(2, json!([part("Ok", Some("db-0"), &[]), part("Ok", other, &[])])).leader;
        assert_eq!((leader(None), leader(Some("db-1"))), (Some("db-0".into()), None));
    }
}
