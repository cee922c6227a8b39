//! The program `muster-backup`: it streams an etcd snapshot into an object store, and back.
//!
//! ```text
//!   save      etcd ▶ check of its hash ▶ zstd ▶ age ▶ store
//!   archive   etcd's watch ▶ segments ▶ zstd ▶ age ▶ store
//!   restore   store ▶ age ▶ zstd ▶ check against the entry ▶ the founding seat's agent
//! ```
//!
//! Nothing is written to disk, unless the snapshot is verified or [rebuilt](restore::rebuild), and memory does not grow
//! with its size. An interrupted transfer never looks complete: a snapshot without its entry does not exist, and the
//! last bytes are sent only after all others have been verified.

mod archiver;
mod catalog;
mod cli;
mod commands;
mod error;
mod etcd;
mod formats;
mod interrupt;
mod restore;
mod store;

use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser as _;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::snapshot_source::SnapshotSource;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use cli::{BackupCommand, Invocation, TERMINATION_LOG};
use error::BackupError;
use interrupt::unless;

fn main() -> ExitCode {
    let options = match Invocation::try_parse() {
        Ok(options) => options,
        Err(error) => {
            _ = error.print();
            if !error.use_stderr() {
                return ExitCode::SUCCESS;
            }
            let failure = BackupError::setting(error.to_string());
            write_result(Path::new(TERMINATION_LOG), &BackupResult::Failed(failure.to_failure()));
            return ExitCode::FAILURE;
        }
    };
    install_logs(&options.log, options.log_format == "json");
    // The kubelet puts a probe's output into an Event, where a log line's time would make each one differ.
    let is_probe = matches!(options.command, BackupCommand::Probe { .. });
    let done = start(options);
    if let (Err(error), true) = (&done, is_probe) {
        _ = writeln!(io::stdout(), "{error}");
    } else if let Err(error) = &done {
        tracing::error!(reason = %error.reason, "{error}");
    }
    ExitCode::from(u8::from(done.is_err()))
}

fn start(options: Invocation) -> Result<(), BackupError> {
    muster_http::crypto::install();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(unusable)?;
    let done = runtime.block_on(run(options.command, Duration::from_secs(options.patience)));
    // An unpacking thread may be waiting for the store, which the runtime no longer drives.
    runtime.shutdown_background();
    done
}

async fn run(command: BackupCommand, patience: Duration) -> Result<(), BackupError> {
    let shutdown = interrupt::listen().map_err(unusable)?;
    match command {
        BackupCommand::Save(arguments) => {
            let saved = commands::save::run(&arguments, patience, &shutdown).await;
            conclude(&arguments.result.file, saved.map(BackupResult::Saved))
        }
        BackupCommand::Archive(arguments) => archiver::run(arguments, patience, shutdown).await,
        BackupCommand::Restore(arguments) if arguments.list_only => {
            unless(&shutdown, commands::restore::list_only(&arguments, patience)).await
        }
        BackupCommand::Restore(arguments) => {
            if !unless(&shutdown, commands::restore::is_needed(&arguments, patience)).await? {
                return Ok(());
            }
            let uploaded = unless(&shutdown, commands::restore::run(&arguments, patience)).await;
            conclude(&arguments.result.file, uploaded)
        }
        BackupCommand::Resolve(arguments) => {
            let resolved = unless(&shutdown, commands::resolve::run(&arguments, patience)).await;
            conclude(&arguments.result.file, resolved)
        }
        BackupCommand::Install { folder } => commands::install::run(&folder),
        BackupCommand::Probe { address } => commands::probe::run(address).await,
        BackupCommand::Wait => {
            shutdown.cancelled().await;
            Ok(())
        }
        BackupCommand::Fetch(arguments) => {
            let fetched = unless(&shutdown, commands::fetch::run(&arguments, patience)).await?;
            let source = SnapshotSource {
                source: arguments.file.display().to_string(),
                ..fetched
            };
            tracing::info!("wrote {}", source.describe());
            Ok(())
        }
        BackupCommand::List(arguments) => {
            if let Some(file) = &arguments.result {
                let newest = unless(&shutdown, commands::list::newest(&arguments, patience)).await;
                return conclude(file, newest.map(BackupResult::Listed));
            }
            let table = unless(&shutdown, commands::list::run(&arguments, patience)).await?;
            // A broken pipe is not a failure.
            _ = io::stdout().write_all(table.as_bytes());
            Ok(())
        }
    }
}

fn unusable(error: io::Error) -> BackupError {
    BackupError::setting(format!("cannot start: {error}"))
}

/// Writes the result for the operator.
fn conclude(file: &Path, done: Result<BackupResult, BackupError>) -> Result<(), BackupError> {
    let (result, done) = match done {
        Ok(result) => (result, Ok(())),
        Err(error) => (BackupResult::Failed(error.to_failure()), Err(error)),
    };
    write_result(file, &result);
    done
}

/// Writes the termination message. Outside a pod nothing reads it, so a failure is only logged.
fn write_result(file: &Path, result: &BackupResult) {
    // Only the kubelet creates the termination log.
    let mut options = std::fs::OpenOptions::new();
    options
        .write(true)
        .truncate(true)
        .create(file != Path::new(TERMINATION_LOG));
    let written = options
        .open(file)
        .and_then(|mut file| file.write_all(result.to_message().as_bytes()));
    if let Err(error) = written {
        tracing::debug!("cannot write the result to {}: {error}", file.display());
    }
}

fn install_logs(filter: &str, is_json: bool) {
    let levels = filter
        .parse()
        .unwrap_or_else(|_| Targets::new().with_default(LevelFilter::INFO));
    let lines = tracing_subscriber::fmt::layer().with_ansi(false).with_target(false);
    let (lines, registry) = (
        lines.with_writer(io::stderr),
        tracing_subscriber::registry().with(levels),
    );
    if is_json {
        registry.with(lines.json().flatten_event(true)).init()
    } else {
        registry.with(lines).init()
    }
}
