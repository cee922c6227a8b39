//! The value of `--revisions`.

use std::fmt;
use std::str::FromStr;

/// A range of revisions, with both ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Revisions {
    pub(super) first: i64,
    pub(super) last: i64,
}

impl FromStr for Revisions {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let ends = text.split_once("..").or_else(|| text.split_once(['-', '–', ':']));
        let (first, last) = ends.unwrap_or((text, text));
        match (first.trim().parse(), last.trim().parse()) {
            (Ok(first @ 1..), Ok(last)) if first <= last => Ok(Self { first, last }),
            (Ok(1..), Ok(1..)) => Err("write the earlier revision first"),
            _ => Err(
                "write a revision from the list, such as 120, or the first and the last of a range, such as 120-135",
            ),
        }
    }
}

impl fmt::Display for Revisions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.first == self.last {
            write!(f, "{}", self.first)
        } else {
            write!(f, "{}-{}", self.first, self.last)
        }
    }
}
