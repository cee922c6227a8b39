//! The note of an Event.

/// Bytes of a note. The API server refuses more than 1024 (Kubernetes `pkg/apis/core/validation/events.go`).
const LONGEST: usize = 1_000;

/// Truncates `text` at a character boundary, so that the API server accepts it as the note of an Event.
#[must_use]
pub fn event_note(text: &str) -> String {
    text[..text.floor_char_boundary(LONGEST)].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_is_truncated_by_bytes_at_a_character_boundary() {
        let long = format!("x{}", "é".repeat(800));
        let note = event_note(&long);
        assert_eq!(note.len(), 999);
        assert!(long.starts_with(&note));
        assert_eq!(event_note("short"), "short");
    }
}
