//! The Kubernetes that the operator runs on, asked once at its start. Client required.
//!
//! OpenShift gives each namespace a range of users, assigns one of them to each pod, and refuses a pod that names
//! another one. Elsewhere nobody assigns a user, and etcd's image would run as root. A pod template fits one of the two,
//! so the operator looks which one it is: people need not know, and one EtcdCluster works on both.

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIGroupList;
use kube::Client;

use crate::k8s::error::error_message;

/// The API group of OpenShift's security context constraints.
const CONSTRAINTS: &str = "security.openshift.io";
/// Timeout of one attempt.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Pause between two attempts.
const RETRY_PERIOD: Duration = Duration::from_secs(1);

/// The one who chooses the user and the groups of a pod.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Users {
    /// The pod names them.
    #[default]
    OfPod,
    /// The platform assigns them.
    OfPlatform,
}

/// The facts that the operator needs to know of its Kubernetes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Platform {
    pub(crate) version: String,
    pub(crate) users: Users,
}

impl Platform {
    /// Waits until the API server answers: ending instead would make Kubernetes wait longer and longer before it starts
    /// the operator again.
    pub(crate) async fn ask(client: &Client) -> Self {
        loop {
            match tokio::time::timeout(TIMEOUT, Self::look(client)).await {
                Ok(Ok(platform)) => return platform,
                Ok(Err(error)) => tracing::warn!(error = error_message(&error), "the API server does not answer yet"),
                Err(_) => tracing::warn!("the API server does not answer in time yet"),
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
    match served.groups.iter().any(|group| group.name == CONSTRAINTS) {
        true => Users::OfPlatform,
        false => Users::OfPod,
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
        // An OpenShift group that has nothing to do with pods' users, as others install it, too.
        assert_eq!(users(&serving(&["route.openshift.io"])), Users::OfPod);
        assert_eq!(users(&serving(&["apps", "security.openshift.io"])), Users::OfPlatform);
    }
}
