//! Explains a finding about the database, with the next step. Messages have no changing figures, because each new one is
//! written to the EtcdCluster's status.

use super::plan::Finding;

/// What becomes of the space that a compaction has freed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reclaim<'a> {
    /// The agents do not defragment.
    Manual,
    /// They do. Holds the message of the running or postponed defragmentation, if there is one.
    Automatic(&'a str),
}

/// The message about the cluster `name`, which includes its namespace flag.
pub(super) fn message(finding: Finding, reclaim: Reclaim<'_>, name: &str) -> String {
    let usage = format!("`kubectl muster usage {name}`");
    let defrag = format!("`kubectl muster defrag {name}`");
    let live = format!("Find the keys with {usage} and delete some, or raise spec.storage.quota.");
    let writers = format!("To keep more, find the writers with {usage}, or raise spec.storage.quota.");
    match (finding, reclaim) {
        (Finding::Shortened, _) => {
            format!("History is compacted early to stay within the space quota. At least 5 minutes are kept. {writers}")
        }
        (Finding::BelowMinimum, _) => format!(
            "History is compacted early to stay within the space quota. Less than 5 minutes are kept, so slow watchers \
             and paginated lists may have to restart. {writers}"
        ),
        (Finding::LiveData, _) => {
            format!(
                "Live data takes more than half of the space quota, and compaction cannot free it. {live} Deleted \
                 keys count as live data until the next compaction."
            )
        }
        (Finding::FreeSpace, _) => {
            format!("Much of the database file is free space, which etcd reuses. Reclaim it with {defrag}.")
        }
        (Finding::Full, _) => "The leader's agent is compacting the history.".to_owned(),
        (Finding::FullWithoutHistory { .. }, Reclaim::Manual) => format!(
            "The history is compacted, but defragmentation is manual: run {defrag}. If the database is still full \
             then, live data fills it. {live}"
        ),
        (Finding::FullWithoutHistory { long_ago: true }, Reclaim::Automatic("")) => {
            format!("The history is compacted, so live data fills the database. {live}")
        }
        (Finding::FullWithoutHistory { .. }, Reclaim::Automatic("")) => {
            "The history is compacted. The agents will defragment the members and clear the alarm.".to_owned()
        }
        (Finding::FullWithoutHistory { .. }, Reclaim::Automatic(state)) => {
            format!("The history is compacted; {state}. If this lasts, raise spec.storage.quota.")
        }
    }
}
