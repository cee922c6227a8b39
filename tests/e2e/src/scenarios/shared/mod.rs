//! Helpers that scenarios of several areas use.

mod advice;
pub(crate) mod application;
pub(crate) mod archive;
pub(crate) mod backups;
pub(crate) mod contents;
pub(crate) mod dns;
pub(crate) mod installation;
pub(crate) mod joint_deletion;
pub(crate) mod long_names;
pub(crate) mod manifests;
pub(crate) mod many_keys;
pub(crate) mod overwrites;
pub(crate) mod plugin;
pub(crate) mod replace;
pub(crate) mod rollback;
pub(crate) mod sick_member;
pub(crate) mod sick_rounds;
pub(crate) mod steady;
pub(crate) mod steps;
pub(crate) mod stranger;
pub(crate) mod tls;
pub(crate) mod users;
pub(crate) mod victim;
pub(crate) mod volumes;
pub(crate) mod writers;
