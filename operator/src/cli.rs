//! The command line.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};
use muster_api::names;

use crate::runtime::logs::LogStyle;

/// The agent's image of this release, as `images/build.sh` names it. No registry can have it: names that end in
/// `.invalid` are reserved, and never resolve. A node has the image because somebody loaded it, or the name is replaced.
pub const AGENT_IMAGE: &str = concat!("registry.invalid/muster/agent:", env!("CARGO_PKG_VERSION"));
/// The image of `muster-backup` of this release; see [`AGENT_IMAGE`].
pub const BACKUP_IMAGE: &str = concat!("registry.invalid/muster/backup:", env!("CARGO_PKG_VERSION"));
/// The operator's image of this release; see [`AGENT_IMAGE`].
pub const OPERATOR_IMAGE: &str = concat!("registry.invalid/muster/operator:", env!("CARGO_PKG_VERSION"));

/// Runs etcd clusters on Kubernetes.
#[derive(Debug, Parser)]
#[command(name = "muster-operator", version)]
pub struct Arguments {
    /// Task of this process.
    #[command(subcommand)]
    pub command: Task,
}

/// A task of the program.
#[derive(Debug, Subcommand)]
pub enum Task {
    /// Run the operator.
    Run(Settings),
    /// Write the manifests that belong to this release.
    Generate(Generate),
    /// Print Secrets with new certificates, for a cluster that runs without the operator.
    Certificates(NewCertificates),
}

/// The certificates of a cluster that runs without the operator.
#[derive(Debug, Clone, Args)]
pub struct NewCertificates {
    /// Name of the cluster, which is its StatefulSet's.
    #[arg(long, default_value = "etcd")]
    pub name: String,
    /// Namespace of the cluster.
    #[arg(long)]
    pub namespace: String,
    /// DNS domain of the Kubernetes cluster.
    #[arg(long, default_value = "cluster.local")]
    pub cluster_domain: String,
    /// Life of the certificates, from 10m to 3650d.
    #[arg(long, default_value = "3650d")]
    pub duration: String,
    /// Further DNS names under which clients reach etcd.
    #[arg(long = "dns-name")]
    pub dns_names: Vec<String>,
}

/// Settings of the operator.
#[derive(Debug, Clone, Args)]
pub struct Settings {
    /// Image of the agent in new pods.
    #[arg(long, env = "MUSTER_AGENT_IMAGE", default_value = AGENT_IMAGE)]
    pub agent_image: String,
    /// Image of the Jobs that back clusters up and restore them.
    #[arg(long, env = "MUSTER_BACKUP_IMAGE", default_value = BACKUP_IMAGE)]
    pub backup_image: String,
    /// The namespaces to look after, separated by commas. Default: all.
    #[arg(long = "namespaces", env = "MUSTER_NAMESPACES", value_delimiter = ',')]
    named_namespaces: Vec<String>,
    /// Deprecated: one more namespace for --namespaces.
    #[arg(long, env = "MUSTER_NAMESPACE", hide = true)]
    namespace: Option<String>,
    /// Namespace of the Lease that elects one operator.
    #[arg(long, env = "POD_NAMESPACE", default_value = "muster-system")]
    pub lease_namespace: String,
    /// Name under which this operator holds the Lease.
    #[arg(long, env = "POD_NAME", default_value = "muster-operator")]
    pub identity: String,
    /// DNS domain of the Kubernetes cluster, for the names in certificates. Default: the one in this process' resolver
    /// configuration.
    #[arg(long, env = "MUSTER_CLUSTER_DOMAIN", default_value = "")]
    cluster_domain: String,
    /// Address for /livez, /readyz and /metrics.
    #[arg(long, env = "MUSTER_LISTEN", default_value = "[::]:8080")]
    pub listen: SocketAddr,
    /// Log level, or directives such as muster_operator=debug.
    #[arg(long, env = "MUSTER_LOG", default_value = "info,kube_runtime=warn")]
    pub log: String,
    /// Format of log lines.
    #[arg(long, env = "MUSTER_LOG_FORMAT", value_enum, default_value_t)]
    pub log_format: LogStyle,
}

impl Settings {
    /// The namespaces to look after, each once; none if it is all of them.
    pub(crate) fn namespaces(&self) -> Vec<String> {
        let named = self
            .named_namespaces
            .iter()
            .chain(&self.namespace)
            .map(|name| name.trim());
        let named: BTreeSet<_> = named.filter(|name| !name.is_empty()).collect();
        named.into_iter().map(str::to_owned).collect()
    }

    /// The DNS domain of the Kubernetes cluster, if it is known.
    pub(crate) fn cluster_domain(&self) -> Option<String> {
        match self.cluster_domain.as_str() {
            "" => {
                let text = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
                names::search_domain(&text, &self.lease_namespace).map(str::to_owned)
            }
            named => Some(named.to_owned()),
        }
    }
}

/// Manifests to write, and their folder.
#[derive(Debug, Clone, Args)]
pub struct Generate {
    /// One manifest, to standard output. Default: all files, into their folders.
    #[arg(value_enum)]
    pub manifest: Option<Manifest>,
    /// Folder of the manifests and the chart.
    #[arg(long, default_value = "deploy")]
    pub dir: PathBuf,
    /// Folder of the documentation, where operations.md has the list of reasons.
    #[arg(long, default_value = "docs")]
    pub docs: PathBuf,
    /// Write nothing, and fail if a file differs from what would be written.
    #[arg(long)]
    pub check: bool,
}

/// A generated manifest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Manifest {
    /// The definition of EtcdCluster.
    Crd,
    /// Everything that an installation needs.
    Install,
    /// The operator for all namespaces.
    Operator,
    /// The operator for the namespace that it is installed in.
    OneNamespace,
    /// The admission policies that keep the operator to its own objects.
    Policy,
    /// One etcd cluster that needs neither operator nor definition.
    NoOperator,
    /// The same with TLS.
    NoOperatorTls,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn namespaces(arguments: &[&str]) -> Vec<String> {
        let command = ["muster-operator", "run"].iter().chain(arguments);
        match Arguments::parse_from(command).command {
            Task::Run(settings) => settings.namespaces(),
            _ => panic!("another task"),
        }
    }

    #[test]
    fn each_namespace_is_looked_after_once() {
        assert_eq!(namespaces(&["--namespaces", "b,a, b"]), ["a", "b"]);
    }

    /// Whoever installs the manifests as they are pulls nothing from a stranger.
    #[test]
    fn the_images_are_in_no_registry_that_anybody_can_own() {
        for image in [AGENT_IMAGE, BACKUP_IMAGE, OPERATOR_IMAGE] {
            assert_eq!(image.split('/').next(), Some("registry.invalid"), "{image}");
        }
    }

    /// The chart writes an empty text if `watchNamespaces` is empty.
    #[test]
    fn no_namespace_means_all() {
        for arguments in [&[][..], &["--namespaces", ""][..]] {
            assert!(namespaces(arguments).is_empty());
        }
    }

    #[test]
    fn released_commands_and_flags_stay() {
        let command = <Arguments as clap::CommandFactory>::command();
        muster_test_compatibility::assert_commands_kept("muster-operator", &command);
    }
}
