//! `report`: collects a support archive, with secrets redacted.

mod archive;
mod collect;
mod redact;

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use k8s_openapi::jiff::Timestamp;

use self::archive::Archive;
use self::collect::collect;
use crate::kubernetes::ApiAccess;
use crate::output::print;
use crate::text::bytes;

/// Collect a support archive, with secrets redacted
///
/// The archive contains the cluster's objects and Events, the etcd and agent logs, and each member's status. Names,
/// placement, sizes and images are kept; environment variables, arguments, annotations and Secret data are removed. The
/// command changes nothing in the cluster.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster report db
  kubectl muster report db --file /tmp/db.tar.gz

Review the archive before you share it: etcd logs the keys of slow requests.")]
pub(crate) struct ReportArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Path of the archive. Default: NAME-report-TIME.tar.gz
    #[arg(long)]
    file: Option<PathBuf>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &ReportArguments) -> Result<()> {
    let now = Timestamp::now();
    let name = &arguments.name;
    let folder = format!("{name}-report-{}", now.strftime("%Y%m%d-%H%M%S"));
    let path = arguments
        .file
        .clone()
        .unwrap_or_else(|| format!("{folder}.tar.gz").into());
    let mut archive = Archive::create(&path, &folder, now)?;
    collect(kubernetes, name, &mut archive, now).await?;
    let missing = archive.missing().len();
    let size = bytes(archive.keep()?);
    let missing = match missing {
        0 => String::new(),
        _ => format!(" Items that could not be collected: {missing} (see missing.txt in the archive)."),
    };
    print(&format!("{}: {size}.{missing}\n", path.display()))
}
