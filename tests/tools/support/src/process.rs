//! Starts and stops the programs of a test, and reserves their ports.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};
use tokio::net::TcpSocket;
use tokio::process::{Child, Command};

/// A port on 127.0.0.1 that no other test gets, and on which a program can listen again after a restart.
#[derive(Debug)]
pub struct Port {
    _socket: TcpSocket,
    /// The host and the port.
    pub address: SocketAddr,
}

impl Port {
    /// Reserves a port until it is dropped.
    ///
    /// # Errors
    /// No port is free.
    pub fn reserve() -> Result<Self> {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind(([127, 0, 0, 1], 0).into())?;
        Ok(Self {
            address: socket.local_addr()?,
            _socket: socket,
        })
    }
}

/// Runs a command to its end, and returns what it prints.
///
/// # Errors
/// It fails; the error has its output.
pub async fn output(command: &mut Command) -> Result<String> {
    let output = command.kill_on_drop(true).output().await;
    let output = output.with_context(|| format!("{command:?}"))?;
    let [printed, errors] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    ensure!(output.status.success(), "{command:?}: {printed}{errors}");
    Ok(printed.into_owned())
}

/// Ends a process that this program has started, and waits for it.
///
/// # Errors
/// It has ended by itself.
pub async fn end(child: &mut Child) -> Result<()> {
    let id = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
    kill_process(id.context("a process has ended by itself")?, Signal::TERM)?;
    child.wait().await?;
    Ok(())
}

/// Starts a program whose output goes to a file. It ends with this process.
///
/// # Errors
/// There is no such program, or the file cannot be written.
pub fn spawn(program: &Path, log: &Path, arguments: impl FnOnce(&mut Command)) -> Result<Child> {
    let output = fs::File::create(log)?;
    let mut command = Command::new(program);
    arguments(&mut command);
    command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
    command.kill_on_drop(true);
    command.spawn().with_context(|| program.display().to_string())
}

pub(crate) fn last_lines(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().rev().take(5).collect();
    lines.into_iter().rev().collect::<Vec<_>>().join("\n")
}
