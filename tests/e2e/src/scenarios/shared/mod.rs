//! Helpers that scenarios of several areas use.

pub(crate) mod application;
pub(crate) mod archive;
pub(crate) mod contents;
pub(crate) mod steps;
pub(crate) mod writers;
