//! Writes to a volume. They need no hard links, no renames, no seeks and no `fsync`, as SMB shares and mounted buckets each lack
//! some of these. `object_store` still reads, lists and deletes there.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use tokio::io::{AsyncWriteExt as _, BufWriter};

/// The name that `object_store` gives a folder in its errors.
pub(super) const VOLUME: &str = "LocalFileSystem";
/// Bytes that are written at a time.
const WRITE: usize = 1 << 20;
/// A backup has all keys and the hashes of the passwords. The group can read it, because a restore may run under another user ID.
const MODE: u32 = 0o640;

#[derive(Debug, thiserror::Error)]
#[error("{}: {source}", path.display())]
struct VolumeError {
    path: PathBuf,
    source: io::Error,
}

/// A file that is being written. Its name ends in `#1` until it is complete, so that listings do not show it.
pub(super) struct StagedFile {
    file: BufWriter<tokio::fs::File>,
    path: PathBuf,
}

impl StagedFile {
    pub(super) async fn begin(path: PathBuf) -> object_store::Result<Self> {
        let file = blocking(&path, |path| create_new(&staged(path))).await?;
        Ok(Self {
            file: BufWriter::with_capacity(WRITE, file.into()),
            path,
        })
    }

    pub(super) async fn write(&mut self, part: &[u8]) -> object_store::Result<()> {
        self.file.write_all(part).await.map_err(failed(&self.path))
    }

    /// Durably moves the file to its final name. After an error the file is deleted.
    pub(super) async fn finish(mut self) -> object_store::Result<()> {
        let flushed = self.file.flush().await;
        let file = self.file.into_inner().into_std().await;
        blocking(&self.path, move |path| {
            let published = flushed.and_then(|()| close(file)).and_then(|()| publish(path));
            _ = std::fs::remove_file(staged(path));
            published
        })
        .await
    }

    pub(super) async fn abort(self) -> object_store::Result<()> {
        // An SMB share does not delete a file that is open.
        drop(self.file.into_inner().into_std().await);
        blocking(&self.path, |path| std::fs::remove_file(staged(path))).await
    }
}

/// Creates an empty file unless it exists. Returns whether it was created.
pub(super) async fn take(path: &Path) -> object_store::Result<bool> {
    blocking(path, |path| match create_new(path) {
        Ok(file) => close(file)
            .map(|()| true)
            .inspect_err(|_| _ = std::fs::remove_file(path)),
        Err(error) if error.kind() == ErrorKind::AlreadyExists && path.exists() => Ok(false),
        Err(error) => Err(error),
    })
    .await
}

/// Writes a file unless it exists, and returns whether it was written. The caller has reserved its key, so no other run
/// writes it.
pub(super) async fn write_new(path: PathBuf, text: &[u8]) -> object_store::Result<bool> {
    if blocking(&path, Path::try_exists).await? {
        return Ok(false);
    }
    let mut file = StagedFile::begin(path).await?;
    file.write(text).await?;
    file.finish().await.map(|()| true)
}

/// Writes a file whose name determines its content, and replaces what an earlier attempt left.
pub(super) async fn write_again(path: PathBuf, data: &[u8]) -> object_store::Result<()> {
    let size = data.len() as u64;
    let is_there = blocking(&path, move |path| {
        _ = std::fs::remove_file(staged(path));
        match std::fs::metadata(path) {
            Ok(file) if file.len() == size => sync_name(path).map(|()| true),
            Ok(_) => std::fs::remove_file(path).map(|()| false),
            Err(_) => Ok(false),
        }
    });
    if is_there.await? {
        return Ok(());
    }
    let mut file = StagedFile::begin(path).await?;
    match file.write(data).await {
        Ok(()) => file.finish().await,
        Err(error) => {
            _ = file.abort().await;
            Err(error)
        }
    }
}

fn staged(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push("#1");
    name.into()
}

/// Creates a file, and the folders above it.
fn create_new(path: &Path) -> io::Result<File> {
    let missing = path.ancestors().skip(1).take_while(|folder| !folder.exists());
    let missing: Vec<_> = missing.collect();
    if let Some(folder) = missing.first() {
        std::fs::create_dir_all(folder)?;
    }
    if let Err(error) = missing.iter().copied().try_for_each(sync_name) {
        // The next attempt syncs only the folders that it creates.
        _ = missing.iter().try_for_each(std::fs::remove_dir);
        return Err(error);
    }
    // Not `File::create_new`, which also opens for reading.
    File::options().write(true).create_new(true).mode(MODE).open(path)
}

fn publish(path: &Path) -> io::Result<()> {
    match std::fs::rename(staged(path), path) {
        Err(error) if is_unsupported_for_names(&error) => {
            let (mut from, mut to) = (File::open(staged(path))?, create_new(path)?);
            let copied = io::copy(&mut from, &mut to).and_then(|_| close(to));
            copied.inspect_err(|_| _ = std::fs::remove_file(path))?;
        }
        renamed => renamed?,
    }
    sync_name_or_delete(path)
}

/// Mounted buckets upload a file when it is closed, and report a failure only then.
fn close(file: File) -> io::Result<()> {
    match file.sync_all() {
        Err(error) if !is_unsupported(&error) => Err(error),
        _ => Ok(nix::unistd::close(file)?),
    }
}

/// Makes the name of a new file durable.
///
/// # Errors
/// Its folder cannot be synced. The file is then deleted, so that the next attempt does not rely on it.
pub(crate) fn sync_name_or_delete(path: &Path) -> io::Result<()> {
    sync_name(path).inspect_err(|_| _ = std::fs::remove_file(path))
}

/// Makes the name of a file or folder durable.
fn sync_name(path: &Path) -> io::Result<()> {
    match File::open(path.with_file_name(".")).and_then(|folder| folder.sync_all()) {
        Err(error) if is_unsupported_for_names(&error) => Ok(()),
        synced => synced,
    }
}

/// For renames and folders, EPERM and EACCES mean "unsupported" too. From a file's `fsync` on NFS, they mean a failed write.
fn is_unsupported_for_names(error: &io::Error) -> bool {
    is_unsupported(error) || error.kind() == ErrorKind::PermissionDenied
}

/// Whether a file system reports an unsupported operation: ENOSYS, EOPNOTSUPP, EINVAL or EXDEV.
fn is_unsupported(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::Unsupported | ErrorKind::InvalidInput | ErrorKind::CrossesDevices
    )
}

pub(super) async fn blocking<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> object_store::Result<T> {
    let owned = path.to_owned();
    let done = tokio::task::spawn_blocking(move || work(&owned)).await;
    done.unwrap_or_else(|error| Err(error.into())).map_err(failed(path))
}

fn failed(path: &Path) -> impl Fn(io::Error) -> object_store::Error + '_ {
    |source| object_store::Error::Generic {
        store: VOLUME,
        source: Box::new(VolumeError {
            path: path.to_owned(),
            source,
        }),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt as _;

    use super::*;

    #[tokio::test]
    async fn other_users_cannot_read_a_backup() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ns/db/snapshot");
        assert!(write_new(path.clone(), b"keys").await.unwrap());
        assert_eq!(path.metadata().unwrap().mode() & 0o607, 0o600);
    }
}
