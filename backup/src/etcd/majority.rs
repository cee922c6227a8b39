//! Finds the members whose data is that of a majority. After a restore of volumes that were copied at different times, one member can have
//! other data, and the agents need a moment to report that.

use futures::future::join_all;
use muster_api::Reason;
use muster_api::values::agreement::{Agreement, with_majority};
use muster_compare::{Hashes, Pause, Scope};
use muster_membership::comparison::Likeness;

use super::{LiveMember, SourceChoice};
use crate::error::BackupError;

/// The members from which a backup may be taken.
pub(crate) enum Verdict<M> {
    /// These agree with a majority.
    Majority(Vec<M>),
    /// Too few could be compared, and no difference was found.
    Unknown(Vec<M>),
    /// Members differ, and none is known to be in a majority.
    Split(BackupError),
}

/// The comparisons of one member with the others.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Standing {
    comparisons: Vec<Agreement>,
    /// The URLs of the members from which it differs.
    differs_from: Vec<String>,
    /// Whether another member has the same hash.
    is_confirmed: bool,
}

impl Standing {
    fn note(&mut self, other: &LiveMember, likeness: Likeness) {
        self.is_confirmed |= likeness == Likeness::SameHash;
        if likeness.differs() {
            self.comparisons.push(Agreement::Differs);
            self.differs_from.push(other.url.clone());
        } else {
            self.comparisons.push(Agreement::Agrees);
        }
    }

    fn is_in_majority(&self, seats: usize) -> bool {
        with_majority(&self.comparisons, seats) == Some(Agreement::Agrees)
    }

    fn error(&self, url: &str) -> BackupError {
        let message = format!(
            "{url} and {} have different data, so nothing was saved. Replace the member that `kubectl muster status` names",
            self.differs_from.join(" and ")
        );
        BackupError::new(Reason::MembersDiffer, message)
    }
}

/// Keeps the members that agree with a majority of `seats`. If none does, but no difference was found either, it keeps all.
///
/// # Errors
/// Members differ, and none is known to be in a majority.
pub(crate) async fn keep_majority(members: Vec<LiveMember>, seats: usize) -> Result<Vec<LiveMember>, BackupError> {
    match judge(members, seats).await {
        Verdict::Majority(members) | Verdict::Unknown(members) => Ok(members),
        Verdict::Split(error) => Err(error),
    }
}

/// Compares the members of a cluster with `seats`. Those that are equally certain stay in their order.
pub(crate) async fn judge<M: AsRef<LiveMember>>(members: Vec<M>, seats: usize) -> Verdict<M> {
    let standings = standings(&members).await;
    let mut judged: Vec<_> = members.into_iter().zip(standings).collect();
    if judged.iter().any(|(_, standing)| standing.is_in_majority(seats)) {
        judged.retain(|(_, standing)| standing.is_in_majority(seats));
        // A member that has just compacted, or gave no hash, differs from none at equal events. One whose hash is confirmed is the better choice.
        judged.sort_by_key(|(_, standing)| (!standing.is_confirmed, standing.differs_from.len()));
        return Verdict::Majority(judged.into_iter().map(|(member, _)| member).collect());
    }
    match judged.iter().find(|(_, standing)| !standing.differs_from.is_empty()) {
        Some((member, standing)) => Verdict::Split(standing.error(&member.as_ref().url)),
        None => Verdict::Unknown(judged.into_iter().map(|(member, _)| member).collect()),
    }
}

/// Checks the member at `url`, which is one of `members`.
///
/// # Errors
/// It differs from another member, and is not known to be in a majority of `seats`.
pub(crate) async fn check_member(url: &str, members: &[LiveMember], seats: usize) -> Result<(), BackupError> {
    for (member, standing) in members.iter().zip(standings(members).await) {
        if member.url == url && !standing.differs_from.is_empty() && !standing.is_in_majority(seats) {
            return Err(standing.error(url));
        }
    }
    Ok(())
}

/// Checks that the first other member that can be hashed has the source's hash, so that a corrupt member does not become the only backup.
///
/// # Errors
/// The hashes differ.
pub(crate) async fn check_hash(choice: &SourceChoice) -> Result<(), BackupError> {
    let (source, hashes) = (&choice.source, Hashes::at(choice.revision));
    for other in &choice.others {
        match hashes.compare(source, other, Pause::Brief).await {
            Ok(Likeness::Differs) => {
                let message = format!(
                    "{} and {} have different data at the same revision, so nothing was saved. Find the corrupt member with \
                     `etcdctl endpoint hashkv --cluster` and replace it",
                    source.url, other.url
                );
                return Err(BackupError::new(Reason::MembersDiffer, message));
            }
            Ok(_) => {
                tracing::info!("{} and {} have the same data", source.url, other.url);
                return Ok(());
            }
            Err(why) => tracing::warn!("cannot compare {} with {}: {why}", source.url, other.url),
        }
    }
    Ok(())
}

/// Compares each pair of members of one cluster that serve linearizable reads.
async fn standings(members: &[impl AsRef<LiveMember>]) -> Vec<Standing> {
    let members: Vec<_> = members.iter().map(AsRef::as_ref).collect();
    let revisions = join_all(members.iter().map(|member| member.confirmed_revision())).await;
    let hashes = revisions.iter().flatten().copied().min().map(Hashes::at);
    let scope = Scope {
        resumed_at: None,
        hashes: hashes.as_ref(),
    };
    let can_be_compared = |&(one, other): &(usize, usize)| {
        let both_serve = revisions[one].is_some() && revisions[other].is_some();
        both_serve && members[one].status.cluster == members[other].status.cluster
    };
    let pairs = (0..members.len()).flat_map(|one| (0..one).map(move |other| (other, one)));
    let pairs: Vec<_> = pairs.filter(can_be_compared).collect();
    let compare = |&(one, other): &(usize, usize)| muster_compare::compare(members[one], members[other], scope);
    let results = join_all(pairs.iter().map(compare)).await;
    let mut standings = vec![Standing::default(); members.len()];
    for ((one, other), result) in pairs.into_iter().zip(results) {
        let (first, second) = (members[one], members[other]);
        match result {
            Ok(found) => {
                if found.likeness.differs() {
                    tracing::warn!("{} and {} have different data", first.url, second.url);
                }
                standings[one].note(second, found.likeness);
                standings[other].note(first, found.likeness);
            }
            Err(why) => tracing::info!("cannot compare {} with {}: {why}", first.url, second.url),
        }
    }
    standings
}
