//! Assembles complete revisions from watch responses. A fragment can end in the middle of a revision; any other
//! response ends at a revision boundary.

use super::rpc::{WatchEvent, WatchResponse};
use crate::formats::segment::Event;

/// The memory that one revision may take. Only the deletion of some 150,000 keys at once needs more.
const LARGEST: usize = 24 << 20;

/// The events of a revision.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Whole {
    pub(super) number: i64,
    pub(super) events: Vec<Event>,
}

/// The revision with this number does not fit into memory.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Oversized(pub(super) i64);

pub(super) struct Assembler {
    /// The revision at which the watch started. Only its digest is needed, which leaves deletions out, so it is never oversized.
    start: i64,
    partial: Option<Whole>,
    bytes: usize,
}

impl Assembler {
    pub(super) fn new(start: i64) -> Self {
        Self {
            start,
            partial: None,
            bytes: 0,
        }
    }

    /// Adds the revisions that this response completes to `whole`.
    pub(super) fn push(&mut self, response: WatchResponse, whole: &mut Vec<Whole>) -> Result<(), Oversized> {
        for WatchEvent { deleted, kv } in response.events {
            let kv = kv.unwrap_or_default();
            let number = kv.mod_revision;
            whole.extend(self.partial.take_if(|partial| partial.number != number));
            if self.partial.is_none() {
                self.bytes = 0;
            }
            let partial = self.partial.get_or_insert(Whole { number, events: vec![] });
            if deleted && number == self.start {
                continue;
            }
            let event = Event {
                deleted,
                key: kv.key,
                value: kv.value,
                create_revision: kv.create_revision,
                version: kv.version,
                lease: kv.lease,
            };
            self.bytes += event.bytes();
            if self.bytes > LARGEST && number != self.start {
                return Err(Oversized(number));
            }
            // Most revisions have one event, and a Vec would reserve four.
            if partial.events.is_empty() {
                partial.events.reserve_exact(1);
            }
            partial.events.push(event);
        }
        whole.extend(self.partial.take_if(|_| !response.fragment));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd::KeyValue;

    fn deletions(revisions: &[i64], key: usize, fragment: bool) -> WatchResponse {
        let event = |revision: &i64| WatchEvent {
            deleted: true,
            kv: Some(KeyValue {
                key: vec![0; key],
                mod_revision: *revision,
                ..KeyValue::default()
            }),
        };
        WatchResponse {
            fragment,
            events: revisions.iter().map(event).collect(),
            ..WatchResponse::default()
        }
    }

    fn sizes(whole: &[Whole]) -> Vec<(i64, usize)> {
        whole.iter().map(|it| (it.number, it.events.len())).collect()
    }

    #[test]
    fn a_revision_that_spans_fragments_is_held_back_until_it_is_complete() {
        let (mut assembler, mut whole) = (Assembler::new(1), vec![]);
        assembler.push(deletions(&[2, 3, 3], 1, true), &mut whole).unwrap();
        assembler.push(deletions(&[3], 1, true), &mut whole).unwrap();
        assert_eq!(sizes(&whole), [(2, 1)]);
        assembler.push(deletions(&[3, 4], 1, false), &mut whole).unwrap();
        assert_eq!(sizes(&whole), [(2, 1), (3, 4), (4, 1)]);
    }

    #[test]
    fn an_oversized_revision_is_refused_but_a_watch_can_start_at_it() {
        let response = || deletions(&[2, 3, 4, 4], LARGEST / 2, false);
        let mut whole = vec![];
        assert_eq!(Assembler::new(1).push(response(), &mut whole), Err(Oversized(4)));
        assert_eq!(sizes(&whole), [(2, 1), (3, 1)]);
        whole.clear();
        Assembler::new(4).push(response(), &mut whole).unwrap();
        assert_eq!(sizes(&whole).last(), Some(&(4, 0)));
    }
}
