//! `export`: saves everything that a rebuild needs besides the backups.
//!
//! ```text
//!   EtcdCluster ─▶ operator ─┐
//!                            ├─▶ references ─▶ objects ─▶ document
//!   Helm release ─▶ release ─┘
//! ```

mod document;
mod objects;
mod operator;
mod references;
mod release;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Write as _, stdout};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::Args;

use self::document::first_line;
use crate::kubectl::quoted;
use crate::kubernetes::ApiAccess;
use crate::new_file::NewFile;
use crate::objects::{ChartCluster, cluster};
use crate::output::tell;

/// Save what a rebuild needs besides the backups
///
/// The file has the cluster's manifests or Helm values, its CA and passwords, and the credentials of its store. A cluster that is
/// created from it restores the newest backup. The file's first lines have the commands, and name what it lacks.
/// Keep it encrypted and outside Kubernetes, and export again after any change. See docs/guides/rebuild.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster export db                    writes db-export.yaml
  kubectl muster export db - | age -r RECIPIENT >new.age")]
pub(crate) struct ExportArguments {
    /// Name of the EtcdCluster, or of the etcd chart's cluster
    name: String,
    /// File to write, or - for standard output. It may be an earlier export of this cluster. Default: NAME-export.yaml
    file: Option<PathBuf>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &ExportArguments) -> Result<()> {
    let name = &arguments.name;
    let export = match cluster(kubernetes, name).await {
        Ok(found) => operator::read(kubernetes, &found).await,
        Err(error) => release::read(kubernetes, &error.downcast::<ChartCluster>()?.0).await,
    };
    let export = export.with_context(|| format!("cannot export {name}"))?;
    let usual = PathBuf::from(format!("{name}-export.yaml"));
    let path = arguments.file.as_ref().unwrap_or(&usual);
    let is_piped = path == Path::new("-");
    let shown = if is_piped { usual.file_name() } else { path.file_name() };
    let steps = export.steps(
        &kubernetes.namespace,
        &quoted(&shown.unwrap_or_default().to_string_lossy()),
    );
    let heading = first_line(&kubernetes.namespace, name);
    let text = export.document(&heading, &steps)?;
    if is_piped {
        let mut output = stdout().lock();
        let written = output.write_all(text.as_bytes()).and_then(|()| output.flush());
        written.context("cannot write to standard output")?;
    } else {
        save(path, &heading, &text)?;
        tell(&format!(
            "Wrote {}. It has keys and passwords, so keep it encrypted.\n",
            path.display()
        ));
    }
    tell(steps.trim_end());
    Ok(())
}

/// Writes the file. It replaces only one with the same first line, and so neither a manifest nor another cluster's export.
fn save(path: &Path, heading: &str, text: &str) -> Result<()> {
    let shown = path.display();
    let mut file = if path.exists() {
        ensure!(
            path.is_file(),
            "{shown} is not a regular file. For standard output, pass -"
        );
        let former = File::open(path).with_context(|| format!("cannot read {shown}"))?;
        let first = BufReader::new(former.take(1024)).lines().next();
        let is_export = first.is_none_or(|line| line.is_ok_and(|line| line == heading));
        ensure!(
            is_export,
            "{shown} exists, and does not begin with \"{heading}\". Choose another name"
        );
        // A link stays one.
        NewFile::replace(&path.canonicalize()?)?
    } else {
        NewFile::create(path)?
    };
    file.write_all(text.as_bytes())
        .with_context(|| format!("cannot write {shown}"))?;
    file.keep().map(drop)
}
