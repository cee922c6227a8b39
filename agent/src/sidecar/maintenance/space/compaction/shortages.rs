//! Remembers which other members lack room for their Raft log. A member that is short of memory is also likely to respond late,
//! so a missing report must not count as room.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::{MemberId, Time};

/// How long a shortage counts without another report. A member that is down must not keep the others from making room.
const KEPT: Duration = Duration::from_secs(30);

/// The last reported shortage of each member.
#[derive(Debug, Default)]
pub(super) struct Shortages(BTreeMap<MemberId, (Time, String)>);

impl Shortages {
    /// Records the reports that have arrived, and returns the first shortage that counts.
    pub(super) fn first(
        &mut self,
        reports: impl IntoIterator<Item = (MemberId, Option<String>)>,
        now: Time,
    ) -> Option<String> {
        for (member, shortage) in reports {
            match shortage {
                Some(shortage) => self.0.insert(member, (now, shortage)),
                None => self.0.remove(&member),
            };
        }
        self.0.retain(|_, (at, _)| now.since(*at) < KEPT);
        self.0.values().next().map(|(_, shortage)| shortage.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortage_outlasts_a_missing_report_but_not_its_cure_or_a_long_silence() {
        let mut known = Shortages::default();
        for (second, is_short, counts) in [
            (0, Some(true), true),
            (29, None, true),
            (30, None, false),
            (40, Some(true), true),
            (42, Some(false), false),
        ] {
            let report = is_short.map(|it| (MemberId(1), it.then(|| "no room".to_owned())));
            let reports = report.into_iter().chain([(MemberId(2), None)]);
            assert_eq!(known.first(reports, Time(second * 1_000)).is_some(), counts, "{second}");
        }
    }
}
