//! An administrator's mistakes: deleted objects, a spec that cannot be scheduled, and commands at the wrong time.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{Command, Player, Trouble};
use crate::scenarios::recovery::drill::clients::POLL;
use crate::scenarios::recovery::drill::moves::Form;
use crate::scenarios::shared::steps::{self, patch};
use crate::wait::{secs, until_every};

/// The kinds of the objects that make up a cluster.
const KINDS: &str = "statefulsets,pods,persistentvolumeclaims,services,configmaps,secrets,serviceaccounts,roles,\
                     rolebindings,poddisruptionbudgets,networkpolicies";

impl Player<'_> {
    /// Chooses among all objects of the cluster and its schedules, by any number.
    pub(super) async fn object(&self, number: usize) -> Result<String> {
        let line = format!("get {KINDS} --selector {} --output name", self.cluster.selector());
        let listed = self.cluster.cx.kubectl.run_line(&line).await?;
        let mut objects: Vec<String> = listed.lines().map(str::to_owned).collect();
        for schedule in self.backups.schedule_names() {
            objects.extend([
                format!("etcdbackupschedule/{schedule}"),
                format!("cronjob/{schedule}"),
                format!("deployment/{schedule}-archiver"),
            ]);
        }
        Ok(objects.swap_remove(number % objects.len()))
    }

    /// Deletes an object, and does what the manual asks for afterwards.
    pub(super) async fn delete(&mut self, object: &str) -> Result<()> {
        let (cluster, kubectl) = (self.cluster, &self.cluster.cx.kubectl);
        let (kind, name) = object.split_once('/').context("an object without a kind")?;
        let is_pvc = kind == "persistentvolumeclaim";
        let pods = cluster.uids().await?;
        cluster.cx.step(format!("kubectl delete {object}"));
        kubectl.run_line(&format!("delete {object} --wait={}", !is_pvc)).await?;
        match kind {
            "persistentvolumeclaim" => {
                until_every("the status to name the PVC", secs(60), POLL, async || {
                    let conditions = steps::status(&cluster).await?["conditions"].to_string();
                    ensure!(conditions.contains(name), "{conditions}");
                    Ok(())
                })
                .await?;
                let pod = name.trim_start_matches("data-");
                kubectl.run_line(&format!("delete pod {pod}")).await.map(drop)
            }
            "secret" => self.check_secrets_now().await,
            "etcdbackupschedule" => self.backups.apply_schedules().await,
            "serviceaccount" | "statefulset.apps" => {
                if kind == "serviceaccount" {
                    // The pods' tokens name the UID of the deleted one.
                    self.plugin.tell(&format!("restart {}", cluster.name())).await?;
                }
                until_every("all pods to be replaced", secs(420), POLL, async || {
                    let now = cluster.uids().await?;
                    let is_new = |(pod, uid)| pods.get(pod) != Some(uid);
                    ensure!(now.len() == 3 && now.iter().all(is_new), "{now:?}");
                    Ok(())
                })
                .await
            }
            _ => Ok(()),
        }
    }

    /// The operator checks the Secrets once a day. Without its record of the last check, it does so at once.
    async fn check_secrets_now(&self) -> Result<()> {
        const LAST_CHECK: &str = "etcd.etcd.io/certificates";
        let line = format!("annotate statefulset {} {LAST_CHECK}-", self.cluster.name());
        self.cluster.cx.kubectl.run_line(&line).await?;
        until_every("the operator to check the Secrets", secs(60), POLL, async || {
            let set = self.cluster.stateful_set().await?.context("no StatefulSet")?;
            let annotations = set.metadata.annotations.unwrap_or_default();
            ensure!(annotations.contains_key(LAST_CHECK), "it has not");
            Ok(())
        })
        .await
    }

    async fn spread(&self, rules: Value) -> Result<()> {
        let template = json!({ "spec": { "topologySpreadConstraints": rules } });
        patch(&self.cluster, &json!({ "podTemplate": template })).await
    }

    /// The rollout stops at its first pod, and healing must leave that member alone.
    pub(super) async fn break_scheduling(&mut self) -> Result<()> {
        let rule = json!({ "maxSkew": 1, "topologyKey": "example.com/rack", "whenUnsatisfiable": "DoNotSchedule" });
        self.spread(json!([rule])).await?;
        steps::reason(&self.cluster, "Healing", "HealingHeld", 180).await?;
        let pods = self.cluster.pods().await?;
        let pending: Vec<_> = pods.values().filter(|pod| pod.node.is_none()).collect();
        ensure!(pending.len() == 1, "{pods:?}");
        let seat = pending[0].seat().context("a pod without an ordinal")?;
        self.trouble = Some(Trouble::Unschedulable(seat));
        Ok(())
    }

    /// With the rule gone, the same members must be back.
    pub(super) async fn fix_scheduling(&mut self) -> Result<()> {
        let before = steps::status(&self.cluster).await?["members"].take();
        self.spread(Value::Null).await?;
        self.trouble = None;
        let after = self.judge().await?["members"].take();
        ensure!(after == before, "{before} became {after}");
        Ok(())
    }

    /// Only a rollback may have an effect a second time. Before there is a command, the manifests are applied again.
    pub(super) async fn repeat(&mut self, number: usize) -> Result<()> {
        let Some(index) = number.checked_rem(self.commands.len()) else {
            return self.backups.apply_schedules().await;
        };
        let (cx, before) = (self.cluster.cx, self.clients.id.clone());
        match self.commands[index].clone() {
            Command::RollBack(target) => return self.try_rollback(&target).await.map(drop),
            Command::Recover(line) => self.refused(&line).await?,
            Command::Kubectl(line) => {
                cx.step(format!("kubectl {line}"));
                cx.kubectl.run_line(&line).await?;
            }
        }
        self.judge().await?;
        ensure!(self.clients.id == before, "{:?} had an effect", self.commands[index]);
        Ok(())
    }

    /// A point of this cluster is restored exactly, and so is an ancestor's unless it is refused. Any other is refused, unless
    /// this history has its revision too.
    pub(super) async fn misaim(&mut self, number: usize, form: Form) -> Result<()> {
        let target = self.backups.points.choose(None, number, form)?;
        let is_own = self.clients.ledger.descends(&self.clients.id, &target.cluster_id);
        let is_present = self.clients.id == target.cluster_id;
        match self.try_rollback(&target.text).await? {
            Some(source) if is_own || form == Form::Time => target.is_reached(&source),
            Some(source) => {
                ensure!(source["revision"] == target.revision, "{target:?} gave {source}");
                Ok(())
            }
            None => {
                ensure!(!is_present, "{target:?} was refused");
                Ok(())
            }
        }
    }

    /// Orders a rollback that may be refused. If it is not, the data must be this cluster's or an ancestor's, and its
    /// `status.restoredFrom` is returned.
    async fn try_rollback(&mut self, target: &str) -> Result<Option<Value>> {
        let (name, before) = (self.cluster.name(), self.clients.id.clone());
        self.cluster.cx.watch.replaced(name);
        let line = format!("rollback {name} --to {target} --yes");
        let is_done = self.plugin.run(&line).await?.status.success();
        let source = self.judge().await?["restoredFrom"].take();
        let now = &self.clients.id;
        ensure!(is_done == (*now != before), "cluster {before} became {now}");
        let ancestor = source["clusterID"].as_str().unwrap_or_default();
        ensure!(
            !is_done || self.clients.ledger.descends(&before, ancestor),
            "cluster {before} was rolled back to a stranger's data: {source}"
        );
        Ok(is_done.then_some(source))
    }

    pub(super) async fn untimely(&mut self, seat: u32) -> Result<()> {
        let name = self.cluster.name();
        match self.trouble {
            None => {
                self.refused(&format!("recover {name} --from {seat} --yes")).await?;
                let line = format!("rollback {name} --to 2001-01-01T00:00:00Z --yes");
                self.refused(&line).await
            }
            Some(Trouble::Cut(down, _) | Trouble::Unschedulable(down)) => {
                let needed = steps::others(down)[seat as usize % 2];
                self.refused(&format!("replace {name} {needed} --yes")).await
            }
            Some(Trouble::NoQuorum) => self.refused(&format!("replace {name} {seat} --yes")).await,
        }
    }

    async fn refused(&self, line: &str) -> Result<()> {
        let output = self.plugin.run(line).await?;
        let said = String::from_utf8_lossy(&output.stdout);
        ensure!(output.status.code() == Some(1), "{line} was not refused: {said}");
        Ok(())
    }
}
