//! The progress of a transfer, on a terminal only.

use std::io::{IsTerminal as _, Write as _, stderr};
use std::time::{Duration, Instant};

use crate::text::{bytes, percent};

/// Time between two lines that people can still read.
const PAUSE: Duration = Duration::from_millis(250);

/// A line that is written again and again.
pub(crate) struct TransferProgress {
    /// None if nobody watches.
    shown: Option<Instant>,
    start: Instant,
}

impl TransferProgress {
    pub(crate) fn start() -> Self {
        let start = Instant::now();
        Self {
            shown: stderr().is_terminal().then_some(start),
            start,
        }
    }

    /// Shows the bytes that are there and those that are still to come.
    pub(crate) fn show(&mut self, received: u64, remaining: u64) {
        if self.shown.is_some_and(|shown| shown.elapsed() >= PAUSE) {
            self.shown = Some(Instant::now());
            let line = line(received, remaining, self.start.elapsed());
            let _ = write!(stderr(), "\r\x1b[K{line}");
        }
    }
}

/// The line goes with it: what follows is the outcome.
impl Drop for TransferProgress {
    fn drop(&mut self) {
        if self.shown.is_some() {
            let _ = write!(stderr(), "\r\x1b[K");
        }
    }
}

fn line(received: u64, remaining: u64, elapsed: Duration) -> String {
    let whole = received + remaining;
    let milliseconds = u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX).max(1);
    let rate = received.saturating_mul(1000) / milliseconds;
    let [received_text, whole_text, rate_text] = [received, whole, rate].map(bytes);
    format!(
        "{received_text} of {whole_text} ({}), {rate_text}/s",
        percent(received, whole)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_has_the_share_and_the_rate() {
        let shown = line(64 << 20, 192 << 20, Duration::from_secs(2));
        assert_eq!(shown, "64 MiB of 256 MiB (25%), 32 MiB/s");
        assert_eq!(line(0, 0, Duration::ZERO), "0 B of 0 B (0%), 0 B/s");
    }
}
