//! Drives a release of the parent chart.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::under_argocd::ArgoCd;
use super::under_flux::Flux;
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::helm::{Helm, values_of};
use crate::judge::Settled;
use crate::scenarios::shared::steps;
use crate::wait::{secs, until};

pub(super) const PARENT: &str = "tests/deploy/chart/parent";
pub(super) const FLAG: &str = "etcd.etcdOptions={--snapshot-count=5000}";

/// The parent chart's release, and its etcd cluster.
pub(super) struct Release<'a> {
    pub(super) helm: Helm,
    pub(super) cluster: Cluster<'a>,
    /// The values so far, as arguments of `--set`.
    pub(super) values: Vec<String>,
    installer: Installer<'a>,
}

/// What applies the values.
#[derive(Clone, Copy)]
enum Installer<'a> {
    Helm,
    ArgoCd(&'a ArgoCd<'a>),
    Flux(&'a Flux<'a>),
}

impl<'a> Release<'a> {
    pub(super) async fn new(cx: &'a Ctx, values: &[&str]) -> Result<Self> {
        Ok(Self {
            helm: Helm::new(cx, "shop", PARENT).await?,
            cluster: cx.cluster("shop-etcd").without_tls(),
            values: values.iter().map(ToString::to_string).collect(),
            installer: Installer::Helm,
        })
    }

    pub(super) async fn under_argocd(cx: &'a Ctx, argocd: &'a ArgoCd<'a>) -> Result<Self> {
        Ok(Self {
            installer: Installer::ArgoCd(argocd),
            ..Self::new(cx, &[]).await?
        })
    }

    pub(super) async fn under_flux(cx: &'a Ctx, flux: &'a Flux<'a>) -> Result<Self> {
        Ok(Self {
            installer: Installer::Flux(flux),
            ..Self::new(cx, &[]).await?
        })
    }

    /// Sets root's password in the next run of Helm, and logs in with it.
    pub(super) fn with_password(mut self, password: &'a str) -> Self {
        self.values.push(format!(
            "etcd.auth.rbac.create=true,etcd.auth.rbac.rootPassword={password}"
        ));
        self.cluster = self.cluster.with_password(password);
        self
    }

    /// Changes only the password, and waits until a new client can log in with it.
    pub(super) async fn change_password(self, password: &'a str) -> Result<Self> {
        let release = self.with_password(password);
        release.helm("upgrade", "", true).await?;
        until("the new password", secs(150), async || {
            release.cluster.client().await.map(drop)
        })
        .await?;
        Ok(release)
    }

    /// The values so far and `more`, as Helm's arguments.
    fn settings<'s>(&'s self, more: &'s str) -> Vec<&'s str> {
        let values = self.values.iter().map(String::as_str);
        let values = ["etcd.upgradeCheck.timeoutSeconds=10"]
            .into_iter()
            .chain(values)
            .chain([more]);
        let values = values.filter(|value| !value.is_empty());
        values.flat_map(|value| ["--set", value]).collect()
    }

    /// The same as the content of a values file.
    pub(super) async fn values_with(&self, more: &str) -> Result<Value> {
        values_of(self.cluster.cx, &self.settings(more)).await
    }

    /// Runs Helm, or the tool in its place, with the values so far and `more`.
    pub(super) async fn helm(&self, verb: &str, more: &str, waits: bool) -> Result<()> {
        self.cluster.cx.step(format!("helm {verb} {more}"));
        match self.installer {
            Installer::Helm if waits => return self.helm.apply(verb, &self.settings(more)).await,
            Installer::Helm => self.helm.send(verb, &self.settings(more)).await?,
            Installer::ArgoCd(argocd) => argocd.sync(&self.values_with(more).await?).await?,
            Installer::Flux(flux) => flux.upgrade(&self.values_with(more).await?).await?,
        }
        if waits { self.rolled_out().await } else { Ok(()) }
    }

    /// Turns self-healing off until the next upgrade.
    pub(super) async fn suspend_healing(&self) -> Result<()> {
        match self.installer {
            Installer::ArgoCd(argocd) => argocd.suspend().await,
            Installer::Helm | Installer::Flux(_) => Ok(()),
        }
    }

    /// Cuts seat 0 off, and waits until it is unready. Returns the cut for `fault heal`.
    pub(super) async fn cut_off_seat_0(&self) -> Result<String> {
        let cut = steps::cut_off(&self.cluster, 0).await?;
        let wait = "wait pod/shop-etcd-0 --for=condition=Ready=false --timeout=60s";
        self.cluster.cx.kubectl.run_line(wait).await?;
        Ok(cut)
    }

    pub(super) async fn rolled_out(&self) -> Result<()> {
        let status = self.cluster.cx.kubectl.run_line("rollout status statefulset shop-etcd");
        status.await.map(drop)
    }

    pub(super) async fn install(&self) -> Result<Settled> {
        self.helm("install", "", true).await?;
        self.cluster.converged(3, secs(30)).await
    }

    pub(super) async fn install_one(&mut self) -> Result<Settled> {
        self.values.push("etcd.replicaCount=1".into());
        self.helm("install", "", true).await?;
        self.cluster.converged(1, secs(30)).await
    }

    /// Uninstalls as the guide says. The `--wait` of Helm 4.2 sometimes fails at once, while the StatefulSet is still terminating.
    pub(super) async fn uninstall(&self) -> Result<()> {
        self.cluster.cx.step("helm uninstall");
        if let Installer::ArgoCd(argocd) = self.installer {
            argocd.suspend().await?;
            self.cluster.cx.kubectl.run_line("delete statefulset shop-etcd").await?;
        } else {
            self.helm.run("uninstall", &[]).await?;
        }
        let wait = "wait pods --selector etcd.etcd.io/cluster=shop-etcd --for delete --timeout 2m";
        self.cluster.cx.kubectl.run_line(wait).await?;
        ensure!(self.cluster.pods().await?.is_empty(), "a pod is left");
        Ok(())
    }

    /// Upgrades, and checks that `--wait` has waited for `size` members.
    pub(super) async fn upgrade(&mut self, value: &str, size: u32) -> Result<Settled> {
        self.helm("upgrade", value, true).await?;
        self.values.push(value.to_owned());
        self.cluster.converged(size, secs(30)).await
    }

    pub(super) async fn scale(&mut self, size: u32) -> Result<Settled> {
        self.upgrade(&format!("etcd.replicaCount={size}"), size).await
    }

    /// Checks that the hook has refused what ended with `result`.
    pub(super) async fn was_refused(&self, result: Result<()>, words: &str) -> Result<()> {
        self.refusal(result, words).await.map(drop)
    }

    /// The same, and returns the hook's log.
    pub(super) async fn refusal(&self, result: Result<()>, words: &str) -> Result<String> {
        let error = result.err().context("Helm went ahead")?;
        let read = async || {
            let log = self.cluster.cx.kubectl.run_line("logs job/shop-etcd-check").await?;
            ensure!(log.contains(words), "{log}; {error:#}");
            Ok(log)
        };
        let log = match self.installer {
            // Its first retry comes at once, and replaces the Job.
            Installer::Flux(_) => until("the log of the retry", secs(60), read).await?,
            Installer::Helm | Installer::ArgoCd(_) => read().await?,
        };
        self.cluster.cx.note(&log);
        Ok(log)
    }

    /// Changes a flag, which replaces every pod and keeps every member.
    pub(super) async fn change_flag(&mut self) -> Result<()> {
        let (before, pods) = (self.cluster.converged(3, secs(60)).await?, self.cluster.uids().await?);
        let after = self.upgrade(FLAG, 3).await?;
        let now = self.cluster.uids().await?;
        ensure!(after == before, "{before:?} became {after:?}");
        ensure!(
            pods.iter().all(|(pod, uid)| now[pod] != *uid),
            "{pods:?} became {now:?}"
        );
        Ok(())
    }

    /// Hands the cluster over, and checks that Helm no longer changes it.
    pub(super) async fn hand_over(&mut self) -> Result<()> {
        self.helm("upgrade", "etcd.handOver=true", false).await?;
        self.values.push("etcd.handOver=true".into());
        steps::ready(&self.cluster, 3).await?;
        let scaled = self.helm("upgrade", "etcd.replicaCount=5", false).await;
        self.was_refused(scaled, "the operator runs").await
    }

    /// Checks that the operator alone scales the cluster, and drops a setting of the chart.
    pub(super) async fn is_operated(&self, first: &Settled) -> Result<()> {
        let last = self.cluster.scale(1, By::Scale).await?;
        ensure!(last.cluster_id == first.cluster_id, "{first:?} became {last:?}");
        let dropped = json!({ "podTemplate": { "spec": { "tolerations": null } }, "earlyCompaction": null });
        steps::ready(&self.cluster, 1).await?;
        steps::patch(&self.cluster, &dropped).await?;
        until("the StatefulSet to lose the chart's settings", secs(30), async || {
            let set = json!(self.cluster.stateful_set().await?);
            let (annotations, pod) = (&set["metadata"]["annotations"], &set["spec"]["template"]["spec"]);
            ensure!(pod["tolerations"].is_null(), "{}", pod["tolerations"]);
            ensure!(annotations["etcd.etcd.io/early-compaction"].is_null(), "{annotations}");
            Ok(())
        })
        .await
    }
}
