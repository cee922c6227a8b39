//! Tests of starts that fail before there is a WAL.

use super::*;

#[tokio::test]
async fn without_a_wal_a_failed_start_requests_another_plan() {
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
async fn an_etcd_that_creates_no_wal_in_time_is_stopped_for_another_plan() {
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
    // The timeout does not apply once there is a WAL.
    let slow = format!("{MAKE_WAL}; sleep 0.5; exit 7");
    pod.start_within(&agent, 2, &slow, soon).await;
    assert_eq!(pod.status().await, 7);
}

/// The container must keep running if a founder fails late, so that its preStop hook can release the bootstrap claim.
#[tokio::test]
async fn a_wal_without_a_commit_counts_as_absent() {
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
