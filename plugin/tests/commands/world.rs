//! The test environment: a real API server, real etcd members with TLS, and a kubelet that runs no containers.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use anyhow::{Context as _, Result, ensure};
use muster_test_support::api_server::{ApiServer, Settings};
use muster_test_support::authority::TestAuthority;
use muster_test_support::local_etcd::LocalEtcd;
use muster_test_support::process::spawn;
use muster_test_support::wait::{secs, until};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::process::Child;

/// The secret that the tests plant in every field that a user controls.
pub(crate) const SECRET: &str = "hunter2-was-here";
/// The number of members.
pub(crate) const SIZE: usize = 3;

/// The running processes. Dropping this value stops them.
pub(crate) struct World {
    api: ApiServer,
    /// The folders of Kubernetes and of etcd.
    pub(crate) programs: [PathBuf; 2],
    pub(crate) members: LocalEtcd,
    _kubelet: Child,
    pub(crate) folder: TempDir,
}

/// Reads a path from an environment variable that the Makefile sets.
fn folder(variable: &str) -> Result<PathBuf> {
    let value = std::env::var_os(variable);
    Ok(value
        .with_context(|| format!("{variable} is not set: run `make plugin`"))?
        .into())
}

/// The address of a member. Nothing else listens in this part of loopback.
pub(crate) fn address(seat: usize) -> String {
    format!("127.77.0.{}", seat + 1)
}

impl World {
    pub(crate) async fn start() -> Result<Self> {
        Self::with_members(SIZE, &[]).await
    }

    /// Starts only the first `size` members, with additional flags for etcd.
    pub(crate) async fn with_members(size: usize, flags: &[&str]) -> Result<Self> {
        let [kubernetes, etcd] = [folder("MUSTER_KUBERNETES")?, folder("MUSTER_ETCD")?];
        std::env::set_current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(".."))?;
        let folder_of_pods = tempfile::Builder::new().prefix("muster-plugin.").tempdir()?;
        let root = folder_of_pods.path();
        let members = members(root, &etcd, size, flags).await?;
        let port = std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
        // A test can shadow etcd's programs with its own.
        let path = std::env::join_paths([&root.join("programs"), &etcd])?;
        let kubelet = spawn(&folder("MUSTER_KUBELET")?, &root.join("kubelet.log"), |command| {
            command.arg("-dir").arg(root.join("pods")).arg("-path").arg(&path);
            command.args(["-port", &port.to_string()]);
        })?;
        let settings = Settings {
            manifests: &["deploy/crd.yaml"],
            flags: &["--kubelet-preferred-address-types=InternalIP"],
            ..Settings::default()
        };
        let world = Self {
            api: ApiServer::start(&kubernetes, &etcd, &settings).await?,
            programs: [kubernetes, etcd],
            members,
            _kubelet: kubelet,
            folder: folder_of_pods,
        };
        crate::objects::plant(&world, port, size)?;
        until("members with a leader", secs(60), async || {
            let health = world.run(&["etcdctl", "db", "--", "endpoint", "health"])?;
            ensure!(health.status.success(), "{}", String::from_utf8_lossy(&health.stderr));
            Ok(())
        })
        .await?;
        Ok(world)
    }

    /// Builds a `kubectl muster` command for the cluster's namespace. `MUSTER_PLUGIN` names another build to run.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let program = std::env::var_os("MUSTER_PLUGIN");
        let mut command = Command::new(program.unwrap_or_else(|| env!("CARGO_BIN_EXE_kubectl-muster").into()));
        command.arg("--namespace=apps").args(arguments);
        command.env("KUBECONFIG", self.api.kubeconfig());
        command.current_dir(self.folder.path()).stdin(Stdio::null());
        command
    }

    /// Runs `kubectl muster` until it exits.
    pub(crate) fn run(&self, arguments: &[&str]) -> Result<Output> {
        Ok(self.command(arguments).output()?)
    }

    /// Runs `kubectl muster`, expects success, and returns its standard output.
    pub(crate) fn tell(&self, arguments: &[&str]) -> Result<String> {
        let output = self.run(arguments)?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "{arguments:?} ended with {}: {said}",
            output.status
        );
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs `kubectl muster`, expects exit code 1, and returns its error message.
    pub(crate) fn refusal(&self, arguments: &[&str]) -> Result<String> {
        let output = self.run(arguments)?;
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        ensure!(
            output.status.code() == Some(1),
            "{arguments:?} ended with {}: {said}",
            output.status
        );
        Ok(said)
    }

    /// Runs kubectl with an object as its input.
    pub(crate) fn kubectl(&self, arguments: &[&str], object: &Value) -> Result<String> {
        let mut command = Command::new(self.programs[0].join("kubectl"));
        command.arg("--kubeconfig").arg(self.api.kubeconfig()).args(arguments);
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn()?;
        child
            .stdin
            .take()
            .context("no input")?
            .write_all(object.to_string().as_bytes())?;
        let output = child.wait_with_output()?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "kubectl {arguments:?}: {said}");
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs etcdutl on a file.
    pub(crate) fn etcdutl(&self, arguments: &[&str]) -> Result<Value> {
        let mut command = Command::new(self.programs[1].join("etcdutl"));
        let output = command.args(arguments).current_dir(self.folder.path()).output()?;
        ensure!(
            output.status.success(),
            "etcdutl {arguments:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

/// Starts the members, with one certificate for them and their clients.
async fn members(root: &Path, etcd: &Path, size: usize, flags: &[&str]) -> Result<LocalEtcd> {
    // Members connect to each other from 127.0.0.1, and etcd checks that address against the certificate.
    let hosts = (0..SIZE).map(address).chain(["127.0.0.1".into(), "db.apps.svc".into()]);
    TestAuthority::new()?.issue(root, "db", hosts.collect())?;
    let pods = (0..size).map(|seat| Ok((pod_folder(root, seat)?, address(seat))));
    let builder = LocalEtcd::builder(etcd).pods(pods.collect::<Result<_>>()?).tls(root);
    let builder = builder.flags(flags.iter().copied());
    // etcd logs the variable.
    builder.variable("ETCD_SECRET", SECRET).start().await
}

/// Writes what the kubelet knows of a pod, and returns the folder.
fn pod_folder(root: &Path, seat: usize) -> Result<PathBuf> {
    let pod = root.join(format!("pods/apps/db-{seat}"));
    fs::create_dir_all(&pod)?;
    fs::write(pod.join("address"), address(seat))?;
    let file = |name: &str| root.join(name).display().to_string();
    let [authority, certificate, key] = ["ca.crt", "tls.crt", "tls.key"].map(file);
    let client = format!("https://{}:2379", address(seat));
    let variables = [
        ("ENDPOINTS", &client),
        ("CACERT", &authority),
        ("CERT", &certificate),
        ("KEY", &key),
    ];
    let variables = variables.map(|(name, value)| format!("ETCDCTL_{name}={value}"));
    fs::write(pod.join("env"), variables.join("\n"))?;
    fs::write(pod.join("agent.log"), format!("an agent that quotes {SECRET}\n"))?;
    Ok(pod)
}

/// The certificates as the data of a Secret, in text.
pub(crate) fn secret_data(world: &World) -> Result<Value> {
    let file = |name: &str| fs::read_to_string(world.folder.path().join(name));
    Ok(json!({ "ca.crt": file("ca.crt")?, "tls.crt": file("tls.crt")?, "tls.key": file("tls.key")? }))
}
