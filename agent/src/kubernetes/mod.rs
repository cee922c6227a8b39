//! The agent's access to the API server: the StatefulSet, pods, the birth record, EndpointSlices, the EtcdCluster's status,
//! Events, the declared users and the chart's root password.

mod birth_record;
mod client;
mod clock;
mod cluster;
mod declared_users;
pub(crate) mod events;
#[cfg(test)]
pub(crate) mod mock_api;
mod peers;
mod pods;
mod publish;
mod quorum_check;
mod replacement;
mod root_secret;
pub(crate) mod service_account;
mod stateful_set;
mod watches;
mod workload;

use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::Api;
use kube::api::DynamicObject;

pub(crate) use birth_record::{BirthFailure, BirthStore};
pub(crate) use client::connect;
pub(crate) use clock::ApiClock;
pub(crate) use declared_users::ListError;
pub(crate) use events::writer::EventWriter;
pub(crate) use peers::{PeerAddress, Slices};
pub(crate) use publish::{LeaderView, Publisher};
pub(crate) use quorum_check::QuorumCheck;
pub(crate) use watches::{Unchanged, WatchedRecord};
pub(crate) use workload::WorkloadReader;

use self::pods::SeatPod;
use self::stateful_set::SeatSet;
use crate::pod::config::Config;

/// Clients for the few objects that concern this agent.
#[derive(Clone, Debug)]
pub(crate) struct Kubernetes {
    stateful_sets: Api<SeatSet>,
    pods: Api<SeatPod>,
    config_maps: Api<ConfigMap>,
    secrets: Api<Secret>,
    slices: Api<EndpointSlice>,
    clusters: Api<DynamicObject>,
    config: Config,
    pub(crate) clock: ApiClock,
}

impl Kubernetes {
    /// Clients in the pod's namespace.
    pub(crate) fn new(client: kube::Client, config: &Config) -> Self {
        let namespace = &config.namespace;
        Self {
            stateful_sets: Api::namespaced(client.clone(), namespace),
            pods: Api::namespaced(client.clone(), namespace),
            config_maps: Api::namespaced(client.clone(), namespace),
            secrets: Api::namespaced(client.clone(), namespace),
            slices: Api::namespaced(client.clone(), namespace),
            clusters: cluster::api(client, namespace),
            config: config.clone(),
            clock: ApiClock::default(),
        }
    }
}
