//! Creating and scaling clusters: members join and leave, also under faults.

pub(crate) mod api_server_outage;
pub(crate) mod create;
pub(crate) mod dns;
pub(crate) mod failed_api_reads;
pub(crate) mod fallback_agent;
pub(crate) mod forced_scale_down;
pub(crate) mod isolated_leader;
pub(crate) mod joining;
pub(crate) mod leaving;
pub(crate) mod no_operator;
pub(crate) mod pod_addresses;
pub(crate) mod pod_restarts;
pub(crate) mod repeated_scaling;
pub(crate) mod scale;
pub(crate) mod scale_under_writes;
pub(crate) mod stress;
pub(crate) mod under_kube_apiserver;
