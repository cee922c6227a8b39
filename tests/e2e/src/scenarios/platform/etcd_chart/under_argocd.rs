//! The parent chart in Git, under Argo CD with the manual's Application.

use std::cell::Cell;

use anyhow::{Result, bail};
use serde_json::{Value, json};

use super::release::PARENT;
use crate::ctx::Ctx;
use crate::scenarios::platform::application::Application;

pub(super) const CHART: &str = "charts/muster-etcd";

/// An Application for the release `shop`.
pub(super) struct ArgoCd<'a> {
    pub(super) application: Application<'a>,
    is_suspended: Cell<bool>,
}

impl<'a> ArgoCd<'a> {
    pub(super) async fn new(cx: &'a Ctx) -> Result<Self> {
        // This runs once the Application is gone. A hook of an unfinished sync would keep the namespace from being deleted.
        let kubectl = cx.kubectl.clone();
        cx.at_end("no finalizers of hooks", async move {
            let list = "get jobs,serviceaccounts,roles,rolebindings,secrets --output name --field-selector metadata.name=shop-etcd-check";
            for hook in kubectl.run_line(list).await?.lines() {
                let patch = json!({ "metadata": { "finalizers": null } });
                kubectl.run_line(&format!("patch {hook} --type=merge --patch={patch}")).await?;
            }
            Ok(())
        });
        let mut application = Application::new(cx, CHART).await?;
        application.manifest["spec"]["source"]["helm"]["releaseName"] = json!("shop");
        application.write("prod/etcd-images.yaml", &json!({}))?;
        let parent = cx.world.bed.root().join(PARENT);
        let copy = application.folder.join(CHART);
        std::fs::create_dir_all(&copy)?;
        let command = format!(
            "cp --recursive --dereference '{}/.' '{}'",
            parent.display(),
            copy.display()
        );
        application.shell.run_quietly(&command).await?;
        Ok(Self {
            application,
            is_suspended: Cell::new(false),
        })
    }

    /// Commits the values, or syncs by hand if Git has them already. After a refusal it ends the retries, as the guide says.
    pub(super) async fn sync(&self, values: &Value) -> Result<()> {
        let application = &self.application;
        if application.write("prod/etcd.yaml", values)? {
            application.commit().await?;
        } else {
            application.follow("argocd app sync").await?;
        }
        if self.is_suspended.replace(false) {
            application.turn_syncs_on().await?;
        }
        if let Some(message) = application.attempted().await? {
            application.terminate().await?;
            bail!("the sync has failed: {message}");
        }
        Ok(())
    }

    /// Turns automated syncs off until the next sync.
    pub(super) async fn suspend(&self) -> Result<()> {
        self.is_suspended.set(true);
        self.application.turn_syncs_off().await
    }
}
