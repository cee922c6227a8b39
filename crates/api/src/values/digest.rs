//! The short digest of a text, for names, annotations and comparisons.

use sha1::{Digest, Sha1};

/// Sixteen hexadecimal digits that are others for other bytes: the beginning of their SHA-1. They tell texts apart that
/// nobody forges, and are the same in every release.
#[must_use]
pub fn digest(bytes: &[u8]) -> String {
    let digest = Sha1::digest(bytes);
    digest.iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}
