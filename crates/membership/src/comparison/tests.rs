//! Verdicts about member 0.

use super::Likeness::{Differs, SameEvents, SameHash};
use super::*;
use crate::types::ClusterId;

type Pairs<'a> = &'a [(u64, u64, Likeness)];

const OUTVOTED: Pairs<'_> = &[(0, 1, Differs), (0, 2, Differs), (1, 2, SameHash)];

fn ids(members: impl IntoIterator<Item = u64>) -> BTreeSet<MemberId> {
    members.into_iter().map(MemberId).collect()
}

fn compared(voters: u64, pairs: Pairs<'_>) -> Comparison {
    let pairs = pairs
        .iter()
        .map(|(one, other, likeness)| ((MemberId(*one), MemberId(*other)), *likeness));
    Comparison {
        own: Identity {
            member: MemberId(0),
            cluster: ClusterId(9),
        },
        voters: ids(0..voters),
        began: Time(7),
        revision: 150,
        pairs: pairs.collect(),
    }
}

fn finding(voters: u64, pairs: Pairs<'_>, earlier: Option<&Difference>) -> Difference {
    match compared(voters, pairs).judge(earlier) {
        Verdict::Differs(difference) => difference,
        other => panic!("{other:?} for {pairs:?}"),
    }
}

#[test]
fn a_member_agrees_with_a_majority_and_has_no_verdict_with_too_few() {
    let verdict = |voters, pairs| compared(voters, pairs).judge(None);
    assert_eq!(verdict(1, &[]), Verdict::Agrees);
    assert_eq!(verdict(3, &[(0, 1, SameEvents), (0, 2, Differs)]), Verdict::Agrees);
    assert_eq!(verdict(3, &[]), Verdict::Open);
    assert_eq!(verdict(3, &[(0, 1, Differs)]), Verdict::Open);
    assert_eq!(verdict(5, OUTVOTED), Verdict::Open);
}

#[test]
fn a_member_is_outvoted_only_by_a_majority_that_agrees() {
    let outvoted = finding(3, OUTVOTED, None);
    assert_eq!((outvoted.majority, outvoted.proven_at), (ids(1..3), Some(Time(7))));
    let three_copies = [OUTVOTED[0], OUTVOTED[1], (1, 2, Differs)];
    let tie = [OUTVOTED[0], OUTVOTED[1], OUTVOTED[2], (0, 3, SameHash)];
    for (voters, pairs) in [
        (3, &three_copies[..]),
        (3, &OUTVOTED[..2]),
        (2, &OUTVOTED[..1]),
        (4, &tie),
    ] {
        let found = finding(voters, pairs, None);
        assert_eq!((found.is_outvoted(), found.proven_at), (false, None), "{pairs:?}");
    }
}

#[test]
fn equal_events_of_the_majority_are_no_proof() {
    let found = finding(3, &[OUTVOTED[0], OUTVOTED[1], (1, 2, SameEvents)], None);
    assert_eq!((found.is_outvoted(), found.proven_at), (true, None));
}

#[test]
fn the_search_for_a_majority_passes_over_a_second_odd_member() {
    let mut pairs = Vec::from_iter((1..5).map(|other| (0, other, Differs)));
    let next = |pairs: Pairs<'_>, tried| compared(5, pairs).next_among_differing(&ids(tried));
    assert_eq!(next(&pairs, 0..0), Some((MemberId(1), ids(2..5))));
    pairs.extend((2..5).map(|other| (1, other, Differs)));
    assert_eq!(next(&pairs, 1..2), Some((MemberId(2), ids(3..5))));
    assert_eq!(next(&pairs, 1..3), None, "two are no majority");
    pairs.extend((3..5).map(|other| (2, other, SameHash)));
    assert_eq!(next(&pairs, 1..2), None);
    assert_eq!(finding(5, &pairs, None).majority, ids(2..5));
}

#[test]
fn a_finding_ends_only_with_equal_hashes() {
    let earlier = finding(3, OUTVOTED, None);
    for members in [[1, 2], [3, 4]] {
        let with = |likeness| compared(5, &members.map(|other| (0, other, likeness))).judge(Some(&earlier));
        assert_eq!([with(SameEvents), with(SameHash)], [Verdict::Open, Verdict::Agrees]);
    }
}

#[test]
fn a_member_stays_outvoted_without_a_proof_until_the_majority_disagrees() {
    let earlier = finding(3, OUTVOTED, None);
    let after_a_removal = finding(2, &OUTVOTED[..1], Some(&earlier));
    assert_eq!((after_a_removal.is_outvoted(), after_a_removal.proven_at), (true, None));
    let three_copies = [OUTVOTED[0], OUTVOTED[1], (1, 2, Differs)];
    assert!(!finding(3, &three_copies, Some(&earlier)).is_outvoted());
}
