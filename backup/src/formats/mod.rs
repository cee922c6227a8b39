//! How stored data is encoded: the segments of the continuous backup, and encryption.

pub(crate) mod age;
pub(crate) mod segment;
