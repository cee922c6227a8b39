//! The manual's HelmRelease under Flux's helm-controller.

use std::cell::RefCell;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use super::chart_source;
use crate::ctx::Ctx;
use crate::scenarios::platform::shell::{self, GITOPS, Shell};
use crate::scenarios::shared::steps;
use crate::wait::{secs, until};

/// The HelmRelease `shop`.
pub(super) struct Flux<'a> {
    cx: &'a Ctx,
    /// What the next commit applies.
    manifest: RefCell<Value>,
    pub(super) shell: Shell<'a>,
}

impl<'a> Flux<'a> {
    /// Starts the controller, and prepares the HelmRelease for the chart at this path of the work tree.
    pub(super) async fn new(cx: &'a Ctx, chart: &str) -> Result<Self> {
        cx.world.bed.call(&["helm-controller", "up"]).await?;
        chart_source::start(cx).await?;
        let kubectl = cx.kubectl.clone();
        cx.at_end("no HelmRelease", async move {
            // A suspended release is not uninstalled, so the deletion does not wait for an upgrade.
            if kubectl.get("helmrelease/shop").await?.is_some() {
                let forget = json!({ "metadata": { "finalizers": null }, "spec": { "suspend": true } });
                let line = format!("patch helmrelease shop --type=merge --patch={forget}");
                kubectl.run_line(&line).await?;
            }
            Ok(())
        });
        let mut manifest = shell::manifest(cx, "kind: HelmRelease")?;
        manifest["metadata"] = json!({ "name": "shop" });
        manifest["spec"]["chart"]["spec"]["sourceRef"]["namespace"] = json!(cx.namespace);
        // The test cluster's controller is that of Flux 2.7, for which the guide says to leave this field out.
        let upgrade = manifest["spec"]["upgrade"].as_object_mut().context("no upgrade")?;
        upgrade.remove("serverSideApply");
        let flux = Self {
            cx,
            manifest: RefCell::new(manifest),
            shell: Shell::new(cx, &[cx.path_from("flux.sh", &[]).await?]).await?,
        };
        flux.use_chart(chart);
        Ok(flux)
    }

    pub(super) fn use_chart(&self, chart: &str) {
        self.manifest.borrow_mut()["spec"]["chart"]["spec"]["chart"] = json!(chart);
    }

    /// Sets a field of the spec for the next commit, and returns its former value.
    pub(super) fn set(&self, field: &str, value: Value) -> Value {
        std::mem::replace(&mut self.manifest.borrow_mut()["spec"][field], value)
    }

    /// Applies the HelmRelease, as a Kustomization does after a commit.
    pub(super) async fn commit(&self) -> Result<()> {
        let manifest = self.manifest.borrow().clone();
        self.cx.kubectl.apply(&manifest).await.map(drop)
    }

    /// Commits the values, and waits for the result. If Git has them already, it runs the guide's command in place of Helm.
    pub(super) async fn upgrade(&self, values: &Value) -> Result<()> {
        if self.set("values", values.clone()) == *values {
            return self.force().await;
        }
        self.commit().await?;
        match self.result().await? {
            Some(failure) => bail!("{failure}"),
            None => Ok(()),
        }
    }

    /// Runs the guide's command, which fails while a member is down.
    async fn force(&self) -> Result<()> {
        let command = shell::code(self.cx, GITOPS, "flux reconcile helmrelease")?;
        if let Err(error) = self.shell.run(&command.replace("NAME", "shop")).await {
            self.cx.step(format!("{error:#}"));
            // The controller gives up a little later than the command. A rollback would come before a reader's next step.
            tokio::time::sleep(secs(30)).await;
        }
        Ok(())
    }

    /// Waits until Flux has acted on the present spec. Returns its message if that has failed.
    async fn result(&self) -> Result<Option<String>> {
        until("Flux to reconcile the HelmRelease", secs(360), async || {
            let found = self.object().await?;
            let ready = steps::condition(&found["status"], "Ready");
            let is_current = ready["observedGeneration"] == found["metadata"]["generation"];
            let has_failed = ready["reason"] == "UpgradeFailed" || ready["reason"] == "RollbackSucceeded";
            let has_ended = has_failed || ready["status"] == "True";
            ensure!(is_current && has_ended, "{}", found["status"]["conditions"]);
            Ok(has_failed.then(|| ready["message"].to_string()))
        })
        .await
    }

    /// Waits until a condition has this reason for the present spec.
    pub(super) async fn reports(&self, kind: &str, reason: &str) -> Result<()> {
        until(reason, secs(240), async || {
            let found = self.object().await?;
            let condition = steps::condition(&found["status"], kind);
            let is_current = condition["observedGeneration"] == found["metadata"]["generation"];
            ensure!(
                is_current && condition["reason"] == reason,
                "{}",
                found["status"]["conditions"]
            );
            Ok(())
        })
        .await
    }

    async fn object(&self) -> Result<Value> {
        self.cx.kubectl.get("helmrelease/shop").await?.context("no HelmRelease")
    }
}
