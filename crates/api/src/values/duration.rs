//! Durations as Go writes them, such as `1h30m` or `2160h0m0s`, and in a spec also with leading days, such as `90d`.

use std::time::Duration;

use k8s_openapi::jiff::{Span, SpanRelativeTo};

/// Seconds of each unit.
pub(crate) const MINUTE: u64 = 60;
pub(crate) const HOUR: u64 = 60 * MINUTE;
pub(crate) const DAY: u64 = 24 * HOUR;

/// The regular expression of a number in a duration.
const NUMBER: &str = "([0-9]+[.]?[0-9]*|[.][0-9]+)";

/// The regular expression of one number with one of Go's units.
pub(crate) fn go_part() -> String {
    format!("{NUMBER}(ns|us|µs|μs|ms|s|m|h)")
}

/// The regular expression of a duration in a spec.
#[must_use]
pub fn pattern() -> String {
    let part = go_part();
    format!("^({NUMBER}d|{part})({part})*$")
}

/// Reads a duration of a spec, rounded to seconds; `None` if the text has another form.
#[must_use]
pub fn parse(text: &str) -> Option<Duration> {
    let seconds = match text.split_once('d') {
        Some((days, "")) => number(days)? * DAY as f64,
        Some((days, rest)) => number(days)? * DAY as f64 + go_seconds(rest)?,
        None => go_seconds(text)?,
    };
    Duration::try_from_secs_f64(seconds.round()).ok()
}

/// Reads a duration as people type it, from `100ms` to `1 week 2 days`, without rounding.
#[must_use]
pub fn parse_typed(text: &str) -> Option<Duration> {
    let span: Span = text.trim().to_lowercase().parse().ok()?;
    span.to_duration(SpanRelativeTo::days_are_24_hours())
        .ok()?
        .try_into()
        .ok()
}

/// The seconds of one or more numbers, each with one of Go's units.
pub(crate) fn go_seconds(mut text: &str) -> Option<f64> {
    let mut seconds = 0.0;
    loop {
        let (digits, rest) = text.split_at(text.find(|sign| !is_numeric(sign))?);
        let (unit, rest) = rest.split_at(rest.find(is_numeric).unwrap_or(rest.len()));
        let factor = match unit {
            "h" => HOUR as f64,
            "m" => MINUTE as f64,
            "s" => 1.0,
            "ms" => 1e-3,
            "us" | "µs" | "μs" => 1e-6,
            "ns" => 1e-9,
            _ => return None,
        };
        seconds += number(digits)? * factor;
        if rest.is_empty() {
            return Some(seconds);
        }
        text = rest;
    }
}

fn is_numeric(sign: char) -> bool {
    sign.is_ascii_digit() || sign == '.'
}

fn number(text: &str) -> Option<f64> {
    text.chars().all(is_numeric).then(|| text.parse().ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_duration_may_have_words_and_fractions_of_a_second() {
        for (text, millis) in [
            ("100ms", 100),
            ("2min 30s", 150_000),
            ("10 Minutes", 600_000),
            ("1day", 86_400_000),
        ] {
            assert_eq!(parse_typed(text), Some(Duration::from_millis(millis)), "{text}");
        }
        assert_eq!(["30", "-1s", "soon"].map(parse_typed), [None; 3]);
    }
}
