//! A file that appears under its name only when it is whole. Until then it is a hidden one beside it, which goes with this
//! value.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use tempfile::NamedTempFile;

/// A file on its way.
pub(crate) struct NewFile {
    path: PathBuf,
    file: NamedTempFile,
}

impl NewFile {
    /// Begins a file that is to be called `path`. Only its owner may read it.
    ///
    /// # Errors
    /// There is a file of this name, or none can be written there.
    pub(crate) fn create(path: &Path) -> Result<Self> {
        let shown = path.display();
        let name = path
            .file_name()
            .with_context(|| format!("{shown} is not a file name"))?;
        ensure!(
            !path.exists(),
            "{shown} already exists. Remove it or choose another name"
        );
        let mut hidden = OsString::from(".");
        hidden.push(name);
        let file = tempfile::Builder::new()
            .prefix(&hidden)
            .suffix(".part")
            .tempfile_in(folder(path));
        Ok(Self {
            path: path.to_owned(),
            file: file.with_context(|| format!("cannot write {shown}"))?,
        })
    }

    /// Gives the file its name, and returns its size in bytes.
    ///
    /// # Errors
    /// It cannot be written to the disk, or somebody else has taken the name meanwhile.
    pub(crate) fn keep(self) -> Result<u64> {
        let kept = || {
            self.file.as_file().sync_all()?;
            let size = self.file.as_file().metadata()?.len();
            self.file.persist_noclobber(&self.path).map_err(|error| error.error)?;
            // The name is on the disk when its folder is.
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
    fn a_file_has_its_name_only_when_it_is_whole_and_replaces_none() {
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
