//! The agent's part of a rollback. ARCHITECTURE.md follows one through all programs.

pub(super) mod act;
pub(super) mod observe;
