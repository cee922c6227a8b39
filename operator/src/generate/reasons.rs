//! The list of reasons in `docs/reference/conditions-and-reasons.md`: one table for each place where reasons are told.

use muster_api::reasons::{Place, Reason};

/// Each place, with the heading and the introduction of its section.
const PLACES: &[(Place, &str)] = &[
    (
        Place::Condition,
        "Condition reasons\n\nThese appear in `status.conditions[].reason` of an EtcdCluster.",
    ),
    (
        Place::OperatorEvent,
        "Operator Event reasons\n\nThe operator emits Events with these reasons.",
    ),
    (
        Place::AgentEvent,
        "Agent Event reasons\n\nThe agents emit Events with these reasons.",
    ),
    (
        Place::Seat,
        "Seat reasons\n\nThese appear in `status.seats[].reason` of an EtcdCluster, and in an agent's `/status`.",
    ),
    (
        Place::User,
        "User reasons\n\nThese appear in `status.users[].reason` of an EtcdCluster.",
    ),
    (
        Place::Backup,
        "Backup and restore reasons\n\nThese appear in `status.reason` of an EtcdBackup, and in restore failures.",
    ),
];

/// The tables of all places.
pub(super) fn tables() -> String {
    PLACES.iter().map(|(place, title)| table(*place, title)).collect()
}

fn table(place: Place, title: &str) -> String {
    let told = Reason::ALL.iter().filter(|reason| reason.places().contains(&place));
    let rows: Vec<String> = told
        .map(|reason| format!("| `{reason}` | {} |\n", reason.meaning()))
        .collect();
    format!("\n## {title}\n\n| Reason | Meaning |\n|---|---|\n{}\n", rows.concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_place_has_its_table() {
        for reason in Reason::ALL {
            for place in reason.places() {
                assert!(
                    PLACES.iter().any(|(listed, _)| listed == place),
                    "{reason} in {place:?}"
                );
            }
        }
    }
}
