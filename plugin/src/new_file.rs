//! Creates a file atomically. The content goes to a hidden temporary file in the same folder, which is renamed when
//! complete and deleted on drop.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use tempfile::NamedTempFile;

/// A file that is being written.
pub(crate) struct NewFile {
    path: PathBuf,
    file: NamedTempFile,
    /// Whether it takes the place of a file that exists.
    replaces: bool,
}

impl NewFile {
    /// Creates the temporary file for `path`, readable only by its owner.
    ///
    /// # Errors
    /// `path` already exists, or its folder is not writable.
    pub(crate) fn create(path: &Path) -> Result<Self> {
        ensure!(
            !path.exists(),
            "{} already exists. Remove it or choose another name",
            path.display()
        );
        Self::start(path, false)
    }

    /// The same for a `path` that may exist. Its present content stays until the new one is complete.
    ///
    /// # Errors
    /// The folder is not writable.
    pub(crate) fn replace(path: &Path) -> Result<Self> {
        Self::start(path, true)
    }

    fn start(path: &Path, replaces: bool) -> Result<Self> {
        let shown = path.display();
        let name = path
            .file_name()
            .with_context(|| format!("{shown} is not a file name"))?;
        let mut hidden = OsString::from(".");
        hidden.push(name);
        let file = tempfile::Builder::new()
            .prefix(&hidden)
            .suffix(".part")
            .tempfile_in(folder(path));
        Ok(Self {
            path: path.to_owned(),
            file: file.with_context(|| format!("cannot write {shown}"))?,
            replaces,
        })
    }

    /// Moves the file to its final path, and returns its size in bytes.
    ///
    /// # Errors
    /// The file cannot be synced, or another file has since taken the path.
    pub(crate) fn keep(self) -> Result<u64> {
        let kept = || {
            self.file.as_file().sync_all()?;
            let size = self.file.as_file().metadata()?.len();
            if self.replaces {
                self.file.persist(&self.path)?;
            } else {
                self.file.persist_noclobber(&self.path)?;
            }
            // The rename is durable only once the folder is synced.
            File::open(folder(&self.path))?.sync_all()?;
            io::Result::Ok(size)
        };
        let shown = self.path.display().to_string();
        kept().with_context(|| format!("cannot write {shown}"))
    }
}

impl Write for NewFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

fn folder(path: &Path) -> &Path {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    parent.unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_appears_only_when_complete_and_never_overwrites_another() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new");
        let files = || std::fs::read_dir(folder.path()).unwrap().count();
        let mut first = NewFile::create(&path).unwrap();
        first.write_all(b"first").unwrap();
        let second = NewFile::create(&path).unwrap();
        assert!(!path.exists());
        assert_eq!(first.keep().unwrap(), 5);
        assert!(second.keep().is_err() && NewFile::create(&path).is_err());
        assert_eq!((std::fs::read(&path).unwrap(), files()), (b"first".to_vec(), 1));
    }
}
