//! Encrypts and decrypts in the format of age (c2sp.org/age), with the keys and plugins that its programs accept.

use std::cell::OnceCell;
use std::fmt::Display;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use age::cli_common::{StdinGuard, read_identities, read_recipients};
use age::{DecryptError, Decryptor, EncryptError, Encryptor, Identity};
use muster_api::Reason;
use muster_api::crd::backup::{MIXED_RECIPIENTS, store::AGE_IDENTITY};
use tokio::io::{AsyncBufRead, AsyncRead, AsyncWrite};
use tokio_util::compat::{
    FuturesAsyncReadCompatExt as _, FuturesAsyncWriteCompatExt as _, TokioAsyncReadCompatExt as _,
    TokioAsyncWriteCompatExt as _,
};

use crate::error::{BackupError, Prerequisite};

/// Returns a writer that encrypts into `output` for these public keys, or `output` itself if there are none. The data is complete only
/// after a shutdown.
///
/// # Errors
/// A key is invalid, the keys do not go together, or `output` fails.
pub(crate) async fn encrypt<'a>(
    recipients: &[String],
    output: impl AsyncWrite + Send + Unpin + 'a,
) -> Result<Box<dyn AsyncWrite + Send + Unpin + 'a>, BackupError> {
    if recipients.is_empty() {
        return Ok(Box::new(output));
    }
    let invalid = |cause: &dyn Display| BackupError::setting(format!("cannot encrypt: {}", one_line(cause)));
    let keys = read_recipients(recipients.to_vec(), vec![], vec![], None, &mut StdinGuard::new(true));
    let keys = keys.map_err(|error| {
        invalid(&format!(
            "{error} Correct recipients: `age-keygen -y` prints a public key"
        ))
    })?;
    let encryptor = Encryptor::with_recipients(keys.iter().map(|key| &**key as _)).map_err(|error| match error {
        EncryptError::IncompatibleRecipients { .. } => invalid(&MIXED_RECIPIENTS),
        other => invalid(&other),
    })?;
    let writer = encryptor.wrap_async_output(output.compat_write()).await;
    let writer =
        writer.map_err(|error| BackupError::new(Reason::SnapshotFailed, format!("cannot encrypt: {error}")))?;
    Ok(Box::new(writer.compat_write()))
}

/// The private keys among the settings. They are read once a file needs them.
pub(crate) struct Keys<'a> {
    settings: Option<&'a Path>,
    identities: OnceCell<Result<Vec<Box<dyn Identity>>, BackupError>>,
}

impl<'a> Keys<'a> {
    pub(crate) fn new(settings: Option<&'a Path>) -> Self {
        Self {
            settings,
            identities: OnceCell::new(),
        }
    }

    /// The keys.
    ///
    /// # Errors
    /// Their file is missing or invalid.
    fn identities(&self) -> Result<impl Iterator<Item = &dyn Identity>, BackupError> {
        let read = self.identities.get_or_init(|| {
            let file = identity_file(self.settings)?.display().to_string();
            read_identities(vec![file], None, &mut StdinGuard::new(true)).map_err(|error| {
                unusable_identity(&format!(
                    "{error}. It must hold the private key as age-keygen wrote it: in UTF-8 without a byte order mark, and without \
                     spaces around a line. For an SSH key that begins with BEGIN PRIVATE KEY, convert a copy with \
                     `ssh-keygen -p -N '' -f FILE`"
                ))
            })
        });
        Ok(read.as_ref().map_err(Clone::clone)?.iter().map(|key| &**key))
    }

    /// Decrypts a small file.
    ///
    /// # Errors
    /// The file is damaged, or the keys are missing or wrong.
    pub(crate) fn decrypt(&self, file: &[u8]) -> Result<Vec<u8>, BackupError> {
        let identities = self.identities()?;
        let damaged = |cause: std::io::Error| BackupError::new(Reason::BackupUnreadable, one_line(&cause));
        let reader = Decryptor::new_buffered(file).and_then(|header| header.decrypt(identities));
        let mut plain = Vec::with_capacity(file.len());
        let mut reader = reader.map_err(|error| failure(error, damaged))?;
        reader.read_to_end(&mut plain).map_err(damaged)?;
        Ok(plain)
    }

    /// Returns a reader that decrypts `input`. `damaged` explains a header that cannot be read.
    ///
    /// # Errors
    /// The header cannot be read, or the keys are missing or wrong.
    pub(crate) async fn decrypt_stream<R: AsyncBufRead + Unpin>(
        &self,
        input: R,
        damaged: impl FnOnce(std::io::Error) -> BackupError,
    ) -> Result<impl AsyncRead + Unpin, BackupError> {
        let identities = self.identities()?;
        let header = Decryptor::new_async_buffered(input.compat()).await;
        let reader = header.and_then(|header| header.decrypt_async(identities));
        Ok(reader.map_err(|error| failure(error, damaged))?.compat())
    }
}

/// Tells a fault of the file from one of the keys, which other files would meet too.
fn failure(error: DecryptError, damaged: impl FnOnce(std::io::Error) -> BackupError) -> BackupError {
    match error {
        DecryptError::Io(error) => damaged(error),
        DecryptError::NoMatchingKeys => {
            unusable_identity(&"no identity matched: it needs the private key of a recipient, without a passphrase")
        }
        DecryptError::KeyDecryptionFailed
        | DecryptError::ExcessiveWork { .. }
        | DecryptError::Plugin(_)
        | DecryptError::PluginResolve(_) => unusable_identity(&error),
        other => damaged(std::io::Error::other(one_line(&other))),
    }
}

fn unusable_identity(cause: &dyn Display) -> BackupError {
    let message = format!("cannot decrypt with `{AGE_IDENTITY}`: {}", one_line(cause));
    let mut error = BackupError::new(Reason::BackupUnreadable, message);
    error.missing = Some(Prerequisite::Identity);
    error
}

/// The library's messages have several lines, and invisible marks around each value.
fn one_line(message: &dyn Display) -> String {
    let text = message.to_string().replace(['\u{2068}', '\u{2069}'], "");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The file with the private keys.
///
/// # Errors
/// The file is missing.
pub(crate) fn identity_file(settings: Option<&Path>) -> Result<PathBuf, BackupError> {
    let identity = settings
        .map(|folder| folder.join(AGE_IDENTITY))
        .filter(|file| file.exists());
    identity.ok_or_else(|| {
        BackupError::setting(format!(
            "the backup is encrypted: add the age private key as `{AGE_IDENTITY}` to a temporary copy of the store's Secret \
             (docs/guides/backup-stores.md#decrypt-a-backup), and name that in bootstrap.restore.store.secretName or a \
             rollback's --secret. In a rebuild, the export has the command that adds the key. For muster-backup, put it into the directory of --settings"
        ))
    })
}

#[cfg(test)]
mod tests;
