//! The commands, one file each.

pub(crate) mod backup;
pub(crate) mod backups;
pub(crate) mod complete;
pub(crate) mod defrag;
pub(crate) mod doctor;
pub(crate) mod etcdctl;
pub(crate) mod events;
pub(crate) mod export;
pub(crate) mod hibernate;
pub(crate) mod members;
pub(crate) mod promote_leader;
pub(crate) mod recover;
pub(crate) mod replace;
pub(crate) mod report;
pub(crate) mod restart;
pub(crate) mod restore;
pub(crate) mod rollback;
pub(crate) mod snapshot;
pub(crate) mod status;
pub(crate) mod undelete;
pub(crate) mod usage;
pub(crate) mod why;
