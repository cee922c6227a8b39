//! Deletes what the [gate](muster_api::gate) permits.

use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{ApiResource, DeleteParams, DynamicObject, Preconditions};
use muster_api::gate::Permit;

use super::Kubernetes;

impl Kubernetes {
    /// Deletes the permitted pod, but not another one that has since taken its name.
    ///
    /// # Errors
    /// The API server refuses.
    pub(crate) async fn end_pod(&self, permit: &Permit<Pod>) -> kube::Result<()> {
        let kind = ApiResource::erase::<Pod>(&());
        let pods: Api<DynamicObject> = Api::namespaced_with(self.client(), &self.config.namespace, &kind);
        let exactly = DeleteParams::default().preconditions(Preconditions {
            uid: Some(permit.uid().to_owned()),
            resource_version: None,
        });
        match pods.delete(permit.name(), &exactly).await {
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
            deleted => deleted.map(drop),
        }
    }
}
