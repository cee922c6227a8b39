//! The way back to an earlier minor version of etcd, as the operator asks for it; kept by the agent beside the leader.
//!
//! etcd starts with newer data only after it has made that readable for the earlier version. It does so when it is asked to
//! (`Downgrade`), and lets nobody join meanwhile. It ends that by itself when all members run the earlier version.
//!
//! ```text
//!   all wanted seats vote ──▶ enabled ──▶ data readable ──▶ the operator replaces pods ──▶ all run it
//!                                 └── nobody asks for it any more, or a seat is to join ──▶ cancelled
//! ```

use std::sync::Arc;
use std::time::Duration;

use muster_api::version::MinorVersion;
use muster_membership::Workload;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::etcd::Etcd;
use crate::kubernetes::WorkloadReader;
use crate::sidecar::agent::Agent;
use crate::sidecar::member::last_reports;

/// Pause after a request: etcd's leader carries it out within that time.
const PAUSE: Duration = Duration::from_secs(5);

/// A request to etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DowngradeStep {
    Enable(MinorVersion),
    Cancel,
}

/// The facts that the next step depends on.
#[derive(Debug, Clone, Copy)]
struct WayBackFacts {
    /// The version that the operator asks for.
    asked: Option<MinorVersion>,
    /// True if etcd is on its way back.
    enabled: bool,
    /// The oldest version that can read the database.
    storage: Option<MinorVersion>,
    /// The oldest version of a member that runs.
    oldest: Option<MinorVersion>,
    /// True if all wanted seats vote.
    complete: bool,
    /// True if nobody else is listed.
    settled: bool,
}

impl Agent {
    /// Starts the task that asks etcd for what the channel says.
    pub(crate) fn keep_downgrade(&self) -> watch::Sender<Option<DowngradeStep>> {
        let (sender, step) = watch::channel(None);
        tokio::spawn(ask(
            self.ctx.etcd.clone(),
            self.ctx.workload.clone(),
            self.ctx.local_url(),
            step,
        ));
        sender
    }

    /// The request that etcd is due, for the agent beside the leader.
    pub(crate) fn downgrade_step(&self) -> Option<DowngradeStep> {
        let list = self.member.observed.local_list.as_ref()?;
        let Some(Workload::Wants(wanted)) = self.member.observed.hint else {
            return None;
        };
        let votes = |seat| list.of(seat).any(|(_, member)| member.started() && !member.learner);
        let facts = WayBackFacts {
            asked: self.ctx.workload.downgrade(),
            enabled: self.member.release.goes_back_to.is_some()
                || last_reports(&self.member.observed).any(|report| report.downgrades),
            storage: self.member.release.storage,
            oldest: self
                .member
                .release
                .minor()
                .into_iter()
                .chain(self.member.oldest_version)
                .min(),
            complete: wanted.seats().all(votes),
            settled: list.members.len() <= wanted.0 as usize,
        };
        // Without an operator, people change versions by hand.
        let owned = self.ctx.workload.cluster().borrow().is_some();
        next(facts).filter(|step| owned || *step != DowngradeStep::Cancel)
    }

    /// The oldest minor version that can start with the data, now and after whatever etcd does next with it.
    pub(crate) fn storage_version(&self) -> Option<MinorVersion> {
        match self.member.release.minor() {
            // The version of the cluster follows that of its members, unless it is on its way back.
            Some(version) => self
                .member
                .release
                .goes_back_to
                .and(self.member.release.storage)
                .or(Some(version)),
            None => self
                .member
                .volume
                .as_ref()?
                .identity()
                .storage_version
                .as_ref()?
                .parse()
                .ok(),
        }
    }

    /// Notes on the volume which etcd can start with its data: one that does not start says nothing.
    pub(crate) fn note_storage_version(&mut self) {
        let says = self.member.release.storage.or(self.member.release.minor());
        let Some(says) = says.map(|version| version.to_string()) else {
            return;
        };
        let noted = self
            .member
            .volume
            .as_ref()
            .map(|volume| &volume.identity().storage_version);
        if noted.is_some_and(|noted| noted.as_ref() != Some(&says))
            && let Err(error) = self.member.update_volume(|id| id.storage_version = Some(says))
        {
            tracing::warn!(%error, "the version of the data could not be noted on the volume");
        }
    }
}

fn next(facts: WayBackFacts) -> Option<DowngradeStep> {
    match (facts.asked, facts.enabled) {
        (Some(to), false) => {
            (facts.complete && facts.settled && facts.storage > Some(to)).then_some(DowngradeStep::Enable(to))
        }
        (None, true) => Some(DowngradeStep::Cancel),
        // A member of the earlier version keeps the cluster's version down by itself, and a seat may join then.
        (Some(to), true) => (!facts.complete && facts.oldest <= Some(to)).then_some(DowngradeStep::Cancel),
        (None, false) => None,
    }
}

async fn ask(etcd: Etcd, workload: Arc<WorkloadReader>, url: String, mut wish: watch::Receiver<Option<DowngradeStep>>) {
    while let Ok(Some(step)) = wish.wait_for(Option::is_some).await.map(|step| *step) {
        let asked = workload.downgrade();
        // The watch may be behind, and a pod of the earlier version on its way.
        let confirmed = workload.read().await.is_ok() && workload.downgrade() == asked;
        if confirmed {
            let to = match step {
                DowngradeStep::Enable(to) => Some(to),
                DowngradeStep::Cancel => None,
            };
            match etcd.downgrade(&url, to).await {
                Ok(()) => tracing::info!(?step, "etcd's way back to an earlier version"),
                Err(error) => {
                    tracing::info!(?step, %error, "etcd refuses to change its way back to an earlier version")
                }
            }
        }
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: MinorVersion = MinorVersion(3, 6);
    const NEW: MinorVersion = MinorVersion(3, 7);

    fn facts(asked: Option<MinorVersion>, enabled: bool) -> WayBackFacts {
        WayBackFacts {
            asked,
            enabled,
            storage: Some(NEW),
            oldest: Some(NEW),
            complete: true,
            settled: true,
        }
    }

    #[test]
    fn etcd_is_asked_to_go_back_once_nobody_is_to_join() {
        let asked = facts(Some(OLD), false);
        assert_eq!(next(asked), Some(DowngradeStep::Enable(OLD)));
        assert_eq!(
            next(WayBackFacts {
                complete: false,
                ..asked
            }),
            None
        );
        let settled = false;
        assert_eq!(next(WayBackFacts { settled, ..asked }), None);
        // The data is ready: the first members of the new version have changed nothing yet, or it is done.
        let storage = Some(OLD);
        assert_eq!(next(WayBackFacts { storage, ..asked }), None);
        assert_eq!(next(facts(None, false)), None);
    }

    #[test]
    fn a_way_back_ends_when_nobody_asks_for_it_or_a_seat_is_to_join() {
        assert_eq!(next(facts(None, true)), Some(DowngradeStep::Cancel));
        let back = facts(Some(OLD), true);
        assert_eq!(next(back), None);
        let joins = WayBackFacts {
            complete: false,
            ..back
        };
        // The cluster's version would rise again, and pods of the earlier one could not start.
        assert_eq!(next(joins), None);
        let oldest = Some(OLD);
        assert_eq!(next(WayBackFacts { oldest, ..joins }), Some(DowngradeStep::Cancel));
        // One that leaves holds nothing up.
        let settled = false;
        let leaves = WayBackFacts {
            oldest,
            settled,
            ..back
        };
        assert_eq!(next(leaves), None);
    }
}
