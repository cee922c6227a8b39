//! A cluster that is uninstalled and installed again over its volumes, with the operator or with the etcd chart.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::plugin::Plugin;
use super::steps::delete;
use super::volumes::folder_of;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::wait::{secs, until};

/// A cluster of three, from the etcd chart or else from the operator.
pub(crate) struct Installation<'a> {
    pub(crate) cluster: Cluster<'a>,
    pub(crate) helm: Option<Helm>,
    pub(crate) plugin: Plugin<'a>,
}

impl<'a> Installation<'a> {
    pub(crate) fn by_operator(cx: &'a Ctx) -> Result<Self> {
        Ok(Self {
            cluster: cx.cluster("demo"),
            helm: None,
            plugin: Plugin::new(cx)?,
        })
    }

    pub(crate) async fn by_chart(cx: &'a Ctx) -> Result<Self> {
        Ok(Self {
            cluster: cx.cluster("etcd").without_tls().with_password("secret"),
            helm: Some(Helm::new(cx, "etcd", "deploy/etcd-chart").await?),
            plugin: Plugin::new(cx)?,
        })
    }

    pub(crate) async fn install(&self) -> Result<()> {
        self.install_with("", json!({})).await
    }

    /// Installs with further chart `values`, each after a comma, or with further fields of the `spec`.
    pub(crate) async fn install_with(&self, values: &str, spec: Value) -> Result<()> {
        if let Some(helm) = &self.helm {
            let values = format!("auth.rbac.create=true,auth.rbac.rootPassword=secret,persistence.size=1Gi{values}");
            return helm.send("install", &["--set", &values]).await;
        }
        let mut manifest = self.cluster.manifest(3);
        for (field, value) in spec.as_object().into_iter().flatten() {
            manifest["spec"][field] = value.clone();
        }
        self.cluster.cx.kubectl.apply(&manifest).await.map(drop)
    }

    /// Installs a new cluster and writes to it. Returns its members, and its PersistentVolumes by seat.
    pub(crate) async fn create(&self) -> Result<(Settled, Vec<String>)> {
        self.install().await?;
        let settled = self.cluster.converged(3, secs(180)).await?;
        self.cluster.put_data("before").await?;
        Ok((settled, self.volumes().await?))
    }

    pub(crate) async fn volumes(&self) -> Result<Vec<String>> {
        let line = "get pvc -o jsonpath={.items[*].spec.volumeName}";
        let names = self.cluster.cx.kubectl.run_line(line).await?;
        Ok(names.split_whitespace().map(str::to_owned).collect())
    }

    /// Removes the pods. The PVCs and the birth record stay.
    pub(crate) async fn uninstall(&self) -> Result<()> {
        let Some(helm) = &self.helm else {
            return delete(&self.cluster).await;
        };
        helm.run("uninstall", &[]).await?;
        until("the pods to go", secs(120), async || {
            ensure!(self.cluster.pods().await?.is_empty(), "there are pods");
            Ok(())
        })
        .await
    }

    /// Deletes these kinds of the cluster's objects.
    pub(crate) async fn lose(&self, kinds: &str) -> Result<()> {
        let line = format!("delete {kinds} --selector {}", self.cluster.selector());
        self.cluster.cx.kubectl.run_line(&line).await.map(drop)
    }

    /// Deletes the chart's Secret with the password, which lacks the cluster's label. An install never overwrites it.
    pub(crate) async fn lose_password(&self) -> Result<()> {
        let line = format!("delete secret {}", self.cluster.name());
        self.cluster.cx.kubectl.run_line(&line).await.map(drop)
    }

    pub(crate) async fn patch_volume(&self, volume: &str, spec: Value) -> Result<()> {
        let patch = json!({ "spec": spec }).to_string();
        let kubectl = &self.cluster.cx.kubectl;
        kubectl.run(&["patch", "pv", volume, "-p", &patch]).await.map(drop)
    }

    /// Reserves `volumes[order[N]]` for the next PVC of seat N, and deletes the present PVCs.
    pub(crate) async fn bind(&self, volumes: &[String], order: [usize; 3]) -> Result<()> {
        self.cluster.cx.step(format!("the seats get the volumes of {order:?}"));
        for (seat, owner) in (0..).zip(order) {
            let claim = json!({ "name": format!("data-{}", self.cluster.seat(seat)), "uid": null });
            self.patch_volume(&volumes[owner], json!({ "claimRef": claim })).await?;
        }
        self.lose("pvc").await
    }

    /// What `doctor` prints, once it finds a problem with these words.
    pub(crate) async fn doctor_says(&self, words: &str, seconds: u64) -> Result<String> {
        until(&format!("doctor to say {words:?}"), secs(seconds), async || {
            let output = self.plugin.run(&format!("doctor {}", self.cluster.name())).await?;
            let said = String::from_utf8_lossy(&output.stdout).into_owned();
            let unwrapped = Vec::from_iter(said.split_whitespace()).join(" ");
            ensure!(
                output.status.code() == Some(4) && unwrapped.contains(words),
                "{output:?}"
            );
            Ok(said)
        })
        .await
    }

    pub(crate) async fn is_healthy(&self) -> Result<()> {
        let doctor = format!("doctor {}", self.cluster.name());
        until("doctor to find nothing", secs(60), async || {
            let output = self.plugin.run(&doctor).await?;
            ensure!(matches!(output.status.code(), Some(0 | 3)), "{output:?}");
            Ok(())
        })
        .await
    }

    pub(crate) async fn own_token_key(&self, seat: u32) -> Result<Value> {
        let folder = folder_of(self.cluster.cx, &format!("data-{}", self.cluster.seat(seat))).await?;
        let mut identity: Value = serde_json::from_slice(&tokio::fs::read(format!("{folder}/identity.json")).await?)?;
        Ok(identity["ownTokenKey"].take())
    }
}
