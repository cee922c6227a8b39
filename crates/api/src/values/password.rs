//! Root's password, as a Secret has it.

use std::path::Path;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;

/// etcd's response to a wrong password.
pub const WRONG_PASSWORD: &str = "invalid user ID or password";

/// The name of the optional file, beside that of the password, which has the previous password.
pub const PREVIOUS: &str = "previous";

/// Reads a mounted password. A missing file gives an empty one.
#[must_use]
pub fn read_password(file: &Path) -> String {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    password_in(&text).to_owned()
}

/// The password in a Secret's entry, which often has a final newline from `echo`.
#[must_use]
pub fn password_in(entry: &str) -> &str {
    entry.trim_end_matches(['\r', '\n'])
}

/// The `Authorization` header of a snapshot upload without TLS, as `curl --user root` sends it.
#[must_use]
pub fn basic_authorization(password: &str) -> String {
    format!("Basic {}", BASE64_STANDARD.encode(format!("root:{password}")))
}
