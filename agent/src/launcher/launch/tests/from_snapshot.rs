//! Tests of bootstrap from a snapshot, where `etcdutl` runs before etcd. Shell scripts stand in for both.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::*;
use crate::socket::protocol::RestoreOrder;

/// An etcd that prints the restored data and exits.
const ETCD: &str = "cat $0/member/made >&2 || echo nothing >&2; exit 3";
const MAKES: &str = "mkdir -p $1/member/wal && echo $2 > $1/member/made && printf x > $1/member/wal/0-0.wal";

/// A pod whose `etcdutl` is `script`. Its arguments are the output directory and the snapshot's name.
fn pod_with(script: &str) -> Pod {
    let dir = tempfile::tempdir().unwrap();
    let bin = dir.path().join("bin");
    fs::create_dir(&bin).unwrap();
    for (name, script) in [("etcd", "exec sh \"$@\""), ("etcdutl", script)] {
        fs::write(bin.join(name), format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(bin.join(name), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let etcd = bin.join("etcd").to_str().unwrap().to_owned();
    Pod::launch(dir, &etcd)
}

/// Starts from the snapshot named `word`, and returns the first reported exit.
async fn begin(pod: &Pod, word: &str) -> Exit {
    let agent = pod.agent();
    wait(&agent, |state| state.phase == LauncherPhase::AwaitingPlan).await;
    let (data, made) = (pod.data(), pod.dir.path().join("restored"));
    let text = |path: &Path| path.to_str().unwrap().to_owned();
    let order = StartOrder {
        restore: Some(RestoreOrder {
            args: vec![text(&made), word.to_owned()],
            made,
        }),
        ..StartOrder::plain(1, vec!["-c".to_owned(), ETCD.to_owned(), text(&data)], data)
    };
    agent.launcher.send_start(order).unwrap();
    wait(&agent, |state| state.last_exit.is_some()).await.last_exit.unwrap()
}

#[tokio::test]
async fn etcd_starts_from_the_restored_data_without_leftovers() {
    let pod = pod_with(MAKES);
    fs::create_dir_all(pod.dir.path().join("restored/member/of-an-earlier-attempt")).unwrap();
    let exit = begin(&pod, "nightly").await;
    assert_eq!((exit.code, exit.stderr), (Some(3), vec!["nightly".to_owned()]));
    assert!(!pod.data().join("member/of-an-earlier-attempt").exists());
}

#[tokio::test]
async fn without_the_data_etcd_does_not_start() {
    let pod = pod_with("mkdir -p $1/member; echo 'Error: no space left' >&2; exit 1");
    let exit = begin(&pod, "nightly").await;
    assert_eq!((exit.code, exit.had_wal), (Some(1), false));
    assert_eq!(exit.stderr, ["Error: no space left"]);
    assert!(!pod.data().exists());
    assert!(!pod.dir.path().join("restored").exists(), "the partial copy was left");
}

#[tokio::test]
async fn existing_data_is_neither_replaced_nor_started() {
    let pod = pod_with(MAKES);
    fs::create_dir_all(pod.data().join("member")).unwrap();
    fs::write(pod.data().join("member/made"), "older").unwrap();
    let exit = begin(&pod, "nightly").await;
    assert_eq!(exit.code, None, "{exit:?}");
    assert_eq!(fs::read_to_string(pod.data().join("member/made")).unwrap(), "older");
}

#[tokio::test]
async fn a_missing_etcdutl_is_reported_before_anything_runs() {
    let lacks = async |pod: Pod| {
        let state = wait(&pod.agent(), |state| state.connected).await;
        state.missing.iter().any(|name| name == "etcdutl")
    };
    assert!(!lacks(pod_with(MAKES)).await);
    let in_path = crate::pod::etcd_image::find("".as_ref(), "etcdutl").is_some();
    assert_eq!(lacks(Pod::new()).await, !in_path);
}
