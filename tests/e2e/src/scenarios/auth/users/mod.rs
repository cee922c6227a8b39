//! Declared users: their Secrets, their permissions in etcd, and their removal.

mod certificates;

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::application::{Application, refused};
use crate::scenarios::shared::steps;
use crate::scenarios::shared::users::{DENIED, IN_FORCE, auth_settled, etcdctl, has_users, in_force, manifest, user};
use crate::wait::{secs, until, until_every};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "users",
        "users of both kinds over gRPC and JSON: isolation, drift, edited Secrets, removal and a restore, without a restart",
        users
    )
    .within(600),
    scenario!(Main, "users-apart", "a read with an empty range end gets no key of another user", apart).per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "users-limit",
        "the time until 500 users are in force, and until one more change is",
        limit
    )
    .within(900),
    scenario!(
        Hard,
        "users-rotation",
        "a user's certificate is renewed, and its Secret of the step before works at each step of a CA rotation",
        certificates::rotation
    )
    .within(900)
    .per_commit(&[Variant::Default]),
    // The scenario cert-manager deletes the Certificate CRD.
    scenario!(
        Hard,
        "users-cert-manager",
        "users with certificates from cert-manager: reissued, and removed with their Certificates",
        certificates::cert_manager
    )
    .alone()
    .needs(&[Tool::CertManager]),
];

const WRONG_PASSWORD: &str = "invalid user ID or password";
/// A name that is easily mangled.
const ODD: &str = "Zoë, \"null\"";

async fn gone(cx: &Ctx, object: &str) -> Result<()> {
    until(&format!("{object} to be deleted"), secs(60), async || {
        ensure!(cx.kubectl.get(object).await?.is_none(), "it is there");
        Ok(())
    })
    .await
}

async fn apart(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let declared = [user("a", "Certificate"), user("b", "Certificate")];
    cx.kubectl.apply(&manifest(&cluster, 1, &declared)).await?;
    cluster.converged(1, secs(120)).await?;
    in_force(&cluster, 2, IN_FORCE).await?;
    Application::of(&cluster, "demo-user-b").await?.put("/b/theirs").await?;
    let reader = Application::of(&cluster, "demo-user-a").await?;
    reader.put("/a/own").await?;
    let read = reader.get_with_empty_end("/a/own").await?;
    ensure!(read.contains("/a/own") && !read.contains("/b/theirs"), "{read:?}");
    Ok(())
}

async fn users(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut odd = user(ODD, "Certificate");
    odd["secret"] = json!({ "name": "odd" });
    odd["permissions"] = json!([{ "key": "true", "access": "ReadWrite" }, { "prefix": "/shop/", "access": "Read" }]);
    let declared = [user("shop", "Password"), user("123", "Password"), odd];
    cx.step("kubectl apply demo with three users");
    cx.kubectl.apply(&manifest(&cluster, 1, &declared)).await?;
    cluster.converged(1, secs(120)).await?;
    in_force(&cluster, 3, IN_FORCE).await?;
    let pod = cluster.pod(0).await?;

    let (shop, odd) = (
        Application::of(&cluster, "demo-user-shop").await?,
        Application::of(&cluster, "odd").await?,
    );
    shop.put("/shop/grpc").await?;
    shop.put_as_json("/shop/json").await?;
    refused(shop.get("/123/a").await, DENIED)?;
    refused(shop.put_as_json("/123/a").await, DENIED)?;
    odd.put("true").await?;
    odd.get("/shop/json").await?;
    refused(odd.put("true1").await, DENIED)?;
    refused(odd.put("/shop/json").await, DENIED)?;
    shop.is_no_member().await?;
    odd.is_no_member().await?;
    etcdctl(&cluster, "user add theirs:secret").await?;
    steps::back_up(&cluster, "once").await?;
    futures::try_join!(changes(&cluster, &declared), restore(cx))?;
    let now = cluster.pod(0).await?;
    ensure!(
        (&now.uid, &now.restarts) == (&pod.uid, &pod.restarts),
        "{pod:?} became {now:?}"
    );
    Ok(())
}

/// Changes made behind Muster's back, scaling, and the removal of one user and then of all.
async fn changes(cluster: &Cluster<'_>, declared: &[Value]) -> Result<()> {
    let cx = cluster.cx;
    let (shop, other, odd) = (
        Application::of(cluster, "demo-user-shop").await?,
        Application::of(cluster, "demo-user-123").await?,
        Application::of(cluster, "odd").await?,
    );
    cx.step("a user gets the role root; one Secret gets a password, and another is deleted");
    etcdctl(cluster, "user grant-role shop root").await?;
    let patch = r#"{"stringData":{"password":"chosen"}}"#;
    cx.kubectl
        .run(&["patch", "secret", "demo-user-shop", "-p", patch])
        .await?;
    cx.kubectl.run_line("delete secret demo-user-123").await?;
    // Scaling makes the operator read the Secrets at once. users-rotation waits until it does so by itself.
    cluster.scale(2, By::Scale).await?;
    until_every("the changes to be in force", secs(IN_FORCE), secs(1), async || {
        let now = Application::of(cluster, "demo-user-shop").await?;
        ensure!(now.text("password")? == "chosen", "the password was overwritten");
        ensure!(
            now.text("endpoints")?.split(',').count() == 2,
            "{}",
            now.text("endpoints")?
        );
        now.put("/shop/a").await?;
        refused(now.put("/123/a").await, DENIED)?;
        Application::of(cluster, "demo-user-123").await?.put("/123/a").await
    })
    .await?;
    refused(shop.put("/shop/a").await, WRONG_PASSWORD)?;
    refused(other.put("/123/a").await, WRONG_PASSWORD)?;

    cx.step("kubectl apply without one user, and then without spec.users");
    cx.kubectl.apply(&manifest(cluster, 2, &declared[..2])).await?;
    in_force(cluster, 2, IN_FORCE).await?;
    // The status is that of the leader, and another member may apply the removal a moment later.
    until("the user to be locked out", secs(5), async || {
        refused(odd.get("true").await, DENIED)
    })
    .await?;
    gone(cx, "secret/odd").await?;
    cx.kubectl.apply(&manifest(cluster, 2, &[])).await?;
    in_force(cluster, 0, IN_FORCE).await?;
    has_users(cluster, &["theirs"]).await?;
    gone(cx, "secret/demo-user-shop").await
}

/// A cluster from the snapshot has the users of its own spec, and the one that was added with etcdctl.
async fn restore(cx: &Ctx) -> Result<()> {
    let copy = cx.cluster("copy").with_tls();
    let root = cx.kubectl.get("secret/demo-etcd-root").await?.context("no password")?;
    let metadata = json!({ "name": "copy-etcd-root" });
    let root = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": root["data"] });
    cx.kubectl.apply(&root).await?;
    let mut manifest = manifest(&copy, 1, &[user("shop", "Password"), user("y", "Certificate")]);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    cx.kubectl.apply(&manifest).await?;
    copy.converged(1, secs(180)).await?;
    in_force(&copy, 2, IN_FORCE).await?;
    has_users(&copy, &["shop", "theirs", "y"]).await?;
    Application::of(&copy, "copy-user-shop").await?.put("/shop/a").await
}

async fn limit(cx: &Ctx) -> Result<()> {
    const LIMIT: usize = muster_api::crd::users::MAX_USERS;
    let cluster = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3, &[])).await?;
    cluster.converged(3, secs(180)).await?;
    auth_settled(&cluster, true).await?;
    let kinds = ["Password", "Certificate"];
    let mut declared: Vec<_> = (0..LIMIT).map(|n| user(&format!("u{n}"), kinds[n % 2])).collect();
    let start = Instant::now();
    cx.kubectl.apply(&manifest(&cluster, 3, &declared)).await?;
    in_force(&cluster, LIMIT, 480).await?;
    let seconds = start.elapsed().as_secs_f64();
    cx.note(format!("{LIMIT} users, half with passwords, in force: {seconds:.1} s"));

    declared[0]["permissions"][0]["prefix"] = json!("/moved/");
    let start = Instant::now();
    cx.kubectl.apply(&manifest(&cluster, 3, &declared)).await?;
    in_force(&cluster, LIMIT, IN_FORCE).await?;
    cx.note(format!("one more change: {:.1} s", start.elapsed().as_secs_f64()));
    let (first, last) = (
        Application::of(&cluster, "demo-user-u0").await?,
        Application::of(&cluster, &format!("demo-user-u{}", LIMIT - 1)).await?,
    );
    first.put("/moved/a").await?;
    refused(first.put("/u0/a").await, DENIED)?;
    last.put(&format!("/u{}/a", LIMIT - 1)).await?;

    declared.push(user("one-more", "Password"));
    let too_many = manifest(&cluster, 3, &declared);
    let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&too_many)).await?;
    ensure!(said.contains(&format!("at most {LIMIT}")), "{said}");
    Ok(())
}
