//! Detects the Kubernetes version and platform, once at startup.
//!
//! OpenShift gives each namespace a UID range, assigns each pod a UID from it, and rejects a pod that sets another one.
//! Other platforms assign no UID, and the etcd image would run as root. No pod template suits both, so the operator
//! detects the platform: users need not configure it, and the same EtcdCluster works on both.

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIGroupList;
use kube::Client;

use crate::k8s::error::error_message;

/// The API group of OpenShift's security context constraints.
const CONSTRAINTS: &str = "security.openshift.io";
/// The timeout of one attempt.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The delay between attempts.
const RETRY_PERIOD: Duration = Duration::from_secs(1);

/// Who chooses the UID and GIDs of a pod.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Users {
    /// The pod's security context sets them.
    #[default]
    OfPod,
    /// The platform assigns them, as OpenShift does.
    OfPlatform,
}

/// What the operator needs to know about the Kubernetes cluster that it runs on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Platform {
    pub(crate) version: String,
    pub(crate) users: Users,
}

impl Platform {
    /// Queries the API server, retrying until it responds. Exiting instead would put the operator into
    /// `CrashLoopBackOff`, with growing restart delays.
    pub(crate) async fn ask(client: &Client) -> Self {
        loop {
            match tokio::time::timeout(TIMEOUT, Self::look(client)).await {
                Ok(Ok(platform)) => return platform,
                Ok(Err(error)) => {
                    tracing::warn!(error = error_message(&error), "cannot query the API server; retrying")
                }
                Err(_) => tracing::warn!("timed out querying the API server; retrying"),
            }
            tokio::time::sleep(RETRY_PERIOD).await;
        }
    }

    async fn look(client: &Client) -> kube::Result<Self> {
        let version = client.apiserver_version().await?.git_version;
        let users = users(&client.list_api_groups().await?);
        Ok(Self { version, users })
    }
}

fn users(served: &APIGroupList) -> Users {
    if served.groups.iter().any(|group| group.name == CONSTRAINTS) {
        Users::OfPlatform
    } else {
        Users::OfPod
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIGroup;

    use super::*;

    fn serving(names: &[&str]) -> APIGroupList {
        let group = |name: &&str| APIGroup {
            name: name.to_string(),
            ..APIGroup::default()
        };
        APIGroupList {
            groups: names.iter().map(group).collect(),
        }
    }

    #[test]
    fn only_a_platform_with_security_context_constraints_chooses_the_users_of_pods() {
        assert_eq!(users(&serving(&["apps", "etcd.etcd.io"])), Users::OfPod);
        // This OpenShift group is unrelated to UIDs, and is installed on other platforms too.
        assert_eq!(users(&serving(&["route.openshift.io"])), Users::OfPod);
        assert_eq!(users(&serving(&["apps", "security.openshift.io"])), Users::OfPlatform);
    }
}
