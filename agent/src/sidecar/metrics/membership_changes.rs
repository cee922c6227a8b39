//! The labels of the membership change counter: kind and result.

use muster_membership::{Action, MemberId, Reason};
use prometheus_client::encoding::EncodeLabelSet;

use crate::etcd::Failure;

/// A change that was requested from etcd.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(super) struct MembershipChange {
    change: &'static str,
    result: &'static str,
}

/// The kind of membership change that an action requests, if any. `event` is the reason of the action's Event, and
/// `own` is the local member.
pub(crate) fn kind(step: &Action, event: Option<Reason>, own: Option<MemberId>) -> Option<&'static str> {
    Some(match step {
        Action::AddLearner => "add",
        Action::Promote { .. } => "promote",
        Action::MoveLeader { .. } => "move_leader",
        Action::ChangePeerUrl { .. } => "change_url",
        Action::Remove { member } if own == Some(*member) => "leave",
        Action::Remove { .. } => match event {
            Some(Reason::LearnerEvicted) => "evict",
            Some(Reason::MemberReplaced | Reason::LostMemberRemoved) => "replace",
            _ => "remove",
        },
        _ => return None,
    })
}

impl MembershipChange {
    /// Labels a change with its outcome. `None` if the error is not a [`Failure`], which means that it is local to the
    /// agent.
    pub(super) fn with(change: &'static str, outcome: &anyhow::Result<()>) -> Option<Self> {
        let result = match outcome {
            Ok(()) => "ok",
            Err(error) => match error.downcast_ref::<Failure>()? {
                Failure::Refused(_) => "refused",
                Failure::Unknown(_) => "unknown",
            },
        };
        Some(Self { change, result })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removal_is_labelled_by_its_member_and_event() {
        let step = Action::Remove { member: MemberId(7) };
        assert_eq!(kind(&step, None, Some(MemberId(7))), Some("leave"));
        assert_eq!(
            kind(&step, Some(Reason::LearnerEvicted), Some(MemberId(1))),
            Some("evict")
        );
        assert_eq!(kind(&step, Some(Reason::MemberReplaced), None), Some("replace"));
        assert_eq!(kind(&step, None, None), Some("remove"));
        assert_eq!(kind(&Action::NoteWal, None, None), None);
    }

    #[test]
    fn a_local_error_is_not_counted_as_a_change() {
        let result = |outcome| MembershipChange::with("add", &outcome).map(|change| change.result);
        assert_eq!(result(Ok(())), Some("ok"));
        assert_eq!(result(Err(Failure::Refused("no".into()).into())), Some("refused"));
        assert_eq!(result(Err(Failure::Unknown("silence".into()).into())), Some("unknown"));
        assert_eq!(result(Err(anyhow::anyhow!("the members are not known"))), None);
    }
}
