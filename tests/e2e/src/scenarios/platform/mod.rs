//! Muster on Kubernetes: installation, validation, RBAC, networking, monitoring, the plugin and the manual.

pub(crate) mod assigned_user_ids;
pub(crate) mod connection_flood;
pub(crate) mod dashboards;
pub(crate) mod deleted_objects;
pub(crate) mod etcd_start_errors;
pub(crate) mod foreign_objects;
pub(crate) mod gitops;
pub(crate) mod helm;
pub(crate) mod http_port;
pub(crate) mod invalid_input;
pub(crate) mod manual;
pub(crate) mod network_policy;
pub(crate) mod owner_references;
pub(crate) mod plugin;
pub(crate) mod pod_settings;
pub(crate) mod pod_start_errors;
pub(crate) mod rbac;
pub(crate) mod self_check;
pub(crate) mod spec_additions;
pub(crate) mod value_formats;
