//! The end of a reconciliation that does not apply its plan.
//!
//! It writes only the status, and removes the EtcdCluster as the owner of data that the spec retains: a user may switch
//! to `Retain` and delete the cluster while it is paused or stuck. Unless it is paused, its certificates are still renewed.

use muster_api::EtcdCluster;

use crate::cluster::apply::Target;
use crate::cluster::apply::extend::extend_certificates;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::retain::RetainPlan;
use crate::cluster::state::ControllerState;
use crate::cluster::status::{ReconcileOutcome, report, report_released, report_unreleased};
use crate::k8s::error::ReconcileError;
use crate::runtime::context::Context;
use crate::runtime::retry::Next;

/// Releases the retained data and reports the outcome, even if the release fails.
///
/// # Errors
/// A request failed.
pub(super) async fn with_outcome(
    context: &Context,
    observed: &ObservedCluster,
    outcome: ReconcileOutcome<'_>,
) -> Result<(), ReconcileError> {
    let Err(error) = release(context, observed).await else {
        return report(context, observed, &outcome).await;
    };
    report_unreleased(context, observed, outcome, &error).await?;
    Err(error)
}

/// Releases the retained data and reports only that. The rest of the status stays.
///
/// # Errors
/// A request failed.
pub(super) async fn without_outcome(context: &Context, observed: &ObservedCluster) -> Result<(), ReconcileError> {
    release(context, observed).await?;
    report_released(context, observed).await
}

/// Handles the error of a stage, and reports it in the status if a user can act on it. It is no error if the cluster
/// merely has to wait for another object or for its certificates.
pub(super) async fn with_error(state: &ControllerState, observed: &ObservedCluster, error: ReconcileError) -> Next {
    let is_refused = error.refused().is_some() || state.retries.persists(&observed.cluster, &error);
    let (outcome, next) = match &error {
        ReconcileError::Blocked(blocked) => (Some(ReconcileOutcome::blocked(blocked)), Next::refused()),
        ReconcileError::Uncertified(_) => (Some(ReconcileOutcome::uncertified(&error)), Next::refused()),
        _ => (
            is_refused.then(|| ReconcileOutcome::refused(&error)),
            Next::failed(error),
        ),
    };
    let reported = match outcome {
        Some(outcome) => with_outcome(&state.context, observed, outcome).await,
        None => without_outcome(&state.context, observed).await,
    };
    reported.map_or_else(Next::failed, |()| next)
}

/// Renews the certificates with their present content, so that a mistake in the spec does not lock the clients out.
pub(super) async fn extend(context: &Context, cluster: &EtcdCluster) -> Next {
    let extended = Box::pin(extend_certificates(&context.client, cluster)).await;
    extended.map_or_else(Next::failed, Next::after)
}

async fn release(context: &Context, observed: &ObservedCluster) -> Result<(), ReconcileError> {
    let release = RetainPlan::plan(observed);
    if release.is_empty() {
        return Ok(());
    }
    Target::new(&context.client, &observed.cluster).release(&release).await
}
