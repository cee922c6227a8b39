//! Tests of the restart of an etcd that cannot serve.

use super::*;

#[tokio::test]
async fn a_sick_etcd_is_killed_unless_its_disk_hangs_and_the_container_stays() {
    for (manner, code) in [(StopManner::AtOnce, None), (StopManner::Unhurried, Some(9))] {
        let pod = Pod::new();
        let agent = pod.agent();
        pod.start_with_trap(&agent, "exit 9").await;
        agent.launcher.send_restart(1, manner).unwrap();
        let state = wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
        assert_eq!(state.last_exit.unwrap().code, code);
        // A late order spares the next run, whose exit is handled as usual.
        pod.start_until_exit(&agent, 2).await;
        agent.launcher.send_restart(1, StopManner::AtOnce).unwrap();
        agent.launcher.send_drain(true).unwrap();
        pod.readiness.clone().wait_for(|now| now.draining).await.unwrap();
        pod.exit_with("3");
        assert_eq!(pod.status().await, 3);
    }
}

#[tokio::test]
async fn the_copy_of_an_interrupted_defragmentation_is_deleted_before_etcd_starts() {
    let pod = Pod::new();
    let agent = pod.agent();
    let folder = pod.data().join("member/snap");
    std::fs::create_dir_all(&folder).unwrap();
    for name in ["db", "db.tmp.123"] {
        std::fs::write(folder.join(name), "x").unwrap();
    }
    pod.start_with_trap(&agent, "exit 0").await;
    assert!(folder.join("db").exists() && !folder.join("db.tmp.123").exists());
}
