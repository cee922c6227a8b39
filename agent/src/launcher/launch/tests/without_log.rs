//! Starts that end before there is a log.

use super::*;

#[tokio::test]
async fn until_there_is_a_log_a_failed_start_asks_for_another_plan() {
    let pod = Pod::new();
    let agent = pod.agent();
    for plan in 1..=3 {
        pod.start(
            &agent,
            plan,
            "echo starting >&2; echo member count is unequal >&2; exit 4",
        )
        .await;
        let state = wait(&agent, |state| state.exits == plan).await;
        let stderr = vec!["starting".to_owned(), "member count is unequal".to_owned()];
        let exit = Exit {
            plan,
            code: Some(4),
            signal: None,
            first_line: Some("starting".to_owned()),
            stderr,
            had_wal: false,
        };
        assert_eq!(state.last_exit, Some(exit));
        assert_eq!(state.launch_id, Some(LaunchId(HexId(1))));
    }
    assert!(!pod.launcher.is_finished());
}

#[tokio::test]
async fn an_etcd_that_does_not_begin_its_log_in_time_is_ended_and_another_plan_is_asked_for() {
    let pod = Pod::new();
    let agent = pod.agent();
    let soon = Some(Duration::from_millis(200));
    pod.start_within(&agent, 1, "while [ -d ${0%/*} ]; do sleep 0.02; done", soon)
        .await;
    let state = wait(&agent, |state| {
        state.phase == LauncherPhase::AwaitingPlan && state.exits == 1
    })
    .await;
    let exit = state.last_exit.unwrap();
    assert_eq!((exit.code, exit.signal, exit.had_wal), (None, Some(15), false));
    // With a log it has all the time that it needs.
    let slow = format!("{MAKE_WAL}; sleep 0.5; exit 7");
    pod.start_within(&agent, 2, &slow, soon).await;
    assert_eq!(pod.status().await, 7);
}

/// The pod of a founder that fails late has a hook then, which gives the claim back.
#[tokio::test]
async fn a_log_without_a_commit_is_none() {
    let pod = Pod::new();
    let agent = pod.agent();
    let unborn = "mkdir -p $0/member/wal && : > $0/member/wal/0-0.wal";
    pod.start(&agent, 1, &format!("{unborn}; exit 7")).await;
    let state = wait(&agent, |state| {
        state.phase == LauncherPhase::AwaitingPlan && state.exits == 1
    })
    .await;
    assert!(!state.last_exit.unwrap().had_wal);
    assert!(!pod.launcher.is_finished());
}
