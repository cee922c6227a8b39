//! Adds annotations to running pods.

use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::Patch;
use serde_json::json;

use super::Target;
use crate::cluster::plan::pod_annotations::PodUpdate;
use crate::k8s::error::error_message;
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::merging;

impl Target<'_> {
    /// Annotates the pods, and returns whether that has to be retried. etcd does not need the annotations, so a failure
    /// is only logged, and a refusal by RBAC or admission waits for the cluster's next reconciliation.
    pub(crate) async fn annotate_pods(&self, updates: &[PodUpdate]) -> bool {
        let pods: Api<Lenient<Pod>> = Api::namespaced(self.client.clone(), self.namespace);
        let mut retry = false;
        for update in updates {
            // The UID is immutable, so the patch fails for another pod of this name.
            let patch = json!({ "metadata": { "uid": update.uid, "annotations": update.annotations } });
            let Err(error) = pods.patch(&update.name, &merging(), &Patch::Merge(patch)).await else {
                continue;
            };
            retry |= !matches!(&error, kube::Error::Api(status) if [400, 403, 404, 422].contains(&status.code));
            tracing::warn!(
                namespace = self.namespace,
                pod = update.name,
                error = error_message(&error),
                "cannot annotate the pod; cluster-autoscaler may keep its node"
            );
        }
        retry
    }
}

#[cfg(test)]
mod tests {
    use hyper::{Request, Response};
    use kube::Client;
    use kube::client::Body;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
    use serde_json::Value;

    use super::*;

    #[tokio::test]
    async fn the_patch_names_the_pods_uid_and_only_a_passing_failure_is_retried() {
        for (code, retried) in [(200_u16, false), (403, false), (422, false), (429, true), (500, true)] {
            let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
            let client = Client::new(service, "ns");
            let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
            cluster.metadata.namespace = Some("ns".into());
            let updates = [PodUpdate {
                name: "db-0".into(),
                uid: "u".into(),
                annotations: [("a", "b")].into(),
            }];
            let answering = async {
                let (request, send) = server.next_request().await.unwrap();
                assert_eq!(request.uri().path(), "/api/v1/namespaces/ns/pods/db-0");
                let body = request.into_body().collect_bytes().await.unwrap();
                let answer = match code {
                    200 => json!({ "metadata": {} }),
                    _ => json!({ "kind": "Status", "status": "Failure", "message": "no", "code": code }),
                };
                let answer = Body::from(answer.to_string().into_bytes());
                send.send_response(Response::builder().status(code).body(answer).unwrap());
                serde_json::from_slice::<Value>(&body).unwrap()
            };
            let target = Target::new(&client, &cluster);
            let (patch, retry) = tokio::join!(answering, target.annotate_pods(&updates));
            assert_eq!(
                patch,
                json!({ "metadata": { "uid": "u", "annotations": { "a": "b" } } })
            );
            assert_eq!(retry, retried, "{code}");
        }
    }
}
