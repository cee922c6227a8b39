//! Passwords that another controller provides in a Secret of its own.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::secret;
use crate::scenarios::shared::users::{self, auth_settled, etcdctl, in_force};
use crate::wait::{secs, until_every};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "passwords-provided",
    "root and a user take their passwords from another Secret, which is missing at first, then changes, and is never written",
    provided
)
.within(900), scenario!(Hard, "password-renamed", "root gets the new password of a newly named Secret", renamed).within(600)];

async fn provided(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut shop = users::user("shop", "Password");
    shop["passwordFrom"] = json!({ "name": "vault", "key": "shop" });
    let mut manifest = users::manifest(&demo, 1, &[shop]);
    manifest["spec"]["auth"]["rootPasswordFrom"] = json!({ "name": "vault", "key": "root" });
    cx.kubectl.apply(&manifest).await?;
    demo.says("Degraded", "Secret vault does not exist", secs(120)).await?;

    for round in ["first", "second"] {
        cx.step(format!("the {round} passwords"));
        let passwords = json!({ "root": format!("root-{round}"), "shop": format!("shop-{round}") });
        secret(cx, "vault", &passwords).await?;
        let written = cx.kubectl.get("secret/vault").await?;
        auth_settled(&demo, true).await?;
        in_force(&demo, 1, users::IN_FORCE).await?;
        for user in ["shop", "root"] {
            until_every("the password to be in force", secs(400), secs(3), async || {
                log_in(&demo, user, round).await
            })
            .await?;
        }
        ensure!(
            cx.kubectl.get("secret/vault").await? == written,
            "the source was written"
        );
    }
    ensure!(log_in(&demo, "root", "first").await.is_err(), "the old password works");
    ensure!(
        cx.kubectl.get("secret/demo-etcd-root").await?.is_none(),
        "a password was generated"
    );
    Ok(())
}

async fn renamed(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    for round in ["first", "second"] {
        cx.step(format!("the {round} Secret"));
        secret(cx, round, &json!({ "root": format!("root-{round}") })).await?;
        let mut manifest = demo.manifest(1);
        manifest["spec"]["auth"] = json!({ "enabled": true, "rootPasswordFrom": { "name": round, "key": "root" } });
        cx.kubectl.apply(&manifest).await?;
        auth_settled(&demo, true).await?;
        until_every("the password to be in force", secs(400), secs(3), async || {
            log_in(&demo, "root", round).await
        })
        .await?;
    }
    ensure!(log_in(&demo, "root", "first").await.is_err(), "the old password works");
    Ok(())
}

async fn log_in(cluster: &Cluster<'_>, user: &str, round: &str) -> Result<String> {
    etcdctl(cluster, &format!("--user {user}:{user}-{round} get /shop/a")).await
}
