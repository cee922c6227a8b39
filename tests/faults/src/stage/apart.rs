//! A world apart: the run has namespaces of its own for network, mounts and processes.
//!
//! Nothing in here is seen from outside, and when the run ends, however it ends, the
//! kernel ends every process in it and removes what it made: there are no leftovers.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::mount::{MountFlags, mount};
use rustix::process::{Pid, WaitOptions, waitpid};

/// The folder of the run's files, in memory, seen by nobody else.
pub(crate) const ROOT: &str = "/run/faults";

/// The environment variable that tells a process that it is inside.
const INSIDE: &str = "MUSTER_FAULTS_INSIDE";

/// The script that thaws all disks of the run, whose folder is `$0`. Not even SIGKILL ends a process that waits for a frozen
/// disk.
const THAW: &str = r#"for image in "$0"/cases/*/volumes/*.img; do
    [ "$(stat -c %d "$image")" = "$(stat -c %d "${image%.img}")" ] || fsfreeze --unfreeze "${image%.img}"
done"#;

/// The script that starts the run's processes. It leaves one process outside of them, which runs [`THAW`] (`$1`) after its
/// standard input has closed, so also if the run is killed.
const ENTER: &str = r#"setsid --fork sh -c "read -r _; sleep 1; $1" "$0" >/dev/null 2>&1
shift
exec unshare --pid --fork --kill-child=KILL -- "$@" </dev/null"#;

/// The processes of one run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    /// The one that was started: it goes inside.
    Outside,
    /// Process 1 inside: it buries the dead, and starts the run.
    First,
    /// The run.
    Run,
}

impl Part {
    /// The part that this process has.
    pub(crate) fn of_this_process() -> Self {
        match std::env::var_os(INSIDE) {
            None => Self::Outside,
            Some(_) if std::process::id() == 1 => Self::First,
            Some(_) => Self::Run,
        }
    }
}

/// Runs this very command again, inside; its exit code is ours.
pub(crate) fn go_inside() -> Result<ExitCode> {
    let user_namespace = (!rustix::process::geteuid().is_root()).then_some("--map-root-user");
    // Only root usually has ip and iptables in its PATH.
    let path = std::env::var("PATH").unwrap_or_default() + ":/usr/sbin:/sbin";
    // Should this process die, so does the first one inside, and with it all of them.
    let mut inside = Command::new("setpriv")
        .args(["--pdeathsig", "KILL", "--", "unshare", "--net", "--mount"])
        .args(user_namespace)
        .args(["--propagation", "private", "--", "sh", "-c", ENTER, ROOT, THAW])
        .arg(std::env::current_exe()?)
        .args(std::env::args_os().skip(1))
        .env(INSIDE, "1")
        .env("PATH", path)
        .stdin(Stdio::piped())
        .spawn()
        .context("setpriv and unshare (Debian: util-linux)")?;
    // `wait` would close it.
    let _stdin = inside.stdin.take();
    let status = inside.wait()?;
    Ok(status
        .code()
        .and_then(|code| u8::try_from(code).ok())
        .map_or(ExitCode::FAILURE, ExitCode::from))
}

/// Starts the run beside this process, and takes leave of every process whose parent is gone: one that nobody
/// takes leave of keeps its pod's process 1 from ending.
pub(crate) fn bury_the_dead() -> Result<ExitCode> {
    mount("proc", "/proc", "proc", MountFlags::empty(), None).context("mounting /proc")?;
    let run = Command::new(std::env::current_exe()?)
        .args(std::env::args_os().skip(1))
        .spawn()?;
    let run = Pid::from_child(&run);
    loop {
        match waitpid(None, WaitOptions::empty()) {
            Ok(Some((pid, status))) if pid == run => {
                // The run may have crashed with a frozen disk.
                _ = command("sh", &["-c", THAW, ROOT]);
                let code = status.exit_status().and_then(|code| u8::try_from(code).ok());
                return Ok(code.map_or(ExitCode::FAILURE, ExitCode::from));
            }
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

/// Furnishes the inside. The programs are copied, so that a build meanwhile changes nothing.
pub(crate) fn furnish() -> Result<()> {
    ensure!(
        Part::of_this_process() == Part::Run,
        "this runs inside its own namespaces only"
    );
    let resolver = fs::canonicalize("/etc/resolv.conf").context("/etc/resolv.conf")?;
    mount_memory(Path::new("/run"))?;
    // Containers mount their own file over this one, which systemd-resolved keeps in /run.
    if let Some(folder) = resolver.parent().filter(|folder| folder.starts_with("/run")) {
        fs::create_dir_all(folder)?;
        fs::write(&resolver, "")?;
    }
    fs::create_dir_all(ROOT)?;
    command("ip", &["link", "set", "lo", "up"])
}

/// Copies a program inside; returns where it is.
pub(crate) fn bring(program: &Path, name: &str) -> Result<PathBuf> {
    let target = Path::new(ROOT).join("bin").join(name);
    fs::create_dir_all(target.parent().context("a file in a folder")?)?;
    fs::copy(program, &target).with_context(|| format!("copying {}", program.display()))?;
    Ok(target)
}

/// A place to mount the volume on, in every container.
pub(crate) fn make_mount_points() -> Result<()> {
    mount_memory(Path::new("/var/lib"))?;
    fs::create_dir_all("/var/lib/etcd")?;
    fs::create_dir_all("/run/muster")?;
    Ok(())
}

fn mount_memory(at: &Path) -> Result<()> {
    mount("tmpfs", at, "tmpfs", MountFlags::empty(), None).with_context(|| format!("mounting on {}", at.display()))
}

/// Runs a command to its end.
pub(crate) fn command(program: &str, arguments: &[&str]) -> Result<()> {
    let output = Command::new(program)
        .args(arguments)
        .output()
        .with_context(|| program.to_owned())?;
    if !output.status.success() {
        bail!(
            "{program} {}: {}",
            arguments.join(" "),
            String::from_utf8_lossy(&output.stderr).trim()
        );
    }
    Ok(())
}
