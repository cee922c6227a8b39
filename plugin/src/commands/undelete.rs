//! `undelete`: puts deleted keys back, from etcd's history or from a backup.
//!
//! The history is read from a snapshot. A watch would make etcd load all later revisions into its memory, and a compaction could
//! take the values away while the command asks for confirmation.
//!
//! ```text
//!   snapshot of the cluster ─┬─▶ deletions                      without a range or a backup
//!   file or backup ──────────┴─▶ selection ─▶ preview ─▶ write
//! ```

mod backup;
mod deletions;
mod preview;
mod revisions;
mod selection;
#[cfg(test)]
mod tests;
mod write;

use std::fmt::Write as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::builder::{OsStringValueParser, TypedValueParser as _};
use clap::{ArgGroup, Args};
use k8s_openapi::jiff::Timestamp;
use muster_api::Names;
use muster_replay::History;
use muster_snapshot::UnpackOptions;
use tokio::task::spawn_blocking;

use self::preview::Advice;
use self::revisions::Revisions;
use self::selection::{Scope, Selection};
use super::rollback::target::{self, Target};
use super::snapshot::{connect, database};
use super::usage::key_prefix;
use crate::confirm::confirm;
use crate::kubernetes::ApiAccess;
use crate::output::{print, tell};
use crate::view::usage::escape::escape;

/// Bytes of the list that are printed at a time.
const PAGE: usize = 64 << 10;

/// List deletions, or put deleted keys back
///
/// With only --prefix, it lists the deletions in etcd's history. With --revisions, --backup or --file, it shows which keys would
/// return, and asks. It never overwrites a key and skips keys that had a lease, so you can interrupt and repeat it.
/// See docs/troubleshooting/deleted-keys.md.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("source").args(["revisions", "backup", "file"])))]
#[command(after_help = "\
Examples:
  kubectl muster undelete db --prefix /shop/                       list the deletions
  kubectl muster undelete db --prefix /shop/ --revisions 120-135
  kubectl muster undelete db --prefix /shop/ --backup nightly-29979540
  kubectl muster undelete db --prefix /shop/ --backup '3h ago' --identity identity.txt
  kubectl muster undelete db --prefix /shop/ --file db.snapshot

The command takes a snapshot, as `usage` does, and needs space for it and for the backup in $TMPDIR.")]
pub(crate) struct UndeleteArguments {
    /// Name of the EtcdCluster, or of the etcd chart's cluster
    name: String,
    /// Prefix of the keys. Write a backslash as \\, and any byte as \xNN
    #[arg(long, value_parser = OsStringValueParser::new().try_map(key_prefix))]
    prefix: Box<[u8]>,
    /// Put back the keys that were deleted in this revision, or in this range with both ends
    #[arg(long, value_name = "FIRST[-LAST]")]
    revisions: Option<Revisions>,
    /// Put back the missing keys of a backup: an EtcdBackup, a snapshot's key, or a time or revision of the continuous backup
    #[arg(long, value_name = "BACKUP|KEY|TIME|REVISION", allow_hyphen_values = true)]
    #[arg(value_parser = |text: &str| target::parse(text, Timestamp::now()))]
    backup: Option<Target>,
    /// EtcdBackupSchedule whose store has that key, time or revision. Default: the cluster's only schedule
    #[arg(long, requires = "backup")]
    schedule: Option<String>,
    /// Timeline as shown by `backups`, if several contain that time or revision
    #[arg(long, value_name = "ID", requires = "backup")]
    timeline: Option<String>,
    /// File with the age identity of an encrypted backup. It is sent to a temporary pod, and not stored in a Secret
    #[arg(long, value_name = "FILE", requires = "backup")]
    identity: Option<PathBuf>,
    /// Put back the missing keys of this snapshot file, which may be compressed
    #[arg(short, long)]
    file: Option<PathBuf>,
    /// Accept a file whose hash is missing or wrong, such as a copy of member/snap/db
    #[arg(long, requires = "file")]
    skip_hash_check: bool,
    /// Do not ask for confirmation. Required without a terminal
    #[arg(long, requires = "source")]
    yes: bool,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: UndeleteArguments) -> Result<()> {
    let name = &arguments.name;
    let advice = Advice::new(&kubernetes.kubectl, name, &arguments.prefix);
    // A mistake in the arguments fails fast. The history is read before a backup, because it may be compacted at any moment.
    let file = open_file(&arguments).await?;
    let backup = backup::locate(kubernetes, &arguments).await?;
    tell(&format!("Reading the history of {name}"));
    let history = History::open(database::download(kubernetes, name).await?.1)?;
    let scope = match (arguments.revisions, file, backup) {
        (Some(revisions), ..) => Scope::Revisions(revisions),
        (_, Some(file), _) => Scope::Backup(file),
        (_, _, Some(backup)) => {
            let fetched = backup.fetch(kubernetes).await;
            let listing = kubernetes.kubectl.muster(&format!("backups {name}"));
            let fetched = fetched.with_context(|| format!("cannot read the backup ({listing} lists them)"))?;
            Scope::Backup(History::open(fetched)?)
        }
        (None, None, None) => return spawn_blocking(move || list(&history, &arguments.prefix, &advice)).await?,
    };
    let prefix = arguments.prefix.clone();
    let selection = spawn_blocking(move || Selection::of(history, scope, &prefix)).await??;
    print(&preview::text(&selection, &advice)?)?;
    if selection.returning().next().is_none() {
        return Ok(());
    }
    if !arguments.yes {
        confirm().await?;
    }
    // The first connection's member, or its login, may not have outlasted the confirmation.
    let (_, client) = connect(kubernetes, &Names::new(name)).await?;
    let written = write::put_back(&client, selection).await?;
    print(&written.conclusion()?)
}

async fn open_file(arguments: &UndeleteArguments) -> Result<Option<History>> {
    let Some(path) = arguments.file.clone() else {
        return Ok(None);
    };
    let failure = format!("cannot read {}", path.display());
    let options = UnpackOptions::new(arguments.skip_hash_check);
    let opened = spawn_blocking(move || anyhow::Ok(History::open(database::open(&path, options)?)?)).await?;
    opened.map(Some).context(failure)
}

/// Prints the deletions as it finds them, so that their number takes no memory.
fn list(history: &History, prefix: &[u8], advice: &Advice) -> Result<()> {
    let row = |revision: &str, keys: &str, key: &str| format!("{revision:<16}   {keys:<7}   {key}");
    let mut page = String::new();
    let mut printed = Ok(());
    let mut largest: Option<deletions::Deletion> = None;
    deletions::scan(history, prefix, |deletion| {
        if largest.is_none() {
            let _ = writeln!(page, "{}", row("REVISION", "DELETED", "FIRST KEY"));
        }
        let (revision, keys) = (deletion.revision.to_string(), deletion.keys.to_string());
        let _ = writeln!(page, "{}", row(&revision, &keys, &escape(&deletion.first_key)));
        if page.len() > PAGE && printed.is_ok() {
            printed = print(&std::mem::take(&mut page));
        }
        if largest.as_ref().is_none_or(|known| known.keys <= deletion.keys) {
            largest = Some(deletion);
        }
    })?;
    printed?;
    let largest = largest.map(|deletion| deletion.revision);
    print(&(page + &advice.after_list(largest, history.compacted())))
}
