//! Closes the holes that a slow listing shows in a timeline.
//!
//! A directory walk has no order, so it can miss a segment that is written meanwhile and still see a later one. Segments are
//! written in order, so all that precede a listed one exist when a second listing begins.

use std::collections::BTreeMap;

use crate::formats::segment::SegmentName;

/// Whether revisions are missing between two of these sorted segments of one timeline.
pub(super) fn has_hole(segments: &[SegmentName]) -> bool {
    let is_hole = |pair: &[SegmentName]| pair[0].timeline == pair[1].timeline && pair[0].last < pair[1].after;
    segments.windows(2).any(is_hole)
}

/// The sorted `second` listing, as far as the sorted `first` one reached in each timeline. Beyond that it may have holes itself.
pub(super) fn settled(first: &[SegmentName], mut second: Vec<SegmentName>) -> Vec<SegmentName> {
    let newest: BTreeMap<_, _> = first.iter().map(|name| (name.timeline, name)).collect();
    second.retain(|name| newest.get(&name.timeline).is_some_and(|newest| name <= *newest));
    second
}

#[cfg(test)]
mod tests {
    use k8s_openapi::jiff::Timestamp;

    use super::*;
    use crate::formats::segment::TimelineId;

    fn listing(ends: &[i64]) -> Vec<SegmentName> {
        let name = |last: &i64| SegmentName {
            timeline: TimelineId::new(Timestamp::UNIX_EPOCH, muster_api::HexId(1), None),
            after: last - 1,
            last: *last,
            from: Timestamp::UNIX_EPOCH,
            to: Timestamp::UNIX_EPOCH,
            catch_up: false,
            size: 1,
            checksum: 0,
        };
        ends.iter().map(name).collect()
    }

    #[test]
    fn a_second_listing_closes_the_holes_of_a_slow_one_but_not_real_ones() {
        let first = listing(&[1, 2, 4]);
        assert!(has_hole(&first));
        let closed = settled(&first, listing(&[1, 2, 3, 4, 5, 7]));
        assert_eq!(closed, listing(&[1, 2, 3, 4]));
        assert!(!has_hole(&closed));
        assert_eq!(settled(&first, listing(&[1, 2, 4, 5])), first);
    }
}
