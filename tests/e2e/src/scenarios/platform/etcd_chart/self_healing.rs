//! Each cure that a message prints for the chart, followed while Argo CD heals the last commit.

use anyhow::Result;

use super::release::Release;
use super::under_argocd::ArgoCd;
use super::{corrections, password_in_force};
use crate::ctx::Ctx;

pub(super) async fn one_crashes(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    corrections::repair_one(&Release::under_argocd(cx, &argocd).await?).await
}

pub(super) async fn never_started(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    corrections::start_at_last(Release::under_argocd(cx, &argocd).await?).await
}

pub(super) async fn copied_namespace(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    corrections::adopt_copy(&Release::under_argocd(cx, &argocd).await?).await
}

pub(super) async fn other_volumes(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    corrections::change_volumes(&Release::under_argocd(cx, &argocd).await?).await
}

pub(super) async fn leftover_partition(cx: &Ctx) -> Result<()> {
    let argocd = ArgoCd::new(cx).await?;
    password_in_force::resume_rollout(Release::under_argocd(cx, &argocd).await?).await
}
