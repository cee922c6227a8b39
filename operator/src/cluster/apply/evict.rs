//! Evicts pods through the Eviction API.

use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{DeleteParams, PostParams};
use kube::core::Status;
use muster_api::gate::Permit;
use serde_json::{Value, json};

use super::Target;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::delete_preconditions;

#[cfg(test)]
mod tests;

/// The API server's response to an eviction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Eviction {
    /// The pod is terminating.
    Done,
    /// The pod is gone or was replaced, or the API server is throttling. The next reconciliation decides again.
    Again,
    /// A PodDisruptionBudget forbids it for now, usually because the cluster's own has not counted all pods yet. Holds
    /// the API server's message.
    NotNow(String),
    /// The eviction is denied until an administrator changes something. Holds the API server's message.
    Refused(String),
}

impl Target<'_> {
    /// Evicts a pod, with its UID as a precondition.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn evict_gracefully(&self, pod: &Permit<Pod>) -> Result<Eviction, ReconcileError> {
        self.evict_within(pod, None).await
    }

    /// Evicts a pod without waiting for its node. The API server does not consult the PodDisruptionBudget for a pod that
    /// is terminating or pending.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn evict_at_once(&self, pod: &Permit<Pod>) -> Result<Eviction, ReconcileError> {
        self.evict_within(pod, Some(0)).await
    }

    /// Sends the request itself: kube's `Api::evict` names the options `delete_options`, which the API server ignores.
    async fn evict_within(&self, pod: &Permit<Pod>, seconds: Option<u32>) -> Result<Eviction, ReconcileError> {
        let options = DeleteParams {
            grace_period_seconds: seconds,
            ..delete_preconditions(pod.uid(), None)
        };
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), self.namespace);
        let eviction = json!({
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": { "name": pod.name() },
            "deleteOptions": options,
        });
        let parameters = PostParams::default();
        let sent = pods.create_subresource::<_, Value>("eviction", pod.name(), &parameters, &eviction);
        let error = match sent.await {
            Ok(_) => return Ok(Eviction::Done),
            Err(error) => error,
        };
        let answer = match &error {
            kube::Error::Api(status) => answer(status),
            _ => None,
        };
        answer.ok_or_else(|| ReconcileError::writing(format!("evict {}", pod.name()))(error))
    }
}

/// Classifies an error response; `None` if it says nothing about the eviction. The API server returns 500 for a pod
/// with two PodDisruptionBudgets, whatever they allow. An admission policy or a webhook denies with its own code.
fn answer(status: &Status) -> Option<Eviction> {
    let words = || status.message.clone();
    match status.code {
        404 | 409 => Some(Eviction::Again),
        429 => Some(match budget(status) {
            Some(cause) => Eviction::NotNow(format!("{} {cause}", status.message)),
            None => Eviction::Again,
        }),
        400 | 403 | 422 => Some(Eviction::Refused(words())),
        500 if status.message.contains("PodDisruptionBudget") => Some(Eviction::Refused(words())),
        _ => None,
    }
}

/// The message of the PodDisruptionBudget that caused a 429; `None` if the cause is throttling.
fn budget(status: &Status) -> Option<&str> {
    let causes = status.details.as_ref().map(|details| details.causes.as_slice());
    let of_budget = causes
        .unwrap_or_default()
        .iter()
        .find(|cause| cause.reason == "DisruptionBudget");
    of_budget.map(|cause| cause.message.as_str())
}
