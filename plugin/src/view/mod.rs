//! The views of a cluster: values that serialize as JSON and YAML, and their text forms. Nothing here does I/O.

pub(crate) mod cluster;
pub(crate) mod conditions;
pub(crate) mod detail;
pub(crate) mod explain;
#[cfg(test)]
pub(crate) mod golden;
pub(crate) mod messages;
pub(crate) mod notices;
pub(crate) mod rank;
pub(crate) mod seat;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod usage;
mod users;
pub(crate) mod wait;
