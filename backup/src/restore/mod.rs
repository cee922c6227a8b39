//! The code that `restore` and `fetch` share: reading or rebuilding a snapshot, and delivering it.

mod fallback;
pub(crate) mod own_snapshots;
pub(crate) mod payload;
pub(crate) mod pin;
pub(crate) mod rebuild;
pub(crate) mod source;
pub(crate) mod upload;
