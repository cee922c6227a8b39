//! The Jobs that run `muster-backup`: how they are built, and how their results are read.

pub(crate) mod access;
pub(crate) mod build;
mod colocation;
pub(crate) mod observe;
pub(super) mod pods;
pub(crate) mod resources;
pub(crate) mod restore;
pub(crate) mod rollback;
pub(super) mod sidecar;
