//! Compares the members' data. A faulty disk or a bug in etcd can change one member's data, and its clients then read
//! wrong values.
//!
//! At each compaction etcd hashes everything that it keeps. Each agent fetches that hash from its own member, and compares
//! it with the hashes that the other agents report. A mismatch starts a [`data_check`](super::data_check).
//! For a large database, it [waits for the next compaction](super::superseded).
//!
//! etcd has its own check (`CompactHashCheck`), but with that, one faulty member makes every member refuse every
//! request.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::{Result, ensure};
use futures::future::join_all;
use muster_api::protocol::status_report::DataHash;
use muster_api::values::agreement::{Agreement, with_majority};
use muster_compare::QUICK_TO_HASH;
use muster_membership::Identity;
use tokio::sync::watch;
use tokio::time::sleep;

use super::followers::report_of;
use super::superseded::Compactions;
use crate::etcd::{ListedMember, MemberStatus};
use crate::net::pod_metrics::LastCompaction;
use crate::sidecar::context::Context;

/// The interval between checks, in seconds. They begin with each minute of the clock, so that all agents pick the same
/// compaction, even if etcd compacts every few seconds.
const PERIOD: u64 = 60;
/// The time between the two reads of the metrics that show whether a hash is ready.
const CONFIRMATION: Duration = Duration::from_secs(5);
/// The timeout for each request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of hashes to keep, because other agents may not have fetched the newest one yet.
const KEPT: usize = 3;

/// The local member's hashes, and the result of their comparison.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct HashCheckResult {
    /// The member that the result is about. After a repair, the seat has a new one before the next check notices.
    member: Option<Identity>,
    /// The most recent hashes, newest last.
    pub(crate) hashes: Vec<DataHash>,
    /// The revision at which the data differs from that of the majority.
    pub(super) differs_at: Option<i64>,
}

/// Compares the local member's data hashes with those of the other voters.
///
/// The task runs on its own timer in every agent and takes no input from the loop, so it has no `update`.
#[derive(Debug)]
pub(crate) struct HashCheck {
    result: watch::Receiver<HashCheckResult>,
}

impl HashCheck {
    /// Starts the task.
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        let (data, result) = watch::channel(HashCheckResult::default());
        let worker = HashCheckWorker {
            ctx: ctx.clone(),
            asked: None,
            judged: None,
            compactions: Compactions::default(),
            data,
        };
        tokio::spawn(worker.work());
        Self { result }
    }

    /// What is known about the data of this member, which is the local one.
    pub(crate) fn result_of(&self, member: Option<Identity>) -> HashCheckResult {
        let result = self.result.borrow();
        if result.member == member {
            result.clone()
        } else {
            HashCheckResult::default()
        }
    }
}

struct HashCheckWorker {
    ctx: Arc<Context>,
    /// The revision whose hash was last requested.
    asked: Option<i64>,
    /// The revision of the last hash that was compared.
    judged: Option<i64>,
    compactions: Compactions,
    data: watch::Sender<HashCheckResult>,
}

impl HashCheckWorker {
    async fn work(mut self) {
        loop {
            let clock = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
            let into_period = Duration::new(clock.as_secs() % PERIOD, clock.subsec_nanos());
            sleep(Duration::from_secs(PERIOD).saturating_sub(into_period)).await;
            if let Err(error) = self.check().await {
                tracing::debug!("cannot compare the members' data: {error:#}");
            }
        }
    }

    async fn check(&mut self) -> Result<()> {
        let url = self.ctx.local_url();
        let own = self.ctx.etcd.status(&url, REQUEST_TIMEOUT).await?;
        let member = Some(own.status.identity);
        if self.data.borrow().member != member {
            (self.asked, self.judged) = (None, None);
            self.data.send_replace(HashCheckResult {
                member,
                ..HashCheckResult::default()
            });
        }
        if let Some(revision) = self.new_hash(own.usage.used).await? {
            self.asked = Some(revision);
            let hash = self.ctx.etcd.data_hash(&url, revision, REQUEST_TIMEOUT).await?;
            // A hash computed on demand covers fewer revisions than the other members' hashes.
            ensure!(
                hash.since < revision,
                "etcd no longer has the hash of revision {revision}"
            );
            self.data.send_modify(|data| {
                data.hashes.push(hash);
                let superfluous = data.hashes.len().saturating_sub(KEPT);
                data.hashes.drain(..superfluous);
            });
            // The other agents are fetching theirs.
            sleep(CONFIRMATION).await;
        }
        let newest = self.data.borrow().hashes.last().map(|hash| hash.revision);
        // Recheck a mismatch, because the other members may have been replaced or removed since.
        let differs = self.data.borrow().differs_at.is_some();
        if newest.is_some() && (newest != self.judged || differs) {
            self.compare(&own).await?;
        }
        Ok(())
    }

    /// The revision of a compaction whose hash is harmless to request, and has not been requested yet.
    async fn new_hash(&mut self, bytes_in_use: u64) -> Result<Option<i64>> {
        let before = self.read_compaction().await?;
        if bytes_in_use > QUICK_TO_HASH {
            let superseded = self.compactions.superseded();
            return Ok(superseded.filter(|revision| Some(*revision) > self.asked));
        }
        if before.revision.is_none() || before.revision == self.asked {
            return Ok(None);
        }
        sleep(CONFIRMATION).await;
        Ok(hashed(before, self.read_compaction().await?))
    }

    async fn read_compaction(&mut self) -> Result<LastCompaction> {
        let page = self.ctx.etcd_metrics(REQUEST_TIMEOUT).await?;
        let compaction = page.last_compaction();
        self.compactions.note(compaction.revision);
        Ok(compaction)
    }

    /// Compares the hashes with those of the other voters whose agents respond.
    async fn compare(&mut self, own: &MemberStatus) -> Result<()> {
        let mut voters = self.ctx.etcd.listed_members(&self.ctx.local_url()).await?;
        voters.retain(|member| !member.learner);
        let others = voters.iter().filter(|other| other.id != own.status.identity.member);
        let hashes: Vec<_> = join_all(others.map(|other| self.hashes_of(other, own))).await;
        let hashes: Vec<_> = hashes.into_iter().flatten().collect();
        let mine = self.data.borrow().hashes.clone();
        let Some(verdict) = judge(&mine, &hashes, voters.len(), self.judged) else {
            return Ok(());
        };
        self.judged = Some(verdict.revision);
        let differs_at = verdict.differs.then_some(verdict.revision);
        self.data.send_modify(|data| data.differs_at = differs_at);
        Ok(())
    }

    /// The hashes that another member's agent reports. `None` if it reports none, or if its etcd has another version,
    /// which may hash differently.
    async fn hashes_of(&self, other: &ListedMember, own: &MemberStatus) -> Option<Vec<DataHash>> {
        let identity = Identity {
            member: other.id,
            ..own.status.identity
        };
        let report = report_of(&self.ctx.config, &other.url, identity).await.ok()?;
        (report.version == own.release.version).then_some(report.data_hashes)
    }
}

/// The revision of the compaction `before`, if etcd probably has its hash: the compaction has finished, or a later one has begun.
fn hashed(before: LastCompaction, now: LastCompaction) -> Option<i64> {
    let is_ready = now.any_finished && (now.revision > before.revision || !now.running);
    before.revision.filter(|_| is_ready)
}

/// The hash among `theirs` that covers the same revisions as `own`.
pub(super) fn same_compaction<'a>(own: &DataHash, theirs: &'a [DataHash]) -> Option<&'a DataHash> {
    theirs
        .iter()
        .find(|other| (other.revision, other.since) == (own.revision, own.since))
}

/// The result of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Verdict {
    revision: i64,
    /// Whether the majority has other data, or all members have reported and there is no majority.
    differs: bool,
}

/// Compares the newest hash that enough members have for a verdict, if any. Hashes older than the one `judged` last are
/// ignored: they would revert the last verdict whenever an agent is briefly unresponsive.
fn judge(mine: &[DataHash], others: &[Vec<DataHash>], voters: usize, judged: Option<i64>) -> Option<Verdict> {
    let mut recent = mine.iter().rev().take_while(|own| Some(own.revision) >= judged);
    recent.find_map(|own| {
        let theirs = others.iter().filter_map(|hashes| same_compaction(own, hashes));
        let compare = |other: &DataHash| {
            if other.hash == own.hash {
                Agreement::Agrees
            } else {
                Agreement::Differs
            }
        };
        let comparisons: Vec<_> = theirs.map(compare).collect();
        Some(Verdict {
            revision: own.revision,
            differs: with_majority(&comparisons, voters)? == Agreement::Differs,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hash(revision: i64, hash: u32) -> DataHash {
        DataHash {
            revision,
            since: revision - 1,
            hash,
        }
    }

    /// The verdict for a member with hash 1, given the other members' hashes.
    fn differs(others: &[u32], voters: usize) -> Option<bool> {
        let others: Vec<_> = others.iter().map(|other| vec![hash(9, *other)]).collect();
        judge(&[hash(9, 1)], &others, voters, None).map(|verdict| verdict.differs)
    }

    #[test]
    fn a_repaired_seat_does_not_inherit_the_hashes_of_its_former_member() {
        let [former, new] = [1, 2].map(|member| Identity {
            member: muster_membership::MemberId(member),
            cluster: muster_membership::ClusterId(7),
        });
        let found = HashCheckResult {
            member: Some(former),
            hashes: vec![hash(9, 1)],
            differs_at: Some(9),
        };
        let (_sender, result) = watch::channel(found.clone());
        let check = HashCheck { result };
        assert_eq!(check.result_of(Some(former)), found);
        assert_eq!(check.result_of(Some(new)), HashCheckResult::default());
    }

    #[test]
    fn a_member_differs_if_the_majority_disagrees_or_there_is_none() {
        assert_eq!(differs(&[1, 1], 3), Some(false));
        assert_eq!(differs(&[2, 2], 3), Some(true));
        assert_eq!(differs(&[1, 2], 3), Some(false), "the other one differs");
        assert_eq!(differs(&[2], 3), None, "the third one has not said yet");
        assert_eq!(differs(&[2], 2), Some(true), "nobody knows which one is right");
        assert_eq!(differs(&[1, 2, 2], 4), Some(true), "nobody knows here either");
        assert_eq!((differs(&[], 1), differs(&[], 3)), (Some(false), None));
    }

    #[test]
    fn only_hashes_of_the_same_revisions_are_compared() {
        let mine = [hash(5, 1), hash(9, 1)];
        let verdict = |others: &[DataHash]| judge(&mine, &[others.to_vec()], 2, None);
        let at = |revision, differs| Some(Verdict { revision, differs });
        assert_eq!(verdict(&[hash(5, 1)]), at(5, false));
        assert_eq!(verdict(&[hash(5, 1), hash(9, 2)]), at(9, true));
        let longer = DataHash { since: 0, ..hash(9, 2) };
        assert_eq!(verdict(&[longer]), None);
    }

    #[test]
    fn an_older_hash_does_not_revert_a_verdict_while_an_agent_is_unresponsive() {
        let mine = [hash(5, 1), hash(9, 1)];
        let one = [vec![hash(5, 1), hash(9, 2)]];
        let older = Verdict {
            revision: 5,
            differs: false,
        };
        assert_eq!(judge(&mine, &one, 3, None), Some(older));
        assert_eq!(judge(&mine, &one, 3, Some(9)), None);
        let both = [one[0].clone(), one[0].clone()];
        assert!(judge(&mine, &both, 3, Some(9)).is_some_and(|verdict| verdict.differs));
    }

    #[test]
    fn a_hash_is_ready_when_etcd_has_finished() {
        let at = |revision, running, any_finished| LastCompaction {
            revision: Some(revision),
            running,
            any_finished,
        };
        let before = at(7, true, true);
        assert_eq!(hashed(before, at(7, false, true)), Some(7));
        assert_eq!(hashed(before, at(7, true, true)), None, "it is at work");
        assert_eq!(hashed(before, at(9, true, true)), Some(7), "never the running one");
        assert_eq!(hashed(before, at(7, false, false)), None, "etcd has restarted");
    }
}
