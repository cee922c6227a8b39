//! One etcd cluster as a plain manifest: the objects that the operator would
//! make, without an owner.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::crd::cluster::EtcdClusterSpec;
use muster_api::crd::tls::Tls;
use muster_api::protocol::birth::{key, transport_text};

use crate::cli::AGENT_IMAGE;
use crate::cluster::build::{self, birth_record};
use crate::cluster::desired::DesiredCluster;
use crate::cluster::plan::size;
use crate::cluster::plan::size_input::SizeInput;
use crate::yaml::{manifest, yaml};

/// The cluster's name.
const NAME: &str = "etcd";

const COMMENT: &str = "\
Generated. An etcd cluster that runs without the operator or the CRDs:
  kubectl apply -f no-operator.yaml
  kubectl scale statefulset etcd --replicas=3
Its traffic is unencrypted; no-operator-tls.yaml is the same cluster with TLS.
To let the operator take it over, create an EtcdCluster with the same name.
Without an EtcdCluster, the agents cannot publish their status. Query an agent directly:
  kubectl get --raw /api/v1/namespaces/NAMESPACE/pods/etcd-0:2382/proxy/status";

const COMMENT_TLS: &str = "\
Generated. An etcd cluster with TLS that runs without the operator or the CRDs.
The first command creates the Secrets with its certificates:
  muster-operator certificates --name etcd --namespace NAMESPACE | kubectl create -f -
  kubectl apply -f no-operator-tls.yaml
  kubectl scale statefulset etcd --replicas=3
To let the operator take it over, create an EtcdCluster with the same name.";

/// The cluster in plain text.
pub fn text() -> anyhow::Result<String> {
    cluster(COMMENT, None)
}

/// The cluster with TLS.
pub fn with_tls() -> anyhow::Result<String> {
    cluster(COMMENT_TLS, Some(Tls::default()))
}

fn cluster(comment: &str, tls: Option<Tls>) -> anyhow::Result<String> {
    let spec = EtcdClusterSpec {
        tls,
        ..EtcdClusterSpec::of_size(1)
    };
    let cluster = DesiredCluster::standalone(NAME, &spec, AGENT_IMAGE)?;
    let plan = size::plan(&SizeInput {
        size: cluster.spec.size,
        ..SizeInput::default()
    });
    let objects = build::dependents(&cluster);
    let mut set: StatefulSet = build::stateful_set(&cluster, &plan, build::template(&cluster, AGENT_IMAGE));
    // Left to Kubernetes' default, so that applying the manifest again never
    // undoes a scaling.
    if let Some(spec) = &mut set.spec {
        spec.replicas = None;
    }
    let reached =
        transport_text(cluster.spec.transport).map(|text| BTreeMap::from([(key::TLS.to_owned(), text.to_owned())]));
    let record = ConfigMap {
        data: reached,
        ..birth_record::empty(&cluster)
    };
    let mut documents = vec![
        yaml(&objects.account)?,
        yaml(&objects.role)?,
        yaml(&objects.binding)?,
        yaml(&objects.peers)?,
        yaml(&objects.clients)?,
        yaml(&objects.budget)?,
    ];
    if objects.creates_policy {
        documents.push(yaml(&objects.policy)?);
    }
    documents.extend([yaml(&record)?, yaml(&set)?]);
    Ok(manifest(comment, documents))
}
