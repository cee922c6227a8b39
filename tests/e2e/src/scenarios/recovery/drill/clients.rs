//! The clients of a drill's cluster: they write, log in, and compare what they read with the ledger.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, GetOptions};
use serde_json::Value;

use super::ledger::Ledger;
use crate::cluster::Cluster;
use crate::scenarios::shared::application::Application;
use crate::wait::{secs, until_every};

const PREFIX: &str = "drill/";
/// The user that logs in with a password. It may read below `/shop/`.
pub(super) const PASSWORD_USER: &str = "shop";
/// The user that has only a certificate. It may read below `/jobs/`.
pub(super) const CERTIFICATE_USER: &str = "jobs";
/// The time between two checks. Several drills share the machine.
pub(super) const POLL: Duration = Duration::from_millis(500);

/// What the clients have written and seen.
pub(super) struct Clients<'a> {
    cluster: Cluster<'a>,
    pub(super) ledger: Ledger,
    /// The ID of the etcd cluster at the last check.
    pub(super) id: String,
    /// The password and the token of each login.
    logins: Vec<(String, String)>,
    writes: usize,
    checks: usize,
}

impl<'a> Clients<'a> {
    pub(super) fn new(cluster: Cluster<'a>) -> Self {
        Self {
            cluster,
            ledger: Ledger::default(),
            id: String::new(),
            logins: Vec::new(),
            writes: 0,
            checks: 0,
        }
    }

    pub(super) fn summary(&self) -> String {
        format!(
            "{} writes, Ready {} times with the right data",
            self.writes, self.checks
        )
    }

    /// Compares every member of a `Ready` cluster with the ledger, and checks the users.
    pub(super) async fn check(&mut self, status: &Value) -> Result<()> {
        for seat in 0..3 {
            let read = async |mut client: Client| Ok(client.get(PREFIX, Some(GetOptions::new().with_prefix())).await?);
            let answer = self.ask("a read", seat, read).await?;
            let keys = answer.kvs().iter();
            let keys = keys.map(|pair| String::from_utf8_lossy(pair.key()).into_owned());
            let revision = answer.header().context("no header")?.revision();
            self.ledger.check(status, &keys.collect(), revision)?;
        }
        let id = status["clusterID"].as_str().unwrap_or_default();
        id.clone_into(&mut self.id);
        self.checks += 1;
        self.check_users().await
    }

    /// Waits until both users can read with their present Secrets. The tokens of earlier passwords must then be refused.
    async fn check_users(&mut self) -> Result<()> {
        let (shop, token) = until_every("the users to be in force", secs(240), secs(1), async || {
            self.application(CERTIFICATE_USER).await?.get("/jobs/a").await?;
            let shop = self.application(PASSWORD_USER).await?;
            let token = shop.log_in().await?;
            shop.get_with(&token, "/shop/a").await?;
            Ok((shop, token))
        })
        .await?;
        let password = shop.text("password")?;
        for (login, (_, revoked)) in self.logins.iter().enumerate().filter(|(_, (used, _))| used != password) {
            let said = format!("{:?}", shop.get_with(revoked, "/shop/a").await);
            ensure!(
                said.contains("invalid auth token") || said.contains("revision of auth store is old"),
                "the token of login {login} was revoked, and gives {said}"
            );
        }
        self.logins.push((password.to_owned(), token));
        Ok(())
    }

    async fn application(&self, user: &str) -> Result<Application<'a>> {
        Application::of(&self.cluster, &format!("{}-user-{user}", self.cluster.name())).await
    }

    /// Repeats each key until it is acknowledged, and the ledger gets the revision that created it. Returns the last revision.
    pub(super) async fn put(&mut self, seat: u32, keys: usize) -> Result<i64> {
        let mut last = 0;
        for _ in 0..keys {
            let key = format!("{PREFIX}{}", self.writes);
            let put = async |mut client: Client| {
                client.put(key.as_str(), "", None).await?;
                let read = client.get(key.as_str(), None).await?;
                let pair = read.kvs().first().context("the key is gone")?;
                Ok((pair.create_revision(), pair.mod_revision()))
            };
            let (created, modified) = self.ask("a write", seat, put).await?;
            self.ledger.acknowledged(&self.id, key, created);
            self.writes += 1;
            last = modified;
        }
        Ok(last)
    }

    /// The revision of one member, which needs no quorum.
    pub(super) async fn revision_of(&self, seat: u32) -> Result<i64> {
        let local = Some(GetOptions::new().with_serializable());
        let read = async |mut client: Client| Ok(client.get(PREFIX, local.clone()).await?);
        let answer = self.ask("a local read", seat, read).await?;
        Ok(answer.header().context("no header")?.revision())
    }

    /// Repeats a request until the seat's member answers it.
    async fn ask<T, F>(&self, what: &str, seat: u32, request: impl Fn(Client) -> F + Copy) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let etcd = &self.cluster.cx.world.etcd;
        let once = async || etcd.ask(&self.cluster.address(seat).await?, request).await;
        until_every(what, secs(60), POLL, once).await
    }
}
