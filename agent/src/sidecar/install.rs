//! Copies the launcher to where etcd's container can run it.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// The path of the copy. Pod templates refer to it, including those of format version 1, in which this program was the
/// launcher.
pub(crate) const TARGET: &str = "/run/muster/muster-agent";
/// The launcher's file name, in the same directory as this program.
const LAUNCHER: &str = "muster-launcher";

/// Copies the launcher to `target`.
///
/// The copy is renamed into place, because a running launcher cannot be overwritten, and a partial file must never be
/// visible.
pub(crate) fn install(target: &Path) -> anyhow::Result<()> {
    let source = std::env::current_exe()?.with_file_name(LAUNCHER);
    copy(&source, target).map_err(|error| {
        let (source, target) = (source.display(), target.display());
        anyhow::anyhow!("cannot copy {source} to {target}, which the etcd container needs to start: {error}")
    })
}

fn copy(source: &Path, target: &Path) -> io::Result<()> {
    let temporary = target.with_extension(format!("{}.tmp", std::process::id()));
    let place = || {
        fs::copy(source, &temporary)?;
        fs::set_permissions(&temporary, fs::Permissions::from_mode(0o755))?;
        fs::rename(&temporary, target)
    };
    place().inspect_err(|_| _ = fs::remove_file(&temporary))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(dir: &Path) -> Vec<std::ffi::OsString> {
        fs::read_dir(dir)
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect()
    }

    #[test]
    fn the_copy_is_complete_and_leaves_no_temporary_file() {
        let dir = tempfile::tempdir().unwrap();
        let target = dir.path().join("muster-agent");
        copy(Path::new("/bin/sh"), &target).unwrap();
        assert!(fs::read(&target).unwrap() == fs::read("/bin/sh").unwrap());
        assert_eq!(fs::metadata(&target).unwrap().permissions().mode() & 0o777, 0o755);
        assert_eq!(names(dir.path()), ["muster-agent"]);
    }

    #[test]
    fn the_error_names_a_missing_launcher() {
        let dir = tempfile::tempdir().unwrap();
        let error = install(&dir.path().join("muster-agent")).unwrap_err().to_string();
        assert!(error.contains(LAUNCHER), "{error}");
        assert!(names(dir.path()).is_empty());
    }

    #[test]
    fn a_running_launcher_is_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let target = dir.path().join("muster-agent");
        copy(Path::new("/bin/sleep"), &target).unwrap();
        let mut running = std::process::Command::new(&target).arg("60").spawn().unwrap();
        let replaced = copy(Path::new("/bin/sh"), &target);
        running.kill().unwrap();
        running.wait().unwrap();
        replaced.unwrap();
        assert!(fs::read(&target).unwrap() == fs::read("/bin/sh").unwrap());
    }

    #[test]
    fn a_failure_leaves_nothing_behind() {
        let dir = tempfile::tempdir().unwrap();
        let target = dir.path().join("muster-agent");
        fs::create_dir(&target).unwrap();
        assert!(copy(Path::new("/bin/sh"), &target).is_err());
        assert_eq!(names(dir.path()), ["muster-agent"]);
    }
}
