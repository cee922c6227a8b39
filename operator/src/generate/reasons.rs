//! The list of reasons in `docs/reference/conditions-and-reasons.md`: one table for each place where reasons are told, between two comments.

use anyhow::Context;
use muster_api::reasons::{Place, Reason};

const BEGIN: &str = "<!-- reasons:begin -->";
const END: &str = "<!-- reasons:end -->";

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

/// The page with the list as it is to be.
///
/// # Errors
/// The page lacks one of the two comments, or has them in the wrong order.
pub(super) fn page(page: &str) -> anyhow::Result<String> {
    let (before, rest) = page
        .split_once(BEGIN)
        .context("the `reasons:begin` comment is missing")?;
    let (_, after) = rest
        .split_once(END)
        .context("the `reasons:end` comment is missing after `reasons:begin`")?;
    let tables: Vec<String> = PLACES.iter().map(|(place, title)| table(*place, title)).collect();
    Ok(format!("{before}{BEGIN}\n{}{END}{after}", tables.concat()))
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
    fn everything_outside_of_the_comments_stays() {
        let text = page(&format!("before\n{BEGIN}\nan old list\n{END}\nafter\n")).unwrap();
        assert!(text.starts_with(&format!("before\n{BEGIN}\n")) && text.ends_with(&format!("\n{END}\nafter\n")));
        assert!(text.contains("| `QuorumLost` |") && !text.contains("an old list"));
        assert_eq!(page(&text).unwrap(), text);
    }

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

    #[test]
    fn a_page_without_the_comments_is_refused() {
        assert!(page("text").is_err());
        assert!(page(&format!("{END} {BEGIN}")).is_err());
    }
}
