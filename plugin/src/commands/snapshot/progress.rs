//! Shows the progress of a transfer, if standard error is a terminal.

use std::io::{IsTerminal as _, Write as _, stderr};
use std::time::{Duration, Instant};

use crate::text::{bytes, percent};

/// Minimum interval between updates, so that the line stays readable.
const PAUSE: Duration = Duration::from_millis(250);

/// A progress line that is redrawn in place.
pub(crate) struct TransferProgress {
    /// When the line was last drawn. `None` without a terminal.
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

    /// Updates the line from the bytes transferred and the bytes remaining.
    pub(crate) fn show(&mut self, received: u64, remaining: u64) {
        if self.shown.is_some_and(|shown| shown.elapsed() >= PAUSE) {
            self.shown = Some(Instant::now());
            let line = line(received, remaining, self.start.elapsed());
            let _ = write!(stderr(), "\r\x1b[K{line}");
        }
    }
}

/// Clears the line, so that the command's result replaces it.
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
    fn the_line_has_the_percentage_and_the_rate() {
        let shown = line(64 << 20, 192 << 20, Duration::from_secs(2));
        assert_eq!(shown, "64 MiB of 256 MiB (25%), 32 MiB/s");
        assert_eq!(line(0, 0, Duration::ZERO), "0 B of 0 B (0%), 0 B/s");
    }
}
