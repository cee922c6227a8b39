//! The administrator of the recovery model: requests recoveries, abandons clusters, and applies the patches that seats suggest.

use muster_membership::decide;

use super::{CLUSTERS, Record, SEATS, World};
use crate::time::NOW;

impl World {
    /// Whether the record names a successor whose data no volume has or will have.
    pub(super) fn is_lost(&self, record: Record) -> bool {
        let has = |seat: usize| {
            let volume = self.seats[seat].volume;
            [volume.data, volume.claim].contains(&record.cluster)
        };
        record.predecessor > 0 && !(0..SEATS).any(has)
    }

    /// Whether the predecessor has regained its quorum before the successor is recorded as formed.
    fn is_back(&self) -> bool {
        let before = self.record.predecessor;
        let serves = |seat: usize| self.seats[seat].up && self.serves(seat, before);
        !self.record.formed && before > 0 && (0..SEATS).any(serves)
    }

    /// Whether a successor was abandoned for its predecessor, which has since lost its quorum permanently, while the
    /// successor's volume still has the data. The administrator then reverts the abandonment.
    pub(super) fn is_worth_resuming(&self) -> bool {
        let Record {
            cluster,
            abandoned,
            predecessor,
            ..
        } = self.record;
        let mut volumes = self.seats.iter().map(|seat| seat.volume);
        let old_members = volumes.clone().filter(|volume| volume.data == predecessor).count();
        let has_data = volumes.any(|volume| [volume.data, volume.kept].contains(&cluster));
        abandoned == cluster && predecessor > 0 && old_members < 2 && has_data
    }

    /// The states after each patch that a seat suggests. One that keeps the recorded cluster comes first.
    pub(super) fn patched_as_advised(&self) -> Vec<Self> {
        let recorded = [0, self.record.cluster];
        if self.seats.iter().all(|seat| recorded.contains(&seat.volume.data)) {
            return vec![];
        }
        // An abandoned successor that has started all the same is a second cluster too.
        let has_choices = self.mixes || self.record.abandoned == self.record.cluster;
        let advises = |seat: &usize| self.seats[*seat].up && (has_choices || self.seats[*seat].volume.data == 0);
        let messages = Vec::from_iter((0..SEATS).filter(advises).map(|seat| self.lasting_message(seat)));
        let patches = messages
            .iter()
            .flat_map(|message| message.split('`').skip(1).step_by(2));
        let mut records = Vec::from_iter(patches.filter_map(|patch| self.patched(patch)));
        records.sort_by_key(|record| record.cluster != self.record.cluster);
        let after = |record| Self { record, ..self.clone() };
        records.into_iter().map(after).collect()
    }

    /// The message of a seat that has waited for long.
    fn lasting_message(&self, seat: usize) -> String {
        decide(&self.observed(seat, true), &self.late_memory(seat), NOW).why
    }

    /// The record after a patch that chooses a cluster.
    fn patched(&self, patch: &str) -> Option<Record> {
        let named = |key: &str| {
            let ids = patch.split(&format!("\"{key}\":\"")).nth(1)?.split('"').next()?;
            let number = |id: &str| (1..CLUSTERS).find(|cluster| self.id(*cluster).to_string() == id);
            ids.split(',').map(number).collect::<Option<Vec<u8>>>()
        };
        let (cluster, mut predecessors) = (named("clusterID")?[0], named("predecessors")?);
        Some(Record {
            formed: true,
            cluster,
            founder: self.record.founder.filter(|_| !patch.contains("\"token\":null")),
            predecessor: predecessors.pop()?,
            earlier: predecessors.iter().map(|cluster| 1 << cluster).sum(),
            abandoned: 0,
            ..self.record
        })
    }

    /// An administrator applies a patch that a seat suggests, or makes a request.
    pub(super) fn orders(&self) -> Vec<Self> {
        let Some(left) = self.left.1.checked_sub(1) else {
            return vec![];
        };
        let mut after = self.clone();
        after.left.1 = left;
        let mut orders = after.patched_as_advised();
        orders.extend(self.recovery_orders(after));
        orders
    }

    /// An administrator abandons a successor that has lost its volumes or is no longer needed, and requests a recovery from a
    /// seat without a leader, if there is one.
    pub(super) fn recovery_orders(&self, mut after: Self) -> Vec<Self> {
        if self.is_back() && self.record.abandoned != self.record.cluster {
            after.record.abandoned = self.record.cluster;
            return vec![after];
        }
        if self.is_worth_resuming() {
            after.record.abandoned = 0;
            return vec![after];
        }
        if self.is_lost(self.record) {
            after.record.abandoned = self.record.cluster;
        } else if !self.record.formed && self.record.abandoned != self.record.cluster {
            // A successor that is in progress and not abandoned needs no further request.
            return vec![];
        }
        let order = |seat: usize| {
            let mut after = after.clone();
            if self.mixes {
                after.record = after.record.naming(self.seats[seat].volume.data);
            }
            after.record.recover = Some((seat as u8, self.seats[seat].outage));
            after
        };
        let mut orders: Vec<_> = (0..SEATS).filter(|seat| self.is_leaderless(*seat)).map(order).collect();
        orders.sort_by_key(|order| order.record.cluster != self.record.cluster);
        if orders.is_empty() && after.record != self.record {
            vec![after]
        } else {
            orders
        }
    }
}

impl Record {
    /// The record as the plugin leaves it for a recovery of `cluster`.
    fn naming(self, cluster: u8) -> Self {
        let recoverable = if self.formed { self.cluster } else { self.predecessor };
        if recoverable == cluster {
            return self;
        }
        Self {
            formed: true,
            cluster,
            predecessor: self.cluster,
            earlier: self.predecessors() & !(1 << cluster),
            ..Self::default()
        }
    }

    /// All clusters that it has replaced, as bits.
    pub(super) fn predecessors(self) -> u16 {
        (self.earlier | 1 << self.predecessor) & !1
    }
}
