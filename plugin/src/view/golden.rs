//! Compares output with golden files. `UPDATE_GOLDEN=1 cargo test -p muster-plugin` rewrites them.

use std::path::Path;
use std::{env, fs};

/// Compares `text`, without colours, with the golden file `name`.
pub(crate) fn golden(name: &str, text: &str) {
    let text = anstream::adapter::strip_str(text).to_string();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/{name}.txt"));
    if env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, &text).unwrap();
    }
    let written = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        written == text,
        "{name} has changed (UPDATE_GOLDEN=1 updates it):\n{text}"
    );
}
