//! Interprets the alarms that the members report.

use std::collections::BTreeSet;

use muster_api::HexId;
use muster_etcd::Alarm;
pub(crate) use muster_etcd::{CORRUPT, NOSPACE};

use crate::etcd::EndpointStatus;

/// The distinct alarms that the members report.
pub(crate) fn raised(members: &[&EndpointStatus]) -> BTreeSet<Alarm> {
    members
        .iter()
        .flat_map(|figures| Alarm::among(&figures.errors))
        .collect()
}

/// The members that the responding members report as corrupt. Returns `None` if it is unclear whose data is correct: an
/// alarm names no member, or the named members are not outnumbered by the other voters.
pub(crate) fn corrupt(members: &[&EndpointStatus]) -> Option<BTreeSet<HexId>> {
    let alarms = raised(members).into_iter().filter(|alarm| alarm.kind == CORRUPT);
    let named: BTreeSet<_> = alarms.map(|alarm| alarm.member).collect();
    let others = members.iter().filter(|figures| !figures.learner);
    let others = others.filter(|figures| !named.contains(&figures.member_id)).count();
    let clear = named.is_empty() || (!named.contains(&HexId(0)) && named.len() < others);
    clear.then_some(named)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::figures;

    #[test]
    fn corruption_is_attributed_only_to_a_named_minority() {
        let corrupt = |errors: &[&str]| {
            let mut members = [0, 1, 2].map(|seat| figures(seat, 1));
            members[1].errors = errors.iter().map(|&error| error.to_owned()).collect();
            corrupt(&members.iter().collect::<Vec<_>>())
        };
        let nobody = Some(BTreeSet::new());
        assert_eq!(
            corrupt(&["etcdserver: no leader", "memberID:162 alarm:NOSPACE "]),
            nobody
        );
        assert_eq!(corrupt(&["memberID:162 alarm:CORRUPT "]), Some([HexId(0xa2)].into()));
        assert_eq!(corrupt(&["alarm:CORRUPT "]), None);
        assert_eq!(
            corrupt(&["memberID:162 alarm:CORRUPT ", "memberID:160 alarm:CORRUPT "]),
            None
        );
    }
}
