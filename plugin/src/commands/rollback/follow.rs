//! Writes a rollback order, and follows `status.rollback` until the rollback has finished.

use std::time::Duration;

use anyhow::{Result, bail};
use kube::ResourceExt as _;
use muster_api::protocol::rollback::order::{Order, ROLLBACK, RollbackPhase};
use serde_json::json;
use tokio::time::Instant;

use crate::kubernetes::ApiAccess;
use crate::objects::{ClusterObject, cluster, cluster_api, merge};
use crate::output::tell;
use crate::patience::{LONGEST_JOB, Patience};

/// Interval between polls of the status.
const PAUSE: Duration = Duration::from_secs(1);
/// Timeout for the operator to accept the order, and for a failing API server to recover.
const PATIENCE: Duration = Duration::from_secs(120);

/// The state of an order, according to the EtcdCluster.
#[derive(Debug, PartialEq, Eq)]
enum Standing {
    /// The operator has not accepted the order yet.
    Unseen,
    UnderWay(String),
    Completed(String),
}

/// Orders the rollback, and returns the operator's message once it has completed.
///
/// # Errors
/// It was refused, failed or was cancelled, or its outcome cannot be read.
pub(super) async fn carry_out(kubernetes: &ApiAccess, present: &ClusterObject, order: &Order) -> Result<String> {
    let (name, text) = (present.name_any(), order.to_string());
    annotate(kubernetes, present, Some(&text)).await?;
    let cancel = kubernetes
        .kubectl
        .command(&format!("annotate etcdcluster.etcd.etcd.io {name} {ROLLBACK}-"));
    tell(&format!(
        "Ordered the rollback. Ctrl-C does not stop it; until the switch, this does: `{cancel}`"
    ));
    let mut heard = Instant::now();
    let advice = "The rollback continues without this command. Check status.rollback, and that the operator is running";
    let mut patience = Patience::new(LONGEST_JOB, advice.to_owned());
    loop {
        tokio::time::sleep(PAUSE).await;
        let is_late = heard.elapsed() > PATIENCE;
        let found = match cluster(kubernetes, &name).await {
            Ok(found) => found,
            Err(error) if is_late => bail!("the rollback may still be in progress; check status.rollback: {error:#}"),
            Err(_) => continue,
        };
        match standing(&found, &text)? {
            Standing::Completed(message) => return Ok(message),
            Standing::UnderWay(message) => {
                patience.note(&message)?;
                heard = Instant::now();
            }
            // Left in place, the order could take effect after this command has reported a failure.
            Standing::Unseen if is_late => {
                annotate(kubernetes, present, None).await?;
                bail!(
                    "the operator did not take the order within {} s, so it was withdrawn. Check that the operator \
                     runs, and that it and its CRDs are of a release with rollback",
                    PATIENCE.as_secs()
                );
            }
            Standing::Unseen => {}
        }
    }
}

fn standing(cluster: &ClusterObject, order: &str) -> Result<Standing> {
    let status = cluster.status.as_ref().and_then(|status| status.rollback.clone());
    let Some(status) = status.filter(|status| status.order == order) else {
        if cluster.annotations().get(ROLLBACK).is_none_or(|text| text != order) {
            bail!("the annotation {ROLLBACK} was removed or replaced. Check status.rollback and status.restoredFrom");
        }
        return Ok(Standing::Unseen);
    };
    match status.phase {
        RollbackPhase::Completed => Ok(Standing::Completed(status.message)),
        RollbackPhase::Failed | RollbackPhase::Cancelled => bail!("the rollback did not complete. {}", status.message),
        _ => Ok(Standing::UnderWay(status.message)),
    }
}

/// Writes or removes the order. The UID prevents patching another EtcdCluster that has since taken the name.
async fn annotate(kubernetes: &ApiAccess, cluster: &ClusterObject, order: Option<&str>) -> Result<()> {
    let patch = json!({ "metadata": { "uid": cluster.uid(), "annotations": { ROLLBACK: order } } });
    let name = cluster.name_any();
    let what = format!("change the annotation {ROLLBACK} of {name}");
    merge(&what, cluster_api(kubernetes), &name, patch).await
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::rollback::order::RollbackStatus;

    use super::*;

    #[test]
    fn only_the_status_of_this_order_counts_and_a_failure_has_its_cause() {
        let seen = |annotation: &str, order: &str, phase| {
            let mut cluster = crate::view::tests::cluster();
            cluster.annotations_mut().insert(ROLLBACK.into(), annotation.into());
            let (order, message) = (order.to_owned(), "Why.".to_owned());
            cluster.status.as_mut().unwrap().rollback = Some(RollbackStatus { order, phase, message });
            standing(&cluster, "mine").map_err(|error| error.to_string())
        };
        assert_eq!(seen("mine", "earlier", RollbackPhase::Completed), Ok(Standing::Unseen));
        let why = || "Why.".to_owned();
        assert_eq!(
            seen("next", "mine", RollbackPhase::Switching),
            Ok(Standing::UnderWay(why()))
        );
        assert_eq!(
            seen("mine", "mine", RollbackPhase::Completed),
            Ok(Standing::Completed(why()))
        );
        for phase in [RollbackPhase::Failed, RollbackPhase::Cancelled] {
            assert!(seen("mine", "mine", phase).unwrap_err().ends_with("Why."));
        }
        assert!(
            seen("next", "next", RollbackPhase::Completed)
                .unwrap_err()
                .contains("replaced")
        );
    }
}
