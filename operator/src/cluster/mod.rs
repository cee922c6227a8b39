//! The EtcdCluster controller.

pub(crate) mod apply;
pub(crate) mod build;
pub(crate) mod cache;
pub(crate) mod controller;
pub(crate) mod desired;
pub(crate) mod observe;
pub(crate) mod plan;
pub(crate) mod reconcile;
pub(crate) mod spec;
pub(crate) mod state;
pub(crate) mod status;
pub(crate) mod steady;
pub(crate) mod watch;
