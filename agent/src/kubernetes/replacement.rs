//! Converts member replacement orders and their responses between the API's types and the core's.

use muster_api::protocol::orders::replacement::{self, State};
use muster_membership::{Answer, MemberId, Order, OrderState, Seat};

use super::stateful_set::SeatSet;

/// The order on the StatefulSet. An invalid order is ignored: it neither removes a member nor blocks a seat.
pub(super) fn order(set: &SeatSet) -> Option<Order> {
    let order = replacement::order(set)?
        .inspect_err(|error| tracing::debug!(%error, "ignoring the order"))
        .ok()?;
    Some(Order {
        seat: Seat(order.seat),
        member: MemberId(order.member.0),
        text: order.to_string(),
    })
}

/// The status fields for the response to an order.
pub(super) fn fields(answer: &Answer) -> serde_json::Value {
    let answer = replacement::Answer {
        order: answer.order.clone(),
        state: match answer.state {
            OrderState::Waiting => State::Waiting,
            OrderState::MemberAnswers => State::MemberAnswers,
            OrderState::Obsolete => State::Obsolete,
            OrderState::Removed => State::Removed,
        },
        message: answer.why.clone(),
    };
    serde_json::json!({ "replacement": answer })
}

#[cfg(test)]
mod tests {
    use muster_api::EtcdClusterStatus;
    use serde_json::json;

    use super::*;

    const TEXT: &str = "seat=2,member=00000000000000a2,pvc=u,token=t";

    fn read(text: &str) -> Option<Order> {
        let set = json!({ "metadata": { "annotations": { replacement::REPLACE: text } } });
        order(&serde_json::from_value(set).unwrap())
    }

    #[test]
    fn an_invalid_order_is_ignored() {
        let order = read(TEXT).unwrap();
        assert_eq!((order.seat, order.member), (Seat(2), MemberId(0xa2)));
        assert_eq!(read(&format!("{TEXT},when=later")), None);
        assert_eq!(read("2"), None);
    }

    #[test]
    fn the_operator_finds_the_answer_to_its_order() {
        for (state, published) in [
            (OrderState::Waiting, State::Waiting),
            (OrderState::MemberAnswers, State::MemberAnswers),
            (OrderState::Obsolete, State::Obsolete),
            (OrderState::Removed, State::Removed),
        ] {
            let answer = Answer {
                order: read(TEXT).unwrap().text,
                state,
                why: "because".into(),
            };
            let status: EtcdClusterStatus = serde_json::from_value(fields(&answer)).unwrap();
            let found = status.answer_to(&TEXT.parse().unwrap()).unwrap();
            assert_eq!((found.state, found.message.as_str()), (published, "because"));
        }
    }
}
