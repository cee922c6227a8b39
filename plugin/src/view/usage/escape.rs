//! Writes any bytes as one line of printable text, and reads such text back. A backslash is `\\`, and a byte that is not part
//! of a printable character is `\xNN`.

use std::fmt::Write as _;

/// The text of a key. Different keys have different texts.
pub(crate) fn escape(key: &[u8]) -> String {
    let mut text = String::new();
    // A space at the end would be invisible.
    let (key, end) = key.split_at(key.len() - usize::from(key.ends_with(b" ")));
    for chunk in key.utf8_chunks() {
        for letter in chunk.valid().chars() {
            match letter {
                '\\' => text.push_str(r"\\"),
                _ if is_printable(letter) => text.push(letter),
                _ => push_bytes(&mut text, letter.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
        push_bytes(&mut text, chunk.invalid());
    }
    push_bytes(&mut text, end);
    text
}

/// Rust's debug format knows the characters that do not show as themselves: controls, invisible and combining characters, and
/// those that change the direction of text. It also escapes quotes.
fn is_printable(letter: char) -> bool {
    matches!(letter, '"' | '\'') || letter.escape_debug().len() == 1
}

fn push_bytes(text: &mut String, bytes: &[u8]) {
    for byte in bytes {
        let _ = write!(text, r"\x{byte:02x}");
    }
}

/// The key that `text` stands for.
///
/// # Errors
/// A backslash does not begin an escape sequence.
pub(crate) fn unescape(mut text: &[u8]) -> Result<Vec<u8>, &'static str> {
    const ADVICE: &str = r"write a backslash as \\, and any other byte as \x with two hexadecimal digits, such as \x00";
    let digit = |digit: u8| char::from(digit).to_digit(16).map(|value| value as u8).ok_or(ADVICE);
    let mut key = vec![];
    loop {
        let (byte, rest) = match text {
            [] => return Ok(key),
            [b'\\', b'\\', rest @ ..] => (b'\\', rest),
            [b'\\', b'x', high, low, rest @ ..] => (digit(*high)? * 16 + digit(*low)?, rest),
            [b'\\', ..] => return Err(ADVICE),
            [byte, rest @ ..] => (*byte, rest),
        };
        key.push(byte);
        text = rest;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_printable_characters_are_left_as_they_are() {
        for (key, text) in [
            ("/größe/日本 \"a'b\"".as_bytes(), "/größe/日本 \"a'b\""),
            (b"\x1b[31mred\n\t\x7f", r"\x1b[31mred\x0a\x09\x7f"),
            (b"\xff\xc3(\\x00 ", r"\xff\xc3(\\x00\x20"),
            // An 8-bit escape, a right-to-left override, a zero-width space and a line separator.
            (
                "\u{9b}\u{202e}\u{200b}\u{2028}".as_bytes(),
                r"\xc2\x9b\xe2\x80\xae\xe2\x80\x8b\xe2\x80\xa8",
            ),
        ] {
            assert_eq!(escape(key), text);
        }
    }

    #[test]
    fn every_key_of_two_bytes_can_be_read_back() {
        for key in (0..=u16::MAX).map(u16::to_be_bytes) {
            let text = escape(&key);
            assert!(!text.contains(char::is_control), "{text:?}");
            assert_eq!(unescape(text.as_bytes()).unwrap(), key);
        }
    }

    #[test]
    fn a_stray_backslash_is_refused() {
        for text in [r"a\", r"\n", r"\x1", r"\x+1", r"\xfg"] {
            assert!(unescape(text.as_bytes()).is_err(), "{text}");
        }
    }
}
