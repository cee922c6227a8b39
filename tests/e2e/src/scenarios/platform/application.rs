//! One of the manual's Applications under the real Argo CD, and the Git repository that it follows.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::shell::{self, GITOPS, Shell};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::namespace;
use crate::scenarios::shared::backups::store_secret;
use crate::wait::{secs, until};

/// An Application that has the name of the scenario's namespace.
pub(super) struct Application<'a> {
    cx: &'a Ctx,
    /// The work tree of its repository.
    pub(super) folder: PathBuf,
    /// What the first commit creates.
    pub(super) manifest: Value,
    pub(super) shell: Shell<'a>,
    /// kubectl in Argo CD's namespace.
    kubectl: Kubectl,
}

impl<'a> Application<'a> {
    /// Starts Argo CD with the health checks, and prepares the manual's Application that has this `path`.
    pub(super) async fn new(cx: &'a Ctx, path: &str) -> Result<Self> {
        cx.world.bed.call(&["argocd", "up"]).await?;
        let shell = Shell::new(cx, &[]).await?;
        shell.run(&shell::code(cx, GITOPS, "--patch-file")?).await?;
        let folder = cx.scratch("repository")?;
        let mut manifest = shell::manifest(cx, &format!("path: {path}"))?;
        manifest["metadata"]["name"] = json!(cx.namespace);
        manifest["spec"]["destination"]["namespace"] = json!(cx.namespace);
        manifest["spec"]["source"]["repoURL"] = json!(format!("file://{}", folder.display()));

        let kubectl = Kubectl::new("argocd");
        let delete = format!("delete applications.argoproj.io {} --ignore-not-found", cx.namespace);
        // An interrupted run leaves its Application.
        kubectl.run_line(&delete).await?;
        let deleter = kubectl.clone();
        cx.at_end(
            "no Application",
            async move { deleter.run_line(&delete).await.map(drop) },
        );
        let application = Self {
            cx,
            folder,
            manifest,
            shell,
            kubectl,
        };
        application.git("init --initial-branch main").await?;
        Ok(application)
    }

    async fn git(&self, arguments: &str) -> Result<String> {
        let author = "-c user.name=e2e -c user.email=e2e@example.com -c commit.gpgSign=false";
        let command = format!("git -C '{}' {author} {arguments}", self.folder.display());
        Ok(self.shell.run_quietly(&command).await?.trim().to_owned())
    }

    /// Writes a file of the next commit. Returns whether that changes the file.
    pub(super) fn write(&self, path: &str, content: &Value) -> Result<bool> {
        let file = self.folder.join(path);
        let text = content.to_string();
        let is_same = std::fs::read_to_string(&file).is_ok_and(|old| old == text);
        std::fs::create_dir_all(file.parent().context("no folder")?)?;
        std::fs::write(file, text)?;
        Ok(!is_same)
    }

    /// Commits all files, and notifies Argo CD as a webhook does. The first commit creates the Application.
    pub(super) async fn commit(&self) -> Result<()> {
        self.git("add --all").await?;
        self.git("commit --message change").await?;
        self.cx.step(format!("git commit: {:.8}", self.head().await?));
        if self.object().await?.is_none() {
            return self.apply(&self.manifest).await;
        }
        self.argocd("argocd app get NAME --refresh").await.map(drop)
    }

    pub(super) async fn apply(&self, manifest: &Value) -> Result<()> {
        self.kubectl.apply(manifest).await.map(drop)
    }

    async fn head(&self) -> Result<String> {
        self.git("rev-parse HEAD").await
    }

    async fn object(&self) -> Result<Option<Value>> {
        let object = format!("applications.argoproj.io/{}", self.cx.namespace);
        self.kubectl.get(&object).await
    }

    pub(super) async fn status(&self) -> Result<Value> {
        Ok(self.object().await?.context("no Application")?["status"].take())
    }

    /// Runs a command that begins with `argocd`, and has NAME for the Application.
    pub(super) async fn argocd(&self, command: &str) -> Result<String> {
        self.cx.step(command);
        let command = command.replace("NAME", &self.cx.namespace);
        let mut arguments: Vec<_> = command.split_whitespace().collect();
        arguments.insert(1, "cli");
        self.cx.world.bed.call(&arguments).await
    }

    /// Runs the command with these words from the page about Argo CD.
    pub(super) async fn follow(&self, words: &str) -> Result<()> {
        self.argocd(&shell::code(self.cx, GITOPS, words)?).await.map(drop)
    }

    pub(super) async fn turn_syncs_off(&self) -> Result<()> {
        self.follow("--sync-policy none").await
    }

    pub(super) async fn turn_syncs_on(&self) -> Result<()> {
        let command = shell::code(self.cx, GITOPS, "--sync-policy automated")?;
        let command = format!("{command} --self-heal --auto-prune");
        self.argocd(&command).await.map(drop)
    }

    /// Replaces the namespace with one that has only the Secret `store`, and lets self-healing fill it.
    pub(super) async fn lose_namespace(&self, cluster: &Cluster<'_>) -> Result<()> {
        self.turn_syncs_off().await?;
        self.cx.step("the namespace is lost");
        self.cx.kubectl.run_line("delete jobs --all").await?;
        namespace::remove(self.cx).await?;
        self.cx.watch.given_up(cluster.name());
        namespace::create(self.cx).await?;
        store_secret(self.cx).await?;
        self.turn_syncs_on().await
    }

    /// Ends the retries of a failed sync.
    pub(super) async fn terminate(&self) -> Result<()> {
        self.follow("terminate-op").await?;
        until("the sync to end", secs(60), async || {
            let state = &self.status().await?["operationState"];
            ensure!(state["phase"] == "Failed", "{state}");
            Ok(())
        })
        .await
    }

    /// Waits until the newest commit is applied, or the first attempt at it has failed. Returns Argo CD's message in that case.
    pub(super) async fn attempted(&self) -> Result<Option<String>> {
        let head = self.head().await?;
        until("Argo CD to sync", secs(240), async || {
            let status = self.status().await?;
            let state = &status["operationState"];
            let is_of_head = state["operation"]["sync"]["revision"] == head.as_str();
            if is_of_head && is_retrying(state) {
                return Ok(Some(state["message"].to_string()));
            }
            let has_succeeded = is_of_head && state["phase"] == "Succeeded";
            ensure!(has_succeeded || is_synced(&status, &head), "{}", summary(&status));
            Ok(None)
        })
        .await
    }

    /// Waits until a sync has failed, and its retry is pending.
    pub(super) async fn retries(&self) -> Result<()> {
        until("Argo CD to retry", secs(120), async || {
            let status = self.status().await?;
            ensure!(is_retrying(&status["operationState"]), "{}", summary(&status));
            Ok(())
        })
        .await
    }

    /// Waits until the Application has the newest commit, and is `Synced` and `Healthy`.
    pub(super) async fn healthy(&self, limit: Duration) -> Result<()> {
        let head = self.head().await?;
        until("the Application to be Synced and Healthy", limit, async || {
            let status = self.status().await?;
            let is_healthy = status["health"]["status"] == "Healthy";
            ensure!(is_healthy && is_synced(&status, &head), "{}", summary(&status));
            Ok(())
        })
        .await
    }
}

fn is_retrying(operation: &Value) -> bool {
    operation["phase"] == "Running" && operation["retryCount"].is_number()
}

fn is_synced(status: &Value, commit: &str) -> bool {
    let sync = &status["sync"];
    sync["revision"] == commit && sync["status"] == "Synced" && status["operationState"]["phase"] != "Running"
}

fn summary(status: &Value) -> Value {
    let sync = &status["sync"];
    let state = &status["operationState"];
    json!({
        "sync": sync["status"], "revision": sync["revision"], "health": status["health"]["status"],
        "operation": [state["phase"], state["message"]], "conditions": status["conditions"],
    })
}
