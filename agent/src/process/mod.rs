//! What each of the programs needs as a process: a runtime, a log, and the handling of children.

pub(crate) mod child;
pub(crate) mod logs;
pub(crate) mod runtime;
