//! `etcdctl`: runs etcdctl in a running pod, preferably a ready one. Input, output and exit code are passed through.

mod separator;

use std::io::{ErrorKind, IsTerminal as _, stderr, stdin, stdout};
use std::os::fd::AsFd;

use anyhow::{Context as _, Result, anyhow};
use clap::Args;
use futures::SinkExt as _;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{AttachParams, AttachedProcess, TerminalSize};
use muster_api::Names;
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use tokio::fs::File;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::signal::unix::{SignalKind, signal};

pub(crate) use self::separator::corrected;
use crate::kubernetes::{ApiAccess, ask, said};
use crate::objects::running_pods;
use crate::pod::{BUFFER, ETCD, ETCDCTL, etcdctl_command, exit_code};

/// The first minor version of Kubernetes 1 whose exec streams can signal the end of standard input.
const TELLS_END: u32 = 30;

/// Run etcdctl in a ready pod, with the cluster's certificates
///
/// Standard input, output and the exit code are passed through. Like ssh, the command always reads standard input: in a
/// `while read` loop, redirect it from /dev/null. You can omit `--` if you pass no flags to etcdctl.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster etcdctl db get config
  kubectl muster etcdctl db -- endpoint health --cluster
  kubectl muster etcdctl db -- get /registry --prefix --keys-only
  kubectl muster etcdctl db -- put config < config.json
  while read -r key; do kubectl muster etcdctl db -- get \"$key\" </dev/null; done < keys.txt")]
pub(crate) struct EtcdctlArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Arguments for etcdctl without `--`, which cannot include flags
    #[arg(hide = true, conflicts_with = "arguments")]
    words: Vec<String>,
    /// Arguments for etcdctl
    #[arg(last = true, required_unless_present = "words", value_name = "ARGUMENTS")]
    arguments: Vec<String>,
}

impl EtcdctlArguments {
    pub(crate) fn for_etcdctl(&self) -> impl Iterator<Item = &str> {
        self.words.iter().chain(&self.arguments).map(String::as_str)
    }
}

/// Runs the command and returns etcdctl's exit code.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &EtcdctlArguments) -> Result<i32> {
    let pods = running_pods(kubernetes, &Names::new(&arguments.name)).await?;
    let pod = pods.first().context("no pod is running")?.name_any();
    let terminal = stdin().is_terminal() && stdout().is_terminal();
    let input = stdin().is_terminal() || tells_end_of_input(kubernetes).await?;
    let streams = AttachParams {
        container: Some(ETCD.into()),
        stdin: input,
        stdout: true,
        // A terminal merges standard output and standard error.
        stderr: !terminal,
        tty: terminal,
        max_stdin_buf_size: Some(BUFFER),
        max_stdout_buf_size: Some(BUFFER),
        max_stderr_buf_size: Some(BUFFER),
    };
    let program = etcdctl_command(kubernetes, &pod).await.iter().copied();
    let command: Vec<_> = program.chain(arguments.for_etcdctl()).collect();
    let process = kubernetes.api::<Pod>().exec(&pod, command, &streams).await;
    let process = process.map_err(|error| anyhow!("cannot run {ETCDCTL} in {pod}: {}", said(&error)))?;
    let raw = terminal.then(RawTerminal::enter).transpose()?;
    let code = connect(process).await;
    drop(raw);
    code.with_context(|| format!("cannot run {ETCDCTL} in {pod}"))
}

/// Whether exec can signal the end of standard input. An older API server terminates the command instead, so the
/// command gets no input.
async fn tells_end_of_input(kubernetes: &ApiAccess) -> Result<bool> {
    let version = ask("read the Kubernetes version", kubernetes.client.apiserver_version()).await?;
    let minor = version.minor.trim_end_matches(|letter: char| !letter.is_ascii_digit());
    Ok(version.major != "1" || minor.parse::<u32>().is_ok_and(|minor| minor >= TELLS_END))
}

/// Connects the plugin's standard streams to the process until the process exits.
async fn connect(mut process: AttachedProcess) -> Result<i32> {
    let status = process.take_status().context("the exec stream has no status channel")?;
    let input = process.stdin();
    let input = input.map(|writer| tokio::spawn(async { copy(own(stdin())?, writer).await }));
    let size = process.terminal_size().map(|sender| tokio::spawn(follow_size(sender)));
    let (output, complaints) = (pass(process.stdout(), stdout()), pass(process.stderr(), stderr()));
    let (output, _, status) = tokio::join!(output, complaints, status);
    [input, size].into_iter().flatten().for_each(|task| task.abort());
    match output {
        // The reader has exited, as with `| head`.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(0),
        output => output.context("cannot write the output")?,
    }
    exit_code(status)
}

async fn pass(from: Option<impl AsyncRead + Unpin>, to: impl AsFd) -> std::io::Result<()> {
    match from {
        Some(from) => copy(from, own(to)?).await,
        None => Ok(()),
    }
}

/// Duplicates a standard stream for async I/O.
fn own(stream: impl AsFd) -> std::io::Result<File> {
    Ok(File::from_std(stream.as_fd().try_clone_to_owned()?.into()))
}

async fn copy(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin) -> std::io::Result<()> {
    let mut buffer = vec![0; BUFFER];
    loop {
        match from.read(&mut buffer).await? {
            0 => return to.shutdown().await,
            length => to.write_all(&buffer[..length]).await?,
        }
        // Interactive input and output must not be held in a buffer.
        to.flush().await?;
    }
}

/// Sends the terminal's size to the process, at the start and after each resize.
async fn follow_size(mut sender: impl futures::Sink<TerminalSize> + Unpin) -> std::io::Result<()> {
    let mut changes = signal(SignalKind::window_change())?;
    loop {
        let size = tcgetwinsize(stdout())?;
        let size = TerminalSize {
            width: size.ws_col,
            height: size.ws_row,
        };
        if sender.send(size).await.is_err() || changes.recv().await.is_none() {
            return Ok(());
        }
    }
}

/// Keeps the terminal in raw mode until dropped.
struct RawTerminal(Termios);

impl RawTerminal {
    fn enter() -> Result<Self> {
        let before = tcgetattr(stdin()).context("cannot read the terminal's settings")?;
        let mut raw = before.clone();
        raw.make_raw();
        tcsetattr(stdin(), OptionalActions::Now, &raw).context("cannot change the terminal's settings")?;
        Ok(Self(before))
    }
}

impl Drop for RawTerminal {
    fn drop(&mut self) {
        let _ = tcsetattr(stdin(), OptionalActions::Now, &self.0);
    }
}
