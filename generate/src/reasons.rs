//! The table of reasons in `docs/reference/conditions-and-reasons.md`.

use muster_api::reasons::{Place, Reason};

/// The table of all reasons, with the places where each appears.
pub(super) fn table() -> String {
    let rows: Vec<String> = Reason::ALL.iter().map(|reason| row(*reason)).collect();
    format!(
        "\n| Reason | Appears in | Meaning |\n|---|---|---|\n{}\n",
        rows.concat()
    )
}

fn row(reason: Reason) -> String {
    let mut places = reason.places().to_vec();
    places.sort();
    let places: Vec<&str> = places.into_iter().map(name).collect();
    format!("| `{reason}` | {} | {} |\n", places.join(", "), reason.meaning())
}

/// The name of a place, as the page explains it above the table.
fn name(place: Place) -> &'static str {
    match place {
        Place::Seat => "seat",
        Place::AgentEvent => "agent Event",
        Place::OperatorEvent => "operator Event",
        Place::Condition => "condition",
        Place::Backup => "backup",
        Place::User => "user",
    }
}
