//! Encrypts and decrypts by piping through the program `age`.
//!
//! The crate of that name (0.13) cannot replace it. It reads no SSH key in PKCS #8 (`BEGIN PRIVATE KEY`). For the hardware keys
//! `age1tag1…` and `age1tagpq1…` it writes other stanzas (`p256tagv2`), which plugins that know only the program's cannot open.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use muster_api::Reason;
use muster_api::crd::backup::store::AGE_IDENTITY;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::process::{Child, Command};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use super::age_native::Identity;
use crate::error::{BackupError, Lack};

/// The name of the program.
pub(crate) const PROGRAM: &str = "age";
/// The size of the pipe, in bytes, if there is no encryption.
const BUFFER: usize = 64 << 10;
/// Timeout for a failed child to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
/// The most bytes of its standard error that are reported.
const LONGEST: u64 = 1000;
/// The most programs that decrypt for one [`Keys`] at a time.
const PROGRAMS: usize = 16;

/// The write end of a [`Passage`].
pub(crate) type Inlet = Box<dyn AsyncWrite + Send + Unpin>;
/// The read end of a [`Passage`].
pub(crate) type Outlet = Box<dyn AsyncRead + Send + Unpin>;

/// A pipe through `age`, or a plain pipe if there is no encryption.
pub(crate) struct Passage {
    inlet: Inlet,
    outlet: Outlet,
    age: Option<Age>,
}

/// The running program.
pub(crate) struct Age {
    child: Child,
    error_text: JoinHandle<String>,
    /// The reason for a failure of the child.
    reason: Reason,
}

impl Passage {
    /// A pipe that does not change the data.
    fn plain() -> Self {
        let (inlet, outlet) = tokio::io::duplex(BUFFER);
        Self {
            inlet: Box::new(inlet),
            outlet: Box::new(outlet),
            age: None,
        }
    }

    /// Encrypts for these public keys. Without any, the data is unchanged.
    ///
    /// # Errors
    /// The program `age` is missing.
    pub(crate) fn encrypt(recipients: &[String]) -> Result<Self, BackupError> {
        if recipients.is_empty() {
            return Ok(Self::plain());
        }
        let flags = recipients.iter().flat_map(|recipient| ["--recipient", recipient]);
        Self::start(flags.map(Into::into).collect(), Reason::InvalidBackup)
    }

    /// Decrypts with the private keys in `settings`, if the data is `encrypted`.
    ///
    /// # Errors
    /// The program `age` or the keys are missing.
    pub(crate) fn decrypt(encrypted: bool, settings: Option<&Path>) -> Result<Self, BackupError> {
        if !encrypted {
            return Ok(Self::plain());
        }
        let identity = identity(settings)?;
        Self::start(
            vec!["--decrypt".into(), "--identity".into(), identity],
            Reason::BackupUnreadable,
        )
    }

    fn start(arguments: Vec<PathBuf>, reason: Reason) -> Result<Self, BackupError> {
        let program = program();
        let failed =
            |error: &dyn std::fmt::Display| BackupError::setting(format!("cannot run {}: {error}", program.display()));
        let mut command = Command::new(&program);
        command.args(arguments).kill_on_drop(true);
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().map_err(|error| failed(&error))?;
        let (Some(inlet), Some(outlet), Some(errors)) = (child.stdin.take(), child.stdout.take(), child.stderr.take())
        else {
            return Err(failed(&"its standard streams are not connected"));
        };
        let error_text = tokio::spawn(async move {
            let mut error_text = vec![];
            _ = errors.take(LONGEST).read_to_end(&mut error_text).await;
            String::from_utf8_lossy(&error_text)
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
        });
        Ok(Self {
            inlet: Box::new(inlet),
            outlet: Box::new(outlet),
            age: Some(Age {
                child,
                error_text,
                reason,
            }),
        })
    }

    /// Runs `fill` on the write end and `drain` on the read end concurrently. The reader sees the end of the data only
    /// after `fill` has succeeded, so truncated data is never taken for complete.
    ///
    /// # Errors
    /// `fill` or `drain` failed. If `age` failed, its error is returned, because the others only saw a broken pipe.
    pub(crate) async fn run<A, B>(
        self,
        fill: impl AsyncFnOnce(&mut Inlet) -> Result<A, BackupError>,
        drain: impl AsyncFnOnce(Outlet) -> Result<B, BackupError>,
    ) -> Result<(A, B), BackupError> {
        let Self { mut inlet, outlet, age } = self;
        // After a failure, the write end stays open until `age` has been checked: it would report the early end as
        // corruption.
        let mut fill = std::pin::pin!(async {
            match fill(&mut inlet).await {
                Ok(filled) => {
                    drop(inlet);
                    Ok(filled)
                }
                Err(error) => Err((error, Some(inlet))),
            }
        });
        let drain = async { drain(outlet).await.map_err(|error| (error, None)) };
        match (futures::future::try_join(fill.as_mut(), drain).await, age) {
            (Ok(done), None) => Ok(done),
            (Ok(done), Some(age)) => age.finish().await.map(|()| done),
            (Err((error, _)), None) => Err(error),
            (Err((error, _open)), Some(age)) => Err(age.own_failure().await.unwrap_or(error)),
        }
    }
}

impl Age {
    /// Waits for a child that has received all its input to exit.
    ///
    /// # Errors
    /// The child failed, so its output is incomplete.
    async fn finish(mut self) -> Result<(), BackupError> {
        match self.child.wait().await {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(self.failure(&status).await),
            Err(error) => Err(BackupError::new(
                self.reason,
                format!("cannot wait for age to exit: {error}"),
            )),
        }
    }

    /// The error of a child that failed by itself. One that was cut off has none: it is killed by a signal, or waits
    /// for input.
    async fn own_failure(mut self) -> Option<BackupError> {
        let ended = tokio::time::timeout(EXIT_TIMEOUT, self.child.wait()).await;
        let status = ended
            .ok()?
            .ok()
            .filter(|status| status.code().is_some_and(|code| code != 0))?;
        Some(self.failure(&status).await)
    }

    async fn failure(self, status: &std::process::ExitStatus) -> BackupError {
        let error_text = self.error_text.await.unwrap_or_default();
        let mut error = BackupError::new(self.reason, format!("age failed ({status}): {error_text}"));
        // age exits with 1 for every failure. Only those of a key have this word, which is also in the name of the keys' file.
        error.lacks = error_text.contains("identity").then_some(Lack::Identity);
        error
    }
}

/// The private keys among the settings, for decrypting many small files.
pub(crate) struct Keys<'a> {
    settings: Option<&'a Path>,
    native: Vec<Identity>,
    programs: Semaphore,
}

impl<'a> Keys<'a> {
    /// Reads the keys. That there are none is an error only once a file needs one.
    pub(crate) fn read(settings: Option<&'a Path>) -> Self {
        let text = settings.and_then(|folder| std::fs::read_to_string(folder.join(AGE_IDENTITY)).ok());
        Self {
            settings,
            native: text.unwrap_or_default().lines().filter_map(Identity::parse).collect(),
            programs: Semaphore::new(PROGRAMS),
        }
    }

    /// Decrypts a file. `broken` explains a failure of the pipe to `age`.
    ///
    /// # Errors
    /// The file is damaged, or the keys are missing or wrong.
    pub(crate) async fn decrypt(
        &self,
        file: &[u8],
        broken: impl Fn(std::io::Error) -> BackupError,
    ) -> Result<Vec<u8>, BackupError> {
        if let Some(plain) = self.native.iter().find_map(|identity| identity.decrypt(file)) {
            return Ok(plain);
        }
        let (_turn, mut plain) = (self.programs.acquire().await, Vec::with_capacity(file.len()));
        let fill = async |inlet: &mut Inlet| inlet.write_all(file).await.map_err(&broken);
        let drain = async |mut outlet: Outlet| outlet.read_to_end(&mut plain).await.map_err(&broken);
        Passage::decrypt(true, self.settings)?.run(fill, drain).await?;
        Ok(plain)
    }
}

/// The file with the private keys.
///
/// # Errors
/// The file is missing.
pub(crate) fn identity(settings: Option<&Path>) -> Result<PathBuf, BackupError> {
    let identity = settings
        .map(|folder| folder.join(AGE_IDENTITY))
        .filter(|file| file.exists());
    identity.ok_or_else(|| {
        BackupError::setting(format!(
            "the backup is encrypted: add the age private key as `{AGE_IDENTITY}` to a temporary copy of the store's Secret \
             (docs/guides/backup-stores.md#decrypt-a-backup), and name that in bootstrap.restore.store.secretName or a \
             rollback's --secret. For muster-backup, put it into the directory of --settings"
        ))
    })
}

/// The program beside this one, as in the image, or the one that the shell would find.
fn program() -> PathBuf {
    let beside = std::env::current_exe().ok().map(|own| own.with_file_name(PROGRAM));
    beside.filter(|path| path.is_file()).unwrap_or_else(|| PROGRAM.into())
}
