//! The day of a disaster: restores that must give what was asked for, and Muster's own actions that must cost nothing.

pub(super) mod backup_health;
pub(super) mod drill;
pub(super) mod gate;
pub(super) mod harmless;
pub(super) mod migration;
pub(super) mod other_tools;
pub(super) mod restoring;
pub(super) mod steps;
pub(super) mod velero;
