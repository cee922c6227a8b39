//! Eight applications on one cluster, through each operation. It checks the table of clients in docs/integrations/clients.md.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::{join_all, try_join_all};
use serde_json::json;

use super::client::{App, user};
use super::{create, scratch};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::replace::roll_out;
use crate::scenarios::shared::steps::{back_up, condition, patch, reason, status};
use crate::scenarios::shared::tls::secret;
use crate::scenarios::shared::{rollback, users};
use crate::wait::{secs, until_every};

pub(crate) const SCENARIOS: &[Scenario] = &[scenario!(
    Bench,
    "applications",
    "Vault, Traefik, SeaweedFS, jetcd, etcd3, etcd3gw, Patroni and a kube-apiserver through every operation",
    walk
)
.alone()
.within(2400)
.needs(&[Tool::Applications, Tool::Patroni])];

const ALL: [&str; 8] = [
    "vault",
    "traefik",
    "seaweedfs",
    "jetcd",
    "etcd3",
    "etcd3gw",
    "patroni",
    "tenant-1",
];
/// The clients of the JSON gateway. They must retry, and they read their files again for each connection.
const OF_GATEWAY: [&str; 2] = ["etcd3gw", "patroni"];
const RESTARTED_AFTER_ROLLBACK: [&str; 3] = ["vault", "jetcd", "etcd3"];

/// The applications, and the failed requests that break the manual's promise.
struct Run<'a> {
    cluster: Cluster<'a>,
    apps: Vec<App<'a>>,
    broken: Vec<String>,
}

async fn walk(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut declared = ALL.iter().map(|name| user(cx, name)).collect::<Result<Vec<_>>>()?;
    // The cluster's short validity only makes the rotation quick.
    declared
        .iter_mut()
        .for_each(|user| user["certificateDuration"] = "30d".into());
    let mut manifest = users::manifest(&cluster, 3, &declared);
    manifest["spec"]["network"] = json!({ "httpPort": 2378 });
    manifest["spec"]["leaderChange"] = json!("Assisted");
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "certificateDuration": "10m" });
    create(&cluster, &manifest).await?;
    let folder = scratch(cx)?;
    let apps = ALL.map(|name| App::new(&cluster, name, &folder)).into();
    let mut run = Run {
        cluster,
        apps,
        broken: Vec::new(),
    };
    run.restart(|_| true).await?;

    // First, because a token that this ends may fail only at the next reconnection.
    declared.push(users::user("another", "Password"));
    run.during("a new user", async {
        patch(&cluster, &json!({ "users": declared })).await?;
        users::in_force(&cluster, declared.len(), users::IN_FORCE).await
    })
    .await?;
    run.during("3→5", cluster.scale(5, By::Patch)).await?;
    run.during("5→3", cluster.scale(3, By::Patch)).await?;
    run.during("a rollout", roll_out(&cluster, 0)).await?;
    run.during("a replacement", async {
        let follower = (cluster.leader().await? + 1) % 3;
        Plugin::new(cx)?.tell(&format!("replace demo {follower} --yes")).await?;
        cluster.converged(3, secs(120)).await
    })
    .await?;
    run.roll_back().await?;
    run.rotate_ca().await?;
    ensure!(run.broken.is_empty(), "requests failed: {:#?}", run.broken);
    Ok(())
}

impl Run<'_> {
    /// Updates the files of all applications, and restarts the `chosen` ones.
    async fn restart(&mut self, chosen: fn(&str) -> bool) -> Result<()> {
        let each = self.apps.iter_mut().map(async |app| {
            app.mount().await?;
            if chosen(app.name) {
                app.start().await
            } else {
                app.works().await
            }
        });
        try_join_all(each).await.map(drop)
    }

    /// Keeps all applications busy during an operation. Afterwards, each must work without a restart.
    async fn during<T>(&mut self, name: &str, operation: impl Future<Output = Result<T>>) -> Result<()> {
        let is_over = Cell::new(false);
        let loads = self.apps.iter_mut().map(async |app| {
            let (mut count, mut errors) = (0, Vec::new());
            while !is_over.get() {
                count += 1;
                errors.extend(app.request().await.err().map(|error| format!("{error:#}")));
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            (app.name, count, errors)
        });
        let (results, (outcome, ())) = tokio::join!(join_all(loads), async { (operation.await, is_over.set(true)) });
        let total: u32 = results.iter().map(|(_, count, _)| count).sum();
        self.cluster.cx.note(format!("{name}: {total} requests"));
        for (app, count, errors) in results.into_iter().filter(|(.., errors)| !errors.is_empty()) {
            let line = format!(
                "{name}: {} of {count} requests of {app} failed, first: {}",
                errors.len(),
                errors[0]
            );
            self.cluster.cx.note(&line);
            // etcd fails the requests that are in flight while a user changes.
            if !OF_GATEWAY.contains(&app) && !errors.iter().all(|error| error.contains("auth store is old")) {
                self.broken.push(line);
            }
        }
        outcome?;
        try_join_all(self.apps.iter_mut().map(App::works)).await.map(drop)
    }

    async fn roll_back(&mut self) -> Result<()> {
        let cluster = self.cluster;
        self.apps[0].secret(Some("old")).await?;
        back_up(&cluster, "earlier").await?;
        self.apps[0].secret(Some("new")).await?;
        cluster.cx.watch.replaced("demo");
        let order = rollback::order(&cluster, "backup=earlier").await?;
        rollback::phase(&cluster, &order, &["Completed"]).await?;
        cluster.converged(3, secs(180)).await?;
        let cached = self.apps[0].secret(None).await.map_err(|error| error.to_string());
        cluster.cx.note(format!(
            "after the rollback, and before its restart, Vault returns {cached:?}"
        ));
        self.restart(|name| RESTARTED_AFTER_ROLLBACK.contains(&name)).await?;
        ensure!(self.apps[0].secret(None).await? == "old", "Vault has not gone back");
        Ok(())
    }

    async fn rotate_ca(&mut self) -> Result<()> {
        let (cluster, cx) = (self.cluster, self.cluster.cx);
        let secrets = async || try_join_all(ALL.map(async |name| secret(cx, &format!("demo-user-{name}")).await)).await;
        let before = secrets().await?;
        cx.kubectl
            .run_line("annotate etcdcluster demo etcd.etcd.io/renew-ca=today")
            .await?;
        for (step, entry) in [("NewCAPending", "ca.crt"), ("OldCARetiring", "tls.crt")] {
            reason(&cluster, "CARotation", step, 600).await?;
            until_every(
                &format!("a new {entry} for all users"),
                secs(180),
                secs(2),
                async || {
                    let mut pairs = secrets().await?.into_iter().zip(&before);
                    ensure!(pairs.all(|(now, before)| now[entry] != before[entry]), "not yet");
                    Ok(())
                },
            )
            .await?;
            self.restart(|name| !OF_GATEWAY.contains(&name)).await?;
        }
        self.during("the end of a CA rotation", async {
            until_every("the rotation to end", secs(600), secs(2), async || {
                let status = status(&cluster).await?;
                ensure!(
                    condition(&status, "CARotation").is_null() && status["phase"] == "Ready",
                    "{status}"
                );
                Ok(())
            })
            .await?;
            cluster.converged(3, secs(180)).await
        })
        .await
    }
}
