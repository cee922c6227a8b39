//! A stand-in for Flux's source-controller, which has no package. It packs the folder that a HelmChart names, and serves the archive.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::wait::secs;

/// Serves the HelmCharts of the scenario's namespace until the scenario ends. The work tree is their repository.
pub(super) async fn start(cx: &Ctx) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let source = Source {
        kubectl: cx.kubectl.clone(),
        repository: cx.world.bed.root().to_owned(),
        archive: cx.scratch("source")?.join("chart.tgz"),
        address: listener.local_addr()?,
    };
    let task = tokio::task::spawn_local(async move {
        tokio::select! {
            failed = serve(listener, &source.archive) => failed,
            failed = source.reconcile() => failed,
        }
    });
    cx.at_end("the charts' source stops", async move {
        task.abort();
        task.await.unwrap_or(Ok(()))
    });
    Ok(())
}

struct Source {
    kubectl: Kubectl,
    repository: PathBuf,
    archive: PathBuf,
    address: SocketAddr,
}

impl Source {
    async fn reconcile(&self) -> Result<()> {
        loop {
            let charts: Value = serde_json::from_str(&self.kubectl.run_line("get helmcharts --output json").await?)?;
            for chart in charts["items"].as_array().into_iter().flatten() {
                if chart["status"]["observedGeneration"] != chart["metadata"]["generation"] {
                    self.publish(chart).await?;
                }
            }
            tokio::time::sleep(secs(2)).await;
        }
    }

    async fn publish(&self, chart: &Value) -> Result<()> {
        let folder = chart["spec"]["chart"].as_str().context("no chart")?;
        let pack =
            r#"tar --create --gzip --dereference --file "$0" --directory "${1%/*}" "${1##*/}" && sha256sum "$0""#;
        let mut command = Command::new("sh");
        command.args(["-c", pack]).arg(&self.archive);
        let packed = command.arg(self.repository.join(folder)).output().await?;
        ensure!(packed.status.success(), "{packed:?}");

        let generation = &chart["metadata"]["generation"];
        let now = "2027-01-01T00:00:00Z";
        let artifact = json!({
            "url": format!("http://{}/chart.tgz", self.address), "path": "chart.tgz", "lastUpdateTime": now,
            "revision": generation.to_string(), "digest": format!("sha256:{:.64}", String::from_utf8(packed.stdout)?),
        });
        let ready = json!({ "type": "Ready", "status": "True", "reason": "Succeeded", "observedGeneration": generation, "lastTransitionTime": now });
        let patch =
            json!({ "status": { "observedGeneration": generation, "artifact": artifact, "conditions": [ready] } });
        let name = chart["metadata"]["name"].as_str().context("no name")?;
        let line = format!("patch helmchart {name} --subresource=status --type=merge --patch={patch}");
        self.kubectl.run_line(&line).await.map(drop)
    }
}

async fn serve(listener: TcpListener, file: &Path) -> Result<()> {
    loop {
        let (mut stream, _) = listener.accept().await?;
        let mut request = BufReader::new(&mut stream).lines();
        while request.next_line().await?.is_some_and(|line| !line.is_empty()) {}
        let archive = tokio::fs::read(file).await?;
        let head = format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n", archive.len());
        stream.write_all(&[head.as_bytes(), &archive].concat()).await?;
    }
}
