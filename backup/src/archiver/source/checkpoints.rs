//! Collects the hashes that etcd computes at compactions, against which a restore checks its result.
//!
//! etcd keeps the last ten in memory. If it lacks the requested one, it hashes its entire database and blocks writes
//! meanwhile, unless a later revision has been compacted: then it refuses at once (`hashByRev` in etcd's `kvstore.go`).
//! A hash is therefore fetched only after the next compaction.

use futures::future::join_all;

use super::member::{EtcdFailure, Member};
use crate::cli::ArchiveArguments;
use crate::etcd;
use crate::formats::segment::Checkpoint;

/// Follows the compactions of one timeline.
#[derive(Debug, Default)]
pub(crate) struct Checkpoints {
    compacted: Option<i64>,
}

impl Checkpoints {
    /// The hash of the last known compaction, if there has been a newer one since.
    pub(super) async fn next(
        &mut self,
        watched: &Member,
        arguments: &ArchiveArguments,
    ) -> Result<Option<Checkpoint>, EtcdFailure> {
        let Some(latest) = watched.compaction_after(self.compacted.unwrap_or(1)).await? else {
            return Ok(None);
        };
        let Some(revision) = self.compacted.replace(latest) else {
            return Ok(None);
        };
        // The watched member's hash would match its own data even if that is corrupt, so all members are asked.
        let connector = &etcd::connector(&arguments.certificates).map_err(|error| EtcdFailure(error.to_string()))?;
        let ask = |url| async move {
            let member = Member::connect(url, connector).await.ok()?;
            let is_free = member.cluster == watched.cluster && member.has_compacted(revision).await.ok()?;
            if is_free {
                member.hash(revision).await.ok()
            } else {
                None
            }
        };
        let answers = join_all(arguments.endpoints.iter().map(ask)).await;
        Ok(majority(&answers.into_iter().flatten().collect::<Vec<_>>()))
    }
}

/// The answer of a strict majority. The hash of one corrupt member must not make a good backup unusable.
fn majority(answers: &[Checkpoint]) -> Option<Checkpoint> {
    let votes = |answer: &Checkpoint| answers.iter().filter(|other| *other == answer).count();
    answers.iter().copied().find(|answer| 2 * votes(answer) > answers.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_hash_of_a_majority_is_a_checkpoint() {
        let of = |hashes: &[u32]| {
            let answer = |&hash: &u32| Checkpoint {
                revision: 9,
                compact_revision: 4,
                hash,
            };
            majority(&hashes.iter().map(answer).collect::<Vec<_>>()).map(|it| it.hash)
        };
        assert_eq!(
            [of(&[]), of(&[1]), of(&[1, 2]), of(&[1, 2, 2])],
            [None, Some(1), None, Some(2)]
        );
    }
}
