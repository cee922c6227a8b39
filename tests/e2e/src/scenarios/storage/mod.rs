//! Volumes and the data on them: retention, loss, growth, copies, the quota and corruption.

pub(crate) mod copied_volumes;
pub(crate) mod data_protection;
pub(crate) mod deleted_pvc;
pub(crate) mod inconsistent_data;
pub(crate) mod lost_volumes;
pub(crate) mod pvc_retention;
pub(crate) mod quota_and_defragmentation;
pub(crate) mod volume_resize;
