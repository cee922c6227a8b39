//! The condition types in the status of an EtcdCluster. An EtcdBackupSchedule has only [`ARCHIVING`].

/// The cluster matches its spec: all desired members are voters and ready, or the cluster is hibernated.
pub const READY: &str = "Ready";
/// A quorum is serving, even if changes are pending.
pub const AVAILABLE: &str = "Available";
/// The cluster is converging on its spec. kstatus-based tools recognize this type and [`STALLED`].
pub const RECONCILING: &str = "Reconciling";
/// A part of the cluster is failing.
pub const DEGRADED: &str = "Degraded";
/// The cluster has no quorum and is not serving.
pub const QUORUM_LOST: &str = "QuorumLost";
/// The operator cannot make progress until the user intervenes.
pub const STALLED: &str = "Stalled";
/// `spec.paused` is set, so the operator changes nothing.
pub const PAUSED: &str = "Paused";
/// The last backup succeeded. Only clusters with backups have this condition.
pub const BACKED_UP: &str = "BackedUp";
/// The archiver keeps up. Only clusters with a continuous backup have this condition.
pub const ARCHIVING: &str = "Archiving";
/// The conditions that the backup controller writes, with field managers of their own.
pub const OF_BACKUPS: [&str; 2] = [BACKED_UP, ARCHIVING];
/// A member's node seems to be gone. The reason says whether the member is going to be replaced.
pub const HEALING: &str = "Healing";
/// Warning: some agents are from an older release than the operator.
pub const AGENTS_OUTDATED: &str = "AgentsOutdated";
/// Warning: the CA is being rotated, and clients must reload their certificate files.
pub const CA_ROTATION: &str = "CARotation";
/// Warning: certificates were not renewed and expire soon.
pub const CERTIFICATES_EXPIRING: &str = "CertificatesExpiring";
/// Warning: a member's database is close to its space quota.
pub const DATABASE_NEARLY_FULL: &str = "DatabaseNearlyFull";
/// Warning: the clock of a member's node is wrong.
pub const CLOCK_SKEW: &str = "ClockSkew";
/// Warning: the etcd image lacks a program that Muster needs.
pub const IMAGE_INCOMPLETE: &str = "ImageIncomplete";
/// Warning: the requested restore was skipped because the cluster already had data.
pub const NOT_RESTORED: &str = "NotRestored";
/// Warning: plain-text traffic is allowed, and the spec does not ask for that.
pub const PLAIN_TEXT: &str = "PlainText";
/// Warning: the number of members is even.
pub const EVEN_SIZE: &str = "EvenSize";
/// Warning: the volumes are too small for etcd's space quota.
pub const QUOTA_EXCEEDS_VOLUME: &str = "QuotaExceedsVolume";
/// Warning: a quantity in the spec is probably not what was meant.
pub const SUSPECT_QUANTITY: &str = "SuspectQuantity";
/// Warning: the server certificate may lack an address of the client Service's load balancer.
pub const ADDRESS_UNCOVERED: &str = "AddressUncovered";
/// Warning: some agents cannot report, so the status of their seats is stale.
pub const SEATS_SILENT: &str = "SeatsSilent";
/// Warning: several members run on the same node.
pub const SHARED_NODE: &str = "SharedNode";
/// Warning: etcd accepts client certificates that may be meant for other clusters.
pub const SHARED_TRUST: &str = "SharedTrust";
/// Warning: a quorum of members runs in the same zone.
pub const SHARED_ZONE: &str = "SharedZone";
/// Warning: a member's disk is slow.
pub const SLOW_DISK: &str = "SlowDisk";
/// Warning: the etcd version has known defects.
pub const VERSION_ADVISORY: &str = "VersionAdvisory";
/// Warning: the running etcd version differs from the spec.
pub const VERSION_MISMATCH: &str = "VersionMismatch";
/// A member's PVC is being deleted.
pub const VOLUME_TERMINATING: &str = "VolumeTerminating";
/// Warning: new PVCs are larger than the spec requests, or have another storage class.
pub const VOLUMES_OUTDATED: &str = "VolumesOutdated";
/// Warning: volumes are smaller than the spec requests.
pub const VOLUMES_TOO_SMALL: &str = "VolumesTooSmall";

/// All condition types.
pub const TYPES: &[&str] = &[
    READY,
    AVAILABLE,
    RECONCILING,
    DEGRADED,
    QUORUM_LOST,
    STALLED,
    PAUSED,
    BACKED_UP,
    ARCHIVING,
    HEALING,
    AGENTS_OUTDATED,
    CA_ROTATION,
    CERTIFICATES_EXPIRING,
    CLOCK_SKEW,
    DATABASE_NEARLY_FULL,
    IMAGE_INCOMPLETE,
    NOT_RESTORED,
    PLAIN_TEXT,
    QUOTA_EXCEEDS_VOLUME,
    SUSPECT_QUANTITY,
    ADDRESS_UNCOVERED,
    EVEN_SIZE,
    SEATS_SILENT,
    SHARED_NODE,
    SHARED_TRUST,
    SHARED_ZONE,
    SLOW_DISK,
    VERSION_ADVISORY,
    VERSION_MISMATCH,
    VOLUME_TERMINATING,
    VOLUMES_OUTDATED,
    VOLUMES_TOO_SMALL,
];
