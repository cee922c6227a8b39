//! The program beside a store in a folder: what it was told, and what it left.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use muster_api::protocol::backup_result::{BackupFailure, BackupResult, SavedSnapshot};
use tempfile::TempDir;
use tokio::net::TcpSocket;
use tokio::process::{Child, Command};

/// The cluster in all tests.
pub(crate) const CLUSTER: &str = "prod/db";

/// A folder with a store, settings, and room for results.
pub(crate) struct World {
    folder: TempDir,
    /// The URL of the store, if it is not in the folder.
    store: Option<String>,
    /// The environment of the program.
    variables: Vec<(String, String)>,
}

impl World {
    pub(crate) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("settings")).unwrap();
        Self {
            folder,
            store: None,
            variables: vec![],
        }
    }

    /// A world whose programs are found by this PATH.
    pub(crate) fn with_path(path: String) -> Self {
        let mut world = Self::new();
        world.export("PATH", &path);
        world
    }

    /// A world with another store.
    pub(crate) fn with_store(url: &str) -> Self {
        Self {
            store: Some(url.to_owned()),
            ..Self::new()
        }
    }

    /// Gives the program an environment variable.
    pub(crate) fn export(&mut self, name: &str, value: &str) {
        self.variables.push((name.to_owned(), value.to_owned()));
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Gives the store a setting.
    pub(crate) fn set(&self, name: &str, value: &str) {
        std::fs::write(self.path("settings").join(name), value).unwrap();
    }

    /// The URL of the store.
    pub(crate) fn store(&self) -> String {
        let folder = || format!("file://{}", self.path("store").display());
        self.store.clone().unwrap_or_else(folder)
    }

    /// The names of all files in the store, in order.
    pub(crate) fn files(&self) -> Vec<String> {
        let mut names = vec![];
        let mut folders = vec![self.path("store")];
        while let Some(folder) = folders.pop() {
            for file in std::fs::read_dir(folder).into_iter().flatten() {
                let path = file.unwrap().path();
                if path.is_dir() {
                    folders.push(path)
                } else {
                    names.push(path.strip_prefix(self.path("store")).unwrap().display().to_string())
                }
            }
        }
        names.sort();
        names
    }

    /// The program with these arguments, on this store unless they name another.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = crate::confine::program();
        command.args(arguments).arg("--settings").arg(self.path("settings"));
        if !arguments.contains(&"--store") {
            command.args(["--store", &self.store()]);
        }
        if ["save", "restore", "resolve"].contains(&arguments[0]) {
            command.arg("--result").arg(self.path("result"));
        }
        command.envs(self.variables.clone());
        command.kill_on_drop(true).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// Runs the program; its error output is the error.
    pub(crate) async fn run(&self, arguments: &[&str]) -> Result<String, String> {
        let output = self.command(arguments).output().await.unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        match output.status.code() {
            Some(0) => Ok(text(output.stdout)),
            Some(1) => Err(text(output.stderr)),
            other => panic!("{other:?}: {}", text(output.stderr)),
        }
    }

    /// The words that the last run left for the operator.
    pub(crate) fn result(&self) -> BackupResult {
        let text = std::fs::read_to_string(self.path("result")).unwrap();
        BackupResult::from_message(&text).unwrap()
    }

    /// Saves a snapshot of a member, which has to succeed.
    pub(crate) async fn save(&self, endpoint: &str, more: &[&str]) -> SavedSnapshot {
        let arguments = ["save", "--cluster", CLUSTER, "--endpoints", endpoint];
        self.run(&[&arguments, more].concat()).await.unwrap();
        match self.result() {
            BackupResult::Saved(snapshot) => snapshot,
            other => panic!("{other:?}"),
        }
    }

    /// Runs the program, which has to fail, and returns the reason and the sentence.
    pub(crate) async fn failure(&self, arguments: &[&str]) -> BackupFailure {
        let said = self.run(arguments).await.unwrap_err();
        match self.result() {
            BackupResult::Failed(failure) => {
                assert!(said.contains(&failure.message), "{said}\n{failure:?}");
                failure
            }
            other => panic!("{other:?}"),
        }
    }
}

/// A URL at which nobody listens, for as long as the socket is kept.
pub(crate) fn closed_port() -> (TcpSocket, String) {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let url = format!("http://{}", socket.local_addr().unwrap());
    (socket, url)
}

/// Ends a running program as Kubernetes does, and returns when it is gone.
pub(crate) async fn terminate(child: Child) -> std::process::Output {
    let id = rustix::process::Pid::from_raw(child.id().unwrap().cast_signed()).unwrap();
    rustix::process::kill_process(id, rustix::process::Signal::TERM).unwrap();
    child.wait_with_output().await.unwrap()
}

/// The folder with the programs of age.
pub(crate) fn age() -> PathBuf {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../hack/age.sh");
    let output = std::process::Command::new(script).output().unwrap();
    let path = String::from_utf8(output.stdout).unwrap();
    let path = PathBuf::from(path.trim());
    path.parent()
        .unwrap_or_else(|| panic!("{}", String::from_utf8_lossy(&output.stderr)))
        .to_owned()
}
