//! Root's password in a release of the etcd chart.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;

/// etcd's response to a wrong password.
pub const WRONG_PASSWORD: &str = "invalid user ID or password";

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
