//! The volumes of two clusters have met, no administrator acts, and any pod may restart or be late, any number of times.
//!
//! The Service may then change its history only towards the cluster that the birth record names, and so at most once.

use super::{OLD, Record, SEATS, UNRELATED, World};
use crate::exhaustive::{Broken, ensure};

impl World {
    /// Stopped seats with the data of these clusters, under a formed record. Clients have last seen `history`.
    #[must_use]
    pub fn restarting(data: [u8; SEATS], record: Record, history: u8) -> Self {
        let known = data.into_iter().chain([record.cluster]);
        Self {
            record: Record { formed: true, ..record },
            history: Some(history),
            served: known.clone().fold(0, |served, cluster| served | 1 << cluster),
            clusters: known.filter(|cluster| *cluster != UNRELATED).fold(OLD, u8::max),
            ..Self::reinstalled(data, 0, 0)
        }
    }

    /// The states after an agent has restarted, or a pod has gone.
    pub(super) fn restarts(&self) -> Vec<Self> {
        let mut next = vec![];
        if self.history.is_none() {
            return next;
        }
        for seat in 0..SEATS {
            let mut after = self.clone();
            after.forget(seat);
            next.push(after.clone());
            after.seats[seat].running = false;
            after.seats[seat].up = false;
            next.push(after);
        }
        next
    }

    /// Excuses a start after the whole wait for a seat that stays away, unless the record has given that cluster up.
    pub(super) fn excuse_late_start(&mut self, seat: usize) {
        let cluster = self.seats[seat].volume.data;
        let is_given_up = self.record.predecessors() >> cluster & 1 == 1 || self.record.abandoned == cluster;
        let is_away = self.seats.iter().any(|seat| !seat.up);
        if is_away && cluster != self.record.cluster && !is_given_up {
            self.history = self.history.and(Some(cluster));
        }
    }

    /// This state with the history that the Service has now.
    pub(super) fn with_history(mut self) -> Result<Self, Broken> {
        let Some(before) = self.history else {
            return Ok(self);
        };
        for seat in 0..SEATS {
            let cluster = self.seats[seat].volume.data;
            if self.serves(seat, cluster) && cluster != before {
                ensure(
                    cluster == self.record.cluster,
                    "the Service leaves the recorded history",
                )?;
                self.history = Some(cluster);
            }
        }
        Ok(self)
    }
}
