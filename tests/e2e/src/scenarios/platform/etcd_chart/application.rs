//! A stand-in for an Argo CD Application with automated sync and self-healing, because Argo CD takes too long to build.
//!
//! A sync runs the check as a `PreSync` hook, and then applies the other objects. Self-healing applies them again and again, without
//! the hook. As in Argo CD's `autoSync`, it rests while the last sync has failed. Nothing is pruned.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Result, ensure};
use tokio::sync::Mutex;
use tokio::task::AbortHandle;

use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::kubectl::Kubectl;
use crate::wait::{secs, until};

const HOOK: &str = "--show-only=charts/etcd/templates/upgrade-check.yaml";

pub(super) struct Application {
    folder: PathBuf,
    /// The command that applies the objects of the last sync, if that has succeeded.
    synced: Arc<Mutex<Option<String>>>,
    healing: AbortHandle,
}

impl Drop for Application {
    fn drop(&mut self) {
        self.healing.abort();
    }
}

impl Application {
    pub(super) fn start(cx: &Ctx) -> Result<Self> {
        let synced = Arc::default();
        Ok(Self {
            folder: cx.scratch("application")?,
            healing: tokio::spawn(heal(cx.kubectl.clone(), Arc::clone(&synced))).abort_handle(),
            synced,
        })
    }

    /// Syncs a commit with these arguments for Helm.
    pub(super) async fn sync(&self, cx: &Ctx, helm: &Helm, values: &[&str]) -> Result<()> {
        let mut synced = self.synced.lock().await;
        *synced = None;
        let hook = helm.template(&[values, &[HOOK]].concat()).await?;
        if hook.contains("pre-upgrade") {
            let file = self.write("hook.yaml", &hook)?;
            let delete = format!("delete --ignore-not-found --cascade=foreground --filename {file}");
            cx.kubectl.run_line(&delete).await?;
            cx.kubectl.run_line(&format!("apply --filename {file}")).await?;
            ensure!(check_passes(cx).await?, "the hook has failed");
        }
        let objects = helm.template(&[values, &["--no-hooks"]].concat()).await?;
        let apply = format!("apply --filename {}", self.write("objects.yaml", &objects)?);
        cx.kubectl.run_line(&apply).await?;
        *synced = Some(apply);
        Ok(())
    }

    /// Turns self-healing off until the next sync.
    pub(super) async fn suspend(&self) {
        *self.synced.lock().await = None;
    }

    fn write(&self, name: &str, text: &str) -> Result<String> {
        let file = self.folder.join(name);
        std::fs::write(&file, text)?;
        Ok(file.display().to_string())
    }
}

/// Waits until the check's Job has finished.
pub(super) async fn check_passes(cx: &Ctx) -> Result<bool> {
    until("the check to finish", secs(240), async || {
        let job = cx.kubectl.get("job/shop-etcd-check").await?.unwrap_or_default();
        let status = &job["status"];
        ensure!(status["succeeded"] == 1 || status["failed"] == 1, "{status}");
        Ok(status["succeeded"] == 1)
    })
    .await
}

async fn heal(kubectl: Kubectl, synced: Arc<Mutex<Option<String>>>) {
    loop {
        tokio::time::sleep(secs(1)).await;
        // An object may be deleted while it is applied. The next round creates it.
        if let Some(apply) = &*synced.lock().await
            && let Err(error) = kubectl.run_line(apply).await
        {
            println!("  self-healing: {error:#}");
        }
    }
}
