//! Clusters that Muster takes over: from another StatefulSet, or from a plain manifest.

pub(crate) mod adoption;
pub(crate) mod authentication;
pub(crate) mod join_and_retire;
pub(crate) mod old_cluster_safety;
