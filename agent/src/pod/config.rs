//! Settings of the agent, from its container's environment.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use clap::Args;
use muster_api::protocol::names::{Names, search_domain};

use crate::pod::certificates::Certificates;
use crate::volume::Home;

/// The agent's settings, which the pod template passes as environment variables.
#[derive(Debug, Clone, Args)]
pub(crate) struct Config {
    /// Name of the cluster and of its StatefulSet.
    #[arg(long, env = "MUSTER_CLUSTER")]
    pub(crate) cluster: String,
    /// Name of the StatefulSet's headless Service: NAME-peer, which is the default, or NAME-headless.
    #[arg(long, env = "MUSTER_PEER_SERVICE")]
    pub(crate) peer_service: Option<String>,
    /// Name of this pod.
    #[arg(long, env = "POD_NAME")]
    pub(crate) pod: String,
    /// Namespace of this pod.
    #[arg(long, env = "POD_NAMESPACE")]
    pub(crate) namespace: String,
    /// UID of this pod.
    #[arg(long, env = "POD_UID")]
    pub(crate) pod_uid: String,
    /// Primary IP address of this pod.
    #[arg(long, env = "POD_IP")]
    pub(crate) pod_ip: IpAddr,
    /// All IP addresses of this pod, comma-separated. Not set by pod templates of format version 1.
    #[arg(long, env = "POD_IPS", default_value = "")]
    pub(crate) pod_ips: String,
    /// The etcd image of this pod.
    #[arg(long, env = "MUSTER_ETCD_IMAGE", default_value = "")]
    pub(crate) etcd_image: String,
    /// Additional etcd flags, as a JSON array of strings.
    #[arg(long, env = "MUSTER_ETCD_OPTIONS", default_value = "[]")]
    pub(crate) etcd_options: String,
    /// Port for etcd's HTTP API. It shares the client port if unset.
    #[arg(long, env = "MUSTER_HTTP_PORT")]
    pub(crate) http_port: Option<u16>,
    /// The cluster's DNS domain; read from the pod's resolver configuration if empty.
    #[arg(long, env = "MUSTER_DOMAIN", default_value = "")]
    pub(crate) domain: String,
    /// Mount path of the data volume.
    #[arg(long, env = "MUSTER_VOLUME", default_value = crate::volume::DEFAULT_ROOT)]
    pub(crate) volume: std::path::PathBuf,
    /// Path of the Unix socket that the launcher connects to.
    #[arg(long, env = "MUSTER_SOCKET", default_value = crate::socket::protocol::SOCKET)]
    pub(crate) socket: std::path::PathBuf,
    /// URL of an API server that needs no credentials, for tests. Defaults to the in-cluster configuration.
    #[arg(long, env = "MUSTER_API_SERVER")]
    pub(crate) api_server: Option<hyper::Uri>,
    /// File with root's password, with which the agent logs in wherever etcd does not take its certificate.
    #[arg(long, env = crate::pod::root_password::VARIABLE)]
    pub(crate) password_file: Option<std::path::PathBuf>,
    /// The cluster's certificates.
    #[command(flatten)]
    pub(crate) certificates: Certificates,
}

impl Config {
    /// The names of the cluster's objects.
    pub(crate) fn names(&self) -> Names {
        Names::new(&self.cluster).with_peer_service(self.peer_service.as_deref())
    }

    /// All IP addresses of this pod, starting with the primary one.
    pub(crate) fn addresses(&self) -> Vec<IpAddr> {
        let others = self
            .pod_ips
            .split(',')
            .filter_map(|text| text.trim().parse::<IpAddr>().ok());
        let mut all = vec![self.pod_ip];
        all.extend(others.filter(|ip| *ip != self.pod_ip));
        all
    }

    /// The wildcard address for listening on `port`. An IPv6 listener accepts both families, as etcd's do, but a kernel without
    /// IPv6 cannot create one.
    pub(crate) fn listen_address(&self, port: u16) -> SocketAddr {
        if self.addresses().iter().any(IpAddr::is_ipv6) {
            (Ipv6Addr::UNSPECIFIED, port).into()
        } else {
            (Ipv4Addr::UNSPECIFIED, port).into()
        }
    }

    /// The host and port of the API server.
    pub(crate) fn api_address(&self) -> String {
        if let Some(authority) = self.api_server.as_ref().and_then(hyper::Uri::authority) {
            return authority.to_string();
        }
        let [host, port] =
            ["KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"].map(|name| std::env::var(name).unwrap_or_default());
        if host.contains(':') {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        }
    }

    /// The cluster's namespace and name, as recorded in a volume's identity.
    pub(crate) fn home(&self) -> Home {
        Home {
            namespace: self.namespace.clone(),
            cluster: self.cluster.clone(),
        }
    }

    /// The directory that the agent shares with etcd's container.
    pub(crate) fn run_dir(&self) -> &std::path::Path {
        self.socket.parent().unwrap_or(&self.socket)
    }

    /// The data directory of etcd.
    pub(crate) fn data_dir(&self) -> std::path::PathBuf {
        self.volume.join("data")
    }

    /// This pod's seat.
    ///
    /// # Errors
    /// The pod's name is not one of this cluster's.
    pub(crate) fn seat(&self) -> anyhow::Result<u32> {
        self.names().seat_of_pod(&self.pod).ok_or_else(|| {
            anyhow::anyhow!(
                "POD_NAME {} is not a pod of MUSTER_CLUSTER {}. The StatefulSet cannot be renamed, as by Kustomize's namePrefix: \
                 set the etcd chart's fullnameOverride instead",
                self.pod,
                self.cluster
            )
        })
    }

    /// The additional etcd flags.
    ///
    /// # Errors
    /// The setting is not a JSON array of strings.
    pub(crate) fn options(&self) -> anyhow::Result<Vec<String>> {
        serde_json::from_str(&self.etcd_options)
            .map_err(|e| anyhow::anyhow!("MUSTER_ETCD_OPTIONS must be a JSON array of strings: {e}"))
    }

    /// The cluster's DNS domain: the rest of the entry `{namespace}.svc.` in the resolver's search list.
    pub(crate) fn dns_domain(&self) -> String {
        if !self.domain.is_empty() {
            return self.domain.clone();
        }
        let text = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
        search_domain(&text, &self.namespace)
            .unwrap_or("cluster.local")
            .to_owned()
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::{TcpListener, TcpStream};

    use super::*;
    use crate::kubernetes::mock_api::config;

    #[tokio::test]
    async fn a_pod_with_an_ipv6_address_listens_on_both_families() {
        let dual = Config {
            pod_ips: "127.0.0.1,::1".into(),
            ..config()
        };
        let listener = TcpListener::bind(dual.listen_address(0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        for host in ["127.0.0.1", "::1"] {
            TcpStream::connect((host, port)).await.unwrap();
        }
        assert_eq!(config().listen_address(0).ip(), Ipv4Addr::UNSPECIFIED);
    }

    #[test]
    fn addresses_start_with_the_primary_ip() {
        let (v4, v6): (IpAddr, IpAddr) = ("10.0.0.5".parse().unwrap(), "fd00::5".parse().unwrap());
        let known = |pod_ips: &str| {
            let config = Config {
                pod_ip: v4,
                pod_ips: pod_ips.into(),
                ..crate::kubernetes::mock_api::config()
            };
            config.addresses()
        };
        assert_eq!(known("10.0.0.5,fd00::5"), [v4, v6]);
        assert_eq!(known("fd00:0::5, 10.0.0.5"), [v4, v6]);
        for first in ["10.0.0.5", "", "?"] {
            assert_eq!(known(first), [v4], "{first}");
        }
    }
}
