//! Formats tables, paragraphs and quantities for the terminal.

use std::fmt::Write as _;

use anstyle::{AnsiColor, Style};
use k8s_openapi::jiff::Timestamp;
use muster_api::values::bytes;

/// The style of a healthy state.
pub(crate) const GOOD: Style = AnsiColor::Green.on_default();
/// The style of a warning or of work in progress.
pub(crate) const WARN: Style = AnsiColor::Yellow.on_default();
/// The style of a failure.
pub(crate) const BAD: Style = AnsiColor::Red.on_default();
/// The style of headings.
pub(crate) const HEAD: Style = Style::new().bold();

/// The placeholder for an unknown value.
pub(crate) const UNKNOWN: &str = "?";

/// Wraps text in a style's escape sequences. They are stripped again if the output is not a terminal.
pub(crate) fn paint(style: Style, text: &str) -> String {
    format!("{style}{text}{style:#}")
}

/// The number of visible characters.
fn width(text: &str) -> usize {
    anstream::adapter::strip_str(text).to_string().chars().count()
}

/// A header and a line for each item, in aligned columns.
pub(crate) struct Table<'a, T> {
    items: &'a [T],
    lines: Vec<String>,
}

impl<'a, T> Table<'a, T> {
    pub(crate) fn of(items: &'a [T]) -> Self {
        let lines = vec![String::new(); 1 + items.len()];
        Self { items, lines }
    }

    /// Adds a column on the right.
    pub(crate) fn column<C: ToString>(&mut self, heading: &str, cell: impl Fn(&'a T) -> C) {
        let mut cells = vec![heading.to_owned()];
        cells.extend(self.items.iter().map(|item| cell(item).to_string()));
        let widest = cells.iter().map(|cell| width(cell)).max().unwrap_or_default();
        for (line, cell) in self.lines.iter_mut().zip(&cells) {
            let _ = write!(line, "{cell}{}", " ".repeat(widest - width(cell) + 3));
        }
    }

    /// The lines, without trailing spaces.
    pub(crate) fn text(&self) -> String {
        self.lines.iter().flat_map(|line| [line.trim_end(), "\n"]).collect()
    }
}

/// Wraps text at 100 columns, with `label` as a hanging indent. A kubectl command is never wrapped, so that it can be
/// pasted.
pub(crate) fn paragraph(label: &str, text: &str) -> String {
    let indent = label.chars().count();
    let mut lines = label.to_owned();
    let mut column = indent;
    for (at, word) in unbreakable(text).iter().enumerate() {
        let length = word.chars().count() + 1;
        if at > 0 && column + length > 100 {
            let _ = write!(lines, "\n{}", " ".repeat(indent));
            column = indent;
        } else if at > 0 {
            lines.push(' ');
        }
        lines.push_str(word);
        column += length;
    }
    lines.push('\n');
    lines
}

/// Splits a text into words. A kubectl command counts as one word, up to its closing backtick or punctuation.
fn unbreakable(text: &str) -> Vec<String> {
    let mut pieces: Vec<String> = vec![];
    let mut in_command = false;
    for word in text.split_whitespace() {
        match pieces.last_mut() {
            Some(command) if in_command => *command = format!("{command} {word}"),
            _ => pieces.push(word.to_owned()),
        }
        let ends = word.contains('`') || word.ends_with(['.', ',', ';', ')']);
        in_command = word.trim_start_matches(['`', '(']) == "kubectl" || (in_command && !ends);
    }
    pieces
}

/// Formats a value, or `placeholder` if there is none.
pub(crate) fn value_or(value: Option<impl ToString>, placeholder: &str) -> String {
    value.map_or_else(|| placeholder.to_owned(), |value| value.to_string())
}

/// The text, or `placeholder` if it is empty.
pub(crate) fn text_or<'a>(text: &'a str, placeholder: &'a str) -> &'a str {
    if text.is_empty() { placeholder } else { text }
}

/// Writes a number of bytes with three digits at the most.
pub(crate) fn bytes(number: u64) -> String {
    bytes::format(number, bytes::Style::Binary)
}

/// Formats `part` as a percentage of `whole`. Zero of zero is 0%.
pub(crate) fn percent(part: u64, whole: u64) -> String {
    format!("{}%", u128::from(part) * 100 / u128::from(whole.max(1)))
}

/// Formats seconds in a single unit, as kubectl does.
pub(crate) fn duration(seconds: i64) -> String {
    match seconds {
        ..120 => format!("{}s", seconds.max(0)),
        120..7_200 => format!("{}m", seconds / 60),
        7_200..172_800 => format!("{}h", seconds / 3_600),
        _ => format!("{}d", seconds / 86_400),
    }
}

/// Formats the time elapsed since `since`.
pub(crate) fn age(since: Option<Timestamp>, now: Timestamp) -> String {
    since.map_or_else(|| UNKNOWN.into(), |since| duration(now.as_second() - since.as_second()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_do_not_shift_columns() {
        let rows = [(paint(BAD, "long"), ""), ("x".to_owned(), "y")];
        let mut table = Table::of(&rows);
        table.column("A", |(first, _)| first);
        table.column("B", |(_, second)| second);
        let shown = anstream::adapter::strip_str(&table.text()).to_string();
        assert_eq!(shown, "A      B\nlong\nx      y\n");
    }

    #[test]
    fn a_command_is_never_broken() {
        let (filler, command) = ("x".repeat(80), "`kubectl delete pvc data-db-0 -n apps`");
        assert_eq!(
            paragraph("", &format!("{filler} {command} {filler}")),
            format!("{filler}\n{command}\n{filler}\n")
        );
    }

    #[test]
    fn sizes_have_three_digits_at_the_most() {
        let shown = [0, 1023, 1024, 20_480, 1_048_575, 5 << 29, 3 << 40].map(bytes);
        assert_eq!(
            shown,
            ["0 B", "1023 B", "1.0 KiB", "20 KiB", "1.0 MiB", "2.5 GiB", "3.0 TiB"]
        );
        assert_eq!((percent(1, 3), percent(1, 0)), ("33%".into(), "100%".into()));
    }

    #[test]
    fn an_age_has_one_unit() {
        let shown = [-5, 119, 120, 7_199, 7_200, 172_800].map(duration);
        assert_eq!(shown, ["0s", "119s", "2m", "119m", "2h", "2d"]);
        assert_eq!(age(None, Timestamp::UNIX_EPOCH), "?");
    }
}
