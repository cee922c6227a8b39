//! Rate-limits base snapshots. Each one loads etcd and the store, and a flapping archiver must not multiply that load.

use std::time::{Duration, Instant};

use muster_api::HexId;

/// How long a base counts against the limit.
const MEMORY: Duration = Duration::from_secs(60 * 60);
/// The number of bases in that time that are not delayed.
const FREE: usize = 4;
/// The delay after those. It doubles with each further base.
const SHORTEST: Duration = Duration::from_secs(10);
const LONGEST: Duration = Duration::from_secs(15 * 60);

/// The recent attempts. Those of another cluster ID do not count: a restored cluster gets its base at once.
#[derive(Debug, Default)]
pub(super) struct Pace(Vec<(HexId, Instant)>);

impl Pace {
    pub(super) fn note(&mut self, cluster: HexId, ended: Instant) {
        self.0.retain(|(_, other)| ended.duration_since(*other) < MEMORY);
        self.0.push((cluster, ended));
    }

    /// How long the next base has to wait.
    pub(super) fn wait(&self, cluster: HexId, now: Instant) -> Duration {
        let own = self.0.iter().filter(|(id, _)| *id == cluster);
        let ages = own.map(|(_, at)| now.duration_since(*at)).filter(|age| *age < MEMORY);
        let Some(excess) = ages.clone().count().checked_sub(FREE) else {
            return Duration::ZERO;
        };
        let pause = LONGEST.min(SHORTEST * (1 << excess.min(10)));
        pause.saturating_sub(ages.min().unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bases_that_follow_each_other_wait_longer_and_longer() {
        let (mut pace, mut now) = (Pace::default(), Instant::now());
        let waits = [(); 12].map(|()| {
            let wait = pace.wait(HexId(1), now);
            now += wait;
            pace.note(HexId(1), now);
            wait.as_secs()
        });
        assert_eq!(waits, [0, 0, 0, 0, 10, 20, 40, 80, 160, 320, 640, 900]);
        assert_eq!(pace.wait(HexId(2), now), Duration::ZERO);
        assert_eq!(pace.wait(HexId(1), now + LONGEST), Duration::ZERO);
    }
}
