//! An interrupted command leaves no file behind, because an unfinished snapshot may contain keys and values.

use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::process::Command;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tokio::net::TcpListener;

#[tokio::test]
async fn an_unfinished_file_is_deleted_when_the_command_is_interrupted() {
    let folder = tempfile::tempdir().unwrap();
    let files = || fs::read_dir(folder.path().join("files")).unwrap().count();
    // An API server that accepts connections and never responds.
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", server.local_addr().unwrap());
    let config = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "silent",
        "clusters": [{ "name": "silent", "cluster": { "server": address } }],
        "users": [{ "name": "anybody", "user": {} }],
        "contexts": [{ "name": "silent", "context": { "cluster": "silent", "user": "anybody" } }],
    });
    fs::write(folder.path().join("config"), config.to_string()).unwrap();
    fs::create_dir(folder.path().join("files")).unwrap();
    for signal in [Signal::INT, Signal::TERM] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kubectl-muster"));
        command.args(["--kubeconfig=../config", "snapshot", "db", "db.snapshot"]);
        let mut command = command.current_dir(folder.path().join("files")).spawn().unwrap();
        // The command creates the file before its first request.
        let asked = tokio::time::timeout(Duration::from_secs(60), server.accept()).await;
        let _connection = asked.expect("the command asks nobody").unwrap();
        assert_eq!(files(), 1);
        kill_process(Pid::from_child(&command), signal).unwrap();
        let end = command.wait().unwrap();
        assert_eq!((end.signal(), files()), (Some(signal.as_raw()), 0));
    }
}
