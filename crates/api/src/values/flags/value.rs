//! The kinds of values that etcd's flags take: as a check for the operator, and as a regular expression for the CRD.

use super::limits;
use crate::values::duration::{self, go_part, go_seconds};
use crate::values::quantity::{meant_bytes, quantity};

/// What Go's `strconv.ParseBool` accepts.
const BOOLEANS: [&str; 12] = [
    "true", "false", "True", "False", "TRUE", "FALSE", "t", "f", "T", "F", "1", "0",
];
const LOG_LEVELS: [&str; 8] = ["debug", "info", "warn", "warning", "error", "dpanic", "panic", "fatal"];
/// An unsigned integer of Go's `flag` package.
const UNSIGNED: &str = "(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)";

/// The kind of value that a flag takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A boolean, or no value.
    Bool,
    /// An integer.
    Integer,
    /// An integer without a sign.
    Count,
    /// A number of bytes.
    Bytes,
    /// A number of milliseconds.
    Millis,
    /// A duration of Go.
    Duration,
    /// A number or a duration.
    Retention,
    /// A level of etcd's logger, in any case.
    LogLevel,
    /// One of these words.
    Word(&'static [&'static str]),
    /// One of these words. etcd starts with any other, and uses its default.
    Lenient(&'static [&'static str]),
    /// Feature gates.
    Gates,
    /// Any text.
    Text,
}

impl Kind {
    /// The regular expression of what follows the flag's name, including the equals sign.
    #[must_use]
    pub fn pattern(self) -> String {
        let duration = format!("[-+]?(0|({})+)", go_part());
        let boolean = BOOLEANS.join("|");
        match self {
            Self::Bool => format!("(=({boolean}))?"),
            Self::Integer | Self::Bytes => format!("=[-+]?{UNSIGNED}"),
            Self::Count | Self::Millis => format!("={UNSIGNED}"),
            Self::Duration => format!("={duration}"),
            Self::Retention => format!("=([+]?[0-9]+|{duration})?"),
            Self::LogLevel => format!("=(?i:{})?", LOG_LEVELS.join("|")),
            Self::Word(words) | Self::Lenient(words) => format!("=({})?", words.join("|").replace('.', "[.]")),
            Self::Gates => format!("=(( *[A-Za-z0-9]+ *= *({boolean}) *)?(,|$))*"),
            Self::Text => "=.*".to_owned(),
        }
    }

    /// What the flag takes, to follow "takes".
    #[must_use]
    pub fn description(self) -> String {
        match self {
            Self::Bool => "true or false".into(),
            Self::Integer | Self::Count => "a whole number without a unit, such as 1000".into(),
            Self::Bytes => "a number of bytes without a unit, such as 10485760 for 10Mi or 8589934592 for 8Gi".into(),
            Self::Millis => "a number of milliseconds without a unit, such as 100 or 1000".into(),
            Self::Duration => "a duration in ms, s, m or h, such as 500ms or 24h".into(),
            Self::Retention => "a number, or a duration in s, m or h, such as 30m or 24h".into(),
            Self::LogLevel => "debug, info, warn, error, panic or fatal".into(),
            Self::Word(words) | Self::Lenient(words) => words.join(" or "),
            Self::Gates => "pairs such as InitialCorruptCheck=true,CompactHashCheck=true".into(),
            Self::Text => "a value".into(),
        }
    }

    /// Whether etcd starts with this value. Without one, etcd would take the next flag as the value.
    pub(super) fn accepts(self, value: Option<&str>) -> bool {
        let Some(value) = value else { return self == Self::Bool };
        let unsigned = value.strip_prefix(['-', '+']).unwrap_or(value);
        let is_count =
            |text: &str| text.starts_with(|sign: char| sign.is_ascii_digit()) && limits::parse(text).is_some();
        let is_duration = || unsigned == "0" || go_seconds(unsigned).is_some();
        match self {
            Self::Bool => BOOLEANS.contains(&value),
            Self::Integer | Self::Bytes => is_count(unsigned),
            Self::Count | Self::Millis => is_count(value),
            Self::Duration => is_duration(),
            Self::Retention => value.is_empty() || value.parse::<u64>().is_ok() || is_duration(),
            Self::LogLevel => value.is_empty() || LOG_LEVELS.contains(&value.to_ascii_lowercase().as_str()),
            Self::Word(words) => value.is_empty() || words.contains(&value),
            Self::Gates => gates(value).all(|(_, state)| BOOLEANS.contains(&state)),
            Self::Lenient(_) | Self::Text => true,
        }
    }

    /// The value that the user probably meant by one with a unit that etcd does not know.
    pub(super) fn meant(self, value: &str) -> Option<String> {
        let whole = |number: f64| (number >= 1.0).then(|| format!("{number:.0}"));
        match self {
            Self::Bytes => {
                let as_written = quantity(value).and_then(whole);
                as_written.or_else(|| whole(quantity(&meant_bytes(value)?)?))
            }
            Self::Millis => whole(go_seconds(value)? * 1000.0),
            Self::Duration | Self::Retention => {
                let minutes = duration::parse(value)?.as_secs() / duration::MINUTE;
                Some(match minutes % 60 {
                    0 => format!("{}h", minutes / 60),
                    _ => format!("{minutes}m"),
                })
            }
            _ => None,
        }
    }
}

/// The name and the state of each entry in a value of `--feature-gates`.
pub(super) fn gates(value: &str) -> impl Iterator<Item = (&str, &str)> {
    let entries = value.split(',').filter(|entry| !entry.is_empty());
    let pairs = entries.map(|entry| entry.split_once('=').unwrap_or((entry, "")));
    pairs.map(|(name, state)| (name.trim(), state.trim()))
}
