//! Exponential backoff, built on the `backon` crate.

use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};

/// An endless sequence of retry delays that double up to a maximum.
#[derive(Debug)]
pub(crate) struct Backoff {
    builder: ExponentialBuilder,
    pauses: ExponentialBackoff,
    longest: Duration,
}

impl Backoff {
    /// A backoff without jitter, for a server in the same pod.
    pub(crate) fn new(first: Duration, longest: Duration) -> Self {
        let builder = ExponentialBuilder::new()
            .with_min_delay(first)
            .with_max_delay(longest)
            .without_max_times();
        Self {
            builder,
            pauses: builder.build(),
            longest,
        }
    }

    /// A backoff whose jitter can double each delay, for a server with many clients.
    pub(crate) fn with_jitter(first: Duration, longest: Duration) -> Self {
        let mut backoff = Self::new(first, longest);
        // backon's default seed is the same in every process.
        backoff.builder = backoff.builder.with_jitter().with_jitter_seed(rand::random());
        backoff.reset();
        backoff
    }

    /// The next delay.
    pub(crate) fn pause(&mut self) -> Duration {
        self.pauses.next().unwrap_or(self.longest)
    }

    /// Returns to the initial delay.
    pub(crate) fn reset(&mut self) {
        self.pauses = self.builder.build();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: Duration = Duration::from_millis(100);
    const LONGEST: Duration = Duration::from_millis(500);

    #[test]
    fn delays_double_up_to_the_maximum() {
        let mut backoff = Backoff::new(FIRST, LONGEST);
        let millis: Vec<_> = (0..100).map(|_| backoff.pause().as_millis()).collect();
        assert_eq!(millis[..4], [100, 200, 400, 500]);
        assert!(millis[4..].iter().all(|pause| *pause == 500));
        backoff.reset();
        assert_eq!(backoff.pause(), FIRST);
    }

    #[test]
    fn jitter_is_random_and_at_most_doubles_a_delay() {
        let pauses = || {
            let mut backoff = Backoff::with_jitter(FIRST, LONGEST);
            [backoff.pause(), backoff.pause(), backoff.pause()]
        };
        let (one, other) = (pauses(), pauses());
        assert_ne!(one, other);
        assert!((FIRST..=FIRST * 2).contains(&one[0]), "{one:?}");
    }
}
