//! The command line.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use clap::{Args, Parser, Subcommand};
use muster_api::protocol::names;
use muster_api::values::version::{DEFAULT_REPOSITORY, is_repository};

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
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: Task,
}

/// A task of the program.
#[derive(Debug, Subcommand)]
pub enum Task {
    /// Run the operator.
    Run(Settings),
    /// Print Secrets with new certificates, for a cluster that runs without the operator.
    Certificates(NewCertificates),
}

/// The certificates of a cluster that runs without the operator.
#[derive(Debug, Clone, Args)]
pub struct NewCertificates {
    /// Name of the cluster and of its StatefulSet.
    #[arg(long, default_value = "etcd")]
    pub name: String,
    /// Namespace of the cluster.
    #[arg(long)]
    pub namespace: String,
    /// DNS domain of the Kubernetes cluster.
    #[arg(long, default_value = "cluster.local")]
    pub cluster_domain: String,
    /// Validity period of the certificates, from 10m to 3650d.
    #[arg(long, default_value = "3650d")]
    pub duration: String,
    /// Additional DNS name that clients use to reach etcd. Can be repeated.
    #[arg(long = "dns-name")]
    pub dns_names: Vec<String>,
}

/// Settings of the operator.
#[derive(Debug, Clone, Args)]
pub struct Settings {
    /// Agent image for new pods.
    #[arg(long, env = "MUSTER_AGENT_IMAGE", default_value = AGENT_IMAGE)]
    pub agent_image: String,
    /// Image for backup and restore Jobs.
    #[arg(long, env = "MUSTER_BACKUP_IMAGE", default_value = BACKUP_IMAGE)]
    pub backup_image: String,
    /// Mirror of etcd's image repository, for clusters that set neither spec.repository nor spec.image. Running pods keep theirs.
    #[arg(long, env = "MUSTER_ETCD_REPOSITORY", default_value = DEFAULT_REPOSITORY, value_parser = repository)]
    pub etcd_repository: String,
    /// Comma-separated list of namespaces to watch. Default: all namespaces.
    #[arg(long = "namespaces", env = "MUSTER_NAMESPACES", value_delimiter = ',')]
    named_namespaces: Vec<String>,
    /// Always refused. If the variable were ignored, the operator would watch all namespaces.
    #[arg(long = "namespace", env = "MUSTER_NAMESPACE", hide = true, value_parser = refuse_namespace)]
    _namespace: Option<String>,
    /// Namespace of the leader election Lease.
    #[arg(long, env = "POD_NAMESPACE", default_value = "muster-system")]
    pub lease_namespace: String,
    /// Identity of this replica in leader election.
    #[arg(long, env = "POD_NAME", default_value = "muster-operator")]
    pub identity: String,
    /// DNS domain of the Kubernetes cluster, used in certificates. Default: detected from /etc/resolv.conf.
    #[arg(long, env = "MUSTER_CLUSTER_DOMAIN", default_value = "")]
    cluster_domain: String,
    /// Start no automatic healing while more than this many nodes with etcd members are down or gone.
    #[arg(long, env = "MUSTER_HEALING_MAX_NODES", default_value_t = 2)]
    pub healing_max_nodes: usize,
    /// Listen address for /livez, /readyz and /metrics.
    #[arg(long, env = "MUSTER_LISTEN", default_value = "[::]:8080")]
    pub listen: SocketAddr,
    /// Log level, or filter directives such as muster_operator=debug.
    #[arg(long, env = "MUSTER_LOG", default_value = "info,kube_runtime=warn")]
    pub log: String,
    /// Log format.
    #[arg(long, env = "MUSTER_LOG_FORMAT", value_enum, default_value_t)]
    pub log_format: LogStyle,
}

fn repository(text: &str) -> Result<String, &'static str> {
    let fix = "write a repository without tag, digest or scheme, such as registry.example/etcd";
    is_repository(text).then(|| text.to_owned()).ok_or(fix)
}

fn refuse_namespace(_: &str) -> Result<String, &'static str> {
    Err("use --namespaces or MUSTER_NAMESPACES in place of --namespace or MUSTER_NAMESPACE")
}

impl Settings {
    /// The namespaces to look after, each once; none if it is all of them.
    pub(crate) fn namespaces(&self) -> Vec<String> {
        let named = self.named_namespaces.iter().map(|name| name.trim());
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
