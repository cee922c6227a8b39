//! Applies a schedule's retention policy to its snapshots.

use std::collections::BTreeSet;

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::catalog::RESTORED;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::time;

use crate::catalog::History;
use crate::cli::Keep;

/// The snapshots that a run of `new`'s schedule deletes: those that neither `keep` nor the continuous backup needs, and those that
/// the archiver took for segments which are gone.
pub(crate) fn deletable(history: &History, new: &SavedSnapshot, keep: Keep, now: Timestamp) -> Vec<SavedSnapshot> {
    let needed = history.needed_bases();
    let mut deletable = superfluous(history.snapshots.clone(), new, keep);
    deletable.retain(|snapshot| !needed.contains(snapshot.key.as_str()));
    let is_replaced = |it: &&SavedSnapshot| it.instance == new.instance && it.revision <= new.revision;
    let replaced = history.snapshots.iter().filter(is_replaced);
    deletable.extend(replaced.filter(|it| history.is_orphan(it, now)).cloned());
    deletable
}

/// The snapshot that a full store gives up next, if the cluster was restored or recovered. `last` is its last good snapshot or, if it
/// has none, describes the one that does not fit.
///
/// The schedule's snapshots of earlier clusters then count towards its retention. The newest of each such cluster always stays, and
/// takes one of the places of `keep.last`. Until the cluster has a snapshot, the one that its pin names stays too.
pub(crate) fn expendable<'a>(history: &'a History, last: &SavedSnapshot, keep: Keep) -> Option<&'a SavedSnapshot> {
    let is_own = |entry: &SavedSnapshot| governs(entry, last);
    let first = history
        .snapshots
        .iter()
        .find(|entry| entry.cluster_id == last.cluster_id)
        .unwrap_or(last);
    if first.revision < RESTORED {
        return None;
    }
    let of_cluster = |id: HexId| history.snapshots.iter().filter(move |entry| entry.cluster_id == id);
    // A cluster that ran beside this one, as the original does beside a drill, is no predecessor.
    let is_predecessor =
        |id: HexId| of_cluster(id).all(|entry| entry.taken_at < first.taken_at && entry.revision < first.revision);
    let is_inherited = |entry: &SavedSnapshot| entry.schedule == last.schedule && is_predecessor(entry.cluster_id);
    let is_outdone = |entry: &SavedSnapshot| {
        of_cluster(entry.cluster_id)
            .any(|other| !other.doubtful && other.taken_at > entry.taken_at && other.revision >= entry.revision)
    };
    let counted = history
        .snapshots
        .iter()
        .rev()
        .filter(|entry| entry.taken_at <= last.taken_at && (is_own(entry) || is_inherited(entry)));
    let (candidates, spared): (Vec<_>, Vec<_>) = counted.partition(|entry| is_own(entry) || is_outdone(entry));
    let times: Option<Vec<_>> = candidates
        .iter()
        .map(|entry| time::parse_lenient(&entry.taken_at))
        .collect();
    let places = keep.last.map(|places| places.saturating_sub(spared.len()));
    let kept = kept(&times?, Keep { last: places, ..keep });
    let mut needed = history.needed_bases();
    if !history.snapshots.contains(last) {
        needed.extend(last.pin.as_deref());
    }
    let may_go = |at: usize, entry: &SavedSnapshot| {
        !kept.contains(&at) && entry.key != last.key && !needed.contains(entry.key.as_str())
    };
    let (_, oldest) = candidates
        .into_iter()
        .enumerate()
        .rfind(|(at, entry)| may_go(*at, entry))?;
    Some(oldest)
}

/// Whether `entry` falls under the retention of `new`'s schedule.
pub(crate) fn governs(entry: &SavedSnapshot, new: &SavedSnapshot) -> bool {
    // Entries of format version 2 name no instance.
    let same_instance = entry.instance.is_none() || entry.instance == new.instance;
    entry.schedule == new.schedule
        && entry.cluster_id == new.cluster_id
        && same_instance
        && entry.revision <= new.revision
}

/// The snapshots that may displace older ones, newest first: a quorum confirmed them, and their clock was not ahead.
pub(crate) fn confirmed<'a>(oldest_first: &[&'a SavedSnapshot], now: Timestamp) -> Vec<&'a SavedSnapshot> {
    let is_good = |it: &&SavedSnapshot| !it.doubtful && time::parse_lenient(&it.taken_at).is_some_and(|at| at <= now);
    oldest_first.iter().rev().copied().filter(is_good).collect()
}

/// The snapshots of `new`'s schedule that no rule keeps, oldest first. Doubtful snapshots are worthless once `new` has
/// all writes, and never displace another snapshot.
///
/// These are always kept: `new` itself. A snapshot whose time is unparsable or later than `new`'s: a clock was wrong,
/// and it must not displace another. Snapshots of an earlier cluster with the same name, which may be all that is left
/// of it. Snapshots of another EtcdCluster, and those with writes that `new` lacks: a cluster whose volumes were copied
/// or rolled back has the same cluster ID as the original.
fn superfluous(entries: Vec<SavedSnapshot>, new: &SavedSnapshot, keep: Keep) -> Vec<SavedSnapshot> {
    let of_schedule = entries
        .into_iter()
        .filter(|entry| governs(entry, new) && entry.taken_at <= new.taken_at);
    let dated = of_schedule.filter_map(|entry| Some((time::parse_lenient(&entry.taken_at)?, entry)));
    let mut dated: Vec<_> = dated.collect();
    dated.sort_by(|(a, one), (b, other)| (b, &other.key).cmp(&(a, &one.key)));
    let good = dated.iter().filter(|(_, entry)| !entry.doubtful);
    let (times, keys): (Vec<_>, Vec<_>) = good.map(|(time, entry)| (*time, entry.key.clone())).unzip();
    let places = kept(&times, keep);
    let kept: BTreeSet<_> = places.into_iter().map(|at| &keys[at]).collect();
    let rest = dated
        .into_iter()
        .map(|(_, entry)| entry)
        .filter(|entry| !kept.contains(&entry.key) && entry.key != new.key);
    let mut rest: Vec<_> = rest.collect();
    rest.reverse();
    rest
}

/// The indexes of the `times` to keep. `times` is sorted newest first.
fn kept(times: &[Timestamp], keep: Keep) -> BTreeSet<usize> {
    let periods = [
        (keep.hourly, "%Y-%m-%d %H"),
        (keep.daily, "%Y-%m-%d"),
        (keep.weekly, "%G-%V"),
        (keep.monthly, "%Y-%m"),
    ];
    let mut kept: BTreeSet<_> = (0..keep.last.unwrap_or(0).min(times.len())).collect();
    for (count, format) in periods {
        let mut periods: Vec<_> = times
            .iter()
            .map(|time| time.strftime(format).to_string())
            .enumerate()
            .collect();
        periods.dedup_by(|later, first| later.1 == first.1);
        kept.extend(periods.iter().take(count.unwrap_or(0)).map(|(at, _)| *at));
    }
    kept
}

#[cfg(test)]
mod tests {
    use k8s_openapi::jiff::SignedDuration;

    use super::*;

    /// The times that are kept, of one snapshot every six hours for ten weeks before Sunday, 3 January 2027.
    fn kept_of_many(keep: Keep) -> Vec<String> {
        let last: Timestamp = "2027-01-03T18:00:00Z".parse().unwrap();
        let times: Vec<_> = (0..280)
            .map(|count| last - SignedDuration::from_hours(6 * count))
            .collect();
        kept(&times, keep)
            .into_iter()
            .map(|at| times[at].strftime("%m-%d %H").to_string())
            .collect()
    }

    #[test]
    fn a_full_store_counts_the_predecessors_snapshots_but_keeps_the_newest_of_each() {
        // Each letter is the cluster of an hour's snapshot. a and e began empty, and the others were restored.
        for (clusters, limit, expected) in [
            ("aaab", 3, Some(0)),
            ("aabb", 3, Some(0)),
            ("abbb", 3, Some(1)),
            ("abcc", 3, Some(2)),
            ("aab", 3, None),
            ("ab", 1, None),
            ("aaae", 3, None),
            ("aabab", 2, None),
            // A capital letter is the snapshot that does not fit, of a cluster that was restored from the snapshot 0.
            ("abbbC", 3, Some(1)),
            ("abccD", 3, Some(2)),
            ("aaaaB", 2, Some(1)),
            ("aaaB", 3, None),
            ("abcD", 1, None),
            ("abbbE", 3, None),
        ] {
            let entry = |(hour, cluster): (usize, char)| {
                let cluster = cluster.to_ascii_lowercase();
                let id = i64::from(cluster.to_digit(16).unwrap());
                let revision = if "ae".contains(cluster) { id } else { id * RESTORED };
                let entry = serde_json::json!({
                    "key": hour.to_string(), "takenAt": format!("2027-01-01T0{hour}:00:00Z"), "revision": revision, "schedule": "s",
                    "clusterID": cluster, "etcdVersion": "3.6.16", "size": 1, "storedSize": 1, "sha256": "", "pin": "0",
                });
                serde_json::from_value(entry).unwrap()
            };
            let mut history = History {
                snapshots: clusters.chars().enumerate().map(entry).collect(),
                ..History::default()
            };
            let last = history.snapshots.last().unwrap().clone();
            history.snapshots.pop_if(|_| clusters.ends_with(char::is_uppercase));
            let keep = Keep {
                last: Some(limit),
                ..Keep::default()
            };
            let found = expendable(&history, &last, keep);
            assert_eq!(
                found,
                expected.map(|hour: usize| &history.snapshots[hour]),
                "{clusters}"
            );
        }
    }

    #[test]
    fn each_rule_keeps_the_newest_of_its_periods() {
        let none = Keep::default();
        let three = Some(3);
        assert_eq!(
            kept_of_many(Keep { last: three, ..none }),
            ["01-03 18", "01-03 12", "01-03 06"]
        );
        assert_eq!(
            kept_of_many(Keep { hourly: three, ..none }),
            ["01-03 18", "01-03 12", "01-03 06"]
        );
        assert_eq!(
            kept_of_many(Keep { daily: three, ..none }),
            ["01-03 18", "01-02 18", "01-01 18"]
        );
        assert_eq!(
            kept_of_many(Keep { weekly: three, ..none }),
            ["01-03 18", "12-27 18", "12-20 18"]
        );
        assert_eq!(
            kept_of_many(Keep { monthly: three, ..none }),
            ["01-03 18", "12-31 18", "11-30 18"]
        );
        let both = Keep {
            last: Some(1),
            daily: Some(2),
            ..none
        };
        assert_eq!(kept_of_many(both), ["01-03 18", "01-02 18"]);
    }

    #[test]
    fn only_the_own_schedule_loses_snapshots_and_never_the_new_one() {
        let of_cluster = |hour: u32, schedule: Option<&str>, id: u64| SavedSnapshot {
            key: format!("prod/db/20270101T{hour:02}0000Z-1"),
            taken_at: format!("2027-01-01T{hour:02}:00:00Z"),
            revision: 1,
            cluster_id: muster_api::HexId(id),
            etcd_version: "3.6.16".to_owned(),
            size: 1,
            stored_size: 1,
            sha256: String::new(),
            encrypted: false,
            verified: false,
            doubtful: false,
            schedule: schedule.map(str::to_owned),
            seconds: 0,
            pin: None,
            pruned: vec![],
            instance: None,
        };
        let entry = |hour: u32, schedule: Option<&str>| of_cluster(hour, schedule, 1);
        // A clock was wrong, so the snapshot with the latest time is not the new one.
        let new = entry(5, Some("a"));
        let entries = vec![
            entry(3, Some("a")),
            of_cluster(2, Some("a"), 2),
            entry(4, Some("b")),
            entry(4, None),
            new.clone(),
            entry(9, Some("a")),
        ];
        let one = Keep {
            last: Some(1),
            ..Keep::default()
        };
        let gone = superfluous(entries.clone(), &new, one);
        assert_eq!(gone, [entry(3, Some("a"))]);
        let doubtful = SavedSnapshot {
            doubtful: true,
            ..entry(4, Some("a"))
        };
        let two = Keep { last: Some(2), ..one };
        let entries_with = [entries.clone(), vec![doubtful.clone()]].concat();
        assert_eq!(superfluous(entries_with, &new, two), [doubtful]);
        let none = Keep {
            last: Some(0),
            ..Keep::default()
        };
        assert_eq!(superfluous(entries, &new, none), [entry(3, Some("a"))]);
    }
}
