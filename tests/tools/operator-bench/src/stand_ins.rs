//! Stand-ins for what a StatefulSet controller, kubelets and agents write about a cluster of one ready member.

use anyhow::{Context as _, Result};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod};
use kube::api::{Patch, PatchParams, PostParams};
use kube::{Api, Client, Resource, ResourceExt as _};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::protocol::birth::{BirthRecord, key};
use muster_api::protocol::names::{LEADER_MANAGER, Names, agent_manager};
use muster_api::protocol::transport::PeerListener;
use muster_api::values::id::HexId;
use serde_json::{Value, json};

use crate::clusters::Clusters;

/// The revision of every StatefulSet's template.
const REVISION: &str = "stand-in";
/// The ID of every cluster, and of its member.
const ID: HexId = HexId(7);

/// Writes them for every cluster.
pub(crate) async fn write(clusters: &Clusters) -> Result<()> {
    clusters
        .each(async |namespace, name| {
            let seat = StandIn {
                client: clusters.client.clone(),
                namespace,
                names: Names::new(name),
            };
            let sets: Api<StatefulSet> = Api::namespaced(seat.client.clone(), &seat.namespace);
            let set = sets.get(seat.names.stateful_set()).await?;
            seat.volume(&set).await?;
            seat.pod(&set).await?;
            seat.agent(&set).await
        })
        .await
}

/// Seat 0 of a cluster.
struct StandIn {
    client: Client,
    namespace: String,
    names: Names,
}

impl StandIn {
    async fn volume(&self, set: &StatefulSet) -> Result<()> {
        let spec = set.spec.as_ref().context("a StatefulSet without a spec")?;
        let template = spec.volume_claim_templates.iter().flatten().next();
        let mut claim = template.context("a StatefulSet without claims")?.clone();
        claim.metadata.name = Some(self.names.claim(0));
        claim.metadata.labels.clone_from(&spec.selector.match_labels);
        claim
            .annotations_mut()
            .insert("pv.kubernetes.io/bind-completed".into(), "yes".into());
        claim.status = None;
        let claims: Api<PersistentVolumeClaim> = Api::namespaced(self.client.clone(), &self.namespace);
        claims.create(&PostParams::default(), &claim).await?;
        Ok(())
    }

    async fn pod(&self, set: &StatefulSet) -> Result<()> {
        let template = set.spec.as_ref().map(|spec| spec.template.clone()).unwrap_or_default();
        let (mut metadata, mut spec) = (template.metadata.unwrap_or_default(), template.spec);
        metadata.name = Some(self.names.pod(0));
        let labels = metadata.labels.get_or_insert_default();
        labels.insert("controller-revision-hash".into(), REVISION.into());
        metadata.owner_references = set.controller_owner_ref(&()).map(|owner| vec![owner]);
        if let Some(spec) = &mut spec {
            spec.node_name = Some("node".into());
            let claim = json!({ "name": "data", "persistentVolumeClaim": { "claimName": self.names.claim(0) } });
            spec.volumes
                .get_or_insert_default()
                .push(serde_json::from_value(claim)?);
        }
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &self.namespace);
        let pod = Pod {
            metadata,
            spec,
            status: None,
        };
        pods.create(&PostParams::default(), &pod).await?;
        let ready = json!({ "status": { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }] } });
        let name = self.names.pod(0);
        pods.patch_status(&name, &PatchParams::default(), &Patch::Merge(ready))
            .await?;
        let status = json!({ "status": {
            "observedGeneration": set.metadata.generation, "replicas": 1, "readyReplicas": 1, "availableReplicas": 1,
            "currentRevision": REVISION, "updateRevision": REVISION, "updatedReplicas": 1, "currentReplicas": 1,
        } });
        let sets: Api<StatefulSet> = Api::namespaced(self.client.clone(), &self.namespace);
        sets.patch_status(&set.name_any(), &PatchParams::default(), &Patch::Merge(status))
            .await?;
        Ok(())
    }

    /// The birth record and the status, as the agent of a cluster's only member writes them.
    async fn agent(&self, set: &StatefulSet) -> Result<()> {
        let records: Api<ConfigMap> = Api::namespaced(self.client.clone(), &self.namespace);
        let record = records.get(&self.names.birth_record()).await?;
        let data = record.data.unwrap_or_default();
        let owner = data.get(key::OWNER).cloned().unwrap_or_default();
        let formed = json!({ "data": BirthRecord::formed(owner, ID).to_data() });
        let merge = PatchParams::default();
        records
            .patch(&self.names.birth_record(), &merge, &Patch::Merge(formed))
            .await?;
        let version = set.annotations().get(muster_api::protocol::workload::VERSION);
        let pod = self.names.pod(0);
        let url = self
            .names
            .peer_url(PeerListener::Plain, 0, &self.namespace, "cluster.local");
        let member = json!({ "id": ID, "name": pod, "peerURL": url, "role": "Voter", "started": true });
        let members = json!({ "clusterID": ID, "leader": pod, "members": [member] });
        self.publish(LEADER_MANAGER, members).await?;
        let seat = json!({ "name": pod, "phase": "Voter", "reason": "Serving", "why": "etcd serves.", "memberID": ID,
            "quorum": "Ok", "voters": 1, "version": version });
        self.publish(&agent_manager(&pod), json!({ "seats": [seat] })).await
    }

    async fn publish(&self, manager: &str, status: Value) -> Result<()> {
        let clusters: Api<EtcdCluster> = Api::namespaced(self.client.clone(), &self.namespace);
        let patch = json!({ "apiVersion": EtcdCluster::api_version(&()), "kind": "EtcdCluster", "status": status });
        let parameters = PatchParams::apply(manager).force();
        clusters
            .patch_status(self.names.cluster(), &parameters, &Patch::Apply(patch))
            .await?;
        Ok(())
    }
}
