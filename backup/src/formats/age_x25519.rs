//! Decrypts small age files for X25519 keys within this process (c2sp.org/age). A day has thousands of segments, and starting
//! `age` for each costs more than the rest of a restore.
//!
//! This is only a shortcut, and it authenticates all that it returns. For any other key or file it returns nothing, and the program
//! then decrypts the file or names the fault.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use curve25519_dalek::MontgomeryPoint;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::{hkdf, hmac};

const VERSION: &str = "age-encryption.org/v1";
const SECRET_PREFIX: &str = "AGE-SECRET-KEY-1";
const BECH32: &[u8] = b"QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L";
/// Bytes of a full chunk of the payload, with its tag.
const CHUNK: usize = (64 << 10) + 16;

/// An X25519 key pair.
pub(super) struct Identity {
    secret: [u8; 32],
    public: [u8; 32],
}

impl Identity {
    /// Reads a line of an identity file. The checksum is not checked, as a mistyped key opens nothing.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let digits = line.strip_prefix(SECRET_PREFIX).filter(|digits| digits.len() == 58)?;
        let (mut secret, mut pending, mut bits) = (Vec::new(), 0, 0);
        for digit in digits.bytes().take(52) {
            pending = (pending << 5 | BECH32.iter().position(|it| *it == digit)?) & 0xfff;
            bits += 5;
            if bits >= 8 {
                bits -= 8;
                secret.push((pending >> bits) as u8);
            }
        }
        let secret = secret.try_into().ok()?;
        let public = MontgomeryPoint::mul_base_clamped(secret).0;
        Some(Self { secret, public })
    }

    /// The file key in a stanza, if it is for this identity.
    fn open_stanza(&self, share: &str, body: &str) -> Option<[u8; 16]> {
        let share: [u8; 32] = STANDARD_NO_PAD.decode(share).ok()?.try_into().ok()?;
        let mut body: [u8; 32] = STANDARD_NO_PAD.decode(body).ok()?.try_into().ok()?;
        let shared = MontgomeryPoint(share).mul_clamped(self.secret);
        if shared == MontgomeryPoint([0; 32]) {
            return None;
        }
        let salt = [share, self.public];
        let key = cipher(&shared.0, salt.as_flattened(), b"age-encryption.org/v1/X25519")?;
        let opened = key.open_in_place(Nonce::assume_unique_for_key([0; 12]), Aad::empty(), &mut body);
        (&*opened.ok()?).try_into().ok()
    }

    /// The plain text of a file, if it is intact and for this identity.
    pub(super) fn decrypt(&self, file: &[u8]) -> Option<Vec<u8>> {
        let end = file.windows(5).position(|it| it == b"\n--- ")? + 4;
        let (header, rest) = file.split_at(end);
        let (mac, rest) = rest[1..].split_at_checked(43)?;
        let (nonce, payload) = rest.strip_prefix(b"\n")?.split_at_checked(16)?;
        let lines: Vec<_> = str::from_utf8(header).ok()?.split('\n').collect();
        let mut stanzas = lines.strip_prefix(&[VERSION])?.windows(2);
        let file_key = stanzas.find_map(|it| self.open_stanza(it[0].strip_prefix("-> X25519 ")?, it[1]))?;
        let mac_key = hmac::Key::new(hmac::HMAC_SHA256, &derive(&file_key, b"", b"header")?);
        hmac::verify(&mac_key, header, &STANDARD_NO_PAD.decode(mac).ok()?).ok()?;
        open_payload(&cipher(&file_key, nonce, b"payload")?, payload)
    }
}

/// A chunk's nonce has its number and whether it is the last, so a truncated or reordered payload fails.
fn open_payload(key: &LessSafeKey, payload: &[u8]) -> Option<Vec<u8>> {
    let last = payload.len().checked_sub(1)? / CHUNK;
    let mut plain = Vec::with_capacity(payload.len());
    for (number, chunk) in payload.chunks(CHUNK).enumerate() {
        let mut nonce = [0; 12];
        nonce[3..11].copy_from_slice(&(number as u64).to_be_bytes());
        nonce[11] = (number == last).into();
        let start = plain.len();
        plain.extend_from_slice(chunk);
        let opened = key.open_in_place(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut plain[start..]);
        let length = opened.ok().filter(|it| !it.is_empty())?.len();
        plain.truncate(start + length);
    }
    Some(plain)
}

fn derive(secret: &[u8], salt: &[u8], label: &[u8]) -> Option<[u8; 32]> {
    let (extracted, mut key) = (hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(secret), [0; 32]);
    extracted
        .expand(&[label], hkdf::HKDF_SHA256)
        .ok()?
        .fill(&mut key)
        .ok()?;
    Some(key)
}

fn cipher(secret: &[u8], salt: &[u8], label: &[u8]) -> Option<LessSafeKey> {
    let key = UnboundKey::new(&CHACHA20_POLY1305, &derive(secret, salt, label)?);
    key.ok().map(LessSafeKey::new)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::process::Command;

    use super::*;

    fn run(command: &mut Command) -> Vec<u8> {
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        output.stdout
    }

    fn age() -> PathBuf {
        let path = run(&mut Command::new(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../hack/age.sh"
        )));
        String::from_utf8(path).unwrap().trim().into()
    }

    /// An identity, and its recipient.
    fn key() -> (Identity, String) {
        let text = String::from_utf8(run(&mut Command::new(age().with_file_name("age-keygen")))).unwrap();
        let recipient = text.lines().find_map(|line| line.strip_prefix("# public key: "));
        (
            text.lines().find_map(Identity::parse).unwrap(),
            recipient.unwrap().into(),
        )
    }

    fn encrypt(plain: &[u8], recipients: [&str; 2]) -> Vec<u8> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, plain).unwrap();
        run(Command::new(age())
            .args(recipients.map(|it| ["-r", it]).as_flattened())
            .arg(file.path()))
    }

    #[test]
    #[ignore = "make long-tests: needs age, which Go builds"]
    fn each_recipient_opens_what_age_has_encrypted_and_nobody_else() {
        let [(one, first), (two, second), (stranger, _)] = [key(), key(), key()];
        for length in [1, CHUNK - 17, CHUNK - 16, CHUNK - 15, 3 * (CHUNK - 16)] {
            let plain: Vec<_> = (0..length).map(|at| (at % 251) as u8).collect();
            let file = encrypt(&plain, [&first, &second]);
            assert!(one.decrypt(&file).as_ref() == Some(&plain), "{length}");
            assert!(two.decrypt(&file) == Some(plain), "{length}");
            assert!(stranger.decrypt(&file).is_none(), "{length}");
        }
    }

    #[test]
    #[ignore = "make long-tests: needs age, which Go builds"]
    fn a_changed_or_truncated_file_gives_nothing() {
        let [(identity, own), (_, other)] = [key(), key()];
        let file = encrypt(b"secret", [&own, &other]);
        for at in 0..file.len() {
            let mut changed = file.clone();
            changed[at] ^= 1;
            assert_eq!(identity.decrypt(&changed), None, "byte {at}");
            assert_eq!(identity.decrypt(&file[..at]), None, "{at} bytes");
        }
        let file = encrypt(&vec![0; 2 * (CHUNK - 16)], [&own, &other]);
        assert!(identity.decrypt(&file[..file.len() - CHUNK]).is_none());
    }
}
