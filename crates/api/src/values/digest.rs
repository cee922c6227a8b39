//! The short digest of a text, for names, annotations and comparisons.

use sha1::{Digest, Sha1};

/// The first 16 hexadecimal digits of the SHA-1 of `bytes`. The result is the same in every release. It detects
/// changes, but does not resist forgery.
#[must_use]
pub fn digest(bytes: &[u8]) -> String {
    let digest = Sha1::digest(bytes);
    digest.iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}
