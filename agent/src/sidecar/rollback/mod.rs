//! The agent's part of a rollback. docs/design/rollback.md follows one through all programs.

pub(super) mod act;
pub(super) mod observe;
