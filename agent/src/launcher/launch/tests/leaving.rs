//! Tests of draining the pod, and of stopping etcd to leave the cluster.

use super::*;

#[tokio::test]
async fn stopping_etcd_to_leave_keeps_the_container_and_requests_a_plan() {
    // The second one ignores the signal, and is killed.
    for (on_term, code) in [("exit 0", Some(0)), ("", None)] {
        let pod = Pod::new();
        let agent = pod.agent();
        pod.start_with_trap(&agent, on_term).await;
        agent.launcher.send_end().unwrap();
        let state = wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
        let exit = state.last_exit.unwrap();
        assert_eq!((exit.code, exit.had_wal), (code, true));
        assert!(!pod.launcher.is_finished());
        // The exit of the next run is handled as usual.
        pod.start_until_exit(&agent, 2).await;
        pod.exit_with("3");
        assert_eq!(pod.status().await, 3);
    }
}

#[tokio::test]
async fn a_restarted_agent_learns_that_etcd_was_stopped_to_leave() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "exit 0").await;
    agent.launcher.send_end().unwrap();
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
    drop(agent);
    let agent = pod.agent();
    wait(&agent, |state| state.connected && state.ended).await;
    pod.start_until_exit(&agent, 2).await;
    assert!(!agent.launcher.state().ended);
}

#[tokio::test]
async fn sigterm_exits_the_container_while_etcd_stops_to_leave() {
    let pod = Pod::new();
    let agent = pod.agent();
    pod.start_with_trap(&agent, "").await;
    agent.launcher.send_end().unwrap();
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_ne!(pod.status().await, 0);
}

#[tokio::test]
async fn a_restarted_agent_learns_that_the_pod_is_draining() {
    let mut pod = Pod::new();
    let agent = pod.agent();
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
    agent.launcher.send_drain(true).unwrap();
    within(
        "the launcher does not hear it",
        pod.readiness.wait_for(|now| now.draining),
    )
    .await
    .unwrap();
    drop(agent);
    let agent = pod.agent();
    wait(&agent, |state| state.connected && state.draining).await;
    agent.launcher.send_drain(false).unwrap();
    within(
        "the launcher does not hear it",
        pod.readiness.wait_for(|now| !now.draining),
    )
    .await
    .unwrap();
}

#[tokio::test]
async fn a_lingering_etcd_is_killed_only_after_it_closes_its_data_files() {
    let pod = Pod::new();
    let agent = pod.agent();
    let closes = "sleep 0.3; echo last write >&2; exec 3>&-";
    let script =
        format!("mkdir -p $0; exec 3>$0/db; trap '{closes}' TERM; {MAKE_WAL}; while [ -d $0 ]; do sleep 0.02; done");
    pod.start(&agent, 1, &script).await;
    pod.wait_for_wal().await;
    pod.signals.send(SignalKind::terminate()).unwrap();
    assert_eq!(pod.status().await, 0);
    assert_eq!(agent.launcher.state().last_exit.unwrap().stderr, ["last write"]);
}
