//! Process setup that all programs share: the async runtime, logging and child processes.

pub(crate) mod child;
pub(crate) mod logs;
pub(crate) mod runtime;
