//! Properties of the core over arbitrary observations, including inconsistent ones.
//!
//! [`rules`] restates the invariants independently of the core's checks, as the fresh observations that each action
//! requires. [`arbitrary`] generates the observations.

mod arbitrary;
mod rules;

use std::collections::BTreeMap;
use std::time::Duration;

use arbitrary::{NOW, observed};
use muster_membership::timing::READ_TIMEOUT;
use muster_membership::*;
use muster_reasons::Place;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};

proptest! {
    #![proptest_config(Config {
        cases: 20_000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, max_shrink_iters: 20_000, ..Config::default()
    })]

    #[test]
    fn every_action_is_justified_by_fresh_observations(o in observed(), m in arbitrary::memory()) {
        let decision = decide(&o, &m, NOW);
        if let Err(why) = rules::check(&o, &m, &decision) {
            return Err(TestCaseError::fail(format!("{why}\n{decision:#?}")));
        }
    }

    #[test]
    fn the_same_observation_gives_the_same_decision(o in observed(), m in arbitrary::memory()) {
        prop_assert_eq!(decide(&o, &m, NOW), decide(&o.clone(), &m.clone(), NOW));
    }

    #[test]
    fn without_fresh_reads_only_local_actions_are_taken(o in observed(), m in arbitrary::memory(), how in 0..3u8, at in 0..4_000u64) {
        let decision = decide(&arbitrary::blinded(&o, how, at), &m, NOW);
        prop_assert_eq!(&decision.answer, &None);
        for action in &decision.actions {
            let harmless = matches!(
                action,
                Action::Start(StartPlan::Resume)
                    | Action::NoteWal
                    // This depends only on the local etcd, which has no vote.
                    | Action::RestartLearner
                    | Action::PruneArchives
                    | Action::ReleaseHook { .. }
                    | Action::Archive(ArchiveReason::LostWal)
            );
            prop_assert!(harmless, "{action:?} although nothing is known\n{decision:#?}");
        }
    }

    /// Invariant 7: existing data starts whatever the API server says, and also if it does not respond.
    #[test]
    fn data_starts_whatever_the_api_server_says(o in observed(), m in arbitrary::memory(), peers_answer in any::<bool>()) {
        let o = arbitrary::with_data(o, peers_answer);
        let decision = decide(&o, &m, NOW);
        prop_assert!(decision.actions.contains(&Action::Start(StartPlan::Resume)), "{decision:#?}");
    }

    /// Invariant 7: while etcd runs, it is not started again and its data is not archived.
    #[test]
    fn a_running_etcd_is_neither_started_again_nor_archived(o in observed(), m in arbitrary::memory()) {
        let decision = decide(&Observed { launcher: Launcher::Running, ..o }, &m, NOW);
        for action in &decision.actions {
            prop_assert!(!matches!(action, Action::Start(_) | Action::Archive(_)), "{action:?} beside a running etcd");
        }
    }

    /// A pod is removed from its Services only if it is terminating, or its member is leaving or being defragmented.
    #[test]
    fn only_a_seat_that_is_about_to_stop_drains_its_clients(o in observed(), m in arbitrary::memory()) {
        let decision = decide(&o, &m, NOW);
        let unwanted = matches!(o.workload.fresh(NOW), Some(Workload::Wants(n)) if n.0 > 0 && !n.wants(o.me.seat));
        prop_assert!(!decision.drains || o.hook_waits || unwanted || o.restart.is_some(), "{decision:#?}");
    }

    #[test]
    fn a_decision_requests_reads_or_has_a_message_and_a_bounded_interval(o in observed(), m in arbitrary::memory()) {
        let decision = decide(&o, &m, NOW);
        prop_assert!(!decision.why.contains('\n'));
        match decision.phase {
            None => prop_assert!(!decision.needs.is_empty() && decision.reason.is_none(), "a look at nothing"),
            Some(_) => {
                let tells = |reason: Reason| reason.places().contains(&Place::Seat);
                prop_assert!(decision.reason.is_some_and(tells), "not a seat's reason: {decision:#?}");
                prop_assert!(!decision.why.is_empty());
                prop_assert!(decision.next_check > NOW || !decision.needs.is_empty(), "a busy loop: {decision:#?}");
                prop_assert!(decision.next_check.since(NOW) <= timing::LONGEST_PAUSE, "sleeps too long: {decision:#?}");
            }
        }
    }

    /// An action that is retried, because it did not certainly succeed, never runs in a tight loop.
    #[test]
    fn a_repeated_action_is_not_retried_at_once(o in observed(), m in arbitrary::memory()) {
        let first = decide(&o, &m, NOW);
        let again = decide(&o, &first.memory, NOW);
        // Decisions that only request reads are covered by `reads_lead_to_a_decision_within_a_few_rounds`.
        let decided = again.reason.is_some() && !again.actions.is_empty();
        if decided && again.actions == first.actions && again.reason == first.reason {
            prop_assert!(again.next_check > NOW, "a busy loop: {again:#?}");
        }
    }

    /// After a failed write of the birth record, the next decision is the same as if no write were needed.
    #[test]
    fn a_failed_write_of_the_birth_record_blocks_nothing_else(o in observed(), m in arbitrary::memory()) {
        let writes = |action: &Action| matches!(action, Action::MarkFormed | Action::RepublishBirth { .. });
        let first = decide(&o, &m, NOW);
        if o.launcher == Launcher::Running && first.actions.iter().any(writes) {
            let next = decide(&o, &first.memory, NOW);
            prop_assert!(!next.actions.iter().any(writes), "{next:#?}");
            // Any other action makes a member claim its turn for a defragmentation again.
            let known = Memory { formed_as_of: Some(NOW), record_attempts: None, turn: first.memory.turn, ..m };
            let without = decide(&o, &known, NOW);
            let of_others = |d: &Decision| {
                let kept = d.actions.iter().filter(|action| !matches!(action, Action::PruneArchives));
                kept.cloned().collect::<Vec<_>>()
            };
            prop_assert_eq!(of_others(&next), of_others(&without));
        }
    }

    /// Write access to the birth record or to one volume cannot change the membership of any other seat. It can make
    /// this seat believe in a successor of its cluster, for which [`rules`] has further conditions.
    #[test]
    fn a_tampered_record_or_volume_affects_no_other_member(o in observed(), tampered in observed(), m in arbitrary::memory()) {
        let m = Memory { formed_as_of: Some(NOW), record_attempts: None, ..m };
        let moves = |o: &Observed| {
            let decided = decide(o, &m, NOW).actions.into_iter().filter(|action| {
                matches!(
                    action,
                    Action::AddLearner | Action::Remove { .. } | Action::Promote { .. } | Action::MoveLeader { .. } | Action::End
                        | Action::ReplaceLeader { .. }
                )
            });
            decided.collect::<Vec<_>>()
        };
        let changed = Observed { birth: tampered.birth, disk: tampered.disk, ..o.clone() };
        let after = moves(&changed);
        let recovers = |action: &Action| {
            matches!(action, Action::ClaimRecovery { .. } | Action::WithdrawRecovery | Action::EndForSuccessor)
        };
        for o in [&o, &changed] {
            let decision = decide(o, &m, NOW);
            if decision.phase.is_none() || decision.actions.iter().any(recovers) {
                return Ok(());
            }
        }
        if o.launcher == Launcher::Running {
            prop_assert_eq!(after, moves(&o));
        } else {
            let listed = |id| o.list.seen.as_ref().and_then(|(_, list)| list.members.get(&id)?.seat);
            let own = |action: &Action| match action {
                Action::AddLearner => true,
                Action::Remove { member } => listed(*member) == Some(o.me.seat),
                _ => false,
            };
            prop_assert!(after.iter().all(own), "{after:?}");
        }
    }

    /// The cause of a failed read is only for the message.
    #[test]
    fn the_cause_of_a_failed_read_changes_only_the_report(o in observed(), m in arbitrary::memory()) {
        let told = decide(&o, &m, NOW);
        let silent = decide(&arbitrary::silenced(&o), &m, NOW);
        prop_assert_eq!(
            (told.actions, told.needs, told.next_check, told.phase, told.memory),
            (silent.actions, silent.needs, silent.next_check, silent.phase, silent.memory)
        );
    }

    /// While the world does not change, a few rounds of reads lead to a decision, whether they succeed or fail, and
    /// even if each takes the full timeout. A world that changes back and forth between rounds can require reads
    /// indefinitely.
    #[test]
    fn reads_lead_to_a_decision_within_a_few_rounds(
        o in observed(),
        world in observed(),
        fails in any::<u8>(),
        takes in 0..=u64::try_from(READ_TIMEOUT.as_millis()).unwrap(),
        m in arbitrary::memory(),
    ) {
        let (mut o, mut m, mut now) = (o, m, NOW);
        let mut asked = vec![];
        for round in 0..4 {
            let decision = decide(&o, &m, now);
            if decision.phase.is_some() {
                return Ok(());
            }
            for need in &decision.needs {
                arbitrary::answer(&mut o, &world, *need, now, fails >> round & 1 == 1);
            }
            asked.push(decision.needs);
            m = decision.memory;
            now = now.after(Duration::from_millis(takes));
            arbitrary::refresh_own(&mut o, now);
        }
        prop_assert!(decide(&o, &m, now).phase.is_some(), "looks, and looks: {asked:?}");
    }

    #[test]
    fn arbitrary_timestamps_cause_no_panic(
        o in observed(),
        m in arbitrary::memory(),
        now in prop_oneof![Just(0), Just(1), Just(u64::MAX), any::<u64>()],
        times in proptest::collection::vec(any::<u64>(), 8),
    ) {
        let mut o = o;
        arbitrary::retime(&mut o, &times);
        let _ = decide(&o, &m, Time(now));
        let again = decide(&o, &Memory { leaving_since: Some(Time(times[0])), ..m }, Time(now));
        let _ = decide(&o, &again.memory, Time(times[1]));
    }
}

/// Guards against vacuous success: the properties above would also hold for a core that never acts.
#[test]
fn the_generated_observations_reach_every_action() {
    let mut runner = TestRunner::deterministic();
    let strategy = (observed(), arbitrary::memory());
    let mut seen: BTreeMap<&'static str, usize> = BTreeMap::new();
    for _ in 0..30_000 {
        let (o, m) = strategy.new_tree(&mut runner).unwrap().current();
        let decision = decide(&o, &m, NOW);
        for action in &decision.actions {
            *seen.entry(rules::name(action)).or_default() += 1;
        }
        let of_order = match (decision.reason, decision.answer.map(|answer| answer.state)) {
            (Some(Reason::AwaitingNewVolume), _) => "held by an order",
            (_, Some(OrderState::Removed)) => "answer: removed",
            (Some(Reason::ReplacementOrdered), _) if matches!(decision.actions[..], [Action::Remove { .. }, ..]) => {
                "remove by order"
            }
            (Some(Reason::PodEnding), _)
                if decision.memory.turn == Some(Turn::Taken(NOW)) && m.turn != decision.memory.turn =>
            {
                "take a turn"
            }
            _ => continue,
        };
        *seen.entry(of_order).or_default() += 1;
    }
    println!("{seen:#?}");
    let names = rules::NAMES
        .iter()
        .chain(&["held by an order", "answer: removed", "remove by order", "take a turn"]);
    let missing: Vec<_> = names.filter(|name| !seen.contains_key(*name)).collect();
    assert!(missing.is_empty(), "never decided: {missing:?}; decided: {seen:?}");
}
