//! Values with their text forms and checks, such as IDs, versions, durations and etcd's flags.

pub mod agreement;
pub mod bytes;
pub mod cron;
pub(crate) mod digest;
pub mod duration;
pub(crate) mod event_note;
pub mod flags;
pub mod id;
pub mod password;
pub(crate) mod quantity;
pub mod restore_target;
pub mod revision;
pub mod time;
pub mod version;
