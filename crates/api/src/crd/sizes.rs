//! The maximum size of a cluster, and the default size of its volumes.

/// The largest cluster, in members. etcd's own advice is seven members at most.
pub const MAX_SIZE: i32 = 9;

/// The default volume size. Existing clusters rely on it, because it is part of an immutable template.
pub const DEFAULT_VOLUME_SIZE: &str = "8Gi";
