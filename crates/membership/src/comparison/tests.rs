//! Verdicts about member 0.

use super::Likeness::{OtherHash, OtherRevision, SameHash, SameRevision, Unproven};
use super::*;
use crate::types::ClusterId;

type Pairs<'a> = &'a [(u64, u64, Likeness)];

const OUTVOTED: Pairs<'_> = &[(0, 1, OtherRevision), (0, 2, OtherRevision), (1, 2, SameRevision)];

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
    assert_eq!(verdict(3, &[(0, 1, Unproven), (0, 2, OtherHash)]), Verdict::Agrees);
    assert_eq!(verdict(3, &[]), Verdict::Open);
    assert_eq!(verdict(3, &[(0, 1, OtherRevision)]), Verdict::Open);
    assert_eq!(verdict(5, OUTVOTED), Verdict::Open);
}

#[test]
fn a_member_is_outvoted_only_by_a_majority_that_agrees() {
    let outvoted = finding(3, OUTVOTED, None);
    assert_eq!((outvoted.majority, outvoted.proven_at), (ids(1..3), Some(Time(7))));
    let three_copies = [OUTVOTED[0], OUTVOTED[1], (1, 2, OtherHash)];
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
fn an_agreement_that_writes_may_have_faked_is_no_proof() {
    let found = finding(3, &[OUTVOTED[0], OUTVOTED[1], (1, 2, Unproven)], None);
    assert_eq!((found.is_outvoted(), found.proven_at), (true, None));
}

#[test]
fn the_search_for_a_majority_passes_over_a_second_odd_member() {
    let mut pairs = Vec::from_iter((1..5).map(|other| (0, other, OtherRevision)));
    let next = |pairs: Pairs<'_>, tried| compared(5, pairs).next_among_differing(&ids(tried));
    assert_eq!(next(&pairs, 0..0), Some((MemberId(1), ids(2..5))));
    pairs.extend((2..5).map(|other| (1, other, OtherRevision)));
    assert_eq!(next(&pairs, 1..2), Some((MemberId(2), ids(3..5))));
    assert_eq!(next(&pairs, 1..3), None, "two are no majority");
    pairs.extend((3..5).map(|other| (2, other, SameHash)));
    assert_eq!(next(&pairs, 1..2), None);
    assert_eq!(finding(5, &pairs, None).majority, ids(2..5));
}

#[test]
fn a_finding_ends_only_if_no_lucky_try_can_explain_the_agreement() {
    let by_revision = finding(3, OUTVOTED, None);
    let by_hash = finding(3, &[(0, 1, OtherHash), (0, 2, OtherHash)], None);
    let with = |members: [u64; 2], likeness| compared(5, &members.map(|other| (0, other, likeness)));
    let known = [1, 2];
    let new = [3, 4];
    for (earlier, members, likeness, ends) in [
        (&by_revision, known, SameRevision, false),
        (&by_revision, known, SameHash, true),
        (&by_revision, new, Unproven, false),
        (&by_revision, new, SameRevision, true),
        (&by_hash, new, SameRevision, false),
        (&by_hash, new, SameHash, true),
    ] {
        let verdict = with(members, likeness).judge(Some(earlier));
        assert_eq!(
            verdict == Verdict::Agrees,
            ends,
            "{members:?}, {likeness:?}, {earlier:?}"
        );
    }
}

#[test]
fn a_member_stays_outvoted_without_a_proof_until_the_majority_disagrees() {
    let earlier = finding(3, OUTVOTED, None);
    let after_a_removal = finding(2, &OUTVOTED[..1], Some(&earlier));
    assert_eq!((after_a_removal.is_outvoted(), after_a_removal.proven_at), (true, None));
    let three_copies = [OUTVOTED[0], OUTVOTED[1], (1, 2, OtherHash)];
    assert!(!finding(3, &three_copies, Some(&earlier)).is_outvoted());
}
