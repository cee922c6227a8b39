//! Writes the generated files of a release, from the same code that the operator runs: the manifests, the charts' data files, and
//! the reference pages. `make generate` runs it.

use std::path::PathBuf;

use clap::Parser;
use muster_operator::yaml::{manifest, yaml};

mod api_reference;
mod chart;
mod crd;
mod etcd_chart;
mod files;
mod install;
mod monitoring;
mod operator;
mod policy;
mod reasons;
mod rights;
mod typed;

/// Write the manifests and reference pages of this release.
#[derive(Debug, Parser)]
struct Arguments {
    /// Directory for the manifests and the Helm charts.
    #[arg(long, default_value = "deploy")]
    dir: PathBuf,
    /// Documentation directory.
    #[arg(long, default_value = "docs")]
    docs: PathBuf,
    /// Write nothing, and fail if a generated file is out of date.
    #[arg(long)]
    check: bool,
}

fn main() -> anyhow::Result<()> {
    let Arguments { dir, docs, check } = Arguments::parse();
    if check {
        files::check(&dir, &docs)
    } else {
        files::write(&dir, &docs)
    }
}
