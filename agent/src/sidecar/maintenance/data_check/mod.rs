//! Compares the local member's revision with those of the other voters, by [alternating reads](muster_api::values::agreement).
//!
//! If the volumes were copied at different times and restored, one member can keep writes that the others never had. Raft does not
//! notice that, and the [hashes](super::hash_check) show it only after a compaction.

mod state;

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_api::values::agreement::{Agreement, AlternatingReads, TIME_TO_COMPARE, with_majority};
use muster_membership::Identity;
use tokio::sync::oneshot;
use tokio::time::timeout;

use self::state::{Run, State, Verdict};
use crate::etcd::{Failure, ListedMember};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::socket::server::LauncherPhase;

/// The timeout for each read.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// Starts a comparison in the background whenever one is due.
#[derive(Debug)]
pub(super) struct RevisionCheck {
    ctx: Arc<Context>,
    state: State,
    /// The result of the comparison that is under way.
    pending: Option<oneshot::Receiver<Verdict>>,
}

impl RevisionCheck {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        Self {
            ctx: ctx.clone(),
            state: State::default(),
            pending: None,
        }
    }

    /// `hashes_agree_at` is the last revision at which the member's hash was that of a majority.
    pub(super) fn update(&mut self, view: &MemberView<'_>, hashes_agree_at: Option<i64>) {
        if let Some(pending) = &mut self.pending {
            match pending.try_recv() {
                Err(oneshot::error::TryRecvError::Empty) => return,
                Err(oneshot::error::TryRecvError::Closed) => {}
                Ok(verdict) => self.state.note_verdict(verdict, view.now),
            }
            self.pending = None;
        }
        self.state.note_data(view.observed.disk.wal, hashes_agree_at);
        let Some(run) = self.run(view) else { return };
        if let Some(list) = &view.observed.local_list {
            self.state.note_voters(list.voters().count());
        }
        if self.state.begins(run, view.now) {
            let (sender, pending) = oneshot::channel();
            tokio::spawn(report(self.ctx.clone(), run.identity, sender));
            self.pending = Some(pending);
        }
    }

    /// The revision at which the member was found to differ from the majority, if it does.
    pub(super) fn differs_at(&self) -> Option<i64> {
        self.state.differs_at()
    }

    /// `None` unless the member is a voter with a leader.
    fn run(&self, view: &MemberView<'_>) -> Option<Run> {
        let status = view.observed.local.fresh(view.now).filter(|status| !status.learner)?;
        let LauncherPhase::Running { plan, .. } = self.ctx.launcher.state().phase else {
            return None;
        };
        Some(Run {
            identity: status.identity,
            plan,
            leader: status.leader?,
        })
    }
}

/// Sends the verdict, if there is one.
async fn report(ctx: Arc<Context>, own: Identity, sender: oneshot::Sender<Verdict>) {
    match compare(&ctx, own).await {
        Ok(Some(verdict)) => {
            if verdict.agreement == Agreement::Differs {
                let revision = verdict.revision;
                tracing::error!("this member's revision differs from the majority's at revision {revision}");
            }
            _ = sender.send(verdict);
        }
        Ok(None) => tracing::debug!("too few members respond to compare their revisions"),
        Err(error) => tracing::debug!(%error, "cannot compare the members' revisions"),
    }
}

async fn compare(ctx: &Context, own: Identity) -> Result<Option<Verdict>, Failure> {
    let mut voters = ctx.etcd.listed_members(&ctx.local_url()).await?;
    voters.retain(|member| !member.learner);
    let others = voters.iter().filter(|other| other.id != own.member);
    let all = join_all(others.map(|other| read_in_turn(ctx, own, other))).await;
    let comparisons: Vec<_> = all.iter().filter_map(AlternatingReads::agreement).collect();
    let revision = all.iter().map(AlternatingReads::highest_revision).max().unwrap_or(0);
    Ok(with_majority(&comparisons, voters.len()).map(|agreement| Verdict {
        identity: own,
        agreement,
        revision,
        voters: voters.len(),
        differing: comparisons.iter().filter(|other| **other == Agreement::Differs).count(),
    }))
}

/// Reads until there are enough reads, one fails, or the time is up.
async fn read_in_turn(ctx: &Context, own: Identity, other: &ListedMember) -> AlternatingReads {
    let theirs = Identity {
        member: other.id,
        ..own
    };
    let members = [(ctx.local_url(), own), (other.url.clone(), theirs)];
    let mut reads = AlternatingReads::default();
    let alternate = async {
        for (url, member) in members.iter().cycle() {
            match ctx.etcd.revision(url, *member, READ_TIMEOUT).await {
                Ok(revision) => reads.note(revision),
                Err(error) => return tracing::debug!(%error, url, "cannot read a member's revision"),
            }
            if !reads.needs_more() {
                return;
            }
        }
    };
    _ = timeout(TIME_TO_COMPARE, alternate).await;
    reads
}
