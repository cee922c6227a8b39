//! Tuning defaults for etcd. They depend on what only etcd's container knows: the version of its executable, which an
//! image's tag may not show, and its memory limit, which a LimitRange may have set.
//!
//! | setting | value | unless |
//! |---|---|---|
//! | `--snapshot-count` | 10,000 on 3.5, as later versions have it | the spec has the flag |
//! | `--watch-progress-notify-interval`, with `experimental-` on 3.5 | 5 s | the spec has the flag in either form |
//! | `GOMEMLIMIT` | 75% of the memory limit | the container has the variable, or no limit |
//!
//! etcd starts without a default that cannot be determined.

use std::io::{self, Read as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use muster_api::values::version::MinorVersion;

use crate::pod::environment::Reader;

/// The soft memory limit of Go's runtime.
const GOMEMLIMIT: &str = "GOMEMLIMIT";
/// Its share of the container's limit, in percent. The rest is for the database's pages, which Go does not count.
const GO_SHARE: u64 = 75;
/// Where a container sees its own cgroup.
pub(super) const CGROUP: &str = "/sys/fs/cgroup";
/// The files in it with the memory limit, in cgroup v2 and v1.
const LIMIT_FILES: [&str; 2] = ["memory.max", "memory/memory.limit_in_bytes"];
/// The timeout of `etcd --version`. The launcher serves no probes while it waits.
const VERSION_TIMEOUT: Duration = Duration::from_secs(10);

/// Adds the defaults to the command that runs `etcd` with `args`.
pub(super) fn add(command: &mut Command, etcd: &Path, args: &[String]) {
    match version(etcd, VERSION_TIMEOUT) {
        Ok(version) => _ = command.args(flags(version, args)),
        Err(error) => tracing::warn!(%error, "cannot read etcd's version: starting it without Muster's tuning flags"),
    }
    if env::var_os(GOMEMLIMIT).is_none()
        && let Some(bytes) = go_memory_limit(Path::new(CGROUP))
    {
        tracing::info!("setting {GOMEMLIMIT}={bytes}, {GO_SHARE}% of the container's memory limit");
        command.env(GOMEMLIMIT, bytes.to_string());
    }
}

/// The flags for this version that `args` lack. etcd 3.6 exits if it gets both forms of a flag.
fn flags(version: MinorVersion, args: &[String]) -> Vec<&'static str> {
    let defaults: &[&str] = if version < MinorVersion(3, 6) {
        &[
            "--snapshot-count=10000",
            "--experimental-watch-progress-notify-interval=5s",
        ]
    } else {
        &["--watch-progress-notify-interval=5s"]
    };
    let is_unset = |default: &&str| !args.iter().any(|arg| name(arg) == name(default));
    defaults.iter().copied().filter(is_unset).collect()
}

/// A flag's name, without `experimental-`.
fn name(flag: &str) -> &str {
    let name = flag.split_once('=').map_or(flag, |(name, _)| name);
    name.trim_start_matches("--").trim_start_matches("experimental-")
}

/// Runs `etcd --version`. It blocks, so that the launcher cannot reap the process as an orphan.
fn version(etcd: &Path, within: Duration) -> io::Result<MinorVersion> {
    let mut command = Reader::Etcd.command(etcd);
    command
        .arg("--version")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    let (mut child, started) = (command.spawn()?, Instant::now());
    while child.try_wait()?.is_none() {
        if started.elapsed() > within {
            child.kill()?;
            child.wait()?;
            return Err(io::ErrorKind::TimedOut.into());
        }
        thread::sleep(Duration::from_millis(2));
    }
    let mut printed = String::new();
    if let Some(mut output) = child.stdout {
        output.read_to_string(&mut printed)?;
    }
    let version = printed.lines().find_map(|line| line.strip_prefix("etcd Version: "));
    let version = version.and_then(MinorVersion::of);
    version.ok_or_else(|| io::Error::other("etcd --version printed no version"))
}

/// The memory limit of `cgroup`, in bytes; `None` if it has none.
pub(super) fn memory_limit(cgroup: &Path) -> Option<u64> {
    let text = LIMIT_FILES
        .iter()
        .find_map(|file| fs::read_to_string(cgroup.join(file)).ok())?;
    // cgroup v1 writes "no limit" as a number near 2^63.
    text.trim().parse().ok().filter(|limit| *limit < 1 << 56)
}

/// The value for `GOMEMLIMIT`, in bytes.
fn go_memory_limit(cgroup: &Path) -> Option<u64> {
    memory_limit(cgroup).map(|limit| limit * GO_SHARE / 100)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn each_version_gets_the_flags_that_it_knows() {
        let old = [
            "--snapshot-count=10000",
            "--experimental-watch-progress-notify-interval=5s",
        ];
        assert_eq!(flags(MinorVersion(3, 5), &["--name=db-0".into()]), old);
        for minor in [6, 7] {
            assert_eq!(
                flags(MinorVersion(3, minor), &[]),
                ["--watch-progress-notify-interval=5s"]
            );
        }
    }

    #[test]
    fn a_flag_of_the_spec_replaces_the_default_in_either_form() {
        for (minor, interval) in [(5, "experimental-"), (6, "experimental-"), (6, ""), (7, "")] {
            let args = [
                format!("--{interval}watch-progress-notify-interval=10m"),
                "--snapshot-count=5".into(),
            ];
            assert_eq!(flags(MinorVersion(3, minor), &args), [""; 0], "3.{minor}: {args:?}");
        }
    }

    #[test]
    fn go_gets_three_quarters_of_a_limit_in_either_cgroup_version() {
        for (file, text, expected) in [
            ("memory.max", "1073741824\n", Some(768 << 20)),
            ("memory.max", "max\n", None),
            ("memory/memory.limit_in_bytes", "1073741824\n", Some(768 << 20)),
            ("memory/memory.limit_in_bytes", "9223372036854771712\n", None),
            ("cpu.max", "1073741824\n", None),
        ] {
            let cgroup = tempfile::tempdir().unwrap();
            fs::create_dir(cgroup.path().join("memory")).unwrap();
            fs::write(cgroup.path().join(file), text).unwrap();
            assert_eq!(go_memory_limit(cgroup.path()), expected, "{file}: {text}");
        }
    }

    #[test]
    fn the_version_is_what_the_executable_prints_and_is_not_awaited_for_ever() {
        let folder = tempfile::tempdir().unwrap();
        let etcd = folder.path().join("etcd");
        let ask = |script: &str, within| {
            // A child writes the file: a descriptor of this process could leak into another test's fork, and keep it busy.
            let mut write = Command::new("sh");
            write
                .args(["-c", r#"printf '#!/bin/sh\n%s\n' "$1" >"$0""#])
                .arg(&etcd)
                .arg(script);
            assert!(write.status().unwrap().success());
            fs::set_permissions(&etcd, fs::Permissions::from_mode(0o755)).unwrap();
            version(&etcd, within).map_err(|error| error.kind())
        };
        let long = Duration::from_secs(60);
        assert_eq!(
            ask("echo 'etcd Version: 3.5.21'; echo 'Go Version: go1.23.7'", long),
            Ok(MinorVersion(3, 5))
        );
        assert_eq!(ask("echo 'GNU bash, version 5.2'", long), Err(io::ErrorKind::Other));
        assert_eq!(ask("exec sleep 60", Duration::ZERO), Err(io::ErrorKind::TimedOut));
    }
}
