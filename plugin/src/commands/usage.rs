//! `usage`: shows what fills a database, from a snapshot of a cluster or from a file.

use std::ffi::OsString;
use std::fs::File;
use std::os::unix::ffi::OsStrExt as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use clap::builder::{OsStringValueParser, RangedU64ValueParser, TypedValueParser as _};
use muster_replay::History;
use muster_snapshot::UnpackOptions;
use tokio::task::spawn_blocking;

use super::snapshot::database;
use crate::kubernetes::ConnectFlags;
use crate::objects::UserPart;
use crate::output::{Form, for_programs, print};
use crate::release::any_cluster;
use crate::view::usage::census::Census;
use crate::view::usage::escape::unescape;
use crate::view::usage::{Origin, Selection, Usage, tables};

/// Show which prefixes and keys fill the database
///
/// Live bytes are the current version of each key. History bytes are overwritten and deleted versions, which a compaction
/// frees. Writes are the puts and deletions since the last compaction. The owner is the user in spec.users with the most
/// specific permission to write there. Values are never shown.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster usage db
  kubectl muster usage db --prefix /registry/pods/ --depth 1
  kubectl muster usage db -o json | jq -r '.largestKeys[].name'
  kubectl muster usage --file db.snapshot      needs no Kubernetes

The command takes a snapshot, with the client certificate in the Secret NAME-agent-tls. It needs space for the database
in $TMPDIR, in a file without a name that disappears when the command exits.")]
pub(crate) struct UsageArguments {
    /// Name of the EtcdCluster. With --file, it provides only the owners
    #[arg(required_unless_present = "file", value_parser = cluster_name)]
    name: Option<String>,
    /// Read this snapshot file, which may be compressed, instead of taking a snapshot
    #[arg(short, long)]
    file: Option<PathBuf>,
    /// Accept a file whose hash is missing or wrong, such as a copy of member/snap/db
    #[arg(long, requires = "file")]
    skip_hash_check: bool,
    /// Count only the keys with this prefix. Write a backslash as \\, and any byte as \xNN
    #[arg(long, value_parser = OsStringValueParser::new().try_map(key_prefix))]
    prefix: Option<Box<[u8]>>,
    /// Number of path segments after --prefix by which keys are grouped
    #[arg(long, default_value_t = 2, value_name = "N", value_parser = positive())]
    depth: usize,
    /// Number of prefixes, and of keys, to list
    #[arg(long, default_value_t = 20, value_name = "N", value_parser = positive())]
    top: usize,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

/// Refuses the name of a file. That of a cluster has neither dots nor slashes.
fn cluster_name(name: &str) -> Result<String, &'static str> {
    if name.contains(['.', '/']) {
        Err("this is not the name of an EtcdCluster. To read a snapshot file, put --file before it")
    } else {
        Ok(name.to_owned())
    }
}

pub(super) fn key_prefix(text: OsString) -> Result<Box<[u8]>, &'static str> {
    unescape(text.as_bytes()).map(Into::into)
}

fn positive() -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(1..)
}

/// Runs the command. It connects to Kubernetes only if a cluster is named.
pub(crate) async fn run(place: &ConnectFlags, arguments: UsageArguments) -> Result<()> {
    let (access, users) = match arguments.name {
        Some(name) => {
            let kubernetes = place.connect().await?;
            let users = any_cluster(&kubernetes, &name).await?.spec.users;
            (Some((kubernetes, name)), users)
        }
        None => (None, vec![]),
    };
    // Files are read on another thread, so that this one can react to an interrupt.
    let (source, file) = match (arguments.file, access) {
        (Some(path), _) => {
            let (source, options) = (
                path.display().to_string(),
                UnpackOptions::new(arguments.skip_hash_check),
            );
            let file = spawn_blocking(move || database::open(&path, options)).await?;
            let file = file.with_context(|| format!("cannot read {source}"))?;
            (source, file)
        }
        (None, Some((kubernetes, name))) => database::download(&kubernetes, &name).await?,
        (None, None) => bail!("name an EtcdCluster, or pass --file"),
    };
    let selection = Selection {
        prefix: arguments.prefix.unwrap_or_default().into(),
        depth: arguments.depth,
        top: arguments.top,
    };
    let failure = format!("cannot count the keys of {source}");
    let usage = spawn_blocking(move || count(file, source, selection, &users)).await?;
    let usage = usage.context(failure)?;
    let wide = arguments.output == Some(Form::Wide);
    print(&for_programs(arguments.output, &usage)?.unwrap_or_else(|| tables::text(&usage, wide)))
}

fn count(file: File, source: String, selection: Selection, users: &[UserPart]) -> Result<Usage> {
    let history = History::open(file)?;
    let origin = Origin {
        source,
        database_bytes: history.size(),
        compact_revision: history.compacted(),
    };
    let mut census = Census::new(origin, selection);
    history.scan(|record| census.add(record))?;
    Ok(census.finish(users))
}
