//! The check for a history that would not fit after a rollout.

use super::{Diagnosis, Examined};
use crate::postponed_compaction::{ADVICE, risk};

pub(super) fn postponed_compaction(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let used = examined.detail.figures().map(|status| status.database_bytes_in_use);
    let risk = used.max().and_then(|used| risk(examined.cluster, used));
    Vec::from_iter(risk.map(|risk| Diagnosis::warning(risk, ADVICE)))
}

#[cfg(test)]
mod tests {
    use super::super::tests::examined;
    use crate::view::tests::healthy;

    #[test]
    fn a_periodic_retention_needs_a_quota_for_twice_the_bytes_in_use() {
        let periodic = "--auto-compaction-retention=1h";
        for (option, percent, is_warned) in [(periodic, 50, true), (periodic, 40, false), ("", 50, false)] {
            let mut example = healthy();
            example.cluster.spec.etcd_options = vec![option.into()];
            let used = example.cluster.spec.quota() / 100 * percent;
            let found = examined(&example, |detail| {
                detail.seats[1].etcd.as_mut().unwrap().database_bytes_in_use = used;
            });
            let warnings = found
                .iter()
                .filter(|found| found.sentence.contains("postpone etcd's next compaction"));
            assert_eq!(
                warnings.count(),
                usize::from(is_warned),
                "{option} {percent}: {found:?}"
            );
        }
    }
}
