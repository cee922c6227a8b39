//! The users in the scenario `rollback`: a rollback must undo no change to them.

use anyhow::Result;

use crate::cluster::Cluster;
use crate::scenarios::shared::application::{Application, refused};
use crate::scenarios::shared::users::{DENIED, IN_FORCE, etcdctl, has_users, in_force, manifest, user};
use crate::wait::secs;

/// The applications of a user that stays and of one that was removed, with their Secrets of before the rollback.
pub(super) struct Applications<'a> {
    cluster: Cluster<'a>,
    shop: Application<'a>,
    former: Application<'a>,
}

/// Creates the cluster `demo` with 3 members, two declared users, and one that was added with etcdctl.
pub(super) async fn create(cluster: &Cluster<'_>) -> Result<()> {
    cluster.cx.step("kubectl apply demo with two users");
    let declared = [user("shop", "Password"), user("former", "Certificate")];
    cluster.cx.kubectl.apply(&manifest(cluster, 3, &declared)).await?;
    cluster.converged(3, secs(180)).await?;
    in_force(cluster, 2, IN_FORCE).await?;
    etcdctl(cluster, "user add dismissed:secret").await.map(drop)
}

/// Removes a user of each kind, and adds one with etcdctl. The agents would correct only the declared ones.
pub(super) async fn change<'a>(cluster: &Cluster<'a>) -> Result<Applications<'a>> {
    let applications = Applications {
        cluster: *cluster,
        shop: Application::of(cluster, "demo-user-shop").await?,
        former: Application::of(cluster, "demo-user-former").await?,
    };
    applications.former.get("/former/a").await?;
    cluster.cx.step("two users are removed, and one is added");
    let declared = [user("shop", "Password")];
    cluster.cx.kubectl.apply(&manifest(cluster, 3, &declared)).await?;
    in_force(cluster, 1, IN_FORCE).await?;
    etcdctl(cluster, "user delete dismissed").await?;
    etcdctl(cluster, "user add hired:secret").await?;
    Ok(applications)
}

impl Applications<'_> {
    /// Checks that the users are as [`change`] left them. It writes nothing.
    pub(super) async fn are_as_before(&self) -> Result<()> {
        has_users(&self.cluster, &["hired", "shop"]).await?;
        self.shop.get("/shop/a").await?;
        refused(self.shop.get("/former/a").await, DENIED)?;
        refused(self.former.get("/former/a").await, DENIED)
    }
}
