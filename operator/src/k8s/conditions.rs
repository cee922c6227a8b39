//! The conditions and phases of an EtcdCluster's status.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::api::{DynamicObject, ObjectMeta};
use muster_api::crd::backup::continuous::is_stopped_on_purpose;
use muster_api::crd::cluster::EtcdCluster;
pub(crate) use muster_api::crd::conditions::*;
use muster_api::reasons::{Place, Reason};
use serde_json::Value;

use super::template_digest::digest;

/// The reasons for which a pod gets no node.
pub(crate) const UNPLACED: &[Reason] = &[Reason::FailedCreate, Reason::Unschedulable, Reason::ProvisioningFailed];

/// A condition without its message, as metric labels. All values come from fixed lists, which bounds the cardinality.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ConditionKey {
    pub(crate) condition: &'static str,
    pub(crate) status: &'static str,
    pub(crate) reason: &'static str,
}

impl ConditionKey {
    /// Whether the condition is exported with its cluster's name, for an alert.
    pub(crate) fn is_problem(&self) -> bool {
        match self.condition {
            QUORUM_LOST | STALLED | DEGRADED => self.status == "True",
            BACKED_UP => self.status == "False",
            ARCHIVING => self.status == "False" && !is_stopped_on_purpose(self.reason),
            _ => false,
        }
    }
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

/// The reason in a stored status, if it is one of `among`.
pub(crate) fn reason_among(status: &Value, among: &[Reason]) -> Option<Reason> {
    among.iter().copied().find(|reason| status["reason"] == reason.name())
}

/// A digest of one of Muster's objects without the messages of its status.
///
/// A refusal may quote a counter or a request ID. If each new message started a reconciliation, that would never end.
pub(crate) fn digest_without_messages(object: &DynamicObject) -> String {
    let metadata = ObjectMeta {
        resource_version: None,
        managed_fields: None,
        ..object.metadata.clone()
    };
    let mut status = object.data["status"].clone();
    let conditions = status.get_mut("conditions").and_then(Value::as_array_mut);
    let remove = |part: &mut Value| drop(part.as_object_mut().map(|fields| fields.remove("message")));
    conditions.into_iter().flatten().for_each(remove);
    remove(&mut status);
    digest(&(metadata, &object.data["spec"], status))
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
        let present = TYPES.iter().map(ToString::to_string);
        muster_test_compatibility::assert_kept("conditions.txt", &present.collect());
    }
}
