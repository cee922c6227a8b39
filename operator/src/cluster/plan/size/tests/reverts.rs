//! Tests of when the replicas of a directly scaled StatefulSet are adopted, and when they are reverted.

use super::*;

/// From 3 to 5, and to 7 before the operator has written the StatefulSet.
#[test]
fn a_size_that_the_operator_itself_has_adopted_does_not_count_against_the_next_one() {
    let mut input = at_rest(3);
    input.size = 5;
    set(&mut input).replicas = 7;
    assert_eq!(plan(&input).adopt, None, "somebody has changed both");
    input.adopted = true;
    assert_eq!(plan(&input).adopt, Some(7));
}

#[test]
fn a_stateful_set_that_was_scaled_gets_its_replicas_again_if_the_spec_says_so() {
    let mut input = at_rest(3);
    set(&mut input).replicas = 5;
    assert_eq!(plan(&input).adopt, Some(5));
    input.reverts = true;
    let back = plan(&input);
    assert_eq!((back.adopt, back.size, back.step), (None, 3, SizeStep::AnnounceShrink));
    set(&mut input).replicas = 1;
    let back = plan(&input);
    assert_eq!((back.adopt, back.replicas, back.step), (None, 3, SizeStep::Grow));
}
