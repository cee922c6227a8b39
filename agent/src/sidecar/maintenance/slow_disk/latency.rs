//! Derives a member's recent fsync latency from readings of etcd's histogram. No I/O and no clock.
//!
//! A *sample* is the mean duration of the WAL fsyncs between two readings. A conclusion needs [`SAMPLES`] consecutive
//! samples that agree, so a single stall changes nothing.

use std::time::{Duration, Instant};

/// The latency from which a disk is slow: five times etcd's recommended limit.
const SLOW: Duration = Duration::from_millis(50);
/// The latency below which a slow disk has recovered.
const RECOVERED: Duration = Duration::from_millis(25);
const SAMPLES: usize = 3;
/// The fewest fsyncs in a sample. With few writes, a sample spans several readings.
const FEWEST_FSYNCS: u64 = 3;
/// The time without a new sample after which nothing is known about the disk.
const LIFETIME: Duration = Duration::from_secs(600);
/// A slow sample counts against the disk only if it is this many times the delay of a request that needs no disk.
const CPU_MARGIN: u32 = 4;

/// A reading of etcd's histogram of WAL fsyncs.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Histogram {
    /// When the etcd process started, in seconds since 1970. A restart resets the histogram.
    pub(super) started: f64,
    pub(super) count: u64,
    pub(super) seconds: f64,
}

#[derive(Debug, Clone, Copy)]
struct Sample {
    mean: Duration,
    /// Whether etcd was waiting for the CPU. It times an fsync until its thread runs again, so that looks like a slow disk.
    starved: bool,
    at: Instant,
    /// The member's applied raft index at that time.
    index: u64,
}

impl Sample {
    /// The latency that is known to be the disk's.
    fn of_disk(&self) -> Duration {
        if self.starved { Duration::ZERO } else { self.mean }
    }
}

/// A lower bound on the last [`SAMPLES`] samples.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Bound {
    pub(super) latency: Duration,
    /// The applied raft index at the oldest sample. Unlike a time, it means the same on every member.
    pub(super) index: u64,
}

/// The recent fsync latency of one member.
#[derive(Debug, Default)]
pub(super) struct Latency {
    /// The reading that completed the last sample.
    baseline: Histogram,
    /// The last samples, oldest first.
    samples: Vec<Sample>,
    /// The latency in the seat's status, while the disk is slow.
    published: Option<Duration>,
}

impl Latency {
    /// Whether there is a sample that has not expired.
    pub(super) fn is_known(&self, now: Instant) -> bool {
        !self.recent(now).is_empty()
    }

    /// Whether `reading` completes a slow sample, for which [`Self::note`] needs the CPU delay.
    pub(super) fn needs_cpu_delay(&self, reading: Histogram, now: Instant) -> bool {
        self.mean_until(reading, now).is_some_and(|mean| mean >= SLOW)
    }

    /// Records a reading, and returns whether it completed a sample. `cpu_delay` is the time that etcd took for a request
    /// that needs no disk.
    pub(super) fn note(&mut self, reading: Histogram, cpu_delay: Duration, index: u64, now: Instant) -> bool {
        let Some(mean) = self.mean_until(reading, now) else {
            return false;
        };
        if !self.is_known(now) {
            *self = Self::default();
        }
        self.baseline = reading;
        self.samples.push(Sample {
            mean,
            starved: cpu_delay * CPU_MARGIN > mean,
            at: now,
            index,
        });
        self.samples.drain(..self.samples.len().saturating_sub(SAMPLES));
        self.published = self.next_published();
        true
    }

    /// The latency for the seat's status; `None` unless the disk is slow.
    pub(super) fn published(&self, now: Instant) -> Option<Duration> {
        self.published.filter(|_| self.is_known(now))
    }

    /// Whether planned transfers should avoid this member. One sample is enough: in a rollout, a pod has had time for no more.
    pub(super) fn is_avoided(&self, now: Instant) -> bool {
        let newest = self.recent(now).last();
        newest.is_some_and(|sample| self.published.is_some() || sample.mean >= SLOW)
    }

    /// The lowest latency, if the disk was slow in every sample.
    pub(super) fn at_least(&self, now: Instant) -> Option<Bound> {
        let samples: &[Sample; SAMPLES] = self.recent(now).try_into().ok()?;
        let latency = samples.iter().map(Sample::of_disk).min()?;
        let index = samples.first()?.index;
        (latency >= SLOW).then_some(Bound { latency, index })
    }

    /// The highest latency, if there are enough samples and none is slow.
    pub(super) fn at_most(&self, now: Instant) -> Option<Duration> {
        let samples: &[Sample; SAMPLES] = self.recent(now).try_into().ok()?;
        let latency = samples.iter().map(|sample| sample.mean).max()?;
        (latency < SLOW).then_some(latency)
    }

    /// The applied raft index at the newest sample; 0 if there is none.
    pub(super) fn index(&self, now: Instant) -> u64 {
        self.recent(now).last().map_or(0, |sample| sample.index)
    }

    fn recent(&self, now: Instant) -> &[Sample] {
        match self.samples.last() {
            Some(newest) if now.duration_since(newest.at) < LIFETIME => &self.samples,
            _ => &[],
        }
    }

    /// The mean of the fsyncs since the last sample, if there are enough. The first sample needs only one.
    fn mean_until(&self, reading: Histogram, now: Instant) -> Option<Duration> {
        let continues = reading.started == self.baseline.started && reading.count >= self.baseline.count;
        let baseline = if continues { self.baseline } else { Histogram::default() };
        let count = reading.count - baseline.count;
        if count < if self.is_known(now) { FEWEST_FSYNCS } else { 1 } {
            return None;
        }
        Duration::try_from_secs_f64((reading.seconds - baseline.seconds) / count as f64).ok()
    }

    /// Each change is a write to the API server, so the value changes only when every sample is far from it.
    fn next_published(&self) -> Option<Duration> {
        let samples: &[Sample; SAMPLES] = self.samples.as_slice().try_into().ok()?;
        let mut latencies = samples.map(|sample| sample.of_disk());
        latencies.sort();
        let [lowest, median, highest] = latencies;
        match self.published {
            _ if highest < RECOVERED => None,
            Some(shown) if lowest <= shown * 3 / 2 && highest >= shown * 2 / 3 => Some(shown),
            shown if lowest < SLOW => shown.map(|_| highest),
            _ => Some(median),
        }
    }
}
