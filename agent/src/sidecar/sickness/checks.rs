//! Follows the quorum checks in the birth record, for the agent that asks and for the one that answers.
//!
//! New trouble is polled, because the same fault may have silenced the watch. Lasting trouble is left to the watch, if that works.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::{Seat, Time};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::kubernetes::{QuorumCheck, WatchedRecord};
use crate::sidecar::context::Context;
use crate::sidecar::observe::LASTING;

pub(super) struct Checks<'a> {
    ctx: &'a Context,
    record: watch::Receiver<Option<WatchedRecord>>,
    trouble_since: Time,
}

impl<'a> Checks<'a> {
    pub(super) fn new(ctx: &'a Context, trouble_since: Time) -> Self {
        Self {
            ctx,
            record: ctx.watched_record.subscribe(),
            trouble_since,
        }
    }

    /// The current checks of all seats.
    pub(super) async fn read(&mut self) -> Result<BTreeMap<Seat, QuorumCheck>, kube::Error> {
        self.record.mark_unchanged();
        match self.watched() {
            Some(checks) => Ok(checks),
            None => self.ctx.api.quorum_checks().await,
        }
    }

    /// Waits until the checks may have changed since they were read, or it is time to repeat a request that failed.
    pub(super) async fn wait(&mut self, polling_interval: Duration) {
        let interval = if self.watched().is_some() {
            LASTING
        } else {
            polling_interval
        };
        _ = timeout(interval, self.record.changed()).await;
    }

    fn watched(&self) -> Option<BTreeMap<Seat, QuorumCheck>> {
        if self.ctx.now().since(self.trouble_since) < LASTING {
            return None;
        }
        self.record.borrow().as_ref().map(|record| record.checks.clone())
    }
}
