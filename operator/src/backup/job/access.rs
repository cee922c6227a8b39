//! How a Job reaches the members of its cluster. Pure.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::LocalObjectReference;
use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::crd::logs::LogFormat;
use muster_api::crd::users::SecretEntry;
use muster_api::protocol::names::{AGENT_PORT, CLIENT_PORT, Names, RESTORE_INSTEAD_OF, SNAPSHOT_PORT};
use muster_api::protocol::rollback::record::Request;
use muster_api::protocol::workload::replicas;

use crate::backup::BackupCause;
use crate::k8s::conditions::UNPLACED;
use crate::k8s::template::{image, password, transport};

/// The container's environment variable that holds the pod's namespace. Arguments never name a namespace, so that a Job
/// or CronJob copied to another one, as Velero does, never reaches the original cluster or its snapshots.
pub(crate) const NAMESPACE_VARIABLE: &str = "POD_NAMESPACE";
/// A reference to [`NAMESPACE_VARIABLE`], which the kubelet expands in arguments.
pub(crate) const OWN_NAMESPACE: &str = "$(POD_NAMESPACE)";

/// The addresses of a cluster's members, and the settings needed to connect to them.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Access {
    pub(crate) names: Names,
    pub(crate) namespace: String,
    /// The number of seats that have pods. Other seats are never looked up in DNS: servers cache NXDOMAIN, and a member
    /// that joined in the meantime would not be found.
    seats: u32,
    /// The pods whose data differs from the majority's.
    differing: Vec<String>,
    /// The UID of the EtcdCluster.
    pub(crate) instance: String,
    /// The data that `spec.bootstrap.restore` names, unless that is the cluster's own newest.
    pub(crate) pin: Option<String>,
    /// The value of the annotation [`RESTORE_INSTEAD_OF`].
    pub(crate) instead_of: Option<String>,
    /// Whether the cluster has bootstrapped.
    pub(crate) is_formed: bool,
    /// Whether a seat has data to recover from, and no restore is requested.
    pub(crate) may_be_recovered: bool,
    /// Whether Kubernetes refuses to create or to schedule the pods.
    pub(crate) is_refused: bool,
    /// Whether the members use TLS.
    pub(crate) tls: bool,
    /// The source of the root password, if the agents log in with it.
    pub(crate) password: Option<SecretEntry>,
    /// The members' etcd image.
    pub(crate) etcd_image: String,
    /// The cluster's image pull Secrets.
    pub(crate) pull_secrets: Vec<LocalObjectReference>,
    /// The cluster's `spec.inheritedMetadata`.
    pub(crate) inherited: InheritedMetadata,
    pub(crate) json_logs: bool,
}

impl Access {
    pub(crate) fn new(cluster: &EtcdCluster, set: &StatefulSet) -> Self {
        let names = Names::new(cluster.name_any()).as_in(set);
        let namespace = cluster.namespace().unwrap_or_default();
        let template = set.spec.as_ref().map(|spec| &spec.template);
        let status = cluster.status.as_ref();
        let reason = status.and_then(|status| status.reason.as_deref());
        let restore = cluster.spec.bootstrap.as_ref().and_then(|it| it.restore.as_ref());
        let has_outage = status.is_some_and(|status| status.seats.iter().any(|seat| seat.outage.is_some()));
        Self {
            seats: replicas(set),
            differing: status.map(|status| status.differing_seats()).unwrap_or_default(),
            instance: cluster.uid().unwrap_or_default(),
            pin: restore.and_then(|it| it.pin(&format!("{namespace}/{names}"))),
            instead_of: cluster.annotations().get(RESTORE_INSTEAD_OF).cloned(),
            is_formed: status.is_some_and(|status| status.cluster_id.is_some() || status.bootstrapped),
            may_be_recovered: restore.is_none() && has_outage,
            is_refused: UNPLACED.iter().any(|unplaced| Some(unplaced.name()) == reason),
            tls: template.is_some_and(|template| transport(template).has_tls()),
            password: template.and_then(password),
            etcd_image: image(set).unwrap_or_default(),
            pull_secrets: cluster.spec.image_pull_secrets.clone(),
            inherited: cluster.spec.inherited_metadata.clone(),
            json_logs: cluster.spec.log_format == Some(LogFormat::Json),
            names,
            namespace,
        }
    }

    /// The comma-separated client URLs of the seats that may provide a snapshot. A seat whose data differs is excluded,
    /// unless it is unclear which members are correct.
    pub(crate) fn endpoints(&self) -> String {
        let is_right = |seat: &u32| self.is_in_doubt() || !self.differing.contains(&self.names.pod(*seat));
        let urls: Vec<String> = (0..self.seats)
            .filter(is_right)
            .map(|seat| self.url(seat, CLIENT_PORT))
            .collect();
        urls.join(",")
    }

    /// Whether the members' data differs and no majority agrees.
    pub(crate) fn is_in_doubt(&self) -> bool {
        !self.differing.is_empty() && 2 * self.differing.len() >= self.seats as usize
    }

    /// The URL at which the founder accepts a snapshot.
    pub(crate) fn snapshot_url(&self) -> String {
        format!("{}/snapshot", self.url(0, SNAPSHOT_PORT))
    }

    /// The URL of the founder's report, which is served without TLS.
    pub(crate) fn status_url(&self) -> String {
        format!("{}/status", self.url(0, AGENT_PORT)).replace("https:", "http:")
    }

    /// The URL at which a seat accepts the snapshot for a rollback.
    pub(crate) fn rollback_url(&self, request: &Request) -> String {
        format!("{}{}", self.url(request.seat, SNAPSHOT_PORT), request.path())
    }

    fn url(&self, seat: u32, port: u16) -> String {
        let scheme = if self.tls { "https" } else { "http" };
        // The Job appends the cluster domain of its own pod. A domain that members report must not redirect a snapshot.
        let (pod, service) = (self.names.pod(seat), self.names.peer_service());
        format!("{scheme}://{pod}.{service}.{OWN_NAMESPACE}.svc:{port}")
    }
}

/// Whether a cluster can be backed up now.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Reachability {
    Open(Box<Access>),
    /// It cannot, until this cause is resolved.
    Closed(BackupCause),
}

impl Reachability {
    /// Decides from the EtcdCluster `name` and its StatefulSet, either of which may be missing.
    pub(crate) fn new(name: &str, cluster: Option<&EtcdCluster>, set: Option<&StatefulSet>) -> Self {
        let closed = |reason, message: String| Self::Closed(BackupCause::new(reason, message));
        let Some(cluster) = cluster else {
            let message =
                format!("EtcdCluster {name} does not exist in this namespace. The backup starts once it does.");
            return closed(Reason::ClusterNotRunning, message);
        };
        if cluster.spec.paused {
            let message = format!("EtcdCluster {name} has spec.paused: true. The backup starts once it is resumed.");
            return closed(Reason::Paused, message);
        }
        let set = set.filter(|set| replicas(*set) > 0);
        // Ephemeral storage keeps its pods at size 0, and needs its backups all the more.
        let is_held = cluster.spec.storage.ephemeral.is_some() && set.is_some();
        if cluster.spec.size == 0 && !is_held {
            let message = format!("EtcdCluster {name} is hibernated. The backup starts once it is scaled up.");
            return closed(Reason::Hibernated, message);
        }
        match set {
            Some(set) => Self::Open(Box::new(Access::new(cluster, set))),
            None => {
                let message = format!("EtcdCluster {name} has no pods yet. The backup starts once it does.");
                closed(Reason::ClusterNotRunning, message)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::tests::{access, cluster};

    #[test]
    fn only_seats_with_pods_are_endpoints() {
        let one = "http://db-0.db-peer.$(POD_NAMESPACE).svc:2379";
        assert_eq!(access(1, false).endpoints(), one);
        let two = "https://db-0.db-peer.$(POD_NAMESPACE).svc:2379,https://db-1.db-peer.$(POD_NAMESPACE).svc:2379";
        assert_eq!(access(2, true).endpoints(), two);
        assert_eq!(
            access(1, true).snapshot_url(),
            "https://db-0.db-peer.$(POD_NAMESPACE).svc:2386/snapshot"
        );
    }

    #[test]
    fn a_cluster_that_cannot_be_backed_up_says_why() {
        let reason = |cluster: Option<&EtcdCluster>, set| match Reachability::new("db", cluster, set) {
            Reachability::Open(_) => "open".to_owned(),
            Reachability::Closed(cause) => cause.reason,
        };
        let (mut db, set) = cluster(3, false);
        assert_eq!(reason(Some(&db), Some(&set)), "open");
        assert_eq!(reason(Some(&db), None), "ClusterNotRunning");
        assert_eq!(reason(None, Some(&set)), "ClusterNotRunning");
        db.spec.size = 0;
        assert_eq!(reason(Some(&db), Some(&set)), "Hibernated");
        db.spec.storage.ephemeral = serde_json::from_str("{}").unwrap();
        assert_eq!(reason(Some(&db), Some(&set)), "open");
        assert_eq!(reason(Some(&db), None), "Hibernated");
        db.spec.paused = true;
        assert_eq!(reason(Some(&db), Some(&set)), "Paused");
    }

    #[test]
    fn a_member_whose_data_differs_gives_no_snapshot_and_without_a_majority_it_is_doubtful() {
        let with = |differing: &[&str]| Access {
            differing: differing.iter().map(ToString::to_string).collect(),
            ..access(3, false)
        };
        let (one, two) = (with(&["db-1"]), with(&["db-0", "db-1"]));
        let seats = |access: &Access| [0, 1, 2].map(|seat| access.endpoints().contains(&format!("//db-{seat}.")));
        assert_eq!((seats(&one), one.is_in_doubt()), ([true, false, true], false));
        assert_eq!((seats(&two), two.is_in_doubt()), ([true; 3], true));
    }
}
