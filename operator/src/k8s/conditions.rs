//! The condition types and phases of an EtcdCluster's status.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use muster_api::cluster::EtcdCluster;
use muster_api::reasons::{Place, Reason};
use serde_json::Value;

/// The cluster matches its spec: all desired members are voters and ready, or the cluster is hibernated.
pub(crate) const READY: &str = "Ready";
/// A quorum is serving, even if changes are pending.
pub(crate) const AVAILABLE: &str = "Available";
/// The cluster is converging on its spec. kstatus-based tools recognize this type and [`STALLED`].
pub(crate) const RECONCILING: &str = "Reconciling";
/// The deprecated alias of [`RECONCILING`], from format version 1.
pub(crate) const PROGRESSING: &str = "Progressing";
/// A part of the cluster is failing.
pub(crate) const DEGRADED: &str = "Degraded";
/// The cluster has no quorum and is not serving.
pub(crate) const QUORUM_LOST: &str = "QuorumLost";
/// The operator cannot make progress until the user intervenes.
pub(crate) const STALLED: &str = "Stalled";
/// `spec.paused` is set, so the operator changes nothing.
pub(crate) const PAUSED: &str = "Paused";
/// The last backup succeeded. Only clusters with backups have this condition, which `backup::report` writes.
pub(crate) const BACKED_UP: &str = "BackedUp";
/// The archiver keeps up. Only clusters with a continuous backup have this condition, which `backup::archiver` writes.
pub(crate) const ARCHIVING: &str = muster_api::backup::continuous::ARCHIVING;
/// The conditions that the backup controller writes, with field managers of their own.
pub(crate) const OF_BACKUPS: [&str; 2] = [BACKED_UP, ARCHIVING];
/// A member's node seems to be gone. The reason says whether the member is going to be replaced.
pub(crate) const HEALING: &str = muster_api::healing::CONDITION;
/// Warning: some agents are from an older release than the operator.
pub(crate) const AGENTS_OUTDATED: &str = "AgentsOutdated";
/// Warning: the CA is being rotated, and clients must reload their certificate files.
pub(crate) const CA_ROTATION: &str = "CARotation";
/// Warning: certificates were not renewed and expire soon.
pub(crate) const CERTIFICATES_EXPIRING: &str = "CertificatesExpiring";
/// Warning: a member's database is close to its space quota.
pub(crate) const DATABASE_NEARLY_FULL: &str = "DatabaseNearlyFull";
/// Warning: the clock of a member's node is wrong.
pub(crate) const CLOCK_SKEW: &str = "ClockSkew";
/// Warning: the etcd image lacks a program that Muster needs.
pub(crate) const IMAGE_INCOMPLETE: &str = "ImageIncomplete";
/// Warning: the requested restore was skipped because the cluster already had data.
pub(crate) const NOT_RESTORED: &str = "NotRestored";
/// Warning: plain-text traffic is allowed, and the spec does not ask for that.
pub(crate) const PLAIN_TEXT: &str = "PlainText";
/// Warning: the number of members is even.
pub(crate) const EVEN_SIZE: &str = "EvenSize";
/// Warning: the volumes are too small for etcd's space quota.
pub(crate) const QUOTA_EXCEEDS_VOLUME: &str = "QuotaExceedsVolume";
/// Warning: a quantity in the spec is probably not what was meant.
pub(crate) const SUSPECT_QUANTITY: &str = "SuspectQuantity";
/// Warning: some agents cannot report, so the status of their seats is stale.
pub(crate) const SEATS_SILENT: &str = "SeatsSilent";
/// Warning: several members run on the same node.
pub(crate) const SHARED_NODE: &str = "SharedNode";
/// Warning: etcd accepts client certificates that may be meant for other clusters.
pub(crate) const SHARED_TRUST: &str = "SharedTrust";
/// Warning: a quorum of members runs in the same zone.
pub(crate) const SHARED_ZONE: &str = muster_api::zones::CONDITION;
/// Warning: the etcd version has known defects.
pub(crate) const VERSION_ADVISORY: &str = "VersionAdvisory";
/// Warning: the running etcd version differs from the spec.
pub(crate) const VERSION_MISMATCH: &str = "VersionMismatch";
/// A member's PVC is being deleted.
pub(crate) const VOLUME_TERMINATING: &str = muster_api::gate::CONDITION;
/// Warning: new PVCs are larger than the spec requests, or have another storage class.
pub(crate) const VOLUMES_OUTDATED: &str = "VolumesOutdated";
/// Warning: volumes are smaller than the spec requests.
pub(crate) const VOLUMES_TOO_SMALL: &str = "VolumesTooSmall";

/// All condition types except the deprecated [`PROGRESSING`].
const TYPES: &[&str] = &[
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
    EVEN_SIZE,
    SEATS_SILENT,
    SHARED_NODE,
    SHARED_TRUST,
    SHARED_ZONE,
    VERSION_ADVISORY,
    VERSION_MISMATCH,
    VOLUME_TERMINATING,
    VOLUMES_OUTDATED,
    VOLUMES_TOO_SMALL,
];

/// A condition without its message, as metric labels. All values come from fixed lists, which bounds the cardinality.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ConditionKey {
    pub(crate) condition: &'static str,
    pub(crate) status: &'static str,
    pub(crate) reason: &'static str,
}

/// The conditions of a stored status. Skips those of an unknown type or status, and maps an unknown reason to
/// `Unknown`.
pub(crate) fn condition_keys(status: &Value) -> Vec<ConditionKey> {
    let known = |words: &[&'static str], word: &Value| words.iter().copied().find(|known| word == known);
    let conditions = status["conditions"].as_array();
    let told = conditions.into_iter().flatten().filter_map(|condition| {
        let reason = Reason::ALL.iter().find(|reason| condition["reason"] == reason.name());
        Some(ConditionKey {
            condition: known(TYPES, &condition["type"])?,
            status: known(&["True", "False", "Unknown"], &condition["status"])?,
            reason: reason.unwrap_or(&Reason::Unknown).name(),
        })
    });
    told.collect()
}

macro_rules! phases {
    ($($name:ident),+) => {
        /// The value of `status.phase`. `Lost` means that every volume is gone. `Waiting`, `Blocked`, `Refused` and
        /// `Invalid` mean that the reconciliation stopped early.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Phase { $($name),+ }

        impl Phase {
            #[cfg(test)]
            pub(crate) const ALL: &[Self] = &[$(Self::$name),+];

            pub(crate) fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name)),+ }
            }
        }
    };
}

phases! {
    Ready, Creating, Growing, Joining, Leaving, Shrinking, ShrinkWaiting, Updating, Degraded, QuorumLost, Rescuing,
    Hibernating, Hibernated, Waking, Paused, Lost, Waiting, Blocked, Refused, Invalid
}

/// A newly computed condition, still without its transition time and observed generation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Finding {
    pub(crate) kind: &'static str,
    /// The condition's status; `None` means `Unknown`.
    pub(crate) holds: Option<bool>,
    pub(crate) reason: Reason,
    pub(crate) message: String,
}

impl Finding {
    pub(crate) fn new(
        kind: &'static str,
        holds: impl Into<Option<bool>>,
        reason: Reason,
        message: impl Into<String>,
    ) -> Self {
        debug_assert!(reason.places().contains(&Place::Condition), "{reason} in a condition");
        debug_assert!(TYPES.contains(&kind), "{kind} is not in the list of conditions");
        Self {
            kind,
            holds: holds.into(),
            reason,
            message: message.into(),
        }
    }

    /// Builds the condition. Keeps the stored `lastTransitionTime` if the condition's status has not changed.
    pub(crate) fn condition(self, cluster: &EtcdCluster, now: &Time) -> Condition {
        let before = previous(cluster, self.kind);
        self.after(before, cluster.metadata.generation, now)
    }

    /// Builds the condition for an object of any kind, which has this generation and the stored condition `before`.
    pub(crate) fn after(self, before: Option<&Condition>, generation: Option<i64>, now: &Time) -> Condition {
        let status = match self.holds {
            Some(true) => "True",
            Some(false) => "False",
            None => "Unknown",
        };
        let before = before.filter(|before| before.status == status);
        Condition {
            type_: self.kind.to_owned(),
            status: status.to_owned(),
            reason: self.reason.name().to_owned(),
            message: self.message,
            observed_generation: generation,
            last_transition_time: before.map_or_else(|| now.clone(), |before| before.last_transition_time.clone()),
        }
    }
}

/// The condition of that type in the cluster's stored status.
pub(crate) fn previous<'a>(cluster: &'a EtcdCluster, kind: &str) -> Option<&'a Condition> {
    cluster
        .status
        .as_ref()?
        .conditions
        .iter()
        .find(|condition| condition.type_ == kind)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn words_that_others_have_written_are_not_counted() {
        let condition =
            |kind: &str, status: &str, reason: &str| json!({ "type": kind, "status": status, "reason": reason });
        let status = json!({ "conditions": [
            condition("Ready", "True", "MembersReady"),
            condition("Ready", "Maybe", "MembersReady"),
            condition("Paid", "True", "MembersReady"),
            condition("Degraded", "False", "TheMoon"),
        ] });
        let words = condition_keys(&status)
            .into_iter()
            .map(|told| [told.condition, told.status, told.reason]);
        let expected = [["Ready", "True", "MembersReady"], ["Degraded", "False", "Unknown"]];
        assert_eq!(words.collect::<Vec<_>>(), expected);
        assert!(condition_keys(&Value::Null).is_empty());
    }

    #[test]
    fn released_conditions_stay() {
        let present = TYPES.iter().chain(&[PROGRESSING]).map(ToString::to_string);
        muster_test_compatibility::assert_kept("conditions.txt", &present.collect());
    }
}
