//! Names, labels, ports and addresses of the objects that make up a cluster.

use std::collections::BTreeMap;
use std::fmt;

use k8s_openapi::api::apps::v1::StatefulSet;

use crate::digest;

/// The API group of everything that Muster defines.
pub const GROUP: &str = "etcd.etcd.io";

/// The operator's field manager.
pub const OPERATOR_MANAGER: &str = "muster-operator";
/// The field manager with which the leader's agent publishes membership.
pub const LEADER_MANAGER: &str = "muster-leader";
/// The field manager with which the leader's agent publishes the state of authentication.
pub const AUTH_MANAGER: &str = "muster-auth";
/// The field manager with which any agent publishes the answer to a replacement order.
pub const REPLACEMENT_MANAGER: &str = "muster-replacement";
/// The field manager with which the leader's agent publishes the state of the declared users.
pub const USERS_REPORT_MANAGER: &str = "muster-auth-users";
/// The field manager with which the operator publishes the last backup.
pub const BACKUP_MANAGER: &str = "muster-backup";
/// The field manager with which the operator publishes the condition `Archiving`.
pub const ARCHIVE_MANAGER: &str = "muster-archive";

/// etcd's client port.
pub const CLIENT_PORT: u16 = 2379;
/// etcd's peer port.
pub const PEER_PORT: u16 = 2380;
/// etcd's plaintext port for metrics and health.
pub const METRICS_PORT: u16 = 2381;
/// The agent's HTTP port.
pub const AGENT_PORT: u16 = 2382;
/// The port of the etcd container's readiness probe, which decides whether Services send it clients.
pub const READINESS_PORT: u16 = 2383;
/// Port on which agents report to each other, over mutual TLS. A cluster without TLS has none.
pub const REPORT_PORT: u16 = 2384;
/// Second port for other members, over TLS, so that a running cluster can be switched; see [`Transport`](crate::protocol::transport).
pub const TRANSIT_PORT: u16 = 2385;

/// The port on which the founder's agent receives the snapshot to bootstrap from, over mutual TLS if the cluster uses
/// TLS. It is closed at all other times.
pub const SNAPSHOT_PORT: u16 = 2386;
/// The archiver's plaintext HTTP port, for probes, metrics and the catalog.
pub const ARCHIVER_PORT: u16 = 2387;

/// The label that names an object's cluster. All selectors use only this label, because pods of other applications also
/// have those of `app.kubernetes.io`.
pub const CLUSTER_LABEL: &str = "etcd.etcd.io/cluster";
/// The start of the birth record's annotations with which a member asks whether the others serve. Each ends with its seat.
pub const QUORUM_CHECK_PREFIX: &str = "etcd.etcd.io/quorum-check-";

/// Label of backup and restore Jobs and their pods: the cluster's name. Those pods do not have [`CLUSTER_LABEL`], by
/// which Services and policies select the members.
pub const BACKUP_OF: &str = "etcd.etcd.io/backup-of";
/// Label of the EtcdBackups and Jobs of a schedule: its name.
pub const BACKUP_SCHEDULE: &str = "etcd.etcd.io/backup-schedule";
/// Label of an archiver's Deployment and pod, with the value `true`. Both also have [`BACKUP_OF`] and [`BACKUP_SCHEDULE`].
pub const ARCHIVER_LABEL: &str = "etcd.etcd.io/archiver";
/// Label of the pods that mount a store's PVC: a digest of its name, which may be too long for a label.
pub const STORE_CLAIM: &str = "etcd.etcd.io/store-claim";
/// Label of an EtcdBackup that a user created from a schedule's template. It has [`BACKUP_SCHEDULE`] only so that the
/// schedule's selector finds it: the schedule neither reports nor prunes it. On a schedule, it marks one that the plugin
/// creates for a moment, to get the pod template for a store.
pub const BACKUP_MANUAL: &str = "etcd.etcd.io/backup-manual";
/// Label of finished EtcdBackups and their Jobs: the phase. The operator no longer watches them.
pub const BACKUP_ENDED: &str = "etcd.etcd.io/backup-ended";
/// Annotation of an EtcdBackup that has finished: a copy of its status, as JSON.
pub const BACKUP_RESULT: &str = "etcd.etcd.io/backup-result";
/// Annotation of a schedule's Jobs: the spec of the EtcdBackup to create for each.
pub const BACKUP_SPEC: &str = "etcd.etcd.io/backup-spec";
/// Annotation of a backup's Job: the failed attempts whose pods a sidecar kept running, so that the Job did not count them.
pub const BACKUP_ATTEMPTS: &str = "etcd.etcd.io/backup-attempts";

/// Folder of a seat's volume in its pod.
pub const DATA_DIR: &str = "/var/lib/etcd";
/// Folder of the agent's program and socket in a pod.
pub const RUN_DIR: &str = "/run/muster";
/// The launcher's path in the etcd container. The agents of format versions 1 and 2 install it under this name, so
/// another name would make the pod template incompatible with them.
pub const LAUNCHER: &str = "/run/muster/muster-agent";

/// Folder of a pod's certificates; each Secret has a folder of its own in it, called as in [`Certificate::folder`].
pub const TLS_DIR: &str = "/etc/muster/tls";
/// The file in [`TLS_DIR`] with the password of etcd's user root, if the cluster has one.
pub const ROOT_PASSWORD: &str = "root/password";
/// The file in [`TLS_DIR`] with the key that signs login tokens, if the pod has one.
pub const TOKEN_KEY: &str = "token/key";
/// Name of the volume with the certificates.
pub const TLS_VOLUME: &str = "muster-tls";
/// The volume with root's password, in a pod whose agent logs in with it.
pub const PASSWORD_VOLUME: &str = "muster-password";
/// The variable with the path of that password's file, in each container that logs in.
pub const PASSWORD_VARIABLE: &str = "MUSTER_PASSWORD_FILE";

/// Names of the volumes that Muster adds to pods.
pub const OWN_VOLUMES: [&str; 5] = [CLAIM_TEMPLATE, "run", TLS_VOLUME, PASSWORD_VOLUME, "token"];

/// A certificate of a cluster with TLS, named after its holder. All seats share each certificate, so adding a seat
/// needs no signer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Certificate {
    /// etcd, to its clients.
    Server,
    /// etcd, to members that connect to it; and agents, to other agents.
    Peer,
    /// Agents, to etcd; and etcd, to members that it connects to. It has no DNS names, because etcd would resolve each
    /// of them for every connection.
    Agent,
    /// The users' clients, to etcd.
    Client,
}

impl Certificate {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Server, Self::Peer, Self::Agent, Self::Client];
    /// Those that are mounted into the cluster's pods.
    pub const MOUNTED: [Self; 3] = [Self::Server, Self::Peer, Self::Agent];

    /// The folder in [`TLS_DIR`], with `tls.crt`, `tls.key`, and `ca.crt`.
    #[must_use]
    pub fn folder(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Peer => "peer",
            Self::Agent => "agent",
            Self::Client => "client",
        }
    }
}

/// The name of the PVC template for a seat's data.
pub const CLAIM_TEMPLATE: &str = "data";

/// Annotation of a PVC: the ID of the etcd cluster that used it last.
pub const CLAIM_CLUSTER: &str = "etcd.etcd.io/cluster-id";

/// Annotation of a PVC: a size that its volume is known to have.
pub const CLAIM_SIZE: &str = "etcd.etcd.io/volume-size";

/// Annotation of a PVC: the last pod that was scheduled with it, as `REVISION@NODE`.
pub const CLAIM_POD: &str = "etcd.etcd.io/last-pod";

/// Annotation of a hibernated EtcdCluster: its previous size, to which it is woken.
pub const SIZE_BEFORE: &str = "etcd.etcd.io/size-before";

/// Annotation of an EtcdCluster: requests a CA rotation. Each new value, for example the date, starts one rotation.
pub const RENEW_AUTHORITY: &str = "etcd.etcd.io/renew-ca";

/// Annotation of an EtcdCluster: the etcd version to which it may be upgraded without a prior backup.
pub const UPGRADE_WITHOUT_BACKUP: &str = "etcd.etcd.io/upgrade-without-backup";

/// Annotation of an EtcdCluster: the key of the newest snapshot, in place of which `spec.bootstrap.restore` may be restored again.
pub const RESTORE_INSTEAD_OF: &str = "etcd.etcd.io/restore-instead-of";

/// Annotation of an EtcdCluster: `true` if it may start empty without a check of its schedules' stores for an earlier cluster's data.
pub const START_EMPTY: &str = "etcd.etcd.io/start-empty";

/// The longest cluster name whose pods and labels are valid: the label
/// `controller-revision-hash` is the name plus eleven characters, of 63.
pub const MAX_NAME_LENGTH: usize = 52;

/// Names the objects that belong to one cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Names {
    cluster: String,
    /// Whether the peer Service is `NAME-headless`, as in the etcd chart, instead of `NAME-peer`.
    headless: bool,
}

impl Names {
    /// Names for the cluster called `cluster`, with the default peer Service.
    pub fn new(cluster: impl Into<String>) -> Self {
        Self {
            cluster: cluster.into(),
            headless: false,
        }
    }

    /// These names, with the peer Service `NAME-headless`.
    #[must_use]
    pub fn headless(self) -> Self {
        Self { headless: true, ..self }
    }

    /// These names, with the peer Service that a StatefulSet, a birth record or a pod names. Any name but `NAME-headless`
    /// gives the default, so none of them can make Muster write or trust an arbitrary Service.
    #[must_use]
    pub fn with_peer_service(self, service: Option<&str>) -> Self {
        let headless = service == Some(&self.clone().headless().peer_service());
        Self { headless, ..self }
    }

    /// These names, with the peer Service of the cluster's StatefulSet.
    #[must_use]
    pub fn as_in(self, set: &StatefulSet) -> Self {
        self.with_peer_service(set.spec.as_ref().and_then(|spec| spec.service_name.as_deref()))
    }

    /// The cluster's own name.
    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The StatefulSet.
    pub fn stateful_set(&self) -> &str {
        &self.cluster
    }

    /// The Service that clients use.
    pub fn client_service(&self) -> &str {
        &self.cluster
    }

    /// The PodDisruptionBudget.
    pub fn disruption_budget(&self) -> &str {
        &self.cluster
    }

    /// The NetworkPolicy. The suffix avoids a clash with a user's own policy for the same pods.
    pub fn network_policy(&self) -> String {
        format!("{}-members", self.cluster)
    }

    /// The headless Service that gives each pod its name. It is part of the peer URLs, and so of the data.
    pub fn peer_service(&self) -> String {
        format!("{}-{}", self.cluster, if self.headless { "headless" } else { "peer" })
    }

    /// The peer Service, unless it is the default. The birth record and the agents' environment name only that.
    pub fn other_peer_service(&self) -> Option<String> {
        self.headless.then(|| self.peer_service())
    }

    /// The ConfigMap that holds the birth record.
    pub fn birth_record(&self) -> String {
        format!("{}-birth", self.cluster)
    }

    /// The agents' ServiceAccount, Role and RoleBinding.
    pub fn agent_account(&self) -> String {
        format!("{}-agent", self.cluster)
    }

    /// The common name in the certificates of members and agents, by which members authenticate each other. It is
    /// unique to this cluster, and fits the limit of 64 characters.
    pub fn member_common_name(&self, namespace: &str) -> String {
        let place = format!("{namespace}/{}", self.cluster);
        format!("muster-member-{}", digest(place.as_bytes()))
    }

    /// The DNS name of the client Service, which is in every server certificate.
    pub fn server_name(&self, namespace: &str) -> String {
        format!("{}.{namespace}.svc", self.client_service())
    }

    /// The Secret with the cluster's CA. No pod mounts it.
    pub fn authority(&self) -> String {
        format!("{}-ca", self.cluster)
    }

    /// The Secret with a certificate.
    pub fn certificate(&self, certificate: Certificate) -> String {
        format!("{}-{}-tls", self.cluster, certificate.folder())
    }

    /// All Secrets that Muster writes.
    pub fn secrets(&self) -> Vec<String> {
        let certificates = Certificate::ALL.map(|certificate| self.certificate(certificate));
        [self.authority()].into_iter().chain(certificates).collect()
    }

    /// The Secret with the password of etcd's user root.
    pub fn root_password(&self) -> String {
        format!("{}-etcd-root", self.cluster)
    }

    /// The Secret with the key that signs etcd's login tokens.
    pub fn token_key(&self) -> String {
        format!("{}-etcd-token-key", self.cluster)
    }

    /// The Secret in which cert-manager puts a certificate, and its Certificate.
    pub fn issued(&self, certificate: Certificate) -> String {
        format!("{}-{}-issued", self.cluster, certificate.folder())
    }

    /// The Job that sends the founder the snapshot to bootstrap from.
    pub fn restore_job(&self) -> String {
        format!("{}-restore", self.cluster)
    }

    /// The Job that lists the cluster's own snapshots for the restore Job, if they are in another store.
    pub fn compare_job(&self) -> String {
        format!("{}-compare", self.cluster)
    }

    /// The Job that lists the cluster's own snapshots before it starts empty.
    pub fn list_job(&self) -> String {
        format!("{}-list", self.cluster)
    }

    /// The pod of a seat, which is also the name of its etcd member.
    pub fn pod(&self, seat: u32) -> String {
        format!("{}-{seat}", self.cluster)
    }

    /// The PVC of a seat.
    pub fn claim(&self, seat: u32) -> String {
        format!("{CLAIM_TEMPLATE}-{}-{seat}", self.cluster)
    }

    /// The field manager with which a seat's agent publishes its own status.
    pub fn agent_manager(&self, seat: u32) -> String {
        agent_manager(&self.pod(seat))
    }

    /// The host name under which peers reach a seat.
    pub fn peer_host(&self, seat: u32, namespace: &str, domain: &str) -> String {
        format!("{}.{}.{namespace}.svc.{domain}", self.pod(seat), self.peer_service())
    }

    /// The seat of a pod of this cluster: the number in `{cluster}-{number}`, written as Kubernetes writes ordinals.
    pub fn seat_of_pod(&self, pod: &str) -> Option<u32> {
        let digits = pod.strip_prefix(&self.cluster)?.strip_prefix('-')?;
        let seat: u32 = digits.parse().ok()?;
        (seat.to_string() == digits).then_some(seat)
    }

    /// The seat of a PVC of this cluster.
    pub fn seat_of_claim(&self, claim: &str) -> Option<u32> {
        self.seat_of_pod(claim.strip_prefix(CLAIM_TEMPLATE)?.strip_prefix('-')?)
    }

    /// The seat that a peer URL belongs to. Only the first two labels of the
    /// host count: scheme, namespace suffix and port may change during a
    /// cluster's life.
    pub fn seat_of_peer_url(&self, url: &str) -> Option<u32> {
        let (_, rest) = url.split_once("://")?;
        let host = rest.split(['/', ':']).next()?;
        let mut labels = host.split('.');
        let seat = self.seat_of_pod(labels.next()?)?;
        (labels.next()? == self.peer_service()).then_some(seat)
    }

    /// The label that selects everything of this cluster. It never changes.
    pub fn selector(&self) -> BTreeMap<String, String> {
        BTreeMap::from([(CLUSTER_LABEL.to_owned(), self.cluster.clone())])
    }

    /// [`Self::selector`] as a label selector's text.
    pub fn selector_text(&self) -> String {
        selector_text(&self.selector())
    }

    /// The labels of every object of this cluster. Those of `app.kubernetes.io` are only informational. `instance` is
    /// left out, because Argo CD may delete objects by it, and charts select the pods of a release by it.
    pub fn labels(&self) -> BTreeMap<String, String> {
        let mut labels = self.selector();
        labels.insert("app.kubernetes.io/name".to_owned(), "etcd".to_owned());
        labels.insert("app.kubernetes.io/managed-by".to_owned(), "muster".to_owned());
        labels
    }

    /// The labels of this cluster's pods.
    pub fn pod_labels(&self) -> BTreeMap<String, String> {
        let mut labels = self.labels();
        labels.insert("app.kubernetes.io/component".to_owned(), "member".to_owned());
        labels
    }
}

impl fmt::Display for Names {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cluster)
    }
}

/// The DNS domain of the Kubernetes cluster, by the resolver configuration of a pod in `namespace`: the rest of the entry
/// `{namespace}.svc.` in its search list.
pub fn search_domain<'a>(resolv_conf: &'a str, namespace: &str) -> Option<&'a str> {
    let prefix = format!("{namespace}.svc.");
    resolv_conf
        .lines()
        .filter_map(|line| line.trim().strip_prefix("search"))
        .flat_map(str::split_whitespace)
        .find_map(|entry| entry.strip_prefix(prefix.as_str()))
        .map(|domain| domain.trim_end_matches('.'))
}

/// The label selector that matches these labels, as text.
pub fn selector_text(labels: &BTreeMap<String, String>) -> String {
    let pairs: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    pairs.join(",")
}

/// The field manager with which the agent in `pod` publishes its own status.
pub fn agent_manager(pod: &str) -> String {
    format!("muster-agent-{pod}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::transport::PeerListener;

    #[test]
    fn a_pod_name_names_its_seat() {
        let names = Names::new("db-1");
        assert_eq!(names.seat_of_pod("db-1-0"), Some(0));
        assert_eq!(names.seat_of_pod("db-1-12"), Some(12));
        for other in [
            "db-1", "db-1-", "db-1-01", "db-1-+1", "db-1-x", "db-0", "xdb-1-0", "db-1-0-0",
        ] {
            assert_eq!(names.seat_of_pod(other), None, "{other}");
        }
    }

    #[test]
    fn a_pvc_name_names_its_seat() {
        let names = Names::new("db");
        assert_eq!(names.claim(4), "data-db-4");
        assert_eq!(names.seat_of_claim("data-db-4"), Some(4));
        assert_eq!(names.seat_of_claim("data-db-peer-4"), None);
        assert_eq!(names.seat_of_claim("db-4"), None);
    }

    #[test]
    fn a_peer_url_names_its_seat_by_its_first_two_labels() {
        let names = Names::new("db");
        let url = names.peer_url(PeerListener::Plain, 2, "prod", "cluster.local");
        assert_eq!(url, "http://db-2.db-peer.prod.svc.cluster.local:2380");
        assert_eq!(names.seat_of_peer_url(&url), Some(2));
        assert_eq!(
            names.seat_of_peer_url("https://db-2.db-peer.prod.svc.other.domain:2380"),
            Some(2)
        );
        assert_eq!(names.seat_of_peer_url("http://db-2.db-peer:2380"), Some(2));
    }

    #[test]
    fn only_the_recorded_peer_service_has_seats() {
        let names = Names::new("db").with_peer_service(Some("db-headless"));
        assert_eq!(names.seat_of_peer_url("http://db-2.db-headless:2380"), Some(2));
        assert_eq!(names.seat_of_peer_url("http://db-2.db-peer:2380"), None);
        for other in [None, Some("db-peer"), Some("other-headless"), Some("")] {
            assert_eq!(names.clone().with_peer_service(other), Names::new("db"), "{other:?}");
        }
    }

    #[test]
    fn a_foreign_peer_url_has_no_seat() {
        let names = Names::new("db");
        for url in [
            "http://db-2.other-peer.prod.svc.cluster.local:2380",
            "http://other-2.db-peer.prod.svc.cluster.local:2380",
            "http://10.0.0.1:2380",
            "http://db-2:2380",
            "db-2.db-peer",
            "",
        ] {
            assert_eq!(names.seat_of_peer_url(url), None, "{url}");
        }
    }

    #[test]
    fn the_selector_is_part_of_every_set_of_labels() {
        let names = Names::new("db");
        assert_eq!(names.selector_text(), "etcd.etcd.io/cluster=db");
        for labels in [names.labels(), names.pod_labels()] {
            assert!(names.selector().iter().all(|(k, v)| labels.get(k) == Some(v)));
        }
    }

    #[test]
    fn the_selector_uses_only_own_labels_and_instance_is_never_set() {
        let names = Names::new("db");
        let own = |label: &String| label.starts_with(&format!("{GROUP}/"));
        assert!(names.selector().keys().all(own));
        for labels in [names.labels(), names.pod_labels()] {
            assert!(!labels.contains_key("app.kubernetes.io/instance"), "{labels:?}");
        }
    }

    #[test]
    fn the_domain_is_read_from_the_search_list() {
        let text = "nameserver 10.96.0.10\nsearch prod.svc.my.domain svc.my.domain my.domain\noptions ndots:5\n";
        assert_eq!(search_domain(text, "prod"), Some("my.domain"));
        assert_eq!(search_domain(text, "other"), None);
    }
}
