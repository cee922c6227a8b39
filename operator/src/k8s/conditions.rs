//! A cluster's conditions, and its phase in one word. No client.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use muster_api::cluster::EtcdCluster;
use muster_api::reasons::{Place, Reason};
use serde_json::Value;

/// The cluster is what was asked for: all members wanted vote and are ready, or it hibernates.
pub(crate) const READY: &str = "Ready";
/// A quorum serves, whatever else is to come.
pub(crate) const AVAILABLE: &str = "Available";
/// The cluster is changing towards its spec. Tools that follow kstatus know this type and [`STALLED`].
pub(crate) const RECONCILING: &str = "Reconciling";
/// The deprecated alias of [`RECONCILING`], from format version 1.
pub(crate) const PROGRESSING: &str = "Progressing";
/// Something that should work does not.
pub(crate) const DEGRADED: &str = "Degraded";
/// The cluster does not serve.
pub(crate) const QUORUM_LOST: &str = "QuorumLost";
/// Nothing happens until somebody changes something.
pub(crate) const STALLED: &str = "Stalled";
/// The operator changes nothing, because the spec says so.
pub(crate) const PAUSED: &str = "Paused";
/// The last backup is complete. Only of clusters that are backed up; see `backup::report`, which writes it.
pub(crate) const BACKED_UP: &str = "BackedUp";
/// A warning: agents are of an earlier release than the operator.
pub(crate) const AGENTS_OUTDATED: &str = "AgentsOutdated";
/// A warning: the CA is being rotated, and clients must reload their files.
pub(crate) const CA_ROTATION: &str = "CARotation";
/// A warning: certificates were not renewed, and end soon.
pub(crate) const CERTIFICATES_EXPIRING: &str = "CertificatesExpiring";
/// A warning: a database comes near its quota.
pub(crate) const DATABASE_NEARLY_FULL: &str = "DatabaseNearlyFull";
/// A warning: the clock of a member's node is wrong.
pub(crate) const CLOCK_SKEW: &str = "ClockSkew";
/// A warning: the cluster had data, and nothing was restored over it.
pub(crate) const NOT_RESTORED: &str = "NotRestored";
/// A warning: traffic is plain text, and nobody has asked for that.
pub(crate) const PLAIN_TEXT: &str = "PlainText";
/// A warning: the size is even.
pub(crate) const EVEN_SIZE: &str = "EvenSize";
/// A warning: what the status says of some seats is old.
pub(crate) const SEATS_SILENT: &str = "SeatsSilent";
/// A warning: several members run on one node.
pub(crate) const SHARED_NODE: &str = "SharedNode";
/// A warning: the etcd version has known defects.
pub(crate) const VERSION_ADVISORY: &str = "VersionAdvisory";
/// A warning: what runs is not the version that the spec says.
pub(crate) const VERSION_MISMATCH: &str = "VersionMismatch";
/// A warning: volumes are made larger than the spec says, or of another class.
pub(crate) const VOLUMES_OUTDATED: &str = "VolumesOutdated";
/// A warning: volumes are smaller than the spec says.
pub(crate) const VOLUMES_TOO_SMALL: &str = "VolumesTooSmall";

/// Every type of condition.
const TYPES: &[&str] = &[
    READY,
    AVAILABLE,
    RECONCILING,
    DEGRADED,
    QUORUM_LOST,
    STALLED,
    PAUSED,
    BACKED_UP,
    AGENTS_OUTDATED,
    CA_ROTATION,
    CERTIFICATES_EXPIRING,
    CLOCK_SKEW,
    DATABASE_NEARLY_FULL,
    NOT_RESTORED,
    PLAIN_TEXT,
    EVEN_SIZE,
    SEATS_SILENT,
    SHARED_NODE,
    VERSION_ADVISORY,
    VERSION_MISMATCH,
    VOLUMES_OUTDATED,
    VOLUMES_TOO_SMALL,
];

/// A condition without its sentence, as the metrics count it. Every word is of a fixed list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ConditionKey {
    pub(crate) condition: &'static str,
    pub(crate) status: &'static str,
    pub(crate) reason: &'static str,
}

/// The conditions of a stored status, as far as this release knows them.
pub(crate) fn told(status: &Value) -> Vec<ConditionKey> {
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
        /// The state of a cluster in one word: `status.phase`. Lost: every volume is gone. Waiting, Blocked, Refused
        /// and Invalid: the reconciliation did not reach its end.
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

/// A condition before it is put beside the one that was there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Finding {
    pub(crate) kind: &'static str,
    /// The condition's status; none means unknown.
    pub(crate) holds: Option<bool>,
    pub(crate) reason: Reason,
    /// A sentence for people.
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

    /// The condition, keeping the time of its last transition.
    pub(crate) fn condition(self, cluster: &EtcdCluster, now: &Time) -> Condition {
        let status = match self.holds {
            Some(true) => "True",
            Some(false) => "False",
            None => "Unknown",
        };
        let before = previous(cluster, self.kind).filter(|before| before.status == status);
        Condition {
            type_: self.kind.to_owned(),
            status: status.to_owned(),
            reason: self.reason.name().to_owned(),
            message: self.message,
            observed_generation: cluster.metadata.generation,
            last_transition_time: before.map_or_else(|| now.clone(), |before| before.last_transition_time.clone()),
        }
    }
}

/// The condition of that type that is stored.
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
        let words = told(&status)
            .into_iter()
            .map(|told| [told.condition, told.status, told.reason]);
        let expected = [["Ready", "True", "MembersReady"], ["Degraded", "False", "Unknown"]];
        assert_eq!(words.collect::<Vec<_>>(), expected);
        assert!(told(&Value::Null).is_empty());
    }

    #[test]
    fn released_conditions_stay() {
        let present = TYPES.iter().chain(&[PROGRESSING]).map(ToString::to_string);
        muster_test_compatibility::assert_kept("conditions.txt", &present.collect());
    }
}
