//! The reasons for which a spec is rejected. The messages are shown to the user in the status.

use muster_api::crd::healing::HealingError;
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::crd::tls::TlsError;
use muster_api::crd::window::WindowError;
use muster_api::protocol::names::MAX_NAME_LENGTH;
use muster_api::protocol::transport::Transport;
use muster_api::protocol::workload::VERSION;
use muster_api::values::flags::FlagError;
use muster_api::values::flags::allowed::OptionError;
use muster_api::values::version::{Version, VersionError};

/// Why a spec is invalid, or cannot be applied to the existing data.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Invalid {
    /// The name would give invalid pod or Service names.
    #[error(
        "name {0:?} is invalid: use at most {MAX_NAME_LENGTH} lowercase letters, digits and hyphens, starting with a \
         letter and ending with a letter or digit"
    )]
    Name(String),
    #[error("size {0} is not between 0 and {MAX_SIZE}")]
    Size(i32),
    /// The version is malformed or unsupported, or cannot follow that of the pod template.
    #[error(transparent)]
    Version(#[from] VersionError),
    /// The version cannot follow the one that wrote the data.
    #[error(
        "the field spec.version is incompatible with the cluster's data, written by etcd {written}: {error}. Set \
         spec.version to {written} or to a supported upgrade from it"
    )]
    Data {
        /// The version that wrote the data.
        written: Version,
        error: VersionError,
    },
    /// The version waits until the logs of the listed pods have no etcd 3.5 entries.
    #[error(
        "etcd {0} waits, because {1} may still have etcd 3.5 log entries, on which 3.7.0 to 3.7.3 crash. With all members running 3.6, agents \
         of this release clear them within minutes, and the upgrade then starts. If the cluster is not running, set \
         spec.version to a 3.6 release, such as 3.6.16, first"
    )]
    OldLogs(Version, String),
    /// A minor upgrade waits for its backup. Holds the target version and the condition that it waits for.
    #[error("the change to etcd {0} starts when {1}")]
    AwaitsBackup(Version, String),
    /// The version in the birth record cannot be parsed, and there is no StatefulSet to take it from.
    #[error(
        "ConfigMap {name} has an invalid value {text:?} for the key version: set it to the etcd version that wrote \
         the cluster's data"
    )]
    Recorded {
        /// The name of the birth record.
        name: String,
        text: String,
    },
    /// The etcd version of an ownerless StatefulSet is unknown, so the operator cannot take it over.
    #[error(
        "cannot take over StatefulSet {0} because its etcd version is unknown: run kubectl annotate statefulset {0} \
         {VERSION}=VERSION"
    )]
    UnknownVersion(String),
    /// An entry of `spec.etcdOptions` is invalid.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// etcd would not start with an entry of `spec.etcdOptions`.
    #[error(transparent)]
    Flag(#[from] FlagError),
    /// No pod can run with a quantity. Holds the message.
    #[error("the field {0}")]
    Quantity(String),
    /// The image's tag names another version than the one that the upgrade rules were checked against.
    #[error(
        "spec.image is etcd {tagged}, but the cluster's version is {version}: set spec.version to {tagged} as well"
    )]
    Image {
        /// The version in the image's tag.
        tagged: Version,
        version: Version,
    },
    /// The defragmentation window is invalid.
    #[error("the field spec.defragmentation.window.{0}")]
    Window(WindowError),
    /// A duration of `spec.healing` is invalid.
    #[error(transparent)]
    Healing(#[from] HealingError),
    /// The target of a restore is invalid. Holds the message.
    #[error("{0}. spec.bootstrap cannot change, so delete this EtcdCluster and create it again")]
    Until(String),
    /// Both `image` and `repository` are set.
    #[error("set image or repository, not both: image is a complete reference")]
    TwoImages,
    /// Both `storage.quota` and its flag are set.
    #[error("set spec.storage.quota or --quota-backend-bytes in spec.etcdOptions, not both: remove the flag")]
    TwoQuotas,
    /// `repository` has a tag, a digest or a scheme.
    #[error(
        "the field spec.repository is {0:?}, but takes no tag, digest or scheme: write, for example, \
         registry.example.com/etcd, or set spec.image to a complete reference"
    )]
    Repository(String),
    /// Ephemeral storage is combined with PVC settings.
    #[error("ephemeral storage has no PVC: remove storage.size and storage.storageClassName")]
    TwoStorages,
    /// A label is reserved for Muster or Kubernetes. Holds the field that sets it, and its key.
    #[error("spec.{0} cannot set the label {1:?}: it is reserved for Muster or Kubernetes")]
    Label(&'static str, String),
    /// `spec.podTemplate` sets a part of the pod that Muster manages.
    #[error("spec.podTemplate: {0}")]
    Owned(String),
    /// A NetworkPolicy peer is invalid. Holds its path under `spec.network`, and the problem.
    #[error("spec.network.{0}: {1}")]
    Source(String, String),
    /// etcd cannot use the HTTP port. Holds the port, and the problem.
    #[error("spec.network.httpPort is {0}, but {1}")]
    HttpPort(i32, String),
    /// The transport does not match an endpoint of the cluster to migrate from. Holds the endpoint, and the remedy.
    #[error("spec.tls is incompatible with {0} in spec.bootstrap.join.endpoints: {1}")]
    MigrationTransport(String, &'static str),
    /// Size 0 during a migration would cost the old members their quorum.
    #[error(
        "size 0 would stop all pods at once, and the old members at spec.bootstrap.join.endpoints need them for \
         quorum: scale to 1, or set spec.bootstrap.join.retire first"
    )]
    HibernationDuringMigration,
    /// The quota is lowered during a migration. A seat that exceeds it would stop all writes in the old cluster.
    #[error(
        "the spec lowers the space quota (spec.storage.quota or --quota-backend-bytes) during a migration, which could make the old cluster refuse all writes: keep the value until the old members have left"
    )]
    QuotaLowered,
    /// The birth record shows a migration that the spec omits or gives other endpoints for. The seats would remain
    /// members of the other cluster unnoticed.
    #[error(
        "ConfigMap {0} records a migration from an external etcd cluster: restore the previous spec.bootstrap.join. \
         To leave that cluster, see \"Roll back a migration\" in docs/guides/migration.md"
    )]
    Joined(String),
    /// A value of `spec.tls` is invalid.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The spec asks for two steps of a TLS switch at once, or turns TLS off while there is no pod template to switch from.
    /// Holds the present transport.
    #[error("{}", skipped_step(*.0))]
    Transport(Transport),
    /// The spec omits `tls`, and the transport of the existing members is unknown.
    #[error(
        "existing volumes hold cluster data, but no StatefulSet or birth record shows whether the members use TLS, and \
         the wrong setting would disconnect them: set spec.tls to {{mode: Auto}} if they do, otherwise to \
         {{mode: Disabled}}"
    )]
    UnknownTransport,
    /// etcd would ask its clients for neither a certificate nor a password.
    #[error(
        "spec.tls.clientCertificates: Ignored requires authentication: set spec.auth.enabled to true, or remove clientCertificates"
    )]
    Auth,
    /// The EtcdCluster has no name, namespace or UID yet.
    #[error("the EtcdCluster has no name, namespace or UID yet")]
    Unstored,
}

fn skipped_step(from: Transport) -> &'static str {
    match from {
        Transport::Plain => {
            "members and clients use plain text: set spec.tls.plaintextClients to Accepted first, and remove it when all clients use TLS"
        }
        Transport::Both => {
            "members may still use TLS: set spec.tls.plaintextClients to Accepted first, and mode to Disabled \
                 once the cluster is running"
        }
        Transport::Tls => {
            "members and clients use TLS: set spec.tls.plaintextClients to Accepted first, and mode to Disabled when all clients use plain text"
        }
    }
}
