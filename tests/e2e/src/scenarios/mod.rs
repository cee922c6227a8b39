//! The scenarios, in a folder for each area. An area imports only from itself and from `shared`.

mod auth;
mod backup;
mod bench;
mod membership;
mod migration;
mod platform;
mod recovery;
mod shared;
mod storage;
mod tls;
mod upgrade;

use crate::scenario::Scenario;

/// The name of each area, and the scenarios of each of its files.
pub(crate) const AREAS: [(&str, &[&[Scenario]]); 10] = [
    ("membership", membership::SCENARIOS),
    ("storage", storage::SCENARIOS),
    ("tls", tls::SCENARIOS),
    ("auth", auth::SCENARIOS),
    ("backup", backup::SCENARIOS),
    ("recovery", recovery::SCENARIOS),
    ("migration", migration::SCENARIOS),
    ("upgrade", upgrade::SCENARIOS),
    ("platform", platform::SCENARIOS),
    ("bench", bench::SCENARIOS),
];

/// All scenarios, each with the name of its area.
pub(crate) fn all() -> impl Iterator<Item = (&'static str, &'static Scenario)> {
    AREAS
        .into_iter()
        .flat_map(|(area, files)| files.iter().copied().flatten().map(move |scenario| (area, scenario)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_make_namespaces() {
        let mut names: Vec<_> = all().map(|(_, scenario)| scenario.name).collect();
        let count = names.len();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), count);
        assert!(names.iter().all(|name| {
            name.bytes()
                .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        }));
    }
}
