//! `status`: lists clusters or shows one in detail, once or continuously.

use std::time::Duration;

use anyhow::{Result, bail};
use clap::Args;
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use muster_api::crd::chart::is_of_chart;

use crate::kubernetes::ApiAccess;
use crate::look::look;
use crate::objects::{belongs, clusters, stateful_sets};
use crate::output::{Form, for_programs, print, redraw, tell};
use crate::release::listed_release;
use crate::view::cluster::{ClusterLine, overview};
use crate::view::detail::detail;

/// Refresh interval of `--watch`.
const INTERVAL: Duration = Duration::from_secs(2);

/// List clusters, or show one in detail
///
/// For one cluster, it shows each seat (pod ordinal) with its pod, node, zone, member, database size and Raft lag. Every
/// member is queried directly; one that does not respond is marked with the error.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster status -A
  kubectl muster status db -n apps --watch
  kubectl muster status db -o json | jq '.seats[].etcd.databaseBytes'")]
pub(crate) struct StatusArguments {
    /// Name of the EtcdCluster. Default: list the clusters in the namespace
    name: Option<String>,
    /// List the clusters in all namespaces
    #[arg(short = 'A', long, conflicts_with = "name")]
    all_namespaces: bool,
    /// Refresh every 2 seconds until interrupted
    #[arg(short, long)]
    watch: bool,
    /// Output format. Default: text
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &StatusArguments) -> Result<()> {
    if !arguments.watch {
        return print(&show(kubernetes, arguments).await?);
    }
    if matches!(arguments.output, Some(Form::Json | Form::Yaml)) {
        bail!("--watch cannot be combined with JSON or YAML output");
    }
    let mut last = String::new();
    loop {
        let shown = match show(kubernetes, arguments).await {
            // Keep watching through an outage of the API server.
            Err(error) if !last.is_empty() => format!("{error:#}\n"),
            shown => shown?,
        };
        if shown != last {
            redraw(&shown)?;
            last = shown;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn show(kubernetes: &ApiAccess, arguments: &StatusArguments) -> Result<String> {
    let wide = arguments.output == Some(Form::Wide);
    let now = Timestamp::now();
    if let Some(name) = &arguments.name {
        let shown = look(kubernetes, name).await?.detail;
        return Ok(for_programs(arguments.output, &shown)?.unwrap_or_else(|| detail(&shown, wide, now)));
    }
    let everywhere = arguments.all_namespaces;
    let (found, sets) = tokio::join!(clusters(kubernetes, everywhere), stateful_sets(kubernetes, everywhere));
    // The default table can do without the StatefulSets, which record when certificates expire.
    let sets = match arguments.output {
        None => sets.unwrap_or_default(),
        Some(_) => sets?,
    };
    let releases = sets.iter().filter(|set| is_of_chart(*set));
    let releases = join_all(releases.map(|set| listed_release(kubernetes, set))).await;
    let found = match found {
        Err(error) if !releases.is_empty() => {
            tell(&format!("Listing only the etcd chart's clusters: {error:#}"));
            releases
        }
        found => [found?, releases].concat(),
    };
    let lines = found.iter().map(|cluster| {
        let own = sets.iter().find(|set| belongs(&set.metadata, cluster));
        ClusterLine::of(cluster, own)
    });
    let lines: Vec<_> = lines.collect();
    if let Some(text) = for_programs(arguments.output, &lines)? {
        return Ok(text);
    }
    Ok(match (lines.is_empty(), everywhere) {
        (false, _) => overview(&lines, everywhere, wide, now),
        (true, true) => "No EtcdClusters found.\n".into(),
        (true, false) => format!("No EtcdClusters found in namespace {}.\n", kubernetes.namespace),
    })
}
