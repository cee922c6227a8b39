//! How stored data is encoded: the segments of the continuous backup, and encryption.

pub(crate) mod age;
mod age_native;
pub(crate) mod segment;
