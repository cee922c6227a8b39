//! Lengths of time as a spec has them: a number, and one of the units `d`, `h` and `m`.

use std::time::Duration;

/// Seconds of each unit.
pub(crate) const MINUTE: u64 = 60;
pub(crate) const HOUR: u64 = 60 * MINUTE;
pub(crate) const DAY: u64 = 24 * HOUR;

/// Reads a length of time; none if the text has another form.
pub(crate) fn parse(text: &str) -> Option<Duration> {
    let (end, unit) = text.char_indices().last()?;
    let seconds = match unit {
        'd' => DAY,
        'h' => HOUR,
        'm' => MINUTE,
        _ => return None,
    };
    let number: u64 = text[..end].parse().ok()?;
    Some(Duration::from_secs(number.checked_mul(seconds)?))
}
