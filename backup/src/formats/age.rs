//! Encryption by the program `age`, as a child between two pipes. The crate of that name would bring a hundred others.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use muster_api::Reason;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite};
use tokio::process::{Child, Command};
use tokio::task::JoinHandle;

use crate::error::BackupError;

/// The setting with the secret keys.
pub(crate) const IDENTITY: &str = "age-identity";

/// The name of the program.
pub(crate) const PROGRAM: &str = "age";
/// Bytes between the two ends where nothing is encrypted.
const BUFFER: usize = 64 << 10;
/// Time in which a child that has failed ends.
const LAST_WORDS: Duration = Duration::from_secs(1);
/// Bytes of its words that are passed on.
const LONGEST: u64 = 1000;

/// The end of a passage to write to.
pub(crate) type Inlet = Box<dyn AsyncWrite + Send + Unpin>;
/// The end to read from.
pub(crate) type Outlet = Box<dyn AsyncRead + Send + Unpin>;

/// The way of a snapshot through `age`, or past it.
pub(crate) struct Passage {
    inlet: Inlet,
    outlet: Outlet,
    age: Option<Age>,
}

/// The running program.
pub(crate) struct Age {
    child: Child,
    words: JoinHandle<String>,
    /// The reason for a failure of the child.
    reason: Reason,
}

impl Passage {
    /// A way that changes nothing.
    fn plain() -> Self {
        let (inlet, outlet) = tokio::io::duplex(BUFFER);
        Self {
            inlet: Box::new(inlet),
            outlet: Box::new(outlet),
            age: None,
        }
    }

    /// Encrypts for these public keys; for none, nothing.
    ///
    /// # Errors
    /// There is no program `age`.
    pub(crate) fn encrypt(recipients: &[String]) -> Result<Self, BackupError> {
        if recipients.is_empty() {
            return Ok(Self::plain());
        }
        let flags = recipients.iter().flat_map(|recipient| ["--recipient", recipient]);
        Self::start(flags.map(Into::into).collect(), Reason::InvalidBackup)
    }

    /// Decrypts with the secret keys of the settings, if the snapshot is `encrypted`.
    ///
    /// # Errors
    /// There is no program `age`, or there are no keys.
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
        let words = tokio::spawn(async move {
            let mut words = vec![];
            _ = errors.take(LONGEST).read_to_end(&mut words).await;
            String::from_utf8_lossy(&words)
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
        });
        Ok(Self {
            inlet: Box::new(inlet),
            outlet: Box::new(outlet),
            age: Some(Age { child, words, reason }),
        })
    }

    /// Fills one end while the other is drained. Nobody is told that the data end before `fill` says so: what breaks off is never
    /// taken for a whole.
    ///
    /// # Errors
    /// Those of both. If `age` gave up, that is the cause, and the others only saw a pipe break.
    pub(crate) async fn run<A, B>(
        self,
        fill: impl AsyncFnOnce(&mut Inlet) -> Result<A, BackupError>,
        drain: impl AsyncFnOnce(Outlet) -> Result<B, BackupError>,
    ) -> Result<(A, B), BackupError> {
        let Self { mut inlet, outlet, age } = self;
        // After a failure the inlet stays open until `age` has been asked: it would take the early end for damage.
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
            (Err((error, _open)), Some(age)) => Err(age.complaint().await.unwrap_or(error)),
        }
    }
}

impl Age {
    /// Waits for the end of a child that was given everything.
    ///
    /// # Errors
    /// It failed: what it wrote is not whole.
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

    /// The words of a child that has given up. One that was cut off has none: it ends by a signal, or waits for more.
    async fn complaint(mut self) -> Option<BackupError> {
        let ended = tokio::time::timeout(LAST_WORDS, self.child.wait()).await;
        let status = ended
            .ok()?
            .ok()
            .filter(|status| status.code().is_some_and(|code| code != 0))?;
        Some(self.failure(&status).await)
    }

    async fn failure(self, status: &std::process::ExitStatus) -> BackupError {
        let words = self.words.await.unwrap_or_default();
        BackupError::new(self.reason, format!("age failed ({status}): {words}"))
    }
}

/// The file with the secret keys.
///
/// # Errors
/// There is none.
pub(crate) fn identity(settings: Option<&Path>) -> Result<PathBuf, BackupError> {
    let identity = settings
        .map(|folder| folder.join(IDENTITY))
        .filter(|file| file.exists());
    identity.ok_or_else(|| {
            BackupError::setting(format!(
                "the backup is encrypted: put the age private key as `{IDENTITY}` into the Secret that store.secretName or a \
                 rollback's --secret names, or into the directory of muster-backup --settings"
            ))
        })
}

/// The program beside this one, as in the image, or the one that the shell would find.
fn program() -> PathBuf {
    let beside = std::env::current_exe().ok().map(|own| own.with_file_name(PROGRAM));
    beside.filter(|path| path.is_file()).unwrap_or_else(|| PROGRAM.into())
}
