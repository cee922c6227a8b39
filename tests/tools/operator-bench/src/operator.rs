//! The operator as a process.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use muster_test_support::api_server::ApiServer;
use muster_test_support::process::{end, spawn};
use tokio::process::Child;

/// The time without activity after which the operator counts as idle.
const QUIET: Duration = Duration::from_secs(5);
/// The interval at which it is looked at, and the CPU time in one that counts as activity.
const LOOK: Duration = Duration::from_millis(250);
const BUSY: Duration = Duration::from_millis(20);
/// Longest time to wait for it to be idle.
const PATIENCE: Duration = Duration::from_secs(3600);
/// Clock ticks in a second, as the kernel reports CPU time to programs.
const TICKS: f64 = 100.0;

/// A running operator.
pub(crate) struct Operator {
    child: Child,
    started: Instant,
}

impl Operator {
    pub(crate) fn start(program: &Path, server: &ApiServer) -> Result<Self> {
        let child = spawn(program, &server.path("operator.log"), |command| {
            command.arg("run").env("KUBECONFIG", server.path("operator.kubeconfig"));
            command
                .env("POD_NAMESPACE", "muster-system")
                .env("POD_NAME", "operator");
            command.env("MUSTER_LISTEN", "127.0.0.1:0").env("MUSTER_LOG", "warn");
        })?;
        Ok(Self {
            child,
            started: Instant::now(),
        })
    }

    /// Waits until it neither computes nor asks for anything but its Lease; returns the time from its start until then.
    pub(crate) async fn idle(&mut self, server: &ApiServer) -> Result<Duration> {
        let log = server.path("audit.log");
        let (mut active, mut cpu, mut length) = (Instant::now(), Duration::ZERO, 0);
        while active.elapsed() < QUIET {
            tokio::time::sleep(LOOK).await;
            ensure!(self.child.try_wait()?.is_none(), "the operator has ended: see its log");
            ensure!(self.started.elapsed() < PATIENCE, "the operator does not become idle");
            let (used, written) = (self.cpu()?, fs::metadata(&log)?.len());
            // Three requests for the Lease write less than this.
            if used - cpu >= BUSY || written - length > 4096 {
                active = Instant::now();
            }
            (cpu, length) = (used, written);
        }
        Ok(active - self.started)
    }

    /// CPU time so far.
    pub(crate) fn cpu(&self) -> Result<Duration> {
        let stat = self.proc("stat")?;
        // The name, in parentheses, may contain spaces.
        let rest = stat.rsplit_once(')').context("stat without a name")?.1;
        let fields: Vec<_> = rest.split_whitespace().collect();
        let field = |index: usize| -> Result<f64> { Ok(fields.get(index).context("a short stat")?.parse()?) };
        Ok(Duration::from_secs_f64((field(11)? + field(12)?) / TICKS))
    }

    /// The largest resident memory so far, MiB.
    pub(crate) fn peak_mib(&self) -> Result<f64> {
        self.memory("VmHWM:")
    }

    /// Resident memory, MiB.
    pub(crate) fn resident_mib(&self) -> Result<f64> {
        self.memory("VmRSS:")
    }

    /// Ends it as Kubernetes does.
    pub(crate) async fn stop(mut self) -> Result<()> {
        end(&mut self.child).await
    }

    fn memory(&self, key: &str) -> Result<f64> {
        let status = self.proc("status")?;
        let line = status.lines().find_map(|line| line.strip_prefix(key));
        let kib = line
            .and_then(|line| line.split_whitespace().next())
            .context("no memory")?;
        Ok(kib.parse::<f64>()? / 1024.0)
    }

    fn proc(&self, file: &str) -> Result<String> {
        let id = self.child.id().context("the operator has ended")?;
        fs::read_to_string(format!("/proc/{id}/{file}")).context("the operator has ended")
    }
}
