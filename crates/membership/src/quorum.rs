//! The quorum checks behind every removal and promotion.
//!
//! They judge what the agent observed. etcd has no compare-and-swap on its membership, so a voter can still fail
//! between the check and the commit.

use muster_reasons::Reason;

use crate::types::{Live, MemberId, MemberList, Seat, Wanted};

/// The smallest majority of `voters` voters.
#[must_use]
pub fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// Checks that removing `target` leaves a live quorum and, if `target` is live, a live voter of a wanted seat
/// (invariants 3 and 5).
///
/// # Errors
/// A message that names the unmet condition.
pub fn may_remove(list: &MemberList, live: &Live, wanted: Wanted, target: MemberId) -> Result<(), String> {
    let Some(member) = list.members.get(&target) else {
        return Err(format!("member {target} is not in the member list"));
    };
    // Removing a learner does not change the quorum.
    if member.learner {
        return Ok(());
    }
    let stay: Vec<_> = list.voters().filter(|(id, _)| **id != target).collect();
    let answering = stay
        .iter()
        .filter(|(id, _)| live.following_one_leader.contains(id))
        .count();
    // Only a live target needs a live voter of a wanted seat to remain: removing a dead one loses nothing. Otherwise a
    // wanted seat that lost its volume could never rejoin a cluster whose other voters are all unwanted.
    let wanted_stays = stay.iter().any(|(id, member)| {
        live.following_one_leader.contains(id) && member.seat.is_some_and(|seat| wanted.wants(seat))
    });
    if live.answering.contains(&target) && !wanted_stays {
        return Err("no remaining voter of a wanted seat is responding".into());
    }
    if answering < quorum(stay.len()) {
        return Err(format!(
            "of the {} remaining voters, only {answering} respond, and quorum needs {}",
            stay.len(),
            quorum(stay.len())
        ));
    }
    Ok(())
}

/// Whether `me`, a live voter of an unwanted seat, may stop its etcd before its member is removed (invariant 3).
///
/// Between the stop and the removal, `me` is a voter that is down. The other voters that follow the leader must
/// therefore be a quorum of the current configuration, and of every configuration that can arise meanwhile: other
/// unwanted voters may be removed on the basis of earlier observations. Only the highest unwanted voter may stop early,
/// so that two never do so at once.
#[must_use]
pub fn may_end(list: &MemberList, live: &Live, wanted: Wanted, me: MemberId) -> bool {
    let unwanted = |seat: Option<Seat>| seat.is_some_and(|seat| !wanted.wants(seat));
    let Some(mine) = list.members.get(&me).and_then(|member| member.seat) else {
        return false;
    };
    let voters = list.voters().count();
    let others: Vec<_> = list
        .voters()
        .filter(|(id, _)| **id != me && live.following_one_leader.contains(id))
        .collect();
    let leaving = others.iter().filter(|(_, member)| unwanted(member.seat)).count();
    let highest = list
        .voters()
        .all(|(_, member)| !unwanted(member.seat) || member.seat <= Some(mine));
    highest && others.len() >= quorum(voters) && others.len() - leaving >= quorum(voters - leaving)
}

/// Checks that the learner `target` is live and can be promoted without risk to the quorum (invariant 3).
///
/// The learner may die between this check and the promotion, so the current live voters must be a quorum of the
/// resulting configuration without it. The check also passes if all voters are live, because a single voter could
/// otherwise never grow to two.
///
/// # Errors
/// The reason to wait, and a message that names the unmet condition.
pub fn may_promote(list: &MemberList, live: &Live, target: MemberId) -> Result<(), (Reason, String)> {
    if !list
        .members
        .get(&target)
        .is_some_and(|member| member.learner && member.started())
    {
        return Err((
            Reason::CatchingUp,
            format!("etcd has not published the name of learner {target}"),
        ));
    }
    let voters = list.voters().count();
    let answering = list
        .voters()
        .filter(|(id, _)| live.following_one_leader.contains(id))
        .count();
    if !live.answering.contains(&target) {
        return Err((Reason::QuorumAtRisk, format!("learner {target} is not responding")));
    }
    let (grown, needed) = (voters + 1, quorum(voters + 1));
    if answering == voters || answering >= needed {
        return Ok(());
    }
    let why = format!("only {answering} of {voters} voters respond, and {needed} are needed to grow to {grown}");
    Err((Reason::QuorumAtRisk, why))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    use crate::types::{ClusterId, Member};

    fn list(voters: u32, learners: u32) -> MemberList {
        let member = |i: u32, learner| {
            (
                MemberId(u64::from(i)),
                Member {
                    seat: Some(Seat(i)),
                    name: format!("c-{i}"),
                    peer_urls: vec![],
                    learner,
                },
            )
        };
        MemberList {
            cluster: ClusterId(1),
            members: (0..voters)
                .map(|i| member(i, false))
                .chain((voters..voters + learners).map(|i| member(i, true)))
                .collect(),
        }
    }

    fn live(ids: &[u64]) -> Live {
        let ids: BTreeSet<_> = ids.iter().copied().map(MemberId).collect();
        Live {
            answering: ids.clone(),
            following_one_leader: ids,
        }
    }

    fn apart(mut live: Live, cut_off: &[u64]) -> Live {
        live.following_one_leader.retain(|id| !cut_off.contains(&id.0));
        live
    }

    #[test]
    fn a_live_voter_is_removed_only_if_the_rest_has_quorum() {
        let l = list(3, 0);
        assert!(may_remove(&l, &live(&[0, 1, 2]), Wanted(2), MemberId(2)).is_ok());
        assert!(may_remove(&l, &live(&[0, 2]), Wanted(2), MemberId(2)).is_err());
    }

    #[test]
    fn a_partitioned_voter_does_not_count_toward_quorum() {
        let l = list(3, 0);
        assert!(may_remove(&l, &apart(live(&[0, 1, 2]), &[1]), Wanted(2), MemberId(2)).is_err());
        assert!(may_promote(&list(3, 1), &apart(live(&[0, 1, 2, 3]), &[2]), MemberId(3)).is_err());
    }

    #[test]
    fn a_dead_voter_may_be_removed_when_the_others_are_live() {
        assert!(may_remove(&list(3, 0), &live(&[0, 1]), Wanted(2), MemberId(2)).is_ok());
        assert!(may_remove(&list(2, 0), &live(&[0]), Wanted(1), MemberId(1)).is_ok());
    }

    #[test]
    fn the_last_live_voter_of_a_wanted_seat_stays() {
        // Seats 1 and 2 are live, but only seat 0 is wanted, and it is down.
        assert!(may_remove(&list(3, 0), &live(&[1, 2]), Wanted(1), MemberId(2)).is_err());
        assert!(may_remove(&list(1, 0), &live(&[0]), Wanted(1), MemberId(0)).is_err());
    }

    #[test]
    fn a_dead_voter_of_the_only_wanted_seat_may_be_removed() {
        assert!(may_remove(&list(3, 0), &live(&[1, 2]), Wanted(1), MemberId(0)).is_ok());
    }

    #[test]
    fn etcd_stops_before_its_removal_only_if_the_others_have_quorum_without_it() {
        let ends = |voters, up: &[u64], wanted, me| may_end(&list(voters, 0), &live(up), Wanted(wanted), MemberId(me));
        assert!(ends(3, &[0, 1, 2], 2, 2));
        assert!(ends(5, &[0, 1, 2, 3, 4], 3, 4));
        assert!(ends(4, &[0, 1, 2, 3], 3, 3));
        // One voter is not a quorum of two, nor of three when another is already down.
        assert!(!ends(2, &[0, 1], 1, 1));
        assert!(!ends(3, &[0, 2], 2, 2));
        assert!(!may_end(
            &list(3, 0),
            &apart(live(&[0, 1, 2]), &[1]),
            Wanted(2),
            MemberId(2)
        ));
    }

    #[test]
    fn etcd_does_not_stop_early_if_a_concurrent_removal_could_break_quorum() {
        let ends = |voters, up: &[u64], wanted, me| may_end(&list(voters, 0), &live(up), Wanted(wanted), MemberId(me));
        // Seat 1 may be removing itself, which leaves seats 0 and 2 with only one of them up.
        assert!(!ends(3, &[0, 1, 2], 1, 2));
        assert!(!ends(5, &[0, 1, 3, 4], 3, 4));
        // Seat 3 may not stop while seat 4 is a member. If seat 4 does not respond, it may just have stopped to leave.
        assert!(!ends(5, &[0, 1, 2, 3, 4], 3, 3));
        assert!(!ends(5, &[0, 1, 2, 3], 3, 3));
    }

    #[test]
    fn removing_a_learner_needs_no_quorum_check() {
        assert!(may_remove(&list(3, 1), &live(&[0]), Wanted(3), MemberId(3)).is_ok());
    }

    #[test]
    fn promotion_needs_a_quorum_of_the_new_configuration_without_the_learner() {
        assert!(may_promote(&list(1, 1), &live(&[0, 1]), MemberId(1)).is_ok());
        assert!(may_promote(&list(2, 1), &live(&[0, 1, 2]), MemberId(2)).is_ok());
        // With one of three voters down, a fourth that dies at once would break the quorum.
        assert!(may_promote(&list(3, 1), &live(&[0, 1, 3]), MemberId(3)).is_err());
        assert!(may_promote(&list(4, 1), &live(&[0, 1, 2, 4]), MemberId(4)).is_ok());
        assert!(may_promote(&list(3, 1), &live(&[0, 1, 2]), MemberId(3)).is_err());
    }
}
