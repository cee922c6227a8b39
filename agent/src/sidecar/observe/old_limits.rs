//! Compares the seats' limits with those of the cluster that is being migrated.
//!
//! A member whose database exceeds its own quota raises `NOSPACE` for all members. Request limits are checked only by the
//! member that a client talks to, so lower ones would refuse clients as they move to the seats.

use std::time::{Duration, Instant};

use futures::future::try_join_all;
use muster_api::values::flags::limits::{EtcdLimit, QUOTA, REQUEST_BYTES, TXN_OPS};
use muster_membership::LimitGap;

use crate::etcd::{DatabaseUsage, Etcd, Failure};

/// How long the probe results are cached.
const CACHE_TTL: Duration = Duration::from_secs(30);

/// The result of the last probes for request limits.
#[derive(Debug, Default)]
pub(super) struct OldLimits(Option<(Instant, Option<LimitGap>)>);

impl OldLimits {
    /// Returns a request limit that is higher at one of `urls` than with `options`.
    ///
    /// # Errors
    /// The URL of a member whose probe was inconclusive, and the cause. The next call probes again.
    pub(super) async fn request_gap(
        &mut self,
        etcd: &Etcd,
        urls: &[String],
        options: &[String],
    ) -> Result<Option<LimitGap>, (String, Failure)> {
        if let Some((at, gap)) = &self.0
            && at.elapsed() <= CACHE_TTL
        {
            return Ok(gap.clone());
        }
        let probes = urls.iter().map(async |url| {
            probe(etcd, url, options)
                .await
                .map_err(|failure| (url.clone(), failure))
        });
        let gap = try_join_all(probes).await?.into_iter().flatten().next();
        self.0 = Some((Instant::now(), gap.clone()));
        Ok(gap)
    }
}

async fn probe(etcd: &Etcd, url: &str, options: &[String]) -> Result<Option<LimitGap>, Failure> {
    let gap = |limit: EtcdLimit| LimitGap {
        flag: limit.flag,
        here: limit.of(options),
        needed: None,
    };
    if etcd.accepts_more_operations(url, TXN_OPS.of(options)).await? {
        return Ok(Some(gap(TXN_OPS)));
    }
    let larger = etcd.accepts_more_bytes(url, REQUEST_BYTES.of(options)).await?;
    Ok(larger.then(|| gap(REQUEST_BYTES)))
}

/// Returns the quota that the seats need, if `options` give them less: that of the old members. etcd 3.5 does not
/// report its quota, so there it is the database size plus 25%.
pub(super) fn quota_gap(old: &[DatabaseUsage], options: &[String]) -> Option<LimitGap> {
    let needs = |usage: &DatabaseUsage| {
        usage
            .quota
            .map_or(usage.size + usage.size / 4, |quota| quota.max(usage.size))
    };
    let (needed, here) = (old.iter().map(needs).max()?, QUOTA.of(options));
    (here < needed).then_some(LimitGap {
        flag: QUOTA.flag,
        here,
        // A negative quota means unlimited.
        needed: Some(i64::try_from(needed).unwrap_or(-1)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seats_need_the_old_quota_or_headroom_above_the_old_database() {
        let needed = |size, quota, here: &str| {
            let old = DatabaseUsage {
                size,
                quota,
                ..DatabaseUsage::default()
            };
            let options = [format!("--quota-backend-bytes={here}")];
            quota_gap(&[DatabaseUsage::default(), old], &options).and_then(|gap| gap.needed)
        };
        assert_eq!(needed(12_000_000, None, "8000000"), Some(15_000_000));
        assert_eq!(needed(12_000_000, None, "15000000"), None);
        assert_eq!(needed(1, Some(8 << 30), "0"), Some(8 << 30));
        assert_eq!(needed(1, Some(2 << 30), "0"), None);
        assert_eq!(needed(1, Some(u64::MAX), "0"), Some(-1));
        assert_eq!(needed(1, Some(u64::MAX), "-1"), None);
    }
}
