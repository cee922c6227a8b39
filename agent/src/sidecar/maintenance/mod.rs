//! Background maintenance tasks.

pub(crate) mod auth;
pub(crate) mod defrag;
pub(crate) mod downgrade;
pub(crate) mod hash_check;
pub(crate) mod quota_alarm;
pub(crate) mod wal_upgrade;
