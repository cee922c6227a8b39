//! The order to replace a member whose node is lost, and the agents' answer. See docs/design/replacement.md.

use std::fmt;
use std::str::FromStr;

use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::protocol::workload::Replicated;
use crate::values::id::HexId;

/// Annotation of the StatefulSet: an [`Order`].
pub const REPLACE: &str = "etcd.etcd.io/replace";

/// The order to remove a silent member, so that its PVC can be deleted. The seat does not join while the order stands.
///
/// It is written `seat=1,member=00000000000000aa,pvc=UID,token=TEXT`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    /// The seat (pod ordinal).
    pub seat: u32,
    /// The seat's member.
    pub member: HexId,
    /// UID of the seat's PVC. Not empty, and without commas or white space.
    pub pvc_uid: String,
    /// Differs from that of every earlier order, so that an answer to a withdrawn order does not count for a repeated
    /// one: for example, the time of the order. Not empty, and without commas or white space.
    pub token: String,
}

/// A text that is not an [`Order`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a valid replacement order: expected \"seat=NUMBER,member=16_HEX_DIGITS,pvc=UID,token=TEXT\"")]
pub struct InvalidOrder(String);

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seat, member, .. } = self;
        write!(
            f,
            "seat={seat},member={member},pvc={},token={}",
            self.pvc_uid, self.token
        )
    }
}

impl FromStr for Order {
    type Err = InvalidOrder;

    /// Accepts only what [`Display`](fmt::Display) writes, so that equal orders have equal texts.
    fn from_str(text: &str) -> Result<Self, InvalidOrder> {
        let read = || {
            let [seat, member, pvc, token] = super::values(text, ["seat", "member", "pvc", "token"]).ok()?;
            Some(Self {
                seat: seat?.parse().ok()?,
                member: member?.parse().ok()?,
                pvc_uid: pvc?.to_owned(),
                token: token?.to_owned(),
            })
        };
        let order = read().filter(|order| order.to_string() == text && !text.contains(char::is_whitespace));
        order.ok_or_else(|| InvalidOrder(text.to_owned()))
    }
}

/// The order on a StatefulSet, if it has the annotation.
pub fn order(set: &impl Replicated) -> Option<Result<Order, InvalidOrder>> {
    set.annotations().get(REPLACE).map(|text| text.parse())
}

/// The agents' answer to an order to replace a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Answer {
    /// The order that this answers, as in the StatefulSet's annotation.
    pub order: String,
    /// Removed if a quorum confirmed that the member is removed and that its seat has no
    /// other. Obsolete if the order does not name the seat's member. Otherwise Waiting
    /// or MemberAnswers.
    #[schemars(with = "String")]
    pub state: State,
    /// Human-readable message that explains the state.
    #[serde(default)]
    pub message: String,
}

/// State of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// The member is not removed yet. The message says what holds the removal.
    Waiting,
    /// The member or its agent responds, so the member stays.
    MemberAnswers,
    /// The order does not name the seat's member, and should be withdrawn.
    Obsolete,
    /// A fenced list, read after the order, had neither the member nor another one of its seat. Only this state allows
    /// the deletion of the PVC.
    Removed,
    /// A state from a later release.
    #[serde(other)]
    Unknown,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crd::status::EtcdClusterStatus;

    const TEXT: &str = "seat=1,member=00000000000000aa,pvc=5f-1c,token=2026-01-01T00:00:00Z";

    #[test]
    fn an_order_is_read_as_it_is_written() {
        let order: Order = TEXT.parse().unwrap();
        assert_eq!((order.seat, order.member), (1, HexId(0xaa)));
        assert_eq!((&*order.pvc_uid, &*order.token), ("5f-1c", "2026-01-01T00:00:00Z"));
        assert_eq!(order.to_string(), TEXT);
    }

    #[test]
    fn an_incomplete_or_non_canonical_order_is_rejected() {
        for (from, to) in [
            (TEXT, ""),
            ("seat=1", "seat=01"),
            ("seat=1", "seat=-1"),
            ("00000000000000aa", "aa"),
            ("seat=1,member=00000000000000aa", "member=00000000000000aa,seat=1"),
            ("5f-1c", ""),
            ("5f-1c", "5f 1c"),
            (",token=2026-01-01T00:00:00Z", ""),
            ("00Z", "00Z,force=true"),
        ] {
            let text = TEXT.replace(from, to);
            assert!(text.parse::<Order>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn an_answer_counts_only_for_its_own_order() {
        let status = |state: &str| -> EtcdClusterStatus {
            serde_json::from_value(serde_json::json!({ "replacement": { "order": TEXT, "state": state } })).unwrap()
        };
        let mut order: Order = TEXT.parse().unwrap();
        assert_eq!(status("Removed").answer_to(&order).unwrap().state, State::Removed);
        assert_eq!(status("Later").answer_to(&order).unwrap().state, State::Unknown);
        order.token = "again".into();
        assert_eq!(status("Removed").answer_to(&order), None);
    }
}
