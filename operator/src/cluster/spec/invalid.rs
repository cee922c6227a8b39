//! Reasons for which a spec cannot be built, in sentences for the person who wrote it.

use std::fmt;

use muster_api::bounds::MAX_SIZE;
use muster_api::names::MAX_NAME_LENGTH;
use muster_api::options::OptionError;
use muster_api::tls::TlsError;
use muster_api::transport::Transport;
use muster_api::version::{Version, VersionError};
use muster_api::window::WindowError;
use muster_api::workload::VERSION;

/// A reason why a spec cannot be built.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Invalid {
    /// The name does not allow for valid pods and Services.
    #[error(
        "the name {0:?} cannot be used: at most {MAX_NAME_LENGTH} lower-case letters, digits and hyphens, beginning with a letter, ending with a letter or digit"
    )]
    Name(String),
    /// The size is out of range.
    #[error("size {0} is not between 0 and {MAX_SIZE}")]
    Size(i32),
    /// The version is not usable.
    #[error(transparent)]
    Version(#[from] VersionError),
    /// The version cannot open, or must not take over, the data that there is.
    #[error(
        "the field spec.version does not fit the cluster's data, which etcd {written} wrote: {error}. Set spec.version to {written} or to a version that may follow it"
    )]
    Data {
        /// The version that wrote the data.
        written: Version,
        error: VersionError,
    },
    /// Members would find entries in their logs that the version cannot read.
    #[error(
        "etcd {0} cannot read what etcd 3.5 wrote, and would end for good: the logs of {1} may still have that. While all members run 3.6, agents of this release renew them within minutes, and the upgrade begins then. A cluster that does not run needs spec.version 3.6 for that first"
    )]
    OldLogs(Version, String),
    /// A minor upgrade waits for its backup: the version, and what it waits for.
    #[error("the change to etcd {0} begins when {1}")]
    Unsaved(Version, String),
    /// The birth record names no version that can be read, and nothing runs that would tell.
    #[error(
        "the key version of ConfigMap {name} is {text:?}, which is no version: correct it to the etcd version that wrote the cluster's data"
    )]
    Recorded {
        /// The ConfigMap.
        name: String,
        text: String,
    },
    /// Nothing says which version the pods of a StatefulSet run that is to be taken over.
    #[error(
        "nothing says which etcd version the image of StatefulSet {0} holds, and it is not taken over without: kubectl annotate statefulset {0} {VERSION}=VERSION"
    )]
    Silent(String),
    /// An option is not usable.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// The image is of another version than the one that the rules for upgrades are applied to.
    #[error(
        "spec.image is etcd {tagged}, and the cluster's version is {version}: set spec.version to {tagged} as well"
    )]
    Image {
        /// The version in the image's tag.
        tagged: Version,
        version: Version,
    },
    /// The times for defragmentation cannot be used.
    #[error("the field spec.defragmentation.window.{0}")]
    Window(WindowError),
    /// Both image and repository are set.
    #[error("set image or repository, not both: image is a complete reference")]
    TwoImages,
    /// Ephemeral storage with a volume claim.
    #[error("ephemeral storage has no volume claim: remove storage.size and storage.storageClassName")]
    TwoStorages,
    /// A label that is not the user's to set, and the field that sets it.
    #[error("spec.{0} cannot set the label {1:?}: it belongs to Muster or to Kubernetes")]
    Label(&'static str, String),
    /// A part of the pods that is not the user's to set.
    #[error("spec.podTemplate: {0}")]
    Owned(String),
    /// A source that no NetworkPolicy can have: its place in `spec.network`, and the problem.
    #[error("spec.network.{0}: {1}")]
    Source(String, String),
    /// Members that speak plain text and members with TLS do not reach each other.
    #[error("spec.tls does not fit {0} in spec.bootstrap.join.endpoints: {1}")]
    Elsewhere(String, &'static str),
    /// The members elsewhere would lose their quorum.
    #[error(
        "size 0 would end all seats at once, and the members at spec.bootstrap.join.endpoints count on them for their quorum: scale to 1, or set spec.bootstrap.join.retire first"
    )]
    Counted,
    /// A seat above its quota would stop all writes in the old cluster.
    #[error(
        "spec.etcdOptions lowers --quota-backend-bytes during a migration, which could make the old cluster refuse all writes: keep the value until the old members have left"
    )]
    QuotaLowered,
    /// The seats would be members of somebody else's cluster, and nobody would know.
    #[error(
        "the ConfigMap {0} says that the seats are members of an etcd cluster that runs elsewhere: set spec.bootstrap.join as it was. docs/moving-in.md says how the seats leave that cluster again"
    )]
    Joined(String),
    /// A value of `spec.tls` cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The members are reached in other ways than the spec says, and there is a step in between.
    #[error("{0}")]
    Transport(TransportSkip),
    /// Nothing says how the members of the data are reached.
    #[error("{0}")]
    UnknownTransport(UnknownTransport),
    /// etcd knows agents by their certificates.
    #[error(
        "spec.auth.enabled needs TLS for all clients: set it to false, or set spec.tls to a mode other than Disabled and without plaintextClients"
    )]
    Auth,
    /// The EtcdCluster has no name, namespace or UID yet.
    #[error("the EtcdCluster has not been stored")]
    Unstored,
}

/// A spec without `tls` for data of which nothing says whether its members use it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct UnknownTransport;

impl fmt::Display for UnknownTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "there are volumes with a cluster's data, and neither a StatefulSet nor a birth record says whether its members use TLS, without which they would not find each other: set spec.tls to {mode: Auto} if they do, or to {mode: Disabled}",
        )
    }
}

/// A spec that asks for two steps at once, or for one that needs pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TransportSkip {
    pub(crate) from: Transport,
}

impl fmt::Display for TransportSkip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.from {
            Transport::Plain => {
                "members and clients use plain text: set spec.tls.plaintextClients to Accepted first, and remove it when all clients use TLS"
            }
            Transport::Both => {
                "members may be reached over TLS: set spec.tls.plaintextClients to Accepted first, and mode to Disabled when the cluster runs"
            }
            Transport::Tls => {
                "members and clients use TLS: set spec.tls.plaintextClients to Accepted first, and mode to Disabled when all clients use plain text"
            }
        })
    }
}
