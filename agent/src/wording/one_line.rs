//! Shortens another program's output to one line, for quoting in a message.

/// The maximum number of quoted characters.
pub(crate) const LONGEST: usize = 300;

/// Collapses whitespace and control characters into single spaces, and truncates the text.
pub(crate) fn one_line(text: &str) -> String {
    let words: Vec<_> = text
        .split(|letter: char| letter.is_whitespace() || letter.is_control())
        .filter(|word| !word.is_empty())
        .collect();
    let line = words.join(" ");
    match line.char_indices().nth(LONGEST) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_collapsed_to_one_line_and_truncated() {
        assert_eq!(one_line(" a\r\nb\t\u{1b}[0m  c\n"), "a b [0m c");
        let long = one_line(&"é".repeat(2 * LONGEST));
        assert_eq!((long.chars().count(), long.chars().last()), (LONGEST + 1, Some('…')));
    }
}
