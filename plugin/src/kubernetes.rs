//! Connects to the API server, choosing kubeconfig, context and namespace as kubectl does, and makes errors readable.

use std::env;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use clap::Args;
use k8s_openapi::NamespaceResourceScope;
use kube::client::UpgradeConnectionError;
use kube::config::{ExecAuthCluster, Kubeconfig};
use kube::{Api, Client, Config, Resource};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use crate::kubectl::Kubectl;
use crate::proxy;

/// Timeout for connecting to the API server.
const CONNECT: Duration = Duration::from_secs(10);
/// Timeout for a request to the API server.
const ANSWER: Duration = Duration::from_secs(30);

/// The place of a cluster, by the flags that kubectl has.
#[derive(Debug, Default, Args)]
pub(crate) struct ConnectFlags {
    /// Namespace of the cluster. Default: the namespace of the context
    #[arg(short, long, global = true)]
    namespace: Option<String>,
    /// kubeconfig context to use. Default: the current context
    #[arg(long, global = true)]
    context: Option<String>,
    /// Path to the kubeconfig file. Default: $KUBECONFIG, or ~/.kube/config
    #[arg(long, global = true, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
}

/// A client of the API server, and the namespace that commands work in.
#[derive(Clone)]
pub(crate) struct ApiAccess {
    pub(crate) client: Client,
    pub(crate) namespace: String,
    /// Builds the commands that messages suggest.
    pub(crate) kubectl: Kubectl,
}

impl ConnectFlags {
    /// Extracts the flags from an incomplete command line.
    pub(crate) fn of_words(words: &[String]) -> Self {
        let value = |names: [&str; 2]| {
            let at = words.iter().position(|word| names.contains(&word.as_str()))?;
            words.get(at + 1).cloned()
        };
        Self {
            namespace: value(["-n", "--namespace"]),
            context: value(["--context"; 2]),
            kubeconfig: value(["--kubeconfig"; 2]).map(PathBuf::from),
        }
    }

    /// Loads the kubeconfig, without contacting the API server.
    ///
    /// # Errors
    /// There is no kubeconfig, or it lacks the context.
    pub(crate) async fn connect(&self) -> Result<ApiAccess> {
        let kubeconfig = match &self.kubeconfig {
            Some(path) => Ok(Kubeconfig::read_from(path).map_err(|error| anyhow!("cannot use --kubeconfig: {error}"))?),
            None => Kubeconfig::read().map_err(anyhow::Error::from),
        };
        let config = kubeconfig.and_then(|kubeconfig| config_of(kubeconfig, self.context.clone()));
        let named = self.context.is_some() || self.kubeconfig.is_some();
        let named = named || has_kubeconfig(env::var_os("KUBECONFIG"), env::home_dir());
        // In a pod without a kubeconfig, use the service account.
        let mut config = match config {
            Err(_) if !named && Config::incluster().is_ok() => Config::incluster()?,
            // The error's message already includes its causes.
            config => config.map_err(|error| {
                anyhow!("cannot load the kubeconfig: {error} (check --kubeconfig, --context and $KUBECONFIG)")
            })?,
        };
        config.connect_timeout = Some(CONNECT);
        let namespace = self
            .namespace
            .clone()
            .unwrap_or_else(|| config.default_namespace.clone());
        let client = Client::try_from(config).context("cannot create a client from the kubeconfig")?;
        let kubectl = Kubectl::new(&namespace)
            .with("--context", self.context.as_deref())
            .with("--kubeconfig", self.kubeconfig.as_ref().and_then(|path| path.to_str()));
        Ok(ApiAccess {
            client,
            namespace,
            kubectl,
        })
    }
}

/// The settings of a context, or of the current one. kube's own loader cannot be kept from choosing a [`proxy`].
fn config_of(all: Kubeconfig, context: Option<String>) -> Result<Config> {
    let name = context.or(all.current_context).context("it has no current context")?;
    let context = all.contexts.into_iter().find(|named| named.name == name);
    let context = context.and_then(|named| named.context);
    let context = context.with_context(|| format!("it has no context {name}"))?;
    let cluster = all.clusters.into_iter().find(|named| named.name == context.cluster);
    let cluster = cluster.and_then(|named| named.cluster);
    let cluster = cluster.with_context(|| format!("it has no cluster {}", context.cluster))?;
    let user = all
        .auth_infos
        .into_iter()
        .find(|named| Some(&named.name) == context.user.as_ref());
    // This reads the CAs, from the kubeconfig or from their file.
    let loaded = ExecAuthCluster::try_from(&cluster)?;
    let server = cluster.server.context("its cluster has no server")?;
    let mut config = Config::new(server.parse().context("its server is not a URL")?);
    if let Some(bundle) = &loaded.certificate_authority_data {
        let cas = CertificateDer::pem_slice_iter(bundle).map(|ca| ca.map(|ca| ca.to_vec()));
        config.root_cert = Some(cas.collect::<Result<_, _>>().context("its CA certificate is damaged")?);
    }
    let proxy = proxy::choose(&config.cluster_url, cluster.proxy_url.as_deref(), |name| {
        env::var(name).ok()
    });
    config.proxy_url = proxy
        .map(|url| url.parse())
        .transpose()
        .context("the proxy is not a URL")?;
    config.default_namespace = context.namespace.unwrap_or(config.default_namespace);
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify.unwrap_or_default();
    config.tls_server_name = cluster.tls_server_name;
    config.auth_info = user.and_then(|named| named.auth_info).unwrap_or_default();
    if let Some(exec) = config.auth_info.exec.as_mut().filter(|exec| exec.provide_cluster_info) {
        exec.cluster = Some(loaded);
    }
    Ok(config)
}

/// Whether `$KUBECONFIG` is set or `~/.kube/config` exists. A broken kubeconfig counts too: the user intends a
/// different Kubernetes cluster than the one that the plugin runs in.
fn has_kubeconfig(variable: Option<OsString>, home: Option<PathBuf>) -> bool {
    let usual = home.map(|home| home.join(".kube/config"));
    variable.is_some_and(|paths| !paths.is_empty()) || usual.is_some_and(|path| path.try_exists().unwrap_or(true))
}

impl ApiAccess {
    /// The API for a kind in the namespace.
    pub(crate) fn api<K>(&self) -> Api<K>
    where
        K: Resource<Scope = NamespaceResourceScope>,
        K::DynamicType: Default,
    {
        Api::namespaced(self.client.clone(), &self.namespace)
    }
}

/// Awaits a request to the API server, with a timeout. `what` completes the message "cannot …".
///
/// # Errors
/// The API server refuses or does not respond in time. The error includes the API server's message.
pub(crate) async fn ask<T>(what: &str, request: impl Future<Output = kube::Result<T>>) -> Result<T> {
    match tokio::time::timeout(ANSWER, request).await {
        Ok(answer) => answer.map_err(|error| anyhow!("cannot {what}: {}", said(&error))),
        Err(_) => Err(anyhow!(
            "cannot {what}: the API server did not respond within {} s",
            ANSWER.as_secs()
        )),
    }
}

/// The API server's message, or the root cause of a transport error.
pub(crate) fn said(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) => status.message.clone(),
        // A failed WebSocket upgrade does not carry the API server's message.
        kube::Error::UpgradeConnection(UpgradeConnectionError::ProtocolSwitch(code)) => match code.as_u16() {
            403 => "forbidden: you need the RBAC verbs get and create on pods/exec and pods/portforward".into(),
            _ => format!("the API server returned {code}"),
        },
        _ => {
            let cause = anyhow::Chain::new(error).next_back().unwrap_or(error);
            format!("the API server is unreachable: {cause}")
        }
    }
}

/// Whether the error is a 404.
pub(crate) fn is_missing(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == 404)
}

#[cfg(test)]
mod tests {
    use hyper::StatusCode;

    use super::*;

    #[test]
    fn a_kubeconfig_counts_even_if_it_is_broken() {
        let home = tempfile::tempdir().unwrap();
        let found = |variable: Option<&str>| has_kubeconfig(variable.map(Into::into), Some(home.path().to_owned()));
        assert_eq!([None, Some(""), Some("/nowhere")].map(found), [false, false, true]);
        std::fs::create_dir(home.path().join(".kube")).unwrap();
        std::fs::write(home.path().join(".kube/config"), "broken: [").unwrap();
        assert!(found(None));
    }

    #[test]
    fn a_forbidden_stream_names_the_rbac_permissions() {
        let refused = |code| {
            said(&kube::Error::UpgradeConnection(UpgradeConnectionError::ProtocolSwitch(
                code,
            )))
        };
        assert!(refused(StatusCode::FORBIDDEN).contains("pods/exec"));
        assert_eq!(refused(StatusCode::NOT_FOUND), "the API server returned 404 Not Found");
    }
}
