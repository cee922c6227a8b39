//! Looks up the granted TTLs of the leases that puts refer to. A watch shows only their IDs.

use std::collections::{BTreeSet, HashMap};
use std::time::{Duration, Instant};

use futures::{StreamExt as _, stream};

use super::member::{EtcdFailure, Member};
use crate::formats::segment::{Event, Lease};

/// The TTL of a lease that is gone already. A restore then takes the TTL from the base or from an earlier segment.
const GONE: i64 = 0;
/// The number of concurrent requests.
const AT_A_TIME: usize = 32;
/// How long a TTL is trusted. A client that chooses its IDs can grant the same one again with another TTL.
const FRESH: Duration = Duration::from_secs(60);
/// The most leases that are cached in each generation.
const MOST: usize = 20_000;

pub(super) struct Leases {
    fresh: HashMap<i64, i64>,
    /// The previous generation, for leases that have expired by the time they are looked up again.
    stale: HashMap<i64, i64>,
    since: Instant,
}

impl Leases {
    pub(super) fn new() -> Self {
        Self {
            fresh: HashMap::new(),
            stale: HashMap::new(),
            since: Instant::now(),
        }
    }

    /// Looks up the leases of these events that are not cached.
    ///
    /// # Errors
    /// A request failed. A guessed TTL could expire keys too early after a restore, so the revisions are fetched again
    /// instead.
    pub(super) async fn learn(
        &mut self,
        member: &Member,
        events: impl Iterator<Item = &Event>,
    ) -> Result<(), EtcdFailure> {
        if self.since.elapsed() > FRESH || self.fresh.len() > MOST {
            (self.stale, self.since) = (std::mem::take(&mut self.fresh), Instant::now());
        }
        let unknown = ids(events).into_iter().filter(|id| !self.fresh.contains_key(id));
        let asked = stream::iter(unknown.collect::<Vec<_>>()).map(async |id| (id, member.granted_ttl(id).await));
        let mut answers = asked.buffer_unordered(AT_A_TIME);
        while let Some((id, ttl)) = answers.next().await {
            let ttl = ttl?.or_else(|| self.stale.get(&id).copied());
            self.fresh.insert(id, ttl.unwrap_or(GONE));
        }
        Ok(())
    }

    /// The leases of events that were just learned.
    pub(super) fn of(&self, events: &[Event]) -> Vec<Lease> {
        let known = |id| self.fresh.get(&id).map(|&ttl| Lease { id, ttl });
        ids(events.iter()).into_iter().filter_map(known).collect()
    }
}

fn ids<'a>(events: impl Iterator<Item = &'a Event>) -> BTreeSet<i64> {
    events.map(|event| event.lease).filter(|id| *id != 0).collect()
}
