//! An API server with an etcd of its own, on loopback, and without nodes. Both end with this process.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;
use tokio::process::{Child, Command};

use crate::local_etcd::LocalEtcd;
use crate::process::{end, last_lines, output, spawn};
use crate::wait::{secs, until};

/// The user with all rights.
const ADMIN: &str = "admin";

/// The settings of an API server; the default is one without data, and with one user who may do everything.
#[derive(Debug, Default)]
pub struct Settings<'a> {
    /// A snapshot with its data.
    pub snapshot: Option<&'a Path>,
    /// A second user's short name, for the kubeconfig, and full name. Requests of this user are in `audit.log`.
    pub user: Option<(&'a str, &'a str)>,
    /// Manifests that are applied. The definition of EtcdCluster is among them.
    pub manifests: &'a [&'a str],
    /// Flags beside the usual ones.
    pub flags: &'a [&'a str],
}

/// The running servers.
#[derive(Debug)]
pub struct ApiServer {
    folder: TempDir,
    etcd: LocalEtcd,
    server: Child,
}

impl ApiServer {
    /// Starts both from the folders with their programs, and applies the manifests.
    ///
    /// # Errors
    /// A program is missing, or the API server is not ready in two minutes.
    pub async fn start(kubernetes: &Path, etcd: &Path, settings: &Settings<'_>) -> Result<Self> {
        let folder = tempfile::Builder::new().prefix("muster-api-server.").tempdir()?;
        let path = |name: &str| folder.path().join(name);
        let mut store = LocalEtcd::builder(etcd).flags(["--log-level=warn", "--quota-backend-bytes=8589934592"]);
        if let Some(snapshot) = settings.snapshot {
            store = store.snapshot(snapshot, &[]);
        }
        let etcd = store.start().await?;
        let secure = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
        write_credentials(folder.path(), secure, settings.user).await?;
        let server = spawn(&kubernetes.join("kube"), &path("api.log"), |command| {
            command.arg("apiserver").arg(format!("--etcd-servers={}", etcd.url(0)));
            command.arg(format!("--secure-port={secure}"));
            command.args(["--bind-address=127.0.0.1", "--endpoint-reconciler-type=none"]);
            command.args(["--service-cluster-ip-range=10.96.0.0/12", "--authorization-mode=RBAC"]);
            command.arg("--audit-log-maxsize=100000");
            // Stand-ins of pods have no token.
            command.arg("--disable-admission-plugins=ServiceAccount");
            command.arg("--service-account-issuer=https://kubernetes.default.svc");
            for (flag, file) in [
                ("cert-dir", "certificates"),
                ("token-auth-file", "tokens.csv"),
                ("service-account-key-file", "accounts.key"),
                ("service-account-signing-key-file", "accounts.key"),
                ("audit-policy-file", "audit-policy.yaml"),
                ("audit-log-path", "audit.log"),
            ] {
                command.arg(format!("--{flag}={}", path(file).display()));
            }
            command.args(settings.flags);
        })?;
        let started = Self { folder, etcd, server };
        started.install(&kubernetes.join("kubectl"), settings.manifests).await?;
        Ok(started)
    }

    /// The kubeconfig of the user with all rights.
    pub fn kubeconfig(&self) -> PathBuf {
        self.path(&format!("{ADMIN}.kubeconfig"))
    }

    /// A file of the server's folder.
    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a snapshot of all objects.
    ///
    /// # Errors
    /// etcd does not give one, or the file cannot be written.
    pub async fn save(&self, file: &Path) -> Result<()> {
        // A snapshot of gigabytes outlasts the usual timeout.
        let mut save = self.etcd.etcdctl("snapshot save --command-timeout=1h");
        output(save.arg(file)).await.map(drop)
    }

    /// Ends both.
    ///
    /// # Errors
    /// One of them has ended by itself.
    pub async fn stop(mut self) -> Result<()> {
        end(&mut self.server).await?;
        self.etcd.stop().await
    }

    async fn install(&self, kubectl: &Path, manifests: &[&str]) -> Result<()> {
        let kubectl = async |arguments: &[&str]| {
            let mut command = Command::new(kubectl);
            command.arg("--kubeconfig").arg(self.kubeconfig()).args(arguments);
            output(&mut command).await.map(drop)
        };
        until("the API server to be ready", secs(120), async || {
            kubectl(&["get", "--raw", "/readyz"]).await
        })
        .await
        .with_context(|| last_lines(&self.path("api.log")))?;
        let files = manifests.iter().flat_map(|file| ["-f", *file]);
        kubectl(&["apply", "--server-side"].into_iter().chain(files).collect::<Vec<_>>()).await?;
        let established = ["wait", "--for=condition=Established", "crd/etcdclusters.etcd.etcd.io"];
        kubectl(&established).await
    }
}

async fn write_credentials(folder: &Path, port: u16, user: Option<(&str, &str)>) -> Result<()> {
    let key = folder.join("accounts.key");
    let mut openssl = Command::new("openssl");
    openssl
        .args(["ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out"])
        .arg(key);
    ensure!(
        openssl.status().await.context("openssl")?.success(),
        "openssl has made no key"
    );
    let mut tokens = format!("{ADMIN},{ADMIN},{ADMIN},system:masters\n");
    // The requests of that user, and nobody else's.
    let mut policy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\nrules:\n".to_owned();
    if let Some((name, full)) = user {
        tokens.push_str(&format!("{name},{full},{name},system:serviceaccounts\n"));
        policy.push_str(&format!(
            "- {{level: Metadata, omitManagedFields: true, users: [\"{full}\"]}}\n"
        ));
    }
    policy.push_str("- {level: None}\n");
    fs::write(folder.join("tokens.csv"), tokens)?;
    fs::write(folder.join("audit-policy.yaml"), policy)?;
    for user in [ADMIN].into_iter().chain(user.map(|(name, _)| name)) {
        let config = format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\n\
             clusters: [{{name: c, cluster: {{server: \"https://127.0.0.1:{port}\", insecure-skip-tls-verify: true}}}}]\n\
             users: [{{name: u, user: {{token: {user}}}}}]\n\
             contexts: [{{name: c, context: {{cluster: c, user: u}}}}]\n"
        );
        fs::write(folder.join(format!("{user}.kubeconfig")), config)?;
    }
    Ok(())
}
