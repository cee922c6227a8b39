//! Each cure that a message prints for the chart, followed while a tool keeps applying the last commit.

use anyhow::Result;

use super::release::Release;
use super::{corrections, password_in_force};
use crate::ctx::Ctx;

pub(super) async fn one_crashes(cx: &Ctx) -> Result<()> {
    corrections::repair_one(&Release::self_healing(cx).await?).await
}

pub(super) async fn never_started(cx: &Ctx) -> Result<()> {
    corrections::start_at_last(Release::self_healing(cx).await?).await
}

pub(super) async fn copied_namespace(cx: &Ctx) -> Result<()> {
    corrections::adopt_copy(&Release::self_healing(cx).await?).await
}

pub(super) async fn other_volumes(cx: &Ctx) -> Result<()> {
    corrections::change_volumes(&Release::self_healing(cx).await?).await
}

pub(super) async fn leftover_partition(cx: &Ctx) -> Result<()> {
    password_in_force::resume_rollout(Release::self_healing(cx).await?).await
}
