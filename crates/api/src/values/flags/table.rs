//! The flags of etcd that a spec may set, from `server/etcdmain/config.go` and `server/embed/config.go` of each release.

use super::value::Kind::{self, Bool, Bytes, Count, Duration, Gates, Integer, Lenient, Millis, Retention, Text, Word};
use crate::values::version::Version;

/// The latest patch release of each minor version that the table was compared with.
pub(super) const COMPARED: [Version; 3] = [Version::new(3, 5, 37), Version::new(3, 6, 18), Version::new(3, 7, 5)];

/// The releases that have a flag: the first one, and the first one without it.
pub(super) type Releases = (Version, Version);

const V3_5: Version = Version::new(3, 5, 0);
const V3_6: Version = Version::new(3, 6, 0);
const V3_7: Version = Version::new(3, 7, 0);
const NEVER: Version = Version::new(u32::MAX, 0, 0);

const ALL: Releases = (V3_5, NEVER);
const ONLY_3_5: Releases = (V3_5, V3_6);
const BEFORE_3_7: Releases = (V3_5, V3_7);
const FROM_3_6: Releases = (V3_6, NEVER);

const TLS_VERSION: Kind = Word(&["TLS1.2", "TLS1.3"]);
const V2_STAGE: Kind = Word(&[
    "write-only",
    "write-only-skip-check",
    "write-only-drop-data",
    "gone",
    "not-yet",
]);

/// Each flag with its kind of value.
#[rustfmt::skip]
pub(super) const FLAGS: &[(&str, Kind, Releases)] = &[
    ("auth-token", Text, ALL),
    ("auth-token-ttl", Count, ALL),
    ("auto-compaction-mode", Word(&["periodic", "revision"]), ALL),
    ("auto-compaction-retention", Retention, ALL),
    ("backend-batch-interval", Duration, ALL),
    ("backend-batch-limit", Integer, ALL),
    ("backend-bbolt-freelist-type", Lenient(&["map", "array"]), ALL),
    ("bcrypt-cost", Count, ALL),
    ("bootstrap-defrag-threshold-megabytes", Count, FROM_3_6),
    ("cipher-suites", Text, ALL),
    ("compact-hash-check-time", Duration, FROM_3_6),
    ("compaction-batch-limit", Integer, FROM_3_6),
    ("compaction-sleep-interval", Duration, FROM_3_6),
    ("corrupt-check-time", Duration, FROM_3_6),
    ("cors", Text, ALL),
    ("distributed-tracing-address", Text, FROM_3_6),
    ("distributed-tracing-instance-id", Text, FROM_3_6),
    ("distributed-tracing-sampling-rate", Integer, FROM_3_6),
    ("distributed-tracing-service-name", Text, FROM_3_6),
    ("downgrade-check-time", Duration, FROM_3_6),
    ("election-timeout", Millis, ALL),
    ("enable-distributed-tracing", Bool, FROM_3_6),
    ("enable-grpc-gateway", Bool, ALL),
    ("enable-log-rotation", Bool, ALL),
    ("enable-pprof", Bool, ALL),
    ("enable-v2", Bool, ONLY_3_5),
    ("experimental-bootstrap-defrag-threshold-megabytes", Count, BEFORE_3_7),
    ("experimental-compact-hash-check-enabled", Bool, BEFORE_3_7),
    ("experimental-compact-hash-check-time", Duration, BEFORE_3_7),
    ("experimental-compaction-batch-limit", Integer, BEFORE_3_7),
    ("experimental-compaction-sleep-interval", Duration, (Version::new(3, 5, 16), V3_7)),
    ("experimental-corrupt-check-time", Duration, BEFORE_3_7),
    ("experimental-distributed-tracing-address", Text, BEFORE_3_7),
    ("experimental-distributed-tracing-instance-id", Text, BEFORE_3_7),
    ("experimental-distributed-tracing-sampling-rate", Integer, BEFORE_3_7),
    ("experimental-distributed-tracing-service-name", Text, BEFORE_3_7),
    ("experimental-downgrade-check-time", Duration, BEFORE_3_7),
    ("experimental-enable-distributed-tracing", Bool, BEFORE_3_7),
    ("experimental-enable-lease-checkpoint", Bool, BEFORE_3_7),
    ("experimental-enable-lease-checkpoint-persist", Bool, BEFORE_3_7),
    ("experimental-enable-v2v3", Text, ONLY_3_5),
    ("experimental-initial-corrupt-check", Bool, BEFORE_3_7),
    ("experimental-memory-mlock", Bool, BEFORE_3_7),
    ("experimental-peer-skip-client-san-verification", Bool, BEFORE_3_7),
    ("experimental-snapshot-catchup-entries", Count, (Version::new(3, 5, 14), V3_7)),
    ("experimental-stop-grpc-service-on-defrag", Bool, (Version::new(3, 5, 14), V3_7)),
    ("experimental-txn-mode-write-with-shared-buffer", Bool, BEFORE_3_7),
    ("experimental-warning-apply-duration", Duration, BEFORE_3_7),
    ("experimental-warning-unary-request-duration", Duration, (V3_6, V3_7)),
    ("experimental-watch-progress-notify-interval", Duration, BEFORE_3_7),
    ("feature-gates", Gates, FROM_3_6),
    ("grpc-keepalive-interval", Duration, ALL),
    ("grpc-keepalive-min-time", Duration, ALL),
    ("grpc-keepalive-timeout", Duration, ALL),
    ("heartbeat-interval", Millis, ALL),
    ("host-whitelist", Text, ALL),
    ("log-format", Word(&["json", "console"]), FROM_3_6),
    ("log-level", Kind::LogLevel, ALL),
    ("log-rotation-config-json", Text, ALL),
    ("max-concurrent-streams", Count, ALL),
    ("max-request-bytes", Bytes, ALL),
    ("max-snapshots", Count, ALL),
    ("max-txn-ops", Count, ALL),
    ("max-wals", Count, ALL),
    ("memory-mlock", Bool, FROM_3_6),
    ("metrics", Lenient(&["basic", "extensive"]), ALL),
    ("pre-vote", Bool, ALL),
    ("quota-backend-bytes", Bytes, ALL),
    ("raft-read-timeout", Duration, ALL),
    ("raft-write-timeout", Duration, ALL),
    ("self-signed-cert-validity", Count, ALL),
    ("snapshot-catchup-entries", Count, FROM_3_6),
    ("snapshot-count", Count, ALL),
    ("socket-reuse-address", Bool, ALL),
    ("socket-reuse-port", Bool, ALL),
    ("tls-max-version", TLS_VERSION, ALL),
    ("tls-min-version", TLS_VERSION, ALL),
    ("v2-deprecation", V2_STAGE, ALL),
    ("warning-apply-duration", Duration, FROM_3_6),
    ("warning-unary-request-duration", Duration, FROM_3_6),
    ("watch-progress-notify-interval", Duration, FROM_3_6),
];

/// Flags that etcd accepts with any value, and ignores.
pub(super) const IGNORED: &[&str] = &[
    "cluster-active-size",
    "cluster-remove-delay",
    "cluster-sync-interval",
    "config",
    "force",
    "max-result-buffer",
    "max-retry-attempts",
    "retry-interval",
    "snapshot",
    "v",
    "vv",
];

/// The names in `--feature-gates`, each with the first minor version that has it.
pub(super) const GATES: &[(&str, Version)] = &[
    ("AllAlpha", V3_6),
    ("AllBeta", V3_6),
    ("CompactHashCheck", V3_6),
    ("FastLeaseKeepAlive", V3_7),
    ("InitialCorruptCheck", V3_6),
    ("LeaseCheckpoint", V3_6),
    ("LeaseCheckpointPersist", V3_6),
    ("PriorityRequest", V3_7),
    ("SetMemberLocalAddr", V3_6),
    ("StopGRPCServiceOnDefrag", V3_6),
    ("TxnModeWriteWithSharedBuffer", V3_6),
];
