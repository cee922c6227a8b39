//! Properties of every plan, over all small inputs.

use super::*;

/// For any input, a plan keeps at least one seat unless the size is 0, removes pods of a formed cluster only after
/// their members have left or to hibernate, and announces only a shrink that matches the replicas.
#[test]
fn every_plan_is_sound() {
    let quorums = [Quorum::Ok, Quorum::Lost, Quorum::Unknown];
    let shrinks = [None, Shrink::new(5, 3), Shrink::new(3, 1), Shrink::new(5, 1)];
    let mut checked = 0;
    for size in 0..=5 {
        for replicas in 0..=5 {
            for (applied_replicas, applied_size) in (0..=5).flat_map(|r| (0..=5).map(move |s| (r, s))) {
                for shrink in shrinks {
                    for members in [0..0, 0..1, 0..3, 0..5] {
                        for quorum in quorums {
                            let applied = Some(AppliedSize {
                                replicas: applied_replicas,
                                size: applied_size,
                            });
                            let view = SeatView {
                                quorum,
                                voters: members.end,
                            };
                            let input = SizeInput {
                                size,
                                set: Some(SetState {
                                    replicas,
                                    applied,
                                    shrink,
                                }),
                                members: members.clone().collect(),
                                voters: members.clone().collect(),
                                seats: (0..replicas).map(|seat| (seat, view)).collect(),
                                ..at_rest(replicas)
                            };
                            sound(&input, &plan(&input));
                            checked += 1;
                        }
                    }
                }
            }
        }
    }
    assert_eq!(checked, 6 * 6 * 36 * 4 * 4 * 3);
}

fn sound(input: &SizeInput, plan: &SizePlan) {
    let replicas = input.set.unwrap().replicas;
    let context = format!("{input:?}\n{plan:?}");
    assert_eq!(plan.replicas == 0, plan.size == 0, "{context}");
    assert_eq!(plan.size, plan.adopt.unwrap_or(input.size), "{context}");
    if plan.replicas != 0 && plan.replicas < replicas {
        let last = input.members.last();
        assert!(last.is_some_and(|seat| *seat < plan.replicas), "{context}");
    }
    if let Some(shrink) = plan.shrink {
        assert_eq!(shrink.from(), plan.replicas, "{context}");
        assert!(plan.wanted() >= 1 && plan.wanted() < plan.replicas, "{context}");
    }
    assert!(plan.why.ends_with('.'), "{context}");
}
