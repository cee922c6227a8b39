//! Adopts the size of a StatefulSet that was scaled directly.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::ResourceExt;
use kube::api::Patch;
use kube::core::Status;
use muster_api::crd::cluster::EtcdCluster;
use serde_json::json;

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::{merge, merging};
use crate::k8s::{decode, managed_fields};

impl Target<'_> {
    /// Sets `spec.size` to the StatefulSet's size, unless `spec.size` has changed since it was read. Returns the
    /// EtcdCluster's new metadata.
    ///
    /// The precondition covers only that field. Agents write the status constantly during scaling, so a precondition on
    /// the resource version would keep failing.
    pub(crate) async fn adopt(&self, cluster: &EtcdCluster, size: u32) -> Result<ObjectMeta, ReconcileError> {
        let what = format!("set the size of EtcdCluster {} to {size}", cluster.name_any());
        let steps = json!([
            { "op": "test", "path": "/spec/size", "value": cluster.spec.size },
            { "op": "replace", "path": "/spec/size", "value": size },
        ]);
        let steps = serde_json::from_value(steps).map_err(kube::Error::SerdeError);
        let steps = steps.map_err(ReconcileError::writing(what.clone()))?;
        let clusters = decode::clusters(self.client, self.namespace);
        let patch = Patch::Json::<()>(steps);
        let written = match clusters.patch(&cluster.name_any(), &merging(), &patch).await {
            // Both a failed `test` and a denial by an admission policy return `Invalid`.
            Err(kube::Error::Api(status)) if status.is_invalid() => {
                let now = clusters.get(&cluster.name_any()).await;
                let now = now.map_err(ReconcileError::reading("EtcdCluster"))?;
                let resized = now.0.data["spec"]["size"] != json!(cluster.spec.size);
                Err(kube::Error::Api(if resized { conflict(*status) } else { status }))
            }
            written => written,
        };
        Ok(written.map_err(ReconcileError::writing(what))?.0.metadata)
    }

    /// Removes the operator as the field manager of the size that [`Self::adopt`] wrote. Otherwise the user's next
    /// server-side apply with another size would conflict. After a concurrent write to the EtcdCluster, this is left to
    /// the next reconciliation.
    pub(crate) async fn give_up_size(&self, cluster: &ObjectMeta) -> Result<(), ReconcileError> {
        let Some(owners) = managed_fields::given_up(cluster.managed_fields.as_deref().unwrap_or_default()) else {
            return Ok(());
        };
        let name = cluster.name.clone().unwrap_or_default();
        let patch = json!({
            "metadata": { "resourceVersion": cluster.resource_version, "managedFields": owners },
        });
        let clusters = decode::clusters(self.client, self.namespace);
        let what = format!("release ownership of spec.size in EtcdCluster {name}");
        match merge(&clusters, &name, &patch, &what).await {
            Err(error) if !error.is_conflict() => Err(error),
            _ => Ok(()),
        }
    }
}

/// Turns the response into a 409 Conflict.
fn conflict(invalid: Status) -> Box<Status> {
    Box::new(Status {
        code: 409,
        reason: "Conflict".to_owned(),
        ..invalid
    })
}

#[cfg(test)]
mod tests {
    use hyper::{Request, Response, StatusCode};
    use kube::Client;
    use kube::client::Body;
    use muster_api::crd::cluster::EtcdClusterSpec;

    use super::*;
    use crate::k8s::ownership::ClusterIdentity;

    /// The error from adopting size 5 over 3, if the API server answers `Invalid` and then has `size_then`.
    async fn refused(size_then: i32) -> ReconcileError {
        let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let client = Client::new(service, "ns");
        let target = Target {
            inherited: &Default::default(),
            client: &client,
            namespace: "ns",
            cluster: ClusterIdentity { name: "db", uid: "u" },
        };
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(3));
        let invalid =
            json!({ "kind": "Status", "status": "Failure", "message": "no", "reason": "Invalid", "code": 422 });
        let now = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
            "metadata": { "name": "db" }, "spec": { "size": size_then },
        });
        let answering = async {
            for (code, body) in [(StatusCode::UNPROCESSABLE_ENTITY, invalid), (StatusCode::OK, now)] {
                let (_, send) = server.next_request().await.unwrap();
                let body = Body::from(body.to_string().into_bytes());
                send.send_response(Response::builder().status(code).body(body).unwrap());
            }
            std::future::pending().await
        };
        tokio::select! {
            () = answering => unreachable!(),
            adopted = target.adopt(&cluster, 5) => adopted.unwrap_err(),
        }
    }

    #[tokio::test]
    async fn a_refused_adoption_is_a_conflict_only_if_the_size_has_changed() {
        let conflict = refused(4).await;
        assert!(conflict.is_conflict(), "{conflict}");
        let refusal = refused(3).await;
        assert!(!refusal.is_conflict(), "{refusal}");
        assert_eq!(refusal.refused(), Some("no"));
    }
}
