//! One module for each command. `archive` is the [archiver](crate::archiver).

pub(crate) mod fetch;
pub(crate) mod install;
pub(crate) mod list;
pub(crate) mod probe;
pub(crate) mod resolve;
pub(crate) mod restore;
pub(crate) mod save;
