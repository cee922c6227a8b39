//! Writes to standard output and standard error. Colours appear only on a terminal, other control characters are
//! replaced, and a broken pipe is not an error.

use std::io::{ErrorKind, IsTerminal as _, Write, stdout};

use anyhow::{Context as _, Result};
use clap::ValueEnum;
use serde::Serialize;

use crate::text::{BAD, paint};

/// Exit code of a command that failed.
pub(crate) const FAILED: i32 = 1;

/// Escape sequences that move the cursor to the top of the terminal and clear the screen.
const REDRAW: &str = "\x1b[H\x1b[J";

/// A command's output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Form {
    /// A table with additional columns, if there are any.
    Wide,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

/// Prints to standard output. A broken pipe exits the process with code 0.
///
/// # Errors
/// The write failed for another reason.
pub(crate) fn print(text: &str) -> Result<()> {
    write(&harmless(text))
}

/// Clears the terminal, then prints. Without a terminal, the text is appended to the earlier output.
///
/// # Errors
/// As for [`print()`].
pub(crate) fn redraw(text: &str) -> Result<()> {
    let redraw = if stdout().is_terminal() { REDRAW } else { "" };
    write(&format!("{redraw}{}", harmless(text)))
}

fn write(text: &str) -> Result<()> {
    let mut out = anstream::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        // The reader has exited, as with `| head`.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => std::process::exit(0),
        written => written.context("cannot write to standard output"),
    }
}

/// Serializes a value as JSON or YAML. Returns `None` if the output format is text.
///
/// # Errors
/// The value cannot be serialized.
pub(crate) fn for_programs(form: Option<Form>, value: &impl Serialize) -> Result<Option<String>> {
    Ok(match form {
        Some(Form::Json) => Some(serde_json::to_string_pretty(value)? + "\n"),
        Some(Form::Yaml) => Some(serde_saphyr::to_string(value)?),
        Some(Form::Wide) | None => None,
    })
}

/// Prints a progress message to standard error.
pub(crate) fn tell(line: &str) {
    let _ = writeln!(anstream::stderr(), "{}", harmless(line));
}

/// Replaces control characters with U+FFFD, except newlines, tabs and colours. Names, messages and errors may come from
/// an attacker, and a terminal executes the escape sequences that it receives.
fn harmless(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(letter) = rest.chars().next() {
        let colour = colour(rest);
        let (next, after) = rest.split_at(colour.unwrap_or(letter.len_utf8()));
        let harmless = colour.is_some() || !letter.is_control() || matches!(letter, '\n' | '\t');
        shown.push_str(if harmless { next } else { "\u{fffd}" });
        rest = after;
    }
    shown
}

/// The length of the colour sequence at the start of `text`: ESC, `[`, numbers, `m`.
fn colour(text: &str) -> Option<usize> {
    let numbers = text.strip_prefix("\x1b[")?;
    let end = numbers.find(|letter: char| !letter.is_ascii_digit() && letter != ';')?;
    numbers[end..].starts_with('m').then_some("\x1b[".len() + end + 1)
}

/// Prints an error and returns the exit code.
pub(crate) fn failure(error: &anyhow::Error) -> i32 {
    tell(&format!("{} {error:#}", paint(BAD, "error:")));
    FAILED
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_other_than_colours_are_replaced() {
        let wanted = format!("{}\tdb\n", paint(BAD, "é"));
        assert_eq!(harmless(&wanted), wanted);
        let title = "\x1b]0;all is well\x07";
        assert_eq!(harmless(title), "\u{fffd}]0;all is well\u{fffd}");
        // Cursor up, a carriage return, an 8-bit escape, and a truncated sequence.
        assert_eq!(
            harmless("\x1b[1A\r\u{9b}2J\x1b[3"),
            "\u{fffd}[1A\u{fffd}\u{fffd}2J\u{fffd}[3"
        );
    }
}
