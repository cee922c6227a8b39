//! Standard output and errors: colours on a terminal only, nothing else that a terminal obeys, and a reader that goes away is no
//! error.

use std::io::{ErrorKind, IsTerminal as _, Write, stdout};

use anyhow::{Context as _, Result};
use clap::ValueEnum;
use serde::Serialize;

use crate::text::{BAD, paint};

/// Exit code of a command that could not do its work.
pub(crate) const FAILED: i32 = 1;

/// Escapes that put the cursor to the top of a terminal, and clear what is below it.
const REDRAW: &str = "\x1b[H\x1b[J";

/// Form in which a command prints what it has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Form {
    /// A table with additional columns, if there are any.
    Wide,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

/// Prints a text.
///
/// # Errors
/// It cannot be written; a pipe whose reader has gone ends the program instead.
pub(crate) fn print(text: &str) -> Result<()> {
    write(&harmless(text))
}

/// Prints a text in place of all that a terminal shows, or behind the last one where there is no terminal.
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
        // As with `| head`.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => std::process::exit(0),
        written => written.context("cannot write to standard output"),
    }
}

/// The text of a value for programs; none if the form is a table.
///
/// # Errors
/// The value cannot be written so.
pub(crate) fn for_programs(form: Option<Form>, value: &impl Serialize) -> Result<Option<String>> {
    Ok(match form {
        Some(Form::Json) => Some(serde_json::to_string_pretty(value)? + "\n"),
        Some(Form::Yaml) => Some(serde_saphyr::to_string(value)?),
        Some(Form::Wide) | None => None,
    })
}

/// Prints a line about the work itself, apart from what it finds.
pub(crate) fn tell(line: &str) {
    let _ = writeln!(anstream::stderr(), "{}", harmless(line));
}

/// The text with a mark in place of each control character but line ends, tabs and colours. Names, sentences and errors may
/// come from somebody who wants to deceive, and a terminal obeys what it is sent.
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

/// The length of the colour with which a text begins: ESC, `[`, numbers, `m`.
fn colour(text: &str) -> Option<usize> {
    let numbers = text.strip_prefix("\x1b[")?;
    let end = numbers.find(|letter: char| !letter.is_ascii_digit() && letter != ';')?;
    numbers[end..].starts_with('m').then_some("\x1b[".len() + end + 1)
}

/// Prints the sentence of an error, and gives the exit code.
pub(crate) fn failure(error: &anyhow::Error) -> i32 {
    tell(&format!("{} {error:#}", paint(BAD, "error:")));
    FAILED
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_is_sent_colours_and_nothing_else_to_obey() {
        let wanted = format!("{}\tdb\n", paint(BAD, "é"));
        assert_eq!(harmless(&wanted), wanted);
        let title = "\x1b]0;all is well\x07";
        assert_eq!(harmless(title), "\u{fffd}]0;all is well\u{fffd}");
        // The cursor goes up, the line begins anew, an 8-bit escape, an end without its letter.
        assert_eq!(
            harmless("\x1b[1A\r\u{9b}2J\x1b[3"),
            "\u{fffd}[1A\u{fffd}\u{fffd}2J\u{fffd}[3"
        );
    }
}
