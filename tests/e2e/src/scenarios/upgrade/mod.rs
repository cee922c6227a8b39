//! Rollouts: of another etcd version, pod template or Muster release.

pub(crate) mod etcd_versions;
pub(crate) mod from_release;
pub(crate) mod minor_upgrades;
pub(crate) mod pod_template;
pub(crate) mod stored_formats;
pub(crate) mod version_skew;
