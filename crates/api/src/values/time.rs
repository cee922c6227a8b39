//! Times as text, in the format of RFC 3339.
//!
//! [`Timestamp`]'s own parser follows ISO 8601. It accepts incomplete times such as `2027-01-01T03Z`, and rejects some valid
//! ones, so times from users and from a store are read here. Two kinds of valid times are no `Timestamp`, and become the last
//! one before them: a leap second, and the last 26 hours of the year 9999.

use k8s_openapi::jiff::civil::{Date, DateTime};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// Reads a time of RFC 3339, which may have a space in place of the `T`.
#[must_use]
pub fn parse(text: &str) -> Option<Timestamp> {
    let shape = text.to_ascii_uppercase().replace(|it: char| it.is_ascii_digit(), "0");
    let (date, time) = shape.split_once(['T', ' '])?;
    let rest = time.strip_prefix("00:00:00")?;
    let zone = rest.strip_prefix('.').map_or(rest, |it| it.trim_start_matches('0'));
    let is_strict = date == "0000-00-00" && ["Z", "+00:00", "-00:00", "−00:00"].contains(&zone);
    parse_lenient(text).filter(|_| is_strict)
}

/// Like [`parse`], but also accepts numbers without leading zeros, white space between the fields, and the zones `UTC` and
/// `+0100`.
#[must_use]
pub fn parse_lenient(text: &str) -> Option<Timestamp> {
    let mut reader = Reader(text);
    let minute = reader.up_to_minute()?.duration_since(Date::constant(1970, 1, 1).into());
    let since_epoch = minute + reader.seconds()? - reader.zone()?;
    Timestamp::from_duration(since_epoch.clamp(Timestamp::MIN.as_duration(), Timestamp::MAX.as_duration())).ok()
}

/// Whether the text is a date and a time, with or without seconds, that has no zone.
pub(crate) fn lacks_zone(text: &str) -> bool {
    let text = text.replace(' ', "T");
    let mut reader = Reader(&text);
    reader.up_to_minute().is_some() && (reader.0.is_empty() || (reader.seconds().is_some() && reader.0.is_empty()))
}

/// Writes a time in UTC, with the fewest of 0, 3, 6 and 9 decimals that keep it exact.
#[must_use]
pub fn format(time: Timestamp) -> String {
    let is_exact = |decimals: &usize| time.subsec_nanosecond() % 10_i32.pow(9 - *decimals as u32) == 0;
    let decimals = [0, 3, 6].into_iter().find(is_exact).unwrap_or(9);
    format!("{time:.decimals$}")
}

/// The time without its fraction of a second.
#[must_use]
pub fn whole_seconds(time: Timestamp) -> Timestamp {
    Timestamp::from_second(time.as_second()).unwrap_or(time)
}

/// The time without its fraction of a millisecond.
#[must_use]
pub fn whole_millis(time: Timestamp) -> Timestamp {
    Timestamp::from_millisecond(time.as_millisecond()).unwrap_or(time)
}

/// The part of a text that is still to be read.
struct Reader<'a>(&'a str);

impl<'a> Reader<'a> {
    /// Takes the next character if it is one of `any`.
    fn take(&mut self, any: &[char]) -> Option<char> {
        let next = self.0.chars().next().filter(|next| any.contains(next))?;
        self.0 = &self.0[next.len_utf8()..];
        Some(next)
    }

    /// Takes 1 to `most` digits.
    fn digits(&mut self, most: usize) -> Option<&'a str> {
        let count = self.0.bytes().take(most).take_while(u8::is_ascii_digit).count();
        let digits;
        (digits, self.0) = self.0.split_at(count);
        (count > 0).then_some(digits)
    }

    fn skip_space(&mut self) -> &mut Self {
        self.0 = self.0.trim_start();
        self
    }

    /// Takes `separator` and a number of 1 or 2 digits.
    fn field(&mut self, separator: char) -> Option<i8> {
        self.skip_space().take(&[separator])?;
        self.skip_space().digits(2)?.parse().ok()
    }

    fn up_to_minute(&mut self) -> Option<DateTime> {
        let sign = self.skip_space().take(&['+', '-']);
        let year: i16 = self.digits(sign.map_or(4, |_| usize::MAX))?.parse().ok()?;
        let year = if sign == Some('-') { -year } else { year };
        let (month, day) = (self.field('-')?, self.field('-')?);
        self.take(&['T', 't', ' '])?;
        let hour = self.skip_space().digits(2)?.parse().ok()?;
        DateTime::new(year, month, day, hour, self.field(':')?, 0, 0).ok()
    }

    /// Takes the seconds. Decimals after the ninth are ignored.
    fn seconds(&mut self) -> Option<SignedDuration> {
        let seconds = self.field(':').filter(|seconds| *seconds <= 60)?;
        let decimals = match self.take(&['.']) {
            Some(_) => self.digits(usize::MAX)?,
            None => "",
        };
        let exact = SignedDuration::new(seconds.into(), format!("{decimals:0<9.9}").parse().ok()?);
        Some(exact.min(SignedDuration::new(59, 999_999_999)))
    }

    /// The offset from UTC, which must be all that is left.
    fn zone(mut self) -> Option<SignedDuration> {
        if ["Z", "UTC"].iter().any(|utc| self.0.trim().eq_ignore_ascii_case(utc)) {
            return Some(SignedDuration::ZERO);
        }
        let sign = self.skip_space().take(&['+', '-', '−'])?;
        let below = |digits: &str, limit| digits.parse().ok().filter(|it: &i64| digits.len() == 2 && *it < limit);
        let hours = below(self.digits(2)?, 24)?;
        self.0 = self.0.trim_start_matches(|it: char| it == ':' || it.is_whitespace());
        let offset = SignedDuration::from_mins(hours * 60 + below(self.digits(2)?, 60)?);
        self.0
            .trim()
            .is_empty()
            .then_some(if sign == '+' { offset } else { -offset })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_time_of_rfc_3339_is_accepted() {
        for (text, written) in [
            ("2027-01-01t03:00:00z", "2027-01-01T03:00:00Z"),
            ("2027-01-01 03:00:00.25-01:30", "2027-01-01T04:30:00.250Z"),
            ("2027-01-01T03:00:00.0001Z", "2027-01-01T03:00:00.000100Z"),
            ("2027-01-01T03:00:00.1234567899Z", "2027-01-01T03:00:00.123456789Z"),
            ("2016-12-31T23:59:60Z", "2016-12-31T23:59:59.999999999Z"),
            ("9999-12-31T23:59:59Z", "9999-12-30T22:00:00.999999999Z"),
        ] {
            assert_eq!(parse(text).map(format).as_deref(), Some(written), "{text}");
        }
    }

    #[test]
    fn only_the_lenient_parser_accepts_other_spellings() {
        for text in [
            "2027-1-1T3:0:0Z",
            " 2027-01-01 03:00:00 UTC",
            "2027-01-01T04:00:00+0100",
        ] {
            assert_eq!(parse(text), None, "{text}");
            assert_eq!(parse_lenient(text), parse("2027-01-01T03:00:00Z"), "{text}");
        }
    }

    #[test]
    fn other_forms_of_iso_8601_are_rejected() {
        for time in [
            "03Z",
            "03:00Z",
            "030000Z",
            "03:00:00,5Z",
            "03:00:00+01",
            "03:00:00+24:00",
            "03:00:00Z[UTC]",
        ] {
            assert_eq!(parse_lenient(&format!("2027-01-01T{time}")), None, "{time}");
        }
    }
}
