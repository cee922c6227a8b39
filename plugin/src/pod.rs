//! Runs etcdctl in a pod's etcd container, through the API server. The container's environment has the certificates.
//!
//! etcdctl is started through the launcher, which drops the variables that were injected into the container. If the
//! launcher is too old for that, etcdctl is started directly.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use kube::Api;
use kube::api::AttachParams;
use muster_api::protocol::names::LAUNCHER;
use tokio::io::{AsyncRead, AsyncReadExt as _};

use crate::kubernetes::{ApiAccess, said};

/// The container that has etcd, etcdctl and their certificates.
pub(crate) const ETCD: &str = "etcd";
pub(crate) const ETCDCTL: &str = "etcdctl";
/// Size of an exec stream's buffer, in bytes.
pub(crate) const BUFFER: usize = 64 * 1024;

/// The two ways to start etcdctl.
const LAUNCHED: &[&str] = &[LAUNCHER, ETCDCTL];
const DIRECT: &[&str] = &[ETCDCTL];

/// A command's output and the kubelet's exit status. The status is `None` if the connection broke.
struct ExecResult {
    output: Vec<u8>,
    complaints: String,
    status: Option<Status>,
}

impl ExecResult {
    /// Whether the launcher did not start etcdctl, because the launcher could not run or does not know the subcommand.
    fn is_refusal(&self) -> bool {
        match exit_code(self.status.clone()) {
            Ok(code) => code == 2 && self.complaints.to_lowercase().contains("usage: muster-"),
            Err(_) => self.status.is_some(),
        }
    }

    fn output(self, pod: &str) -> Result<Vec<u8>> {
        let code = exit_code(self.status).with_context(|| format!("cannot run {ETCDCTL} in {pod}"))?;
        if code != 0 {
            bail!("{ETCDCTL} in {pod}: {}", last_words(&self.complaints));
        }
        Ok(self.output)
    }
}

/// Probes how to start etcdctl in a pod, for a command that cannot be retried because its input is consumed.
pub(crate) async fn etcdctl_command(kubernetes: &ApiAccess, pod: &str) -> &'static [&'static str] {
    match run(&kubernetes.api(), pod, &[LAUNCHED, &["version"]].concat()).await {
        Ok(outcome) if !outcome.is_refusal() => LAUNCHED,
        _ => DIRECT,
    }
}

/// Runs etcdctl in a pod, without input, and returns its standard output.
///
/// # Errors
/// etcdctl cannot be run, fails, or does not exit within `limit`. A failure includes etcdctl's error message.
pub(crate) async fn etcdctl(kubernetes: &ApiAccess, pod: &str, arguments: &[&str], limit: Duration) -> Result<Vec<u8>> {
    let pods = kubernetes.api();
    let attempts = async {
        let launched = run(&pods, pod, &[LAUNCHED, arguments].concat()).await;
        match launched.ok().filter(|outcome| !outcome.is_refusal()) {
            Some(outcome) => outcome.output(pod),
            None => run(&pods, pod, &[DIRECT, arguments].concat()).await?.output(pod),
        }
    };
    let answer = tokio::time::timeout(limit, attempts).await;
    answer.unwrap_or_else(|_| Err(anyhow!("{pod} did not respond within {} s", limit.as_secs())))
}

/// Has a pod's agent defragment its member after letting its clients go. Returns false if the agent is too old for that.
///
/// # Errors
/// The agent cannot be asked, or reports a failure. It has timeouts of its own.
pub(crate) async fn defragment_without_clients(kubernetes: &ApiAccess, pod: &str) -> Result<bool> {
    let outcome = run(&kubernetes.api(), pod, &[LAUNCHER, "defrag"]).await?;
    if outcome.is_refusal() {
        return Ok(false);
    }
    match exit_code(outcome.status).with_context(|| format!("{pod} continues by itself"))? {
        0 => Ok(true),
        1 => bail!("{pod}: {}", last_words(&outcome.complaints)),
        _ => bail!("the etcd container of {pod} stopped during the defragmentation; the member restarts with its data"),
    }
}

async fn run(pods: &Api<Pod>, pod: &str, command: &[&str]) -> Result<ExecResult> {
    let streams = AttachParams::default().container(ETCD).max_stdout_buf_size(BUFFER);
    let process = pods.exec(pod, command.iter().copied(), &streams).await;
    let mut process = process.map_err(|error| anyhow!("cannot run {ETCDCTL} in {pod}: {}", said(&error)))?;
    let status = process.take_status().context("the exec stream has no status channel")?;
    let (output, complaints, status) = tokio::join!(read(process.stdout()), read(process.stderr()), status);
    let complaints = String::from_utf8_lossy(&complaints).into_owned();
    Ok(ExecResult {
        output,
        complaints,
        status,
    })
}

pub(crate) async fn read(stream: Option<impl AsyncRead + Unpin>) -> Vec<u8> {
    let mut bytes = vec![];
    if let Some(mut stream) = stream {
        // A broken connection is detected through the missing status.
        let _ = stream.read_to_end(&mut bytes).await;
    }
    bytes
}

/// Extracts a process's exit code from the status that the kubelet sends when the process exits.
///
/// # Errors
/// The process was not run, or the connection broke before it exited.
pub(crate) fn exit_code(status: Option<Status>) -> Result<i32> {
    let status = status.context("the connection was lost before the command finished")?;
    if status.status.as_deref() == Some("Success") {
        return Ok(0);
    }
    let causes = status
        .details
        .iter()
        .flat_map(|details| details.causes.iter().flatten());
    let code = causes
        .filter(|cause| cause.reason.as_deref() == Some("ExitCode"))
        .find_map(|cause| cause.message.as_ref()?.parse().ok());
    let unexplained = || "the command failed without an error message".to_owned();
    code.context(status.message.unwrap_or_else(unexplained))
}

/// The last non-empty line, which has etcdctl's error. The lines before it are log output.
pub(crate) fn last_words(text: &str) -> &str {
    let line = text.lines().rev().find(|line| !line.trim().is_empty());
    line.unwrap_or("failed without an error message").trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(status: serde_json::Value) -> Result<i32> {
        exit_code(Some(serde_json::from_value(status).unwrap()))
    }

    #[test]
    fn an_exit_code_is_passed_on_and_everything_else_is_an_error() {
        let cause = serde_json::json!({ "causes": [{ "reason": "ExitCode", "message": "5" }] });
        assert_eq!(status(serde_json::json!({ "status": "Success" })).unwrap(), 0);
        assert_eq!(
            status(serde_json::json!({ "status": "Failure", "details": cause })).unwrap(),
            5
        );
        let failure = serde_json::json!({ "status": "Failure", "message": "no such container" });
        assert_eq!(status(failure).unwrap_err().to_string(), "no such container");
        assert!(exit_code(None).is_err());
    }

    #[test]
    fn etcdctl_is_started_directly_only_if_the_launcher_has_not_started_it() {
        let refuses = |status: Option<serde_json::Value>, complaints: &str| {
            let outcome = ExecResult {
                output: vec![],
                complaints: complaints.into(),
                status: status.map(|status| serde_json::from_value(status).unwrap()),
            };
            outcome.is_refusal()
        };
        let cause = serde_json::json!({ "causes": [{ "reason": "ExitCode", "message": "2" }] });
        let two = Some(serde_json::json!({ "status": "Failure", "details": cause }));
        assert!(refuses(two.clone(), "usage: muster-launcher launch"));
        assert!(refuses(
            two.clone(),
            "error: unrecognized subcommand\n\nUsage: muster-agent <COMMAND>"
        ));
        assert!(refuses(Some(serde_json::json!({ "status": "Failure" })), ""));
        assert!(!refuses(two, "Error: context deadline exceeded"));
        assert!(!refuses(None, ""), "the command may have run");
    }

    #[test]
    fn the_error_is_the_last_line_after_the_log() {
        assert_eq!(
            last_words("{\"level\":\"warn\"}\nError: no leader\n\n"),
            "Error: no leader"
        );
    }
}
