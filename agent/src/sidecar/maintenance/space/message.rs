//! Explains a finding about the database, with the next step. Messages have no changing figures, because each new one is
//! written to the EtcdCluster's status.

use muster_api::reasons::cure::Setting;

use super::compaction::plan::Finding;
use super::defrag::step::DefragStep;
use crate::wording::name_of;

/// The message about the cluster `name`, which includes its namespace flag. `defrag` is `None` if defragmentation is manual,
/// and `shortage` says why a member's Raft log cannot take more writes.
pub(super) fn explain(finding: Finding, defrag: Option<&DefragStep>, shortage: Option<&str>, name: &str) -> String {
    let usage = format!("`kubectl muster usage {name}`");
    let command = format!("`kubectl muster defrag {name}`");
    let quota = name_of(Setting::Quota);
    let live = format!(
        "Find the keys with {usage} and delete some, or raise {quota}. Deleted keys count as live data \
         until the next compaction."
    );
    let early = "History is compacted early to stay within the space quota.";
    let writers = format!("To keep more, find the writers with {usage}, or raise {quota}.");
    match (finding, defrag, shortage) {
        (Finding::Full, ..) => "The leader's agent is compacting the history.".to_owned(),
        (Finding::FullWithoutHistory, Some(DefragStep::Futile), shortage) => {
            let also = shortage.map(|it| format!(" Also, {it}.")).unwrap_or_default();
            format!("The history is compacted, so live data fills the database. {live}{also}")
        }
        (Finding::FullWithoutHistory, Some(DefragStep::Wait(why)), _) => {
            format!("The history is compacted, but {why}.")
        }
        (Finding::FullWithoutHistory, Some(_), None) => {
            "The history is compacted. If the live data fits, the agents defragment the members and clear the alarm."
                .to_owned()
        }
        (Finding::FullWithoutHistory, None, None) => format!(
            "The history is compacted, but defragmentation is manual: run {command}. If the database is still full \
             then, live data fills it. {live}"
        ),
        (_, _, Some(shortage)) => {
            format!("The agents have stopped making room, so that the quota limits the writes: {shortage}.")
        }
        (Finding::NoRoom, ..) => String::new(),
        (Finding::Shortened, ..) => format!("{early} At least 5 minutes are kept. {writers}"),
        (Finding::BelowMinimum, ..) => format!(
            "{early} Less than 5 minutes may be left, so slow watchers and paginated lists may have to restart. {writers}"
        ),
        (Finding::LiveData, ..) => {
            format!(
                "Compaction has left more than half of the space quota in use. Live data is the likely cause. {live}"
            )
        }
        (Finding::LittleFreed, ..) => {
            format!("The last compaction freed little. Live data is the likely cause. {live}")
        }
        (Finding::FreeSpace, ..) => {
            format!("Much of the database file is free space, which etcd reuses. Reclaim it with {command}.")
        }
    }
}

/// The message about a full database that the agents do not compact. If it is empty, the operator advises making room by hand,
/// which would crash a member whose Raft log does not fit.
pub(super) fn without_compaction(defrag: Option<&DefragStep>, shortage: Option<&str>) -> String {
    match (shortage, defrag) {
        (Some(shortage), _) => format!("Do not make room yet, because {shortage}."),
        (None, Some(DefragStep::Wait(why))) => format!("The agents cannot make room yet: {why}."),
        (None, _) => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortage_is_reported_even_without_early_compaction() {
        let waits = DefragStep::Wait("the WAL of db-1 is too long".into());
        assert!(without_compaction(Some(&waits), None).contains("db-1"));
        assert!(without_compaction(None, Some("db-0 is short")).contains("db-0"));
        assert_eq!(without_compaction(Some(&DefragStep::Futile), None), "");
    }
}
