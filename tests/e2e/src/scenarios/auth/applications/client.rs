//! One application of the scenario `applications`: its recipe, its process, and a request that goes through etcd.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use super::{api_servers, mount, patroni};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::wait::{secs, until_every};

const VAULT: &str = "18200/v1";

/// An application, by the name of its user.
pub(super) struct App<'a> {
    pub(super) name: &'static str,
    /// The API server's endpoints, if not the list of members.
    pub(super) endpoints: Option<String>,
    cluster: Cluster<'a>,
    folder: PathBuf,
    process: Option<(Child, Lines<BufReader<ChildStdout>>)>,
    /// Vault's unseal key and token, or kubectl's flag for the API server.
    access: Value,
    requests: u32,
}

/// The entry of `spec.users` and the configuration in the manual, which are two code blocks in a row.
fn recipe(cx: &Ctx, name: &str) -> Result<(String, String)> {
    let page = |name| std::fs::read_to_string(cx.world.bed.root().join("docs/integrations").join(name));
    let pages = page("servers.md")? + &page("libraries.md")?;
    let blocks = pages.split("```").skip(1).step_by(2);
    let blocks = blocks.filter_map(|block| Some(block.split_once('\n')?.1.to_owned()));
    let mut blocks = blocks.skip_while(|block| !block.starts_with(&format!("- name: {name}\n")));
    blocks
        .next()
        .zip(blocks.next())
        .with_context(|| format!("the manual has no recipe for {name}"))
}

/// The application's entry of `spec.users`.
pub(super) fn user(cx: &Ctx, name: &str) -> Result<Value> {
    Ok(match name {
        "patroni" => patroni::user(),
        "tenant-1" => api_servers::user(name),
        _ => serde_saphyr::from_str::<Value>(&recipe(cx, name)?.0)?[0].take(),
    })
}

impl<'a> App<'a> {
    pub(super) fn new(cluster: &Cluster<'a>, name: &'static str, scratch: &Path) -> Self {
        Self {
            name,
            endpoints: None,
            cluster: *cluster,
            folder: scratch.join(name),
            process: None,
            access: Value::Null,
            requests: 0,
        }
    }

    /// Updates the files of its Secret, as the kubelet would.
    pub(super) async fn mount(&self) -> Result<()> {
        mount(&self.cluster, self.name, &self.folder.join("etcd"))
            .await
            .map(drop)
    }

    /// Starts or restarts it, and waits until it works.
    pub(super) async fn start(&mut self) -> Result<()> {
        match self.name {
            "patroni" => drop(patroni::start(&self.cluster, &self.folder, 1)?),
            "tenant-1" => {
                self.access = api_servers::start(&self.cluster, &self.folder, "1", self.endpoints.as_deref())
                    .await?
                    .server
                    .into()
            }
            _ => self.spawn().await?,
        }
        if self.name == "vault" {
            until_every("Vault to be unsealed", secs(90), secs(1), async || self.unseal().await).await?;
        }
        self.works().await
    }

    async fn spawn(&mut self) -> Result<()> {
        let (cx, root) = (self.cluster.cx, self.cluster.cx.world.bed.root());
        if let Some((mut child, _)) = self.process.take() {
            child.kill().await?;
        }
        let recipe = recipe(cx, self.name)?
            .1
            .replace("etcd.NAMESPACE", &format!("{}.{}", self.cluster.name(), cx.namespace));
        let recipe = recipe.replace("/etc/etcd", &self.folder.join("etcd").to_string_lossy());
        std::fs::write(self.folder.join("recipe"), recipe)?;
        let log = root.join(format!("out/applications-{}.log", self.name));
        cx.step(format!("{} starts; its log is {}", self.name, log.display()));
        let mut child = Command::new(root.join("hack/applications.sh"))
            .args(["run", self.name])
            .arg(&self.folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(File::options().create(true).append(true).open(log)?)
            .kill_on_drop(true)
            .spawn()?;
        let output = BufReader::new(child.stdout.take().context("no standard output")?);
        self.process = Some((child, output.lines()));
        Ok(())
    }

    async fn unseal(&mut self) -> Result<()> {
        if self.access.is_null() {
            let shares = json!({ "secret_shares": 1, "secret_threshold": 1 });
            self.access = self.call("PUT", &format!("{VAULT}/sys/init"), &shares).await?;
        }
        let key = json!({ "key": self.access["keys"][0] });
        self.call("PUT", &format!("{VAULT}/sys/unseal"), &key).await.map(drop)
    }

    /// Waits until a request succeeds.
    pub(super) async fn works(&mut self) -> Result<()> {
        until_every(&format!("{} to work", self.name), secs(90), secs(1), async || {
            self.request().await
        })
        .await
    }

    /// Sends a new number through etcd, without a retry of its own.
    pub(super) async fn request(&mut self) -> Result<()> {
        self.requests += 1;
        let (n, body) = (self.requests, json!({ "n": self.requests }));
        match self.name {
            "vault" => drop(self.call("PUT", &format!("{VAULT}/cubbyhole/n"), &body).await?),
            "seaweedfs" => drop(self.call("PUT", "17888/n", &body).await?),
            "patroni" => drop(self.call("PATCH", "18001/config", &body).await?),
            "traefik" => self.route(n).await?,
            "tenant-1" => {
                let line = format!("{} create namespace n{n}", self.access.as_str().unwrap_or_default());
                self.cluster.cx.kubectl.run_line(&line).await?;
            }
            _ => tokio::time::timeout(secs(15), self.echo(n)).await??,
        }
        Ok(())
    }

    /// Reads one of Vault's secrets, after writing `value` to it if there is one.
    pub(super) async fn secret(&self, value: Option<&str>) -> Result<Value> {
        let path = format!("{VAULT}/cubbyhole/secret");
        if value.is_some() {
            self.call("PUT", &path, &json!({ "value": value })).await?;
        }
        Ok(self.call("GET", &path, &json!({})).await?["data"]["value"].take())
    }

    async fn echo(&mut self, n: u32) -> Result<()> {
        let (child, output) = self.process.as_mut().context("it is not running")?;
        let input = child.stdin.as_mut().context("no standard input")?;
        input.write_all(format!("{n}\n").as_bytes()).await?;
        loop {
            let line = output.next_line().await?.context("it has exited")?;
            ensure!(!line.starts_with("failed"), "{line}");
            if line == n.to_string() {
                return Ok(());
            }
        }
    }

    /// Traefik only reads, so the number is written for it.
    async fn route(&self, n: u32) -> Result<()> {
        let (key, prefix) = ("traefik/http/middlewares/n/addPrefix/prefix", format!("/{n}"));
        self.cluster.client().await?.put(key, prefix.clone(), None).await?;
        until_every("Traefik to follow", secs(15), secs(1), async || {
            let shown = self
                .call("GET", "18080/api/http/middlewares/n@etcd", &json!({}))
                .await?;
            ensure!(shown["addPrefix"]["prefix"] == prefix, "{shown}");
            Ok(())
        })
        .await
    }

    /// Calls the application's HTTP API. `target` is a port of the loopback address, and a path.
    async fn call(&self, method: &str, target: &str, body: &Value) -> Result<Value> {
        let token = self.access["root_token"].as_str().unwrap_or_default();
        let output = Command::new("curl")
            .args([
                "--silent",
                "--show-error",
                "--fail-with-body",
                "--noproxy",
                "*",
                "--max-time",
                "15",
            ])
            // A redirect is a failure. A restarted Vault sends one until the lock of its predecessor has expired.
            .args(["--location", "--max-redirs", "0"])
            .args([
                "--request",
                method,
                "--json",
                &body.to_string(),
                "--header",
                &format!("X-Vault-Token: {token}"),
            ])
            .arg(format!("http://127.0.0.1:{target}"))
            .kill_on_drop(true)
            .output()
            .await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&[output.stderr, output.stdout].concat())
        );
        Ok(serde_json::from_slice(&output.stdout).unwrap_or_default())
    }
}
