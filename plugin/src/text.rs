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

/// Aligns rows in columns, without trailing spaces. The first row is the header.
pub(crate) fn table(rows: &[Vec<String>]) -> String {
    let columns = rows.iter().map(Vec::len).max().unwrap_or_default();
    let widest = |column: usize| {
        rows.iter()
            .filter_map(|row| row.get(column))
            .map(|cell| width(cell))
            .max()
    };
    let widths: Vec<_> = (0..columns).map(|column| widest(column).unwrap_or_default()).collect();
    let mut text = String::new();
    for row in rows {
        let mut line = String::new();
        for (cell, widest) in row.iter().zip(&widths) {
            let _ = write!(line, "{cell}{}", " ".repeat(widest - width(cell) + 3));
        }
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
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

/// A row of a table.
pub(crate) fn row<const N: usize>(cells: [&str; N]) -> Vec<String> {
    cells.map(str::to_owned).into()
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
        let rows = [
            row(["A", "B"]),
            vec![paint(BAD, "long"), String::new()],
            row(["x", "y"]),
        ];
        let shown = anstream::adapter::strip_str(&table(&rows)).to_string();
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
