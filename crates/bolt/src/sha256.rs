//! SHA-256 of data that pass by, by `ring`: a backup hashes gigabytes beside the etcd that it reads from, and ring takes half
//! as long as plain Rust where the processor has no instructions for it.

use ring::digest::{Context, SHA256};

/// A hash that grows with the data.
#[derive(Clone)]
pub struct Sha256(Context);

impl Default for Sha256 {
    fn default() -> Self {
        Self(Context::new(&SHA256))
    }
}

impl Sha256 {
    /// The hash of these bytes.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Vec<u8> {
        let mut hash = Self::default();
        hash.update(bytes);
        hash.bytes()
    }

    /// Takes the next bytes into account.
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The 32 bytes of the hash.
    #[must_use]
    pub fn bytes(self) -> Vec<u8> {
        self.0.finish().as_ref().to_vec()
    }

    /// The hash in hexadecimal, as `sha256sum` prints it.
    #[must_use]
    pub fn hexadecimal(self) -> String {
        self.bytes().iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first example of FIPS 180-2.
    #[test]
    fn a_hash_is_that_of_the_standard_in_any_parts() {
        let mut hash = Sha256::default();
        hash.update(b"a");
        hash.update(b"bc");
        assert_eq!(hash.clone().bytes(), Sha256::of(b"abc"));
        assert_eq!(
            hash.hexadecimal(),
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        );
    }
}
