//! Lets a rollout of the etcd chart continue while there is no quorum, by deleting the pods that [`pods_to_end`] permits.
//! Any agent may do so, because the pods that fail may have an older one, or none.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::task::Task;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::upgrade_check::read;
use crate::upgrade_check::stuck::pods_to_end;
use crate::wording;

/// The interval between two checks, and the timeout of each. A pod ends only if two checks in a row permit it.
const INTERVAL: Duration = Duration::from_secs(8);

/// The loop's handle on the task.
#[derive(Debug)]
pub(super) struct Rollout {
    ctx: Arc<Context>,
    /// Whether a rollout is under way while the local member has no leader.
    task: Task<bool>,
}

impl Rollout {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        let task = Task::spawn(|input| run(ctx.clone(), input));
        Self { ctx: ctx.clone(), task }
    }

    pub(super) fn update(&self, view: &MemberView<'_>) {
        let has_leader = view
            .observed
            .local
            .fresh(view.now)
            .is_some_and(|it| it.leader.is_some());
        self.task
            .set(wording::is_chart() && self.ctx.workload.rolls() && !has_leader);
    }
}

async fn run(ctx: Arc<Context>, mut may_be_stuck: watch::Receiver<bool>) {
    while may_be_stuck.wait_for(|it| *it).await.is_ok() {
        sleep(INTERVAL).await;
        let mut before = Vec::new();
        while *may_be_stuck.borrow() {
            let earlier = std::mem::take(&mut before);
            let check = async {
                let permits = pods_to_end(&ctx.names, &read::cluster(&ctx.api.client(), &ctx.names).await?);
                for permit in permits.iter().filter(|permit| earlier.contains(*permit)) {
                    tracing::info!(
                        pod = permit.name(),
                        "deleting an outdated pod, because the rollout cannot continue without a quorum"
                    );
                    ctx.api.end_pod(permit).await?;
                }
                anyhow::Ok(permits)
            };
            match timeout(INTERVAL, check).await.unwrap_or_else(|late| Err(late.into())) {
                Ok(permits) => before = permits,
                Err(error) => tracing::warn!(%error, "cannot check whether the rollout is stuck"),
            }
            sleep(INTERVAL).await;
        }
    }
}
