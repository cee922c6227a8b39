//! The bucket `lease` at the target. A watch shows neither grants, renewals nor revocations, only the leases of keys.
//!
//! So once a revision was applied, a lease exists only if a live key uses it. A lease without keys may have been revoked,
//! and a client copes better with a lost lease than with one that comes back. Each lease starts with its full TTL, because
//! the remaining TTL in the base may have been renewed since.

use std::collections::{BTreeMap, HashMap};

use muster_bolt::Bucket;
use prost::Message as _;

use crate::error::{ReplayError, Result};
use crate::ledger::Ledger;
use crate::set::BitSet;

pub(crate) const BUCKET: &[u8] = b"lease";
/// The TTL of a lease that nothing is known about, in seconds. Without a record, its keys would never expire.
const UNKNOWN_TTL: i64 = 60;

/// `leasepb.Lease`, without the remaining TTL.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Lease {
    #[prost(int64, tag = "1")]
    pub(crate) id: i64,
    #[prost(int64, tag = "2")]
    pub(crate) ttl: i64,
}

/// The TTL of a lease that had the `earlier` one. A client can grant an ID again, so the `later` one counts. But segments of
/// format 3 have [`UNKNOWN_TTL`] for a lease that was gone, so that value never shortens a lease.
pub(crate) fn latest_ttl(earlier: Option<i64>, later: i64) -> i64 {
    match earlier {
        Some(known) if later == UNKNOWN_TTL => known.max(later),
        _ => later,
    }
}

/// Replaces the base's leases in `bucket` with those of the `live` records. Returns how many have an unknown TTL.
pub(crate) fn fold(
    bucket: &mut Bucket,
    ttls: &HashMap<i64, i64>,
    ledger: &Ledger,
    live: &BitSet,
    base_revision: i64,
) -> Result<u64> {
    let mut last_uses = BTreeMap::new();
    for entry in ledger.entries() {
        let entry = entry?;
        if entry.lease != 0 && live.contains(entry.number) {
            last_uses.insert(entry.lease, entry.revision);
        }
    }
    let base = std::mem::take(bucket);
    bucket.sequence = base.sequence;
    let mut unknown = 0;
    for (id, last_use) in last_uses {
        let key = id.to_be_bytes();
        let in_base = base.value(&key).map(Lease::decode).transpose();
        let in_base = in_base.map_err(|_| ReplayError::Corrupt(format!("lease {id:x} cannot be decoded")))?;
        let in_base = in_base.map(|lease| lease.ttl);
        let ttl = match ttls.get(&id).map(|ttl| latest_ttl(in_base, *ttl)).or(in_base) {
            Some(ttl) => ttl,
            // The source lacks this lease too, and never expires its keys.
            None if last_use <= base_revision => continue,
            None => {
                unknown += 1;
                UNKNOWN_TTL
            }
        };
        bucket.put(&key, Lease { id, ttl }.encode_to_vec());
    }
    Ok(unknown)
}
